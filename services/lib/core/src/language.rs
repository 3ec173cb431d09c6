//! The language of a person: the first part of a BCP 47 tag. Regions and scripts are ignored,
//! because they do not matter for the choice of an agent.

use crate::problem::{self, Problem};
use crate::setting_schema::Format;
use derive_more::Display;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize};
use std::str::FromStr;
use std::sync::Arc;

/// A language code such as `de`: two or three lower-case letters.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[derive(Serialize, JsonSchema, Display, derive_more::Debug)]
#[serde(transparent)]
#[schemars(transform = Format::Language)]
#[debug("Language({_0})")]
pub struct Language(Arc<str>);

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}", problem::unknown_language(.0))]
pub struct InvalidLanguage(String);

impl From<InvalidLanguage> for Problem {
    fn from(error: InvalidLanguage) -> Self {
        problem::unknown_language(error.0)
    }
}

/// All codes of ISO 639-1.
const ISO_639_1_CODES: &str = "aa ab ae af ak am an ar as av ay az ba be bg bh bi bm bn bo br bs ca \
    ce ch co cr cs cu cv cy da de dv dz ee el en eo es et eu fa ff fi fj fo fr fy ga gd gl gn gu \
    gv ha he hi ho hr ht hu hy hz ia id ie ig ii ik io is it iu ja jv ka kg ki kj kk kl km kn ko \
    kr ks ku kv kw ky la lb lg li ln lo lt lu lv mg mh mi mk ml mn mr ms mt my na nb nd ne ng nl \
    nn no nr nv ny oc oj om or os pa pi pl ps pt qu rm rn ro ru rw sa sc sd se sg si sk sl sm sn \
    so sq sr ss st su sv sw ta te tg th ti tk tl tn to tr ts tt tw ty ug uk ur uz ve vi vo wa wo \
    xh yi yo za zh zu";

impl Language {
    /// The language of a tag such as `de-AT`. `None` if the tag does not begin with a language. An
    /// unknown code is accepted, but no agent speaks it.
    pub fn from_tag(tag: &str) -> Option<Self> {
        let first = tag.split(['-', '_']).next().unwrap_or_default();
        let is_code =
            (2..=3).contains(&first.len()) && first.bytes().all(|b| b.is_ascii_alphabetic());
        is_code.then(|| Self(first.to_ascii_lowercase().into()))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for Language {
    type Err = InvalidLanguage;
    fn from_str(s: &str) -> Result<Self, InvalidLanguage> {
        let is_code = s.bytes().all(|b| b.is_ascii_lowercase());
        // There are about 8,000 codes of three letters, so only their form is checked.
        let is_known =
            s.len() == 3 || ISO_639_1_CODES.split_ascii_whitespace().any(|code| code == s);
        if is_code && is_known { Ok(Self(s.into())) } else { Err(InvalidLanguage(s.to_owned())) }
    }
}

impl<'de> Deserialize<'de> for Language {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<Self, D::Error> {
        let text = String::deserialize(d)?;
        Self::from_tag(&text)
            .filter(|language| *language.0 == *text)
            .ok_or_else(|| serde::de::Error::custom(InvalidLanguage(text)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tag_is_reduced_to_its_language() {
        let language_of = |tag| Language::from_tag(tag).map(|language| language.to_string());
        assert_eq!(language_of("de-AT").as_deref(), Some("de"));
        assert_eq!(language_of("EN").as_deref(), Some("en"));
        assert_eq!(language_of("zh_Hant_TW").as_deref(), Some("zh"));
        assert_eq!(language_of("gsw").as_deref(), Some("gsw"));
        for none in ["", "-", "d", "german", "1a", "ä"] {
            assert_eq!(language_of(none), None, "{none:?}");
        }
    }

    #[test]
    fn unknown_language_codes_are_rejected() {
        assert!("de".parse::<Language>().is_ok() && "gsw".parse::<Language>().is_ok());
        for wrong in ["xx", "DE", "de-AT", "german", "", "d", "é"] {
            assert!(wrong.parse::<Language>().is_err(), "{wrong:?}");
        }
    }

    #[test]
    fn stored_language_round_trips() {
        let stored = serde_json::to_string(&Language::from_tag("xx").unwrap()).unwrap();
        assert_eq!(serde_json::from_str::<Language>(&stored).unwrap().as_str(), "xx");
        assert!(serde_json::from_str::<Language>("\"de-AT\"").is_err());
    }
}
