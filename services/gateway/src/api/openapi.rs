//! Builds the OpenAPI document: the methods from the schema, and the other routes from
//! `routes.yaml`.

use crate::admission::http_error::HttpError;
use axum::http::header;
use axum::response::IntoResponse;
use frontdesk_desk_core::sites::configuration::schema::SITE_SCHEMA;
use frontdesk_desk_rpc::api_methods::{ApiMethod, SchemaError, api_methods};
use frontdesk_desk_rpc::convert::enums::scope_from_proto;
use frontdesk_proto::v1::{Callers, OperatorReach, Sensitivity};
use frontdesk_rpc::ApiError;
use prost_reflect::{DescriptorPool, EnumDescriptor, FieldDescriptor, FileDescriptor, Kind};
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;
use std::sync::LazyLock;

const SCHEMA_REFERENCE_PREFIX: &str = "#/components/schemas/";

/// The OpenAPI 3.1 description of every route of a gateway, as JSON.
pub fn openapi_document() -> Result<&'static str, SchemaError> {
    static DOCUMENT: LazyLock<Result<String, SchemaError>> =
        LazyLock::new(|| Ok(build_document()?.to_string()));
    DOCUMENT.as_deref().map_err(Clone::clone)
}

pub(super) async fn serve_openapi() -> Result<impl IntoResponse, HttpError> {
    let document = openapi_document().map_err(|error| ApiError::Internal(error.0))?;
    Ok(([(header::CONTENT_TYPE, "application/json")], document))
}

pub(super) async fn serve_site_schema() -> impl IntoResponse {
    static JSON: LazyLock<String> = LazyLock::new(|| SITE_SCHEMA.to_string());
    ([(header::CONTENT_TYPE, "application/json")], JSON.as_str())
}

fn build_document() -> Result<Value, SchemaError> {
    let document = serde_saphyr::from_str(include_str!("routes.yaml"));
    let mut document: Value = document.map_err(|error| SchemaError(error.to_string()))?;
    for (path, operations) in document["paths"].as_object_mut().into_iter().flatten() {
        for (_, operation) in operations.as_object_mut().into_iter().flatten() {
            complete_route(path, operation);
        }
    }

    let mut tags = Vec::new();
    for method in api_methods()? {
        let verb = method.verb.as_str().to_lowercase();
        document["paths"][&method.http_path][verb] = describe_method(method);
        let service = method.descriptor.parent_service();
        let description = comment_at(&service.parent_file(), service.path());
        tags.push(json!({ "name": service.name(), "description": description }));
    }

    tags.dedup();
    document["tags"] = tags.into();
    if let Some(method) = api_methods()?.first() {
        add_referenced_schemas(&mut document, method.descriptor.parent_pool());
    }
    Ok(document)
}

/// Adds what `routes.yaml` need not repeat.
fn complete_route(path: &str, operation: &mut Value) {
    let in_path = path.split(['{', '}']).skip(1).step_by(2).map(|name| {
        json!({ "name": name, "in": "path", "required": true, "schema": { "type": "string" } })
    });
    let others = operation["parameters"].as_array().cloned().unwrap_or_default();
    operation["parameters"] = in_path.chain(others).collect();
    operation["responses"]["default"] = json!({ "$ref": "#/components/responses/Error" });
}

fn describe_method(method: &ApiMethod) -> Value {
    let descriptor = &method.descriptor;
    let comment = comment_at(&descriptor.parent_file(), descriptor.path());
    let summary =
        comment.split_inclusive(". ").next().unwrap_or_default().trim_end_matches([' ', '.']);
    let answer = reference_to(descriptor.output().name());
    let content = match descriptor.is_server_streaming() {
        true => json!({ "application/x-ndjson": { "schema": {
            "type": "object",
            "description": "One line of the stream. An error is the last line.",
            "properties": { "result": answer, "error": reference_to("Error") },
        } } }),
        false => json!({ "application/json": { "schema": answer } }),
    };

    let mut operation = json!({
        "operationId": descriptor.name(),
        "tags": [descriptor.parent_service().name()],
        "summary": summary,
        "description": format!("{comment}\n\n{}", describe_rules(method)),
        "responses": {
            "200": { "description": "The call has succeeded.", "content": content },
            // With `default`, a generated client that knows no streams reads each as an error.
            "4XX": { "$ref": "#/components/responses/Error" },
            "5XX": { "$ref": "#/components/responses/Error" },
        },
    });

    if method.rules.callers() != Callers::Anybody {
        operation["security"] = json!([{ "bearer": [] }]);
    }
    describe_request(method, &mut operation);
    operation
}

fn describe_request(method: &ApiMethod, operation: &mut Value) {
    let request = method.descriptor.input();
    let in_path = method.path_fields().collect::<Vec<_>>();
    let others = request.fields().filter(|field| !in_path.contains(field));
    let parameter = |field: &FieldDescriptor, name: &str, place: &str| {
        json!({
            "name": name,
            "in": place,
            "required": place == "path",
            "description": comment_at(&field.parent_file(), field.path()),
            "schema": schema_of_field(field),
        })
    };
    let mut parameters: Vec<_> =
        in_path.iter().map(|field| parameter(field, field.name(), "path")).collect();
    if method.has_body() {
        let mut schema = schema_of_object(others);
        schema["additionalProperties"] = false.into();
        operation["requestBody"] =
            json!({ "content": { "application/json": { "schema": schema } } });
    } else {
        parameters.extend(others.map(|field| parameter(&field, field.json_name(), "query")));
    }
    operation["parameters"] = parameters.into();
}

fn describe_rules(method: &ApiMethod) -> String {
    let mut text = match method.rules.callers() {
        Callers::Anybody => "This call needs no token.",
        Callers::Staff if method.rules.collaborators => "All staff may call, also collaborators.",
        Callers::Staff => "Agents, supervisors and administrators may call.",
        Callers::Supervisors => "Supervisors and administrators may call.",
        Callers::Administrators | Callers::Unspecified => "Administrators may call.",
        Callers::Operator => "Only an operator's key may call.",
    }
    .to_owned();

    text += match method.rules.operator() {
        OperatorReach::Unspecified => "",
        OperatorReach::Platform => " So may the operator, with `KEY@_platform`.",
        OperatorReach::AnySite => " So may the operator, with `KEY@SITE` or `KEY@_platform`.",
    };

    if let Some(scope) = scope_from_proto(method.rules.scope()) {
        text += &format!(" So may API keys with the scope `{}`.", scope.as_str());
        if let Some(wider) = scope.site_wide_scope().filter(|wider| *wider != scope) {
            text += &format!(" The scope `{}` opens it for the whole site.", wider.as_str());
        }
    }
    text += match method.rules.sensitivity() {
        Sensitivity::Unspecified | Sensitivity::ByHandler => "",
        Sensitivity::RecentSignIn => " A person needs a recent sign-in.",
        Sensitivity::Notice | Sensitivity::NoticeForSeries => {
            " A person needs a recent sign-in, and the administrators get an email."
        }
    };
    if let Some(action) = &method.audit_action {
        text += &format!(" The audit log records the call as `{action}`.");
    }
    text
}

/// Describes each message and enum that the document refers to, also indirectly.
fn add_referenced_schemas(document: &mut Value, pool: &DescriptorPool) {
    let mut pending = referenced_names(document);
    let mut seen = BTreeSet::new();
    while let Some(name) = pending.pop() {
        if !seen.insert(name.clone()) {
            continue;
        }

        let full_name = format!("frontdesk.v1.{name}");
        let schema = if let Some(message) = pool.get_message_by_name(&full_name) {
            let mut schema = schema_of_object(message.fields());
            schema["description"] = comment_at(&message.parent_file(), message.path()).into();
            schema
        } else if let Some(values) = pool.get_enum_by_name(&full_name) {
            schema_of_enum(&values)
        } else {
            continue;
        };
        pending.extend(referenced_names(&schema));
        document["components"]["schemas"][name] = schema;
    }
}

pub(super) fn schema_of_enum(values: &EnumDescriptor) -> Value {
    let mut description = comment_at(&values.parent_file(), values.path()) + "\n";
    for value in values.values() {
        let comment = comment_at(&value.parent_file(), value.path());
        description += format!("\n- `{}` {comment}", value.name()).trim_end();
    }
    let names: Vec<_> = values.values().map(|value| value.name().to_owned()).collect();
    json!({ "type": "string", "enum": names, "description": description })
}

fn referenced_names(json: &Value) -> Vec<String> {
    match json {
        Value::String(text) => {
            Vec::from_iter(text.strip_prefix(SCHEMA_REFERENCE_PREFIX).map(String::from))
        }
        Value::Array(items) => items.iter().flat_map(referenced_names).collect(),
        Value::Object(entries) => entries.values().flat_map(referenced_names).collect(),
        _ => Vec::new(),
    }
}

fn schema_of_object(fields: impl Iterator<Item = FieldDescriptor>) -> Value {
    let describe = |field: FieldDescriptor| {
        let mut schema = schema_of_field(&field);
        let comment = comment_at(&field.parent_file(), field.path());
        if !comment.is_empty() {
            schema["description"] = comment.into();
        }
        (field.json_name().to_owned(), schema)
    };
    json!({ "type": "object", "properties": fields.map(describe).collect::<Map<_, _>>() })
}

pub(super) fn schema_of_field(field: &FieldDescriptor) -> Value {
    match field.kind() {
        Kind::Message(entry) if field.is_map() => {
            let values = schema_of_field(&entry.map_entry_value_field());
            json!({ "type": "object", "additionalProperties": values })
        }
        kind if field.is_list() => json!({ "type": "array", "items": schema_of_kind(kind) }),
        kind => schema_of_kind(kind),
    }
}

/// Follows the ProtoJSON mapping.
fn schema_of_kind(kind: Kind) -> Value {
    match kind {
        Kind::Bool => json!({ "type": "boolean" }),
        Kind::String => json!({ "type": "string" }),
        Kind::Bytes => json!({ "type": "string", "format": "byte", "contentEncoding": "base64" }),
        Kind::Double | Kind::Float => json!({ "type": "number" }),
        Kind::Int32 | Kind::Sint32 | Kind::Sfixed32 => {
            json!({ "type": "integer", "format": "int32" })
        }
        Kind::Uint32 | Kind::Fixed32 => {
            json!({ "type": "integer", "minimum": 0, "maximum": u32::MAX })
        }
        Kind::Int64 | Kind::Sint64 | Kind::Sfixed64 | Kind::Uint64 | Kind::Fixed64 => {
            json!({ "type": "string", "pattern": "^-?[0-9]+$" })
        }
        Kind::Enum(values) => reference_to(values.full_name()),
        Kind::Message(message) => match message.full_name() {
            "google.protobuf.Timestamp" => json!({ "type": "string", "format": "date-time" }),
            "google.protobuf.Duration" => {
                json!({ "type": "string", "pattern": r"^-?[0-9]+(\.[0-9]{1,9})?s$" })
            }
            name => reference_to(name),
        },
    }
}

fn reference_to(name: &str) -> Value {
    let name = name.trim_start_matches("frontdesk.v1.");
    json!({ "$ref": format!("{SCHEMA_REFERENCE_PREFIX}{name}") })
}

/// The comment above an item of the schema, as Markdown. Indented lines are tables.
pub(super) fn comment_at(file: &FileDescriptor, path: &[i32]) -> String {
    let source = file.file_descriptor_proto().source_code_info.iter();
    let location = source.flat_map(|source| &source.location).find(|place| place.path == path);
    let mut text = String::new();
    for line in location.map_or("", |place| place.leading_comments()).lines() {
        match line {
            "" => text += "\n\n",
            table if table.starts_with("  ") => text += &format!("  {table}\n"),
            prose if text.ends_with('\n') => text += prose.trim_start(),
            prose => text += prose,
        }
    }
    text.trim().to_owned()
}
