//! Maps the messages of `statistics.proto`.

use frontdesk_conversation::conversation_record::{
    AssignmentPeriod, ConversationRecord, Episode, EpisodeEnd, EpisodeStart, RecordedOffer,
    RecordedOfferOutcome, RoutingFacts,
};
use frontdesk_core::ids::AgentId;
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::wire::{wire_enum, wire_oneof, wire_struct, wire_tuple};

wire_struct!(ConversationRecord { conversation, language, episodes, channel, routing_facts });
wire_struct!(Episode {
    began_at,
    queue,
    first_assigned,
    ended,
    assignments,
    offers,
    start,
    live_end
});
wire_tuple!((Timestamp, AgentId) = AgentMoment { at, agent });
wire_tuple!((Timestamp, EpisodeEnd) = EpisodeEnding { at, reason });
wire_oneof!(EpisodeEnd in episode_end { ByVisitor, ByStaff, Unserved(value), VisitorLost });
wire_struct!(AssignmentPeriod { agent, queue, from, to });
wire_struct!(RecordedOffer { agent, queue, at, outcome });
wire_enum!(RecordedOfferOutcome { Accepted, Declined, Missed, Withdrawn });
wire_enum!(EpisodeStart { Live, InInbox });
wire_struct!(RoutingFacts { page, attributes, first_message });
