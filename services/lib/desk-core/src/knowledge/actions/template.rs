//! Puts the result of an action into the team's template.

use frontdesk_conversation::content::messages::escape_markdown;
use serde_json::Value;

const MAX_VALUE_BYTES: usize = 500;
const MAX_FILLED_BYTES: usize = 8_000;

/// `path` is like `order.number`. An empty one names the whole.
pub(super) fn find_value<'v>(values: &'v Value, path: &str) -> Option<&'v Value> {
    let steps = path.trim().split('.').filter(|step| !step.is_empty());
    values.pointer(&String::from_iter(steps.flat_map(|step| ["/", step])))
}

pub(super) fn fill_answer_template(template: &str, values: &Value) -> Option<String> {
    fill_template(template, values, escape_markdown)
}

pub(super) fn fill_plain_template(template: &str, values: &Value) -> Option<String> {
    fill_template(template, values, str::to_owned)
}

/// Replaces `{number}` or `{order.number}`. `None` unless each value is a short text or a number.
fn fill_template(template: &str, values: &Value, escape: fn(&str) -> String) -> Option<String> {
    let mut parts = template.split('{');
    let mut filled = parts.next()?.to_owned();
    for part in parts {
        let (name, rest) = part.split_once('}')?;
        let value = match find_value(values, name)? {
            Value::String(text) if (1..=MAX_VALUE_BYTES).contains(&text.len()) => text.clone(),
            Value::Number(number) => number.to_string(),
            _ => return None,
        };
        filled.extend([&escape(&value), rest]);
    }
    (filled.len() <= MAX_FILLED_BYTES).then_some(filled)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn answer_fills_every_gap_with_plain_text_or_gives_nothing() {
        let values = json!({ "order": { "number": 7 }, "state": "[{state}](x)", "date": null });
        let fill = |template| fill_answer_template(template, &values);
        assert_eq!(fill("**{order.number}** is {state}.").unwrap(), r"**7** is \[\{state}\]\(x\).");
        assert_eq!(["{date}", "{order}", "{absent}"].map(fill), [None, None, None]);
    }
}
