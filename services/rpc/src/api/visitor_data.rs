//! Finding and erasing the stored data of a visitor.

use super::desk::any_desk_route;
use crate::calls::role_calls;
use crate::remote::RemoteDesk;
use frontdesk_core::audit::AuditAuthor;
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_proto::v1;
use std::collections::BTreeMap;
use std::time::Duration;

/// Searching for an address reads all conversations of the site.
const FIND_VISITOR_DEADLINE: Duration = Duration::from_secs(600);
/// Erasing 20,000 conversations at 10 ms each, after the search.
const ERASE_VISITOR_DEADLINE: Duration = Duration::from_secs(1_800);

role_calls! {
    "frontdesk.internal.v1.VisitorData", RemoteDesk;
    pub trait VisitorData {
        /// Finds conversations by a visitor id or an e-mail address. Several visitors may have the
        /// same address. `NotFound` if nothing is stored. The summaries have no attributes.
        async fn find_visitor_conversations(
            &site: SiteId,
            &visitor: str,
        ) -> BTreeMap<VisitorId, Vec<ConversationSummary>>
            => any_desk_route().with_deadline(FIND_VISITOR_DEADLINE);

        /// Erases a visitor's conversations and files, after writing `by` to the audit log. Without
        /// `by` it only counts them. Repeating it is harmless.
        async fn erase_visitor_data(
            &site: SiteId,
            &visitor: str,
            by: Option<AuditAuthor>,
        ) -> v1::EraseVisitorResponse => any_desk_route().with_deadline(ERASE_VISITOR_DEADLINE);
    }
}
