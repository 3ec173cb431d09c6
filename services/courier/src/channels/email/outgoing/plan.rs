//! Decides which emails the new events of a conversation cause, and when. The same events always
//! give the same emails, so a repeated email has the same Message-ID.

use super::survey::asked_scale;
use crate::channels::email::EMAIL_CHANNEL;
use crate::channels::email::status::{EmailKind, EmailState, EmailStatus, finished_email};
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::{
    ContactStatus, ConversationSummary, Disclosure, Event, EventBody, MAX_COPIES,
    OPENING_MESSAGE_SEQ, QuestionPart, Recipients, UNDO_TIME, is_messenger,
};
use frontdesk_core::ids::Seq;
use frontdesk_core::principal::ParticipantKind;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::channels::email::copies::was_removed_from_copy;
use frontdesk_desk_core::channels::email::transcript::{
    may_email_transcript, transcript_recipient,
};
use frontdesk_desk_core::channels::email::{EmailClass, EmailLimitScope, EmailSettings};
use frontdesk_runtime::Backoff;
use std::sync::Arc;

/// Collects the lines of one answer to a visitor who has written by email or in a form.
const REPLY_DELAY: Millis = Millis::from_secs(3);
/// A reply that has resolved its conversation waits so long for the survey, after that is due.
const SURVEY_PATIENCE: Millis = Millis::from_secs(5);
const FIRST_RETRY_DELAY: Millis = Millis::from_secs(5);
const LONGEST_RETRY_DELAY: Millis = Millis::from_mins(10);
/// An email fails for good if it cannot be sent for this long.
pub(super) const EMAIL_PATIENCE: Millis = Millis::from_mins(3 * 24 * 60);

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum PlannedContent {
    /// Events with a message, in their order.
    Messages(Vec<Event>),
    /// `None`: to the conversation's address.
    Transcript(Option<Arc<str>>),
    /// The name of a template.
    Template(Arc<str>),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct PlannedEmail {
    pub(super) kind: EmailKind,
    pub(super) class: EmailClass,
    /// As in `EmailStatus`.
    pub(super) first_seq: Seq,
    pub(super) seq: Seq,
    pub(super) due_at: Timestamp,
    pub(super) content: PlannedContent,
    /// Each recipient in Cc or Bcc has an email of its own.
    pub(super) copy_to: Option<EmailAddress>,
    /// Tells the copies of one reply apart in the id of a status, which must name no address.
    copy_number: usize,
    /// Its recipient was removed after it was written.
    pub(super) is_cancelled: bool,
}

impl PlannedEmail {
    /// Every email waits for the site's limit, which other customers have used up. Only answers of
    /// people and a key's first email wait for the others, or a flood to one address would go on.
    pub(super) fn waits_for_limit(&self, scope: EmailLimitScope) -> bool {
        scope == EmailLimitScope::Site
            || self.class == EmailClass::Answer
            || self.class == EmailClass::BotAnswer && self.first_seq == OPENING_MESSAGE_SEQ
    }

    /// Whether the customer, or the agent who has entered the address, expects this reply as an email.
    pub(super) fn is_awaited(&self, summary: &ConversationSummary) -> bool {
        self.kind == EmailKind::Answers
            && self.messages().iter().any(|message| message.by.agent_id().is_some())
            && (self.recipients().is_some()
                || summary.contact_status == ContactStatus::Provided
                || summary.reader_history.was_redirected)
    }

    pub(super) fn is_outdated_by(&self, events: &[Event], now: Timestamp) -> bool {
        let PlannedContent::Messages(messages) = &self.content else { return false };
        messages.iter().all(|message| message.is_outdated_by(events, now))
    }

    /// Call it only if the site has a survey after a resolve, because it delays the reply.
    pub(super) fn wait_for_survey(&mut self, summary: &ConversationSummary, events: &[Event]) {
        if summary.resolve_rules_due_at.is_some() {
            self.due_at = find_survey_deadline(self, events).unwrap_or(self.due_at);
        }
    }

    /// A survey may share its email with the reply, which must still leave.
    pub(super) fn drop_outdated_survey(&mut self, events: &[Event], now: Timestamp) {
        if !self.is_outdated_by(events, now)
            && let PlannedContent::Messages(messages) = &mut self.content
        {
            messages.retain(|one| asked_scale(one).is_none() || !one.is_outdated_by(events, now));
        }
    }

    pub(super) fn messages(&self) -> &[Event] {
        match &self.content {
            PlannedContent::Messages(messages) => messages,
            PlannedContent::Transcript(_) | PlannedContent::Template(_) => &[],
        }
    }

    /// `None` unless it has replies that were written as an email.
    pub(super) fn recipients(&self) -> Option<&Recipients> {
        self.messages().iter().find_map(stored_recipients)
    }

    fn into_copy(self, address: &EmailAddress, copy_number: usize) -> Self {
        Self { kind: EmailKind::Copy, copy_to: Some(address.clone()), copy_number, ..self }
    }

    pub(super) fn status_with_state(&self, state: EmailState) -> EmailStatus {
        let mut status = EmailStatus::of_outgoing_email(self.kind, self.seq, state);
        if self.copy_to.is_some() {
            status = status.with_mark(&self.copy_number.to_string());
        }
        EmailStatus { first_seq: self.first_seq, copy_to: self.copy_to.clone(), ..status }
    }
}

/// The emails that `events` cause and do not show as finished, ordered by `first_seq`. Copies come
/// last, so that they hold up nothing else.
pub(super) fn plan_emails(
    settings: &EmailSettings,
    summary: &ConversationSummary,
    events: &[Event],
) -> Vec<PlannedEmail> {
    if summary.erased {
        return Vec::new();
    }

    let mut emails: Vec<PlannedEmail> =
        events.iter().flat_map(|event| plan_emails_of_event(summary, event)).collect();
    let finished = Vec::from_iter(events.iter().filter_map(finished_email));
    emails.retain(|email| !finished.iter().any(|it| it.kind == email.kind && it.seq == email.seq));
    emails.extend(plan_answers(settings, summary, events, &finished));
    emails.extend(plan_copies(summary, events, &finished));
    emails.sort_by_key(|email| (email.copy_to.is_some(), email.first_seq));
    emails
}

fn plan_answers(
    settings: &EmailSettings,
    summary: &ConversationSummary,
    events: &[Event],
    finished: &[EmailStatus],
) -> Vec<PlannedEmail> {
    let has_address = summary.ticket.reply_route.is_by_email();
    let mut messages = unseen_messages(summary, events);
    messages.retain(|message| {
        (has_address || stored_recipients(message).is_some())
            && !is_finished(message, None, finished)
    });

    let groups = messages.chunk_by(|one, next| have_same_recipients(one, next));
    let mut emails =
        Vec::from_iter(groups.flat_map(|group| collect_messages(group, settings.unread_after)));
    join_survey_to_reply(&mut emails, events);
    for email in &mut emails {
        email.is_cancelled = email.recipients().is_some_and(|stored| match &stored.to {
            Some(to) => !summary.may_disclose(Disclosure::Email { to: to.as_str() }),
            None => has_address,
        });
    }
    emails
}

/// After "Send and resolve", the rules ask their survey once the time for Undo is over. Returns
/// until when `reply` can take it. A reply that was due before the resolve may have left already.
fn find_survey_deadline(reply: &PlannedEmail, events: &[Event]) -> Option<Timestamp> {
    let resolved = events.iter().find(|event| {
        matches!(event.body, EventBody::Resolved { .. })
            && event.seq > reply.seq
            && event.at <= reply.due_at
    })?;
    let is_letter = reply.class == EmailClass::Answer
        && reply.kind == EmailKind::Answers
        && reply.recipients().is_some();
    is_letter.then_some(resolved.at + UNDO_TIME + SURVEY_PATIENCE)
}

/// The customer then gets one email, with the rating below the signature.
fn join_survey_to_reply(emails: &mut Vec<PlannedEmail>, events: &[Event]) {
    emails.dedup_by(|next, reply| {
        let is_survey = |one: &Event| {
            asked_scale(one).is_some()
                && find_survey_deadline(reply, events).is_some_and(|deadline| one.at <= deadline)
        };
        let joins = next.class != EmailClass::Answer
            && next.recipients() == reply.recipients()
            && next.messages().iter().any(is_survey);
        if joins {
            reply.content = PlannedContent::Messages([reply.messages(), next.messages()].concat());
            reply.seq = next.seq;
        }
        joins
    });
}

/// Only the replies of people and API keys go to the recipients in Cc and Bcc.
fn plan_copies(
    summary: &ConversationSummary,
    events: &[Event],
    finished: &[EmailStatus],
) -> Vec<PlannedEmail> {
    let replies = Vec::from_iter(events.iter().filter(|event| {
        event.by.agent_id().is_some()
            && stored_recipients(event).is_some()
            && !summary.is_message_removed(event.seq)
    }));

    let mut emails = Vec::new();
    for group in replies.chunk_by(|one, next| have_same_recipients(one, next)) {
        let copies = stored_recipients(group[0]).into_iter().flat_map(|all| &all.copies);
        for (number, address) in copies.enumerate() {
            let mut unsent = group.to_vec();
            unsent.retain(|reply| !is_finished(reply, Some(address), finished));
            for email in collect_messages(&unsent, REPLY_DELAY) {
                let later = events.iter().filter(|event| event.seq > email.seq);
                let is_cancelled = was_removed_from_copy(later, address);
                emails.push(PlannedEmail { is_cancelled, ..email.into_copy(address, number) });
            }
        }
    }

    for (seq, addresses) in events.iter().filter_map(|event| event.body.blind_copies_of_reply()) {
        let Some(&reply) = replies.iter().find(|reply| reply.seq == seq) else { continue };
        for (number, address) in (MAX_COPIES..).zip(&addresses) {
            if !is_finished(reply, Some(address), finished) {
                let email = collect_messages(&[reply], REPLY_DELAY).pop();
                emails.extend(email.map(|email| email.into_copy(address, number)));
            }
        }
    }
    emails
}

/// `None` for a line of a live chat, which goes to the address that the visitor has by then.
fn stored_recipients(event: &Event) -> Option<&Recipients> {
    let EventBody::Message { delivery: Some(way), .. } = &event.body else { return None };
    Some(&*way.recipients)
}

fn have_same_recipients(one: &Event, other: &Event) -> bool {
    stored_recipients(one).zip(stored_recipients(other)).is_none_or(|(one, other)| one == other)
}

/// For one recipient in Cc, or else for the customer.
fn is_finished(message: &Event, copy_to: Option<&EmailAddress>, finished: &[EmailStatus]) -> bool {
    let is_for_recipient = |status: &EmailStatus| match copy_to {
        Some(_) => status.copy_to.as_ref() == copy_to,
        None => matches!(status.kind, EmailKind::Answers | EmailKind::AutoReply),
    };
    finished.iter().any(|status| {
        is_for_recipient(status) && (status.first_seq..=status.seq).contains(&message.seq)
    })
}

/// The time until the next attempt for one email that the server has deferred for `age`.
pub(super) fn deferred_email_delay(age: Millis) -> Millis {
    age.clamp(FIRST_RETRY_DELAY, LONGEST_RETRY_DELAY)
}

/// The time after `attempts` earlier failures.
pub(super) fn email_retry_delay(attempts: u32) -> Millis {
    let backoff =
        Backoff::doubling(FIRST_RETRY_DELAY.to_duration(), LONGEST_RETRY_DELAY.to_duration());
    backoff.with_jitter(0.75..1.0).pause(attempts).into()
}

/// Whether the event is an answer to a message that came by email.
pub(super) fn is_reply_to_email(event: &Event) -> bool {
    matches!(&event.body, EventBody::Message { delivery: Some(d), .. } if &*d.channel == EMAIL_CHANNEL)
}

fn plan_emails_of_event(summary: &ConversationSummary, event: &Event) -> Vec<PlannedEmail> {
    let seq = event.seq;
    let due_at = event.at;
    let email = |kind, class, content| PlannedEmail {
        kind,
        class,
        first_seq: seq,
        seq,
        due_at,
        content,
        copy_to: None,
        copy_number: 0,
        is_cancelled: false,
    };
    let is_by_agent = event.by.is_human_staff();
    let class_unless_by_agent = |class| if is_by_agent { EmailClass::ByAgent } else { class };
    let transcript = |to| {
        let class = class_unless_by_agent(EmailClass::Requested);
        email(EmailKind::Transcript, class, PlannedContent::Transcript(to))
    };

    match &event.body {
        EventBody::RuleFired(fired) => {
            let class = class_unless_by_agent(EmailClass::Unrequested);
            let template = fired.email_template.clone().map(PlannedContent::Template);
            let template = template.map(|content| email(EmailKind::Rule, class, content));
            let to = summary.email_address.as_deref().unwrap_or_default();
            let has_transcript = fired.sends_transcript()
                && may_email_transcript(summary, to)
                && (to.is_empty() || summary.may_disclose(Disclosure::History { to }));
            template.into_iter().chain(has_transcript.then(|| transcript(None))).collect()
        }
        _ => Vec::from_iter(transcript_recipient(event).map(|to| PlannedEmail {
            is_cancelled: !summary.may_disclose(Disclosure::Transcript { to, seq }),
            ..transcript(Some(to.into()))
        })),
    }
}

/// Messages of the staff and of rules that were written as an email, or are unread in the chat.
fn unseen_messages<'e>(summary: &ConversationSummary, events: &'e [Event]) -> Vec<&'e Event> {
    let mut messages: Vec<&Event> = Vec::new();
    let mut follow_up_time = None;
    for event in events {
        let is_by_staff = event.by.agent_id().is_some();
        let is_unseen = event.seq > summary.visitor_read_seq || event.body.needs_delivery();
        match &event.body {
            // Such a rule has its own email and its own limit.
            EventBody::RuleFired(f) if f.email_template.is_some() || f.resolved_at.is_some() => {
                follow_up_time = Some(event.at);
            }
            // A visitor who writes in the chat has its messages on the screen.
            EventBody::Message { origin: None, .. }
                if event.by.kind == ParticipantKind::Visitor =>
            {
                messages.retain(|message| message.body.needs_delivery());
            }
            EventBody::Message { origin: Some(_), .. } => {}
            EventBody::Message { delivery: Some(way), .. } if is_messenger(&way.channel) => {}
            EventBody::Message { .. } if summary.is_message_removed(event.seq) => {}
            EventBody::Message { .. } if is_menu_of_assistant(event) => {}
            EventBody::Message { .. }
                if is_unseen && (is_by_staff || follow_up_time != Some(event.at)) =>
            {
                messages.push(event);
            }
            _ => {}
        }
    }
    messages
}

/// Its buttons work only in a chat, and an email must not list articles that are mere guesses.
fn is_menu_of_assistant(event: &Event) -> bool {
    let EventBody::Message { question, .. } = &event.body else { return false };
    let Some(QuestionPart::Ask(ask)) = question.as_deref() else { return false };
    event.by.is_assistant() && !ask.asks_to_confirm_action()
}

/// An email is due when the first of its messages is, and contains all messages until then.
fn collect_messages(mut messages: &[&Event], unread_after: Millis) -> Vec<PlannedEmail> {
    // A visitor could otherwise make rules write to any address, without a person noticing.
    let may_begin = |event: &&Event| match event.body {
        EventBody::Message { delivery: Some(_), .. }
            if event.by.is_assistant()
                || event.is_closed_notice()
                || asked_scale(event).is_some() =>
        {
            true
        }
        _ => is_reply_to_email(event) || event.by.agent_id().is_some(),
    };
    let due_time = |event: &Event| match event.body {
        EventBody::Message { delivery: Some(_), .. } => event.at + REPLY_DELAY,
        _ => event.at + unread_after,
    };

    let mut emails = Vec::new();
    while let Some(start) = messages.iter().position(may_begin) {
        let first = messages[start];
        let rest = &messages[start..];
        let due_at = rest.iter().copied().map(due_time).fold(due_time(first), Timestamp::min);
        // `join_survey_to_reply` decides whether a letter takes the survey.
        let is_letter = first.by.is_human_staff() && first.body.needs_delivery();
        let fits =
            |event: &Event| event.at <= due_at && !(is_letter && asked_scale(event).is_some());
        let count = rest.iter().take_while(|event| fits(event)).count().max(1);
        let (collected, later) = rest.split_at(count);
        let (kind, class) = if collected.iter().any(|event| event.by.is_human_staff()) {
            (EmailKind::Answers, EmailClass::Answer)
        } else if collected.iter().any(|event| event.by.kind == ParticipantKind::Bot) {
            (EmailKind::Answers, EmailClass::BotAnswer)
        } else if collected.iter().any(|event| asked_scale(event).is_some()) {
            // An acknowledgement may have used the hour's only automatic reply.
            (EmailKind::AutoReply, EmailClass::BotAnswer)
        } else {
            (EmailKind::AutoReply, EmailClass::AutoReply)
        };

        let content = PlannedContent::Messages(collected.iter().copied().cloned().collect());
        let first_seq = first.seq;
        let seq = collected[count - 1].seq;
        emails.push(PlannedEmail {
            kind,
            class,
            first_seq,
            seq,
            due_at,
            content,
            copy_to: None,
            copy_number: 0,
            is_cancelled: false,
        });
        messages = later;
    }
    emails
}
