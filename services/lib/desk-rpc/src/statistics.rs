//! Statistics of a site.

use super::desk::any_desk_route;
use crate::desk::ToDesk;
use frontdesk_rpc::role_calls;

use frontdesk_conversation::automation::rules::counts::RuleCount;
use frontdesk_core::ids::{QueueId, SiteId};
use frontdesk_core::time::Millis;
use serde::{Deserialize, Serialize};
use std::collections::HashMap;
use std::time::Duration;

/// Today's figures of one queue, as in reports.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct QueueDayCounts {
    pub new: u32,
    pub replied: u32,
    pub missed: u32,
    pub answered_in_time: Option<f64>,
}

const READ_DEADLINE: Duration = Duration::from_secs(20);

role_calls! {
    "frontdesk.internal.v1.Statistics", ToDesk;
    pub trait Statistics {
        /// Today's counts of each queue, at most some seconds old.
        async fn read_today_queue_counts(&site: SiteId) -> HashMap<QueueId, QueueDayCounts>
            => any_desk_route().with_deadline(READ_DEADLINE);

        /// The median first response of last week's live chats, for each queue that had enough.
        async fn read_usual_reply_times(&site: SiteId) -> HashMap<QueueId, Millis>
            => any_desk_route();

        /// Adds to today's counts. Repeating the call counts twice.
        async fn add_rule_counts(&site: SiteId, counts: Vec<RuleCount>) -> () => any_desk_route();
    }
}
