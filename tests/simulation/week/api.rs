//! Calls the gateway's public routes with JSON, without a network.

use axum::Router;
use axum::body::{Body, BodyDataStream, to_bytes};
use futures::StreamExt as _;
use http::Request;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::task::JoinSet;
use tower::ServiceExt as _;

/// A client repeats a request this often while the server is busy.
const MAX_ATTEMPTS: usize = 20;

/// The error has the status and the body of a rejection.
pub(crate) type ApiAnswer = Result<Value, String>;

/// Empty if the field is absent.
pub(crate) fn text_of(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub(crate) fn items_of(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

pub(crate) fn number_of(value: &Value) -> u64 {
    value.as_u64().unwrap_or_default()
}

#[derive(Clone)]
pub(crate) struct Api(Router);

impl Api {
    pub(crate) fn new(router: Router) -> Self {
        // Without this, each request builds its route again.
        Self(router.with_state(()))
    }

    /// `route` is a method and a path.
    async fn open(&self, route: &str, header: (&str, &str), body: &Value) -> (u16, Body) {
        let (method, path) = route.split_once(' ').expect("the route has no method");
        let request = Request::builder()
            .method(method)
            .uri(path)
            .header("host", "desk.shop.example")
            .header("content-type", "application/json")
            .header(header.0, header.1);
        let body = if body.is_null() { Body::empty() } else { body.to_string().into() };

        let Ok(response) = self.0.clone().oneshot(request.body(body).expect("bad request")).await;
        (response.status().as_u16(), response.into_body())
    }

    pub(crate) async fn post_form(&self, path: &str, form: String) {
        let request = Request::post(path)
            .header("host", "desk.shop.example")
            .header("content-type", "application/x-www-form-urlencoded")
            .body(Body::from(form));
        let Ok(_) = self.0.clone().oneshot(request.expect("bad request")).await;
    }

    pub(crate) async fn exchange(
        &self,
        route: &str,
        header: (&str, &str),
        body: &Value,
    ) -> Result<String, String> {
        for _ in 0..MAX_ATTEMPTS {
            let (status, answer) = self.open(route, header, body).await;
            let answer = to_bytes(answer, usize::MAX).await.expect("the answer broke off");
            let answer = String::from_utf8_lossy(&answer).into_owned();
            match status {
                200..300 => return Ok(answer),
                429 | 503 => tokio::time::sleep(Duration::from_secs(2)).await,
                _ => return Err(format!("{status} {answer}")),
            }
        }
        panic!("the server stays busy for {route}");
    }

    pub(crate) async fn read_text(
        &self,
        token: &str,
        route: &str,
        body: Value,
    ) -> Result<String, String> {
        let bearer = format!("Bearer {token}");
        let header = if token.is_empty() { ("accept", "*/*") } else { ("authorization", &*bearer) };
        self.exchange(route, header, &body).await
    }

    pub(crate) async fn try_call(&self, token: &str, route: &str, body: Value) -> ApiAnswer {
        let answer = self.read_text(token, route, body).await?;
        Ok(serde_json::from_str(&answer).expect("the answer is not JSON"))
    }

    pub(crate) async fn call(&self, token: &str, route: &str, body: Value) -> Value {
        self.try_call(token, route, body).await.unwrap_or_else(|error| panic!("{route}: {error}"))
    }

    pub(crate) async fn get(&self, token: &str, path: &str) -> Value {
        self.call(token, &format!("GET {path}"), Value::Null).await
    }

    /// The entries of `field` on all pages. `path` ends in a query.
    async fn list(&self, token: &str, path: &str, field: &str) -> Vec<Value> {
        let mut entries = Vec::new();
        let mut page = self.get(token, path).await;
        loop {
            entries.extend_from_slice(items_of(&page[field]));
            match text_of(&page["nextPageToken"]) {
                "" => return entries,
                next => page = self.get(token, &format!("{path}&pageToken={next}")).await,
            }
        }
    }

    pub(crate) async fn list_conversations(&self, token: &str, query: &str) -> Vec<Value> {
        self.list(token, &format!("/v1/conversations?{query}"), "conversations").await
    }

    /// Sends one live request, and returns the frame that answers it.
    pub(crate) async fn send_frame(&self, token: &str, kind: &str, request: Value) -> ApiAnswer {
        let hello = json!({ "id": 1, "hello": { "token": token } });
        let batch = json!({ "frames": [hello, { "id": 2, kind: request }] });
        let lines = self.exchange("POST /v1/frames", ("accept", "*/*"), &batch).await?;

        let batches: Vec<Value> = lines.lines().flat_map(serde_json::from_str).collect();
        let mut frames = batches.iter().flat_map(|batch| items_of(&batch["frames"]));
        frames.find(|frame| frame["id"] == 2 && frame["error"].is_null()).cloned().ok_or(lines)
    }

    /// Opens a live connection, which lasts as long as its task in `tabs`.
    pub(crate) async fn open_tab(&self, tabs: &mut JoinSet<()>, frames: Value) {
        tabs.spawn(self.open_stream(frames).await.for_each(|_| async {}));
    }

    pub(crate) async fn open_stream(&self, frames: Value) -> BodyDataStream {
        let batch = json!({ "frames": frames });
        let (_, events) =
            self.open("POST /v1/frames", ("accept", "text/event-stream"), &batch).await;
        events.into_data_stream()
    }
}
