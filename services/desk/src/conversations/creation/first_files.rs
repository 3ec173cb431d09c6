//! Moves the files of a first message from their uploader's draft into the new conversation. They
//! move before the message is stored, so that the sweep never removes a file that was sent.

use crate::shared::api::ApiCall;
use crate::shared::error::DeskError;
use frontdesk_conversation::Attachment;
use frontdesk_conversation::content::files::draft_conversation_id;
use frontdesk_core::ids::{AttachmentId, ConversationId};
use frontdesk_core::size_limits;
use frontdesk_desk_store::sql;

/// Moves all files or none.
pub(super) async fn take_draft_files(
    call: &ApiCall,
    conversation: ConversationId,
    ids: &[String],
) -> Result<Vec<Attachment>, DeskError> {
    size_limits::MESSAGE_FILES.check_size("attachment_ids", ids.len())?;

    let mut files = Vec::new();
    let mut moves = Vec::new();
    for id in ids {
        let id: AttachmentId = id.parse()?;
        let record = call.desk.store.find_attachment_record(call.site(), id).await?;
        let record = record.filter(|record| record.state.is_available());
        files.push(record.ok_or(DeskError::NotFound("attachment"))?.to_attachment());

        let update = sql!(
            "UPDATE attachments SET conversation = $3, state = 'sent' WHERE site = $1 AND id = $2
                AND (conversation = $3 OR conversation = $4 AND state = 'uploaded')",
            call.site(),
            id,
            conversation,
            draft_conversation_id(&call.caller),
        );
        moves.push(update.or_missing("attachment"));
    }

    if !moves.is_empty() {
        call.desk.store.transaction(moves).await?;
    }
    Ok(files)
}

/// After a rejection, the files wait for another attempt or for the sweep.
pub(super) async fn return_draft_files(
    call: &ApiCall,
    conversation: ConversationId,
) -> Result<(), DeskError> {
    let update = sql!(
        "UPDATE attachments SET conversation = $3, state = 'uploaded'
        WHERE site = $1 AND conversation = $2",
        call.site(),
        conversation,
        draft_conversation_id(&call.caller),
    );
    Ok(call.desk.store.execute(update).await?)
}
