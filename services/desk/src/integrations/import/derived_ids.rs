//! Derives ids from those of the other system, so that a repeated import finds its own records.

use frontdesk_core::ids::{ClientMsgId, Seq, SiteId};
use frontdesk_core::time::Timestamp;
use sha2::{Digest as _, Sha256};
use uuid::Uuid;

/// In an export, the `external_id` of a conversation that began here is this and its id.
pub(crate) const EXPORTED_ID_PREFIX: &str = "frontdesk:";

/// A UUID of version 8, which no client may choose for a conversation.
pub(crate) fn derive_uuid(site: &SiteId, kind: &str, key: &str) -> Uuid {
    hash_to_uuid(&format!("import {kind} {site} {key}"))
}

/// A hash, because ids outlast an erasure. A result maps to itself, so an export keeps its ids.
pub(crate) fn imported_message_id(external_id: &str) -> ClientMsgId {
    let from_uuid = |id: Uuid| ClientMsgId::derived(format_args!("import:{id}"));
    let own = external_id.rsplit(':').next().and_then(|id| id.parse().ok()).map(from_uuid);
    own.filter(|own| own.as_str() == external_id)
        .unwrap_or_else(|| from_uuid(hash_to_uuid(external_id)))
}

/// For an event that no import has written.
pub(crate) fn exported_message_id(at: Timestamp, seq: Seq) -> ClientMsgId {
    imported_message_id(&format!("{} {}", at.as_millis(), seq.get()))
}

pub(super) fn hash_to_uuid(text: &str) -> Uuid {
    let hash = Sha256::digest(text);
    uuid::Builder::from_custom_bytes(std::array::from_fn(|index| hash[index])).into_uuid()
}
