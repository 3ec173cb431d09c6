//! Records whether a message names a file. The sweep must never remove a file of a stored message,
//! so a file is marked before its message is submitted, and unmarked only after a rejection. The
//! desk turns the mark of a second message into `Sent`, which no rejection undoes.

use crate::deps::GatewayDeps;
use frontdesk_conversation::Attachment;
use frontdesk_core::ids::{AttachmentId, ConversationId};
use frontdesk_core::principal::Principal;
use frontdesk_core::size_limits;
use frontdesk_desk_core::sites::configuration::AttachmentState::{Sending, Sent, Uploaded};
use frontdesk_desk_core::sites::configuration::{AttachmentRecord, AttachmentState};
use frontdesk_rpc::ApiError;

/// The files of one message, each in the state in which it was found.
#[derive(Default)]
pub(crate) struct MessageFiles(Vec<AttachmentRecord>);

impl MessageFiles {
    /// Like `mark_as_sending`, but a failure leaves no file marked.
    pub(crate) async fn mark_all_or_none(
        deps: &GatewayDeps,
        sender: &Principal,
        conversation: ConversationId,
        attachment_ids: &[String],
    ) -> Result<(Self, Vec<Attachment>), ApiError> {
        let mut files = Self::default();
        let marked = files.mark_as_sending(deps, sender, conversation, attachment_ids).await;
        if marked.is_err() {
            files.mark_as_unsent(deps).await;
        }
        Ok((files, marked?))
    }

    /// Returns the files, which must have been uploaded to the same conversation. A visitor cannot
    /// name a file of the staff, because that would make it public.
    pub(crate) async fn mark_as_sending(
        &mut self,
        deps: &GatewayDeps,
        sender: &Principal,
        conversation: ConversationId,
        attachment_ids: &[String],
    ) -> Result<Vec<Attachment>, ApiError> {
        size_limits::MESSAGE_FILES.check_size("attachment_ids", attachment_ids.len())?;

        for id in attachment_ids {
            let id: AttachmentId = id.parse()?;
            let record = deps
                .desk
                .find_attachment_record(&sender.site, id)
                .await?
                .filter(|record| record.conversation == conversation && record.state.is_available())
                .filter(|record| !record.is_from_staff || sender.agent_id().is_some())
                .ok_or_else(|| ApiError::NotFound(format!("attachment {id}")))?;
            if record.state != Sent {
                match change_file_state(deps, &record, Uploaded, Sending).await {
                    // Another message with this file may have been stored meanwhile.
                    Err(ApiError::NotFound(_)) => {
                        change_file_state(deps, &record, Sent, Sent).await?;
                    }
                    result => result?,
                }
            }
            // Only now, or a failure would remove the mark of another message.
            self.0.push(record);
        }

        Ok(self.0.iter().map(AttachmentRecord::to_attachment).collect())
    }

    /// Call this when a submitted message has its answer.
    pub(crate) async fn mark_by_answer(&self, deps: &GatewayDeps, error: Option<&ApiError>) {
        match error {
            Some(error) if !error.is_retryable() => self.mark_as_unsent(deps).await,
            // After a temporary error, the message may have been stored too.
            _ => self.mark_as_sent(deps).await,
        }
    }

    /// After this, the rejection of another message no longer unmarks the files.
    async fn mark_as_sent(&self, deps: &GatewayDeps) {
        for record in self.0.iter().filter(|record| record.state != Sent) {
            let result = match change_file_state(deps, record, Sending, Sent).await {
                // Another message with this file was rejected meanwhile.
                Err(ApiError::NotFound(_)) => change_file_state(deps, record, Uploaded, Sent).await,
                result => result,
            };
            log_unchanged_file(record, result);
        }
    }

    /// Leaves the files that this message has marked to the sweep.
    pub(crate) async fn mark_as_unsent(&self, deps: &GatewayDeps) {
        for record in self.0.iter().filter(|record| record.state == Uploaded) {
            log_unchanged_file(record, change_file_state(deps, record, Sending, Uploaded).await);
        }
    }
}

async fn change_file_state(
    deps: &GatewayDeps,
    record: &AttachmentRecord,
    from: AttachmentState,
    to: AttachmentState,
) -> Result<(), ApiError> {
    let changed = AttachmentRecord { state: to, ..record.clone() };
    deps.desk.advance_attachment_record(changed, from).await
}

fn log_unchanged_file(record: &AttachmentRecord, result: Result<(), ApiError>) {
    if let Err(error) = result {
        tracing::debug!(file = %record.id, %error, "failed to change a file's state, leaving it");
    }
}
