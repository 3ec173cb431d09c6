//! Frontdesk's own handbook at `/docs/`. It is part of the built pages, so it needs no other role.
//!
//! Only a few pages exist in Chinese. Each is an article of its own in the folder `zh`, so the
//! handbook has one overview and one search for both languages.

use super::built_json::BuiltJson;
use super::layout::HelpPage;
use super::parameters::HelpParameters;
use super::split_path;
use crate::admission::http_error::HttpError;
use crate::admission::peer_address::PeerAddress;
use crate::pages::built_pages::serve_web_file;
use crate::pages::state::PagesState;
use axum::Extension;
use axum::extract::{Query, State};
use axum::http::{HeaderMap, Uri};
use axum::response::Response;
use frontdesk_conversation::content::text::is_unspaced;
use frontdesk_core::ids::ArticleId;
use frontdesk_core::language::Language;
use frontdesk_core::limits::Resource;
use frontdesk_desk_core::knowledge::articles::{Article, ArticleText};
use frontdesk_desk_core::knowledge::help::{ArticleLibrary, HelpQuery};
use frontdesk_rpc::ApiError;
use frontdesk_runtime::tasks::spawn_blocking;
use std::sync::Arc;

const MAX_PATH_PARTS: usize = 4;
/// A page's line "Related terms" then counts about as much in a search as its title.
const RELATED_TERMS_COPIES: usize = 3;

static HANDBOOK: BuiltJson<Vec<[String; 4]>, ArticleLibrary> =
    BuiltJson::new("docs/pages.json", index_handbook);

fn index_handbook(pages: Vec<[String; 4]>) -> ArticleLibrary {
    let articles = pages.into_iter().filter_map(|[slug, category, title, body]| {
        let text = ArticleText::new(Language::from_tag(language_of_page(&slug))?, &title, &body);
        let terms = body.lines().find_map(|line| line.strip_prefix("Related terms: "));
        let examples = vec![terms.unwrap_or_default().to_owned(); RELATED_TERMS_COPIES];
        let id = ArticleId::from_uuid(uuid::Uuid::nil());
        Some(Arc::new(Article::new(id, &slug, vec![ArticleText { category, examples, ..text }])))
    });
    let mut library = ArticleLibrary::default();
    library.replace_articles(&Vec::from_iter(articles));
    library
}

fn language_of_page(slug: &str) -> &'static str {
    if slug.starts_with("zh/") { "zh" } else { "en" }
}

/// A search prefers the pages of its language, so Chinese words must count as Chinese.
fn language_of_query(query: &HelpQuery) -> &'static str {
    match query {
        HelpQuery::Article(slug) => language_of_page(slug),
        HelpQuery::Search(text) if text.chars().any(is_unspaced) => "zh",
        _ => "en",
    }
}

pub(crate) async fn serve_handbook_page(
    State(shared): State<Arc<PagesState>>,
    Extension(peer): Extension<PeerAddress>,
    Query(parameters): Query<HelpParameters>,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, HttpError> {
    let path = split_path(&uri);
    if uri.path().contains('.') || path.len() > MAX_PATH_PARTS {
        return Ok(serve_web_file(uri.clone(), headers).await);
    }

    shared.limiter.spend(Resource::HelpRequests, &peer.anonymous_requester(), 1)?;
    let query = parameters.choose_query(&path.join("/"));
    let root = "../".repeat(path.len());
    let page = spawn_blocking(move || {
        let language = language_of_query(&query);
        let mut content = HANDBOOK.current().answer_visitor(&query, language);
        // The header would otherwise link to a help centre's addresses, such as `../zh/`.
        content.languages.clear();
        // A Chinese word is so rare on English pages that it would rank them first.
        for section in &mut content.sections {
            section.links.sort_by_key(|link| link.language.as_str() != language);
        }

        let home = &format!("{root}docs/");
        let site = None;
        HelpPage { site, root: &root, home, language, parameters, query, content }.build_response()
    });
    Ok(page.await.map_err(|error| ApiError::Internal(error.to_string()))?)
}
