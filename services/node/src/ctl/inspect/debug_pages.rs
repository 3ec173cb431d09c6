//! `frontdesk ctl debug`: prints the debug pages of processes. Their health listeners require the
//! admin token.

use crate::cli::{DebugPageArgs, OutputFormat};
use crate::ctl::error::CtlError;
use crate::ctl::printing::output::print_json;
use crate::ctl::printing::table;
use crate::ctl::{cluster, request_health_listener};
use crate::health_listener::{format_cell, ordered_field_names};
use serde_json::{Value, json};
use std::path::PathBuf;

/// Prints one page of each process, or the list of pages.
pub(crate) async fn print_debug_page(
    mut args: DebugPageArgs,
    config: Option<PathBuf>,
    output: OutputFormat,
) -> Result<(), CtlError> {
    let (names, addresses) = if args.processes.is_empty() {
        (&args.health_listener.health_addresses, args.health_listener.health_addresses.clone())
    } else {
        let (addresses, token) =
            cluster::fetch_health_addresses_and_token(&args.processes, config).await?;
        if args.health_listener.admin_token.is_empty() {
            args.health_listener.admin_token = token;
        }
        (&args.processes, addresses)
    };

    let page = args.page.as_deref().unwrap_or_default();
    if !page.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'-') {
        return Err(CtlError::Usage("page names consist of lowercase letters and hyphens".into()));
    }

    let path = if page.is_empty() { "/debug".to_owned() } else { format!("/debug/{page}") };
    let mut answers = Vec::new();
    for (name, address) in names.iter().zip(&addresses) {
        let token = &args.health_listener.admin_token;
        let answer =
            request_health_listener(token, address, reqwest::Method::GET, &path, "").await?;
        answers.push((name.clone(), serde_json::from_str(&answer)?));
    }

    match output {
        OutputFormat::Json => print_json(&debug_answers_as_json(answers))?,
        OutputFormat::Text => {
            let (heading, rows) = merge_debug_rows(&answers);
            let heading: Vec<&str> = heading.iter().map(String::as_str).collect();
            table::print_table(&heading, rows);
        }
    }
    Ok(())
}

fn debug_answers_as_json(answers: Vec<(String, Value)>) -> Vec<Value> {
    let process_rows =
        |(process, rows): (String, Value)| json!({ "process": process, "rows": rows });
    answers.into_iter().map(process_rows).collect()
}

/// Combines all answers into one table. With several processes, the first column names the process.
fn merge_debug_rows(answers: &[(String, Value)]) -> (Vec<String>, Vec<Vec<String>>) {
    // All processes use the same fields for a page. The list of page names has no fields.
    let lists = answers.iter().filter_map(|(_, rows)| rows.as_array());
    let fields = lists.map(|rows| ordered_field_names(rows)).find(|fields| !fields.is_empty());
    let fields = fields.unwrap_or_default();
    let has_several_processes = answers.len() > 1;
    let mut heading = if has_several_processes { vec!["PROCESS".to_owned()] } else { Vec::new() };
    heading.extend(fields.iter().map(|field| field.to_uppercase()));
    if fields.is_empty() {
        heading.push("PAGE".into());
    }

    let row = |process: &String, row: &Value| {
        let mut cells = if has_several_processes { vec![process.clone()] } else { Vec::new() };
        match row {
            Value::String(page) => cells.push(page.clone()),
            row => cells.extend(fields.iter().map(|field| format_cell(&row[*field]))),
        }
        cells
    };
    let merged_rows = answers.iter().flat_map(|(process, rows)| {
        rows.as_array().into_iter().flatten().map(move |entry| row(process, entry))
    });
    let rows: Vec<_> = merged_rows.collect();
    (if rows.is_empty() { vec!["The page is empty.".into()] } else { heading }, rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn merged_rows_name_their_process() {
        let page = json!([{ "depth": 1, "name": "a" }, { "depth": null, "name": "b" }]);
        let one_process = [("s1".to_owned(), page.clone())];
        let (heading, rows) = merge_debug_rows(&one_process);
        assert_eq!(heading, ["NAME", "DEPTH"]);
        assert_eq!(rows, [["a", "1"], ["b", "-"]]);
        let (heading, rows) = merge_debug_rows(&[one_process[0].clone(), ("s2".to_owned(), page)]);
        assert_eq!(heading, ["PROCESS", "NAME", "DEPTH"]);
        assert_eq!(rows.len(), 4);
        assert_eq!(rows[3], ["s2", "b", "-"]);
        assert_eq!(merge_debug_rows(&[("s1".to_owned(), json!([]))]).0, ["The page is empty."]);
        let (heading, rows) = merge_debug_rows(&[("s1".to_owned(), json!(["queues", "tasks"]))]);
        assert_eq!(heading, ["PAGE"]);
        assert_eq!(rows, [["queues"], ["tasks"]]);
    }
}
