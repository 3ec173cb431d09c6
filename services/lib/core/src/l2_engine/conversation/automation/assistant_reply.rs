//! The replies that the assistant proposes to a conversation, and the activities that record them.

use crate::ids::ArticleId;
use crate::messages::escape_markdown;
use serde::{Deserialize, Serialize};

/// The kinds of the activities by which the assistant tells reports what happened.
pub const ASSISTANT_ASKED: &str = "assistant_asked";
pub const ASSISTANT_REPLIED: &str = "assistant_replied";
pub const ASSISTANT_CONFIRMED: &str = "assistant_confirmed";
pub const ASSISTANT_HANDED_OVER: &str = "assistant_handed_over";
pub(crate) const ASSISTANT_ACTIVITIES: [&str; 4] =
    [ASSISTANT_ASKED, ASSISTANT_REPLIED, ASSISTANT_CONFIRMED, ASSISTANT_HANDED_OVER];
/// In the data of `ASSISTANT_REPLIED`: the answer is complete without the team.
pub(in crate::l2_engine::conversation) const NEEDS_NO_ACTION: &str = "needs_no_action";

/// A proposal. The conversation drops it if the assistant's turn has ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AssistantReply {
    Answer {
        /// Markdown.
        text: String,
        source: CitedArticle,
        /// A model or a look-up has failed, so the text may not be enough.
        needs_person: bool,
        /// The article has this mark, so the customer's silence may end the request.
        needs_no_action: bool,
    },
    Offer(Vec<CitedArticle>),
    /// The customer has only said hello.
    AskForQuestion,
    HandOver,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CitedArticle {
    pub id: ArticleId,
    pub title: String,
    pub url: String,
}

impl CitedArticle {
    pub(crate) fn markdown_link(&self) -> String {
        format!("[{}]({})", escape_markdown(&self.title), self.url)
    }
}
