//! Searches in the courier's index. An answer contains only what `reader` may read.

use frontdesk_conversation_rpc::api::courier::courier_owner_route;
use frontdesk_core::ids::{ConversationId, SiteId, VisitorId};
use frontdesk_core::principal::Principal;
use frontdesk_desk_core::conversations::search::{
    IndexMatch, IndexPosition, IndexQuery, SearchFilter,
};
use frontdesk_presence_core::NodeRole;
use frontdesk_proto::v1;
use frontdesk_rpc::calls::{CallRoute, CallTarget, ToCluster};
use frontdesk_rpc::role_calls;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The index takes a fraction of a second. Then up to 100 conversations are read.
pub const SEARCH_DEADLINE: Duration = Duration::from_secs(10);
/// The caller can read the journal instead, so it must not wait long for a courier that is down.
const ADDRESS_LOOKUP_DEADLINE: Duration = Duration::from_secs(2);
/// A search or a report goes on without a courier that is down.
const UNSAVED_WORK_DEADLINE: Duration = Duration::from_secs(1);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct SearchPageRequest {
    pub limit: u32,
    /// The number in the previous page's `next_page_token`.
    pub after: Option<IndexPosition>,
}

fn search_route(site: &SiteId) -> CallRoute {
    courier_owner_route(site).with_deadline(SEARCH_DEADLINE)
}

fn unsaved_work_route() -> CallRoute {
    CallRoute::from_target(CallTarget::EveryNode(NodeRole::Courier))
        .with_deadline(UNSAVED_WORK_DEADLINE)
}

role_calls! {
    "frontdesk.internal.v1.Search", ToCluster;
    pub trait Search {
        async fn search_conversations(
            &reader: Principal,
            filter: SearchFilter,
            page: SearchPageRequest,
        ) -> v1::SearchConversationsResponse => search_route(&reader.site);

        /// Finds the running chats whose latest words are not in the index yet. The queries belong to one
        /// site, and a match meets any of them. Each courier names its newest `limit`.
        async fn find_unsaved_matches(queries: Vec<IndexQuery>, limit: u32) -> Vec<IndexMatch>
            => unsaved_work_route();

        /// Adds the latest messages of running chats to the reports. Each courier answers with the number
        /// of those chats.
        async fn save_report_figures(&site: SiteId) -> Vec<u32> => unsaved_work_route();

        /// Includes every conversation with an address of these owners, even if the index is behind, and
        /// may include others. `None` if the index is too far behind for that, or there are too many.
        async fn list_candidates_with_address(&site: SiteId, owners: Vec<VisitorId>) -> Option<Vec<ConversationId>>
            => courier_owner_route(site).with_deadline(ADDRESS_LOOKUP_DEADLINE);

        /// Computes the search index, the lists and the sums of reports again, in the background.
        async fn rebuild_indexes(&site: SiteId) -> () => search_route(site);
    }
}
