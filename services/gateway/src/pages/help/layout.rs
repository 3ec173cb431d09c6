//! The HTML of help centres and of the handbook. Their style and script are in `web/src/help`.

use super::built_json::BuiltJson;
use super::parameters::HelpParameters;
use crate::pages::built_pages::PAGE_CSP;
use axum::http::{StatusCode, header};
use axum::response::{self, IntoResponse, Response};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontdesk_desk_core::knowledge::articles::render_article;
use frontdesk_desk_core::knowledge::help::{
    ArticleLink, CATEGORY_PAGE_SIZE, HelpContent, HelpQuery, HelpSection, article_url,
};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::sites::configuration::widget::WidgetTheme;
use maud::{DOCTYPE, Html, html};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use ring::digest::{SHA256, digest};
use serde_json::Value;

/// The widget's texts by language and key, and `languageName`.
static PAGE_TEXTS: BuiltJson<Value, Value> = BuiltJson::new("widget/help-texts.json", |json| json);

pub(super) struct HelpPage<'p> {
    /// `None` in the handbook.
    pub(super) site: Option<&'p SiteConfig>,
    /// The relative addresses of the gateway and of the overview. Both end with a slash.
    pub(super) root: &'p str,
    pub(super) home: &'p str,
    pub(super) language: &'p str,
    pub(super) parameters: HelpParameters,
    pub(super) query: HelpQuery,
    pub(super) content: HelpContent,
}

impl HelpPage<'_> {
    pub(super) fn build_response(&self) -> Response {
        let color = self.site.and_then(|site| site.widget.color.as_deref());
        let style =
            color.map(|color| format!(":root{{--site-accent:{color}}}")).unwrap_or_default();
        let hash = STANDARD.encode(digest(&SHA256, style.as_bytes()));
        let policy = format!("{PAGE_CSP}; frame-ancestors 'none'")
            .replace("style-src", &format!("style-src 'sha256-{hash}'"))
            .replace("form-action 'none'", "form-action 'self'");
        let theme = self.site.and_then(|site| site.widget.theme);
        let theme = theme.map(|theme| if theme == WidgetTheme::Dark { "dark" } else { "light" });
        let page = html! {
            (DOCTYPE)
            html lang=(self.language) dir="auto" data-theme=[theme] {
                head { (self.draw_head()) style { (style) } }
                body { (self.draw_header()) main { (self.draw_main()) } }
            }
        };

        let status = if self.is_missing() { StatusCode::NOT_FOUND } else { StatusCode::OK };
        let headers =
            [(header::CONTENT_SECURITY_POLICY, &*policy), (header::CACHE_CONTROL, "no-cache")];
        (status, headers, response::Html(page.into_string())).into_response()
    }

    fn is_missing(&self) -> bool {
        let names_one = matches!(self.query, HelpQuery::Article(_) | HelpQuery::Category { .. });
        names_one && self.content.sections.is_empty()
    }

    fn text(&self, key: &str) -> &'static str {
        let find = |language: &str| PAGE_TEXTS.current()[language][key].as_str();
        find(self.language).or_else(|| find("en")).unwrap_or_default()
    }

    fn site_title(&self) -> &str {
        self.site.map_or("Frontdesk", |site| site.title.as_str())
    }

    fn overview_title(&self) -> &str {
        if self.site.is_some() { self.text("helpCentre") } else { "Handbook" }
    }

    fn category_title<'n>(&self, name: &'n str) -> &'n str {
        if name.is_empty() { self.text("helpArticles") } else { name }
    }

    fn page_title(&self) -> &str {
        match (&self.content.article, &self.query) {
            _ if self.is_missing() => self.text("helpMissing"),
            (Some((link, _)), _) => &link.title,
            (_, HelpQuery::Category { name, .. }) => self.category_title(name),
            (_, HelpQuery::Search(_)) => self.text("helpResults"),
            _ => self.overview_title(),
        }
    }

    fn category_url(&self, name: &str) -> String {
        format!("{}?category={}", self.home, utf8_percent_encode(name, NON_ALPHANUMERIC))
    }

    fn logo_url(&self) -> Option<String> {
        Some(format!("{}v1/images/{}", self.root, self.site?.widget.logo?))
    }

    fn shown_slug(&self) -> &str {
        self.content.article.as_ref().map_or("", |(link, _)| link.slug.as_str())
    }

    fn draw_head(&self) -> Html {
        html! {
            meta charset="utf-8";
            meta name="viewport" content="width=device-width,initial-scale=1";
            title { (self.page_title()) " · " (self.site_title()) }
            @if self.site.is_none() || matches!(self.query, HelpQuery::Search(_)) {
                meta name="robots" content="noindex";
            }
            @if let (Some(site), Some((shown, _))) = (self.site, &self.content.article) {
                @let url_in = |language| article_url(site, self.root, language, &shown.slug);
                meta name="description" content=(shown.excerpt);
                link rel="canonical" href=(url_in(&shown.language));
                @for language in &self.content.languages {
                    link rel="alternate" hreflang=(language) href=(url_in(language));
                }
            }
            link rel="icon" href=(self.logo_url().as_deref().unwrap_or("data:,"));
            link rel="stylesheet" href={ (self.root) "widget/help-page.css" };
            script defer src={ (self.root) "widget/help-page.js" } {}
            @if let Some(site) = self.site {
                script defer src={ (self.root) "widget/loader.js" } data-site-key=(site.widget_key) {}
            }
        }
    }

    fn draw_header(&self) -> Html {
        let label = self.text("helpSearch");
        html! {
            header {
                a.brand href=(self.home) {
                    @if let Some(logo) = self.logo_url() { img src=(logo) alt=""; }
                    strong { (self.site_title()) } " " span { (self.overview_title()) }
                }
                @if self.content.languages.len() > 1 {
                    nav.languages aria-label=(self.text("helpLanguages")) {
                        @for tag in self.content.languages.iter().map(|one| one.as_str()) {
                            a href={ "../" (tag) "/" (self.shown_slug()) } lang=(tag)
                                aria-current=[(tag == self.language).then_some("true")] {
                                (PAGE_TEXTS.current()[tag]["languageName"].as_str().unwrap_or(tag))
                            }
                        }
                    }
                }
                form role="search" action=(self.home) {
                    @if self.query == HelpQuery::Overview { h1 { (self.text("yourMessage")) } }
                    input type="search" name="q" value=(self.parameters.q) maxlength="200"
                        autocomplete="off" aria-label=(label) placeholder=(label);
                }
            }
        }
    }

    fn draw_main(&self) -> Html {
        let HelpContent { sections, article, .. } = &self.content;
        html! {
            @if let (Some((link, body)), [section]) = (article, &sections[..]) {
                (self.draw_article(link, body, &section.category))
                @if section.article_count > 1 { aside { (self.draw_category(section)) } }
            } @else if self.query == HelpQuery::Overview && !sections.is_empty() {
                div.categories { @for one in sections { section { (self.draw_category(one)) } } }
            } @else {
                div.results {
                    h1 { (self.page_title()) }
                    @for section in sections { (self.draw_links(section)) }
                    @if sections.is_empty() { p.nothing { (self.text("helpNothingFound")) } }
                    @if let (HelpQuery::Category { name, page }, [all]) = (&self.query, &sections[..]) {
                        @let next = usize::from(*page) + 1;
                        @if next * CATEGORY_PAGE_SIZE < all.article_count {
                            a.more rel="next" href={ (self.category_url(name)) "&page=" (next) } {
                                (self.text("helpMore"))
                            }
                        }
                    }
                }
            }
            @if self.site.is_some() { button.contact hidden { (self.text("helpContact")) } }
        }
    }

    fn draw_category(&self, section: &HelpSection) -> Html {
        let address = self.category_url(&section.category);
        html! {
            h2 { a href=(address) { (self.category_title(&section.category)) } }
            (self.draw_links(section))
            @if section.article_count > section.links.len() {
                a.more href=(address) { (self.text("showAll")) " (" (section.article_count) ")" }
            }
        }
    }

    fn draw_links(&self, section: &HelpSection) -> Html {
        html! {
            ul.links {
                @for link in &section.links {
                    @let current = (link.slug == self.shown_slug()).then_some("page");
                    li lang=(link.language) dir="auto" {
                        a href={ (self.home) (link.slug) (link.fragment()) } aria-current=[current] {
                            (link.title)
                        }
                        @if !link.excerpt.is_empty() { p { (link.excerpt) } }
                    }
                }
            }
        }
    }

    fn draw_article(&self, link: &ArticleLink, markdown: &str, category: &str) -> Html {
        let body = render_article(markdown, |address| match address.strip_prefix('/') {
            Some(path) => format!("{}{path}", self.root),
            None => address.into(),
        });
        html! {
            article {
                p.trail {
                    a href=(self.home) { (self.overview_title()) } " › "
                    a href=(self.category_url(category)) { (self.category_title(category)) }
                }
                h1 lang=(link.language) dir="auto" { (link.title) }
                div.article-body lang=(link.language) dir="auto" { (Html::from_already_escaped(body)) }
                @if self.site.is_some() {
                    // The dot keeps this id apart from those of headings.
                    form.vote id="help.vote" method="post" {
                        @if self.parameters.helped.is_some() {
                            p { (self.text("ratingThanks")) }
                        } @else {
                            p { (self.text("helpQuestion")) }
                            button formaction="?helped=true" { (self.text("helpYes")) }
                            button formaction="?helped=false" { (self.text("helpNo")) }
                        }
                    }
                }
            }
        }
    }
}
