//! The look and the texts that a site gives its widget. The widget gets all of it, so everything
//! here is public.

use crate::sites::images::ImageId;
use frontdesk_core::setting_schema::{Format, MapKeys};
use schemars::{JsonSchema, Schema};
use serde::{Deserialize, Serialize};
use serde_json::json;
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

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(title = "Widget")]
pub struct WidgetSettings {
    /// The colour of the button and the header, such as `"#7a1fa2"`. YAML needs the quotes.
    #[schemars(transform = Format::Color)]
    pub color: Option<String>,
    /// The side of the page. If absent, the side on which the visitor's lines of text end.
    pub position: Option<WidgetPosition>,
    /// Follows the visitor's system if absent.
    pub theme: Option<WidgetTheme>,
    /// The id of an uploaded image.
    pub logo: Option<ImageId>,
    /// The id of an uploaded image.
    pub team_picture: Option<ImageId>,
    /// Texts that replace the widget's own, by language and key. Together at most 6 KiB.
    #[schemars(transform = MapKeys(Format::LanguageCode, 256), transform = replaceable_texts)]
    pub texts: BTreeMap<String, BTreeMap<String, String>>,
    /// The home screen shows no pictures and first names of agents.
    pub hide_team: bool,
    /// The home screen does not say how soon the team usually replies.
    pub hide_reply_time: bool,
    /// The widget has no button to record a voice message.
    pub hide_microphone: bool,
    /// Agents see what a visitor types before it is sent. Mention this in your privacy notice.
    pub show_typing_text: bool,
    /// Agents see the pages that a visitor opens before and during a live chat. Mention this in
    /// your privacy notice.
    pub show_visited_pages: bool,
    /// The names that pages may report with `frontdesk("goal", name, value)`.
    #[schemars(length(max = 16), extend("uniqueItems" = true), transform = Format::Id)]
    pub goals: Vec<String>,
}

fn replaceable_texts(languages: &mut Schema) {
    let texts = json!({
        "type": "object",
        "propertyNames": { "type": "string", "enum": REPLACEABLE_TEXTS },
        "additionalProperties": { "type": "string", "minLength": 1, "maxLength": 300 },
    });
    languages.insert("additionalProperties".into(), texts);
}

impl WidgetSettings {
    pub fn image_ids(&self) -> impl Iterator<Item = ImageId> {
        self.logo.into_iter().chain(self.team_picture)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum WidgetPosition {
    Left,
    Right,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum WidgetTheme {
    Light,
    Dark,
}
