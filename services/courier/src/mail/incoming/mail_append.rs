//! Makes a message of a mail, and starts its conversation if that does not exist yet.

use super::parsed_mail::MailOmission;
use super::receiver::{CALL_DEADLINE, MailReceiver, PersonalMail};
use super::threads::has_unanswered_starts;
use crate::mail::MAIL_CHANNEL;
use frontdesk_core::conversation::{
    CONTINUES_CONVERSATION, Command, ContactDetails, ConversationSummary, MAX_TEXT_BYTES,
    MAX_UNANSWERED_MESSAGES, MessageOrigin, ReceivedMessage, StartRequest,
};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::principal::{Origin, Principal, UserRole};
use frontdesk_core::queue::routes::{VisitContext, choose_route};
use frontdesk_core::site::AttachmentState;
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::{ApiError, CommandEnvelope, ConversationFilter, MailReceipt, with_deadline};
use std::collections::BTreeMap;
use std::sync::Arc;

impl MailReceiver {
    /// The conversations that the sender has started by mail, newest first.
    pub(super) async fn list_latest_conversations(
        &self,
        personal: &PersonalMail<'_>,
    ) -> Result<Vec<ConversationSummary>, ApiError> {
        let call = self.context.sessions.list_conversation_summaries(
            Some(personal.site.id.clone()),
            ConversationFilter::OfVisitor(personal.sender.visitor),
            MAX_UNANSWERED_MESSAGES.into(),
        );
        with_deadline(CALL_DEADLINE, "sessions", call).await
    }

    /// A new conversation takes the queue and the language of the `claimed` one that it continues.
    pub(super) async fn append_mail(
        &self,
        personal: &PersonalMail<'_>,
        conversation: ConversationId,
        claimed: Option<&ConversationSummary>,
    ) -> Result<MailReceipt, ApiError> {
        let (existing, now) = (self.find_summary(conversation).await?, self.context.clock.now());
        let may_be_robot = existing.is_none()
            && has_unanswered_starts(&self.list_latest_conversations(personal).await?, now);
        let visitor = Principal {
            site: personal.site.id.clone(),
            role: UserRole::Visitor,
            id: existing.as_ref().map_or(personal.sender.visitor.as_uuid(), |s| s.visitor.id),
            name: personal.mail.sender_name.as_str().into(),
            is_bot: false,
        };
        let files = self.store_mail_files(personal, conversation).await?;
        let is_reply = existing.is_some() || claimed.is_some();
        let mut received = build_received_message(personal, is_reply, files.has_refused_files);
        received.start = existing.is_none().then(|| build_start_request(personal, now));
        if let (Some(start), Some(claimed)) = (&mut received.start, claimed) {
            (start.queue, start.language) = (claimed.queue.clone(), claimed.language.clone());
            received.origin.data.insert(CONTINUES_CONVERSATION.into(), "true".into());
        }
        received.attachments = files.to_attachments();
        received.origin.may_be_robot = may_be_robot;

        self.mark_files(&files, AttachmentState::Uploaded, AttachmentState::Sending).await?;
        let command = Command::ReceiveMessage(Box::new(received));
        let envelope = CommandEnvelope { conversation, origin: Origin::Client(visitor), command };
        let call = self.context.sessions.submit_command(envelope);
        let (receipt, file_state) = match with_deadline(CALL_DEADLINE, "sessions", call).await {
            Ok(_) if existing.is_some() => {
                (MailReceipt::Continued(conversation), AttachmentState::Sent)
            }
            Ok(_) => (MailReceipt::Started(conversation), AttachmentState::Sent),
            Err(error) if error.is_retryable() => return Err(error),
            Err(ApiError::NotFound(_)) => {
                return Err(ApiError::unavailable("the visitor has signed in meanwhile"));
            }
            // The sweep removes the files.
            Err(error) => (MailReceipt::Refused(error.to_string()), AttachmentState::Uploaded),
        };
        if let Err(error) = self.mark_files(&files, AttachmentState::Sending, file_state).await {
            tracing::debug!(%conversation, %error, "failed to change a file's state, leaving it");
        }
        Ok(receipt)
    }
}

/// A first mail keeps its quotations and its signature, because the staff has not seen them.
fn build_received_message(
    personal: &PersonalMail<'_>,
    is_reply: bool,
    has_refused_files: bool,
) -> ReceivedMessage {
    let mail = personal.mail;
    let text = if is_reply { &mail.reply_text } else { &mail.whole_text };
    let candidates = [text.as_str(), mail.subject.as_str()];
    let text = candidates.into_iter().find(|text| !text.is_empty()).unwrap_or("…");
    let mut omissions = mail.omissions.clone();
    omissions.extend((text.len() > MAX_TEXT_BYTES).then_some(MailOmission::TextShortened));
    omissions.extend(has_refused_files.then_some(MailOmission::FilesRefused));
    let omissions = Vec::from_iter(omissions.into_iter().map(<&str>::from)).join(" ");
    let data = [("subject", mail.subject.trim()), ("omissions", &omissions)];
    let data = data.into_iter().filter(|(_, value)| !value.is_empty());
    let sender: Arc<str> = personal.from.as_str().into();
    ReceivedMessage {
        client_msg_id: mail.mail_id(),
        text: text[..text.floor_char_boundary(MAX_TEXT_BYTES)].into(),
        attachments: Vec::new(),
        origin: MessageOrigin {
            channel: MAIL_CHANNEL.into(),
            external_id: mail.message_id.as_str().into(),
            sender: sender.clone(),
            sender_check: personal.sender.check,
            may_be_robot: false,
            data: data.map(|(key, value)| (key.into(), value.into())).collect(),
        },
        start: None,
        contact: Some(ContactDetails { email: sender, phone: "".into(), text: "".into() }),
    }
}

/// The queue of the address comes first, then the site's routes.
fn build_start_request(personal: &PersonalMail<'_>, now: Timestamp) -> StartRequest {
    let PersonalMail { site, mail, .. } = *personal;
    let address = mail.recipients.iter().find_map(|to| site.mail.find_incoming_address(to));
    let address_queue = address.and_then(|address| address.queue.as_ref());
    let text = &mail.whole_text[..mail.whole_text.floor_char_boundary(MAX_TEXT_BYTES)];
    let visit = VisitContext {
        page: "",
        language: &mail.language,
        attributes: &BTreeMap::new(),
        text: &format!("{}\n{text}", mail.subject),
        channel: MAIL_CHANNEL,
        now,
        calendars: &site.calendars,
    };
    let route = choose_route(&site.routes, &visit).route.filter(|_| address_queue.is_none());
    let queue = address_queue.or(route.map(|route| &route.queue)).unwrap_or(&site.default_queue);
    let minutes = route.map_or(0, |route| route.priority_minutes);
    StartRequest {
        queue: queue.clone(),
        attributes: BTreeMap::new(),
        page: Arc::from(""),
        language: mail.language.as_str().into(),
        channel: Some(MAIL_CHANNEL.into()),
        time_zone: None,
        extra_priority_minutes: i32::try_from(minutes).unwrap_or(i32::MAX),
        consent_version: None,
        first_message: None,
        customer: None,
        invitation: None,
    }
}
