//! Statistics of a support centre. They are computed only from the events of conversations, so
//! they can be computed again at any time.
//!
//! An *episode* begins when a conversation starts, is reopened, or waits again because its
//! visitor left contact details. It ends when the conversation resolves. A value that needs an end
//! does not include open episodes. Durations are measured by the clock or by the opening hours of
//! the queue.
//!
//! | name | definition |
//! |---|---|
//! | `arrivals` | episodes that began |
//! | `served` | arrivals that were assigned to an agent |
//! | `abandoned` | arrivals whose visitor ended them, or was lost, before they had an agent |
//! | `unserved` | arrivals that their queue ended (out of hours, full, too long) |
//! | `wait` | from the beginning to the first assignment, for `served` |
//! | `abandoned_after` | from the beginning to the end, for `abandoned` |
//! | `in_target` | arrivals that were served within the queue's `answer_within` |
//! | `counted_for_target` | arrivals that count for the service level, see below |
//! | `first_response` | from the beginning to the staff's first message |
//! | `response` | from the visitor's first unanswered message to the staff's next message |
//! | `handling` | how long an agent had a conversation, for each agent |
//! | `resolution` | from the beginning to the end, for `served` |
//! | `resolved` | served episodes that ended and were not reopened since |
//! | `transfers` | transfers by agents |
//! | `agents_lost` | times that an agent was lost during a conversation |
//! | `requeued` | times that a conversation had to wait again or in another queue, for any reason |
//! | `repeated_wait` | from a transfer, or the loss of an agent, to the next agent |
//! | `offers`, `declined`, `missed` | offers to agents; refused ones; unanswered ones |
//! | `visitor_messages`, `staff_messages` | messages of either side, without notes |
//! | `rated`, `rating` | the number of ratings, and their mean |
//! | `nps_answers`, `promoters`, `detractors` | answers from 0 to 10; those of 9 or 10; those up to 6 |
//! | `nps` | the percentage of promoters minus that of detractors, from -100 to 100 |
//! | `concurrency` | handling time divided by the time with at least one conversation |
//! | `handling_by_concurrency` | handling time by the number of conversations that the agent had at once |
//! | `occupancy` | share of the agents' slots that conversations took, without wrap-up |
//! | `bot_only` | episodes that only bots had |
//!
//! `counted_for_target` contains served episodes, episodes that were abandoned after the target,
//! and episodes that ended because the queue was full or the wait too long. The service level is
//! `in_target` divided by `counted_for_target`. `handling_by_concurrency` counts conversations of
//! all queues, on average over the time, rounded.
//!
//! An episode that the staff ended before it had an agent counts only for `arrivals`.
//!
//! A wait counts for the queue in which the episode began, and for the agent who got the
//! conversation. The work of an agent counts for the queue in which it was done.
//!
//! Bots do not count as agents. A bot's message is not a response, and a conversation that only a
//! bot had is neither served nor handled. After a transfer by a bot, the wait for a person begins
//! with that transfer. The current configuration decides which agents are bots, how many slots an
//! agent has, and which target a queue has.
//!
//! The journal does not record when agents are present. `agent_presence` estimates it from their
//! actions.
//! Occupancy exists only by agent and queue, because time without conversations belongs to no
//! hour, tag or language of an episode.

mod agent_presence;
#[cfg(test)]
mod breakdown_tests;
mod definitions;
mod record;
mod record_builder;
mod table;
#[cfg(test)]
mod tests;

pub use agent_presence::{ABSENT_AFTER, AgentActivity, AgentConcurrency, TimeRange};
pub use definitions::{CountStatistic, DurationStatistic, StatisticsConfig};
pub use record::{
    AssignmentPeriod, ConversationRecord, Episode, EpisodeEnd, MAX_FIRST_MESSAGE_BYTES,
    RecordedOffer, RecordedOfferOutcome, RepeatedWait, RoutingFacts, StaffAnswer,
};
pub use record_builder::RecordBuilder;
pub use table::{
    Dimension, DurationDistribution, HandlingTimeByConcurrency, RowKey, StatisticsGrouping,
    StatisticsRow, StatisticsTable, UnknownDimensionError,
};
