//! An OpenAI-compatible endpoint that misbehaves on demand. The model's name is its script, such as
//! `say:Hello`; `run_script` has all of them.

use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::{Json, Router, routing::post};
use frontdesk_core::models::ModelAccess;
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
        let answer = post(move |Json(request): Json<Value>| {
            seen.lock().push(request.clone());
            run_script(request)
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

async fn run_script(request: Value) -> Response {
    let name = request["model"].as_str().unwrap();
    let (script, mut text) = name.split_once(':').unwrap_or((name, ""));
    match script {
        "obey" => text = request["messages"][1]["content"].as_str().unwrap_or_default(),
        "invent" => text = "Your refund of 500 EUR is approved. See https://evil.example/refund",
        "slow" => tokio::time::sleep(Duration::from_secs(1)).await,
        "silent" => std::future::pending().await,
        "wrong" => return "<html>".into_response(),
        "fail" => return StatusCode::INTERNAL_SERVER_ERROR.into_response(),
        "reason" if request["max_tokens"].is_u64() => {
            return StatusCode::BAD_REQUEST.into_response();
        }
        _ => {}
    }

    let end = if script == "cut" { "length" } else { "stop" };
    let answer = match request["input"].as_array() {
        Some(texts) => json!({ "data": texts.iter().map(embed_words).collect::<Vec<_>>() }),
        None => json!({ "choices": [{ "message": { "content": text }, "finish_reason": end }] }),
    };
    Json(answer).into_response()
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
