//! Names and types of uploaded files.

pub mod file_name;
pub mod file_type;

use frontdesk_core::ids::ConversationId;
use frontdesk_core::principal::Principal;
use frontdesk_core::visitor_ids::derive_uuid;

/// Holds the files for a conversation that this person has yet to create. No visitor can start a
/// conversation with this id, because it is no UUIDv7.
pub fn draft_conversation_id(uploader: &Principal) -> ConversationId {
    ConversationId::from_uuid(derive_uuid(&format!("draft files/{}", uploader.id)))
}
