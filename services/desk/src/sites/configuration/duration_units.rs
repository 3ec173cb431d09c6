//! Rejects a duration in which `m` may stand for minutes or for months, such as `retention: 84m`.
//!
//! Most settings allow only one of the two readings, and there `m` means minutes. In the others a
//! person must write `min` or `months`. The stored form keeps `m`, so an export spells it out, and
//! can therefore always be applied again.

use crate::sites::configuration::documents::document_tree::{DocumentNode, DocumentTree};
use crate::sites::configuration::problems::Problems;
use frontdesk_core::problem::Problem;
use frontdesk_core::setting_schema::DurationText;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::sites::configuration::schema::{SITE_SCHEMA, schema_variants};
use serde_json::Value;

/// People count in months only where a year is possible. An SLA target of `2m` is clear.
const YEAR: Millis = Millis::from_mins(365 * 24 * 60);
const DAY: Millis = Millis::from_mins(24 * 60);
/// The delay of a follow-up, such as a survey after minutes or an offer after months.
const RANGE_AFTER_RESOLVE: [&str; 2] = ["1s", "3months"];

/// A duration of a document.
struct DurationPlace<'d> {
    path: &'d str,
    text: &'d mut String,
    is_in_text: bool,
    range: [Millis; 2],
    is_counted_in_months: bool,
}

impl DurationPlace<'_> {
    /// The text with `min` and with `months`, if a person could mean either.
    fn find_readings(&self, text: &str) -> Option<[String; 2]> {
        let amount = text.trim_end().strip_suffix(['m', 'M'])?.trim_end();
        let larger_units = amount.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.');
        let unit_before = larger_units.trim_end().rsplit(|c: char| !c.is_alphabetic()).next()?;
        // After hours or days, as in `1h 30m`, only minutes can follow.
        if !unit_before.is_empty() && !unit_before.starts_with(['y', 'Y']) {
            return None;
        }
        if !self.is_counted_in_months && !text.trim_end().ends_with('M') {
            return None;
        }

        // Twelve months are a little longer than 365 days.
        let [least, most] = [self.range[0], Millis::new(self.range[1].get() + DAY.get())];
        let fits =
            |text: &String| DurationText::parse(text).is_ok_and(|it| least <= it && it <= most);
        let readings = ["min", "months"].map(|unit| format!("{amount}{unit}"));
        if readings.iter().all(fits) { Some(readings) } else { None }
    }
}

pub(crate) fn reject_ambiguous_units(root: &mut DocumentNode, problems: &mut Problems) {
    visit_durations(root, &SITE_SCHEMA, "", &mut |place| {
        if let Some([minutes, months]) = place.find_readings(place.text)
            && place.is_in_text
        {
            let text = &place.text;
            let reason = format!("{text} may mean minutes or months: write {minutes} or {months}");
            problems.reject(place.path, Problem::without_code(reason));
        }
    });
}

pub(crate) fn spell_out_minutes(root: &mut DocumentNode) {
    visit_durations(root, &SITE_SCHEMA, "", &mut |place| {
        if let Some([minutes, _]) = place.find_readings(place.text) {
            *place.text = minutes;
        }
    });
}

/// Reverses `spell_out_minutes`.
pub(crate) fn abbreviate_minutes(root: &mut DocumentNode) {
    visit_durations(root, &SITE_SCHEMA, "", &mut |place| {
        if let Some(amount) = place.text.strip_suffix("min") {
            *place.text = format!("{amount}m");
        }
    });
}

fn visit_durations(
    node: &mut DocumentNode,
    schema: &Value,
    path: &str,
    visit: &mut dyn FnMut(DurationPlace<'_>),
) {
    let trigger = node.value.field("on").map(|on| on.value.to_value());
    match &mut node.value {
        DocumentTree::Scalar(_) => {
            let range = [0, 1].map(|end| schema["x-range"][end].as_str().unwrap_or_default());
            visit_text(node, range, false, path, visit);
        }
        DocumentTree::List(items) => {
            for (index, item) in items.iter_mut().enumerate() {
                visit_durations(item, &schema["items"], &format!("{path}[{index}]"), visit);
            }
        }
        DocumentTree::Map(fields) => {
            for (key, field) in fields {
                let variants = schema_variants(schema).into_iter().flatten();
                let known = variants.chain([schema]).find_map(|it| it["properties"].get(&*key));
                let Some(field_schema) = known else { continue };
                let path = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
                // The schema has no range for a rule's delay, because it depends on the trigger.
                if key == "after" && trigger.as_ref().is_some_and(|on| on == "resolved") {
                    visit_text(field, RANGE_AFTER_RESOLVE, true, &path, visit);
                } else {
                    visit_durations(field, field_schema, &path, visit);
                }
            }
        }
    }
}

fn visit_text(
    node: &mut DocumentNode,
    range: [&str; 2],
    is_follow_up: bool,
    path: &str,
    visit: &mut dyn FnMut(DurationPlace<'_>),
) {
    let is_in_text = node.referenced.line() > 0;
    let DocumentTree::Scalar(Value::String(text)) = &mut node.value else { return };
    if range[0].is_empty() {
        return;
    }
    let [Ok(least), Ok(most)] = range.map(DurationText::parse) else { return };
    let is_counted_in_months = is_follow_up || most >= YEAR;
    visit(DurationPlace { path, text, is_in_text, range: [least, most], is_counted_in_months });
}
