//! Writes the usual week of opening hours into a text for a customer.

use super::{OpeningHours, OpeningShift};

const PLACEHOLDER: &str = "{opening_hours}";

/// In each language of the widget, English first. Each week begins with Monday.
const WEEKDAY_NAMES: [(&str, &str); 10] = [
    ("en", "Mon Tue Wed Thu Fri Sat Sun"),
    ("de", "Mo Di Mi Do Fr Sa So"),
    ("es", "lun mar mié jue vie sáb dom"),
    ("fr", "lun. mar. mer. jeu. ven. sam. dim."),
    ("zh", "周一 周二 周三 周四 周五 周六 周日"),
    ("ar", "الاثنين الثلاثاء الأربعاء الخميس الجمعة السبت الأحد"),
    ("it", "lun mar mer gio ven sab dom"),
    ("ja", "月 火 水 木 金 土 日"),
    ("nl", "ma di wo do vr za zo"),
    ("pt", "seg ter qua qui sex sáb dom"),
];

/// Replaces `{opening_hours}`. A queue without hours has none to name, so the text then loses the
/// lines with the placeholder, unless nothing would remain.
pub fn fill_in_opening_hours(text: &str, hours: Option<&OpeningHours>, language: &str) -> String {
    if !text.contains(PLACEHOLDER) {
        return text.to_owned();
    }
    if let Some(week) = hours.and_then(|hours| hours.describe_week(language)) {
        return text.replace(PLACEHOLDER, &week);
    }

    let kept = Vec::from_iter(text.lines().filter(|line| !line.contains(PLACEHOLDER))).join("\n");
    match kept.trim() {
        "" => text.replace(PLACEHOLDER, "…"),
        kept => kept.replace("\n\n\n", "\n\n"),
    }
}

impl OpeningHours {
    /// Such as `Mon–Fri 09:00–17:00; Sat 10:00–14:00 (Europe/Berlin)`. `None` without a shift.
    fn describe_week(&self, language: &str) -> Option<String> {
        let language = language.split(['-', '_']).next().unwrap_or_default();
        let known = WEEKDAY_NAMES.iter().find(|(tag, _)| tag.eq_ignore_ascii_case(language));
        let names = known.unwrap_or(&WEEKDAY_NAMES[0]).1.split(' ');
        let days = Vec::from_iter(names.zip(&self.weekday_shifts));

        let mut parts = Vec::new();
        for alike in days.chunk_by(|(_, one), (_, next)| one == next) {
            match alike {
                [(name, shifts)] if !shifts.is_empty() => {
                    parts.push(format!("{name} {}", list_shifts(shifts)));
                }
                [(first, shifts), .., (last, _)] if !shifts.is_empty() => {
                    parts.push(format!("{first}–{last} {}", list_shifts(shifts)));
                }
                _ => {}
            }
        }
        let zone = self.time_zone_name().replace('_', " ");
        (!parts.is_empty()).then(|| format!("{} ({zone})", parts.join("; ")))
    }
}

fn list_shifts(shifts: &[OpeningShift]) -> String {
    Vec::from_iter(shifts.iter().map(ToString::to_string)).join(", ").replace('-', "–")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_names_the_week_or_loses_its_line() {
        let mut hours = OpeningHours::new("America/New_York").unwrap();
        hours.set_weekday_shifts("mon-thu", &["09:00-12:00", "13:00-17:00"]).unwrap();
        hours.set_weekday_shifts("sat", &["10:00-14:00"]).unwrap();
        let text = "Hi\n\nOpen: {opening_hours}\n\nBye";

        assert_eq!(
            fill_in_opening_hours(text, Some(&hours), "de-AT"),
            "Hi\n\nOpen: Mo–Do 09:00–12:00, 13:00–17:00; Sa 10:00–14:00 (America/New York)\n\nBye"
        );
        assert_eq!(fill_in_opening_hours(text, None, "en"), "Hi\n\nBye");
    }
}
