//! The figures of reports. They are computed only from the events of conversations, so they can be
//! computed again at any time. `services/docs/guides/reports.md` defines each figure, and only
//! `figure_counter` computes it.
//!
//! Each figure counts at the time of its event. The figures of one conversation in one quarter of
//! an hour are a *share*. A `StatisticsTable` adds up shares, and the stored sums of periods.

mod agent_presence;
mod cells;
mod definitions;
mod dimension;
mod figure_counter;
mod ledger;
mod periods;
mod review_cells;
mod row;
mod table;
mod tag_renames;
#[cfg(test)]
mod tests;

pub use agent_presence::{ABSENT_AFTER, AgentActivity, AgentConcurrency};
pub use definitions::{CountStatistic, DurationStatistic};
pub use dimension::{Dimension, UnknownDimensionError};
pub use figure_counter::{FigureCounter, replying_person};
pub use ledger::{CountedShare, SHARE_SPAN, ShareStarts};
pub use periods::{SUM_SPANS, SumPeriod, SumSource, grouping_code, plan_reads, stored_groupings};
pub use review_cells::{list_replying_agents, write_review_cell};
pub use row::{DurationDistribution, HandlingTimeByConcurrency, StatisticsRow};
pub use table::{RowKey, StatisticsTable, merge_cells};
pub use tag_renames::{TagRename, apply_tag_renames};

pub(crate) use agent_presence::merge_close_ranges;
