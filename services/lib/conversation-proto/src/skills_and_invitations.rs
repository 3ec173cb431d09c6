//! Converts skills and invitations of colleagues for the wire.

use super::participant_to_proto;
use frontdesk_conversation::content::messages::markdown_to_text;
use frontdesk_conversation::{ConversationSummary, MAX_PREVIEW_BYTES};
use frontdesk_core::ids::Seq;
use frontdesk_core::principal::Participant;
use frontdesk_core::shortened::Shortened;
use frontdesk_presence_core::skills::{SkillLevel, Skills};
use frontdesk_proto::convert::ConvertError;
use frontdesk_proto::v1;
use std::collections::HashMap;

/// From the wire; a name or level that is none is an error.
pub fn skills_from_proto(skills: HashMap<String, u32>) -> Result<Skills, ConvertError> {
    let entry_from_proto = |(skill, level): (String, u32)| {
        let level = u8::try_from(level).ok().and_then(|level| SkillLevel::try_from(level).ok());
        let level = level.ok_or(ConvertError::InvalidField("skills.level"))?;
        Ok((skill.parse().map_err(|_| ConvertError::InvalidField("skills.name"))?, level))
    };
    skills.into_iter().map(entry_from_proto).collect()
}

/// An invitation as the invited agent sees it, for the first time.
pub fn build_invitation_push(
    summary: &ConversationSummary,
    by: &Participant,
    note: &str,
    seq: Seq,
) -> v1::InvitationPush {
    v1::InvitationPush {
        conversation_id: summary.id.to_string(),
        by: Some(participant_to_proto(by)),
        note: note.to_owned(),
        visitor: Some(participant_to_proto(&summary.visitor)),
        queue: summary.queue.to_string(),
        preview: summary.preview.to_string(),
        language: summary.language.to_string(),
        seq: seq.get(),
        is_repeat: false,
    }
}

/// A mention as the mentioned agent sees it, for the first time.
pub fn build_mention_push(
    conversation_id: &str,
    by: &Participant,
    text: &str,
    seq: Seq,
) -> v1::MentionPush {
    let text = markdown_to_text(text);
    v1::MentionPush {
        conversation_id: conversation_id.to_owned(),
        by: Some(participant_to_proto(by)),
        seq: seq.get(),
        text: Shortened::to_bytes(text.as_str(), MAX_PREVIEW_BYTES).preview().to_owned(),
        is_repeat: false,
    }
}
