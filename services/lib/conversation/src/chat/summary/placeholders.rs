//! Fills the placeholders of canned replies, and of the messages and questions of rules.

use super::fields::ConversationSummary;
use crate::automation::rules::{fill_in_name, fill_placeholder, first_name_of};
use crate::chat::values::SUBJECT_ATTRIBUTE;
use crate::content::messages::escape_markdown;
use std::sync::Arc;

impl ConversationSummary {
    /// The name by which texts address the customer.
    pub fn customer_name(&self) -> &str {
        self.ticket.corrected_name.as_deref().unwrap_or(&self.visitor.name)
    }

    /// `author` is the name of the agent who sends the text. A rule has none, so the assignee stands in.
    pub fn fill_placeholders(&self, markdown: &Arc<str>, author: Option<&str>) -> Arc<str> {
        let assignee = self.assignee.as_ref().or(self.last_agent.as_ref());
        let agent = author.or(assignee.map(|agent| &*agent.name)).unwrap_or_default();
        let first_subject = self.attributes.get(SUBJECT_ATTRIBUTE).or(self.ticket.subject.as_ref());
        let subject = self.ticket.edited_subject().or(first_subject.map(|subject| &**subject));
        let reference = self.reference.to_string();

        let mut filled = markdown.clone();
        for (placeholder, value) in [
            ("{agent_name}", agent),
            ("{agent_first_name}", first_name_of(agent)),
            ("{reference}", reference.as_str()),
            ("{subject}", subject.unwrap_or_default()),
            ("{email}", self.email_address.as_deref().unwrap_or_default()),
            ("{last_name}", last_name_of(self.customer_name())),
        ] {
            // A customer's subject must not bring placeholders of its own.
            let value = escape_markdown(&value.replace(['{', '}'], ""));
            filled = fill_placeholder(&filled, placeholder, &value);
        }
        fill_in_name(&filled, &escape_markdown(self.customer_name()))
    }
}

/// Reads "Lovelace, Ada" too. Empty for a name of one word, an address or a number.
fn last_name_of(name: &str) -> &str {
    let first_name = first_name_of(name);
    let before_comma = name.split(',').next().unwrap_or_default();
    let word = before_comma.split_whitespace().next_back();
    word.filter(|word| !first_name.is_empty() && *word != first_name).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn last_name_is_no_first_name_and_no_company() {
        for name in ["Ada King", "Dr. Ada King", "King, Ada", "Ada King, Acme"] {
            assert_eq!(last_name_of(name), "King", "{name}");
        }
        for name in ["", "Ada", "ada@example.com", "+49 30 123"] {
            assert_eq!(last_name_of(name), "", "{name}");
        }
    }
}
