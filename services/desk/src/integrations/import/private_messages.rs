//! Replaces a message with a note if the other system has made it private since an earlier run.
//!
//! The note is stored first, so the team never loses the text. After a crash between the two steps,
//! the next run still finds the public message, and only removes it.

use super::importer::Importer;
use frontdesk_conversation::{Attachment, Command, CommandEnvelope, HistoricMessage};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::{Audience, Origin};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;

/// The id of the note that replaces the message `external_id`.
pub(super) fn replacement_id(external_id: &str) -> String {
    format!("private {external_id}")
}

impl Importer<'_> {
    /// The note takes over the stored text and files. `last` is the newest message that is already stored.
    pub(super) fn read_replacing_note(
        &self,
        given: &v1::ImportedMessage,
        text: &str,
        files: &[v1::Attachment],
        last: &v1::ImportedMessage,
    ) -> Result<HistoricMessage, ApiError> {
        let external_id = replacement_id(&given.external_id);
        let moved = v1::ImportedMessage { external_id, at: last.at, ..given.clone() };

        let mut note = HistoricMessage { text: text.into(), ..self.read_message(&moved)? };
        for file in files {
            note.attachments.push(Attachment {
                id: file.id.parse()?,
                name: file.name.as_str().into(),
                media_type: file.media_type.as_str().into(),
                size: file.size,
            });
        }
        Ok(note)
    }

    pub(super) async fn remove_public_message(
        &self,
        conversation: ConversationId,
        seq: Seq,
    ) -> Result<(), ApiError> {
        let sessions = &self.context.sessions;
        let command = Command::RemoveMessage { seq, audience: Audience::Public };
        let envelope = CommandEnvelope { conversation, origin: Origin::System, command };
        sessions.submit_command(envelope).await?;
        sessions.erase_removed_message(conversation, seq).await
    }
}
