//! Reads the items of a look-up, such as a customer's orders, and finds those that she has named.
//!
//! A shop's `cancel(order)` may cancel anybody's order. So an argument with choices takes only the
//! id of an item that the shop has just listed for this customer, whoever has written the value.

use super::config::{ActionConfig, ArgumentChoices};
use super::template::{fill_answer_template, fill_plain_template, find_value};
use frontdesk_conversation::content::text::fold_words;
use frontdesk_core::ids::ActionId;
use frontdesk_core::shortened::Shortened;
use serde_json::Value;
use std::collections::BTreeMap;

const MAX_ITEMS: usize = 100;
/// A customer who names no item reads about the first ones, which should be the newest.
const MAX_TOLD_ITEMS: usize = 3;
const MAX_ID_BYTES: usize = 100;
const MAX_LABEL_BYTES: usize = 80;
/// A shorter number in a message is more likely a quantity or a day.
pub(super) const MIN_CODE_DIGITS: usize = 4;

#[derive(Debug, Clone)]
pub(super) struct ListedItem {
    pub(super) id: String,
    pub(super) label: String,
    /// The look-up's answer about this item, as Markdown.
    pub(super) answer: Option<String>,
    values: Value,
}

impl ListedItem {
    /// The label counts too, because a customer knows her order's number and not an internal id.
    pub(super) fn is_named_in(&self, message: &str) -> bool {
        let own = [find_codes(&self.id), find_long_codes(&self.label)].concat();
        find_codes(message).iter().any(|code| own.contains(code))
    }

    pub(super) fn suits(&self, choices: &ArgumentChoices) -> bool {
        let Some(path) = &choices.only_if else { return true };
        let Some(value) = find_value(&self.values, path).and_then(to_text) else { return false };
        choices.is_one_of.contains(&value) || choices.is_one_of.is_empty() && value == "true"
    }
}

/// The items that look-ups have just listed for one customer. A look-up that is missing here has
/// none, so forgetting to run it allows nothing.
#[derive(Debug, Default)]
pub struct OwnItems(BTreeMap<ActionId, Vec<ListedItem>>);

impl OwnItems {
    pub fn add_result(&mut self, look_up: &ActionConfig, result: &Value, language: &str) {
        let items = list_items(look_up, result, language).unwrap_or_default();
        self.0.insert(look_up.name.clone(), items);
    }

    pub(super) fn listed_for(&self, choices: &ArgumentChoices) -> &[ListedItem] {
        self.0.get(&choices.action).map(Vec::as_slice).unwrap_or_default()
    }
}

impl ActionConfig {
    /// The team's answer as Markdown, once for each item of the result. An item that lacks a value
    /// for it is left out.
    pub fn fill_answers(&self, result: &Value, language: &str) -> Vec<String> {
        match list_items(self, result, language) {
            Some(items) => items.into_iter().filter_map(|item| item.answer).collect(),
            None => Vec::from_iter(fill_answer(self, result, language)),
        }
    }

    /// The answer about the items that the message names, or else about the first ones. `None` if
    /// there is nothing to say, because the answer about another order would mislead.
    pub fn answer_message(&self, message: &str, result: &Value, language: &str) -> Option<String> {
        let codes = find_long_codes(message);
        let Some(mut items) = list_items(self, result, language) else {
            let known = find_codes(&result.to_string());
            let is_about_it = codes.is_empty()
                || !self.arguments.is_empty()
                || codes.iter().any(|code| known.contains(code));
            return fill_answer(self, result, language).filter(|_| is_about_it);
        };

        if !codes.is_empty() || items.iter().any(|item| item.is_named_in(message)) {
            items.retain(|item| item.is_named_in(message));
        }
        // Without the first item, the customer would take an older order for her latest.
        let answers = items.into_iter().take(MAX_TOLD_ITEMS).map_while(|item| item.answer);
        Some(Vec::from_iter(answers).join("\n\n")).filter(|answer| !answer.is_empty())
    }
}

fn fill_answer(action: &ActionConfig, values: &Value, language: &str) -> Option<String> {
    fill_answer_template(&action.answer.as_ref()?.text_for_language(language), values)
}

/// `None` if the result has no list.
fn list_items(action: &ActionConfig, result: &Value, language: &str) -> Option<Vec<ListedItem>> {
    let shape = action.items.clone().unwrap_or_default();
    let read_item = |values: &Value| {
        let id = to_text(find_value(values, &shape.id)?).filter(|id| id.len() <= MAX_ID_BYTES)?;
        let label = shape.label.as_ref().and_then(|label| fill_plain_template(label, values));
        let label = Vec::from_iter(label.as_ref().unwrap_or(&id).split_whitespace()).join(" ");
        Some(ListedItem {
            id,
            label: Shortened::to_bytes(&label, MAX_LABEL_BYTES).with_ellipsis().into(),
            answer: fill_answer(action, values, language),
            values: values.clone(),
        })
    };

    let list = find_value(result, &shape.list)?.as_array()?;
    Some(list.iter().take(MAX_ITEMS).filter_map(read_item).collect())
}

pub(super) fn to_text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(_) | Value::Bool(_) => Some(value.to_string()),
        Value::Null | Value::Array(_) | Value::Object(_) => None,
    }
}

/// The folded words with a digit, such as `10533` in "#10533" or `a-17` in "订单A-17".
pub(crate) fn find_codes(text: &str) -> Vec<String> {
    let folded = fold_words(text);
    let words = folded.split(|c: char| !c.is_ascii_alphanumeric() && !"-_".contains(c));
    let codes = words.filter(|word| word.contains(|c: char| c.is_ascii_digit()));
    codes.map(|code| code.trim_matches(['-', '_']).to_owned()).collect()
}

pub(crate) fn find_long_codes(text: &str) -> Vec<String> {
    let mut codes = find_codes(text);
    codes.retain(|code| code.bytes().filter(u8::is_ascii_digit).count() >= MIN_CODE_DIGITS);
    codes
}
