//! Tells a team what became of each address of a crawl.

use super::addresses::MAX_PAGE_URL_BYTES;
use frontdesk_core::shortened::Shortened;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const MAX_LINES_PER_OUTCOME: u32 = 50;
const MAX_DETAIL_BYTES: usize = 200;

/// In the order of the report. `websites.proto` explains them. The names are stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[derive(Serialize, Deserialize, strum::Display, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum PageOutcome {
    Read,
    Shortened,
    PrivateAddress,
    Unreachable,
    Missing,
    NeedsJavascript,
    TooLarge,
    Broken,
    OverLimit,
    Disallowed,
    Excluded,
    NoText,
    NotAPage,
    Duplicate,
    Outside,
    Redirected,
    PictureNotCopied,
    MostPagesLost,
}

impl PageOutcome {
    pub fn at(self, url: &str) -> CrawlLine {
        let url = Shortened::to_bytes(url, MAX_PAGE_URL_BYTES).with_ellipsis().into();
        CrawlLine { outcome: self, url, detail: String::new() }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CrawlLine {
    pub outcome: PageOutcome,
    pub url: String,
    pub detail: String,
}

impl CrawlLine {
    pub fn with_detail(self, detail: &str) -> Self {
        Self {
            detail: Shortened::to_bytes(detail, MAX_DETAIL_BYTES).with_ellipsis().into(),
            ..self
        }
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CrawlReport {
    pub counts: BTreeMap<PageOutcome, u32>,
    /// The first few of each outcome.
    pub lines: Vec<CrawlLine>,
    /// A failed crawl changes no article.
    pub failure: Option<CrawlLine>,
}

impl CrawlReport {
    pub fn add_line(&mut self, line: CrawlLine) {
        let count = self.counts.entry(line.outcome).or_default();
        *count += 1;
        if *count <= MAX_LINES_PER_OUTCOME {
            self.lines.push(line);
        }
    }
}
