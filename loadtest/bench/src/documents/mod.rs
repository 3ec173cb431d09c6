//! Writes the figures of the results file into the page beside it, so that none is typed twice.
//!
//! The page has blocks that begin with a comment and end with `<!-- end -->`. The comment says what
//! the block shows, and everything up to the end is replaced. A run is named by its measurement and
//! its case, such as `team cluster:1000`.
//!
//! | comment | block |
//! |---|---|
//! | `<!-- table TOML -->` | the runs of a [`Selection`] side by side, and how they were measured |
//! | `<!-- list TOML -->` | a row for each of those runs |
//! | `<!-- plot TOML -->` | the picture of a [`Plot`], which is written to its file |
//! | `<!-- figure RUN / [ROW / ]NAME -->` | one value, within a sentence |

mod tables;

pub use tables::format_table;

use crate::BenchResult;
use crate::results::{Figure, FigureValue, ResultsFile};
use frontdesk_loadtest::results::svg_line_picture;
use serde::Deserialize;
use std::path::{Path, PathBuf};
use tables::Selection;

const PAGE: &str = "README.md";
const BLOCK_END: &str = "<!-- end -->";

/// Draws one column of a run whose rows are named by numbers.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Plot {
    run: String,
    figure: String,
    /// From the page's folder.
    file: String,
    x_title: String,
    y_title: String,
    /// The label of a further line, which grows in proportion from the first point.
    proportional: Option<String>,
}

pub fn has_page(results_path: &Path) -> bool {
    results_path.with_file_name(PAGE).exists()
}

/// Rewrites the page and its pictures.
pub fn write_documents(results_path: &Path) -> BenchResult {
    for (path, text) in render_documents(results_path)? {
        let written = std::fs::write(&path, text);
        written.map_err(|error| format!("cannot write {}: {error}", path.display()))?;
    }
    Ok(())
}

/// Returns each file with the text that it should have.
fn render_documents(results_path: &Path) -> BenchResult<Vec<(PathBuf, String)>> {
    if !results_path.exists() {
        return Err(format!("there is no file {}", results_path.display()).into());
    }
    let results = ResultsFile::read(results_path)?;
    let page_path = results_path.with_file_name(PAGE);
    let page = std::fs::read_to_string(&page_path);
    let page = page.map_err(|error| format!("cannot read {}: {error}", page_path.display()))?;

    let files = render_page(&page, &results)?.into_iter();
    Ok(files.map(|(name, text)| (results_path.with_file_name(name), text)).collect())
}

/// Returns the pictures and then the page, each with its path from the page's folder.
fn render_page(page: &str, results: &ResultsFile) -> BenchResult<Vec<(String, String)>> {
    let mut files = Vec::new();
    let mut rendered = String::new();
    let mut rest = page;
    while let Some((before, after)) = rest.split_once("<!-- ") {
        let (comment, after) = after.split_once("-->").ok_or("a comment has no end")?;
        let (old_block, after) = after.split_once(BLOCK_END).unwrap_or(("<!--", ""));
        // Otherwise the text up to the end of the next block would be lost.
        if old_block.contains("<!--") {
            return Err(format!("the block `{}` lacks {BLOCK_END}", comment.trim()).into());
        }

        let block = render_block(comment, results, &mut files);
        let block = block.map_err(|error| format!("in the block `{}`: {error}", comment.trim()))?;
        rendered += &format!("{before}<!-- {comment}-->{block}{BLOCK_END}");
        rest = after;
    }

    files.push((PAGE.to_owned(), rendered + rest));
    Ok(files)
}

fn render_block(
    comment: &str,
    results: &ResultsFile,
    pictures: &mut Vec<(String, String)>,
) -> BenchResult<String> {
    let (kind, body) = comment.split_once(char::is_whitespace).unwrap_or((comment, ""));
    match kind {
        "table" => toml::from_str::<Selection>(body)?.render_table(results),
        "list" => toml::from_str::<Selection>(body)?.render_list(results),
        "figure" => Ok(find_figure(body.trim(), results)?.format_value()),
        "plot" => {
            let plot: Plot = toml::from_str(body)?;
            pictures.push((plot.file.clone(), plot.draw(results)?));
            Ok(format!("\n\n![A plot of {}]({})\n\n", plot.y_title, plot.file))
        }
        _ => Err("a block is a table, a list, a plot or a figure".into()),
    }
}

fn find_figure<'a>(path: &str, results: &'a ResultsFile) -> BenchResult<&'a Figure> {
    let (run, rest) = path.split_once(" / ").ok_or("write RUN / NAME")?;
    let (row, name) = rest.split_once(" / ").unwrap_or(("", rest));
    let mut figures = results.find_run(run)?.figures.iter();
    let figure = figures.find(|figure| figure.row == row && figure.name == name);
    Ok(figure.ok_or("the run has no such figure")?)
}

impl Plot {
    fn draw(&self, results: &ResultsFile) -> BenchResult<String> {
        let mut points = Vec::new();
        for figure in &results.find_run(&self.run)?.figures {
            if figure.name == self.figure
                && let FigureValue::Number(value) = figure.value
            {
                points.push((figure.row.parse::<f64>()?, value));
            }
        }
        let (first_x, first_y) = *points.first().ok_or("the run has no such figure")?;

        let in_proportion = Vec::from_iter(points.iter().map(|(x, _)| (*x, x * first_y / first_x)));
        let mut lines = vec![("measured".to_owned(), points)];
        lines.extend(self.proportional.clone().map(|label| (label, in_proportion)));
        Ok(svg_line_picture(&self.x_title, &self.y_title, &lines))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::results::Run;

    fn render(page: &str, p99_ms: f64) -> BenchResult<String> {
        let figures = vec![Figure::number("p99", p99_ms, "ms"), Figure::aim("fast", true)];
        let results = ResultsFile { runs: vec![Run::new("load", "small", figures)] };
        Ok(render_page(page, &results)?.remove(0).1)
    }

    #[test]
    fn page_and_pictures_agree_with_the_results_file() {
        let results = Path::new(env!("CARGO_MANIFEST_DIR")).join("../results.toml");

        for (path, text) in render_documents(&results).unwrap() {
            let is_current = std::fs::read_to_string(&path).unwrap() == text;
            assert!(is_current, "{} is stale: run `make bench WHAT=documents`", path.display());
        }
    }

    #[test]
    fn new_figure_replaces_only_the_blocks() {
        let page = "It takes <!-- figure load small / p99 -->?<!-- end -->.\n\
            <!-- table runs = ['load small']\nfigures = ['p99'] --><!-- end -->\nThe end.";

        let rendered = render(&render(page, 7.0).unwrap(), 1234.4).unwrap();

        assert!(rendered.starts_with("It takes <!-- figure load small / p99 -->1,234 ms<!--"));
        assert!(rendered.contains("| p99 | 1,234 ms |\n\n"), "{rendered}");
        assert!(rendered.ends_with("<!-- end -->\nThe end."), "{rendered}");
        assert!(!rendered.contains("7 ms"), "{rendered}");
    }

    #[test]
    fn block_that_cannot_be_filled_is_an_error() {
        for (page, expected) in [
            ("<!-- figure load large / p99 --><!-- end -->", "no run `load large`"),
            ("<!-- figure load small / p50 --><!-- end -->", "no such figure"),
            ("<!-- list runs = ['load small']\nfigures = ['p50'] --><!-- end -->", "`p50`"),
            ("<!-- figure load small / p99 -->", "lacks"),
            ("<!-- figure a --> text <!-- figure load small / p99 --><!-- end -->", "lacks"),
            ("<!-- tabel --><!-- end -->", "a block is"),
        ] {
            let error = render(page, 1.0).unwrap_err().to_string();
            assert!(error.contains(expected), "{page}: {error}");
        }
    }
}
