//! Other wordings of a rule's message. A conversation always gets the same one, and a tag that
//! names it, so that lists and reports can tell the variants apart.

use super::{CONTROL_GROUP, Rule};
use crate::content::localized_text::LocalizedText;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::stable_hash::hash_bytes;
use sha2::{Digest as _, Sha256};

const VARIANT_NAMES: [&str; 5] = ["a", "b", "c", "d", CONTROL_GROUP];

impl Rule {
    /// The variants of its greeting or its message. Empty if it has none.
    pub fn variant_names(&self) -> Vec<&'static str> {
        let names = VARIANT_NAMES.into_iter();
        match self.invitation() {
            Some(greeting) => names.filter(|name| greeting.has_variant(name)).collect(),
            None if self.variants.is_empty() => Vec::new(),
            None => names.take(self.variants.len() + 1).collect(),
        }
    }

    /// The rule's name is part of the hash, so that two rules choose independently.
    pub(crate) fn choose_wording<'r>(
        &'r self,
        message: &'r LocalizedText,
        conversation: ConversationId,
    ) -> (&'static str, &'r LocalizedText) {
        let hash = Sha256::digest(format!("{conversation}{}", self.name));
        let index = usize::from(u16::from_be_bytes([hash[0], hash[1]])) % (self.variants.len() + 1);
        let texts = std::iter::once(message).chain(&self.variants);
        VARIANT_NAMES.into_iter().zip(texts).nth(index).unwrap_or(("a", message))
    }

    pub fn variant_tag(&self, variant: &str) -> String {
        tag_of_variant(&self.name, variant)
    }

    /// The tags that this variant has left under any name of the rule.
    pub fn all_variant_tags(&self, variant: &str) -> Vec<String> {
        self.all_names().map(|name| tag_of_variant(name, variant)).collect()
    }

    /// Stands for the rule in a browser, because its name is for the staff.
    pub(crate) fn public_code(&self) -> String {
        format!("{:x}", hash_bytes(self.name.as_bytes()))
    }
}

fn tag_of_variant(rule: &str, variant: &str) -> String {
    format!("{rule} ({variant})")
}
