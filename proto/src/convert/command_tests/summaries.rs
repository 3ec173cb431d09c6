//! Makes arbitrary summaries.

use super::*;

impl ArbitraryValues {
    fn arbitrary_alarm_tracker(&self) -> AlarmTracker {
        let alarm = RaisedAlarm {
            kind: self.arbitrary_alarm_kind(),
            queue: self.arbitrary_queue_id(3),
            after: Millis::new(self.seed),
            since: self.arbitrary_timestamp(3),
            actions: RuleActionKind::ALL.to_vec(),
        };
        let pending_transfer = PendingTransfer {
            from_agent: self.arbitrary_staff_participant(7),
            from_queue: self.arbitrary_queue_id(4),
            at: self.arbitrary_timestamp(4),
        };
        let visitor_connections = [
            None,
            Some(VisitorConnection::Connected),
            Some(VisitorConnection::Disconnected { since: self.arbitrary_timestamp(5) }),
        ];
        AlarmTracker {
            unanswered_since: self.arbitrary_option(1, self.arbitrary_timestamp(6)),
            answered_at: self.arbitrary_option(6, self.arbitrary_timestamp(11)),
            was_parked: self.arbitrary_bool(8),
            abandoned_at: self.arbitrary_option(2, self.arbitrary_timestamp(7)),
            pending_transfer: self.arbitrary_option(3, Box::new(pending_transfer)),
            last_visitor_action_at: self.arbitrary_timestamp(8),
            was_served: self.arbitrary_bool(4),
            raised_alarms: vec![RaisedAlarmWithTime { alarm, at: self.arbitrary_timestamp(9) }],
            quick_replies: self.choose_one(&[
                None,
                Some(QuickReplyHold::UntilVisitorActs),
                Some(QuickReplyHold::Until(self.arbitrary_timestamp(10))),
            ]),
            flagged_by_rule: self.arbitrary_option(5, self.arbitrary_text(7)),
            visitor_connection: self.choose_one(&visitor_connections),
        }
    }

    pub(super) fn arbitrary_summary(&self) -> ConversationSummary {
        let (id, agent) =
            (OfferId::from_uuid(self.arbitrary_uuid(1)), self.arbitrary_staff_participant(1));
        let phases = [
            ConversationPhase::Waiting,
            ConversationPhase::Offered(Offer {
                id,
                agent: agent.clone(),
                expires_at: self.arbitrary_timestamp(1),
            }),
            ConversationPhase::Parked(Box::new(Parking {
                owner: self.arbitrary_option(1, agent.clone()),
                since: self.arbitrary_timestamp(1),
                until: self.arbitrary_option(2, self.arbitrary_timestamp(2)),
                wakes_on: self.choose_one(&[WakesOn::Time, WakesOn::Reply]),
            })),
            ConversationPhase::Assigned { agent, since: self.arbitrary_timestamp(1) },
            ConversationPhase::Closed { at: self.arbitrary_timestamp(1) },
        ];
        let reason = self.choose_one(&[
            QueuedReason::Started,
            QueuedReason::Unserved(self.arbitrary_unserved_reason()),
        ]);
        let attention_request = |(n, to)| AttentionRequest {
            agent: self.arbitrary_agent_id(n),
            kind: to,
            seq: Seq::new(n as u32),
        };
        ConversationSummary {
            id: ConversationId::from_uuid(self.arbitrary_uuid(2)),
            site: "demo".parse().unwrap(),
            visitor: Participant {
                kind: ParticipantKind::Visitor,
                id: self.arbitrary_uuid(3),
                name: self.arbitrary_text(1),
            },
            phase: self.choose_one(&phases),
            ticket: TicketState {
                opened_at: self.arbitrary_timestamp(11),
                due_times: vec![DueTime {
                    at: self.arbitrary_timestamp(12),
                    target: Target::Reply,
                }],
                paused_for: Millis::new(self.arbitrary_u32(9).into()),
                missed_targets: vec![Target::Solve],
                fields: [("order".parse().unwrap(), self.arbitrary_text(9))].into(),
            },
            queue: self.arbitrary_queue_id(1),
            waiting_since: self.arbitrary_timestamp(2),
            arrival: QueueArrival { at: self.arbitrary_timestamp(3), reason },
            contact_status: self.choose_one(&[
                ContactStatus::NotRequested,
                ContactStatus::Requested,
                ContactStatus::Provided,
            ]),
            alarm_tracker: self.arbitrary_alarm_tracker(),
            extra_priority_minutes: self.arbitrary_u32(1) as i32,
            excluded_agents: vec![self.arbitrary_agent_id(4), self.arbitrary_agent_id(5)],
            reserved_for: self.arbitrary_option(
                2,
                (self.arbitrary_staff_participant(6), self.arbitrary_timestamp(4)),
            ),
            transfer_note: self.arbitrary_option(3, self.arbitrary_text(2)),
            transfer_skills: self.arbitrary_skills(),
            guests: vec![self.arbitrary_staff_participant(7), self.arbitrary_staff_participant(8)],
            attention_requests: [
                (9, AttentionRequestKind::Invitation),
                (10, AttentionRequestKind::Mention),
            ]
            .map(attention_request)
            .into(),
            last_agent: self.arbitrary_option(4, self.arbitrary_staff_participant(11)),
            tags: vec![self.arbitrary_text(1), self.arbitrary_text(2)],
            attributes: self.arbitrary_text_map(),
            language: self.arbitrary_text(3),
            channel: self.arbitrary_option(5, self.arbitrary_text(4)),
            consent: self.arbitrary_option(
                6,
                Consent { version: self.arbitrary_text(5), at: self.arbitrary_timestamp(5) },
            ),
            reference: ConversationReference::from_random_bits(self.arbitrary_u32(1).into()),
            preview: self.arbitrary_text(6),
            mail_address: self.arbitrary_option(3, self.arbitrary_text(1)),
            is_address_proven: self.arbitrary_bool(3),
            has_activities: self.arbitrary_bool(2),
            started_at: self.arbitrary_timestamp(6),
            last_event_at: self.arbitrary_timestamp(7),
            head_seq: Seq::new(self.arbitrary_u32(2)),
            public_head_seq: Seq::new(self.arbitrary_u32(3)),
            visitor_read_seq: Seq::new(self.arbitrary_u32(4)),
            agent_read_seq: Seq::new(self.arbitrary_u32(5)),
            erased: self.arbitrary_bool(7),
            customer: self.arbitrary_option(4, self.arbitrary_customer()),
        }
    }
}
