//! Retention times, the consent text, and the accepted page parameters and files in a site's
//! document, and their checks.

use super::change_lines;
use super::document_check::DocumentChecker;
use super::yaml_format::{SiteConfigDocument, YamlDuration};
use frontdesk_core::conversation::{LocalizedText, MAX_CONSENT_VERSION_BYTES};
use frontdesk_core::site::privacy::{ConsentText, PrivacySettings, RetentionPeriods};
use frontdesk_core::time::Millis;
use serde::{Deserialize, Serialize, Serializer};
use serde_saphyr::{Location, Spanned};
use std::collections::BTreeMap;

/// Shortest retention. With a shorter one a conversation could be erased before its visitor has
/// rated it.
const MIN_RETENTION: Millis = Millis::from_mins(60);
/// Longest retention: a hundred years.
const MAX_RETENTION: Millis = Millis::from_mins(100 * 366 * 24 * 60);
/// Limits for the languages of a text, and for its bytes in each language.
const MAX_CONSENT_LANGUAGES: usize = 64;
const MAX_CONSENT_TEXT_BYTES: usize = 2_000;
/// Limit for a link.
const MAX_CONSENT_LINK_BYTES: usize = 500;
/// Limits for the page parameters and for the file extensions, and for the bytes of each.
const MAX_LISTED_NAMES: usize = 64;
const MAX_LISTED_NAME_BYTES: usize = 64;

/// How long data is kept.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "retention times")]
pub(super) struct YamlRetention {
    /// For conversations, counted from their end.
    #[serde(default)]
    closed: Option<YamlRetentionTime>,
    /// For attachments, counted from their upload.
    #[serde(default)]
    attachments: Option<YamlRetentionTime>,
}

/// A long duration, displayed in days if it consists of whole days.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Deserialize)]
#[serde(transparent)]
struct YamlRetentionTime(YamlDuration);

impl YamlRetentionTime {
    const MILLIS_PER_DAY: u64 = 24 * 60 * 60 * 1_000;
}

impl std::fmt::Display for YamlRetentionTime {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let millis = self.0.0.get();
        match millis.is_multiple_of(Self::MILLIS_PER_DAY) {
            true => write!(f, "{}d", millis / Self::MILLIS_PER_DAY),
            false => self.0.fmt(f),
        }
    }
}

impl Serialize for YamlRetentionTime {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// The text that visitors must accept.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a consent text")]
pub(super) struct YamlConsent {
    version: String,
    text: BTreeMap<String, String>,
    #[serde(default)]
    link: String,
}

pub(super) fn check_and_convert_privacy(
    checker: &mut DocumentChecker,
    document: &SiteConfigDocument,
) -> PrivacySettings {
    let (yaml_retention, consent) = (document.retention.as_ref(), document.consent.as_ref());
    let retention = yaml_retention
        .map(|yaml_retention| check_and_convert_retention(checker, yaml_retention))
        .unwrap_or_default();
    let consent = consent.and_then(|yaml_consent| {
        check_and_convert_consent(checker, yaml_consent.referenced, &yaml_consent.value)
    });
    let page_parameters =
        check_names(checker, "page_parameters", &document.page_parameters, "_-.[]");
    let mut file_extensions =
        check_names(checker, "file_extensions", &document.file_extensions, "");
    for extension in &mut file_extensions {
        extension.make_ascii_lowercase();
    }
    if let Some(empty) = document.file_extensions.as_ref().filter(|list| list.value.is_empty()) {
        let reason = "file_extensions is empty; remove it to accept every kind of file";
        checker.add_problem(empty.referenced, reason.into());
    }
    PrivacySettings { retention, consent, page_parameters, file_extensions }
}

/// A name consists of ASCII letters, digits and `punctuation`.
fn check_names(
    checker: &mut DocumentChecker,
    setting: &str,
    names: &Option<Spanned<Vec<String>>>,
    punctuation: &str,
) -> Vec<String> {
    let Some(Spanned { value: names, referenced, .. }) = names else { return Vec::new() };
    if names.len() > MAX_LISTED_NAMES {
        checker.add_problem(*referenced, format!("{setting}: more than {MAX_LISTED_NAMES} names"));
    }
    let is_valid = |name: &str| {
        (1..=MAX_LISTED_NAME_BYTES).contains(&name.len())
            && name.chars().all(|c| c.is_ascii_alphanumeric() || punctuation.contains(c))
    };
    if let Some(name) = names.iter().find(|name| !is_valid(name)) {
        let rule = format!("1 to {MAX_LISTED_NAME_BYTES} characters of a-zA-Z0-9{punctuation}");
        checker.add_problem(*referenced, format!("{setting}: {name:?} must have {rule}"));
    }
    names.clone()
}

fn check_and_convert_retention(
    checker: &mut DocumentChecker,
    yaml_retention: &Spanned<YamlRetention>,
) -> RetentionPeriods {
    let Spanned { value, referenced, .. } = yaml_retention;
    for (setting, span) in [("closed", value.closed), ("attachments", value.attachments)] {
        if let Some(span) = span
            && !(MIN_RETENTION..=MAX_RETENTION).contains(&span.0.0)
        {
            let (least, most) = (
                YamlRetentionTime(YamlDuration(MIN_RETENTION)),
                YamlRetentionTime(YamlDuration(MAX_RETENTION)),
            );
            let reason = format!("retention: {setting} {span} is not within {least} to {most}");
            checker.add_field_problem(*referenced, setting, reason);
        }
    }
    let (closed, attachments) = (value.closed, value.attachments);
    if closed.zip(attachments).is_some_and(|(closed, attachments)| attachments > closed) {
        let reason = "retention: attachments cannot be kept longer than closed chats";
        checker.add_field_problem(*referenced, "attachments", reason.into());
    }
    RetentionPeriods {
        closed_conversations: closed.map(|s| s.0.0),
        attachments: attachments.map(|s| s.0.0),
    }
}

fn check_and_convert_consent(
    checker: &mut DocumentChecker,
    at: Location,
    yaml_consent: &YamlConsent,
) -> Option<ConsentText> {
    let is_web_address = |link: &str| link.starts_with("https://") || link.starts_with("http://");
    let is_invalid_text =
        |text: &str| text.trim().is_empty() || text.len() > MAX_CONSENT_TEXT_BYTES;
    let YamlConsent { version, text, link } = yaml_consent;
    let (field, problem) = if !(1..=MAX_CONSENT_VERSION_BYTES).contains(&version.len()) {
        ("version", format!("the version must have 1 to {MAX_CONSENT_VERSION_BYTES} bytes"))
    } else if text.is_empty() || text.len() > MAX_CONSENT_LANGUAGES {
        ("text", format!("the text must have 1 to {MAX_CONSENT_LANGUAGES} languages"))
    } else if let Some((tag, _)) = text.iter().find(|(_, text)| is_invalid_text(text)) {
        (
            "text",
            format!("the text in {tag} is empty or longer than {MAX_CONSENT_TEXT_BYTES} bytes"),
        )
    } else if !link.is_empty() && (!is_web_address(link) || link.len() > MAX_CONSENT_LINK_BYTES) {
        (
            "link",
            format!(
                "the link must begin with https:// or http:// and have at most {MAX_CONSENT_LINK_BYTES} bytes"
            ),
        )
    } else {
        let texts = text.iter().map(|(tag, text)| (tag.as_str().into(), text.as_str().into()));
        return Some(ConsentText {
            version: version.as_str().into(),
            text: LocalizedText::new(texts.collect())?,
            link: link.as_str().into(),
        });
    };
    checker.add_field_problem(at, field, format!("consent: {problem}"));
    None
}

/// Describes the differences, one line each.
pub(super) fn describe_privacy_changes(
    before: &PrivacySettings,
    now: &PrivacySettings,
) -> Vec<String> {
    let (old_retention, new_retention) = (to_yaml_retention(before), to_yaml_retention(now));
    let mut changes = change_lines::describe_object_changes(
        "retention",
        Some(&old_retention),
        Some(&new_retention),
    );
    let (old_consent, new_consent) = (to_yaml_consent(before), to_yaml_consent(now));
    changes.extend(change_lines::describe_object_changes(
        "consent",
        old_consent.as_ref(),
        new_consent.as_ref(),
    ));
    for (setting, before, now) in [
        ("page_parameters", &before.page_parameters, &now.page_parameters),
        ("file_extensions", &before.file_extensions, &now.file_extensions),
    ] {
        if before != now {
            changes.push(format!("~ {setting}: {before:?} -> {now:?}"));
        }
    }
    changes
}

pub(super) fn to_yaml_retention(privacy: &PrivacySettings) -> YamlRetention {
    let RetentionPeriods { closed_conversations: closed, attachments } = privacy.retention;
    let days =
        |period: Option<Millis>| period.map(|period| YamlRetentionTime(YamlDuration(period)));
    YamlRetention { closed: days(closed), attachments: days(attachments) }
}

pub(super) fn to_yaml_consent(privacy: &PrivacySettings) -> Option<YamlConsent> {
    privacy.consent.as_ref().map(|consent| YamlConsent {
        version: consent.version.to_string(),
        text: consent
            .text
            .iter_translations()
            .map(|(tag, text)| (tag.to_owned(), text.to_owned()))
            .collect(),
        link: consent.link.to_string(),
    })
}

#[cfg(test)]
mod tests {
    use crate::configuration::tests::apply_document;
    use crate::tests::{demo_site_id, start_desk};
    use frontdesk_core::time::Millis;
    use frontdesk_rpc::Desk;

    const QUEUES_YAML: &str = "queues: [{ name: general }]\n";

    #[tokio::test]
    async fn retention_and_consent_are_applied_and_removed() {
        let temp = tempfile::tempdir().unwrap();
        let desk = start_desk(temp.path()).await;
        desk.ensure_dev_site().await.unwrap();
        apply_document(&desk, QUEUES_YAML, false).await;
        let text = "retention: { closed: 365d, attachments: 90d }
consent: { version: '2', text: { en: May we keep it?, de: Dürfen wir? }, link: 'https://shop.example/p' }
";
        let mut changes =
            apply_document(&desk, &format!("{text}{QUEUES_YAML}"), false).await.change_lines;
        changes.sort();
        let attachments = "~ retention: attachments null -> 90d";
        assert_eq!(changes, ["+ consent", attachments, "~ retention: closed null -> 365d"]);
        let site = Desk::find_site_config(&desk, &demo_site_id()).await.unwrap().unwrap();
        let days = |n: u64| Some(Millis::from_mins(n * 24 * 60));
        let retention = site.privacy.retention;
        assert_eq!((retention.closed_conversations, retention.attachments), (days(365), days(90)));
        let consent = site.privacy.consent.clone().unwrap();
        assert_eq!(
            (&*consent.version, &*consent.text.text_for_language("de-AT")),
            ("2", "Dürfen wir?")
        );
        assert_eq!(
            apply_document(&desk, &format!("{text}{QUEUES_YAML}"), false).await.change_lines,
            [""; 0]
        );
        apply_document(&desk, QUEUES_YAML, false).await;
        let site = Desk::find_site_config(&desk, &demo_site_id()).await.unwrap().unwrap();
        assert_eq!(site.privacy, Default::default());
    }

    #[tokio::test]
    async fn invalid_retention_and_consent_are_refused_with_line() {
        let temp = tempfile::tempdir().unwrap();
        let desk = start_desk(temp.path()).await;
        desk.ensure_dev_site().await.unwrap();
        for (text, expected_reason) in [
            ("retention: { closed: 5m }", "closed 5m is not within 1h to"),
            ("retention: { closed: 1d, attachments: 2d }", "attachments cannot be kept longer"),
            ("retention: { closed: soon }", "is not a duration"),
            ("retention: { audit: 1d }", "audit"),
            ("file_extensions: [.pdf]", "must have 1 to 64 characters"),
            ("file_extensions: []", "remove it to accept every kind"),
            ("page_parameters: ['a=b']", "must have 1 to 64 characters"),
            ("consent: { version: '', text: { en: x } }", "the version must have 1 to 64 bytes"),
            ("consent: { version: '1', text: {} }", "the text must have 1 to 64 languages"),
            ("consent: { version: '1', text: { en: ' ' } }", "the text in en is empty"),
            (
                "consent: { version: '1', text: { en: x }, link: 'javascript:x' }",
                "the link must begin with",
            ),
        ] {
            let applied = apply_document(&desk, &format!("{QUEUES_YAML}{text}\n"), false).await;
            let [problem] = &applied.problems[..] else { panic!("{text}: {applied:?}") };
            assert_eq!(problem.line, 2, "{text}: {problem:?}");
            assert!(problem.reason.contains(expected_reason), "{text}: {problem:?}");
        }
    }
}
