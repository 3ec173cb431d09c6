//! Reads the passages that the assistant would send, and those that the team has accepted.
//!
//! Cutting hundreds of articles into passages takes a while, so it happens on a blocking thread.

use super::store::{FirstQuestion, MAX_LISTED_QUESTIONS};
use crate::knowledge::articles::ArticleCache;
use crate::shared::api::CallTo;
use crate::shared::error::DeskError;
use crate::shared::store::DeskStore;
use frontdesk_core::ids::{ArticleId, SiteId};
use frontdesk_desk_core::knowledge::article_matcher::ArticleMatch;
use frontdesk_desk_core::knowledge::articles::{Article, ArticleSection, ArticleText};
use frontdesk_desk_core::knowledge::assistant::choose_answer_language;
use frontdesk_desk_core::knowledge::sorted_questions::{AcceptedAnswer, PassageId};
use frontdesk_proto::v1;
use frontdesk_runtime::tasks::spawn_blocking;
use std::sync::Arc;

fn find_article(articles: &[Arc<Article>], id: ArticleId) -> Option<&Article> {
    articles.iter().find(|article| article.id == id).map(Arc::as_ref)
}

fn passage_to_proto(article: ArticleId, section: ArticleSection) -> v1::AnswerPassage {
    v1::AnswerPassage {
        article_id: article.to_string(),
        passage_id: PassageId::of_section(&section).number(),
        heading: section.heading,
        text: section.markdown,
    }
}

pub(super) fn read_matched_passages(
    articles: &[Arc<Article>],
    question: &str,
    matches: &[ArticleMatch],
) -> Vec<v1::AnswerPassage> {
    let read = |found: &ArticleMatch| {
        let article = find_article(articles, found.article)?;
        let language = choose_answer_language(article, question, "");
        let (_, section) = article.public_section(found.section, language)?;
        Some(passage_to_proto(article.id, section))
    };
    matches.iter().filter_map(read).collect()
}

pub(super) fn read_accepted_passage(
    articles: &[Arc<Article>],
    question: &FirstQuestion,
) -> Option<v1::AnswerPassage> {
    let article = find_article(articles, question.article?)?;
    let (_, section) = question.passage?.find_in(article)?;
    Some(passage_to_proto(article.id, section))
}

pub(super) async fn list_answer_passages(
    call: CallTo<ArticleCache>,
    request: v1::ListAnswerPassagesRequest,
) -> Result<v1::ListAnswerPassagesResponse, DeskError> {
    let id: ArticleId = request.article_id.parse()?;
    let loaded = call.feature.load_site_articles(call.site()).await?;
    let article = find_article(&loaded.articles, id).ok_or(DeskError::NotFound("article"))?;

    let shown = PassageId::from_number(request.passage_id).and_then(|one| one.find_in(article));
    let text = shown.map(|(text, _)| text).or_else(|| article.public_texts().next());
    let sections = text.map(ArticleText::sections).unwrap_or_default();
    let passages = sections.into_iter().map(|section| passage_to_proto(id, section)).collect();
    Ok(v1::ListAnswerPassagesResponse { passages })
}

/// A question whose article is no longer public has no answer that a customer may get.
pub(crate) async fn list_test_questions(
    store: &DeskStore,
    articles: &ArticleCache,
    site: &SiteId,
) -> Result<Vec<(String, Option<AcceptedAnswer>)>, DeskError> {
    let sorted = store.list_sorted_questions(site, MAX_LISTED_QUESTIONS).await?;
    if sorted.is_empty() {
        return Ok(Vec::new());
    }

    let loaded = articles.load_site_articles(site).await?;
    let add_answer = move |question: FirstQuestion| {
        let article = question.article.and_then(|id| find_article(&loaded.articles, id));
        let public = article.filter(|article| article.is_public());
        (question.text, public.map(|article| AcceptedAnswer::of_passage(article, question.passage)))
    };
    Ok(spawn_blocking(move || Vec::from_iter(sorted.into_iter().map(add_answer))).await?)
}
