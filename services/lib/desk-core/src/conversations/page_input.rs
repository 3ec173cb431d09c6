//! Corrects the values with which a web page starts a conversation. A mistake of the page must
//! never stop a visitor, and a secret in the page's address must never be stored.

use crate::sites::configuration::SiteConfig;
use frontdesk_conversation::opening_hours::NamedTimeZone;
use frontdesk_conversation::{
    MAX_ALL_ATTRIBUTES_BYTES, MAX_ATTRIBUTE_KEY_BYTES, MAX_ATTRIBUTE_VALUE_BYTES, MAX_ATTRIBUTES,
    MAX_LANGUAGE_BYTES, MAX_NAME_CHARS, MAX_PAGE_URL_BYTES, is_reserved_attribute,
};
use frontdesk_core::ids::QueueId;
use frontdesk_core::shortened::Shortened;
use std::collections::BTreeMap;
use std::sync::Arc;
use url::{Url, form_urlencoded};

/// Further mistakes are corrected without a warning, so that a reply stays small.
const MAX_WARNINGS: usize = 8;
/// A warning quotes at most this much of the page's input.
const MAX_QUOTED_BYTES: usize = 64;

/// Corrects the values of one request, and collects a sentence for each mistake.
#[derive(Debug, Default)]
pub struct PageInputCorrector {
    warnings: Vec<String>,
}

impl PageInputCorrector {
    pub fn into_warnings(self) -> Vec<String> {
        self.warnings
    }

    /// `None` when the site's routes must choose the queue.
    pub fn correct_queue(&mut self, site: &SiteConfig, name: &str) -> Option<QueueId> {
        let queue = site.queues.iter().find(|queue| queue.id.as_str() == name);
        if queue.is_none() && !name.is_empty() {
            let name = Shortened::to_bytes(name, MAX_QUOTED_BYTES).with_ellipsis();
            self.warn(format!("the site has no queue {name:?}, so the queue was ignored"));
        }
        queue.map(|queue| queue.id.clone())
    }

    /// Keeps the attributes that fit, in the given order. The first value of a key counts.
    pub fn correct_attributes<'a>(
        &mut self,
        given: impl IntoIterator<Item = (&'a String, &'a String)>,
    ) -> BTreeMap<Arc<str>, Arc<str>> {
        let mut kept = BTreeMap::new();
        let mut free_bytes = MAX_ALL_ATTRIBUTES_BYTES;
        for (key, full_value) in given {
            if kept.contains_key(key.as_str()) {
                continue;
            }

            let value = Shortened::to_bytes(full_value, MAX_ATTRIBUTE_VALUE_BYTES).with_ellipsis();
            let correction = if !(1..=MAX_ATTRIBUTE_KEY_BYTES).contains(&key.len()) {
                "dropped: a name has 1 to 64 bytes"
            } else if is_reserved_attribute(key) {
                "dropped: only Frontdesk sets this name"
            } else if kept.len() == MAX_ATTRIBUTES {
                "dropped: a chat has at most 32 attributes"
            } else if key.len() + value.len() > free_bytes {
                "dropped: all attributes together have at most 8 KiB"
            } else {
                free_bytes -= key.len() + value.len();
                kept.insert(Arc::<str>::from(key.as_str()), Arc::from(&*value));
                if value == *full_value {
                    continue;
                }
                "cut to 1,024 bytes"
            };
            let key = Shortened::to_bytes(key, MAX_QUOTED_BYTES).with_ellipsis();
            self.warn(format!("the attribute {key:?} was {correction}"));
        }
        kept
    }

    /// Removes the credentials, the fragment, and all query parameters except `kept_parameters`.
    pub fn correct_page(&mut self, page: &str, kept_parameters: &[String]) -> Arc<str> {
        let page = page.split('#').next().unwrap_or_default();
        let (location, query) = page.split_once('?').unwrap_or((page, ""));
        let mut page = without_credentials(location);
        let is_kept = |pair: &&str| {
            let mut decoded = form_urlencoded::parse(pair.as_bytes());
            decoded.any(|(name, _)| kept_parameters.iter().any(|kept| *kept == name))
        };
        for (index, pair) in query.split('&').filter(is_kept).enumerate() {
            page.push(if index == 0 { '?' } else { '&' });
            page.push_str(pair);
        }

        let warn = |_| self.warn("the page's address was cut to 2,048 bytes".into());
        Shortened::to_bytes(&page, MAX_PAGE_URL_BYTES).or_tell(warn).into()
    }

    pub fn correct_language(&mut self, language: &str) -> Arc<str> {
        if language.len() <= MAX_LANGUAGE_BYTES {
            return language.into();
        }
        self.warn("the language was ignored: a language tag has at most 35 bytes".into());
        "".into()
    }

    /// A chat must not pass for an email or a messenger. The channel also outlasts an erasure.
    pub fn correct_channel(&mut self, channel: &str) -> Option<Arc<str>> {
        let is_valid = matches!(channel, "web" | "app");
        if !is_valid && !channel.is_empty() {
            self.warn("the channel was ignored: it must be web or app".into());
        }
        is_valid.then(|| channel.into())
    }

    pub fn correct_time_zone(&mut self, name: &str) -> Option<Arc<str>> {
        let zone = NamedTimeZone::from_name(name);
        if zone.is_none() && !name.is_empty() {
            self.warn("the time zone was ignored: it needs a name such as Europe/Berlin".into());
        }
        zone.map(|zone| zone.name().into())
    }

    pub fn correct_visitor_name(&mut self, name: &str) -> Arc<str> {
        let warn = |_| self.warn("the visitor's name was cut to 80 characters".into());
        Shortened::to_chars(name, MAX_NAME_CHARS).or_tell(warn).into()
    }

    fn warn(&mut self, warning: String) {
        if self.warnings.len() < MAX_WARNINGS {
            self.warnings.push(warning);
        }
    }
}

/// Apps may name a screen instead of a URL, so other texts stay as they are.
fn without_credentials(location: &str) -> String {
    match Url::parse(location) {
        Ok(mut url) if !url.username().is_empty() || url.password().is_some() => {
            // Both fail only for a URL without a host, which has no credentials.
            let _ = (url.set_username(""), url.set_password(None));
            url.into()
        }
        _ => location.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn page_loses_secrets_and_keeps_named_parameters() {
        for (page, expected) in [
            ("https://shop.example/?reset=SECRET#access_token=SECRET", "https://shop.example/"),
            ("https://ada:SECRET@shop.example/a@b", "https://shop.example/a@b"),
            ("https://shop.example/?a=SECRET&sku=1%202&sku", "https://shop.example/?sku=1%202&sku"),
            ("https://shop.example/#/cart?sku=SECRET", "https://shop.example/"),
            ("checkout?token=SECRET", "checkout"),
            ("", ""),
        ] {
            let mut corrector = PageInputCorrector::default();
            assert_eq!(&*corrector.correct_page(page, &["sku".into()]), expected);
            assert_eq!(corrector.into_warnings(), [""; 0]);
        }
    }

    proptest! {
        #[test]
        fn attributes_fit_the_limits_and_changes_are_reported(
            lengths in prop::collection::btree_map("[aä]{0,40}", 0_usize..500, 0..40),
        ) {
            let given: BTreeMap<String, String> =
                lengths.into_iter().map(|(key, length)| (key, "€".repeat(length))).collect();
            let mut corrector = PageInputCorrector::default();
            let kept = corrector.correct_attributes(&given);
            prop_assert!(kept.len() <= MAX_ATTRIBUTES);
            for (key, value) in &kept {
                prop_assert!((1..=MAX_ATTRIBUTE_KEY_BYTES).contains(&key.len()));
                prop_assert!(value.len() <= MAX_ATTRIBUTE_VALUE_BYTES);
            }
            let kept_bytes: usize = kept.iter().map(|(key, value)| key.len() + value.len()).sum();
            prop_assert!(kept_bytes <= MAX_ALL_ATTRIBUTES_BYTES);
            let is_unchanged = given.iter().all(|(key, value)| {
                kept.get(key.as_str()).is_some_and(|kept| **kept == **value)
            });
            prop_assert_eq!(corrector.into_warnings().is_empty(), is_unchanged);
        }
    }
}
