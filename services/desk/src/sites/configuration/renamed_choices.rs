//! Checks and describes the choices of fields that a document renames. No exported document has
//! `renamed_choices`, so a comparison of two versions cannot show them.

use crate::sites::configuration::problems::Problems;
use frontdesk_conversation::tickets::TicketSettings;
use frontdesk_core::problem;

/// Call it before the site inherits its hidden fields, which uses the entries up.
pub(crate) fn check_renamed_choices(problems: &mut Problems, tickets: &TicketSettings) {
    problems.for_each("fields", &tickets.fields, |problems, field, _| {
        for (old, new) in &field.renamed_choices {
            if !field.choices.contains(new) {
                let known = field.choices.join(", ");
                problems.reject("renamed_choices", problem::not_one_of(new, known));
            } else if field.choices.contains(old) {
                problems.reject("renamed_choices", problem::listed_twice(old));
            }
        }
    });
}

pub(crate) fn describe_renamed_choices(
    before: &TicketSettings,
    now: &TicketSettings,
) -> Vec<String> {
    let mut lines = Vec::new();
    for (field, old, new) in now.list_renamed_choices(before) {
        lines.push(format!("~ field {field}: conversations with {old:?} get {new:?}"));
    }
    lines
}
