//! Writes the emails of a conversation: unread answers, transcripts and templates of rules. It
//! reads only messages, which the visitor may see, and never notes.

use super::addressed_mailbox::find_addressed_mailbox;
use super::email_key::{EmailRecipient, EmailReference};
use super::forwarded_html::load_forwarded_html;
use super::layout::{BodyLink, EmailContent, EmailLink, ShownMessage};
use super::mailer::{EmailDraft, EmailFailure, Mailer, sender_address};
use super::mime::{OutgoingAuthor, reply_subject};
use super::plan::{PlannedContent, PlannedEmail, is_reply_to_email};
use super::quotation::EmailQuotation;
use super::survey::{SurveyScale, asked_scale};
use super::texts::{EmailTexts, fill_in_site, texts_for_language};
use crate::channels::email::EMAIL_CHANNEL;
use crate::channels::email::status::{EmailKind, EmailProblem};
use crate::channels::email::text_language::detect_language;
use crate::channels::messengers::links::build_emailed_file_path;
use crate::knowledge::actions::links::build_action_link;
use crate::shared::event_pages::read_events_before;
use crate::shared::files::read_file;
use frontdesk_conversation::automation::rules::fill_in_name;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::content::messages::escape_markdown;
use frontdesk_conversation::opening_hours::{NamedTimeZone, fill_in_opening_hours};
use frontdesk_conversation::{
    ActionLinkTexts, ConversationSummary, Disclosure, EmailFacts, Event, EventBody,
    SUBJECT_ATTRIBUTE,
};
use frontdesk_core::ids::Seq;
use frontdesk_core::principal::ParticipantKind;
use frontdesk_desk_core::channels::email::EmailClass;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::checked_attachments::is_file_withheld;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

/// A page has at most 200 events and about 256 KiB.
const MAX_TRANSCRIPT_PAGES: usize = 4;
/// For the language of an email.
const MAX_EXAMINED_MESSAGES: usize = 5;
/// In Base64 they take 9.6 MB, and Postfix accepts 10.24 MB by default.
const MAX_ATTACHED_BYTES: u32 = 7_000_000;

pub(super) struct ConversationEmails<'a> {
    pub(super) mailer: &'a Mailer,
    pub(super) site: &'a SiteConfig,
    pub(super) summary: &'a ConversationSummary,
}

impl ConversationEmails<'_> {
    pub(super) async fn send_planned_email(
        &self,
        email: &PlannedEmail,
    ) -> Result<(), EmailFailure> {
        if email.is_cancelled {
            return Err(EmailFailure::Impossible(EmailProblem::RecipientChanged));
        }

        let own_address: Option<EmailAddress> =
            self.summary.email_address.as_ref().and_then(|text| text.parse().ok());
        let to: Option<EmailAddress> = match &email.content {
            PlannedContent::Transcript(Some(address)) => address.parse().ok(),
            _ => email.recipients().map_or(&own_address, |stored| &stored.to).clone(),
        };
        let to = to.ok_or(EmailFailure::Impossible(EmailProblem::NoAddress))?;

        let addressed =
            find_addressed_mailbox(&self.mailer.context, self.site, self.summary, email).await?;
        let _turn = self.mailer.wait_for_server(self.site, addressed.as_ref()).await?;
        let mut draft = EmailDraft { addressed, ..self.draft_email(email).await? };
        if email.copy_to.is_some() {
            draft.reply_to = draft.choose_reply_address(self.site, &self.summary.queue);
            draft.answer.copy_to.clone_from(&email.copy_to);
        }

        // A transcript for another address must not let its reader write as the verified visitor.
        let is_for_visitor = self.summary.may_disclose(Disclosure::Email { to: to.as_str() })
            && email.copy_to.is_none();

        let recipient =
            if is_for_visitor { EmailRecipient::Visitor } else { EmailRecipient::ThirdParty };
        let id = self.message_id(email.kind, email.seq, recipient).await?;
        let conversation = Some(self.summary);
        let admitted =
            self.mailer.admit_email(self.site, to, email.class, id, conversation).await?;
        if is_for_visitor {
            self.add_ways_to_answer(&mut draft).await?;
            self.add_action_link(&mut draft, email)?;
        }
        self.mailer.send_email(self.site, admitted, draft).await
    }

    /// In the language in which the customer has last written. If that is too little to tell, a
    /// reply that was written as an email tells it.
    fn choose_texts(&self, earlier: &[Event], replies: &[Event]) -> &'static EmailTexts {
        let of_customer = earlier.iter().filter(|event| event.by.kind == ParticipantKind::Visitor);
        let of_staff = replies.iter().filter(|event| is_reply_to_email(event));
        let mut messages = of_customer.rev().filter_map(text_of).take(MAX_EXAMINED_MESSAGES);
        let language = messages
            .find_map(detect_language)
            .or_else(|| of_staff.filter_map(text_of).find_map(detect_language));
        texts_for_language(language.unwrap_or(&*self.summary.language))
    }

    fn time_zone(&self) -> Option<NamedTimeZone> {
        self.site.time_zone_for_emails(&self.summary.queue)
    }

    async fn message_id(
        &self,
        kind: EmailKind,
        seq: Seq,
        recipient: EmailRecipient,
    ) -> Result<String, EmailFailure> {
        let email = EmailReference { conversation: self.summary.id, kind, seq, recipient };
        let to = self.summary.email_address.as_deref().unwrap_or_default();
        Ok(self.mailer.email_key().await?.message_id(
            email,
            to,
            sender_address(self.site)?.domain(),
        ))
    }

    async fn draft_email(&self, email: &PlannedEmail) -> Result<EmailDraft, EmailFailure> {
        let mut draft = match &email.content {
            PlannedContent::Messages(events) => self.draft_answers(email, events).await?,
            PlannedContent::Transcript(_) => self.draft_transcript(email.seq).await?,
            PlannedContent::Template(name) => self.draft_template(name)?,
        };
        if self.summary.is_side_conversation() {
            let shown =
                String::from_iter(draft.content.messages.iter().map(|one| one.text.as_str()));
            draft.content.forwarded = load_forwarded_html(
                &self.mailer.context,
                self.summary,
                self.time_zone().as_ref(),
                &shown,
                &draft.answer.files,
            )
            .await?;
        }

        let texts = draft.content.texts;
        let reference = self.summary.reference;
        draft.content.footer_lines.push(format!("{} {reference}", texts.reference));
        if draft.content.signature.is_none() || email.messages().is_empty() {
            draft.content.footer_lines.push(fill_in_site(texts.why_sent, &self.site.title));
        }
        Ok(draft)
    }

    async fn draft_answers(
        &self,
        email: &PlannedEmail,
        events: &[Event],
    ) -> Result<EmailDraft, EmailFailure> {
        let (earlier, _) = self.read_events_before(email.first_seq).await?;
        let texts = self.choose_texts(&earlier, events);
        let subject = fill_in_site(texts.answers_subject, &self.site.title);
        let mut draft =
            EmailDraft::automatic(texts, format!("{subject} [{}]", self.summary.reference));
        draft.content.messages =
            events.iter().filter_map(|e| self.show_message(e, texts, None)).collect();

        // No email has this id. All answers refer to it, so email clients show one thread.
        // The customer's id is a secret, so copies have another one.
        let thread_id = match email.copy_to {
            Some(_) => self.message_id(EmailKind::Copy, Seq::ZERO, EmailRecipient::ThirdParty),
            None => self.message_id(EmailKind::Answers, Seq::ZERO, EmailRecipient::Visitor),
        };
        draft.references.push(thread_id.await?);
        draft.references.extend(earlier.iter().rev().find_map(|event| match &event.body {
            EventBody::Imported(run) if email.copy_to.is_none() => {
                run.email_message_ids.values().next().cloned()
            }
            _ => None,
        }));
        let last_email = earlier.iter().rev().find_map(|event| match &event.body {
            EventBody::Message { origin, .. } => {
                origin.as_ref().filter(|o| &*o.channel == EMAIL_CHANNEL)
            }
            _ => None,
        });

        // A visitor may set the attribute too, and must not choose the subject of a stranger's
        // email.
        let is_first = earlier.len() == 1 && events.iter().all(is_reply_to_email);
        match self.summary.attributes.get(SUBJECT_ATTRIBUTE) {
            Some(subject) if is_first => draft.subject = subject.to_string(),
            Some(subject) if self.summary.is_private_to_address() => {
                draft.subject = reply_subject(subject);
            }
            _ => {}
        }
        draft.content.heading =
            if is_first { draft.subject.clone() } else { texts.answers_heading.into() };

        draft.content.survey = events.iter().find_map(asked_scale);
        // A reply from a claimed address starts a linked conversation, and rates nothing.
        let scale = draft.content.survey.filter(|_| self.summary.verified_email().is_some());
        if let Some(scale) = scale {
            draft.content.reply_hint = scale.reply_hint(texts);
            if draft.content.messages.len() == 1 {
                draft.content.heading = texts.survey_heading.into();
            }
        }

        if let Some(last_email) = last_email {
            draft.references.push(last_email.external_id.to_string());
            // A spammer could otherwise send a subject to anybody in Reply-To.
            let may_repeat =
                email.class == EmailClass::Answer || last_email.email.sent_by.is_none();
            if let Some(subject) = last_email.email.find_subject().filter(|_| may_repeat) {
                draft.subject = reply_subject(subject);
            }
        }

        if let Some(subject) = self.summary.ticket.edited_subject() {
            draft.subject = reply_subject(subject);
        }

        if email.class == EmailClass::Answer {
            let reader = email.copy_to.as_ref().or_else(|| email.recipients()?.to.as_ref());
            let zone = self.time_zone();
            draft.content.quotation = reader.and_then(|to| {
                EmailQuotation::for_reader(
                    to.as_str(),
                    self.summary,
                    &earlier,
                    texts,
                    zone.as_ref(),
                )
            });
            if draft.content.quotation.is_none() && email.copy_to.is_none() {
                let to = self.summary.email_address.as_deref().unwrap_or_default();
                draft.content.quotation =
                    EmailQuotation::of_question(to, self.summary, &earlier, texts, zone.as_ref());
            }
            draft.author = OutgoingAuthor::Person;
        } else if !is_first && events.iter().any(is_reply_to_email) {
            draft.author = OutgoingAuthor::AutoReply;
        }
        if events.iter().any(|event| event.by.agent_id().is_some()) {
            draft.answer.cc = email.recipients().map(|all| all.copies.clone()).unwrap_or_default();
        }
        self.make_letter(&mut draft.content, events).await?;
        if email.class != EmailClass::Answer && events.iter().any(|one| one.by.is_assistant()) {
            mark_as_automatic(&mut draft);
        }
        self.add_files(&mut draft, events).await?;
        Ok(draft)
    }

    /// Signs messages that were written as an email. The unread lines of a live chat are no letter.
    async fn make_letter(
        &self,
        content: &mut EmailContent,
        events: &[Event],
    ) -> Result<(), ApiError> {
        let is_email = |event: &&Event| event.body.needs_delivery();
        let by_person = events.iter().filter(is_email).rfind(|event| event.by.is_human_staff());
        let has_chat_lines = events.iter().any(|event| event.by.is_human_staff());
        let by_program = events.iter().find(is_email).filter(|_| !has_chat_lines);
        let Some(Event { by: writer, .. }) = by_person.or(by_program) else { return Ok(()) };

        let mut signature = String::new();
        if let Some(id) = writer.agent_id().filter(|_| writer.is_human_staff()) {
            signature = self.mailer.context.desk.read_email_signature(&self.site.id, id).await?;
        }
        if signature.is_empty() {
            let name = Some(&*writer.name).filter(|name| !name.is_empty());
            signature = escape_markdown(name.unwrap_or(self.site.title.as_str()));
        }
        content.signature = Some(signature);

        if content.messages.len() > 1 && events.last().and_then(asked_scale).is_some() {
            content.survey_question = content.messages.pop().map(|m| m.text).unwrap_or_default();
        }
        Ok(())
    }

    /// Attaches the files that fit and that the virus scanner allows. Each other one gets a link
    /// that opens only this file, once it is allowed. So an outage of the scanner delays no email.
    async fn add_files(&self, draft: &mut EmailDraft, events: &[Event]) -> Result<(), ApiError> {
        let context = &self.mailer.context;
        let mut room = MAX_ATTACHED_BYTES;
        for event in events {
            let EventBody::Message { attachments, .. } = &event.body else { continue };
            for file in attachments {
                if let Some(rest) = room.checked_sub(file.size) {
                    match read_file(context, &self.site.id, file.id).await {
                        Ok(bytes) => {
                            draft.answer.files.push((file.clone(), Vec::from(bytes)));
                            room = rest;
                            continue;
                        }
                        Err(ApiError::NotFound(_)) => continue,
                        Err(error) if is_file_withheld(&error) => {}
                        Err(error) => return Err(error),
                    }
                }

                let path = build_emailed_file_path(context, &self.site.id, file.id);
                let url = self.mailer.public_link(&path)?;
                draft.content.body_links.push(BodyLink { name: file.name.to_string(), url });
            }
        }
        Ok(())
    }

    async fn draft_transcript(&self, request_seq: Seq) -> Result<EmailDraft, EmailFailure> {
        let mut events = Vec::<Event>::new();
        let mut has_earlier = true;
        for _ in 0..MAX_TRANSCRIPT_PAGES {
            if has_earlier {
                let end = events.first().map_or(request_seq, |event| event.seq);
                let (earlier, has_more) = self.read_events_before(end).await?;
                events = earlier.into_iter().chain(events).collect();
                has_earlier = has_more;
            }
        }

        let texts = self.choose_texts(&events, &[]);
        let subject = fill_in_site(texts.transcript_subject, &self.site.title);
        let mut draft = EmailDraft::automatic(texts, subject);
        if has_earlier {
            draft.content.introduction = texts.transcript_shortened.into();
        }

        let zone_name = events.first().and_then(|event| match &event.body {
            EventBody::Started { time_zone, .. } => time_zone.as_deref(),
            _ => None,
        });
        let zone = zone_name.and_then(NamedTimeZone::from_name).or_else(|| self.time_zone());
        let zone = zone.or_else(|| NamedTimeZone::from_name("UTC"));
        let messages =
            events.iter().filter_map(|event| self.show_message(event, texts, zone.as_ref()));
        draft.content.messages = messages.collect();
        let zone_line = zone.map(|zone| format!("{}: {}", texts.time_zone, zone.name()));
        draft.content.footer_lines.extend(zone_line);
        Ok(draft)
    }

    fn draft_template(&self, name: &str) -> Result<EmailDraft, EmailFailure> {
        let template = self.site.email.templates.get(name);
        let template = template.ok_or(EmailFailure::Impossible(EmailProblem::TemplateMissing))?;
        let language = &*self.summary.language;
        let queue = self.site.find_queue(&self.summary.queue);
        let hours =
            queue.and_then(|queue| self.site.opening_hours_of_queue(queue)).map(Arc::as_ref);
        let [subject, text] = [&template.subject, &template.text].map(|translations| {
            let text =
                fill_in_opening_hours(&translations.text_for_language(language), hours, language);
            fill_in_name(&Arc::from(text), self.summary.customer_name()).to_string()
        });
        let mut draft = EmailDraft::automatic(texts_for_language(language), subject);
        draft.content.introduction = text;
        draft.content.signature = Some(escape_markdown(&self.site.title));
        draft.content.survey = SurveyScale::of_template(&self.site.rules, name);
        Ok(draft)
    }

    async fn add_ways_to_answer(&self, draft: &mut EmailDraft) -> Result<(), ApiError> {
        draft.content.button =
            self.create_portal_link(draft.content.texts, draft.content.survey).await?;

        let to = self.summary.email_address.as_deref().unwrap_or_default();
        let tag = self.mailer.email_key().await?.plus_tag(self.summary.id, to);
        draft.ask_for_answers(self.site, &self.summary.queue, &tag);
        Ok(())
    }

    /// An address that is only claimed may be mistyped, so its link can only answer the survey.
    async fn create_portal_link(
        &self,
        texts: &'static EmailTexts,
        survey: Option<SurveyScale>,
    ) -> Result<Option<EmailLink>, ApiError> {
        let to_conversation =
            self.summary.link_binding().map(|binding| (binding, texts.open_conversation, ""));
        let to_survey = survey.and_then(|scale| {
            let binding = self.summary.rating_binding(scale.question_kind())?;
            Some((binding, texts.survey_heading, scale.portal_query()))
        });
        let Some((binding, label, query)) = to_conversation.or(to_survey) else { return Ok(None) };

        let context = &self.mailer.context;
        let id = self.summary.id;
        let call =
            context.desk.create_conversation_link(&self.site.id, id, &binding, context.clock.now());
        let secret = call.await?;
        let url = self.mailer.public_link(&format!("portal/{query}#{secret}"))?;
        Ok(Some(EmailLink { label, url }))
    }

    /// Makes the link that confirms an action the only one in the email that asks for it.
    fn add_action_link(
        &self,
        draft: &mut EmailDraft,
        email: &PlannedEmail,
    ) -> Result<(), ApiError> {
        let to = self.summary.email_address.as_deref().unwrap_or_default();
        if let Some(pending) = &self.summary.ticket.action
            && let PlannedContent::Messages(events) = &email.content
            && events.iter().any(|event| event.seq == pending.ask_seq())
            && pending.has_link_for_email(to)
        {
            let url = build_action_link(&self.mailer.context, self.summary.id, pending.ask_seq())?;
            let label = ActionLinkTexts::for_language(&self.summary.language).confirm;
            draft.content.body_links.push(BodyLink { name: label.to_owned(), url });
            draft.content.button = None;
        }
        Ok(())
    }

    /// `None` unless the event is a public message. The time is shown only with a zone.
    fn show_message(
        &self,
        event: &Event,
        texts: &EmailTexts,
        zone: Option<&NamedTimeZone>,
    ) -> Option<ShownMessage> {
        let (text, attachments) = match &event.body {
            _ if self.summary.is_message_removed(event.seq) => return None,
            EventBody::Message { text, attachments, .. } => (text, attachments.as_slice()),
            EventBody::ContactProvided(contact) if !contact.text.is_empty() => {
                (&contact.text, &[][..])
            }
            _ => return None,
        };

        let is_by_recipient = event.by.kind == ParticipantKind::Visitor;
        let colleague =
            event.body.email_facts().and_then(EmailFacts::colleague_name).unwrap_or_default();
        let author = match &*event.by.name {
            _ if !colleague.is_empty() => colleague,
            _ if is_by_recipient => texts.you,
            "" => self.site.title.as_str(),
            name => name,
        };

        let time = zone.and_then(|zone| zone.format_local_time(event.at)).unwrap_or_default();
        Some(ShownMessage {
            author: author.to_owned(),
            time: time.rsplit_once(':').map(|(minute, _)| minute.to_owned()).unwrap_or_default(),
            text: text.to_string(),
            file_names: attachments.iter().map(|file| file.name.to_string()).collect(),
            is_by_recipient,
        })
    }

    async fn read_events_before(&self, end: Seq) -> Result<(Vec<Event>, bool), ApiError> {
        read_events_before(&self.mailer.context, self.summary.id, end).await
    }
}

/// Nobody should take the assistant's email for a person's, so it announces no "new answer".
fn mark_as_automatic(draft: &mut EmailDraft) {
    let content = &mut draft.content;
    content.heading.clone_from(&draft.subject);
    if let Some(last) = content.messages.last_mut() {
        last.text = format!("{}\n\n{}", last.text, content.texts.automatic_answer);
    }
}

fn text_of(event: &Event) -> Option<&str> {
    let EventBody::Message { text, .. } = &event.body else { return None };
    Some(text)
}
