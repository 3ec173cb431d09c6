//! `make bench WHAT=assistant`: measures the assistant on questions that others have collected,
//! and fails if a figure misses its target. The handbook's "How often the assistant is right"
//! describes the folder.

mod bench_site;
mod long_texts;
mod message_classes;
mod question_sets;

use frontdesk_assistant::BuiltInModel;
use std::env;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

#[derive(Default)]
struct BenchTable {
    has_miss: bool,
}

impl BenchTable {
    fn print_row(&mut self, name: &str, value: f64, target: impl std::ops::RangeBounds<f64>) {
        // A share of no questions.
        if value.is_nan() {
            return;
        }
        let is_met = target.contains(&value);
        self.has_miss |= !is_met;
        println!("{name:<64}{value:>8.2}{}", if is_met { "" } else { "  misses its target" });
    }
}

#[tokio::main]
async fn main() -> ExitCode {
    let mut table = BenchTable::default();
    println!("Without a model");
    if is_chosen("classes") {
        message_classes::measure_classes(&mut table);
    }
    measure_matching(&mut table, None).await;

    if let Some(folder) = env::var_os("MODEL").filter(|folder| !folder.is_empty()) {
        println!("\nWith the model in {}", folder.display());
        let model = BuiltInModel::load(Path::new(&folder)).expect("a model");
        measure_matching(&mut table, Some(&model)).await;
    }
    ExitCode::from(u8::from(table.has_miss))
}

async fn measure_matching(table: &mut BenchTable, model: Option<&BuiltInModel>) {
    for set in question_sets::find_question_sets(Path::new("")) {
        if is_chosen(&set) {
            question_sets::measure_question_set(table, &set, model).await;
        }
    }

    let has_long_texts = data_folder().join("xquad").exists();
    if has_long_texts && is_chosen("xquad") {
        for language in ["en", "de", "zh"] {
            long_texts::measure_search(table, language, model).await;
        }
    }
    if has_long_texts && is_chosen("large-site") {
        long_texts::measure_large_site(table, model).await;
    }
}

/// The arguments after the folder choose measurements by the beginning of their names.
fn is_chosen(name: &str) -> bool {
    env::args().len() <= 2 || env::args().skip(2).any(|start| name.starts_with(&start))
}

fn data_folder() -> PathBuf {
    let folder = env::args_os().nth(1).map(PathBuf::from);
    folder.filter(|folder| folder.is_dir()).expect("name the folder with the data")
}

fn read_json_lines<T: serde::de::DeserializeOwned>(file: &str) -> Vec<T> {
    let path = format!("{}/{file}", data_folder().display());
    let text = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path}: {error}"));
    let parse = |line| serde_json::from_str(line).unwrap_or_else(|error| panic!("{path}: {error}"));
    text.lines().map(parse).collect()
}

fn percent(cases: impl Iterator<Item = bool>) -> f64 {
    let (hits, all) = cases.fold((0, 0), |(hits, all), is_hit| (hits + u32::from(is_hit), all + 1));
    100.0 * f64::from(hits) / f64::from(all)
}
