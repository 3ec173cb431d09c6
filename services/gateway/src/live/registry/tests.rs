//! Tests of who receives which events.

use super::*;
use crate::live::delivery::conversation_follower::take_pushed_frames;
use crate::live::frames::codec;
use bytes::Bytes;
use frontdesk_conversation_proto::ReadAccessChange;
use frontdesk_conversation_rpc::api::sessions::EventPageEntry;
use frontdesk_core::ids::AgentId;
use frontdesk_core::principal::UserRole::{Agent, Supervisor, Visitor};
use frontdesk_presence_core::AgentProfile;
use frontdesk_proto::v1::{self, server_frame::Frame};
use prost::Message as _;
use std::ops::RangeInclusive;
use uuid::Uuid;

fn new_reader(role: UserRole, id: u128) -> Arc<ReaderConnection> {
    crate::testing::new_reader(role, Uuid::from_u128(id))
}

fn conversation_id() -> ConversationId {
    ConversationId::from_uuid(Uuid::from_u128(1))
}

fn encoded_event(seq: u32) -> Bytes {
    v1::Event { seq, ..Default::default() }.encode_to_vec().into()
}

fn encoded_state(subject: &str) -> Bytes {
    let state = v1::ConversationState { subject: subject.into(), ..Default::default() };
    v1::EventPush { state: Some(Box::new(state)), ..Default::default() }.encode_to_vec().into()
}

/// The subject in the state of each received event. It is empty for an event without a state.
fn take_received_subjects(reader: &ReaderConnection) -> Vec<String> {
    let subject = |frame| match frame {
        Frame::Event(push) => Some(push.state.unwrap_or_default().subject),
        _ => None,
    };
    take_pushed_frames(reader).into_iter().filter_map(subject).collect()
}

/// Makes the reader follow live after `head`.
fn follow_live_after(registry: &ReaderRegistry, reader: &Arc<ReaderConnection>, head: u32) {
    registry.add_follower(conversation_id(), reader, Seq::new(head)).unwrap();
    registry.start_delivery_after_attach(conversation_id(), reader, Seq::new(head), Seq::new(head));
    assert_eq!(
        registry.next_history_step(conversation_id(), reader),
        Some(HistoryReadStep::UpToDate)
    );
    reader.outbox.take_signals();
}

fn agent_id(id: u128) -> AgentId {
    AgentId::from_uuid(Uuid::from_u128(id))
}

fn publish_event(
    registry: &ReaderRegistry,
    seq: u32,
    previous_public_seq: u32,
    internal: bool,
    rights: Option<ReadAccessChange>,
) {
    registry.deliver_event(&LiveEvent {
        conversation: conversation_id(),
        seq: Seq::new(seq),
        previous_public_seq: Seq::new(previous_public_seq),
        is_staff_only: internal,
        encoded_event: &encoded_event(seq),
        staff_state: &encoded_state("of the staff"),
        visitor_state: &encoded_state("of the visitor"),
        access_change: rights,
        trace: None,
    });
}

/// Delivers these events as the page that the reader must ask for. Returns its next step.
fn read_history(
    registry: &ReaderRegistry,
    reader: &Arc<ReaderConnection>,
    seqs: RangeInclusive<u32>,
) -> Option<HistoryReadStep> {
    let step = registry.next_history_step(conversation_id(), reader);
    let Some(HistoryReadStep::ReadPage { after, read_number }) = step else { panic!("{step:?}") };
    assert_eq!(after, Seq::new(seqs.start() - 1));
    let event = |n| EventPageEntry {
        seq: Seq::new(n),
        previous_seq: Seq::new(n - 1),
        encoded_event: encoded_event(n),
    };
    let pushed_state = encoded_state("of the page");
    let page = EventPage { events: seqs.map(event).collect(), has_more: false, pushed_state };
    registry.deliver_history_page(conversation_id(), reader, read_number, &page)
}

fn take_received_seqs(reader: &ReaderConnection) -> Vec<u32> {
    let seq = |frame| match frame {
        Frame::Event(push) => Some(push.event.unwrap().seq),
        _ => None,
    };
    take_pushed_frames(reader).into_iter().filter_map(seq).collect()
}

/// A registry whose readers follow live after `head`. Their ids count from 1.
fn start_following<const N: usize>(
    roles: [UserRole; N],
    head: u32,
) -> (ReaderRegistry, [Arc<ReaderConnection>; N]) {
    let registry = ReaderRegistry::default();
    let readers: [_; N] = std::array::from_fn(|n| new_reader(roles[n], n as u128 + 1));
    readers.iter().for_each(|reader| follow_live_after(&registry, reader, head));
    (registry, readers)
}

#[test]
fn reader_gets_only_the_state_of_its_audience() {
    let (registry, [agent, visitor]) = start_following([Agent, Visitor], 1);

    publish_event(&registry, 2, 1, false, None);

    assert_eq!(take_received_subjects(&agent), ["of the staff"]);
    assert_eq!(take_received_subjects(&visitor), ["of the visitor"]);
}

#[test]
fn page_of_the_attach_serves_one_read_unless_a_loss_has_followed() {
    let id = conversation_id();
    for has_loss in [false, true] {
        let (registry, reader) = (ReaderRegistry::default(), new_reader(Agent, 1));
        registry.add_follower(id, &reader, Seq::ZERO).unwrap();
        if has_loss {
            registry.mark_conversation_behind(id);
        }
        registry.keep_first_page(id, &reader, EventPage::default());
        registry.start_delivery_after_attach(id, &reader, Seq::ZERO, Seq::new(2));

        let page = registry.take_first_page(id, &reader);

        assert_eq!(page.map(|page| page.has_more), (!has_loss).then_some(true));
        assert_eq!(registry.take_first_page(id, &reader), None);
    }
}

#[test]
fn state_of_a_lost_event_comes_with_the_first_event_of_the_page() {
    let (registry, [agent]) = start_following([Agent], 1);

    publish_event(&registry, 3, 2, false, None);
    read_history(&registry, &agent, 2..=3);

    assert_eq!(take_received_subjects(&agent), ["of the page", ""]);
}

#[test]
fn visitor_never_receives_internal_events() {
    let (registry, [visitor, agent]) = start_following([Visitor, Agent], 2);
    publish_event(&registry, 3, 2, true, None);
    publish_event(&registry, 4, 2, false, None);
    assert_eq!(take_received_seqs(&visitor), [4]);
    assert_eq!(take_received_seqs(&agent), [3, 4]);

    let typing = codec::build_push_frame(Frame::Typing(v1::TypingPush::default())).encode_to_vec();
    let result = registry.deliver_hint(conversation_id(), true, &[], &typing);
    assert_eq!(result.queued_count, 1);
    let result =
        registry.deliver_hint(conversation_id(), false, agent.principal.id.as_bytes(), &typing);
    assert_eq!(result.queued_count, 1);
    assert_eq!(visitor.outbox.depth(), 1);
}

#[test]
fn reader_gets_no_hints_before_the_owner_allows_it() {
    let registry = ReaderRegistry::default();
    let stranger = new_reader(Visitor, 1);
    registry.add_follower(conversation_id(), &stranger, Seq::ZERO).unwrap();
    let typing = codec::build_push_frame(Frame::Typing(v1::TypingPush::default())).encode_to_vec();
    assert_eq!(registry.deliver_hint(conversation_id(), false, &[], &typing).queued_count, 0);
}

#[test]
fn missed_event_is_read_from_history() {
    let (registry, [visitor]) = start_following([Visitor], 2);
    publish_event(&registry, 4, 3, false, None);
    assert_eq!(visitor.outbox.take_signals(), [FollowSignal::CatchUp(conversation_id())]);
    assert!(take_received_seqs(&visitor).is_empty());

    assert_eq!(read_history(&registry, &visitor, 3..=4), Some(HistoryReadStep::UpToDate));
    publish_event(&registry, 5, 4, false, None);
    assert_eq!(take_received_seqs(&visitor), [3, 4, 5]);
}

#[test]
fn slow_reader_falls_behind_with_bounded_outbox() {
    let (registry, [slow]) = start_following([Supervisor], 0);
    let mut seq = 0;
    while slow.outbox.take_signals().is_empty() {
        seq += 1;
        publish_event(&registry, seq, seq - 1, false, None);
    }
    let depth = slow.outbox.depth();
    for later in seq + 1..seq + 1_000 {
        publish_event(&registry, later, later - 1, false, None);
    }
    assert_eq!(slow.outbox.depth(), depth);
    assert_eq!(slow.outbox.close_code(), None);
}

#[test]
fn replaced_agent_stops_following() {
    let (registry, [old_agent, new_agent, supervisor, visitor]) =
        start_following([Agent, Agent, Supervisor, Visitor], 4);
    publish_event(&registry, 5, 4, false, None);
    let assigned = ReadAccessChange::Assigned { agent: agent_id(2), remaining_readers: vec![] };
    publish_event(&registry, 6, 5, false, Some(assigned));
    publish_event(&registry, 7, 6, false, None);
    assert_eq!(take_received_seqs(&old_agent), [5]);
    for r in [&new_agent, &supervisor, &visitor] {
        assert_eq!(take_received_seqs(r), [5, 6, 7]);
    }
    assert!(!registry.is_following(conversation_id(), &old_agent));
    assert!(old_agent.followed_conversations.lock().is_empty());
}

#[test]
fn agent_must_ask_the_owner_once_a_chat_waits_again() {
    let (registry, [agent, supervisor]) = start_following([Agent, Supervisor], 4);
    let phase = v1::ConversationPhase::Waiting.into();
    let state = Some(Box::new(v1::ConversationState { phase, ..Default::default() }));

    registry.deliver_event(&LiveEvent {
        conversation: conversation_id(),
        seq: Seq::new(5),
        previous_public_seq: Seq::new(4),
        is_staff_only: false,
        encoded_event: &encoded_event(5),
        staff_state: &v1::EventPush { state, ..Default::default() }.encode_to_vec(),
        visitor_state: &[],
        access_change: None,
        trace: None,
    });
    publish_event(&registry, 6, 5, false, None);

    assert_eq!((take_received_seqs(&agent), take_received_seqs(&supervisor)), (vec![], vec![5, 6]));
    let step = registry.next_history_step(conversation_id(), &agent);
    assert!(matches!(step, Some(HistoryReadStep::ReadPage { .. })), "{step:?}");
}

#[test]
fn guests_keep_following_after_reassignment() {
    let (registry, [old_agent, guest]) = start_following([Agent, Agent], 4);
    let rights =
        ReadAccessChange::Assigned { agent: agent_id(3), remaining_readers: vec![agent_id(2)] };
    publish_event(&registry, 5, 4, false, Some(rights));
    publish_event(&registry, 6, 5, false, None);
    assert_eq!((take_received_seqs(&old_agent), take_received_seqs(&guest)), (vec![], vec![5, 6]));
}

#[test]
fn dismissed_guest_receives_dismissal_but_no_later_events() {
    let (registry, [dismissed, remaining]) = start_following([Agent, Agent], 4);
    let dismissal = || Some(ReadAccessChange::GuestDismissed(agent_id(1)));
    publish_event(&registry, 5, 4, false, dismissal());
    publish_event(&registry, 6, 5, false, None);
    assert_eq!(
        (take_received_seqs(&dismissed), take_received_seqs(&remaining)),
        (vec![5], vec![5, 6])
    );
    assert!(!registry.is_following(conversation_id(), &dismissed));

    // A reader who is behind still receives the events up to that point.
    let behind = new_reader(Agent, 1);
    follow_live_after(&registry, &behind, 4);
    publish_event(&registry, 8, 7, false, dismissal());
    assert_eq!(read_history(&registry, &behind, 5..=10), Some(HistoryReadStep::AccessEnded));
    assert_eq!(take_received_seqs(&behind), [5, 6, 7, 8]);
}

/// The reader is a guest since event 6. The bus brings the assignment 5 at each possible moment.
#[test]
fn late_assignment_does_not_end_a_newer_subscription() {
    for (cursor, steps_before) in [0, 4].into_iter().flat_map(|c| [(c, 0), (c, 1), (c, 2)]) {
        let (registry, id, guest) =
            (ReaderRegistry::default(), conversation_id(), new_reader(Agent, 1));
        let publish_at = |step| {
            let rights =
                ReadAccessChange::Assigned { agent: agent_id(2), remaining_readers: vec![] };
            if step == steps_before {
                publish_event(&registry, 5, 4, false, Some(rights));
            }
        };

        registry.add_follower(id, &guest, Seq::new(cursor)).unwrap();
        publish_at(0);
        registry.start_delivery_after_attach(id, &guest, Seq::new(cursor), Seq::new(6));
        publish_at(1);
        read_history(&registry, &guest, cursor + 1..=6);
        publish_at(2);
        publish_event(&registry, 7, 6, false, None);

        assert_eq!(take_received_seqs(&guest), Vec::from_iter(cursor + 1..=7), "{steps_before}");
    }
}

#[test]
fn late_assignment_keeps_a_reauthorized_follower() {
    let (registry, [guest, other]) = start_following([Agent, Agent], 4);
    assert!(registry.confirm_access(conversation_id(), &guest, Seq::new(6)));

    let rights = ReadAccessChange::Assigned { agent: agent_id(3), remaining_readers: vec![] };
    publish_event(&registry, 5, 4, false, Some(rights));
    publish_event(&registry, 6, 5, false, None);

    assert_eq!((take_received_seqs(&guest), take_received_seqs(&other)), (vec![5, 6], vec![]));
    assert!(!registry.confirm_access(conversation_id(), &other, Seq::new(6)));
}

#[test]
fn assignment_that_overtakes_the_owners_answer_ends_the_subscription() {
    let (registry, id, agent) =
        (ReaderRegistry::default(), conversation_id(), new_reader(Agent, 1));
    registry.add_follower(id, &agent, Seq::new(4)).unwrap();
    let rights = ReadAccessChange::Assigned { agent: agent_id(2), remaining_readers: vec![] };
    publish_event(&registry, 5, 4, false, Some(rights));

    registry.start_delivery_after_attach(id, &agent, Seq::new(4), Seq::new(4));

    assert_eq!(registry.next_history_step(id, &agent), Some(HistoryReadStep::AccessEnded));
}

#[test]
fn last_visitor_connection_requires_detach() {
    let registry = ReaderRegistry::default();
    let agent = new_reader(Agent, 2);
    let phone = new_reader(Visitor, 1);
    let laptop = new_reader(Visitor, 1);
    for reader in [&agent, &phone, &laptop] {
        follow_live_after(&registry, reader, 0);
    }
    assert!(
        registry.readers_of_conversation(conversation_id())[0].is_visitor(),
        "the visitor attaches before others"
    );
    assert!(!registry.remove_follower(conversation_id(), &phone));
    assert!(registry.attach_lock_if_visitor_absent(conversation_id()).is_none());
    assert!(registry.remove_follower(conversation_id(), &laptop));
    assert!(registry.attach_lock_if_visitor_absent(conversation_id()).is_some());
    assert!(
        registry.attach_lock_if_unfollowed(conversation_id()).is_none(),
        "its agent still follows"
    );
}

#[test]
fn last_follower_requires_detach() {
    let (registry, [a, b]) = start_following([Supervisor, Agent], 0);
    assert!(registry.attach_lock_if_unfollowed(conversation_id()).is_none());
    assert!(registry.remove_reader(&a).is_empty());
    assert_eq!(registry.remove_reader(&b), [conversation_id()]);
    assert!(registry.attach_lock_if_unfollowed(conversation_id()).is_some());
    follow_live_after(&registry, &a, 0);
    registry.remove_unfollowed_conversation(conversation_id());
    assert!(registry.is_following(conversation_id(), &a), "a reader has returned meanwhile");
}

#[test]
fn followed_conversations_per_connection_are_limited() {
    let registry = ReaderRegistry::default();
    let reader = new_reader(Supervisor, 1);
    for n in 1..=MAX_FOLLOWED_CONVERSATIONS as u128 {
        let id = ConversationId::from_uuid(Uuid::from_u128(n));
        registry.add_follower(id, &reader, Seq::ZERO).unwrap();
    }
    let one_more = ConversationId::from_uuid(Uuid::from_u128(99_999));
    assert_eq!(registry.add_follower(one_more, &reader, Seq::ZERO).err(), Some(FollowLimitReached));
}

#[test]
fn notices_reach_all_connections_of_one_agent() {
    let registry = ReaderRegistry::default();
    let phone = new_reader(Agent, 1);
    let laptop = new_reader(Agent, 1);
    let other = new_reader(Agent, 2);
    let profile = AgentProfile { name: "Ana".into(), capacity: 1, ..AgentProfile::default() };
    for r in [&phone, &laptop, &other] {
        registry.agent_connections.add_agent_connection(r, &profile);
    }
    let frame = codec::build_push_frame(Frame::Offer(v1::OfferPush::default())).encode_to_vec();
    let other_site = "other".parse().unwrap();
    let agents = &registry.agent_connections;
    let agent = agent_id(1);
    let notify =
        |site, assigned| agents.notify_local_agent_connections(site, agent, &frame, assigned);
    assert_eq!(notify(&phone.principal.site, Some(conversation_id())).queued_count, 2);
    assert_eq!(laptop.outbox.take_signals(), [FollowSignal::FollowConversation(conversation_id())]);
    assert_eq!(other.outbox.depth(), 0);

    assert_eq!(notify(&other_site, None).queued_count, 0);
    registry.agent_connections.remove_agent_connection(&phone);
    registry.agent_connections.remove_agent_connection(&laptop);
    assert!(!registry.agent_connections.is_agent_connected(&phone.principal.site, agent));
}
