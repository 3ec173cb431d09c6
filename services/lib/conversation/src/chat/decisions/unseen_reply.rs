//! Decides what a reply that its visitor has not seen means for the conversation.
//! `summary/reply_route.rs` explains the rules.

use crate::chat::event::EventBody;
use crate::chat::parts::alarms::VisitorConnection;
use crate::chat::parts::request::Closer;
use crate::chat::state::Conversation;
use crate::chat::values::{DeliveryOutcome, DeliveryResult, ReplyRoute};
use frontdesk_core::ids::Seq;
use frontdesk_core::silence::SilenceTimer;
use frontdesk_core::time::{Millis, Timestamp};

/// A shorter absence may be the way to another page. The workspace warns after the same time.
const MIN_ABSENCE: Millis = Millis::from_secs(15);

fn find_unseen_reply(conversation: &Conversation) -> Option<Seq> {
    conversation.unread_reply_outside_live_chat()?;
    conversation.summary().ticket.unseen_reply
}

/// A chat stays live for some minutes after its visitor has gone, and an agent often resolves it then.
fn has_visitor_left_before_reading(conversation: &Conversation, now: Timestamp) -> bool {
    let connection = conversation.alarms.tracker().visitor_connection;
    let Some(VisitorConnection::Disconnected { since }) = connection else { return false };

    now.since(since) >= MIN_ABSENCE
        && conversation.thread.find_unread_reply().is_some()
        && conversation.readers.correspondents().customer().is_none()
        && conversation.summary().ticket.reply_route == ReplyRoute::Chat
}

/// Ends the request as unreachable instead, if its last reply was not seen.
pub(crate) fn events_for_close_or_unreachable(
    conversation: &Conversation,
    closer: Closer,
    now: Timestamp,
) -> Vec<EventBody> {
    let is_unreachable = matches!(closer, Closer::Staff | Closer::Neglect)
        && (find_unseen_reply(conversation).is_some()
            || has_visitor_left_before_reading(conversation, now));
    let closer = if is_unreachable { Closer::UnseenReply } else { closer };
    conversation.lifecycle.events_for_close(closer)
}

/// Empty unless it is time to give the turn back to the team.
pub(crate) fn events_for_return_of_unseen_reply(
    conversation: &Conversation,
    now: Timestamp,
) -> Vec<EventBody> {
    let Some(seq) = conversation.unread_reply_outside_live_chat() else { return vec![] };
    let Some(returns_at) = conversation.summary().ticket.unseen_reply_returns_at else {
        return vec![];
    };
    let replied_at = conversation.request().last_reply_at().unwrap_or(returns_at);
    let silence = SilenceTimer::UnseenReply.ending_at(returns_at, returns_at.since(replied_at));
    if !silence.has_run_out(conversation.reachability, now) {
        return vec![];
    }

    let result = DeliveryResult { first_seq: seq, seq, outcome: DeliveryOutcome::NotSeen };
    conversation.delivery.events_for_delivery_result(&conversation.lifecycle, result)
}

/// Reading is usually no event. But lists show that this reply is not seen, so they must learn of it.
pub(crate) fn event_for_seen_reply(
    conversation: &Conversation,
    read_seq: Seq,
) -> Option<EventBody> {
    let seq = find_unseen_reply(conversation).filter(|reply| *reply <= read_seq)?;
    let result = DeliveryResult { first_seq: seq, seq, outcome: DeliveryOutcome::Sent };
    Some(EventBody::DeliveryReported(result))
}
