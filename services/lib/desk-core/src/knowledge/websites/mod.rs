//! Decides which pages of a team's website are read, and which of them become articles.
//! Everything that a website sends is untrusted.

mod addresses;
mod crawl;
mod pages;
mod report;
#[cfg(test)]
mod tests;

pub use addresses::{page_article_id, parse_website_url};
pub use crawl::{Crawl, CrawlHarvest, CrawlVisit};
pub use pages::{CrawledPage, choose_page_slugs};
pub use report::{CrawlLine, CrawlReport, PageOutcome};

use serde::{Deserialize, Serialize};

/// The content that a crawl expects at an address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub enum WebResourceKind {
    Robots,
    Sitemap,
    Page,
    Picture,
}

/// The content of an address. All addresses in it are absolute.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub enum WebResource {
    Robots(String),
    Sitemap {
        pages: Vec<String>,
        sitemaps: Vec<String>,
    },
    Page {
        links: Vec<String>,
        content: Result<CrawledPage, PageOutcome>,
    },
    /// Only for a page, because the crawl must check the target as it checks a link.
    Redirect(String),
    Picture(Vec<u8>),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub enum WebFailure {
    Status(u16),
    Unreachable(String),
    Rejected(PageOutcome),
}

impl WebFailure {
    pub fn to_line(&self, url: &str) -> CrawlLine {
        let (outcome, detail) = match self {
            Self::Status(code @ (408 | 429 | 500..)) => {
                (PageOutcome::Unreachable, format!("HTTP {code}"))
            }
            Self::Status(code) => (PageOutcome::Missing, format!("HTTP {code}")),
            Self::Unreachable(cause) => (PageOutcome::Unreachable, cause.clone()),
            Self::Rejected(outcome) => (*outcome, String::new()),
        };
        outcome.at(url).with_detail(&detail)
    }
}
