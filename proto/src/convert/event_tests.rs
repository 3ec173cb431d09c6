//! Events to the wire and back.

use super::*;
use frontdesk_core::conversation::{
    Activity, Consent, ErasedReason, OfferOutcome, QueuedReason, ReleasedReason, ResolvedReason,
    UnservedReason,
};
use frontdesk_core::ids::{AgentId, ConversationId, VisitorId};
use frontdesk_core::matching::skills::{SkillLevel, Skills};
use frontdesk_core::principal::Audience;
use frontdesk_core::time::Timestamp;
use uuid::Uuid;

fn common_event_bodies() -> Vec<EventBody> {
    let agent = Participant::agent_participant(AgentId::from_uuid(Uuid::from_u128(7)), "Ana");
    let offer = frontdesk_core::ids::OfferId::from_uuid(Uuid::from_u128(9));
    let text: std::sync::Arc<str> = "grüße 你好 🙂".into();
    let id: frontdesk_core::ids::ClientMsgId = "m-1".parse().unwrap();
    let file = Attachment {
        id: frontdesk_core::ids::AttachmentId::from_uuid(Uuid::from_u128(11)),
        name: "a.png".into(),
        media_type: "image/png".into(),
        size: 42,
    };
    let activity = Activity::for_staff(id.clone(), "call", &[("number", "7")], &text);
    vec![
        EventBody::Started {
            site: "demo".parse().unwrap(),
            reference: "7K3M9-QTX2B".parse().unwrap(),
            attributes: [("k".into(), "v".into())].into(),
            page: "https://shop.example/".into(),
            language: "de".into(),
            channel: "web".into(),
            time_zone: Some("Asia/Kolkata".into()),
            consent: Some(Consent { version: "2".into(), at: Timestamp::from_millis(9) }.into()),
        },
        EventBody::Message {
            client_msg_id: id.clone(),
            text: text.clone(),
            attachments: vec![file],
            question: None,
            origin: None,
            delivery: Some(MessageDelivery { channel: "email".into() }),
        },
        EventBody::Activity(Box::new(activity.clone())),
        EventBody::Activity(Box::new(Activity { audience: Audience::Public, ..activity })),
        EventBody::Note { client_msg_id: id, text: text.clone(), mentions: vec![] },
        EventBody::Queued { queue: "sales".parse().unwrap(), reason: QueuedReason::AgentLost },
        EventBody::Offered {
            offer,
            agent: agent.clone(),
            expires_at: Timestamp::from_millis(1_234),
        },
        EventBody::OfferEnded {
            offer,
            agent: agent.clone(),
            outcome: OfferOutcome::Withdrawn,
            reason: text.clone(),
        },
        EventBody::Assigned { agent: agent.clone() },
        EventBody::Released {
            agent: agent.clone(),
            reason: ReleasedReason::Transferred,
            next_agent_name: Some("Kim".into()),
        },
        EventBody::Transferred {
            to_queue: "sales".parse().unwrap(),
            to_agent: Some(agent),
            note: text.clone(),
            to_skills: Skills::default(),
            warm: false,
        },
        EventBody::TagsChanged { tags: vec!["a".into(), "b".into()] },
        EventBody::Resolved { reason: ResolvedReason::ByAgent },
        EventBody::Resolved { reason: ResolvedReason::Blocked },
        EventBody::Resolved { reason: ResolvedReason::Erased },
        EventBody::MessageRemoved { seq: Seq::new(2), audience: Audience::Internal },
        EventBody::Erased { reason: ErasedReason::Request },
        EventBody::Erased { reason: ErasedReason::Retention },
        EventBody::Reopened,
        EventBody::Rated { score: 5, comment: text.clone() },
        EventBody::ContactProvided(ContactDetails {
            email: "a@b.example".into(),
            phone: "+1".into(),
            text,
        }),
    ]
}

fn staff_event_bodies() -> Vec<EventBody> {
    let agent = Participant::agent_participant(AgentId::from_uuid(Uuid::from_u128(7)), "Ana");
    let id: frontdesk_core::ids::ClientMsgId = "m-1".parse().unwrap();
    let (text, queue) = ("psst: 你好".into(), || "sales".parse().unwrap());
    let released =
        |reason| EventBody::Released { agent: agent.clone(), reason, next_agent_name: None };
    let skills: Skills = [
        ("tax".parse().unwrap(), SkillLevel::LOWEST),
        ("law".parse().unwrap(), 5.try_into().unwrap()),
    ]
    .into_iter()
    .collect();
    vec![
        EventBody::Note {
            client_msg_id: id.clone(),
            text: std::sync::Arc::clone(&text),
            mentions: vec![agent.clone(), agent.clone()],
        },
        EventBody::Whisper { client_msg_id: id, text: text.clone() },
        EventBody::Transferred {
            to_queue: queue(),
            to_agent: None,
            note: "".into(),
            to_skills: skills,
            warm: true,
        },
        released(ReleasedReason::TakenOver),
        released(ReleasedReason::Forced),
        EventBody::Queued { queue: queue(), reason: QueuedReason::Released },
        EventBody::AgentInvited { agent: agent.clone(), note: text },
        EventBody::GuestJoined { agent: agent.clone() },
        EventBody::GuestLeft { agent: agent.clone(), dismissed: true },
        EventBody::GuestLeft { agent, dismissed: false },
        EventBody::PriorityChanged { extra_priority_minutes: -15 },
    ]
}

fn unserved_event_bodies() -> Vec<EventBody> {
    let queue = || "sales".parse().unwrap();
    let bodies_with_reason = |reason| {
        [
            EventBody::Queued { queue: queue(), reason: QueuedReason::Unserved(reason) },
            EventBody::Resolved { reason: ResolvedReason::Unserved(reason) },
            EventBody::ContactRequested { reason, opens_at: Some(Timestamp::from_millis(1_234)) },
        ]
    };
    let mut bodies: Vec<EventBody> =
        [UnservedReason::OutOfHours, UnservedReason::QueueFull, UnservedReason::WaitedTooLong]
            .into_iter()
            .flat_map(bodies_with_reason)
            .collect();
    bodies.push(EventBody::Queued { queue: queue(), reason: QueuedReason::ContactProvided });
    bodies
}

#[test]
fn every_event_kind_round_trips() {
    for body in common_event_bodies()
        .into_iter()
        .chain(unserved_event_bodies())
        .chain(alarm::sample_alarm_event_bodies())
        .chain(staff_event_bodies())
    {
        let event = Event {
            conversation: ConversationId::from_uuid(Uuid::from_u128(3)),
            seq: Seq::new(8),
            previous_public_seq: Seq::new(6),
            at: Timestamp::from_millis(1_763_877_600_123),
            by: Participant::visitor_participant(VisitorId::from_uuid(Uuid::from_u128(5)), "Vi"),
            body,
        };
        let decoded = decode_event(&encode_event(&event), event.previous_public_seq).unwrap();
        assert_eq!(decoded, event);
    }
}

#[test]
fn invalid_event_bytes_are_rejected() {
    assert!(decode_event(b"\xff\xff\xff", Seq::ZERO).is_err());
    assert!(decode_event(b"", Seq::ZERO).is_err());
}
