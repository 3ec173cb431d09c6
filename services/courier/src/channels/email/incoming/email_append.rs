//! Makes a message of an email, and starts its conversation if that does not exist yet.

use super::correspondents::is_own_address;
use super::parsing::automatic_email::EmailAuthor;
use super::personal_email::PersonalEmail;
use super::receiver_state::EmailReceiver;
use super::threads::has_unanswered_starts;
use crate::channels::email::EMAIL_CHANNEL;
use crate::channels::email::text_language::detect_language;
use crate::shared::conversations::{Arrival, visitor_origin};
use crate::shared::files::{FileIntake, FileNeed, NewFile, StoredFiles, store_file};
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::content::payment_cards::mask_card_numbers;
use frontdesk_conversation::{
    Command, ContactDetails, ConversationSummary, EmailFacts, MAX_TEXT_BYTES,
    MAX_UNANSWERED_MESSAGES, MessageOmission, MessageOrigin, ReceivedMessage, StartRequest,
};
use frontdesk_conversation_rpc::api::sessions::ConversationFilter;
use frontdesk_core::ids::{AttachmentId, ConversationId, VisitorId};
use frontdesk_core::limits::Resource;
use frontdesk_core::shortened::Shortened;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::sites::configuration::AttachmentRecord;
use frontdesk_desk_rpc::incoming_email::EmailReceipt;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

/// Mail servers give up after five days, so an older email comes from an archive.
const OLD_EMAIL_AGE: Millis = Millis::from_mins(7 * 24 * 60);

impl EmailReceiver {
    /// The conversations that the sender has started by email, newest first. Those with weaker
    /// evidence are left out, because another person may have started them.
    pub(super) async fn list_latest_conversations(
        &self,
        personal: &PersonalEmail<'_>,
    ) -> Result<Vec<ConversationSummary>, ApiError> {
        if personal.sender.is_claimant() {
            let ids =
                self.context.store.list_claimed_starts(&personal.site.id, personal.sender.visitor);
            let mut latest = Vec::new();
            for id in ids.await? {
                latest.extend(self.context.find_summary(id).await?);
            }
            return Ok(latest);
        }

        let call = self.context.sessions.list_conversation_summaries(
            personal.site.id.clone(),
            ConversationFilter::OfVisitor(personal.sender.visitor),
            MAX_UNANSWERED_MESSAGES.into(),
            SystemRight::CustomerRecords,
        );
        let mut latest = call.await?;
        latest.retain(|summary| !summary.has_weaker_evidence_than(personal.email.check));
        Ok(latest)
    }

    /// A new conversation takes the queue and the language of the `claimed` one that it continues.
    pub(super) async fn append_email(
        &self,
        personal: &PersonalEmail<'_>,
        conversation: ConversationId,
        claimed: Option<&ConversationSummary>,
    ) -> Result<EmailReceipt, ApiError> {
        let existing = self.context.find_summary(conversation).await?;
        let now = self.context.clock.now();
        let may_be_robot = existing.is_none()
            && has_unanswered_starts(&self.list_latest_conversations(personal).await?, now);
        let PersonalEmail { site, email, .. } = *personal;
        let visitor = personal.sender.visitor_as_starter_of(conversation);
        let spender = personal.budget_id(existing.as_ref().map(|summary| summary.id));
        let is_reply = existing.is_some() || claimed.is_some();
        let (mut received, files) =
            self.store_files_of_message(personal, conversation, spender, is_reply).await?;
        received.start = existing.is_none().then(|| build_start_request(personal));
        if let (Some(start), Some(claimed)) = (&mut received.start, claimed) {
            (start.queue, start.language) = (claimed.queue.clone(), claimed.language.clone());
            received.origin.continues_conversation = true;
        }
        if let Some(summary) = &existing {
            self.judge_folded_words(personal, summary, &mut received).await?;
        }

        received.origin.may_be_robot |= may_be_robot;
        let customer = existing.as_ref().and_then(|summary| summary.email_address.as_ref());
        if customer.is_some_and(|address| !address.eq_ignore_ascii_case(personal.from.as_str())) {
            received.origin.email.colleague = Some(email.sender_name.as_str().into());
        }

        let author = existing.as_ref().map_or(visitor, |s| VisitorId::from_uuid(s.visitor.id));
        let starter = received.origin.sender_address().filter(|_| existing.is_none());
        received.company = self.context.find_company_facts(site, author, starter).await?;
        let origin = visitor_origin(&site.id, author, &email.sender_name);
        let command = Command::ReceiveMessage(Box::new(received));
        match self.context.append_message(conversation, origin, command, &files).await {
            Ok(_) if existing.is_some() => Ok(EmailReceipt::Continued(conversation)),
            Ok(_) => Ok(EmailReceipt::Started(conversation)),
            Err(error) if error.is_retryable() => Err(error),
            Err(error) => Ok(EmailReceipt::Rejected(error.to_string())),
        }
    }

    /// Stores the attachments, the HTML and the source, and returns the message that names them.
    pub(super) async fn store_files_of_message(
        &self,
        personal: &PersonalEmail<'_>,
        conversation: ConversationId,
        spender: VisitorId,
        is_reply: bool,
    ) -> Result<(ReceivedMessage, StoredFiles), ApiError> {
        let PersonalEmail { site, email, file_need: need, .. } = *personal;
        let intake = FileIntake { site, conversation, need };
        let mut files = intake.store_files(&self.context, &email.files).await?;

        let now = self.context.clock.now();
        let mut received =
            build_received_message(personal, is_reply, files.has_rejected_files, now);
        received.attachments = files.to_attachments();

        let facts = &mut received.origin.email;
        if let Some((html, pictures)) = prepare_html_file(personal, &files.records) {
            facts.inline_picture_ids = pictures;
            facts.html_id = self.store_source_file(&intake, &html, &mut files).await?;
        }
        let mut source = email.storable_original(site);
        if source.is_none() && received.origin.omissions.contains(&MessageOmission::TextShortened) {
            source = Some(email.to_text_only_original(site));
        }
        if let Some(content) = source {
            let name = "original.eml".into();
            let original = NewFile { name, media_type: "message/rfc822", content };
            facts.original_id = self.store_source_file(&intake, &original, &mut files).await?;
        }

        // The source holds all the rest. It counts afterwards, so a failing store uses up no budget.
        let requester = site.remote_requester().with_person(spender.as_uuid());
        let bytes = email.original.len() as u64;
        self.choose_budgets(email).spend_budget_afterwards(
            Resource::UploadBytes,
            &requester,
            bytes,
        );
        Ok((received, files))
    }

    /// Adds the file to `files`. `None` if the conversation has no room for it.
    async fn store_source_file(
        &self,
        intake: &FileIntake<'_>,
        file: &NewFile,
        files: &mut StoredFiles,
    ) -> Result<Option<AttachmentId>, ApiError> {
        let FileIntake { site, conversation, need } = *intake;
        match store_file(&self.context, &site.id, conversation, file).await {
            Ok(record) => {
                let id = record.id;
                files.records.push(record);
                Ok(Some(id))
            }
            Err(error) if error.is_retryable() && need == FileNeed::Required => Err(error),
            Err(_) => Ok(None),
        }
    }
}

/// The HTML, if the site may store it, and the attachments that it shows.
fn prepare_html_file(
    personal: &PersonalEmail<'_>,
    attachments: &[AttachmentRecord],
) -> Option<(NewFile, Vec<AttachmentId>)> {
    let PersonalEmail { site, email, .. } = *personal;
    let masks_cards = !site.privacy.keep_card_numbers;

    // Tags may divide a card number in the text, so masking reaches only those in attributes.
    let html = email.html.as_ref().filter(|_| !(masks_cards && email.has_card_number))?;
    let (html, pictures) = html.link_pictures(&email.files, attachments);
    let mut html = Arc::<str>::from(html);
    if masks_cards {
        mask_card_numbers(&mut html);
    }

    let content = html.to_string().into();
    Some((NewFile { name: "email.html".into(), media_type: "text/plain", content }, pictures))
}

/// A first email keeps its quotations and its signature, because the staff has not seen them.
fn build_received_message(
    personal: &PersonalEmail<'_>,
    is_reply: bool,
    has_rejected_files: bool,
    now: Timestamp,
) -> ReceivedMessage {
    let email = personal.email;
    let site = &personal.site.email;
    let folded = if is_reply { email.folded_text.as_str() } else { "" };
    let text = if is_reply { &email.reply_text } else { &email.whole_text };
    let candidates = [text.as_str(), email.subject.as_str()];
    let text = candidates.into_iter().find(|text| !text.is_empty()).unwrap_or("…");
    let mut omissions = email.omissions.clone();
    let mut tell = |_| {
        omissions.insert(MessageOmission::TextShortened);
    };
    let text = Shortened::to_bytes(text, MAX_TEXT_BYTES).or_tell(&mut tell);
    let folded = Shortened::to_bytes(folded, MAX_TEXT_BYTES - text.len()).or_tell(&mut tell);
    omissions.extend(has_rejected_files.then_some(MessageOmission::FilesRejected));

    let mut named = email.list_named_mailboxes(site);
    if !is_reply && let Some(team) = personal.team {
        named.retain(|other| *other != team);
        named.insert(0, team);
    }
    let addressed =
        named.first().copied().or_else(|| site.find_incoming_address(email.own_mailbox()?));
    let is_machine = email.author == EmailAuthor::Machine || is_own_address(site, personal.from);
    let old_date = email.sent_at.filter(|sent_at| *sent_at + OLD_EMAIL_AGE < now);
    let old_date = old_date.or_else(|| email.arrival.as_ref()?.backlog_time());
    let facts = EmailFacts {
        subject: email.subject.trim().into(),
        folded_text: folded.into(),
        to: addressed.map(|incoming| incoming.address.clone()),
        also_to: named.iter().skip(1).map(|incoming| incoming.address.clone()).collect(),
        cc: email.other_recipients(site).into_iter().cloned().collect(),
        sent_by: email.sent_by.as_deref().map(Arc::from),
        ..EmailFacts::default()
    };

    let sender: Arc<str> = personal.from.as_str().into();
    ReceivedMessage {
        client_msg_id: email.email_id(),
        text: text.into(),
        attachments: Vec::new(),
        origin: MessageOrigin {
            channel: EMAIL_CHANNEL.into(),
            external_id: email.message_id.as_str().into(),
            sender: sender.clone(),
            sender_check: personal.sender.check,
            may_be_robot: is_machine || old_date.is_some(),
            email: facts,
            omissions,
            is_from_machine: is_machine,
            is_restored: email.restored_id.is_some(),
            old_email_date: old_date,
            ..Default::default()
        },
        start: None,
        company: None,
        customer_name: None,
        contact: Some(ContactDetails { email: sender, phone: "".into(), text: "".into() }),
    }
}

fn build_start_request(personal: &PersonalEmail<'_>) -> StartRequest {
    let PersonalEmail { site, email, .. } = *personal;
    let address = email
        .recipients
        .iter()
        .chain(email.own_mailbox())
        .find_map(|to| site.email.find_incoming_address(to));
    let queue = personal.team.or(address).and_then(|address| address.queue.as_ref());
    // An email client names the language of its menus, which need not be that of the text.
    let language = detect_language(&email.reply_text).or_else(|| detect_language(&email.subject));
    let language = language.unwrap_or(email.language.as_str());
    Arrival { channel: EMAIL_CHANNEL, queue, language }.to_start_request(site)
}
