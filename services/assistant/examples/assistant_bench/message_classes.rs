//! Measures the built-in classes. It never prints a wording, so that the set stays unseen.

use crate::question_sets::QuestionSet;
use crate::{BenchTable, percent, read_json_lines};
use frontdesk_assistant::matcher::message_classes::read_message;
use frontdesk_desk_core::knowledge::assistant::MessageClass;
use frontdesk_desk_core::knowledge::assistant::MessageClass::{
    Complaint, Greeting, Person, Question, Thanks,
};
use serde::Deserialize;
use std::path::Path;

#[derive(Deserialize)]
struct WordingLine {
    text: String,
    class: MessageClass,
}

pub(crate) fn measure_classes(table: &mut BenchTable, data: Option<&Path>, sets: &[QuestionSet]) {
    if let Some(file) = data.map(|data| data.join("classes.jsonl")).filter(|file| file.exists()) {
        let lines: Vec<WordingLine> = read_json_lines(&file);
        let is_right = |line: &WordingLine| read_message(&line.text).class == line.class;
        table.print_row("classes, right, %", percent(lines.iter().map(is_right)), 90.0..);
        for class in [Greeting, Thanks, Person, Complaint] {
            let results = lines.iter().filter(|line| line.class == class).map(is_right);
            table.print_row(&format!("classes, {class:?}, %"), percent(results), ..);
        }
    }

    for QuestionSet { name, questions, .. } in sets {
        let answerable = questions.iter().filter(|line| line.answer.is_some());
        let share = percent(answerable.map(|line| read_message(&line.text).class != Question));
        table.print_row(&format!("{name}, answerable questions in a class, %"), share, ..);
    }
}
