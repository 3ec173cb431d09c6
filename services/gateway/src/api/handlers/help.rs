//! Lets a widget search and read the public articles of its site.

use super::table::GatewayHandlers;
use crate::api::calls::PublicCall;
use crate::pages::help::HelpVisit;
use frontdesk_core::shortened::Shortened;
use frontdesk_desk_core::knowledge::articles::render_article;
use frontdesk_desk_core::knowledge::help::{ArticleLink, HelpQuery, article_url};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;

/// The patterns of all articles are compared with it.
const MAX_PAGE_BYTES: usize = 500;

pub(super) fn add_handlers(handlers: &mut GatewayHandlers) {
    handlers.public.add(search_help);
    handlers.public.add(read_help_article);
    handlers.public.add(count_help_outcome);
}

async fn admit_visit<'c>(call: &'c PublicCall, site_key: &str) -> Result<HelpVisit<'c>, ApiError> {
    let site = call.admit_widget(site_key).await?;
    Ok(HelpVisit { shared: &call.gateway.pages, peer: call.peer, site })
}

async fn search_help(
    call: PublicCall,
    request: v1::SearchHelpRequest,
) -> Result<v1::SearchHelpResponse, ApiError> {
    let visit = admit_visit(&call, &request.site_key).await?;
    let query = match request.query.trim() {
        "" => {
            HelpQuery::ForPage(Shortened::to_bytes(&request.page, MAX_PAGE_BYTES).sample().into())
        }
        text => HelpQuery::Search(text.into()),
    };
    let content = visit.read_help(query, &request.language).await?;
    let articles = content.links().map(|link| link_to_proto(&visit.site, link.clone())).collect();
    Ok(v1::SearchHelpResponse { articles })
}

async fn read_help_article(
    call: PublicCall,
    request: v1::ReadHelpArticleRequest,
) -> Result<v1::HelpArticle, ApiError> {
    let visit = admit_visit(&call, &request.site_key).await?;
    let content = visit.read_help(HelpQuery::Article(request.slug), &request.language).await?;
    let (link, markdown) = content.article.ok_or_else(|| ApiError::NotFound("article".into()))?;
    let html = render_article(&markdown, |address| match address.starts_with('/') {
        true => address.into(),
        false => article_url(&visit.site, "", &link.language, address),
    });
    Ok(v1::HelpArticle { html, ..link_to_proto(&visit.site, link) })
}

async fn count_help_outcome(
    call: PublicCall,
    request: v1::CountHelpOutcomeRequest,
) -> Result<v1::CountHelpOutcomeResponse, ApiError> {
    let visit = admit_visit(&call, &request.site_key).await?;
    visit.count_outcome(request.outcome(), &request.subject).await?;
    Ok(v1::CountHelpOutcomeResponse {})
}

fn link_to_proto(site: &SiteConfig, link: ArticleLink) -> v1::HelpArticle {
    let fragment = link.fragment();
    let ArticleLink { slug, source_url, language, title, excerpt, .. } = link;
    let url = source_url.unwrap_or_else(|| article_url(site, "", &language, &slug)) + &fragment;
    let language = language.to_string();
    v1::HelpArticle { slug, language, title, excerpt, url, html: String::new() }
}
