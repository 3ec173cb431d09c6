//! The RPC by which the desk lets the courier play a test of the assistant.

use frontdesk_conversation_rpc::api::courier::any_courier_route;
use frontdesk_rpc::calls::ToCluster;
use frontdesk_rpc::role_calls;

use frontdesk_desk_core::knowledge::assistant_trial::{TrialReply, TrialScript};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use std::sync::Arc;
use std::time::Duration;

/// A little less than the gateway waits for `TryAssistant`.
const TRIAL_DEADLINE: Duration = Duration::from_secs(115);

role_calls! {
    "frontdesk.internal.v1.AssistantTrials", ToCluster;
    pub trait AssistantTrials {
        /// Returns one reply for each message. `site` may have settings that are not saved.
        async fn play_trial(site: Arc<SiteConfig>, script: TrialScript) -> Vec<TrialReply>
            => any_courier_route().with_deadline(TRIAL_DEADLINE);
    }
}
