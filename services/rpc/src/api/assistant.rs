//! The role `assistant`: it matches questions with articles, and calls models.

use crate::calls::{CallRoute, CallTarget, role_calls};
use crate::cluster::ClusterClient;
use frontdesk_core::ids::SiteId;
use frontdesk_core::matcher::ArticleMatch;
use frontdesk_core::presence::NodeRole;
use std::time::Duration;

fn any_assistant_route() -> CallRoute {
    CallRoute::from_target(CallTarget::AnyNode(NodeRole::Assistant))
        .with_deadline(Duration::from_secs(60))
}

role_calls! {
    "frontdesk.internal.v1.Assistant", ClusterClient;
    pub trait Assistant {
        /// Up to three published public articles for each question, the best first.
        async fn match_questions(&site: SiteId, questions: Vec<String>) -> Vec<Vec<ArticleMatch>>
            => any_assistant_route();

        /// Matches each question as if it were no example. This takes seconds of CPU time.
        async fn match_held_out_questions(
            &site: SiteId,
            questions: Vec<String>,
        ) -> Vec<Vec<ArticleMatch>> => any_assistant_route();
    }
}

/// For tests without an assistant. Every call answers `Unimplemented`.
pub struct AbsentAssistant;

impl Assistant for AbsentAssistant {}
