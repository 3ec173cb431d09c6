//! Crawls websites that are functions from a path to an answer.

use super::PageOutcome::*;
use super::*;
use frontdesk_core::time::{Millis, Timestamp};

const ORIGIN: &str = "https://shop.example";
const NOT_FOUND: Fetched = Err(WebFailure::Status(404));

type Fetched = Result<WebResource, WebFailure>;

fn urls(paths: &[&str]) -> Vec<String> {
    paths.iter().map(|path| format!("{ORIGIN}{path}")).collect()
}

fn page(path: &str, text: &str, links: &[&str]) -> Fetched {
    let content = Ok(CrawledPage {
        url: format!("{ORIGIN}{path}"),
        title: "Help".into(),
        language: None,
        markdown: text.into(),
        pictures: Vec::new(),
        is_shortened: false,
    });
    Ok(WebResource::Page { links: urls(links), content })
}

fn start_crawl(known: &[&str]) -> Crawl {
    let entered = parse_website_url(" shop.example/help#top").unwrap();
    Crawl::new(entered, vec!["/help/news/*".into()], urls(known), Timestamp::ZERO)
}

fn crawl(known: &[&str], website: impl Fn(&str) -> Fetched) -> CrawlHarvest {
    let mut crawl = start_crawl(known);
    loop {
        let visits = crawl.take_visits(Timestamp::ZERO);
        if visits.is_empty() {
            return crawl.into_harvest();
        }
        for visit in visits {
            let answer = website(visit.url.as_str().trim_start_matches(ORIGIN));
            crawl.record_answer(visit, answer);
        }
    }
}

fn kept_paths(harvest: &CrawlHarvest) -> Vec<&str> {
    harvest.pages.iter().map(|page| &page.url[ORIGIN.len()..]).collect()
}

fn outcomes(harvest: &CrawlHarvest) -> Vec<PageOutcome> {
    harvest.report.lines.iter().map(|line| line.outcome).collect()
}

#[test]
fn crawl_stays_in_its_folder_and_obeys_robots() {
    let links = [
        "/help/a?utm_source=x#b",
        "/cart",
        "/help/secret",
        "/help/news/1",
        "/help/a.pdf",
        "/help/out",
    ];

    let harvest = crawl(&[], |path| match path {
        "/robots.txt" => Ok(WebResource::Robots("User-agent: *\nDisallow: /help/secret".into())),
        "/help/sitemap.xml" => NOT_FOUND,
        "/sitemap.xml" => Ok(WebResource::Sitemap {
            pages: urls(&["/help/unlinked", "/tea", ".evil.example/help/a"]),
            sitemaps: urls(&["/sitemap.xml", ".evil.example/sitemap.xml"]),
        }),
        "/help/out" => Ok(WebResource::Redirect("http://169.254.169.254/".into())),
        "/help" | "/help/a" | "/help/unlinked" => page(path, path, &links),
        _ => panic!("fetched {path}"),
    });

    assert_eq!(kept_paths(&harvest), ["/help", "/help/a", "/help/unlinked"]);
    assert_eq!(outcomes(&harvest), [Outside, Disallowed, Excluded, NotAPage, Outside]);
}

#[test]
fn crawl_delay_sets_the_pause() {
    let mut crawl = start_crawl(&[]);
    let visit = crawl.take_visits(Timestamp::ZERO).remove(0);

    crawl.record_answer(
        visit,
        Ok(WebResource::Robots("User-agent: frontdesk\nCrawl-delay: 2".into())),
    );

    assert_eq!(crawl.pause_before_visits(), Millis::from_secs(2));
}

#[test]
fn endless_website_ends_with_a_line() {
    for second_link in ["a", "b"] {
        let harvest = crawl(&[], |path| match path.contains('.') {
            true => NOT_FOUND,
            false => page(path, path, &[&format!("{path}/a"), &format!("{path}/{second_link}")]),
        });

        assert!(outcomes(&harvest).contains(&OverLimit));
        assert_eq!(harvest.report.failure, None);
    }
}

#[test]
fn copies_and_print_views_are_left_out() {
    let links =
        ["/help/print.html", "/help/a?from=menu", "/help/a", "/help/a/", "/help/print-labels"];

    let harvest = crawl(&[], |path| match path {
        "/help" => page(path, "Welcome to our tea shop.", &links),
        "/help/print.html" => page(path, "All\n\nWelcome to our tea shop.\n\nWe ship daily.", &[]),
        "/help/print-labels" => page(path, "Use plain paper.", &[]),
        _ if path.starts_with("/help/a") => page(path, "We ship daily.", &[]),
        _ => NOT_FOUND,
    });

    assert_eq!(kept_paths(&harvest), ["/help", "/help/a", "/help/print-labels"]);
    assert_eq!(outcomes(&harvest), [Duplicate, Duplicate]);
}

#[test]
fn deleted_page_goes_and_unreachable_page_stays() {
    let harvest = crawl(&["/help", "/help/down", "/help/below", "/help/gone"], |path| match path {
        "/help" | "/help/below" => page(path, path, &["/help/down"]),
        "/help/down" => Err(WebFailure::Status(503)),
        _ => NOT_FOUND,
    });

    assert_eq!(harvest.lost, [page_article_id("https://shop.example/help/gone")]);
}

#[test]
fn failed_crawl_changes_nothing() {
    for expected in [Unreachable, Disallowed, Redirected, Missing, MostPagesLost] {
        let harvest = crawl(&["/help", "/help/a", "/help/b"], |path| match expected {
            Unreachable => Err(WebFailure::Status(500)),
            Disallowed => Ok(WebResource::Robots("User-agent: *\nDisallow: /".into())),
            Redirected if path == "/help" => Ok(WebResource::Redirect(format!("{ORIGIN}/help"))),
            MostPagesLost if !path.contains('.') => page(path, "We are back soon.", &[]),
            _ => NOT_FOUND,
        });

        assert_eq!(harvest.report.failure.unwrap().outcome, expected);
        assert!(harvest.pages.is_empty() && harvest.lost.is_empty());
    }
}

#[test]
fn error_page_with_a_request_id_fails_the_crawl() {
    let harvest = crawl(&["/help", "/help/a", "/help/bb"], |path| match path.contains('.') {
        true => NOT_FOUND,
        false => page(path, &format!("We are back soon. Request f{}", path.len()), &[]),
    });

    assert_eq!(harvest.report.failure.unwrap().outcome, MostPagesLost);
}

#[test]
fn only_the_first_crawl_follows_the_start_page_to_another_server() {
    let website = |path: &str| match path {
        "/help" => Ok(WebResource::Redirect("https://other.example/".into())),
        "https://other.example/" => page("/", "This domain is for sale.", &[]),
        _ => NOT_FOUND,
    };

    assert_eq!(crawl(&[], website).report.failure, None);
    assert_eq!(crawl(&["/help"], website).report.failure.unwrap().outcome, Redirected);
}
