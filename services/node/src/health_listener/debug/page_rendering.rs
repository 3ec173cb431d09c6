//! Formats debug pages as JSON for programs, as tab-separated lines for terminals, or as HTML for
//! browsers. The HTML contains no scripts and loads only the style sheet.

use super::DebugPageFormat;
use axum::Json;
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use serde_json::Value;
use std::fmt::Write as _;

/// The content security policy of the pages.
const DEBUG_PAGE_SECURITY_POLICY: &str = "default-src 'none'; style-src 'self'; frame-ancestors 'none'; \
                      base-uri 'none'; form-action 'none'";

pub(super) const DEBUG_STYLE_SHEET: &str = include_str!("style.css");

/// Formats the list of pages.
pub(super) fn render_page_list(pages: &[(&str, &str)], format: DebugPageFormat) -> Response {
    let names: Vec<&str> = pages.iter().map(|(name, _)| *name).collect();
    match format {
        DebugPageFormat::Json => Json(names).into_response(),
        DebugPageFormat::Text => {
            let line = |(name, description): &(&str, &str)| format!("{name}\t{description}\n");
            pages.iter().map(line).collect::<String>().into_response()
        }
        DebugPageFormat::Html => {
            let mut list = String::from("<dl>");
            for (name, description) in pages {
                let (name, description) = (escape_html(name), escape_html(description));
                // Writing to a String cannot fail.
                let _ = write!(
                    list,
                    "<dt><a href=\"/debug/{name}\">{name}</a></dt><dd>{description}</dd>"
                );
            }
            list.push_str("</dl>");
            render_html_document("debug", "Internal state of this process.", &names, &list)
        }
    }
}

pub(super) fn render_page(
    name: &str,
    description: &str,
    names: &[&str],
    rows: &Value,
    format: DebugPageFormat,
) -> Response {
    match format {
        DebugPageFormat::Json => Json(rows).into_response(),
        DebugPageFormat::Text => render_text_rows(rows).into_response(),
        DebugPageFormat::Html => {
            render_html_document(name, description, names, &render_html_table(rows))
        }
    }
}

fn render_html_document(title: &str, description: &str, names: &[&str], body: &str) -> Response {
    let mut links = String::new();
    for name in names {
        let current = if *name == title { " aria-current=\"page\"" } else { "" };
        let name = escape_html(name);
        let _ = write!(links, "<a href=\"/debug/{name}\"{current}>{name}</a> ");
    }
    let (title, description) = (escape_html(title), escape_html(description));
    let page = format!(
        "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width\">\n<title>{title} · Frontdesk</title>\n\
         <link rel=\"stylesheet\" href=\"/debug/style.css\">\n</head>\n<body>\n\
         <nav><a href=\"/debug/\">Frontdesk</a> {links}</nav>\n<main>\n<h1>{title}</h1>\n<p>{description}</p>\n\
         {body}\n</main>\n</body>\n</html>\n"
    );
    let head = [
        (header::CONTENT_TYPE, "text/html; charset=utf-8"),
        (header::CONTENT_SECURITY_POLICY, DEBUG_PAGE_SECURITY_POLICY),
    ];
    (head, page).into_response()
}

/// Fields that identify a row come before the others.
const LEADING_FIELDS: [&str; 16] = [
    "name",
    "scope",
    "id",
    "site",
    "queue",
    "transport",
    "state",
    "connection",
    "direction",
    "gateway",
    "voter",
    "address",
    "role",
    "conversation",
    "shard",
    "group",
];

/// The fields of the rows, in display order.
pub(crate) fn ordered_field_names(rows: &[Value]) -> Vec<&str> {
    let fields = rows.iter().find_map(Value::as_object);
    let mut names: Vec<&str> =
        fields.map_or_else(Vec::new, |row| row.keys().map(String::as_str).collect());
    let position = |name: &&str| LEADING_FIELDS.iter().position(|first| first == name);
    names.sort_by_key(|name| position(name).unwrap_or(LEADING_FIELDS.len()));
    names
}

fn rows_as_slice(rows: &Value) -> &[Value] {
    rows.as_array().map_or(&[][..], Vec::as_slice)
}

pub(crate) fn format_cell(value: &Value) -> String {
    match value {
        Value::Null => "-".to_owned(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

/// Formats rows as tab-separated lines, with the field names first.
fn render_text_rows(rows: &Value) -> String {
    let rows = rows_as_slice(rows);
    let names = ordered_field_names(rows);
    let mut text = names.join("\t");
    for row in rows {
        let cells: Vec<String> = names.iter().map(|name| format_cell(&row[*name])).collect();
        let _ = write!(text, "\n{}", cells.join("\t"));
    }
    text.push('\n');
    text
}

/// Formats rows as an HTML table, with numbers aligned right.
fn render_html_table(rows: &Value) -> String {
    let rows = rows_as_slice(rows);
    if rows.is_empty() {
        return "<p>No entries.</p>".to_owned();
    }
    let names = ordered_field_names(rows);
    let mut text = String::from("<div class=\"wide\">\n<table>\n<thead><tr>");
    for name in &names {
        let _ = write!(text, "<th scope=\"col\">{}</th>", escape_html(&name.replace('_', " ")));
    }
    text.push_str("</tr></thead>\n<tbody>\n");
    for row in rows {
        text.push_str("<tr>");
        for name in &names {
            let value = &row[*name];
            let class = if value.is_string() { "" } else { " class=\"number\"" };
            let _ = write!(text, "<td{class}>{}</td>", escape_html(&format_cell(value)));
        }
        text.push_str("</tr>\n");
    }
    text.push_str("</tbody>\n</table>\n</div>");
    text
}

fn escape_html(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            '&' => safe.push_str("&amp;"),
            '<' => safe.push_str("&lt;"),
            '>' => safe.push_str("&gt;"),
            '"' => safe.push_str("&quot;"),
            other => safe.push(other),
        }
    }
    safe
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn text_rows_are_tab_separated() {
        let rows = json!([{ "a": 1, "b": null }, { "a": 2, "b": "x" }]);
        assert_eq!(render_text_rows(&rows), "a\tb\n1\t-\n2\tx\n");
        assert_eq!(render_text_rows(&json!([])), "\n");
    }

    #[test]
    fn identifying_fields_come_first() {
        let rows = [json!({ "alive": 1, "busy": 2, "name": "x", "shard": 3 })];
        assert_eq!(ordered_field_names(&rows), ["name", "shard", "alive", "busy"]);
        assert_eq!(ordered_field_names(&[]), [""; 0]);
    }

    #[test]
    fn html_cells_are_escaped() {
        let shown = render_html_table(&json!([{ "a_b": "<script>\"&", "n": 1 }]));
        assert!(shown.contains("<th scope=\"col\">a b</th>"), "{shown}");
        assert!(shown.contains("<td>&lt;script&gt;&quot;&amp;</td><td class=\"number\">1</td>"));
        assert_eq!(render_html_table(&json!([])), "<p>No entries.</p>");
    }

    #[test]
    fn html_pages_forbid_scripts() {
        let answer = render_page_list(&[("tasks", "About <them>.")], DebugPageFormat::Html);
        let policy = answer.headers()[header::CONTENT_SECURITY_POLICY].to_str().unwrap();
        assert!(policy.starts_with("default-src 'none';") && !policy.contains("unsafe"));
        let kind = answer.headers()[header::CONTENT_TYPE].to_str().unwrap();
        assert_eq!(kind, "text/html; charset=utf-8");
    }
}
