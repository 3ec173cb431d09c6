//! Terms: the numbers that stand for words and facts in the index. They belong to the stored
//! format, so a change here needs a rebuild of the index.

use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_core::stable_hash::hash_bytes;
use frontdesk_core::visitor_ids::address_key;
use serde::{Deserialize, Serialize};

const KIND_SHIFT: u32 = 58;

/// A hash of a site and a value. The highest bits contain the kind, so that a visitor cannot write
/// a word that counts as a fact. It is never negative.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[derive(Serialize, Deserialize, schemars::JsonSchema)]
pub struct Term(pub i64);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum TermKind {
    Word = 1,
    Name = 2,
    Address = 3,
    /// An agent who has or had the conversation.
    Agent = 4,
    Visitor = 5,
    /// An agent who may read the conversation while it is live.
    Reader = 6,
    Tag = 7,
    Queue = 8,
    State = 9,
    Reference = 10,
    /// See `Mark`.
    Mark = 11,
    /// The queue of a resolved or snoozed conversation.
    ReadableInQueue = 12,
    /// Stands for all owners of an address that the conversation has, verified or not.
    AddressOwner = 13,
}

/// A fact without a value.
#[derive(Debug, Clone, Copy)]
pub(super) enum Mark {
    /// Every conversation of the site has this mark.
    Any = 1,
    ReadableByAllAgents = 2,
}

impl Term {
    pub(super) fn of_value(site: &SiteId, kind: TermKind, value: impl AsRef<[u8]>) -> Self {
        let bytes = site.as_str().as_bytes().iter().chain(&[0]).chain(value.as_ref());
        let hash = hash_bytes(bytes);
        let folded_hash = (hash ^ (hash >> KIND_SHIFT)) & ((1 << KIND_SHIFT) - 1);
        Self((((kind as u64) << KIND_SHIFT) | folded_hash).cast_signed())
    }

    pub(super) fn of_mark(site: &SiteId, mark: Mark) -> Self {
        Self::of_value(site, TermKind::Mark, [mark as u8])
    }

    pub(super) fn of_address(site: &SiteId, address: &str) -> Self {
        Self::of_value(site, TermKind::Address, address.trim().to_lowercase())
    }

    pub(super) fn of_address_owner(site: &SiteId, owner: VisitorId) -> Self {
        Self::of_value(site, TermKind::AddressOwner, address_key(owner))
    }

    pub(super) fn of_tag(site: &SiteId, tag: &str) -> Self {
        Self::of_value(
            site,
            TermKind::Tag,
            frontdesk_conversation::content::text::fold_words(tag.trim()),
        )
    }

    /// Words sort before all other terms.
    pub(super) fn is_word(self) -> bool {
        self.0 >> KIND_SHIFT <= TermKind::Word as i64
    }

    /// Whether the term stays true whatever happens to the conversation later. These sort first.
    pub(super) fn is_permanent(self) -> bool {
        self.0 >> KIND_SHIFT <= TermKind::Agent as i64
    }
}
