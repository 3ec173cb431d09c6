//! Decides the next step in the delivery of a conversation's answers. Each step ends with a record,
//! so a retry repeats no earlier part.

use super::{CHANNEL_PATIENCE, ChannelHistory, DeliveryRecord, PlannedPartContent};
use frontdesk_conversation::DeliveryState::{Failed, Overdue, Sending, Sent, Waiting};
use frontdesk_conversation::{Event, EventBody, SENDING_PATIENCE};
use frontdesk_core::ids::Seq;
use frontdesk_core::time::Timestamp;

/// Each further answer parses the joined ones again, and long Markdown can give a short text.
const MAX_JOINED_ANSWERS: usize = 20;
const MAX_JOINED_BYTES: usize = 8 * 1024;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DeliveryStep {
    Send(Box<PlannedPart>),
    Record(DeliveryRecord),
    /// Answers wait for the customer's next message, until this time.
    WaitUntil(Timestamp),
    Done,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlannedPart {
    pub content: PlannedPartContent,
    /// Has the state that follows a success.
    pub record: DeliveryRecord,
    pub customer_wrote_at: Timestamp,
    /// The platform's id of the message `record.reply_to`.
    pub reply_to_id: String,
    /// A failure after this time is final.
    pub expires_at: Timestamp,
    /// The window has closed. If the platform rejects the part, it waits for the customer.
    pub is_late: bool,
}

impl PlannedPart {
    pub fn record_of_success(&self, external_id: &str, at: Timestamp) -> DeliveryRecord {
        let external_id = super::clean_reason(external_id);
        DeliveryRecord { sent_at: Some(at), external_id, ..self.record.clone() }
    }
}

fn are_cheap_to_join(answers: &[&Event]) -> bool {
    let sizes = answers.iter().map(|answer| match &answer.body {
        EventBody::Message { text, .. } => text.len(),
        _ => 0,
    });
    answers.len() <= MAX_JOINED_ANSWERS && sizes.sum::<usize>() <= MAX_JOINED_BYTES
}

impl ChannelHistory {
    /// Answers up to `cursor` count as finished.
    pub fn next_step(&self, cursor: Seq, now: Timestamp) -> DeliveryStep {
        let records = self.delivery_records(Seq::ZERO);
        let pending = self.unfinished_answers(cursor, &records);
        let mut rest = &pending[..];
        let mut waits_until = None;
        while !rest.is_empty() {
            let (messages, later) = rest.split_at(self.count_joined(rest, &records));
            match self.step_for_messages(messages, &records, now) {
                DeliveryStep::WaitUntil(time) => waits_until = waits_until.or(Some(time)),
                DeliveryStep::Done => {}
                step => return step,
            }
            rest = later;
        }
        waits_until.map_or(DeliveryStep::Done, DeliveryStep::WaitUntil)
    }

    /// Gives up all unfinished answers after `cursor`.
    pub fn records_of_failure(&self, cursor: Seq, problem: &str) -> Vec<DeliveryRecord> {
        let answers = self.unfinished_answers(cursor, &self.delivery_records(Seq::ZERO));
        let parts = answers.into_iter().filter_map(|one| self.plan_next_part(&[one], &[], one.at));
        parts.map(|part| part.record.with_state(Failed, problem, "")).collect()
    }

    /// One record for each answer that `delayed` has held up for too long, also behind another one.
    pub fn records_of_overdue_answers(
        &self,
        cursor: Seq,
        delayed: &DeliveryRecord,
        now: Timestamp,
    ) -> Vec<DeliveryRecord> {
        let records = self.delivery_records(Seq::ZERO);
        let mut answers = self.unfinished_answers(cursor, &records);
        answers.retain(|answer| {
            now.since(answer.at) >= SENDING_PATIENCE
                && !records.iter().any(|known| known.seq == answer.seq && known.state == Overdue)
        });

        let parts = answers.into_iter().filter_map(|one| self.plan_next_part(&[one], &[], one.at));
        parts
            .map(|part| part.record.with_state(Overdue, &delayed.problem, &delayed.reason))
            .collect()
    }

    fn unfinished_answers(&self, cursor: Seq, records: &[DeliveryRecord]) -> Vec<&Event> {
        let mut answers: Vec<&Event> = Vec::new();
        for event in self.events.iter().filter(|event| event.seq > cursor) {
            match &event.body {
                EventBody::Message { delivery: Some(way), .. }
                    if *way.channel == self.channel && event.body.needs_delivery() =>
                {
                    answers.push(event)
                }
                EventBody::MessageRemoved { seq, .. } => answers.retain(|one| one.seq != *seq),
                EventBody::Erased { .. } => answers.clear(),
                _ => {}
            }
        }

        for finished in records.iter().filter(|record| record.state >= Sent) {
            answers.retain(|answer| !(finished.first_seq..=finished.seq).contains(&answer.seq));
        }
        answers
    }

    /// Adjacent texts share a part if the platform counts parts. A begun delivery stays as it is.
    fn count_joined(&self, answers: &[&Event], records: &[DeliveryRecord]) -> usize {
        let begun = records.iter().find(|r| r.state == Sending && r.first_seq == answers[0].seq);
        let is_joined = |next: &usize| match (begun, &answers[next - 1].body) {
            (Some(begun), _) => answers[*next].seq <= begun.seq,
            (None, EventBody::Message { attachments, question: None, .. }) => {
                self.limits.allowance.is_some()
                    && attachments.is_empty()
                    && answers[0].by.is_human_staff() == answers[*next].by.is_human_staff()
                    && are_cheap_to_join(&answers[..=*next])
                    && self.limits.cut_into_parts(&answers[..=*next]).len() == 1
            }
            (None, _) => false,
        };
        1 + (1..answers.len()).take_while(is_joined).count()
    }

    fn step_for_messages(
        &self,
        messages: &[&Event],
        records: &[DeliveryRecord],
        now: Timestamp,
    ) -> DeliveryStep {
        let Some(part) = self.plan_next_part(messages, records, now) else {
            return DeliveryStep::Done;
        };

        let allowance = self.reply_allowance(part.record.is_by_person);
        let problem = match part.content {
            _ if messages.iter().all(|one| one.is_outdated_by(&self.events, now)) => "outdated",
            PlannedPartContent::Template(_) => "",
            _ if allowance.closes_at.is_some_and(|end| end <= now) => "window_closed",
            _ if allowance.parts_left == Some(0) => "allowance_used",
            _ => "",
        };

        let record = part.record.clone();
        let waiting = self.find_event(&record.with_state(Waiting, problem, "").step_id());
        let may_try_late = self.limits.tries_after_window && record.is_by_person;
        let (state, afterwards) = match problem {
            "" if self.limits.allowance.is_none() => return DeliveryStep::Send(part.into()),
            // Such platforms reject a repeated id, so a retry must have the same content.
            "" => (Sending, DeliveryStep::Send(part.into())),
            "window_closed" if may_try_late && waiting.is_none() => {
                return DeliveryStep::Send(PlannedPart { is_late: true, ..part }.into());
            }
            _ if part.record.is_by_person && now < part.expires_at => {
                let is_hidden = waiting.is_some_and(|it| self.was_put_away(record.seq, it.seq));
                (
                    if is_hidden { Overdue } else { Waiting },
                    DeliveryStep::WaitUntil(part.expires_at),
                )
            }
            // An automatic message would be out of place later.
            _ => (Failed, DeliveryStep::Done),
        };
        let record = record.with_state(state, problem, "");
        self.find_event(&record.step_id()).map_or(DeliveryStep::Record(record), |_| afterwards)
    }

    /// Whether a resolve or a snooze has undone the `notice` that this reply waits. Its author may
    /// not have seen the notice, so the conversation comes back once, unless a template has followed.
    fn was_put_away(&self, reply: Seq, notice: Seq) -> bool {
        let puts_away = |event: &Event| {
            matches!(event.body, EventBody::Resolved { .. } | EventBody::Snoozed { .. })
        };
        let mut later = self.events.iter().filter(|event| event.seq > reply);
        let next = later.find(|event| puts_away(event) || event.body.needs_delivery());
        next.is_some_and(|event| puts_away(event) && event.seq > notice)
    }

    fn plan_next_part(
        &self,
        messages: &[&Event],
        records: &[DeliveryRecord],
        now: Timestamp,
    ) -> Option<PlannedPart> {
        let first = messages.first()?;
        let last = messages.last()?;
        let own = || records.iter().filter(|r| r.first_seq == first.seq && r.state == Sending);
        let part = own().filter(|record| record.sent_at.is_some()).count();
        let parts = self.limits.cut_into_parts(messages);
        let is_by_person = first.by.is_human_staff();

        let attempted = own().rfind(|record| record.part as usize == part).and_then(|record| {
            let answered = self.customer_messages().find(|one| one.seq == record.reply_to)?;
            let end = self.window_end(answered.written_at, is_by_person);
            end.is_none_or(|end| now < end).then_some((answered, record.reply_number))
        });
        let (answered, reply_number) = attempted.unwrap_or_else(|| {
            let latest = self.last_customer_message();
            let replies = records.iter().filter(|record| record.reply_to == latest.seq);
            let numbered = replies.filter(|record| matches!(record.state, Sending | Sent));
            let used_elsewhere = self.find_later_window().map_or(0, |later| later.used_parts);
            let numbers = numbered.map(|record| record.reply_number);
            (latest, numbers.fold(used_elsewhere, u32::max) + 1)
        });
        let (customer_wrote_at, reply_to_id) = match self.find_later_window() {
            Some(later) => (later.written_at, later.external_id.as_str()),
            None => (answered.written_at, answered.external_id),
        };
        Some(PlannedPart {
            content: parts.get(part)?.clone(),
            record: DeliveryRecord {
                first_seq: first.seq,
                seq: last.seq,
                state: if part + 1 < parts.len() { Sending } else { Sent },
                part: part as u32,
                reply_to: answered.seq,
                reply_number,
                sent_at: None,
                external_id: String::new(),
                problem: String::new(),
                reason: String::new(),
                is_by_person,
            },
            customer_wrote_at,
            reply_to_id: reply_to_id.into(),
            expires_at: last.at + CHANNEL_PATIENCE,
            is_late: false,
        })
    }
}
