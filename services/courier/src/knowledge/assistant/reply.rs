//! Composes one reply from a transcript: by a fixed rule, with the chat model, or from the actions
//! and the articles.

use super::turn::AssistantTurn;
use frontdesk_conversation::{AssistantReply, CitedArticle, CitedArticles};
use frontdesk_desk_core::knowledge::assistant::{
    ArticlePassage, DialoguePlan, DialogueQuestions, MessageClass, MessageReading, Transcript,
    join_reply_parts, split_wishes,
};
use frontdesk_rpc::ApiError;

impl AssistantTurn<'_> {
    pub(super) async fn compose_reply(&self) -> Result<AssistantReply, ApiError> {
        let reading = self.read_latest_text(self.transcript).await?;
        if let Some(reply) = reading.reply_before_model(self.transcript) {
            return Ok(reply);
        }
        if let Some(reply) = self.decide_with_model().await? {
            return Ok(reply);
        }

        if let Some(reply) = self.reply_with_actions(&reading).await? {
            return Ok(reply);
        }

        let Some(accepted) = reading.accept_offer(self.transcript) else {
            return self.reply_from_articles(self.transcript, &reading).await;
        };
        let reading = self.read_latest_text(&accepted).await?;
        let mut reply = self.reply_from_articles(&accepted, &reading).await?;
        // The customer's "yes" was no new question.
        if let AssistantReply::Answer { is_follow_up, .. } = &mut reply {
            *is_follow_up = true;
        }
        Ok(reply)
    }

    /// A chat model answers from any article that it is shown, and an email has no "Did that help?"
    /// to catch a bad choice. So its answer becomes an offer, which only the agent sees, unless the
    /// matcher would answer from the same articles.
    pub(super) async fn compose_reply_by_email(&self) -> Result<AssistantReply, ApiError> {
        let reply = self.compose_reply().await?;
        let cited = reply.answered_articles();
        if self.site.models.chat.is_none() || cited.is_empty() {
            return Ok(reply);
        }

        let reading = self.read_latest_text(self.transcript).await?;
        let sure = self.reply_from_articles(self.transcript, &reading).await?.answered_articles();
        if cited.iter().all(|article| sure.contains(article)) {
            return Ok(reply);
        }

        let sources = reply.parts().filter_map(|part| match part {
            AssistantReply::Answer { source, .. } => source.clone(),
            _ => None,
        });
        let articles = sources.collect();
        Ok(AssistantReply::Offer(CitedArticles { articles, ..CitedArticles::default() }))
    }

    /// `None` unless a part of the message asks for an action. The articles answer the other parts.
    async fn reply_with_actions(
        &self,
        reading: &MessageReading,
    ) -> Result<Option<AssistantReply>, ApiError> {
        let may_be_wish = reading.class == MessageClass::Question || !reading.is_sure;
        if !may_be_wish || self.transcript.chosen_article().is_some() {
            return Ok(None);
        }

        let mut parts = Vec::new();
        let mut questions = Vec::new();
        for wish in split_wishes(&reading.question) {
            match self.reply_to_wish(&wish).await? {
                Some(reply) if parts.contains(&reply) => {}
                Some(reply) => parts.push(reply),
                None => questions.push(wish),
            }
        }
        if parts.is_empty() {
            return Ok(None);
        }

        if !questions.is_empty() {
            let rest = MessageReading { question: questions.join(" "), ..reading.clone() };
            let reply = self.reply_from_articles(self.transcript, &rest).await?;
            parts.extend(reply.parts().cloned());
        }
        Ok(Some(join_reply_parts(self.transcript, parts)))
    }

    async fn read_latest_text(&self, transcript: &Transcript) -> Result<MessageReading, ApiError> {
        self.context.assistant.classify_message(transcript.latest_customer_text().into()).await
    }

    async fn reply_from_articles(
        &self,
        transcript: &Transcript,
        reading: &MessageReading,
    ) -> Result<AssistantReply, ApiError> {
        let Self { context, matching, site, conversation, .. } = *self;
        let questions = DialogueQuestions::new(transcript, &reading.question);
        let matched = matching.match_texts(site, conversation, questions.texts_to_match()).await?;
        if let Some(reply) =
            reading.reply_to_class(transcript, matched.matches_of(&reading.question))
        {
            return Ok(reply);
        }

        let articles =
            context.desk.find_articles(&site.id, questions.articles_to_read(&matched)).await?;
        let plan = questions.plan_reply(&matched, &articles);
        let mut parts = Vec::new();
        for passage in &plan.answers {
            parts.push(self.answer_from_passage(passage));
        }
        if !plan.offers.is_empty() {
            parts.push(self.offer_articles(&plan));
        } else if plan.needs_person {
            parts.push(AssistantReply::HandOver);
        }
        Ok(join_reply_parts(transcript, parts))
    }

    fn offer_articles(&self, plan: &DialoguePlan<'_>) -> AssistantReply {
        let mut articles = Vec::new();
        for ArticlePassage { article, text, section, .. } in &plan.offers {
            let whole = section.markdown.as_str();
            // A menu must stay easy to scan, and its buttons bring the rest.
            let passage = match whole.split_once("\n\n") {
                Some((first_paragraph, _)) if !plan.is_offer_complete => first_paragraph,
                _ => whole,
            };
            let cited = self.cite_section(article, text, section);
            articles.push(CitedArticle { passage: passage.into(), ..cited });
        }

        AssistantReply::Offer(CitedArticles {
            articles,
            asks_if_solved: plan.is_offer_complete,
            is_follow_up: plan.offers.iter().all(|offer| offer.is_follow_up),
        })
    }

    fn answer_from_passage(&self, passage: &ArticlePassage<'_>) -> AssistantReply {
        let ArticlePassage { article, text, section, is_follow_up } = passage;
        AssistantReply::Answer {
            text: section.markdown.clone(),
            source: Some(self.cite_section(article, text, section)),
            needs_person: false,
            needs_no_action: article.needs_no_action,
            is_follow_up: *is_follow_up,
            next: None,
        }
    }
}
