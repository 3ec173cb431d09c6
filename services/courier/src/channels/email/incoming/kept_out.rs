//! Handles the emails that do not become messages. The desk lists each of them for the staff.

use super::parsing::automatic_email::EmailAuthor;
use super::parsing::parsed_email::ParsedEmail;
use super::receive_error::ReceiveError;
use super::receiver_state::EmailReceiver;
use super::thread_search::FoundThread;
use crate::channels::email::outgoing::EmailKey;
use crate::channels::email::status::{
    EmailKind, EmailProblem, EmailState, EmailStatus, finished_email,
};
use crate::channels::quoted_text::clean_email_line;
use crate::shared::conversations::report_delivery;
use crate::shared::event_pages::read_events_before;
use crate::shared::files::FileNeed;
use frontdesk_conversation::content::payment_cards::mask_card_numbers;
use frontdesk_conversation::{MAX_EMAIL_BYTES, MAX_TEXT_BYTES};
use frontdesk_conversation_proto::verification_to_proto;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::shortened::Shortened;
use frontdesk_desk_core::channels::email::SmtpFailure;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_desk_rpc::incoming_email::EmailReceipt;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1::KeptOutEmail;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

pub(super) const NO_SENDER: &str = "the email needs a valid From address";
pub(super) const BLOCKED: &str = "the sender is blocked";
const MAX_LISTED_SUBJECT_BYTES: usize = 500;
const MAX_LISTED_TEXT_BYTES: usize = 8 * 1024;

/// `None` if the email is a message, or will arrive again without anybody's help.
fn kept_out_reason(
    received: &Result<EmailReceipt, ReceiveError>,
    author: EmailAuthor,
) -> Option<&'static str> {
    let receipt = match received {
        Ok(receipt) => receipt,
        Err(ReceiveError::SenderLimit(..)) => return Some("too_many_emails"),
        Err(_) => return None,
    };

    Some(match (receipt, author) {
        (EmailReceipt::Rejected(words), _) => match words.as_str() {
            NO_SENDER => "no_sender",
            BLOCKED => "blocked",
            _ => "rejected",
        },
        (_, EmailAuthor::MailServer) => "bounce",
        (_, EmailAuthor::AutomaticReply) => "automatic_reply",
        (EmailReceipt::Spam, _) => "spam",
        (EmailReceipt::Robot, _) => "own_email",
        _ => return None,
    })
}

/// A report may name only the conversation: by its plus-address, or by the id of the thread, if a
/// server has replaced the email's own. It is then about the last such email, unless it comes from
/// an earlier address of the conversation.
fn find_returned_email(
    report: &ParsedEmail,
    key: &EmailKey,
    thread: &FoundThread,
    finished: &[EmailStatus],
) -> Option<(EmailKind, Seq)> {
    let mut ours =
        Vec::from_iter(report.references.iter().filter_map(|id| key.parse_message_id(id)));
    ours.retain(|one| one.conversation == thread.summary.id);
    // The id of a thread has no number.
    if let Some(exact) = ours.iter().find(|one| one.seq != Seq::ZERO) {
        return Some((exact.kind, exact.seq));
    }

    let kinds: &[EmailKind] = match ours.first().map(|one| one.kind) {
        Some(EmailKind::Copy) => &[EmailKind::Copy],
        _ if !thread.is_signed => return None,
        Some(_) => &[EmailKind::Answers, EmailKind::AutoReply],
        None => &[EmailKind::Answers, EmailKind::AutoReply, EmailKind::Transcript, EmailKind::Rule],
    };
    let last = finished.iter().rfind(|sent| kinds.contains(&sent.kind));
    Some(last.map_or((kinds[0], Seq::ZERO), |sent| (sent.kind, sent.seq)))
}

impl EmailReceiver {
    pub(super) async fn update_kept_out_list(
        &self,
        site: &SiteConfig,
        email: &ParsedEmail,
        received: &Result<EmailReceipt, ReceiveError>,
        answered: Option<ConversationId>,
        file_need: FileNeed,
    ) -> Result<(), ApiError> {
        let id = email.email_id();
        if let Ok(EmailReceipt::Started(_) | EmailReceipt::Continued(_) | EmailReceipt::Duplicate) =
            received
        {
            // An entry that stays is harmless, because restoring it finds a duplicate.
            let _ = self.context.desk.remove_kept_out_email(&site.id, id.as_str()).await;
        }

        let Some(reason) = kept_out_reason(received, email.author) else { return Ok(()) };
        let mut texts = [&email.subject, &email.whole_text].map(|text| {
            Arc::<str>::from(Shortened::to_bytes(text, MAX_TEXT_BYTES).with_ellipsis())
        });
        if !site.privacy.keep_card_numbers {
            texts.iter_mut().for_each(mask_card_numbers);
        }

        let [subject, text] = texts.map(|text| text.to_string());
        let mut sources = email.to_kept_sources(site, &subject, &text);
        // A large email may be what the database keeps failing on, and it holds up its mailbox.
        if file_need == FileNeed::Optional {
            sources.whole = None;
        }

        let written = email.headers.values_of("from").next().unwrap_or_default();
        let sender = email.from.as_ref().map_or(written, |from| from.as_str());
        let now = self.context.clock.now();
        let listed = KeptOutEmail {
            id: id.as_str().to_owned(),
            received_at: Some(timestamp_to_proto(now)),
            reason: reason.to_owned(),
            sender: clean_email_line(sender, MAX_EMAIL_BYTES),
            verification: verification_to_proto(email.check.verification()),
            subject: clean_email_line(&subject, MAX_LISTED_SUBJECT_BYTES),
            text: Shortened::to_bytes(&text, MAX_LISTED_TEXT_BYTES).with_ellipsis().into_owned(),
            conversation_id: answered.map(|id| id.to_string()).unwrap_or_default(),
        };
        self.context.desk.add_kept_out_email(&site.id, listed, sources, now).await
    }

    pub(super) async fn record_bounce(
        &self,
        email: &ParsedEmail,
        key: &EmailKey,
        found: Option<&FoundThread>,
    ) -> Result<EmailReceipt, ApiError> {
        let (Some(reason), Some(found)) = (&email.delivery_failure, found) else {
            return Ok(EmailReceipt::Robot);
        };

        let thread = &found.summary;
        let (events, _) = read_events_before(&self.context, thread.id, Seq::ZERO).await?;
        let finished = Vec::from_iter(events.iter().filter_map(finished_email));
        let Some((kind, seq)) = find_returned_email(email, key, found, &finished) else {
            return Ok(EmailReceipt::Robot);
        };

        let mut status = EmailStatus::of_outgoing_email(kind, seq, EmailState::Bounced)
            .with_problem(EmailProblem::Rejected, reason);
        let sent = finished.iter().find(|sent| sent.kind == kind && sent.seq == seq);
        status.first_seq = sent.map_or(seq, |sent| sent.first_seq);
        if kind == EmailKind::Copy {
            status = status.with_mark(email.email_id().as_str());
        }
        report_delivery(&self.context, thread.id, status.to_report(false)).await?;

        // A recipient can invent a bounce. So only the staff's reply counts, once in a conversation.
        let is_by_staff =
            events.iter().any(|event| event.seq == seq && event.by.agent_id().is_some());
        let is_first = finished.iter().all(|earlier| earlier.state != EmailState::Bounced);
        if is_by_staff && is_first && SmtpFailure::bounce_blames_sender(reason) {
            let subject = HealthSubject::of_site(&thread.site, HealthKind::Bounce, "");
            // A server may quote the subject, and no removal or erasure reaches Health.
            let quoted = thread.ticket.subject.as_deref().filter(|text| text.len() > 3);
            let reason = quoted.map_or(reason.clone(), |text| reason.replace(text, "…"));
            self.context.store.report_failure(&subject, &reason, self.context.clock.now()).await;
        }
        Ok(EmailReceipt::Bounce)
    }
}
