//! The replies that the assistant proposes to a conversation, and the records of its steps.

use super::actions::ActionProposal;
use crate::automation::assistant_texts;
use crate::automation::model_usage::ModelUsage;
use crate::automation::rules::{BuiltInText, built_in_text};
use crate::content::messages::escape_markdown;
use frontdesk_core::ids::{ArticleId, ClientMsgId};
use strum::{EnumString, IntoStaticStr};
use uuid::Uuid;

/// A proposal. The conversation drops it if the assistant's turn has ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AssistantReply {
    Answer {
        /// Markdown.
        text: String,
        /// `None` for an answer from the result of an action.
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
    Offer(CitedArticles),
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
    /// A hand-over after a complaint or a danger.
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
            Some(Self::Offer(offer)) => offer.articles.iter().map(|article| article.id).collect(),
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

    pub(crate) fn text_of_part(&self, language: &str) -> String {
        let built_in = |text: &BuiltInText| built_in_text(text, language).to_string();
        match self {
            Self::Answer { text, source: None, .. } => text.clone(),
            Self::Answer { text, source: Some(source), .. } => {
                format!("{text}\n\n{}", source.markdown_link())
            }
            Self::Offer(offer) => {
                let mut texts = vec![built_in(&assistant_texts::FOUND_IN_ARTICLES)];
                for article in &offer.articles {
                    texts.push(format!("**{}**", article.markdown_link()));
                    if !article.passage.is_empty() {
                        texts.push(CitedArticle::quote_passage(&article.passage));
                    }
                }
                texts.join("\n\n")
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

    pub(crate) fn to_facts(&self) -> AssistantReplyFacts {
        AssistantReplyFacts {
            answered_articles: self.answered_articles(),
            offered_articles: self.offered_articles(),
            needs_no_action: self
                .parts()
                .all(|part| matches!(part, Self::Answer { needs_no_action: true, .. })),
            asks_customer: matches!(self, Self::AskForQuestion | Self::Ask(_)),
            asks_for_detail: matches!(self, Self::Ask(_)),
            same_question: matches!(
                self,
                Self::AskIfSolved
                    | Self::AcceptThanks
                    | Self::FillArgument(_)
                    | Self::Answer { is_follow_up: true, next: None, .. }
                    | Self::Offer(CitedArticles { is_follow_up: true, .. })
            ),
        }
    }
}

/// Articles that the assistant shows as such, because it may not answer in the team's name.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CitedArticles {
    pub articles: Vec<CitedArticle>,
    /// The passage is complete and nothing else is open, so "Did that help?" follows. Otherwise
    /// each article gets a button.
    pub asks_if_solved: bool,
    /// It continues the last answer or offer, so one confirmation counts for both.
    pub is_follow_up: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CitedArticle {
    pub id: ArticleId,
    pub title: String,
    pub url: String,
    /// The Markdown that an offer quotes. Empty for the source of an answer.
    pub passage: String,
}

impl CitedArticle {
    pub fn quote_passage(markdown: &str) -> String {
        let lines = Vec::from_iter(markdown.lines().map(|line| format!("> {line}")));
        lines.join("\n")
    }

    pub(crate) fn markdown_link(&self) -> String {
        // The address of a crawled page must not end the link.
        let url = self.url.replace('(', "%28").replace(')', "%29").replace(' ', "%20");
        format!("[{}]({url})", escape_markdown(&self.title))
    }
}

/// The facts about a reply on which the next turn and the reports depend. `AssistantReplied` in the
/// schema explains them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AssistantReplyFacts {
    pub answered_articles: Vec<ArticleId>,
    pub offered_articles: Vec<ArticleId>,
    pub needs_no_action: bool,
    pub asks_customer: bool,
    pub asks_for_detail: bool,
    pub same_question: bool,
}

/// How far the assistant has come with a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, EnumString, IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum AssistantOutcome {
    Replied,
    Confirmed,
    HandedOver,
}

/// A step of a chat model. The budget of a request is counted from these.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModelStepRecord {
    pub client_msg_id: ClientMsgId,
    /// The step's name, or `rejected`.
    pub step: String,
    pub action: String,
    /// The words of a search. An action has an event of its own.
    pub arguments: String,
    pub result: String,
    pub error: String,
    pub usage: ModelUsage,
    /// The conversation waits so long for the model's next step.
    pub next_step_seconds: u8,
}

impl ModelStepRecord {
    /// A step that has only its name so far. `id` must be new.
    pub fn new(id: Uuid, step: &str) -> Self {
        Self {
            client_msg_id: ClientMsgId::derived(format_args!("step:{id}")),
            step: step.into(),
            action: String::new(),
            arguments: String::new(),
            result: String::new(),
            error: String::new(),
            usage: ModelUsage::default(),
            next_step_seconds: 0,
        }
    }
}
