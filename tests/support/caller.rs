//! Calls the API with one token: with the generated types, or by a method's name with JSON.

use crate::deadline::with_step_timeout;
use crate::http_client::{TestHttpClient, TestHttpResponse};
use bytes::Bytes;
use frontdesk_client::{ApiClient, GatewayAddress};
use frontdesk_desk_rpc::api_methods::{ApiMethod, api_methods};
use frontdesk_proto::method::UnaryRequest;
use frontdesk_proto::v1::{
    Event, FollowConversationRequest, GetConversationRequest, ListConversationsRequest,
    ListConversationsResponse,
};
use http::{Method, request};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use prost_reflect::FieldDescriptor;
use serde_json::Value;

/// All methods of the schema except the live connection.
pub fn all_methods() -> &'static [ApiMethod] {
    api_methods().expect("the schema is invalid")
}

/// The requests of a live connection, as fields of `ClientFrame`.
pub fn live_requests() -> Vec<FieldDescriptor> {
    let frame =
        all_methods()[0].descriptor.parent_pool().get_message_by_name("frontdesk.v1.ClientFrame");
    let frame = frame.expect("the schema has no ClientFrame");
    frame.fields().filter(|field| field.containing_oneof().is_some()).collect()
}

fn find_method(name: &str) -> &'static ApiMethod {
    let method = all_methods().iter().find(|method| method.descriptor.name() == name);
    method.unwrap_or_else(|| panic!("the schema has no method {name}"))
}

/// Each call uses a new connection, so a caller outlives a restart of the server.
#[derive(Debug, Clone)]
pub struct TestCaller {
    pub gateway: GatewayAddress,
    /// A token or an API key; empty for a stranger.
    pub token: String,
}

impl TestCaller {
    pub async fn connect(&self) -> ApiClient {
        ApiClient::connect(&self.gateway, &self.token).await.expect("cannot connect")
    }

    /// Makes a call over gRPC, which must succeed.
    pub async fn call<R: UnaryRequest>(&self, request: R) -> R::Answer {
        let answer = self.connect().await.call(request).await;
        answer.unwrap_or_else(|status| panic!("{} failed: {status}", R::PATH))
    }

    /// Makes a call over HTTP, which must succeed.
    pub async fn call_json(&self, method: &str, fields: Value) -> Value {
        self.call_over_http(method, fields).await.expect_ok().parse_json_body()
    }

    /// Lists follow a change with a short delay.
    pub async fn wait_for_list(&self, request: Value, length: usize) -> ListConversationsResponse {
        let parsed: ListConversationsRequest =
            serde_json::from_value(request.clone()).expect("the request does not fit the schema");
        crate::deadline::wait_until(format!("{request} lists {length}"), || async {
            Some(self.call(parsed.clone()).await).filter(|list| list.conversations.len() == length)
        })
        .await
    }

    pub async fn call_over_http(&self, method: &str, fields: Value) -> TestHttpResponse {
        let (request, body) = self.build_http_request(method, fields);
        self.http_client().send_request(request, body).await
    }

    /// Puts each field into the path, the query or the body, as the method's route says.
    pub fn build_http_request(&self, method: &str, fields: Value) -> (request::Builder, Bytes) {
        let method = find_method(method);
        let Value::Object(mut fields) = fields else { panic!("the request is no object") };
        let mut path = method.http_path.clone();
        for field in method.descriptor.input().fields() {
            let parameter = format!("{{{}}}", field.name());
            if path.contains(&parameter) {
                let value = fields.remove(field.json_name()).expect("the path needs a field");
                path = path.replace(&parameter, &encode_for_url(&value));
            }
        }

        let mut body = Bytes::new();
        if matches!(method.verb, Method::POST | Method::PATCH) {
            body = Value::Object(fields).to_string().into();
        } else if !fields.is_empty() {
            let pairs =
                fields.iter().map(|(name, value)| format!("{name}={}", encode_for_url(value)));
            path = format!("{path}?{}", pairs.collect::<Vec<_>>().join("&"));
        }
        let request =
            self.http_client().build_request_with_token(&self.token, method.verb.clone(), &path);
        (request.header("content-type", "application/json"), body)
    }

    /// Uploads a file that claims to be a picture. `name` is sent as it is, without encoding.
    pub async fn upload_file(
        &self,
        conversation: &str,
        name: &str,
        bytes: &[u8],
    ) -> TestHttpResponse {
        let http = self.http_client();
        let path = format!("/v1/conversations/{conversation}/attachments");
        let request = http.build_request_with_token(&self.token, Method::POST, &path);
        let request = request.header("content-type", "image/png").header("x-file-name", name);
        http.send_request(request, Bytes::copy_from_slice(bytes)).await
    }

    pub async fn download_file(&self, id: &str) -> TestHttpResponse {
        self.http_client().get_with_token(&self.token, &format!("/v1/attachments/{id}")).await
    }

    fn http_client(&self) -> TestHttpClient {
        TestHttpClient::new(
            self.gateway.authority().parse().expect("the gateway has no IP address"),
        )
    }

    /// All events that a conversation has now, of all audiences.
    pub async fn read_journal(&self, conversation: &str) -> Vec<Event> {
        let conversation_id = conversation.to_owned();
        let answer =
            self.call(GetConversationRequest { conversation_id: conversation_id.clone() }).await;
        let head = answer.conversation.expect("the answer has no conversation").head_seq as usize;
        let mut events: Vec<Event> =
            answer.events.into_iter().filter_map(|push| push.event).collect();
        if events.len() < head {
            let seq = events.len() as u32;
            let follow = FollowConversationRequest { conversation_id, seq, event_at: None };
            let mut stream = self.connect().await.stream(follow).await.expect("cannot follow");
            while events.len() < head {
                let push = with_step_timeout("the next event", stream.message()).await;
                events.extend(push.expect("the stream failed").expect("the stream ended").event);
            }
        }
        events
    }
}

fn encode_for_url(value: &Value) -> String {
    let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    utf8_percent_encode(&text, NON_ALPHANUMERIC).to_string()
}
