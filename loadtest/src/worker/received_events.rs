//! Checks and counts the events that a simulated user receives.

use super::virtual_user::VirtualUser;
use super::worker_context::{RunStage, SearchedMessage};
use crate::message_payload::{ChatSide, MessagePayload, is_by_bot};
use crate::results::{AuditViolation, CountedEvent, MeasuredLatency, ViolationDetails};
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::{Audience, Event, EventPush, MarkRead};

impl VirtualUser {
    /// Passes an event to the audit and the statistics.
    pub(super) fn audit_event(&mut self, key: u32, push: &EventPush) {
        let Some(event) = &push.event else { return };
        let Some(conversation) = self.conversations.get_mut(&key) else { return };
        if self.side == ChatSide::Visitor && event.audience() == Audience::Internal {
            let detail = "the visitor received an internal event";
            let details = ViolationDetails::new(
                AuditViolation::Leaked,
                &conversation.conversation_id,
                detail,
            );
            self.findings.record_violation(details.at_seq(event.seq));
        }

        match &event.body {
            Some(Body::Message(message)) if !is_by_bot(event) => {
                let payload = conversation.message_audit.check_received_message(
                    &message.text,
                    event.seq,
                    &mut self.findings,
                );
                self.count_delivery_and_send_receipt(key, event, &message.text, payload);
            }
            Some(Body::Assigned(assigned)) => {
                let agent = assigned.agent.as_ref().map(|a| a.id.clone()).unwrap_or_default();
                conversation.assignment_number += 1;
                if let Some(previous_agent) = conversation.assigned_agent_id.replace(agent.clone())
                {
                    let detail = format!(
                        "assigned to agent {agent}, but agent {previous_agent} still had it"
                    );
                    let id = &conversation.conversation_id;
                    let details = ViolationDetails::new(AuditViolation::TwoAgents, id, detail);
                    self.findings.record_violation(details.at_seq(event.seq));
                }
            }
            Some(Body::Queued(queued)) => conversation.queue_name.clone_from(&queued.queue),
            Some(Body::Released(_)) => {
                // The previous agent has already received the earlier messages.
                conversation.assigned_agent_id = None;
                conversation.received_before_assignment = 0;
            }
            Some(Body::Resolved(_)) => {
                conversation.assigned_agent_id = None;
                conversation.is_resolved = true;
                conversation.is_sending = false;
            }
            _ => {}
        }
    }

    fn count_delivery_and_send_receipt(
        &mut self,
        key: u32,
        event: &Event,
        text: &str,
        received_payload: Option<MessagePayload>,
    ) {
        let Some(conversation) = self.conversations.get_mut(&key) else { return };
        let Some(payload) = received_payload else {
            if self.side == ChatSide::Agent && is_agent_message(text) {
                conversation.agent_message_count += 1;
            }
            return;
        };
        if !conversation.is_own {
            conversation.received_before_assignment += 1;
            return;
        }

        let sends_read_receipt = conversation
            .random
            .draw_bool(self.context.scenario.load.conversation.read_receipt_share);
        let conversation_id = conversation.conversation_id.clone();
        self.count_event(CountedEvent::MessageDelivered);
        if !payload.starts_conversation() {
            self.record_latency(MeasuredLatency::PlannedToDelivered, payload.planned_at);
            if self.context.scenario.load.supervisors.searcher_count() > 0 {
                let message = SearchedMessage { conversation_id: conversation_id.clone(), payload };
                *self.context.newest_message.lock() = Some(message);
            }
        }
        if sends_read_receipt && self.stage < RunStage::Draining {
            let seq = event.seq;
            self.session
                .queue_best_effort_request(Request::MarkRead(MarkRead { conversation_id, seq }));
            self.count_event(CountedEvent::ReadReceiptSent);
        }
    }
}

fn is_agent_message(text: &str) -> bool {
    MessagePayload::decode_text(text).is_some_and(|payload| payload.sender.side == ChatSide::Agent)
}
