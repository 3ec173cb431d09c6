//! Measures the search in long texts, and the cost of a large site. Time and memory need Linux.

use crate::bench_site::{BenchSite, write_article};
use crate::question_sets::XquadLine;
use crate::{BenchTable, percent, read_json_lines};
use frontdesk_assistant::BuiltInModel;
use frontdesk_desk_core::knowledge::help::{ArticleLibrary, HelpQuery};
use frontdesk_desk_rpc::assistant::Assistant as _;
use frontdesk_fakes::demo_site;
use std::path::Path;
use std::sync::Arc;

const PAGES: usize = 1_000;
const SECTIONS_OF_A_PAGE: usize = 5;
const WORDS_OF_A_HEADING: usize = 3;
const WORDS_OF_A_SECTION: usize = 40;
const TICKS_IN_A_SECOND: f64 = 100.0;

pub(crate) async fn measure_search(
    table: &mut BenchTable,
    xquad: &Path,
    language: &str,
    model: Option<&BuiltInModel>,
) {
    let lines: Vec<XquadLine> = read_json_lines(&xquad.join(format!("{language}.jsonl")));
    let articles = Vec::from_iter(
        lines.iter().enumerate().map(|(n, line)| write_article(&n.to_string(), "", &line.text)),
    );
    let site = BenchSite::start(&articles, Vec::new(), model).await;
    let mut library = ArticleLibrary::default();
    library.replace_articles(&Vec::from_iter(articles.iter().cloned().map(Arc::new)));

    let mut hits = Vec::new();
    for (article, line) in articles.iter().zip(lines) {
        for question in line.questions {
            let matches = site.assistant.search_sections(&demo_site(), question.clone()).await;
            let mut content = library.answer_visitor(&HelpQuery::Search(question), "en");
            library.put_matches_first(&mut content, &matches.expect("matches"), "en");
            hits.push(content.links().next().is_some_and(|link| link.slug == article.slug));
        }
    }
    table.print_row(
        &format!("xquad, search, top-1, {language}, %"),
        percent(hits.into_iter()),
        88.0..,
    );
}

pub(crate) async fn measure_large_site(
    table: &mut BenchTable,
    xquad: &Path,
    model: Option<&BuiltInModel>,
) {
    let lines: Vec<XquadLine> = read_json_lines(&xquad.join("en.jsonl"));
    let mut words = lines.iter().flat_map(|line| line.text.split_whitespace()).cycle();
    let mut write = |count| Vec::from_iter(words.by_ref().take(count)).join(" ");
    let articles = Vec::from_iter((0..PAGES).map(|page| {
        let sections = [(); SECTIONS_OF_A_PAGE]
            .map(|()| format!("## {}\n{}\n", write(WORDS_OF_A_HEADING), write(WORDS_OF_A_SECTION)));
        write_article(&page.to_string(), &write(WORDS_OF_A_HEADING), &sections.concat())
    }));

    let started = read_cpu_seconds();
    let site = BenchSite::start(&articles, Vec::new(), model).await;
    table.print_row("5,000 sections, CPU for indexing, s", read_cpu_seconds() - started, ..);

    let questions = Vec::from_iter(lines.iter().filter_map(|line| line.questions.first()));
    let started = read_cpu_seconds();
    for question in &questions {
        site.reply_to(question).await;
    }
    let millis = 1e3 * (read_cpu_seconds() - started) / questions.len() as f64;
    table.print_row("5,000 sections, CPU for a question, ms", millis, ..50.0);
    table.print_row(
        "5,000 sections, memory of the process, MiB",
        read_resident_mebibytes(),
        ..600.0,
    );
}

/// Adds up the CPU time of all threads.
fn read_cpu_seconds() -> f64 {
    let status = std::fs::read_to_string("/proc/self/stat").expect("Linux");
    let user_and_system = status.split(' ').skip(13).take(2);
    user_and_system.flat_map(str::parse::<f64>).sum::<f64>() / TICKS_IN_A_SECOND
}

fn read_resident_mebibytes() -> f64 {
    let status = std::fs::read_to_string("/proc/self/status").expect("Linux");
    let kibibytes = status.split_whitespace().skip_while(|word| *word != "VmRSS:").nth(1);
    kibibytes.and_then(|number| number.parse::<f64>().ok()).expect("a size") / 1024.0
}
