//! Checks one conversation that is read back in full, as the staff see it.

use super::{AuditFindings, ConversationAudit, MessageSeqChecksum, ReceivedMessages};
use crate::message_payload::{MessagePayload, MessageSender, is_by_bot};
use crate::results::{AuditViolation, ViolationDetails};
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::{Audience, Event, EventPush};
use std::collections::BTreeMap;

/// Checks events in the order of the conversation.
#[derive(Debug)]
pub struct StoredConversationAuditor<'a> {
    run_id: u32,
    conversation_number: u32,
    conversation_audit: &'a ConversationAudit,
    stored_messages: BTreeMap<MessageSender, (ReceivedMessages, MessageSeqChecksum)>,
    /// The `seq` of the last event.
    last_seq: u32,
    /// The agent who currently has the conversation.
    assigned_agent_id: Option<String>,
    message_count: u64,
    findings: AuditFindings,
}

impl<'a> StoredConversationAuditor<'a> {
    pub fn new(
        run_id: u32,
        conversation_number: u32,
        conversation_audit: &'a ConversationAudit,
    ) -> Self {
        Self {
            run_id,
            conversation_number,
            conversation_audit,
            stored_messages: BTreeMap::new(),
            last_seq: 0,
            assigned_agent_id: None,
            message_count: 0,
            findings: AuditFindings::default(),
        }
    }

    /// The `seq` of the last event, after which the next page starts.
    pub fn last_seq(&self) -> u32 {
        self.last_seq
    }

    pub fn check_event(&mut self, push: EventPush) {
        let Some(event) = push.event else { return };
        // The staff see all events, so each must follow the one before.
        if push.previous_seq != self.last_seq || event.seq != self.last_seq + 1 {
            let detail = format!(
                "stored event {} follows event {}, but the last one was {}",
                event.seq, push.previous_seq, self.last_seq
            );
            self.record_violation(AuditViolation::Gap, None, event.seq, detail);
        }
        self.last_seq = event.seq;

        match &event.body {
            Some(Body::Message(message)) if !is_by_bot(&event) => {
                self.check_stored_message(&event, &message.text)
            }
            Some(Body::Assigned(assignment)) => {
                let agent_id =
                    assignment.agent.as_ref().map(|agent| agent.id.clone()).unwrap_or_default();
                if let Some(previous_agent_id) = self.assigned_agent_id.replace(agent_id.clone()) {
                    let detail = format!(
                        "assigned to agent {agent_id}, but agent {previous_agent_id} still had it"
                    );
                    self.record_violation(AuditViolation::TwoAgents, None, event.seq, detail);
                }
            }
            Some(Body::Released(_) | Body::Resolved(_)) => self.assigned_agent_id = None,
            _ => {}
        }
    }

    fn check_stored_message(&mut self, event: &Event, text: &str) {
        self.message_count += 1;
        let seq = event.seq;
        let decoded =
            MessagePayload::decode_text(text).filter(|payload| payload.run_id == self.run_id);
        let Some(payload) = decoded else {
            let detail = "stored, but damaged or not sent in this run".to_owned();
            return self.record_violation(AuditViolation::UnknownMessage, None, seq, detail);
        };
        if payload.conversation_number != self.conversation_number {
            let detail = format!(
                "stored, but belongs to conversation number {}",
                payload.conversation_number
            );
            return self.record_violation(AuditViolation::Misrouted, Some(payload), seq, detail);
        }

        if event.audience() != Audience::Public {
            let detail = "stored as an internal message".to_owned();
            self.record_violation(AuditViolation::Leaked, Some(payload), seq, detail);
        }

        let (stored, seq_checksum) = self.stored_messages.entry(payload.sender).or_default();
        let is_late = payload.message_number < stored.numbers.largest();
        if !stored.numbers.insert(payload.message_number) {
            let detail = "stored twice".to_owned();
            return self.record_violation(AuditViolation::Duplicated, Some(payload), seq, detail);
        }
        if is_late {
            stored.late_numbers.push(payload.message_number);
        }

        // The first message is part of the start request, whose answer contains no seq.
        let is_start_message =
            payload.sender == MessageSender::VISITOR && payload.message_number == 1;
        if !is_start_message
            && self.conversation_audit.is_acknowledged(payload.sender, payload.message_number)
        {
            seq_checksum.add_message_to_checksum(payload.message_number, seq);
        }
    }

    fn record_violation(
        &mut self,
        violation: AuditViolation,
        payload: Option<MessagePayload>,
        seq: u32,
        detail: String,
    ) {
        let details =
            ViolationDetails::new(violation, self.conversation_audit.conversation_id(), detail);
        self.findings.record_violation(details.of_message(payload).at_seq(seq));
    }

    /// Returns the violations and the number of messages.
    pub fn finish_audit(mut self) -> (AuditFindings, u64) {
        self.conversation_audit.check_stored_messages(&self.stored_messages, &mut self.findings);
        (self.findings, self.message_count)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::message_audit::received_messages::tests::message_text;
    use crate::message_audit::{ParticipantRecord, SentMessages};
    use frontdesk_proto::v1::{Assigned, Message, Participant, Released};

    fn three_message_audit() -> ConversationAudit {
        let mut sent = SentMessages { last_number: 3, ..SentMessages::default() };
        sent.record_acknowledgement(1, None);
        sent.record_acknowledgement(2, Some(2));
        sent.record_acknowledgement(3, Some(3));
        let mut audit = ConversationAudit::default();
        audit.add_participant_record(ParticipantRecord {
            conversation_number: 4,
            conversation_id: "id".into(),
            participant_role: "visitor".into(),
            covers_whole_conversation: true,
            sent_messages: [(MessageSender::VISITOR, sent)].into(),
            received_messages: BTreeMap::new(),
        });
        audit
    }

    /// The visitor's messages with these numbers, followed by other events.
    fn messages_then(numbers: &[u32], others: &[Body]) -> Vec<Body> {
        let message = |n: &u32| Message { text: message_text(4, *n), ..Message::default() };
        numbers.iter().map(message).map(Body::Message).chain(others.iter().cloned()).collect()
    }

    fn assigned_body(id: &str) -> Body {
        let agent = Some(Participant { id: id.into(), ..Participant::default() });
        Body::Assigned(Assigned { agent })
    }

    fn audit_stored_events(bodies: Vec<Body>) -> AuditFindings {
        let audit = three_message_audit();
        let mut auditor = StoredConversationAuditor::new(1, 4, &audit);
        for (n, body) in bodies.into_iter().enumerate() {
            let audience = Audience::Public.into();
            let seq = n as u32 + 1;
            let event = Event { seq, audience, body: Some(body), ..Event::default() };
            let previous_seq = n as u32;
            auditor.check_event(EventPush {
                event: Some(event),
                previous_seq,
                ..Default::default()
            });
        }
        auditor.finish_audit().0
    }

    #[test]
    fn correct_conversation_has_no_findings() {
        let bodies = messages_then(&[1, 2, 3], &[assigned_body("a")]);
        assert_eq!(audit_stored_events(bodies), AuditFindings::default());
        let released = Body::Released(Released::default());
        let bodies = messages_then(&[1, 2, 3], &[assigned_body("a"), released, assigned_body("b")]);
        assert_eq!(audit_stored_events(bodies), AuditFindings::default());
    }

    #[test]
    fn each_kind_of_violation_is_found() {
        for (bodies, violation) in [
            (messages_then(&[1, 2], &[]), AuditViolation::Lost),
            (messages_then(&[1, 2, 3, 2], &[]), AuditViolation::Duplicated),
            (messages_then(&[1, 3, 2], &[]), AuditViolation::Reordered),
            (messages_then(&[2, 1, 3], &[]), AuditViolation::WrongSeq),
            (messages_then(&[1, 2, 3, 4], &[]), AuditViolation::UnknownMessage),
            (
                messages_then(&[1, 2, 3], &[assigned_body("a"), assigned_body("b")]),
                AuditViolation::TwoAgents,
            ),
        ] {
            assert!(audit_stored_events(bodies).violation_count(violation) > 0, "{violation:?}");
        }
    }
}
