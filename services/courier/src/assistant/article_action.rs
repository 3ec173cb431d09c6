//! Answers with the action that an article names. This needs no chat model.

use super::turn::AssistantTurn;
use frontdesk_core::conversation::AssistantReply;
use frontdesk_desk_core::actions::{ActionOutcome, PreparedAction};
use frontdesk_desk_core::articles::{Article, ArticleText};

impl AssistantTurn<'_> {
    /// Nobody can choose an offer in an email, so it also proposes the action of its best article.
    pub(super) fn add_action_to_emailed_offer(
        &self,
        offer: &AssistantReply,
        best: &Article,
        text: &ArticleText,
    ) -> Option<AssistantReply> {
        let customer = self.customer.filter(|customer| customer.writes_by_email())?;
        let prepared = self.site.find_action(&best.action)?.prepare_form(
            self.transcript.latest_customer_text(),
            customer,
            text.language.as_str(),
        )?;
        let PreparedAction::Propose(proposal) = prepared else { return None };

        Some(AssistantReply::Answer {
            text: offer.plain_text(&self.transcript.language),
            source: None,
            needs_person: false,
            needs_no_action: false,
            is_follow_up: false,
            next: Some(Box::new(AssistantReply::ProposeAction(proposal))),
        })
    }

    /// `None` if there is nothing better than the article's ordinary answer.
    pub(super) async fn run_article_action(
        &self,
        article: &Article,
        text: &ArticleText,
    ) -> Option<AssistantReply> {
        let language = text.language.as_str();
        let action = self.site.find_action(&article.action)?;
        let call = match action.prepare_form(
            self.transcript.latest_customer_text(),
            self.customer?,
            language,
        )? {
            PreparedAction::Run(call) => call,
            PreparedAction::Propose(proposal) => {
                return Some(AssistantReply::ProposeAction(proposal));
            }
        };

        let (answer, needs_person) = match self.effects.run_action(&call).await {
            ActionOutcome::Done(result) => (action.config.fill_answer(&result, language)?, false),
            ActionOutcome::Rejected(_) => return None,
            ActionOutcome::Failed(_) => (text.chat_answer().to_owned(), true),
        };
        Some(AssistantReply::Answer {
            text: answer,
            source: Some(self.cite_article(article, text)),
            needs_person,
            needs_no_action: article.needs_no_action,
            is_follow_up: false,
            next: None,
        })
    }
}
