//! Handles the mails that do not become messages. The desk lists each of them for the staff.

use super::automatic_mail::MailAuthor;
use super::parsed_mail::ParsedMail;
use super::receiver::{CALL_DEADLINE, MailReceiver};
use crate::event_pages::read_events_before;
use crate::mail::outgoing::MailKey;
use crate::mail::record_activity;
use crate::mail::status::{MailKind, MailProblem, MailState, MailStatus, finished_mail};
use crate::quoted_text::clean_mail_line;
use frontdesk_core::conversation::{ConversationSummary, MAX_EMAIL_BYTES};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::payment_cards::mask_card_numbers;
use frontdesk_core::text::cut_to_bytes;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1::KeptOutMail;
use frontdesk_rpc::{ApiError, MailReceipt, SiteConfig, with_deadline};
use std::sync::Arc;

pub(super) const NO_SENDER: &str = "the mail needs a valid From address in ASCII";
pub(super) const UNKNOWN_ADDRESS: &str = "no single site has this address";
pub(super) const BLOCKED: &str = "the sender is blocked";
pub(super) const TOO_MANY_MAILS: &str = "the sender has written too many mails";
const MAX_LISTED_TEXT_BYTES: usize = 8 * 1024;

/// `None` if the mail is a message.
fn kept_out_reason(receipt: &MailReceipt, author: MailAuthor) -> Option<&'static str> {
    Some(match (receipt, author) {
        (MailReceipt::Refused(words), _) => match words.as_str() {
            NO_SENDER => "no_sender",
            UNKNOWN_ADDRESS => "unknown_address",
            BLOCKED => "blocked",
            TOO_MANY_MAILS => "too_many_mails",
            _ => "refused",
        },
        (_, MailAuthor::MailServer) => "bounce",
        (_, MailAuthor::AutomaticReply) => "automatic_reply",
        (MailReceipt::Robot, _) => "own_mail",
        _ => return None,
    })
}

impl MailReceiver {
    pub(super) async fn list_if_kept_out(
        &self,
        site: &SiteConfig,
        mail: &ParsedMail,
        receipt: &MailReceipt,
        answered: Option<ConversationId>,
    ) -> Result<(), ApiError> {
        let Some(reason) = kept_out_reason(receipt, mail.author) else { return Ok(()) };
        let mut texts = [&mail.subject, &mail.whole_text]
            .map(|text| Arc::<str>::from(cut_to_bytes(text, MAX_LISTED_TEXT_BYTES)));
        if !site.privacy.keep_card_numbers {
            texts.iter_mut().for_each(mask_card_numbers);
        }

        let [subject, text] = texts.map(|text| text.to_string());
        let written = mail.headers.values_of("from").next().unwrap_or_default();
        let sender = mail.from.as_ref().map_or(written, |from| from.as_str());
        let now = self.context.clock.now();
        let listed = KeptOutMail {
            id: mail.mail_id().as_str().to_owned(),
            received_at: Some(timestamp_to_proto(now)),
            reason: reason.to_owned(),
            sender: clean_mail_line(sender, MAX_EMAIL_BYTES),
            subject,
            text,
            conversation_id: answered.map(|id| id.to_string()).unwrap_or_default(),
        };
        let call = self.context.desk.add_kept_out_mail(&site.id, listed, now);
        with_deadline(CALL_DEADLINE, "desk", call).await
    }

    /// With several sites, none may read a mail that might be another's.
    pub(super) async fn refuse_unknown_address(
        &self,
        mail: &ParsedMail,
    ) -> Result<MailReceipt, ApiError> {
        let receipt = MailReceipt::Refused(UNKNOWN_ADDRESS.into());
        let sites =
            with_deadline(CALL_DEADLINE, "desk", self.context.desk.list_site_configs()).await?;
        if let [only] = &sites[..] {
            self.list_if_kept_out(only, mail, &receipt, None).await?;
        }
        Ok(receipt)
    }

    /// A report that names no mail is about the last one to the customer.
    pub(super) async fn record_bounce(
        &self,
        mail: &ParsedMail,
        key: &MailKey,
        thread: Option<&ConversationSummary>,
    ) -> Result<MailReceipt, ApiError> {
        let (Some(reason), Some(thread)) = (&mail.delivery_failure, thread) else {
            return Ok(MailReceipt::Robot);
        };

        let (events, _) = read_events_before(&self.context, thread.id, Seq::ZERO).await?;
        let last = events
            .iter()
            .filter_map(finished_mail)
            .rfind(|(kind, _)| !matches!(kind, MailKind::Copy | MailKind::Incoming));
        let references = mail.references.iter().filter_map(|id| key.parse_message_id(id));
        let returned = references.filter(|r| r.conversation == thread.id).map(|r| (r.kind, r.seq));
        let (kind, seq) = returned.chain(last).next().unwrap_or((MailKind::Answers, Seq::ZERO));
        let status = MailStatus::of_outgoing_mail(kind, seq, MailState::Bounced)
            .with_problem(MailProblem::Rejected, reason);
        record_activity(&self.context, thread.id, status.to_activity()).await?;
        Ok(MailReceipt::Bounce)
    }
}
