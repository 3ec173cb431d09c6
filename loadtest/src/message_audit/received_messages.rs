//! Checks the events that one participant receives in one conversation.

use super::{AuditFindings, MessageNumberSet};
use crate::message_payload::{ChatSide, MessagePayload, MessageSender};
use crate::results::{AuditViolation, ViolationDetails};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Late messages that are remembered until it is known whether they were sent again. Any beyond the
/// limit count as reordered.
const MAX_REMEMBERED_LATE_MESSAGES: usize = 1_024;

/// The messages received from one sender.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReceivedMessages {
    pub numbers: MessageNumberSet,
    /// Messages that arrived after a later one.
    pub late_numbers: Vec<u32>,
    /// Late messages beyond `MAX_REMEMBERED_LATE_MESSAGES`.
    pub unlisted_late_count: u64,
}

/// The messages that one participant receives in one conversation.
#[derive(Debug)]
pub struct ReceivedMessageAuditor {
    run_id: u32,
    conversation_number: u32,
    conversation_id: String,
    /// Names the participant in reported violations.
    participant_role: &'static str,
    own_side: Option<ChatSide>,
    received_messages: BTreeMap<MessageSender, ReceivedMessages>,
}

impl ReceivedMessageAuditor {
    /// `own_side`: the participant's own side, whose messages are not audited.
    pub fn new(
        run_id: u32,
        conversation_number: u32,
        conversation_id: String,
        participant_role: &'static str,
        own_side: Option<ChatSide>,
    ) -> Self {
        Self {
            run_id,
            conversation_number,
            conversation_id,
            participant_role,
            own_side,
            received_messages: BTreeMap::new(),
        }
    }

    /// Checks a received message. Returns it when it is new and from somebody else.
    pub fn check_received_message(
        &mut self,
        text: &str,
        seq: u32,
        findings: &mut AuditFindings,
    ) -> Option<MessagePayload> {
        let decoded =
            MessagePayload::decode_text(text).filter(|payload| payload.run_id == self.run_id);
        let mut report = |violation, detail: &str| {
            let detail = format!("{detail} (received by the {})", self.participant_role);
            let details = ViolationDetails::new(violation, &self.conversation_id, detail);
            findings.record_violation(details.of_message(decoded).at_seq(seq));
        };

        let Some(payload) = decoded else {
            report(AuditViolation::UnknownMessage, "damaged, or not sent in this run");
            return None;
        };
        if payload.conversation_number != self.conversation_number {
            let detail = format!("belongs to conversation number {}", payload.conversation_number);
            report(AuditViolation::Misrouted, &detail);
            return None;
        }
        if self.own_side == Some(payload.sender.side) {
            return None;
        }

        let received = self.received_messages.entry(payload.sender).or_default();
        let is_late = payload.message_number < received.numbers.largest();
        if !received.numbers.insert(payload.message_number) {
            report(AuditViolation::Duplicated, "repeated");
            return None;
        }

        if is_late && received.late_numbers.len() < MAX_REMEMBERED_LATE_MESSAGES {
            received.late_numbers.push(payload.message_number);
        } else if is_late {
            received.unlisted_late_count += 1;
        }
        Some(payload)
    }

    /// Messages received from all senders of one side.
    pub fn received_message_count(&self, side: ChatSide) -> u32 {
        let from_side = self.received_messages.iter().filter(|(sender, _)| sender.side == side);
        from_side.map(|(_, received)| received.numbers.count()).sum()
    }

    pub fn into_received_messages(self) -> BTreeMap<MessageSender, ReceivedMessages> {
        self.received_messages
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    pub(crate) fn message_text(conversation: u32, number: u32) -> String {
        let sender = MessageSender::VISITOR;
        MessagePayload {
            run_id: 1,
            conversation_number: conversation,
            sender,
            message_number: number,
            planned_at: std::time::Duration::ZERO,
        }
        .encode_text(80)
    }

    fn agent_auditor() -> ReceivedMessageAuditor {
        ReceivedMessageAuditor::new(1, 4, "id".into(), "agent", Some(ChatSide::Agent))
    }

    #[test]
    fn repeated_message_is_reported_as_duplicate() {
        let mut auditor = agent_auditor();
        let mut findings = AuditFindings::default();
        assert!(auditor.check_received_message(&message_text(4, 1), 2, &mut findings).is_some());
        assert!(auditor.check_received_message(&message_text(4, 1), 3, &mut findings).is_none());
        let details = &findings.first_violations[0];
        assert_eq!(details.violation, AuditViolation::Duplicated);
        assert_eq!((details.message_number, details.seq), (Some(1), Some(3)));
        assert_eq!(details.sender.as_deref(), Some("visitor"));
        assert_eq!(auditor.received_message_count(ChatSide::Visitor), 1);
    }

    #[test]
    fn misrouted_and_unknown_messages_are_violations() {
        let mut auditor = agent_auditor();
        let mut findings = AuditFindings::default();
        auditor.check_received_message(&message_text(5, 1), 2, &mut findings);
        auditor.check_received_message("noise", 3, &mut findings);
        assert_eq!(findings.violation_count(AuditViolation::Misrouted), 1);
        assert_eq!(findings.violation_count(AuditViolation::UnknownMessage), 1);
    }

    #[test]
    fn late_message_numbers_are_bounded() {
        let mut auditor = agent_auditor();
        let mut findings = AuditFindings::default();
        let late_count = MAX_REMEMBERED_LATE_MESSAGES as u32 + 10;
        auditor.check_received_message(&message_text(4, late_count + 1), 1, &mut findings);
        for number in 1..=late_count {
            auditor.check_received_message(&message_text(4, number), number + 1, &mut findings);
        }
        assert_eq!(findings.total_violations(), 0);
        let received = auditor.into_received_messages().remove(&MessageSender::VISITOR).unwrap();
        assert_eq!(
            (received.late_numbers.len(), received.unlisted_late_count),
            (MAX_REMEMBERED_LATE_MESSAGES, 10)
        );
    }
}
