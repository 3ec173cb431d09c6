//! Shows the staff that another person than its recipient has answered a forward. The answer must
//! stay that person's own conversation, in the queue to which they have written.

use super::personal_email::PersonalEmail;
use super::receiver_state::EmailReceiver;
use crate::shared::conversations::submit_unless_erased;
use frontdesk_conversation::{Command, LinkKind, OPENING_MESSAGE_SEQ};
use frontdesk_core::ids::ConversationId;
use frontdesk_rpc::ApiError;

/// Outsiders must leave room for the link to a new parent.
const MAX_LINKS_WITH_ANSWERS: usize = 10;

impl EmailReceiver {
    /// Links the new conversation `answer` if its email has our token of a forward. May be repeated.
    pub(super) async fn link_answer_to_forward(
        &self,
        personal: &PersonalEmail<'_>,
        answer: ConversationId,
    ) -> Result<(), ApiError> {
        let PersonalEmail { site, email, .. } = *personal;
        let context = &self.context;
        let key = self.load_email_key().await?;
        let mut cited = Vec::from_iter(
            email.references.iter().filter_map(|id| Some(key.parse_message_id(id)?.conversation)),
        );
        cited.extend(email.recipients.iter().filter_map(|to| key.parse_plus_tag(to.plus_tag()?)));

        for thread in self.load_threads(cited).await? {
            let side = &thread.summary;
            if side.site == site.id
                && !side.erased
                && side.links().len() < MAX_LINKS_WITH_ANSWERS
                && let Some(parent) = side.parent_id()
            {
                // The subscriber for the lists completes the other side.
                submit_unless_erased(context, answer, side.command_for_link(LinkKind::AnswerTo, 1))
                    .await?;
                let notice = Command::for_forward_answer(answer, OPENING_MESSAGE_SEQ);
                return submit_unless_erased(context, parent, notice).await;
            }
        }
        Ok(())
    }
}
