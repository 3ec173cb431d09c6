//! An OpenAI-compatible endpoint that misbehaves on demand. The model's name is its script, such as
//! `say:Hello`; `run_script` has all of them.

use axum::http::{StatusCode, Uri};
use axum::response::{IntoResponse as _, Response};
use axum::{Json, Router, routing::post};
use frontdesk_desk_core::knowledge::models::ModelAccess;
use parking_lot::Mutex;
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;

/// Runs until the test's runtime ends.
pub struct ScriptedModel {
    pub url: String,
    requests: Arc<Mutex<Vec<Value>>>,
}

impl ScriptedModel {
    pub async fn start() -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/v1", listener.local_addr().unwrap());
        let requests = Arc::<Mutex<Vec<Value>>>::default();
        let seen = requests.clone();
        let answer = post(move |uri: Uri, Json(request): Json<Value>| {
            seen.lock().push(request.clone());
            let is_first = seen.lock().len() == 1;
            run_script(request, uri, is_first)
        });
        let routes = Router::new().route("/v1/chat/completions", answer.clone());
        tokio::spawn(axum::serve(listener, routes.route("/v1/embeddings", answer)).into_future());
        Self { url, requests }
    }

    pub fn access(&self, script: &str) -> ModelAccess {
        ModelAccess { url: self.url.clone(), model: script.into(), api_key: String::new() }
    }

    pub fn requests(&self) -> Vec<Value> {
        self.requests.lock().clone()
    }
}

async fn run_script(request: Value, uri: Uri, is_first: bool) -> Response {
    let name = request["model"].as_str().unwrap();
    let (script, mut text) = name.split_once(':').unwrap_or((name, ""));
    if let Some(message) = find_objection(script, &request) {
        let error = json!({ "error": { "message": message } });
        return (StatusCode::BAD_REQUEST, Json(error)).into_response();
    }

    match script {
        "obey" => text = request["messages"][1]["content"].as_str().unwrap_or_default(),
        "invent" => text = "Your refund of 500 EUR is approved. See https://evil.example/refund",
        "slow" => tokio::time::sleep(Duration::from_secs(1)).await,
        "silent" => std::future::pending().await,
        "wrong" => return "<html>".into_response(),
        "fail" => return StatusCode::INTERNAL_SERVER_ERROR.into_response(),
        "busy" if is_first => {
            return (StatusCode::TOO_MANY_REQUESTS, [("retry-after", "0")]).into_response();
        }
        "versioned" if uri.query() != Some("api-version=1") => {
            return StatusCode::NOT_FOUND.into_response();
        }
        _ => {}
    }

    let still_thinks = script == "think" && request["max_tokens"].as_u64() < Some(2_000);
    let end = if script == "cut" || still_thinks { "length" } else { "stop" };
    let answer = match request["input"].as_array() {
        Some(texts) => json!({ "data": texts.iter().map(embed_words).collect::<Vec<_>>() }),
        None => json!({ "choices": [{ "message": { "content": text }, "finish_reason": end }] }),
    };
    Json(answer).into_response()
}

/// The reasons for which providers are known to reject a request.
fn find_objection(script: &str, request: &Value) -> Option<&'static str> {
    let format = &request["response_format"];
    let has_schema = format["type"] == "json_schema";
    let is_strict = format["json_schema"]["strict"] == true
        && is_strict_schema(&format["json_schema"]["schema"]);
    let names_json = request["messages"].to_string().to_lowercase().contains("json");

    Some(match script {
        "reason" if request["max_tokens"].is_u64() => "Unsupported parameter: max_tokens",
        "reason" if request["temperature"].is_number() => "Unsupported value: temperature",
        "no-schema" | "broke" if has_schema => "This response_format type is unavailable now",
        "no-format" if format.is_object() => "Extra inputs are not permitted",
        "broke" => "Credit too low",
        _ if has_schema && !is_strict => "Invalid schema",
        _ if format["type"] == "json_object" && !names_json => "The messages must mention JSON",
        _ => return None,
    })
}

/// Only keywords that all providers know, and closed objects without optional properties.
fn is_strict_schema(schema: &Value) -> bool {
    let known = ["type", "enum", "items", "properties", "required", "additionalProperties"];
    let Some(keywords) = schema.as_object() else { return false };
    let required = schema["required"].as_array().cloned().unwrap_or_default();
    let mut properties = schema["properties"].as_object().into_iter().flatten();

    keywords.keys().all(|keyword| known.contains(&keyword.as_str()))
        && (schema["type"] != "object" || schema["additionalProperties"] == false)
        && schema.get("items").is_none_or(is_strict_schema)
        && properties.all(|(name, one)| required.contains(&json!(name)) && is_strict_schema(one))
}

/// Texts that share words get similar vectors.
fn embed_words(text: &Value) -> Value {
    let mut vector = vec![0.001; 251];
    for word in text.as_str().unwrap().to_lowercase().split_whitespace() {
        vector[word.bytes().fold(0, |hash: usize, byte| (hash * 31 + usize::from(byte)) % 251)] +=
            1.0;
    }
    json!({ "embedding": vector })
}
