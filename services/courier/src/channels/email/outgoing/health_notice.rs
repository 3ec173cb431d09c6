//! Describes an entry of Health for an email, in the words of the page Health. The other server's
//! error stays on that page, because it means little without the remedy and the settings beside it.

use super::layout::ShownMessage;
use super::texts::EmailTexts;
use frontdesk_conversation::opening_hours::{NamedTimeZone, format_for_reader};
use frontdesk_core::health_kind::HealthKind;
use frontdesk_desk_core::team::health::{HealthEntry, HealthSubject};
use std::collections::BTreeMap;

/// Emails have more languages than the workspace, which shows English for the others.
fn load_page_texts(language: &str) -> BTreeMap<String, String> {
    let json = match language {
        "de" => include_str!("../../../../../web/src/workspace/settings/team/health/texts/de.json"),
        "es" => include_str!("../../../../../web/src/workspace/settings/team/health/texts/es.json"),
        "fr" => include_str!("../../../../../web/src/workspace/settings/team/health/texts/fr.json"),
        "zh" => include_str!("../../../../../web/src/workspace/settings/team/health/texts/zh.json"),
        _ => include_str!("../../../../../web/src/workspace/settings/team/health/texts/en.json"),
    };
    serde_json::from_str(json).unwrap_or_default()
}

pub(super) fn show_health_entry(
    entry: &HealthEntry,
    texts: &EmailTexts,
    zone: Option<&NamedTimeZone>,
) -> ShownMessage {
    let page_texts = load_page_texts(texts.language);
    let page_text = |key: &str| page_texts.get(key).cloned().unwrap_or_default();
    let HealthSubject { kind, name, .. } = &entry.subject;

    let title = page_text(&format!("kind.{kind}"));
    let time = entry.expiry.map(|expiry| format_for_reader(expiry.at, zone, texts.time_patterns));
    // A notice about the mail server can only leave after the repair, so it needs no advice.
    let text = if *kind == HealthKind::MailServer {
        texts.mail_server_is_back.to_owned()
    } else {
        page_text(&format!("advice.{kind}"))
    };

    ShownMessage {
        author: if name.is_empty() { title } else { format!("{title} · {name}") },
        time: time.map(|time| page_text("expires").replace("{time}", &time)).unwrap_or_default(),
        text,
        file_names: Vec::new(),
        // The page's texts are no Markdown.
        is_by_recipient: true,
    }
}

#[cfg(test)]
mod tests {
    use super::super::texts::texts_for_language;
    use super::*;
    use frontdesk_core::time::Timestamp;
    use frontdesk_desk_core::team::expiry::Expiry;

    #[test]
    fn entry_has_the_date_and_the_advice_but_not_the_error() {
        let entry = HealthEntry {
            subject: HealthSubject::of_server(HealthKind::Certificate),
            failures: 0,
            since: Timestamp::ZERO,
            reported_at: Timestamp::ZERO,
            words: "os error 111".into(),
            last_success: None,
            expiry: Some(Expiry { at: Timestamp::ZERO, notice_at: Timestamp::ZERO }),
        };

        let [english, german] = ["en", "de"]
            .map(|language| show_health_entry(&entry, texts_for_language(language), None));

        assert_eq!(english.author, "TLS certificate");
        assert_eq!(english.time, "Expires on 1 Jan 1970");
        assert!(english.text.contains("renew") && !english.text.contains("os error"));
        assert!(!german.text.is_empty() && german.text != english.text);
    }
}
