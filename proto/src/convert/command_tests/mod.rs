//! Commands and summaries to the wire and back.

mod summaries;

use super::envelope::command_envelope_to_proto;
use super::*;
use crate::internal;
use bytes::Bytes;
use frontdesk_core::conversation::CommandEnvelope;
use frontdesk_core::conversation::*;
use frontdesk_core::ids::{
    AgentId, AttachmentId, ClientMsgId, ConversationId, OfferId, QueueId, Seq, VisitorId,
};
use frontdesk_core::matching::skills::{SkillLevel, Skills};
use frontdesk_core::principal::{Audience, Origin, Principal, UserRole};
use frontdesk_core::rules::{RuleAction, RuleActionKind};
use frontdesk_core::tickets::{ConversationReference, DueTime, Target};
use proptest::prelude::*;
use prost::Message as _;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Makes arbitrary values. Those of one type differ by `n`, so that no two fields can be
/// mistaken for each other.
#[derive(Debug, Clone)]
struct ArbitraryValues {
    base_text: String,
    seed: u64,
}

impl ArbitraryValues {
    fn arbitrary_u32(&self, n: u32) -> u32 {
        (self.seed as u32).wrapping_mul(n)
    }

    fn arbitrary_bool(&self, n: u32) -> bool {
        self.seed >> n & 1 == 1
    }

    fn arbitrary_option<T>(&self, n: u32, value: T) -> Option<T> {
        self.arbitrary_bool(n).then_some(value)
    }

    fn choose_one<T: Clone>(&self, all: &[T]) -> T {
        all[self.seed as usize % all.len()].clone()
    }

    fn arbitrary_text(&self, n: usize) -> Arc<str> {
        self.base_text.repeat(n).into()
    }

    fn arbitrary_text_map(&self) -> BTreeMap<Arc<str>, Arc<str>> {
        (1..4).map(|n| (self.arbitrary_text(n), self.arbitrary_text(n + 1))).collect()
    }

    fn arbitrary_timestamp(&self, n: u64) -> Timestamp {
        Timestamp::from_millis(self.seed.wrapping_mul(n))
    }

    fn arbitrary_uuid(&self, n: u128) -> Uuid {
        Uuid::from_u128((u128::from(self.seed) + 1) << 32 | n)
    }

    fn arbitrary_agent_id(&self, n: u128) -> AgentId {
        AgentId::from_uuid(self.arbitrary_uuid(n))
    }

    fn arbitrary_staff_participant(&self, n: u128) -> Participant {
        let agent =
            Participant::agent_participant(self.arbitrary_agent_id(n), self.arbitrary_text(1));
        let supervisor = Participant { kind: ParticipantKind::Supervisor, ..agent.clone() };
        self.choose_one(&[agent, supervisor, Participant::system_participant()])
    }

    fn arbitrary_queue_id(&self, n: u32) -> QueueId {
        format!("q{n}-{:x}", self.seed).parse().unwrap()
    }

    fn arbitrary_message_id(&self, n: u32) -> ClientMsgId {
        format!("é{n}-{:x}", self.seed).parse().unwrap()
    }

    fn arbitrary_skills(&self) -> Skills {
        let level = SkillLevel::try_from((self.seed % 5) as u8 + 1).unwrap();
        let skills = [("tax", level), ("de", SkillLevel::LOWEST)];
        skills.into_iter().map(|(name, level)| (name.parse().unwrap(), level)).collect()
    }

    fn arbitrary_alarm_kind(&self) -> AlarmKind {
        use AlarmKind::{Abandoned, AnswerOverdue, LongWait, Unanswered, VisitorLost};
        self.choose_one(&[AnswerOverdue, LongWait, Unanswered, Abandoned, VisitorLost])
    }

    fn arbitrary_unserved_reason(&self) -> UnservedReason {
        self.choose_one(&[
            UnservedReason::OutOfHours,
            UnservedReason::QueueFull,
            UnservedReason::WaitedTooLong,
        ])
    }

    fn arbitrary_origin(&self) -> Origin {
        let client = |role| {
            let site = "demo".parse().unwrap();
            Origin::Client(Principal {
                site,
                role,
                id: self.arbitrary_uuid(1),
                name: self.arbitrary_text(1),
                is_bot: role == UserRole::Agent
                    && self.choose_one(&[false, false, false, false, true]),
            })
        };
        let [visitor, agent, supervisor] =
            [UserRole::Visitor, UserRole::Agent, UserRole::Supervisor].map(client);
        self.choose_one(&[visitor, agent, supervisor, Origin::System])
    }

    fn arbitrary_customer(&self) -> Arc<Customer> {
        let [id, name, email] = [1, 2, 3].map(|n| self.arbitrary_text(n));
        Arc::new(Customer { id, name, email, attributes: self.arbitrary_text_map() })
    }

    fn arbitrary_start_request(&self) -> StartRequest {
        StartRequest {
            queue: self.arbitrary_queue_id(1),
            attributes: self.arbitrary_text_map(),
            page: self.arbitrary_text(1),
            language: self.arbitrary_text(2),
            channel: self.arbitrary_option(1, self.arbitrary_text(3)),
            extra_priority_minutes: self.arbitrary_u32(1) as i32,
            time_zone: self.arbitrary_option(5, self.arbitrary_text(3)),
            consent_version: self.arbitrary_option(2, self.arbitrary_text(4)),
            first_message: self
                .arbitrary_option(3, (self.arbitrary_message_id(1), self.arbitrary_text(5))),
            customer: self.arbitrary_option(4, self.arbitrary_customer()),
            invitation: self.arbitrary_option(
                5,
                Box::new(AcceptedInvitation {
                    rule: self.arbitrary_text(6),
                    variant: self.arbitrary_text(7),
                }),
            ),
        }
    }

    fn arbitrary_queue_alarm(&self) -> DueQueueAlarm {
        let mut actions = vec![
            RuleAction::RaisePriority(self.arbitrary_u32(1)),
            RuleAction::MoveToQueue(self.arbitrary_queue_id(2)),
            RuleAction::Notify,
            RuleAction::Message(LocalizedText::new(self.arbitrary_text_map()).unwrap()),
            RuleAction::Close,
            RuleAction::Ask("topic".parse().unwrap()),
            RuleAction::Tag(self.arbitrary_text(1)),
            RuleAction::Mail(self.arbitrary_text(2)),
            RuleAction::Transcript,
            RuleAction::Webhook(self.arbitrary_text(3)),
            RuleAction::Park(self.arbitrary_option(1, Millis::from_secs(5))),
        ];
        actions.truncate(self.seed as usize % (actions.len() + 1));
        let after = Millis::new(self.seed);
        DueQueueAlarm {
            kind: self.arbitrary_alarm_kind(),
            queue: self.arbitrary_queue_id(1),
            after,
            since: self.arbitrary_timestamp(3),
            actions,
        }
    }

    /// The kind of command that comes after `last`: each one once, and a new one does not
    /// compile before it has its place here.
    fn next_command_kind(&self, last: Option<&Command>) -> Option<Command> {
        let (client_msg_id, text, agent) = (
            self.arbitrary_message_id(1),
            self.arbitrary_text(1),
            self.arbitrary_staff_participant(1),
        );
        let (offer, at) = (OfferId::from_uuid(self.arbitrary_uuid(2)), self.arbitrary_timestamp(1));
        let Some(last) = last else { return Some(Command::Start(self.arbitrary_start_request())) };
        Some(match last {
            Command::Start(_) => {
                let file = Attachment {
                    id: AttachmentId::from_uuid(self.arbitrary_uuid(1)),
                    name: self.arbitrary_text(1),
                    media_type: self.arbitrary_text(2),
                    size: self.arbitrary_u32(1),
                };
                let attachments = self.choose_one(&[vec![], vec![], vec![file]]);
                let after = self.arbitrary_option(5, self.arbitrary_message_id(2));
                Command::Send { client_msg_id, text, attachments, previous_message: after }
            }
            Command::Send { .. } => {
                let mentions =
                    self.choose_one(&[vec![], vec![self.arbitrary_staff_participant(2), agent]]);
                Command::Note { client_msg_id, text, mentions }
            }
            Command::Note { .. } => Command::ReceiveMessage(Box::new(ReceivedMessage {
                client_msg_id,
                text,
                attachments: vec![],
                origin: MessageOrigin {
                    sender: self.arbitrary_text(2),
                    channel: self.arbitrary_text(3),
                    external_id: self.arbitrary_text(4),
                    sender_check: self.choose_one(&[
                        SenderCheck::Verified,
                        SenderCheck::Unverified,
                        SenderCheck::Failed,
                    ]),
                    data: [("subject".into(), self.arbitrary_text(5))].into(),
                    may_be_robot: self.arbitrary_bool(1),
                },
                start: self.arbitrary_option(2, self.arbitrary_start_request()),
                contact: self.arbitrary_option(
                    3,
                    ContactDetails { email: "a".into(), phone: "b".into(), text: "c".into() },
                ),
            })),
            Command::ReceiveMessage(_) => Command::Whisper { client_msg_id, text },
            Command::Whisper { .. } => Command::MarkRead { seq: Seq::new(self.arbitrary_u32(1)) },
            Command::MarkRead { .. } => Command::Typing {
                typing: self.arbitrary_bool(0),
                text: self.arbitrary_option(1, "draft".into()),
            },
            Command::Typing { .. } => Command::CloseBlocked,
            Command::CloseBlocked => Command::Close,
            Command::Close => Command::Reopen,
            Command::Reopen => Command::Rate { score: self.seed as u8, comment: text },
            Command::Rate { .. } => {
                let targets = [
                    TransferTarget::Queue(self.arbitrary_queue_id(1)),
                    TransferTarget::Agent(agent),
                    TransferTarget::Skill(self.arbitrary_skills()),
                ];
                Command::Transfer {
                    target: self.choose_one(&targets),
                    note: text,
                    warm: self.arbitrary_bool(5),
                }
            }
            Command::Transfer { .. } => Command::Invite { agent, note: text },
            Command::Invite { .. } => Command::Join,
            Command::Join => {
                Command::Leave { agent: self.arbitrary_option(1, self.arbitrary_agent_id(1)) }
            }
            Command::Leave { .. } => Command::ForceRelease {
                agent: self.arbitrary_option(1, self.arbitrary_agent_id(1)),
            },
            Command::ForceRelease { .. } => {
                Command::SetPriority { extra_priority_minutes: self.arbitrary_u32(1) as i32 }
            }
            Command::SetPriority { .. } => {
                Command::SetTags { tags: vec![text, self.arbitrary_text(2)] }
            }
            Command::SetTags { .. } => Command::Park(ParkRequest {
                wakes_on: self.choose_one(&[WakesOn::Time, WakesOn::Reply]),
                until: self.arbitrary_option(1, at),
                seen_seq: self.arbitrary_option(2, Seq::new(7)),
            }),
            Command::Park(_) => Command::Wake,
            Command::Wake => {
                Command::SetFields { values: [("order".parse().unwrap(), text)].into() }
            }
            Command::SetFields { .. } => Command::CheckTimers,
            Command::CheckTimers => Command::ParkForAbsentVisitor { answered_at: at },
            Command::ParkForAbsentVisitor { .. } => Command::Offer { offer, agent, expires_at: at },
            Command::Offer { .. } => Command::Accept { offer, agent: self.arbitrary_agent_id(1) },
            Command::Accept { .. } => Command::TakeOver { supervisor: agent },
            Command::TakeOver { .. } => {
                use OfferOutcome::{Declined, Expired, Withdrawn};
                let outcome = self.choose_one(&[Declined, Expired, Withdrawn]);
                Command::EndOffer { offer, outcome, reason: text }
            }
            Command::EndOffer { .. } => {
                let [email, phone, text] = [1, 2, 3].map(|n| self.arbitrary_text(n));
                Command::ProvideContact(ContactDetails { email, phone, text })
            }
            Command::ProvideContact(_) => Command::RecordActivity(Box::new(Activity {
                audience: self.choose_one(&[Audience::Public, Audience::Internal]),
                ..Activity::for_staff(client_msg_id, "call", &[("number", "7")], &text)
            })),
            Command::RecordActivity(_) => Command::HandleUnserved {
                queue: self.arbitrary_queue_id(1),
                reason: self.arbitrary_unserved_reason(),
                action: self.choose_one(&[
                    UnservedAction::CloseWithForm,
                    UnservedAction::OfferCallback,
                    UnservedAction::MoveToQueue(self.arbitrary_queue_id(2)),
                ]),
                opens_at: self.arbitrary_option(4, at),
            },
            Command::HandleUnserved { .. } => Command::RaiseAlarm(self.arbitrary_queue_alarm()),
            Command::RaiseAlarm(_) => Command::ReturnTransfer { transferred_at: at },
            Command::ReturnTransfer { .. } => Command::Erase {
                reason: self.choose_one(&[ErasedReason::Request, ErasedReason::Retention]),
            },
            Command::Erase { .. } => Command::IdentifyCustomer(CustomerSignIn {
                anonymous_visitor: VisitorId::from_uuid(self.arbitrary_uuid(1)),
                visitor: VisitorId::from_uuid(self.arbitrary_uuid(2)),
                customer: self.arbitrary_customer(),
            }),
            Command::IdentifyCustomer(_) => {
                Command::AgentLost { agent: self.arbitrary_agent_id(1) }
            }
            Command::AgentLost { .. } => {
                let (ask_seq, comment) = (Seq::new(self.arbitrary_u32(1)), self.arbitrary_text(2));
                let answer = AnswerInput { ask_seq, value: text, comment };
                let previous_message = self.arbitrary_option(5, self.arbitrary_message_id(2));
                Command::Answer { client_msg_id, answer, previous_message }
            }
            Command::Answer { .. } => {
                Command::FireDelayedRule { name: text, chat_count: self.arbitrary_u32(1) }
            }
            Command::FireDelayedRule { .. } => Command::RunMacro { client_msg_id, name: text },
            Command::RunMacro { .. } => Command::EndQuickReplies,
            Command::EndQuickReplies => return None,
        })
    }
}

fn arbitrary_values() -> impl Strategy<Value = ArbitraryValues> {
    (".{0,12}", any::<u64>())
        .prop_map(|(text, number)| ArbitraryValues { base_text: text, seed: number })
}

proptest! {
    #[test]
    fn command_envelopes_round_trip(source in arbitrary_values()) {
        let conversation = ConversationId::from_uuid(source.arbitrary_uuid(9));
        let mut last = None;
        while let Some(command) = source.next_command_kind(last.as_ref()) {
            let envelope = CommandEnvelope { conversation, origin: source.arbitrary_origin(), command };
            let decoded = decode_command_envelope(encode_command_envelope(&envelope));
            last = Some(envelope.command.clone());
            prop_assert_eq!(decoded, Ok(envelope));
        }
    }

    #[test]
    fn conversation_summaries_round_trip(source in arbitrary_values()) {
        let summary = source.arbitrary_summary();
        let bytes = conversation_summary_to_proto(&summary).encode_to_vec();
        let decoded = internal::ConversationSummary::decode(&*bytes).unwrap();
        prop_assert_eq!(conversation_summary_from_proto(decoded), Ok(summary));
    }
}

#[test]
fn incomplete_envelopes_are_rejected() {
    let source = ArbitraryValues { base_text: "Hello".into(), seed: 0 };
    let conversation = ConversationId::from_uuid(source.arbitrary_uuid(1));
    let envelope =
        CommandEnvelope { conversation, origin: Origin::System, command: Command::Close };
    let whole = command_envelope_to_proto(&envelope);
    let short_id = Bytes::from_static(&[7; 15]);
    for (broken, field) in [
        (
            internal::CommandEnvelope { conversation_id: short_id, ..whole.clone() },
            "conversation_id",
        ),
        (internal::CommandEnvelope { origin: None, ..whole.clone() }, "origin"),
        (internal::CommandEnvelope { command: None, ..whole }, "command"),
    ] {
        let error = decode_command_envelope(broken.encode_to_vec().into()).unwrap_err().to_string();
        assert_eq!(error, format!("envelope.{field} is absent or malformed"));
    }
}
