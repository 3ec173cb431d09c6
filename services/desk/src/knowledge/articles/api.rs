//! Lists, reads and changes articles for the staff and for API clients.

use super::cache::{ArticleCache, count_text_bytes};
use super::withdrawals::next_version_statements;
use crate::shared::api::{ApiCall, CallTo, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::expected_version::check_expected_version;
use crate::shared::readable_slug::make_article_slug;
use frontdesk_conversation::content::text::{fold_spellings, fold_words};
use frontdesk_core::ids::ArticleId;
use frontdesk_core::principal::UserRole;
use frontdesk_core::{problem, rejection, size_limits};
use frontdesk_desk_core::conversations::search::strip_ending;
use frontdesk_desk_core::knowledge::articles::{Article, render_article};
use frontdesk_desk_core::shared::content_version::content_version;
use frontdesk_desk_rpc::convert::articles::{article_from_proto, article_to_proto};
use frontdesk_desk_store::sql;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::json;
use std::collections::HashMap;
use uuid::Uuid;

const MAX_PAGE_SIZE: usize = 500;

pub(crate) fn add_handlers(handlers: &mut FeatureHandlers<ArticleCache>) {
    handlers.add(list_articles);
    handlers.add(get_article);
    handlers.add_idempotent(create_article);
    handlers.add(update_article);
    handlers.add(delete_article);
    handlers.add(order_articles);
    handlers.add(list_article_versions);
    handlers.add(preview_article);
}

async fn list_articles(
    call: CallTo<ArticleCache>,
    request: v1::ListArticlesRequest,
) -> Result<v1::ListArticlesResponse, DeskError> {
    let site = call.feature.load_site_articles(call.site()).await?;
    let query = fold_words(&request.query);
    let stems =
        Vec::from_iter(query.split_whitespace().map(|word| fold_spellings(strip_ending(word))));
    let has_all_stems = |name: String| stems.iter().all(|stem| name.contains(stem.as_str()));
    let mut found = site.articles.iter().filter(|article| {
        let is_unfinished = article.texts.iter().any(|text| text.draft || text.out_of_date);
        let names = article.texts.iter().flat_map(|text| [&text.title, &text.category]);
        article.slug >= request.page_token
            && (article.source_url.is_none() || request.include_sources)
            && (is_unfinished || !request.only_unfinished)
            && names.chain([&article.slug]).any(|name| has_all_stems(fold_spellings(name)))
    });

    let page_size = match request.page_size as usize {
        0 => MAX_PAGE_SIZE,
        size => size.min(MAX_PAGE_SIZE),
    };
    let page = found.by_ref().take(page_size);
    let articles = page.map(|article| article_to_proto(article, false)).collect();
    let next_page_token = found.next().map(|next| next.slug.clone()).unwrap_or_default();
    let order_version = order_version(site.articles.iter().map(|one| (one.id, one.position)));
    Ok(v1::ListArticlesResponse { articles, next_page_token, order_version })
}

/// An article without a position does not count, so that a new article makes no order stale.
fn order_version(positions: impl Iterator<Item = (ArticleId, u32)>) -> String {
    let mut placed = Vec::from_iter(positions.filter(|(_, position)| *position > 0));
    placed.sort_by_key(|(id, position)| (*position, id.to_string()));
    content_version(&placed)
}

async fn get_article(
    call: ApiCall,
    request: v1::GetArticleRequest,
) -> Result<v1::Article, DeskError> {
    Ok(article_to_proto(&load_version(&call, &request.article_id, request.version).await?, true))
}

async fn create_article(
    call: CallTo<ArticleCache>,
    request: v1::CreateArticleRequest,
) -> Result<v1::Article, DeskError> {
    let id = ArticleId::from_uuid(Uuid::from_bytes(std::array::from_fn(|n| call.random_bytes[n])));
    if let Some(created) = call.desk.store.find_article(call.site(), id).await? {
        return Ok(article_to_proto(&created, true));
    }
    call.feature.check_room_for_another_article(call.site()).await?;

    let article = read_sent_article(&call, id, request.article).await?;
    let stored = store_next_version(&call, article, &Article::new(id, "", Vec::new())).await;
    // A simultaneous repetition may have been faster.
    match call.desk.store.find_article(call.site(), id).await? {
        Some(created) => Ok(article_to_proto(&created, true)),
        None => stored,
    }
}

async fn update_article(
    call: CallTo<ArticleCache>,
    request: v1::UpdateArticleRequest,
) -> Result<v1::Article, DeskError> {
    let latest = load_editable(&call, &request.article_id).await?;
    let mut sent = request.article.unwrap_or_default();
    // A client that only changes the texts must not show them to customers.
    sent.staff_only.get_or_insert(latest.staff_only);
    let mut article = read_sent_article(&call, latest.id, Some(sent)).await?;
    let edited = load_version(&call, &request.article_id, article.version).await?;
    article.position = latest.position;
    article.old_paths.clone_from(&latest.old_paths);
    article.mark_outdated_translations(&edited.texts);
    // A repeated call ends here, too.
    if article.has_same_content(&latest) {
        return Ok(article_to_proto(&latest, true));
    }
    if edited.version != latest.version {
        return Err(ApiError::Conflict(problem::stale_article(latest.version).into()).into());
    }
    store_next_version(&call, article, &latest).await
}

async fn delete_article(
    call: ApiCall,
    request: v1::DeleteArticleRequest,
) -> Result<v1::DeleteArticleResponse, DeskError> {
    let article = load_editable(&call, &request.article_id).await?;
    call.audit(article.id, json!({ "version": article.version })).await?;
    call.desk.store.delete_article(call.site(), article.id, call.author.at).await?;
    Ok(v1::DeleteArticleResponse {})
}

async fn order_articles(
    call: CallTo<ArticleCache>,
    request: v1::OrderArticlesRequest,
) -> Result<v1::OrderArticlesResponse, DeskError> {
    let mut positions = HashMap::new();
    for (id, position) in request.article_ids.iter().zip(1_u32..) {
        if positions.insert(id.parse::<ArticleId>()?, position).is_some() {
            return Err(ApiError::invalid_field("article_ids", "names an article twice").into());
        }
    }

    let site = call.feature.load_site_articles(call.site()).await?;
    let current = order_version(site.articles.iter().map(|one| (one.id, one.position)));
    let next = order_version(positions.iter().map(|(id, position)| (*id, *position)));
    check_expected_version(&request.expected_version, &current, &next)?;

    let moves = Vec::from_iter(site.articles.iter().filter_map(|article| {
        let position = positions.get(&article.id).copied().unwrap_or(0);
        (position != article.position).then_some((article.id, position))
    }));
    call.audit("", json!({ "moved": moves.len() })).await?;
    call.desk.store.move_articles(call.site(), &moves).await?;
    Ok(v1::OrderArticlesResponse {})
}

async fn list_article_versions(
    call: ApiCall,
    request: v1::ListArticleVersionsRequest,
) -> Result<v1::ListArticleVersionsResponse, DeskError> {
    let select = sql!(
        "SELECT version, created_at, author_name FROM article_versions
        WHERE site = $1 AND article = $2 ORDER BY version DESC LIMIT 1000",
        call.site(),
        request.article_id.parse::<ArticleId>()?
    );
    let versions = call.desk.store.fetch_all(select.or_missing("article"), |row| {
        let version = row.read()?;
        let updated_at = Some(timestamp_to_proto(row.read()?));
        Ok(v1::Article { version, updated_at, author_name: row.read()?, ..Default::default() })
    });
    Ok(v1::ListArticleVersionsResponse { versions: versions.await? })
}

async fn preview_article(
    _: ApiCall,
    request: v1::PreviewArticleRequest,
) -> Result<v1::PreviewArticleResponse, DeskError> {
    size_limits::ARTICLE_BODY.check_text("body", &request.body)?;
    let html = render_article(&request.body, str::to_owned);
    Ok(v1::PreviewArticleResponse { html })
}

async fn load_version(call: &ApiCall, id: &str, version: u32) -> Result<Article, DeskError> {
    Ok(call.desk.store.load_article_version(call.site(), id.parse()?, version).await?)
}

async fn load_editable(call: &ApiCall, id: &str) -> Result<Article, DeskError> {
    let article = load_version(call, id, 0).await?;
    if let Some(url) = &article.source_url {
        let reason = format!("the article mirrors {url}: {}", rejection::MIRRORED_ARTICLE);
        return Err(ApiError::InvalidState(reason).into());
    }
    Ok(article)
}

async fn read_sent_article(
    call: &ApiCall,
    id: ArticleId,
    sent: Option<v1::Article>,
) -> Result<Article, DeskError> {
    let mut article = article_from_proto(id, sent.unwrap_or_default())
        .map_err(|_| ApiError::invalid_field("language", "must be a code such as de"))?;
    if article.slug.is_empty() {
        let slug = make_article_slug(&article);
        let others = sql!(
            "SELECT id FROM articles WHERE site = $1 AND slug = $2 AND id <> $3",
            call.site(),
            slug,
            id
        );
        let is_free =
            !slug.is_empty() && call.desk.store.transaction(vec![others]).await?.is_empty();
        let unique = format!("{slug}-{:.8}", id.to_string());
        article.slug = if is_free { slug } else { unique.trim_start_matches('-').into() };
    }
    article.trim_and_check().map_err(|bad| ApiError::field_problem(bad.field, &bad.reason))?;
    Ok(article)
}

async fn store_next_version(
    call: &CallTo<ArticleCache>,
    article: Article,
    latest: &Article,
) -> Result<v1::Article, DeskError> {
    // A bot gets here only with the scope for articles.
    let role = if call.caller.is_bot { UserRole::Administrator } else { call.caller.role };
    if (article.is_public() || latest.is_public()) && !role.may_supervise() {
        return Err(DeskError::Forbidden(rejection::PUBLIC_ARTICLE.into()));
    }

    if count_text_bytes(&article) > count_text_bytes(latest) {
        call.feature.check_room_for_articles(call.site()).await?;
    }
    call.feature.check_room_for_languages(call.site(), &article).await?;
    let updated_at = call.author.at;
    let author_name = call.author.name.to_string();
    let article = Article { version: latest.version + 1, updated_at, author_name, ..article };
    call.audit(article.id, json!({ "version": article.version })).await?;
    call.desk.store.transaction(next_version_statements(call.site(), latest, &article)).await?;
    Ok(article_to_proto(&article, true))
}
