//! A site with the real assistant, which replies as it does to a customer's first message.

use frontdesk_assistant::{AssistantService, BuiltInModel};
use frontdesk_core::ids::ArticleId;
use frontdesk_desk_core::knowledge::article_matcher::{
    ArticleMatch, Passage, SitePassages, cut_matched_text,
};
use frontdesk_desk_core::knowledge::articles::{Article, ArticleText};
use frontdesk_desk_core::knowledge::assistant::{
    AnswerPolicy, DialoguePlan, DialogueQuestions, MatchedTexts, Transcript,
};
use frontdesk_desk_fakes::FakeDesk;
use frontdesk_desk_rpc::assistant::Assistant as _;
use frontdesk_desk_rpc::desk::Desk;
use frontdesk_fakes::demo_site;
use frontdesk_runtime::outbound::OutboundClient;
use std::sync::Arc;

pub(crate) struct BenchSite {
    pub(crate) assistant: AssistantService,
    articles: Vec<Article>,
}

pub(crate) struct FirstReply {
    /// For the message as a whole.
    pub(crate) matches: Vec<ArticleMatch>,
    /// The text of the best match, whether it is sent or not.
    pub(crate) best_text: String,
    /// The texts that are sent outright, with their articles.
    pub(crate) answers: Vec<(ArticleId, String)>,
    pub(crate) offers: Vec<ArticleId>,
}

pub(crate) fn article_named(name: &str) -> ArticleId {
    let hash = frontdesk_core::stable_hash::hash_bytes(name.as_bytes());
    ArticleId::from_uuid(uuid::Uuid::from_u128(hash.into()))
}

pub(crate) fn write_article(name: &str, title: &str, body: &str) -> Article {
    let text = ArticleText::new("en".parse().expect("a language"), title, body);
    Article::new(article_named(name), name, vec![text])
}

impl BenchSite {
    /// Returns when the index is complete.
    pub(crate) async fn start(
        articles: &[Article],
        sorted: Vec<Passage>,
        model: Option<&BuiltInModel>,
    ) -> Self {
        let desk = Arc::new(FakeDesk::default());
        let shared = Vec::from_iter(articles.iter().cloned().map(Arc::new));
        *desk.passages.lock() = SitePassages::collect(1, &shared, sorted);

        let client = OutboundClient::new(Vec::new(), None).expect("a client");
        let assistant = match model {
            Some(model) => AssistantService::with_built_in_model(
                <dyn Desk>::from_stand_in(desk),
                client,
                model.clone(),
            ),
            None => AssistantService::new(<dyn Desk>::from_stand_in(desk), client),
        };
        assistant.embed_articles(&demo_site()).await;

        let site = Self { assistant, articles: articles.to_vec() };
        site.match_texts(Vec::new()).await;
        site
    }

    pub(crate) async fn reply_to(&self, message: &str) -> FirstReply {
        let mut transcript = Transcript::new("en");
        transcript.push_customer_text(message);
        let reading = self.assistant.classify_message(message.into()).await.expect("a reading");
        let questions = DialogueQuestions::new(&transcript, &reading.question);

        let mut texts = questions.texts_to_match();
        texts.push(cut_matched_text(message).into());
        texts.dedup();
        let found = self.match_texts(texts.clone()).await;
        let matches = found.last().cloned().unwrap_or_default();
        let by_text = texts.into_iter().zip(found).collect();
        // The benchmark judges the answers that a site gives once they are allowed.
        let policy = AnswerPolicy { threshold: None, answers_without_proof: true };
        let matched = MatchedTexts { by_text, policy };

        let plan = match reading.reply_to_class(&transcript, matched.matches_of(&reading.question))
        {
            Some(_) => DialoguePlan::default(),
            None => questions.plan_reply(&matched, &self.articles),
        };
        let answers = plan.answers.into_iter().map(|one| (one.article.id, one.section.markdown));
        FirstReply {
            best_text: matches.first().and_then(|best| self.read_text(best)).unwrap_or_default(),
            matches,
            answers: answers.collect(),
            offers: plan.offers.iter().map(|offer| offer.article.id).collect(),
        }
    }

    fn read_text(&self, found: &ArticleMatch) -> Option<String> {
        let article = self.articles.iter().find(|article| article.id == found.article)?;
        Some(article.public_section(found.section, "en")?.1.markdown)
    }

    async fn match_texts(&self, texts: Vec<String>) -> Vec<Vec<ArticleMatch>> {
        self.assistant.match_questions(&demo_site(), texts).await.expect("matches")
    }
}
