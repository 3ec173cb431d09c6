//! Turns the OpenAPI document into Markdown: an index of the services, a section for each route,
//! and one for each type.

use super::schema_tables::{
    FIELD_COLUMNS, SchemaTables, description, entries, link_to_section, list, table,
};
use serde_json::Value;
use std::collections::BTreeMap;

pub(super) fn render_api_page(document: &Value) -> String {
    let mut tables = SchemaTables::with_named_types(document, &document["components"]["schemas"]);
    let mut page = String::new();
    let mut links_by_service = BTreeMap::<&str, Vec<String>>::new();
    for (path, operations) in entries(&document["paths"]) {
        for (verb, operation) in entries(operations) {
            let route = format!("{} {path}", verb.to_uppercase());
            page.extend(["\n## `", &route, "`\n\n"]);
            page += &describe_operation(&route, operation, &mut tables);
            let service = operation["tags"][0].as_str().unwrap_or("Other");
            links_by_service.entry(service).or_default().push(link_to_section(&route));
        }
    }
    let index = links_by_service.into_iter().map(|(name, links)| [name.into(), links.join(", ")]);
    format!("# API\n\n{}{page}{}", table(["service", "routes"], index), tables.render_sections())
}

fn describe_operation<'a>(
    route: &str,
    operation: &'a Value,
    tables: &mut SchemaTables<'a>,
) -> String {
    let text = |value: &'a Value| value.as_str().unwrap_or_default();
    let mut rows = Vec::new();
    for parameter in list(&operation["parameters"]) {
        let parameter = tables.resolve(parameter);
        let place = format!("`{}` ({})", text(&parameter["name"]), text(&parameter["in"]));
        let kind = tables.describe_type(&parameter["schema"], route);
        rows.push([place, kind, String::new(), description(parameter)]);
    }

    let body = &operation["requestBody"]["content"]["application/json"]["schema"];
    rows.extend(tables.field_rows(tables.resolve(body), route));
    let meaning = text(operation.get("description").unwrap_or(&operation["summary"]));
    // Routes that are not methods have no name.
    let name =
        operation["operationId"].as_str().map(|name| format!("`{name}`: ")).unwrap_or_default();
    let mut section = format!("{name}{meaning}\n\n{}\n", table(FIELD_COLUMNS, rows));
    for (status, answer) in
        entries(&operation["responses"]).filter(|(key, _)| key.parse::<u16>().is_ok())
    {
        section.extend(["- ", status, ": ", &description(tables.resolve(answer))]);
        for (media_type, content) in entries(&answer["content"]) {
            let kind = tables.describe_type(&content["schema"], &format!("{route} answer"));
            section.extend([" `", media_type, "` ", &kind]);
        }
        section.push('\n');
    }
    section
}
