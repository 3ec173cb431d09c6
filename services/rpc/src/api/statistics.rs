//! Statistics of a site. The desk computes them from the records of its conversations.

use super::ConversationPageStart;
use super::desk::any_desk_route;
use crate::calls::role_calls;
use crate::remote::RemoteDesk;
use frontdesk_core::ids::{QueueId, SiteId};
use frontdesk_core::rules::counts::RuleCount;
use frontdesk_proto::v1;
use serde::{Deserialize, Serialize};
use std::collections::HashMap;
use std::time::Duration;

/// Today's counts of one queue.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueueDayCounts {
    pub arrivals: u32,
    /// Conversations that an agent accepted.
    pub served: u32,
    /// Conversations whose visitor left before an agent accepted.
    pub abandoned: u32,
    /// Conversations counted in `service_level_total` that were served in time.
    pub served_in_time: u32,
    /// Conversations that count towards the service level.
    pub service_level_total: u32,
}

impl QueueDayCounts {
    /// The share of conversations served in time; `None` if none count yet.
    pub fn service_level(self) -> Option<f64> {
        (self.service_level_total > 0)
            .then(|| f64::from(self.served_in_time) / f64::from(self.service_level_total))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RecordedConversationsPage {
    pub page: v1::RecordedArrivalsPage,
    /// `None` after the last page.
    pub next_page: Option<ConversationPageStart>,
}

/// The first call of a day may read as many conversations as a report.
const TODAY_COUNTS_DEADLINE: Duration = Duration::from_secs(600);
const ARRIVALS_DEADLINE: Duration = Duration::from_secs(20);

role_calls! {
    "frontdesk.internal.v1.Statistics", RemoteDesk;
    pub trait Statistics {
        /// Today's counts of each queue, at most some seconds old.
        async fn read_today_queue_counts(&site: SiteId) -> HashMap<QueueId, QueueDayCounts>
            => any_desk_route().with_deadline(TODAY_COUNTS_DEADLINE);

        /// Adds to today's counts. Repeating the call counts twice.
        async fn add_rule_counts(&site: SiteId, counts: Vec<RuleCount>) -> () => any_desk_route();

        /// A page of recorded conversations, starting at `from`; `None` selects the first page. A
        /// conversation that changes in the meantime may appear twice.
        async fn list_recorded_conversations(
            &site: SiteId,
            &request: v1::ListRecordedArrivalsRequest,
            from: Option<ConversationPageStart>,
        ) -> RecordedConversationsPage => any_desk_route().with_deadline(ARRIVALS_DEADLINE);
    }
}
