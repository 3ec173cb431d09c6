//! The RPC by which a feature of the desk alerts an agent's devices.

use frontdesk_conversation_rpc::api::courier::any_courier_route;
use frontdesk_rpc::calls::ToCluster;
use frontdesk_rpc::role_calls;

use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_desk_core::team::push::PushSubscription;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// A push service has 10 s for its answer, and gets a second attempt.
const PUSH_DEADLINE: Duration = Duration::from_secs(30);

/// A push notification about something other than a conversation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct StaffAlert {
    /// A UUID. A device that was off gets only the newest alert of a topic.
    pub topic: String,
    /// Selects the title, which the workspace translates.
    pub occasion: String,
    /// The page of the workspace that a click opens.
    pub href: String,
    /// Completes the title.
    pub name: String,
}

role_calls! {
    "frontdesk.internal.v1.StaffPushes", ToCluster;
    pub trait StaffPushes {
        async fn push_staff_alert(&site: SiteId, agent: AgentId, alert: StaffAlert) -> ()
            => any_courier_route().with_deadline(PUSH_DEADLINE);

        /// Returns the reason if the push service has not accepted it.
        async fn send_test_push(&site: SiteId, device: PushSubscription) -> Option<String>
            => any_courier_route().with_deadline(PUSH_DEADLINE);
    }
}
