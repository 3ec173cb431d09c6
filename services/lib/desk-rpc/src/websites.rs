//! The courier fetches and parses web pages for the desk, which never calls the outside.

use frontdesk_conversation_rpc::api::courier::any_courier_route;
use frontdesk_rpc::calls::ToCluster;
use frontdesk_rpc::role_calls;

use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::knowledge::websites::{WebFailure, WebResource, WebResourceKind};
use std::time::Duration;

/// Covers a slow server, and the wait for the parser.
pub const WEB_FETCH_DEADLINE: Duration = Duration::from_secs(60);

role_calls! {
    "frontdesk.internal.v1.Websites", ToCluster;
    pub trait Websites {
        async fn fetch_web_resource(
            &site: SiteId,
            url: String,
            kind: WebResourceKind,
        ) -> Result<WebResource, WebFailure> => any_courier_route().with_deadline(WEB_FETCH_DEADLINE);
    }
}
