//! The replies that the assistant proposes to a conversation, and the activities that record them.

use super::assistant_texts;
use crate::conversation::{ASSISTANT_ACTION, ActionProposal};
use crate::ids::ArticleId;
use crate::messages::escape_markdown;
use crate::rules::{BuiltInText, built_in_text};
use serde::{Deserialize, Serialize};

/// The kinds of the activities by which the assistant tells reports what happened.
pub const ASSISTANT_ASKED: &str = "assistant_asked";
pub const ASSISTANT_REPLIED: &str = "assistant_replied";
pub const ASSISTANT_CONFIRMED: &str = "assistant_confirmed";
pub const ASSISTANT_HANDED_OVER: &str = "assistant_handed_over";
pub(crate) const ASSISTANT_ACTIVITIES: [&str; 5] = [
    ASSISTANT_ACTION,
    ASSISTANT_ASKED,
    ASSISTANT_REPLIED,
    ASSISTANT_CONFIRMED,
    ASSISTANT_HANDED_OVER,
];
/// In the data of `ASSISTANT_REPLIED`: the answer is complete without the team.
pub(in crate::l2_engine::conversation) const NEEDS_NO_ACTION: &str = "needs_no_action";
/// In the data of `ASSISTANT_REPLIED`: the customer's next message belongs to the open question.
pub(in crate::l2_engine::conversation) const ASKS_CUSTOMER: &str = "asks_customer";
/// In the data of `ASSISTANT_REPLIED`: the assistant has asked back instead of answering.
pub(in crate::l2_engine::conversation) const ASKS_FOR_DETAIL: &str = "asks_for_detail";
/// In the data of `ASSISTANT_REPLIED`: the customer's last message has asked nothing new.
pub(in crate::l2_engine::conversation) const SAME_QUESTION: &str = "same_question";
/// In the data of `ASSISTANT_REPLIED`: ids with spaces between them.
pub(crate) const ANSWERED_ARTICLES: &str = "answered_articles";
pub(crate) const OFFERED_ARTICLES: &str = "offered_articles";

/// A proposal. The conversation drops it if the assistant's turn has ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AssistantReply {
    Answer {
        /// Markdown.
        text: String,
        /// `None` for a chat model's answer from the result of an action.
        source: Option<CitedArticle>,
        /// A model or a look-up has failed, so the text may not be enough.
        needs_person: bool,
        /// The article has this mark, so the customer's silence may end the request.
        needs_no_action: bool,
        /// It continues the last answer or offer, so one confirmation counts for both.
        is_follow_up: bool,
        /// The reply to a further question of the same message.
        next: Option<Box<AssistantReply>>,
    },
    Offer(Vec<CitedArticle>),
    /// The customer has only said hello.
    AskForQuestion,
    /// A question for the customer. A "yes" answers this question, and resolves nothing.
    Ask(String),
    /// Asks the customer to confirm that the request is solved.
    AskIfSolved,
    /// The customer has thanked for an answer, which confirms it. A model must not choose this.
    AcceptThanks,
    /// Asks the customer for the missing arguments, and for the confirmation.
    ProposeAction(Box<ActionProposal>),
    /// The customer's words are the value for which an action's form has asked.
    FillArgument(String),
    /// A hand-over after a complaint.
    Apologize,
    HandOver,
}

impl AssistantReply {
    /// This reply, and those to the further questions of the message.
    pub fn parts(&self) -> impl Iterator<Item = &Self> {
        std::iter::successors(Some(self), |part| match *part {
            Self::Answer { next, .. } => next.as_deref(),
            _ => None,
        })
    }

    pub fn answered_articles(&self) -> Vec<ArticleId> {
        let ids = self.parts().filter_map(|part| match part {
            Self::Answer { source: Some(source), .. } => Some(source.id),
            _ => None,
        });
        ids.collect()
    }

    pub fn offered_articles(&self) -> Vec<ArticleId> {
        match self.parts().last() {
            Some(Self::Offer(articles)) => articles.iter().map(|article| article.id).collect(),
            _ => Vec::new(),
        }
    }

    pub fn hands_over(&self) -> bool {
        self.parts().any(|part| {
            matches!(
                part,
                Self::Answer { needs_person: true, .. } | Self::Apologize | Self::HandOver
            )
        })
    }

    /// The whole reply as Markdown, with links in place of buttons.
    pub fn plain_text(&self, language: &str) -> String {
        let texts = Vec::from_iter(self.parts().map(|part| part.text_of_part(language)));
        texts.join("\n\n")
    }

    pub(super) fn text_of_part(&self, language: &str) -> String {
        let built_in = |text: &BuiltInText| built_in_text(text, language).to_string();
        match self {
            Self::Answer { text, source: None, .. } => text.clone(),
            Self::Answer { text, source: Some(source), .. } => {
                format!("{text}\n\n{}", source.markdown_link())
            }
            Self::Offer(articles) => {
                let links = Vec::from_iter(articles.iter().map(CitedArticle::markdown_link));
                format!("{}\n\n- {}", built_in(&assistant_texts::MAY_HELP), links.join("\n- "))
            }
            Self::AskForQuestion => built_in(&assistant_texts::WHAT_QUESTION),
            Self::Ask(text) => text.clone(),
            Self::FillArgument(_) => String::new(),
            Self::ProposeAction(proposal) => proposal.to_markdown(),
            Self::AskIfSolved => built_in(&assistant_texts::DID_IT_HELP),
            Self::AcceptThanks => built_in(&assistant_texts::GLAD_TO_HELP),
            Self::Apologize => built_in(&assistant_texts::SORRY),
            Self::HandOver => built_in(&assistant_texts::HANDING_OVER),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CitedArticle {
    pub id: ArticleId,
    pub title: String,
    pub url: String,
}

impl CitedArticle {
    pub(crate) fn markdown_link(&self) -> String {
        // The address of a crawled page must not end the link.
        let url = self.url.replace('(', "%28").replace(')', "%29").replace(' ', "%20");
        format!("[{}]({url})", escape_markdown(&self.title))
    }
}
