//! The section `widget` of a site's document: the look of the widget, and texts that replace its
//! own.

use super::change_lines;
use super::document_check::DocumentChecker;
use super::yaml_format::without_position;
use frontdesk_core::site::images::ImageId;
use frontdesk_core::site::widget::{WidgetPosition, WidgetSettings, WidgetTheme};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Map, Value, json};
use serde_saphyr::Spanned;
use std::collections::BTreeMap;

/// The keys of the widget's texts that a site may replace.
const REPLACEABLE_TEXTS: [&str; 13] = [
    "openChat",
    "chatTitle",
    "greetingTitle",
    "greetingByName",
    "greetingText",
    "yourMessage",
    "startChat",
    "waitingTitle",
    "contactTitle",
    "contactNobodyOnline",
    "contactOutOfHours",
    "ratingTitle",
    "ratingThanks",
];
const MAX_TEXT_CHARS: usize = 300;
/// Limit for all texts as JSON. Every page of the site loads them.
const MAX_TEXTS_BYTES: usize = 6 * 1024;

type YamlWidgetTexts = BTreeMap<String, Spanned<BTreeMap<String, Spanned<String>>>>;

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields, expecting = "the settings of the widget")]
pub(super) struct YamlWidget {
    #[serde(deserialize_with = "deserialize_color")]
    color: Option<Spanned<String>>,
    position: Option<WidgetPosition>,
    theme: Option<WidgetTheme>,
    logo: Option<ImageId>,
    team_picture: Option<ImageId>,
    /// By language and key.
    texts: YamlWidgetTexts,
    show_typing_text: bool,
}

/// Without quotes, YAML reads `#7a1fa2` as a comment. That must not pass as "no colour".
fn deserialize_color<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Spanned<String>>, D::Error> {
    let Spanned { value, referenced, defined } =
        Spanned::<Option<String>>::deserialize(deserializer)?;
    Ok(Some(Spanned::new(value.unwrap_or_default(), referenced, defined)))
}

pub(super) fn check_and_convert_widget(
    checker: &mut DocumentChecker,
    widget: Option<&Spanned<YamlWidget>>,
) -> WidgetSettings {
    let Some(Spanned { value: widget, referenced, .. }) = widget else {
        return WidgetSettings::default();
    };
    if let Some(color) = widget.color.as_ref().filter(|color| !is_color(&color.value)) {
        let reason = "widget: color must look like \"#7a1fa2\", with the quotes";
        checker.add_problem(color.referenced, reason.into());
    }
    let texts = check_and_convert_texts(checker, &widget.texts);
    if json!(texts).to_string().len() > MAX_TEXTS_BYTES {
        let reason = format!("widget: the texts together have more than {MAX_TEXTS_BYTES} bytes");
        checker.add_field_problem(*referenced, "texts", reason);
    }
    WidgetSettings {
        color: widget.color.as_ref().map(|color| color.value.to_ascii_lowercase()),
        position: widget.position,
        theme: widget.theme,
        logo: widget.logo,
        team_picture: widget.team_picture,
        texts,
        show_typing_text: widget.show_typing_text,
    }
}

fn is_color(text: &str) -> bool {
    let digits = text.strip_prefix('#').unwrap_or_default();
    digits.len() == 6 && digits.bytes().all(|digit| digit.is_ascii_hexdigit())
}

fn check_and_convert_texts(
    checker: &mut DocumentChecker,
    yaml_texts: &YamlWidgetTexts,
) -> BTreeMap<String, BTreeMap<String, String>> {
    let mut converted = BTreeMap::<String, BTreeMap<String, String>>::new();
    for (language, texts) in yaml_texts {
        if !(2..=3).contains(&language.len()) || !language.bytes().all(|b| b.is_ascii_lowercase()) {
            let reason = format!("widget: {language:?} is not a language code such as de");
            checker.add_problem(texts.referenced, reason);
        }
        for (key, Spanned { value: text, referenced, .. }) in &texts.value {
            if !REPLACEABLE_TEXTS.contains(&key.as_str()) {
                let keys = REPLACEABLE_TEXTS.join(", ");
                checker.add_problem(*referenced, format!("widget: {key} is not one of {keys}"));
            } else if text.trim().is_empty() || text.chars().count() > MAX_TEXT_CHARS {
                let reason = format!("widget: {key} must have 1 to {MAX_TEXT_CHARS} characters");
                checker.add_problem(*referenced, reason);
            }
            converted.entry(language.clone()).or_default().insert(key.clone(), text.clone());
        }
    }
    converted
}

/// `None` if everything has its default.
pub(super) fn to_yaml_widget(stored: &WidgetSettings) -> Option<YamlWidget> {
    let to_yaml_texts = |(language, texts): (String, BTreeMap<String, String>)| {
        let texts = texts.into_iter().map(|(key, text)| (key, without_position(text)));
        (language, without_position(texts.collect()))
    };
    (*stored != WidgetSettings::default()).then(|| YamlWidget {
        color: stored.color.clone().map(without_position),
        position: stored.position,
        theme: stored.theme,
        logo: stored.logo,
        team_picture: stored.team_picture,
        texts: stored.texts.clone().into_iter().map(to_yaml_texts).collect(),
        show_typing_text: stored.show_typing_text,
    })
}

/// One line for each setting and each text that differs.
pub(super) fn describe_widget_changes(
    before: &WidgetSettings,
    now: &WidgetSettings,
) -> Vec<String> {
    let (before, mut now) = (flatten_settings(before), flatten_settings(now));
    for field in before.keys() {
        now.entry(field.as_str()).or_insert(Value::Null);
    }
    change_lines::describe_object_changes("widget", Some(&before), Some(&now))
}

/// Each text becomes a field such as `texts.en.chatTitle`.
fn flatten_settings(settings: &WidgetSettings) -> Map<String, Value> {
    let mut fields = json!(settings).as_object().cloned().unwrap_or_default();
    fields.remove("texts");
    for (language, texts) in &settings.texts {
        fields.extend(texts.iter().map(|(key, t)| (format!("texts.{language}.{key}"), json!(t))));
    }
    fields
}
