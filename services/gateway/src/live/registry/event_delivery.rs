//! Sends events and hints to those followers of a conversation who may see them.

use super::fan_out::FanOutResult;
use super::read_progress::LiveEventAction;
use super::{FollowingReader, ReaderRegistry};
use crate::live::frames::codec::{SharedEventEncoder, SharedPushEncoder};
use crate::live::frames::outbox::{FollowSignal, FrameDurability, PushOutcome};
use frontdesk_conversation_proto::{ReadAccessChange, disguise_outcome, disguise_report};
use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_core::ids::{AgentId, ConversationId, Seq};
use frontdesk_core::principal::{Audience, Principal, UserRole};
use frontdesk_proto::v1::{self, event::Body};
use prost::Message as _;
use std::cell::RefCell;

/// The scratch buffer shrinks to this size after larger events.
const MAX_KEPT_SCRATCH_BYTES: usize = 128 * 1024;

thread_local! {
    /// The buffer in which events are encoded.
    static EVENT_ENCODE_BUFFER: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

/// A durable event that came over the bus.
pub(crate) struct LiveEvent<'a> {
    pub(crate) conversation: ConversationId,
    pub(crate) seq: Seq,
    pub(crate) previous_public_seq: Seq,
    pub(crate) is_staff_only: bool,
    pub(crate) encoded_event: &'a [u8],
    /// The encoded states that go with the event. Each may be empty.
    pub(crate) staff_state: &'a [u8],
    pub(crate) visitor_state: &'a [u8],
    pub(crate) access_change: Option<ReadAccessChange>,
    /// Set when the event's trace is recorded.
    pub(crate) trace: Option<TraceContext>,
}

impl ReaderRegistry {
    /// Sends a durable event to all followers who may see it.
    pub(crate) fn deliver_event(&self, live_event: &LiveEvent<'_>) -> FanOutResult {
        let mut result = FanOutResult::default();
        let mut conversations = self.lock_conversation_map(live_event.conversation);
        let Some(topic) = conversations.get_mut(&live_event.conversation) else {
            return result;
        };

        let public_head =
            if live_event.is_staff_only { live_event.previous_public_seq } else { live_event.seq };
        topic.known_heads = (live_event.seq, public_head);

        let disguised = if live_event.is_staff_only {
            disguise_report(live_event.encoded_event)
        } else {
            disguise_outcome(live_event.encoded_event)
        };
        EVENT_ENCODE_BUFFER.with_borrow_mut(|scratch| {
            let mut shared = SharedEventEncoder::new(live_event.encoded_event, scratch);
            topic.followers.retain_mut(|s| {
                let access_end = if s.progress.was_authorized_after(live_event.seq) {
                    None
                } else {
                    first_forbidden_seq(&s.reader.principal, live_event)
                };
                let has_ended = |s: &mut FollowingReader, at: Seq| {
                    access_end == Some(at) && s.progress.end_access_before(at)
                };
                let keeps_following = !has_ended(s, live_event.seq) && {
                    match disguised.as_deref() {
                        Some(copy) if gets_disguise(&s.reader.principal, live_event) => {
                            let mut frames = Vec::new();
                            let mut encoder = SharedEventEncoder::new(copy, &mut frames);
                            deliver_to_follower(s, live_event, &mut encoder, &mut result);
                        }
                        _ => deliver_to_follower(s, live_event, &mut shared, &mut result),
                    }
                    !has_ended(s, live_event.seq.next())
                };
                if !keeps_following {
                    s.reader
                        .followed_conversations
                        .lock()
                        .retain(|f| *f != live_event.conversation);
                }
                keeps_following
            });
            scratch.shrink_to(MAX_KEPT_SCRATCH_BYTES);
        });
        result.lost_last_follower = topic.followers.is_empty();
        result
    }

    /// Sends a hint to all followers who may see it and have room.
    pub(crate) fn deliver_hint(
        &self,
        id: ConversationId,
        is_staff_only: bool,
        excluded_person: &[u8],
        frame: &[u8],
    ) -> FanOutResult {
        let mut result = FanOutResult::default();
        let conversations = self.lock_conversation_map(id);
        let Some(topic) = conversations.get(&id) else {
            return result;
        };

        let mut shared = SharedPushEncoder::new(frame);
        for reader in
            topic.followers.iter().filter(|s| s.progress.is_authorized()).map(|s| &s.reader)
        {
            let is_hidden = is_staff_only && reader.audience() == Audience::Public;
            if is_hidden || reader.principal.id.as_bytes() == excluded_person {
                continue;
            }
            match shared.get_or_encode_push(reader.outbox.format()) {
                Some(encoded_frame) => {
                    match reader.outbox.push_frame(encoded_frame, FrameDurability::Hint) {
                        PushOutcome::Queued => result.queued_count += 1,
                        PushOutcome::Dropped => result.dropped_count += 1,
                        PushOutcome::Closed => {}
                    }
                }
                None => result.is_undecodable = true,
            }
        }
        result
    }
}

/// An outcome is disguised for the visitor, and a report for all who do not supervise.
fn gets_disguise(reader: &Principal, event: &LiveEvent<'_>) -> bool {
    if event.is_staff_only {
        !reader.role.may_supervise()
    } else {
        reader.role == UserRole::Visitor
    }
}

fn deliver_to_follower<'a>(
    follower: &mut FollowingReader,
    event: &LiveEvent<'a>,
    shared: &mut SharedEventEncoder<'a>,
    result: &mut FanOutResult,
) {
    let (previous_seq, state) = match follower.reader.audience() {
        Audience::Public if event.is_staff_only => return,
        Audience::Public => (event.previous_public_seq, event.visitor_state),
        Audience::Internal => (Seq::new(event.seq.get().saturating_sub(1)), event.staff_state),
    };

    let outbox = &follower.reader.outbox;
    let may_send = outbox.has_room() && !needs_access_check(&follower.reader.principal, event);
    match follower.progress.decide_live_event_action(event.seq, previous_seq, may_send) {
        LiveEventAction::Send => {
            match shared.get_or_encode_event(outbox.format(), previous_seq.get(), state) {
                Some(encoded_frame) => {
                    if let Some(trace) = event.trace {
                        follower.reader.trace_next_delivery(trace);
                    }
                    outbox.push_frame(encoded_frame, FrameDurability::Durable);
                    result.queued_count += 1;
                }
                None => result.is_undecodable = true,
            }
        }
        LiveEventAction::StartCatchUp => {
            outbox.signal_connection_task(FollowSignal::CatchUp(event.conversation))
        }
        LiveEventAction::Ignore => {}
    }
}

/// Whether the event may have ended this reader's access, without saying so. The reader then reads
/// it from the conversation's owner, which ends the subscription with an error if it has.
fn needs_access_check(reader: &Principal, event: &LiveEvent<'_>) -> bool {
    if reader.role == UserRole::RestrictedAgent {
        let is_message = |event: v1::Event| matches!(event.body, Some(Body::Message(_)));
        return !v1::Event::decode(event.encoded_event).is_ok_and(is_message);
    }

    // Any agent may read a conversation that is not live, but only its participants may read on
    // once it waits in a queue. A limited agent may also lose it when it moves to another queue. The
    // state comes with the first event of the commit.
    let is_hidden_queue = |queue: &str| {
        reader.queues.as_list().is_some_and(|own| own.iter().all(|one| one.as_str() != queue))
    };
    let may_be_lost = |push: v1::EventPush| {
        push.state.is_some_and(|state| {
            state.phase() == v1::ConversationPhase::Waiting || is_hidden_queue(&state.queue)
        })
    };
    reader.role.reads_like_agent()
        && v1::EventPush::decode(event.staff_state).is_ok_and(may_be_lost)
}

/// The first event that this reader may not see, if the event ends their access. An agent who
/// is removed still sees the removal.
fn first_forbidden_seq(principal: &Principal, event: &LiveEvent<'_>) -> Option<Seq> {
    let is_same_agent =
        |agent: &AgentId| principal.role.reads_like_agent() && agent.as_uuid() == principal.id;
    match &event.access_change {
        Some(ReadAccessChange::Assigned { agent, remaining_readers: readers }) => {
            let keeps_access = !principal.role.reads_like_agent()
                || is_same_agent(agent)
                || readers.iter().any(is_same_agent);
            (!keeps_access).then_some(event.seq)
        }
        Some(ReadAccessChange::GuestDismissed(agent)) => {
            is_same_agent(agent).then(|| event.seq.next())
        }
        Some(ReadAccessChange::CustomerIdentified(customer)) => {
            let is_other_visitor =
                principal.role == UserRole::Visitor && !principal.is_visitor_with_id(*customer);
            is_other_visitor.then_some(event.seq)
        }
        None => None,
    }
}
