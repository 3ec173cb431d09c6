//! The help centre of each site, at `/help/SITE/LANGUAGE/SLUG`. It works without scripts. Its links
//! are relative, because a proxy may serve the gateway below a path.

mod built_json;
pub(crate) mod handbook;
mod layout;
mod parameters;

use super::state::PagesState;
use crate::admission::http_error::HttpError;
use crate::admission::peer_address::PeerAddress;
use crate::pages::unknown_paths::serve_unknown_path;
use axum::Extension;
use axum::extract::{Query, State};
use axum::http::{HeaderMap, HeaderName, Uri, header};
use axum::response::{IntoResponse, Redirect, Response};
use frontdesk_core::ids::SiteId;
use frontdesk_core::language::Language;
use frontdesk_core::limits::Resource;
use frontdesk_desk_core::access::identity::page_origins::PageOrigin;
use frontdesk_desk_core::knowledge::help::{HelpContent, HelpQuery, article_url};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::sites::configuration::site_marks::SiteMark;
use frontdesk_desk_rpc::desk::list_sites_including;
use frontdesk_proto::v1::HelpOutcome;
use frontdesk_rpc::ApiError;
use layout::HelpPage;
use maud::html;
use parameters::HelpParameters;
use std::sync::Arc;

/// The limit of the sitemap protocol.
const MAX_SITEMAP_URLS: usize = 50_000;
const REQUESTS_PER_SITEMAP: u64 = 20;

/// Asks the desk for one visitor, within the budgets of their network.
pub(crate) struct HelpVisit<'s> {
    pub(crate) shared: &'s PagesState,
    pub(crate) peer: PeerAddress,
    pub(crate) site: Arc<SiteConfig>,
}

impl<'s> HelpVisit<'s> {
    async fn to_named_site(
        shared: &'s PagesState,
        peer: PeerAddress,
        name: &str,
    ) -> Result<Self, ApiError> {
        let id: SiteId = name.parse().map_err(|_| no_such_page())?;
        Ok(Self { shared, peer, site: shared.find_open_site(&id).await?.ok_or_else(no_such_page)? })
    }

    pub(crate) async fn read_help(
        &self,
        query: HelpQuery,
        tag: &str,
    ) -> Result<HelpContent, ApiError> {
        self.shared.limiter.spend(Resource::HelpRequests, &self.peer.anonymous_requester(), 1)?;
        self.shared.deps.desk_api.read_help(&self.site.id, query, tag.into()).await
    }

    pub(crate) async fn count_outcome(
        &self,
        outcome: HelpOutcome,
        subject: &str,
    ) -> Result<(), ApiError> {
        let Self { shared, peer, site } = self;
        shared.limiter.spend(Resource::HelpOutcomes, &peer.anonymous_requester(), 1)?;
        shared.deps.desk.count_help_outcome(&site.id, outcome, subject.into(), shared.now()).await
    }

    /// Other sites cannot make their visitors count. A lost count does not cost a visitor the page.
    async fn count_from_page(&self, outcome: HelpOutcome, subject: &str, headers: &HeaderMap) {
        if headers.get("sec-fetch-site").is_none_or(|sender| sender != "cross-site")
            && let Err(error) = self.count_outcome(outcome, subject).await
        {
            tracing::debug!(%error, "failed to count an outcome, showing the page anyway");
        }
    }

    async fn choose_language(&self, headers: &HeaderMap) -> Result<String, ApiError> {
        let offered = self.read_help(HelpQuery::Languages, "").await?.languages;
        let tags = header_text(headers, header::ACCEPT_LANGUAGE).split([',', ';', ' ']);
        let mut wanted = tags.filter_map(Language::from_tag).chain(offered.first().cloned());
        let chosen = wanted.find(|language| offered.is_empty() || offered.contains(language));
        Ok(chosen.as_ref().map_or("en", Language::as_str).into())
    }

    /// `parts` follow the site in the path. `de-DE` and `DE` lead to `de`, and all else to a page
    /// from which the visitor can go on.
    async fn answer_unknown_address(
        &self,
        parts: &[&str],
        search: &str,
        headers: &HeaderMap,
    ) -> Result<Response, ApiError> {
        // A hostile address must not make the page much longer than the request.
        let site_root = format!("./{}", "../".repeat(parts.len().saturating_sub(1).min(32)));
        if let [tag, rest @ ..] = parts
            && rest.len() <= 1
            && let Some(language) = Language::from_tag(tag)
            && language.as_str().parse::<Language>().is_ok()
        {
            let target = format!("{site_root}{language}/{}{search}", rest.concat());
            return Ok(Redirect::temporary(&target).into_response());
        }

        let language = self.choose_language(headers).await?;
        let page = HelpPage {
            site: Some(&self.site),
            root: &format!("{site_root}../../"),
            home: &format!("{site_root}{language}/"),
            language: &language,
            parameters: HelpParameters::default(),
            query: HelpQuery::Article(String::new()),
            content: HelpContent::default(),
        };
        Ok(page.build_response())
    }

    async fn build_sitemap(&self, host: &str) -> Result<Response, ApiError> {
        let requester = self.peer.anonymous_requester();
        self.shared.limiter.spend(Resource::HelpRequests, &requester, REQUESTS_PER_SITEMAP)?;
        let is_local = PageOrigin::from_header(&format!("http://{host}")).is_loopback();
        let origin = format!("{}://{host}", if is_local { "http" } else { "https" });
        let mut urls = Vec::new();
        for language in self.read_help(HelpQuery::Languages, "").await?.languages {
            let content = self.read_help(HelpQuery::Sitemap, language.as_str()).await?;
            let slugs = [""].into_iter().chain(content.links().map(|link| link.slug.as_str()));
            let slugs = slugs.take(MAX_SITEMAP_URLS - urls.len());
            urls.extend(slugs.map(|slug| article_url(&self.site, &origin, &language, slug)));
        }

        let sitemap = html! {
            urlset xmlns="http://www.sitemaps.org/schemas/sitemap/0.9" {
                @for address in urls { url { loc { (address) } } }
            }
        };
        let headers = [(header::CONTENT_TYPE, "application/xml; charset=utf-8")];
        Ok((headers, sitemap.into_string()).into_response())
    }
}

pub(crate) async fn serve_help_page(
    State(shared): State<Arc<PagesState>>,
    Extension(peer): Extension<PeerAddress>,
    Query(parameters): Query<HelpParameters>,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, HttpError> {
    let path = split_path(&uri);
    let host = header_text(&headers, header::HOST);
    let search = uri.query().map(|query| format!("?{query}")).unwrap_or_default();
    let redirect =
        |target: String| Redirect::temporary(&format!("./{target}{search}")).into_response();
    let (name, rest) = path.split_first().ok_or_else(no_such_page)?;
    if let ["" | "sitemap.xml"] = path[..] {
        shared.limiter.spend(Resource::HelpRequests, &peer.anonymous_requester(), 1)?;
        return Ok(redirect(format!("{}/{name}", find_site_of_host(&shared, host).await?)));
    }

    let visit = HelpVisit::to_named_site(&shared, peer, name).await?;
    let is_language = |tag: &str| tag.parse::<Language>().is_ok();
    Ok(match *rest {
        [] => redirect(format!("{name}/")),
        [""] => redirect(format!("{}/", visit.choose_language(&headers).await?)),
        ["sitemap.xml"] => visit.build_sitemap(host).await?,
        [language] if is_language(language) => redirect(format!("{language}/")),
        [language, slug] if is_language(language) => {
            let query = parameters.choose_query(slug);
            let content = visit.read_help(query.clone(), language).await?;
            if let Some(url) =
                content.article.as_ref().and_then(|(link, _)| link.source_url.as_ref())
            {
                return Ok(Redirect::temporary(url).into_response());
            }
            if matches!(query, HelpQuery::Search(_))
                && content.sections.is_empty()
                && !parameters.typing
            {
                visit.count_from_page(HelpOutcome::FoundNothing, &parameters.q, &headers).await;
            }
            let site = Some(&*visit.site);
            let root = "../../../";
            let home = "./";
            HelpPage { site, root, home, language, parameters, query, content }.build_response()
        }
        _ => visit.answer_unknown_address(rest, &search, &headers).await?,
    })
}

pub(crate) async fn serve_help_vote(
    State(shared): State<Arc<PagesState>>,
    Extension(peer): Extension<PeerAddress>,
    Query(parameters): Query<HelpParameters>,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Redirect, HttpError> {
    let [name, _, slug] = split_path(&uri)[..] else { return Err(no_such_page().into()) };
    let helped = parameters.helped.ok_or_else(no_such_page)?;
    let outcome = if helped { HelpOutcome::Helped } else { HelpOutcome::DidNotHelp };
    let visit = HelpVisit::to_named_site(&shared, peer, name).await?;
    visit.count_from_page(outcome, slug, &headers).await;
    Ok(Redirect::to(&format!("?helped={helped}#help.vote")))
}

/// Answers all paths without a route, because an old help centre may have used any of them.
pub(crate) async fn serve_old_path(
    State(shared): State<Arc<PagesState>>,
    Extension(peer): Extension<PeerAddress>,
    uri: Uri,
    headers: HeaderMap,
) -> Response {
    let host = header_text(&headers, header::HOST);
    match find_moved_article(&shared, peer, host, uri.path()).await {
        Some(target) => Redirect::permanent(&target).into_response(),
        None => serve_unknown_path(uri).await,
    }
}

async fn find_moved_article(
    shared: &PagesState,
    peer: PeerAddress,
    host: &str,
    path: &str,
) -> Option<String> {
    if path.starts_with("/v1/") {
        return None;
    }
    shared.limiter.spend(Resource::HelpRequests, &peer.anonymous_requester(), 1).ok()?;
    let site = find_site_of_host(shared, host).await.ok()?;
    let visit = HelpVisit::to_named_site(shared, peer, site.as_str()).await.ok()?;

    // As in `/hc/de-at/articles/1`.
    let tag = path.rsplit('/').skip(1).find(|part| Language::from_tag(part).is_some());
    let content = visit.read_help(HelpQuery::OldPath(path.into()), tag.unwrap_or("")).await.ok()?;
    let link = content.links().next()?;
    let root = "../".repeat(path.matches('/').count().saturating_sub(1));
    Some(format!("./{root}help/{site}/{}/{}", link.language, link.slug))
}

/// The only site, or else the only one with this domain.
async fn find_site_of_host(shared: &PagesState, host: &str) -> Result<SiteId, ApiError> {
    let domain = host.split(':').next().unwrap_or_default();
    let marks = vec![SiteMark::HelpDomain(domain.to_owned())];
    let mut sites = list_sites_including(&*shared.deps.desk, marks).await?;
    if sites.len() > 1 {
        sites.retain(|site| site.help_centre.domain.as_deref() == Some(domain));
    }
    if let [site] = &sites[..] { Ok(site.id.clone()) } else { Err(no_such_page()) }
}

/// The parts after the first folder.
fn split_path(uri: &Uri) -> Vec<&str> {
    uri.path().split('/').skip(2).collect()
}

fn header_text(headers: &HeaderMap, name: HeaderName) -> &str {
    headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}

fn no_such_page() -> ApiError {
    ApiError::NotFound("this page".into())
}
