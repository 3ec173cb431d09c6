//! One pass through a website: `robots.txt`, the start page, and then sitemaps and links, nearest
//! first. Every crawl ends, whatever the website answers.

use super::addresses::{
    MAX_PAGE_URL_BYTES, choose_folder, is_file_url, page_article_id, parse_page_url,
};
use super::pages::{count_distinct_texts, drop_duplicates};
use super::{
    CrawlLine, CrawlReport, CrawledPage, PageOutcome, WebFailure, WebResource, WebResourceKind,
};
use frontdesk_conversation::automation::queue_routes::matches_pattern;
use frontdesk_core::ids::ArticleId;
use frontdesk_core::time::{Millis, Timestamp};
use std::collections::{BTreeSet, VecDeque};
use texting_robots::Robot;
use url::{Position, Url};

/// As in the header `User-Agent`.
const ROBOT_NAME: &str = "Frontdesk";
const MAX_REQUESTS: u32 = 2_000;
const MAX_SEEN_ADDRESSES: usize = 20_000;
const MAX_SITEMAPS: usize = 50;
/// Links and redirects in a row.
const MAX_DEPTH: u8 = 20;
const MAX_TEXT_BYTES: usize = 32 * 1024 * 1024;
const MAX_DURATION: Millis = Millis::from_mins(60);
const MAX_FAILURES_IN_A_ROW: u32 = 40;
const PARALLEL_REQUESTS: usize = 4;
const PAUSE_AFTER_FAILURE: Millis = Millis::from_secs(1);
const MAX_CRAWL_DELAY_SECS: f32 = 60.0;
/// A smaller website may lose half its pages in an ordinary edit.
const MIN_PAGES_TO_GUARD: usize = 3;

/// An address to fetch.
#[derive(Debug, Clone)]
pub struct CrawlVisit {
    pub url: Url,
    pub kind: WebResourceKind,
    depth: u8,
    is_retry: bool,
}

pub struct CrawlHarvest {
    /// The beginning of the pages' addresses.
    pub folder: String,
    pub pages: Vec<CrawledPage>,
    /// Pages of the last crawl that must go. An unreachable page stays.
    pub lost: Vec<ArticleId>,
    /// The website wants this pause before each further request.
    pub delay: Millis,
    pub report: CrawlReport,
}

pub struct Crawl {
    entered: Url,
    excluded_paths: Vec<String>,
    known_urls: Vec<String>,
    ends_at: Timestamp,
    /// Unknown until the start page has answered.
    folder: Option<String>,
    robots: Option<Robot>,
    delay: Millis,

    queue: VecDeque<CrawlVisit>,
    seen_pages: BTreeSet<Url>,
    seen_sitemaps: BTreeSet<Url>,
    request_count: u32,
    failures_in_a_row: u32,

    pages: Vec<CrawledPage>,
    unreachable: BTreeSet<ArticleId>,
    report: CrawlReport,
}

impl Crawl {
    /// `known_urls` are the pages of the last good crawl.
    pub fn new(
        entered: Url,
        excluded_paths: Vec<String>,
        known_urls: Vec<String>,
        now: Timestamp,
    ) -> Self {
        let mut crawl = Self {
            entered: entered.clone(),
            excluded_paths,
            known_urls,
            ends_at: now + MAX_DURATION,
            folder: None,
            robots: None,
            delay: Millis::ZERO,
            queue: VecDeque::new(),
            seen_pages: BTreeSet::new(),
            seen_sitemaps: BTreeSet::new(),
            request_count: 0,
            failures_in_a_row: 0,
            pages: Vec::new(),
            unreachable: BTreeSet::new(),
            report: CrawlReport::default(),
        };
        crawl.queue_start(entered, 0);
        crawl
    }

    pub fn page_count(&self) -> usize {
        self.pages.len()
    }

    pub fn pause_before_visits(&self) -> Millis {
        if self.failures_in_a_row > 0 { self.delay.max(PAUSE_AFTER_FAILURE) } else { self.delay }
    }

    /// These may run at once, and each needs `record_answer`. Empty at the end of the crawl.
    pub fn take_visits(&mut self, now: Timestamp) -> Vec<CrawlVisit> {
        let text_bytes: usize = self.pages.iter().map(|page| page.markdown.len()).sum();
        let is_full = self.request_count >= MAX_REQUESTS || text_bytes >= MAX_TEXT_BYTES;
        if now >= self.ends_at {
            // A slow day must cost no page. A full crawl does, or sources could grow without end.
            self.unreachable
                .extend(self.queue.iter().map(|visit| page_article_id(visit.url.as_str())));
            return Vec::new();
        }
        if is_full || self.report.failure.is_some() {
            return Vec::new();
        }

        // The only page that links to them may have failed.
        if self.queue.is_empty() {
            self.queue_pages(&self.known_urls.clone(), MAX_DEPTH);
        }

        let may_hurry = self.folder.is_some() && self.delay == Millis::ZERO;
        let count = if may_hurry { PARALLEL_REQUESTS } else { 1 };
        self.queue.drain(..count.min(self.queue.len())).collect()
    }

    pub fn record_answer(&mut self, visit: CrawlVisit, answer: Result<WebResource, WebFailure>) {
        self.request_count += 1;
        let resource = match answer {
            Ok(resource) => resource,
            Err(failure) => return self.record_failure(visit, &failure),
        };

        self.failures_in_a_row = 0;
        match resource {
            WebResource::Robots(text) => self.record_robots(&visit.url, &text),
            WebResource::Redirect(target) => self.record_redirect(&visit, &target),
            WebResource::Sitemap { pages, sitemaps } => {
                self.queue_sitemaps(&sitemaps);
                // A shop's sitemap may list far more products than a crawl remembers.
                let inside = pages.into_iter().filter(|page| self.is_in_folder(page));
                self.queue_pages(&Vec::from_iter(inside), 1);
            }
            WebResource::Page { links, content } => {
                if self.folder.is_none() {
                    if self.has_left_known_server(&visit.url) {
                        let line = PageOutcome::Redirected.at(self.entered.as_str());
                        return self.leave_out(line.with_detail(visit.url.as_str()));
                    }
                    self.enter_folder(&visit.url, &links);
                }
                match content {
                    Ok(page) => self.record_page(page),
                    Err(outcome) => self.report.add_line(outcome.at(visit.url.as_str())),
                }
                self.queue_pages(&links, visit.depth + 1);
            }
            WebResource::Picture(_) => {}
        }
    }

    pub fn into_harvest(self) -> CrawlHarvest {
        let mut report = self.report;
        if report.failure.is_none() {
            for visit in &self.queue {
                report.add_line(PageOutcome::OverLimit.at(visit.url.as_str()));
            }
        }
        let mut pages = drop_duplicates(self.pages, &mut report);

        // A website under maintenance answers every address with one page, or with an error.
        let known = self.known_urls.iter().filter_map(|url| parse_page_url(url));
        let expected = known.filter(|url| !is_excluded(&self.excluded_paths, url)).count();
        if pages.is_empty() {
            let first_line = report.lines.first().cloned();
            report
                .failure
                .get_or_insert(first_line.unwrap_or(PageOutcome::NoText.at(self.entered.as_str())));
        } else if expected >= MIN_PAGES_TO_GUARD && 2 * count_distinct_texts(&pages) < expected {
            report.failure.get_or_insert(PageOutcome::MostPagesLost.at(self.entered.as_str()));
        }

        let mut staying = self.unreachable;
        staying.extend(pages.iter().map(CrawledPage::article_id));
        let known = self.known_urls.iter().map(|url| page_article_id(url));
        let mut lost = Vec::from_iter(known.filter(|id| !staying.contains(id)));
        if report.failure.is_some() {
            pages.clear();
            lost.clear();
        }
        CrawlHarvest {
            folder: self.folder.unwrap_or_default(),
            pages,
            lost,
            delay: self.delay,
            report,
        }
    }

    fn record_page(&mut self, mut page: CrawledPage) {
        page.pictures.retain(|address| {
            Url::parse(address).is_ok_and(|url| !self.is_on_server(&url) || self.is_allowed(&url))
        });
        self.pages.push(page);
    }

    fn record_failure(&mut self, visit: CrawlVisit, failure: &WebFailure) {
        let line = failure.to_line(visit.url.as_str());
        if *failure == WebFailure::Status(429) {
            self.delay = self.delay.max(PAUSE_AFTER_FAILURE);
        }

        if line.outcome == PageOutcome::Unreachable {
            self.failures_in_a_row += 1;
            if !visit.is_retry {
                return self.queue.push_front(CrawlVisit { is_retry: true, ..visit });
            }
            self.unreachable.insert(page_article_id(visit.url.as_str()));
        }

        // A website needs neither `robots.txt` nor a sitemap.
        if visit.kind == WebResourceKind::Page || line.outcome != PageOutcome::Missing {
            self.leave_out(line);
        }
    }

    fn leave_out(&mut self, line: CrawlLine) {
        if self.folder.is_none() || self.failures_in_a_row >= MAX_FAILURES_IN_A_ROW {
            self.report.failure = Some(line.clone());
        }
        self.report.add_line(line);
    }

    fn record_robots(&mut self, url: &Url, text: &str) {
        let Ok(robots) = Robot::new(ROBOT_NAME, text.as_bytes()) else {
            return self.leave_out(PageOutcome::Broken.at(url.as_str()));
        };
        if let Some(start) = self.queue.front().filter(|start| !robots.allowed(start.url.as_str()))
        {
            self.leave_out(PageOutcome::Disallowed.at(start.url.as_str()));
        }

        let delay_secs = robots.delay.unwrap_or_default().min(MAX_CRAWL_DELAY_SECS);
        self.delay = Millis::new((delay_secs * 1_000.0) as u64);
        self.robots = Some(robots);
    }

    /// Only the entered address may lead to another server.
    fn record_redirect(&mut self, visit: &CrawlVisit, target: &str) {
        let line = |outcome: PageOutcome| outcome.at(visit.url.as_str()).with_detail(target);
        match parse_page_url(target).filter(|_| visit.depth < MAX_DEPTH) {
            None => self.leave_out(line(PageOutcome::Redirected)),
            Some(url) if self.folder.is_none() => self.queue_start(url, visit.depth + 1),
            Some(url) if self.is_in_folder(target) => {
                self.report.add_line(line(PageOutcome::Redirected));
                self.queue_page(url, visit.depth + 1);
            }
            Some(_) => self.report.add_line(line(PageOutcome::Outside)),
        }
    }

    /// An expired domain or hosting plan may redirect to a stranger's pages.
    fn has_left_known_server(&self, start: &Url) -> bool {
        let server = |url: &Url| {
            url[Position::BeforeHost..Position::BeforePath].trim_start_matches("www.").to_owned()
        };
        let known = self.known_urls.first().and_then(|url| parse_page_url(url));
        known.is_some_and(|known| ![server(&known), server(&self.entered)].contains(&server(start)))
    }

    fn enter_folder(&mut self, start: &Url, links: &[String]) {
        let folder = choose_folder(&self.entered, start, links);
        let mut sitemaps = vec![format!("{folder}sitemap.xml")];
        sitemaps.extend(start.join("/sitemap.xml").map(String::from));
        sitemaps.extend(self.robots.iter().flat_map(|robots| robots.sitemaps.clone()));

        self.folder = Some(folder);
        self.queue_sitemaps(&sitemaps);
    }

    fn queue_start(&mut self, url: Url, depth: u8) {
        self.robots = None;
        if let Ok(robots_url) = url.join("/robots.txt") {
            self.queue_visit(robots_url, WebResourceKind::Robots, depth);
        }
        self.seen_pages.insert(url.clone());
        self.queue_visit(url, WebResourceKind::Page, depth);
    }

    fn queue_sitemaps(&mut self, addresses: &[String]) {
        for url in addresses.iter().filter_map(|address| parse_page_url(address)) {
            if self.seen_sitemaps.len() < MAX_SITEMAPS
                && self.is_on_server(&url)
                && self.is_allowed(&url)
                && self.seen_sitemaps.insert(url.clone())
            {
                self.queue_visit(url, WebResourceKind::Sitemap, 0);
            }
        }
    }

    fn queue_pages(&mut self, addresses: &[String], depth: u8) {
        for url in addresses.iter().filter_map(|address| parse_page_url(address)) {
            self.queue_page(url, depth);
        }
    }

    fn queue_page(&mut self, url: Url, depth: u8) {
        let has_room = self.seen_pages.len() < MAX_SEEN_ADDRESSES;
        if !has_room || !self.is_on_server(&url) || !self.seen_pages.insert(url.clone()) {
            return;
        }

        let outcome = if !self.is_in_folder(url.as_str()) {
            PageOutcome::Outside
        } else if is_excluded(&self.excluded_paths, &url) {
            PageOutcome::Excluded
        } else if !self.is_allowed(&url) {
            PageOutcome::Disallowed
        } else if is_file_url(&url) {
            PageOutcome::NotAPage
        } else if depth > MAX_DEPTH || url.as_str().len() > MAX_PAGE_URL_BYTES {
            PageOutcome::OverLimit
        } else {
            return self.queue_visit(url, WebResourceKind::Page, depth);
        };
        self.report.add_line(outcome.at(url.as_str()));
    }

    fn queue_visit(&mut self, url: Url, kind: WebResourceKind, depth: u8) {
        self.queue.push_back(CrawlVisit { url, kind, depth, is_retry: false });
    }

    fn is_allowed(&self, url: &Url) -> bool {
        self.robots.as_ref().is_none_or(|robots| robots.allowed(url.as_str()))
    }

    fn is_in_folder(&self, address: &str) -> bool {
        self.folder.as_ref().is_some_and(|folder| address.starts_with(folder))
    }

    fn is_on_server(&self, url: &Url) -> bool {
        let root = format!("{}/", &url[..Position::BeforePath]);
        self.folder.as_ref().is_some_and(|folder| folder.starts_with(&root))
    }
}

fn is_excluded(patterns: &[String], url: &Url) -> bool {
    let forms = [url.as_str(), url.path()];
    patterns.iter().any(|pattern| forms.iter().any(|form| matches_pattern(pattern, form)))
}
