//! After a courier has written rows of the lists, it sends them to the gateways, and may wake the
//! courier that assigns the site's inbox. The gateway's `live/lists` explains the first.

use crate::desk_api::ListEntry;
use frontdesk_conversation_rpc::api::courier::courier_owner_route;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::conversations::inbox::ListChanges;
use frontdesk_rpc::calls::ToCluster;
use frontdesk_rpc::role_calls;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// Long enough for the commit of a row and for the next round of a gateway.
const MAX_ENTRY_AGE: Millis = Millis::from_secs(1);
/// The site's next rows wait for this call.
const NOTICE_DEADLINE: Duration = Duration::from_secs(1);

/// One commit of rows. A gateway that cannot decode it reads the same rows from the desk.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct WrittenRows {
    /// The site's clock before the commit, which is where the previous commit has ended.
    pub changed_after: i64,
    pub changes: ListChanges,
    /// The content of some of the rows.
    pub entries: Vec<WrittenEntry>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct WrittenEntry {
    /// The content belongs only to the version of the row that has this time.
    pub changed_at: i64,
    pub last_event_at: Timestamp,
    pub entry: ListEntry,
}

/// Whether a list may show a summary without loading it again. It was current at its last event, so
/// however late a courier is, a recent one cannot have been erased or forbidden for long.
pub fn is_recent_summary(last_event_at: Timestamp, now: Timestamp) -> bool {
    now.since(last_event_at) <= MAX_ENTRY_AGE
}

role_calls! {
    "frontdesk.internal.v1.InboxNotices", ToCluster;
    pub trait InboxNotices {
        /// A conversation has entered the site's inbox, has changed there, or has left it.
        async fn notice_inbox_rows(&site: SiteId) -> ()
            => courier_owner_route(site).with_deadline(NOTICE_DEADLINE);
    }
}
