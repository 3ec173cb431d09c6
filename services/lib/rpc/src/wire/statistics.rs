//! Maps the messages of `statistics.proto`.

use super::{wire_enum, wire_oneof, wire_struct, wire_tuple};
use frontdesk_core::ids::{AgentId, QueueId};
use frontdesk_core::statistics::{
    AssignmentPeriod, ConversationRecord, Episode, EpisodeEnd, EpisodeStart, RecordedOffer,
    RecordedOfferOutcome, RepeatedWait, RoutingFacts, StaffAnswer,
};
use frontdesk_core::time::Timestamp;

wire_struct!(ConversationRecord { conversation, language, tags, episodes, channel, routing_facts });
wire_struct!(Episode {
    began_at,
    queue,
    first_assigned,
    first_response,
    ended,
    assignments,
    repeated_waits,
    answers,
    offers,
    transfers,
    agent_losses,
    forced_releases,
    visitor_messages,
    staff_messages,
    rating,
    nps,
    agent_at_survey,
    requeues,
    snoozes,
    start,
    inbox_since,
    first_person,
    last_person,
    bots,
    is_with_bot,
    assistant_step,
    left_bots_at,
    is_answered_in_time,
    has_met_targets
});
wire_tuple!((Timestamp, AgentId) = AgentMoment { at, agent });
wire_tuple!((Timestamp, EpisodeEnd) = EpisodeEnding { at, reason });
wire_oneof!(EpisodeEnd in episode_end { ByVisitor, ByStaff, Unserved(value), VisitorLost });
wire_struct!(AssignmentPeriod { agent, queue, from, to });
wire_struct!(RepeatedWait { queue, from, assigned });
wire_struct!(StaffAnswer { agent, question_at, at });
wire_struct!(RecordedOffer { agent, queue, at, outcome });
wire_enum!(RecordedOfferOutcome { Accepted, Declined, Missed, Withdrawn });
wire_tuple!((Timestamp, AgentId, QueueId) = AgentDeparture { at, agent, queue });
wire_tuple!((AgentId, u32) = AgentMessageCount { agent, messages });
wire_tuple!((Timestamp, QueueId) = Requeue { at, queue });
wire_tuple!((Timestamp, Timestamp) = SnoozePeriod { from, to });
wire_enum!(EpisodeStart { Live, InInbox, WrittenFirst });
wire_struct!(RoutingFacts { page, attributes, first_message });
