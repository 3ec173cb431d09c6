//! The role `assistant`: it matches questions with articles, and calls models.

pub mod trials;

use bytes::Bytes;
use frontdesk_core::ids::SiteId;
use frontdesk_core::rejection;
use frontdesk_desk_core::knowledge::article_matcher::{ArticleMatch, FoundSections};
use frontdesk_desk_core::knowledge::assistant::MessageReading;
use frontdesk_desk_core::knowledge::models::{
    BuiltInModelStatus, ChatAnswer, ChatPrompt, ModelAccess, ModelJob,
};
use frontdesk_desk_core::knowledge::sorted_questions::Accuracy;
use frontdesk_presence_core::NodeRole;
use frontdesk_rpc::calls::{CallRoute, CallTarget, JsonCallSender, RpcMethod, ToCluster};
use frontdesk_rpc::{ApiError, role_calls};
use serde::de::DeserializeOwned;
use std::time::Duration;

fn any_assistant_route() -> CallRoute {
    CallRoute::from_target(CallTarget::AnyNode(NodeRole::Assistant))
        .with_deadline(Duration::from_secs(60))
}

role_calls! {
    "frontdesk.internal.v1.Assistant", ToCluster;
    pub trait Assistant {
        /// `Conflict` if the site's model gives no usable answer.
        async fn ask_chat_model(&site: SiteId, prompt: ChatPrompt) -> ChatAnswer
            => any_assistant_route();

        async fn test_model(&site: SiteId, job: ModelJob) -> () => any_assistant_route();

        /// `Conflict` if the provider gives no list.
        async fn list_provider_models(&site: SiteId, provider: ModelAccess) -> Vec<String>
            => any_assistant_route();

        /// The state in the process that answers.
        async fn read_built_in_model() -> BuiltInModelStatus => any_assistant_route();

        /// Begins to load or free the model, as the sites' settings say.
        async fn check_built_in_model() -> () => any_assistant_route();

        /// Up to three published public articles for each question, the best first.
        async fn match_questions(&site: SiteId, questions: Vec<String>) -> Vec<Vec<ArticleMatch>>
            => any_assistant_route();

        /// The answer of `match_questions`, and the threshold of `measure_accuracy`. A customer
        /// waits for it, so the previous threshold counts while a new one is being measured.
        async fn match_with_threshold(
            &site: SiteId,
            questions: Vec<String>,
            wanted_percent: u8,
        ) -> (Vec<Vec<ArticleMatch>>, Option<ArticleMatch>) => any_assistant_route();

        /// The best sections of ten public articles, and up to two articles for staff.
        async fn find_sections(&site: SiteId, question: String, language_tag: String) -> FoundSections
            => any_assistant_route();

        /// The matches for a search box. They include articles for staff.
        async fn search_sections(&site: SiteId, query: String) -> Vec<ArticleMatch>
            => any_assistant_route();

        /// Takes seconds after a change of the examples, and goes on if the caller gives up.
        async fn measure_accuracy(&site: SiteId, wanted_percent: u8) -> Accuracy
            => any_assistant_route();

        /// Finds the built-in class of a message, which is the same on all sites.
        async fn classify_message(text: String) -> MessageReading => any_assistant_route();

        /// The place of the action that a message asks for, given the examples of each action. They
        /// come with the call, because a trial may have settings that are not saved.
        async fn match_wish(&site: SiteId, message: String, examples: Vec<Vec<String>>) -> Option<usize>
            => any_assistant_route();

        /// Questions with like wording get the same number.
        async fn group_questions(questions: Vec<String>) -> Vec<u32> => any_assistant_route();

        /// Matches each question as if it were no example. This takes seconds of CPU time.
        async fn match_held_out_questions(
            &site: SiteId,
            questions: Vec<String>,
        ) -> Vec<Vec<ArticleMatch>> => any_assistant_route();
    }
}

/// Stands in for an assistant that the operator has switched off. It rejects every call at once,
/// because a customer would otherwise wait while the call looks for an `assistant` process.
pub struct AbsentAssistant;

impl JsonCallSender<ToCluster> for AbsentAssistant {
    async fn send_json_call<T: DeserializeOwned>(
        &self,
        _: CallRoute,
        _: RpcMethod,
        _: Bytes,
    ) -> Result<T, ApiError> {
        Err(ApiError::InvalidState(rejection::ASSISTANT_OFF.into()))
    }
}
