//! `frontdesk ctl rules try`: prints how often the rules of a document would have fired.

use super::configuration::{call_with_document, read_document};
use super::statistics::statistics_request_for_period;
use super::{ApiClient, CtlError, print_answer, table};
use crate::cli::{OutputFormat, RulesCommand};
use frontdesk_proto::v1::{RuleFiringExample, TriedRule, TryRulesRequest, TryRulesResponse};
use std::time::Duration;

/// The server reads for at most 10 s, after it has checked the document.
const TRY_TIMEOUT: Duration = Duration::from_secs(60);

pub(super) async fn run_rules_command(
    api: &ApiClient,
    output: OutputFormat,
    command: RulesCommand,
) -> Result<(), CtlError> {
    let RulesCommand::Try { file, from } = command;
    let (file_name, document) = read_document(&file)?;
    let from = statistics_request_for_period(&from, None, "UTC")?.from;
    let request = TryRulesRequest { document, from, prune: false };
    let answer =
        call_with_document(&api.with_deadline(TRY_TIMEOUT), output, &file_name, request).await?;
    print_answer(output, &answer, print_tried_rules)
}

fn print_tried_rules(answer: &TryRulesResponse) {
    let count_row = |rule: &TriedRule| {
        let count = match rule.is_replayable {
            true => rule.fired_count.to_string(),
            false => "unknown: visit, event and hand cannot be replayed".to_owned(),
        };
        vec![rule.name.clone(), count]
    };
    table::print_table(&["RULE", "WOULD HAVE FIRED"], answer.rules.iter().map(count_row).collect());
    let examples = answer
        .rules
        .iter()
        .flat_map(|rule| rule.examples.iter().map(move |example| example_row(rule, example)));
    let examples: Vec<_> = examples.collect();
    if !examples.is_empty() {
        println!();
        table::print_table(&["EXAMPLE OF RULE", "TIME", "CONVERSATION"], examples);
    }
    let count = answer.conversation_count;
    match answer.is_partial {
        true => println!("\nconversations replayed: only the newest {count} of the period"),
        false => println!("\nconversations replayed: {count}"),
    }
}

fn example_row(rule: &TriedRule, example: &RuleFiringExample) -> Vec<String> {
    let time = example.at.and_then(|at| jiff::Timestamp::from_second(at.seconds).ok());
    let time = time.map(|time| time.to_string()).unwrap_or_default();
    vec![rule.name.clone(), time, example.conversation_id.clone()]
}
