//! A text that a site writes in several languages.

use frontdesk_core::setting_schema::{Format, MapKeys, MaxBytes};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// One text in several languages, by BCP 47 tag. Never empty.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(title = "Localized text", extend("minProperties" = 1))]
#[schemars(transform = MapKeys(Format::LanguageTag, 64))]
#[schemars(transform = Format::Message, transform = MaxBytes(2_000))]
pub struct LocalizedText(BTreeMap<Arc<str>, Arc<str>>);

impl LocalizedText {
    /// `None` if the map is empty.
    pub fn new(texts: BTreeMap<Arc<str>, Arc<str>>) -> Option<Self> {
        (!texts.is_empty()).then_some(Self(texts))
    }

    pub fn iter_translations(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(tag, text)| (&**tag, &**text))
    }

    /// The text for a reader of this language. If there is none with the same tag, the text in the
    /// same language is used, then the English one, then the first one.
    pub fn text_for_language(&self, language: &str) -> Arc<str> {
        let primary = language.split('-').next().unwrap_or_default();
        let in_language = |wanted: &str| {
            self.0.iter().find(|(tag, _)| tag.eq_ignore_ascii_case(wanted)).map(|(_, text)| text)
        };
        let found = [language, primary, "en"].into_iter().find_map(in_language);
        found.or_else(|| self.0.values().next()).cloned().unwrap_or_default()
    }
}
