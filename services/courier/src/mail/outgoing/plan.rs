//! Decides which mails the new events of a conversation cause, and when. The same events always
//! give the same mails, so a repeated mail has the same Message-ID.

use super::conversation_mails::asked_scale;
use crate::backoff::Backoff;
use crate::mail::MAIL_CHANNEL;
use crate::mail::status::{MailKind, MailState, MailStatus, finished_mail};
use frontdesk_core::conversation::email_facts::CC;
use frontdesk_core::conversation::{
    Activity, ConversationSummary, Event, EventBody, OPENING_MESSAGE_SEQ, is_messenger,
};
use frontdesk_core::ids::Seq;
use frontdesk_core::mail::copies::is_choice_of_copies;
use frontdesk_core::mail::transcript::{may_mail_transcript, transcript_recipient};
use frontdesk_core::mail::{MailClass, MailSettings};
use frontdesk_core::principal::{Participant, ParticipantKind};
use frontdesk_core::time::{Millis, Timestamp};
use std::sync::Arc;

/// Collects the lines of one answer to a visitor who has written by mail or in a form.
const REPLY_DELAY: Millis = Millis::from_secs(3);
const RETRY_BACKOFF: Backoff =
    Backoff { first: Millis::from_secs(5), longest: Millis::from_mins(10) };
/// A mail fails for good if it cannot be sent for this long.
pub(super) const MAIL_PATIENCE: Millis = Millis::from_mins(3 * 24 * 60);

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum PlannedContent {
    /// Events with a message, in their order.
    Messages(Vec<Event>),
    /// The status of the answer that the customer has got, which names the recipients in Cc.
    Copy(Box<Activity>),
    /// `None`: to the conversation's address.
    Transcript(Option<Arc<str>>),
    /// The name of a template.
    Template(Arc<str>),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct PlannedMail {
    pub(super) kind: MailKind,
    pub(super) class: MailClass,
    /// As in `MailStatus`.
    pub(super) first_seq: Seq,
    pub(super) seq: Seq,
    pub(super) due_at: Timestamp,
    pub(super) content: PlannedContent,
}

impl PlannedMail {
    /// True for answers of people, and for a mail that a key writes first. A visitor can cause the
    /// other mails, so waiting would make a flood last longer.
    pub(super) fn waits_for_limit(&self) -> bool {
        self.class == MailClass::Answer
            || self.class == MailClass::BotAnswer && self.first_seq == OPENING_MESSAGE_SEQ
    }

    pub(super) fn status_with_state(&self, state: MailState) -> MailStatus {
        let status = MailStatus::of_outgoing_mail(self.kind, self.seq, state);
        MailStatus { first_seq: self.first_seq, ..status }
    }
}

/// The mails that `events` cause and do not show as finished, ordered by `first_seq`.
pub(super) fn plan_mails(
    settings: &MailSettings,
    summary: &ConversationSummary,
    events: &[Event],
) -> Vec<PlannedMail> {
    if summary.erased {
        return Vec::new();
    }

    let mut mails: Vec<PlannedMail> =
        events.iter().flat_map(|event| plan_mails_of_event(summary, event)).collect();
    mails.retain(|mail| !events.iter().any(|e| finished_mail(e) == Some((mail.kind, mail.seq))));
    if summary.mail_address.is_some() {
        let choices = Vec::from_iter(events.iter().filter(|event| is_choice_of_copies(event)));
        let have_same_readers =
            |a: &&Event, b: &&Event| !choices.iter().any(|one| (a.seq..b.seq).contains(&one.seq));
        for messages in unseen_messages(summary, events).chunk_by(have_same_readers) {
            mails.extend(collect_messages(messages, settings.unread_after));
        }
    }
    mails.sort_by_key(|mail| mail.first_seq);
    mails
}

/// The time after `attempts` earlier failures. `jitter` is a random number.
pub(super) fn mail_retry_delay(attempts: u32, jitter: u64) -> Millis {
    let delay = RETRY_BACKOFF.pause(attempts).get();
    Millis::new(delay - jitter % (delay / 4))
}

/// Whether the event is an answer to a message that came by mail.
pub(super) fn is_reply_to_mail(event: &Event) -> bool {
    matches!(&event.body, EventBody::Message { delivery: Some(d), .. } if &*d.channel == MAIL_CHANNEL)
}

fn is_person_of_staff(participant: &Participant) -> bool {
    matches!(participant.kind, ParticipantKind::Agent | ParticipantKind::Supervisor)
}

fn plan_mails_of_event(summary: &ConversationSummary, event: &Event) -> Vec<PlannedMail> {
    let seq = event.seq;
    let due_at = event.at;
    let mail =
        |kind, class, content| PlannedMail { kind, class, first_seq: seq, seq, due_at, content };
    let is_by_agent = is_person_of_staff(&event.by);
    let class_unless_by_agent = |class| if is_by_agent { MailClass::ByAgent } else { class };
    let transcript = |to| {
        let class = class_unless_by_agent(MailClass::Requested);
        mail(MailKind::Transcript, class, PlannedContent::Transcript(to))
    };
    match &event.body {
        EventBody::RuleFired(fired) => {
            let class = class_unless_by_agent(MailClass::Unrequested);
            let template = fired.mail_template.clone().map(PlannedContent::Template);
            let template = template.map(|content| mail(MailKind::Rule, class, content));
            let to = summary.mail_address.as_deref().unwrap_or_default();
            let has_transcript = fired.sends_transcript() && may_mail_transcript(summary, to);
            template.into_iter().chain(has_transcript.then(|| transcript(None))).collect()
        }
        EventBody::Activity(sent)
            if finished_mail(event).is_some() && !sent.value(CC).is_empty() =>
        {
            vec![mail(MailKind::Copy, MailClass::Answer, PlannedContent::Copy(sent.clone()))]
        }
        _ => Vec::from_iter(transcript_recipient(event).map(|to| transcript(Some(to.into())))),
    }
}

/// Messages of the staff and of rules that the visitor has neither read nor got by mail.
fn unseen_messages<'e>(summary: &ConversationSummary, events: &'e [Event]) -> Vec<&'e Event> {
    let with_messages = events
        .iter()
        .filter_map(finished_mail)
        .filter(|(kind, _)| matches!(kind, MailKind::Answers | MailKind::AutoReply));
    let seen_seq = with_messages.map(|(_, seq)| seq).fold(summary.visitor_read_seq, Seq::max);
    let mut messages = Vec::new();
    let mut follow_up_time = None;
    for event in events {
        let is_by_staff = event.by.agent_id().is_some();
        match &event.body {
            // Such a rule has its own mail and its own limit.
            EventBody::RuleFired(f) if f.mail_template.is_some() || f.resolved_at.is_some() => {
                follow_up_time = Some(event.at);
            }
            // A visitor who writes in the chat has its messages on the screen.
            EventBody::Message { origin: None, .. }
                if event.by.kind == ParticipantKind::Visitor =>
            {
                messages.clear();
            }
            EventBody::Message { origin: Some(_), .. } => {}
            EventBody::Message { delivery: Some(way), .. } if is_messenger(&way.channel) => {}
            EventBody::Message { .. } if summary.is_message_removed(event.seq) => {}
            EventBody::Message { .. }
                if event.seq > seen_seq && (is_by_staff || follow_up_time != Some(event.at)) =>
            {
                messages.push(event);
            }
            _ => {}
        }
    }
    messages
}

/// A mail is due when the first of its messages is, and contains all messages until then.
fn collect_messages(mut messages: &[&Event], unread_after: Millis) -> Vec<PlannedMail> {
    // A visitor could otherwise make rules write to any address, without a person noticing.
    let may_begin = |event: &&Event| match event.body {
        EventBody::Message { delivery: Some(_), .. } if event.by.is_assistant() => true,
        _ => is_reply_to_mail(event) || event.by.agent_id().is_some(),
    };
    let due_time = |event: &Event| match event.body {
        EventBody::Message { delivery: Some(_), .. } => event.at + REPLY_DELAY,
        _ => event.at + unread_after,
    };

    let mut mails = Vec::new();
    while let Some(start) = messages.iter().position(may_begin) {
        let first = messages[start];
        let rest = &messages[start..];
        let due_at = rest.iter().copied().map(due_time).fold(due_time(first), Timestamp::min);
        let count = rest.iter().take_while(|event| event.at <= due_at).count().max(1);
        let (collected, later) = rest.split_at(count);
        let (kind, class) = if collected.iter().any(|event| is_person_of_staff(&event.by)) {
            (MailKind::Answers, MailClass::Answer)
        } else if collected.iter().any(|event| event.by.kind == ParticipantKind::Bot) {
            (MailKind::Answers, MailClass::BotAnswer)
        } else if collected.iter().any(|event| asked_scale(event).is_some()) {
            // An acknowledgement may have used the hour's only automatic reply.
            (MailKind::AutoReply, MailClass::BotAnswer)
        } else {
            (MailKind::AutoReply, MailClass::AutoReply)
        };

        let content = PlannedContent::Messages(collected.iter().copied().cloned().collect());
        let first_seq = first.seq;
        let seq = collected[count - 1].seq;
        mails.push(PlannedMail { kind, class, first_seq, seq, due_at, content });
        messages = later;
    }
    mails
}
