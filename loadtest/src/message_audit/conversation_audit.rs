//! Checks one conversation after its end: compares the messages that were sent with those that were
//! received.

use super::{AuditFindings, MessageSeqChecksum, ReceivedMessages, SentMessages};
use crate::message_payload::{ChatSide, MessageSender};
use crate::results::{AuditViolation, ViolationDetails};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// One participant's record of a conversation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ParticipantRecord {
    /// The conversation's number within the run.
    pub conversation_number: u32,
    pub conversation_id: String,
    /// `visitor`, `agent` or `supervisor`.
    pub participant_role: String,
    /// Whether the user took part from the beginning to the end.
    pub covers_whole_conversation: bool,
    pub sent_messages: BTreeMap<MessageSender, SentMessages>,
    pub received_messages: BTreeMap<MessageSender, ReceivedMessages>,
}

#[derive(Debug, Default)]
pub struct ConversationAudit {
    conversation_id: String,
    sent_messages: BTreeMap<MessageSender, SentMessages>,
    received_by_participant: Vec<(String, bool, BTreeMap<MessageSender, ReceivedMessages>)>,
}

impl ConversationAudit {
    pub fn add_participant_record(&mut self, record: ParticipantRecord) {
        self.conversation_id = record.conversation_id;
        self.sent_messages
            .extend(record.sent_messages.into_iter().filter(|(_, sent)| !sent.is_empty()));
        self.received_by_participant.push((
            record.participant_role,
            record.covers_whole_conversation,
            record.received_messages,
        ));
    }

    pub fn conversation_id(&self) -> &str {
        &self.conversation_id
    }

    /// Messages that the server acknowledged.
    pub fn acknowledged_count(&self) -> u64 {
        self.sent_messages.values().map(|sent| u64::from(sent.acknowledged_numbers.count())).sum()
    }

    /// Whether the server acknowledged this message.
    pub(super) fn is_acknowledged(&self, sender: MessageSender, number: u32) -> bool {
        self.sent_messages
            .get(&sender)
            .is_some_and(|sent| sent.acknowledged_numbers.contains(number))
    }

    /// Compares the messages that users received during the run with those that were sent.
    pub fn check_received_messages(&self, findings: &mut AuditFindings) {
        for (participant_role, covers_whole_conversation, received) in &self.received_by_participant
        {
            let observation = format!("received by the {participant_role}");
            let own_side = match participant_role.as_str() {
                "visitor" => Some(ChatSide::Visitor),
                "agent" => Some(ChatSide::Agent),
                _ => None,
            };
            for (sender, sent) in &self.sent_messages {
                if own_side == Some(sender.side) {
                    continue;
                }
                let nothing_received = ReceivedMessages::default();
                let received = received.get(sender).unwrap_or(&nothing_received);
                let if_missing = covers_whole_conversation.then_some(AuditViolation::Undelivered);
                self.compare_sent_and_received(
                    *sender,
                    sent,
                    received,
                    if_missing,
                    &observation,
                    findings,
                );
            }
            self.report_unknown_senders(received.iter(), &observation, findings);
        }
    }

    /// Compares the messages that were read back with those that were sent.
    pub fn check_stored_messages(
        &self,
        stored_messages: &BTreeMap<MessageSender, (ReceivedMessages, MessageSeqChecksum)>,
        findings: &mut AuditFindings,
    ) {
        for (sender, sent) in &self.sent_messages {
            let nothing_stored = <(ReceivedMessages, MessageSeqChecksum)>::default();
            let (received, seq_checksum) = stored_messages.get(sender).unwrap_or(&nothing_stored);
            let lost = Some(AuditViolation::Lost);
            self.compare_sent_and_received(*sender, sent, received, lost, "stored", findings);

            let (mut missing, unnumbered_missing) =
                sent.acknowledged_numbers.numbers_missing_in(&received.numbers);
            if missing.next().is_none()
                && unnumbered_missing == 0
                && *seq_checksum != sent.seq_checksum
            {
                let detail = "stored with another seq than acknowledged".to_owned();
                let details =
                    self.details_of_sender(AuditViolation::WrongSeq, *sender, None, detail);
                findings.record_violation(details);
            }
        }
        let stored = stored_messages.iter().map(|(sender, (received, _))| (sender, received));
        self.report_unknown_senders(stored, "stored", findings);
    }

    fn report_unknown_senders<'a>(
        &self,
        received: impl Iterator<Item = (&'a MessageSender, &'a ReceivedMessages)>,
        observation: &str,
        findings: &mut AuditFindings,
    ) {
        for (sender, received) in received.filter(|(s, _)| !self.sent_messages.contains_key(s)) {
            let number = received.numbers.largest();
            let detail = format!("never sent, but {observation}");
            let unknown = AuditViolation::UnknownMessage;
            findings.record_violation(self.details_of_sender(
                unknown,
                *sender,
                Some(number),
                detail,
            ));
        }
    }

    /// `observation` completes the sentence "The message was …", such as `stored`.
    fn compare_sent_and_received(
        &self,
        sender: MessageSender,
        sent: &SentMessages,
        received: &ReceivedMessages,
        if_missing: Option<AuditViolation>,
        observation: &str,
        findings: &mut AuditFindings,
    ) {
        let details = |violation, number, detail| {
            self.details_of_sender(violation, sender, Some(number), detail)
        };
        if let Some(violation) = if_missing {
            let (missing, unnumbered_missing) =
                sent.acknowledged_numbers.numbers_missing_in(&received.numbers);
            for number in missing {
                let detail = format!("acknowledged, but not {observation}");
                findings.record_violation(details(violation, number, detail));
            }
            // The numbers of these messages are no longer known. Each counts unless it was never
            // acknowledged.
            findings.add_violation_count(violation, unnumbered_missing.into());
        }

        for number in
            received.late_numbers.iter().filter(|number| !sent.resent_numbers.contains(number))
        {
            let detail = format!("{observation} after a later message");
            findings.record_violation(details(AuditViolation::Reordered, *number, detail));
        }

        findings.add_violation_count(AuditViolation::Reordered, received.unlisted_late_count);
        if received.numbers.largest() > sent.last_number {
            let number = received.numbers.largest();
            let detail = format!("never sent, but {observation}");
            findings.record_violation(details(AuditViolation::UnknownMessage, number, detail));
        }
    }

    fn details_of_sender(
        &self,
        violation: AuditViolation,
        sender: MessageSender,
        message_number: Option<u32>,
        detail: String,
    ) -> ViolationDetails {
        let details = ViolationDetails::new(violation, &self.conversation_id, detail);
        ViolationDetails { sender: Some(sender.side.to_string()), message_number, ..details }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn received_messages(numbers: &[u32]) -> ReceivedMessages {
        let mut received = ReceivedMessages::default();
        for number in numbers {
            if *number < received.numbers.largest() {
                received.late_numbers.push(*number);
            }
            received.numbers.insert(*number);
        }
        received
    }

    fn conversation_audit(
        sent: SentMessages,
        numbers: &[u32],
        covers_whole_conversation: bool,
    ) -> ConversationAudit {
        let mut audit = ConversationAudit::default();
        let visitor = ParticipantRecord {
            conversation_number: 4,
            conversation_id: "id".into(),
            participant_role: "visitor".into(),
            covers_whole_conversation: true,
            sent_messages: [(MessageSender::VISITOR, sent)].into(),
            received_messages: BTreeMap::new(),
        };

        let agent = ParticipantRecord {
            participant_role: "agent".into(),
            covers_whole_conversation,
            sent_messages: BTreeMap::new(),
            received_messages: [(MessageSender::VISITOR, received_messages(numbers))].into(),
            ..visitor.clone()
        };
        audit.add_participant_record(agent);
        audit.add_participant_record(visitor);
        audit
    }

    fn three_acknowledged_messages() -> SentMessages {
        let mut sent = SentMessages { last_number: 3, ..SentMessages::default() };
        (1..=3).for_each(|number| sent.record_acknowledgement(number, Some(number + 10)));
        sent
    }

    /// The kinds and message numbers of the violations when the agent receives these messages.
    fn violations(
        sent: SentMessages,
        numbers: &[u32],
        covers_whole_conversation: bool,
    ) -> Vec<(AuditViolation, Option<u32>)> {
        let mut findings = AuditFindings::default();
        conversation_audit(sent, numbers, covers_whole_conversation)
            .check_received_messages(&mut findings);
        assert_eq!(findings.total_violations(), findings.first_violations.len() as u64);
        findings
            .first_violations
            .iter()
            .map(|found| (found.violation, found.message_number))
            .collect()
    }

    #[test]
    fn complete_receipt_has_no_violations() {
        assert_eq!(violations(three_acknowledged_messages(), &[1, 2, 3], true), []);
    }

    #[test]
    fn missing_messages_are_reported_as_undelivered() {
        for lost in 1..=3 {
            let numbers: Vec<u32> = (1..=3).filter(|n| *n != lost).collect();
            let found = violations(three_acknowledged_messages(), &numbers, true);
            assert_eq!(found, [(AuditViolation::Undelivered, Some(lost))]);
            let partial = violations(three_acknowledged_messages(), &numbers, false);
            assert_eq!(partial, [], "nobody must receive messages before joining");
        }
    }

    #[test]
    fn reordered_and_unknown_messages_are_violations() {
        let swapped = violations(three_acknowledged_messages(), &[1, 3, 2], true);
        assert_eq!(swapped, [(AuditViolation::Reordered, Some(2))]);
        let resent = SentMessages { resent_numbers: [2].into(), ..three_acknowledged_messages() };
        assert_eq!(violations(resent, &[1, 3, 2], true), []);
        let unknown = violations(three_acknowledged_messages(), &[1, 2, 3, 4], true);
        assert_eq!(unknown, [(AuditViolation::UnknownMessage, Some(4))]);
    }

    #[test]
    fn different_stored_seq_is_contradiction() {
        let audit = conversation_audit(three_acknowledged_messages(), &[1, 2, 3], true);
        let findings_for_stored_seqs = |pairs: &[(u32, u32)]| {
            let mut seq_checksum = MessageSeqChecksum::default();
            pairs
                .iter()
                .for_each(|(number, seq)| seq_checksum.add_message_to_checksum(*number, *seq));
            let mut findings = AuditFindings::default();
            let stored_messages =
                [(MessageSender::VISITOR, (received_messages(&[1, 2, 3]), seq_checksum))].into();
            audit.check_stored_messages(&stored_messages, &mut findings);
            findings
        };
        assert_eq!(findings_for_stored_seqs(&[(3, 13), (2, 12), (1, 11)]).total_violations(), 0);
        assert_eq!(
            findings_for_stored_seqs(&[(1, 12), (2, 11), (3, 13)])
                .violation_count(AuditViolation::WrongSeq),
            1
        );
    }
}
