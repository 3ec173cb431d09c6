//! The figures of reports. They are computed only from the events of conversations, so they can be
//! computed again at any time. `services/docs/guides/reports.md` defines each figure, and only
//! `definitions` computes it.
//!
//! An *episode* begins when a conversation starts or its customer reopens it, and ends when it is
//! resolved. It continues if the staff reopen it, or if a visitor who was turned away leaves an
//! address. All its figures count for the time at which it began.
//!
//! Events make a `ConversationRecord`. Each of its episodes makes a *share*: what it adds to the
//! figures. A `StatisticsTable` adds up shares, and the stored sums of periods.

mod agent_presence;
mod cells;
mod definitions;
mod periods;
mod record;
mod record_builder;
mod review_cells;
mod row;
mod table;
#[cfg(test)]
mod tests;

pub(crate) use agent_presence::merge_close_ranges;
pub use agent_presence::{ABSENT_AFTER, AgentActivity, AgentConcurrency};
pub use definitions::{CountStatistic, DurationStatistic, compute_shares};
pub use periods::{SUM_SPANS, SumPeriod, SumSource, grouping_code, plan_reads, stored_groupings};
pub use record::{
    AssignmentPeriod, ConversationRecord, Episode, EpisodeEnd, EpisodeStart,
    MAX_FIRST_MESSAGE_BYTES, RecordedOffer, RecordedOfferOutcome, RepeatedWait, RoutingFacts,
    StaffAnswer,
};
pub use record_builder::RecordBuilder;
pub use review_cells::{list_replying_agents, write_review_cell};
pub use row::{DurationDistribution, HandlingTimeByConcurrency, StatisticsRow};
pub use table::{Dimension, RowKey, StatisticsTable, UnknownDimensionError};
