//! Builds a request for any method of the schema, and sends it over gRPC.

use super::permission_fixture::{PermissionFixture, STAFF_PASSWORD};
use super::{CallerRole, ConversationScope};
use bytes::Bytes;
use frontdesk_desk_rpc::api_methods::ApiMethod;
use frontdesk_proto::raw_codec::RawCodec;
use frontdesk_tests::caller::TestCaller;
use frontdesk_tests::test_connection::new_uuid;
use prost::Message as _;
use prost_reflect::{DynamicMessage, FieldDescriptor};
use serde_json::{Value, json};
use tonic::transport::Endpoint;
use tonic::{Request, Status};

/// Its path names something that does not exist, and its other fields are empty.
pub(super) fn request_about_nothing(method: &ApiMethod) -> Value {
    let mut request = json!({});
    for field in method.descriptor.input().fields() {
        if method.http_path.contains(&format!("{{{}}}", field.name())) {
            request[field.json_name()] = missing_id(field.name());
        }
    }
    request
}

pub(super) fn missing_id(field: &str) -> Value {
    match field {
        "seq" | "version" | "key_id" | "sign_in_id" => json!("999"),
        "name" | "site" => json!("missing"),
        "conversation_ids" => json!([new_uuid()]),
        _ => json!(new_uuid()),
    }
}

/// Creates in the first site what the method's fields can name. Returns each field with that id.
pub(super) async fn create_subjects(
    fixture: &mut PermissionFixture,
    method: &ApiMethod,
) -> Vec<(FieldDescriptor, Value)> {
    let auditor = fixture.auditor.clone();
    let mut subjects: Vec<(FieldDescriptor, Value)> = Vec::new();
    for field in method.descriptor.input().fields() {
        let id = match field.name() {
            "conversation_id" => json!(fixture.start_assigned_conversation().await),
            "seq" if method.http_path.ends_with(":resendMessage") => {
                let token = fixture.caller_token(CallerRole::Agent, ConversationScope::Own);
                let reply = json!({ "conversationId": subjects[0].1, "text": "Soon" });
                let sent = fixture.server.caller(token).call_json("CreateMessage", reply).await;
                json!(sent["seq"].to_string())
            }
            // In a colleague's live chat, the administrator could not reply.
            "seq" if method.http_path.ends_with(":removeOwnMessage") => {
                let token = fixture.caller_token(CallerRole::Administrator, ConversationScope::Own);
                let author = fixture.server.caller(token);
                let customer = json!({ "externalId": new_uuid() });
                let first = json!({ "kind": "FIRST_MESSAGE_KIND_WIDGET", "customer": customer, "text": "Hi" });
                subjects[0].1 =
                    author.call_json("CreateConversation", first).await["conversationId"].take();
                let reply = json!({ "conversationId": subjects[0].1, "text": "Soon" });
                json!(author.call_json("CreateMessage", reply).await["seq"].to_string())
            }
            "customer_id" if !method.http_path.contains("{customer_id}") => continue,
            "customer_id" | "other_customer_id" | "visitor_id" => {
                let id = fixture.start_assigned_conversation().await;
                let block = json!({ "conversationId": id, "reason": "rude", "duration": "60s" });
                auditor.call_json("BlockVisitor", block).await["visitor"]["id"].take()
            }
            "conversation_ids" => json!([fixture.start_assigned_conversation().await]),
            "agent_id" if method.http_path.ends_with(":assign") => json!(fixture.colleague_id),
            "account" if method.http_path.ends_with(":disable") => {
                let leaver = json!({ "email": format!("{}@x.example", new_uuid()), "name": "Lee" });
                auditor.call_json("CreateAgent", leaver).await["agent"]["id"].take()
            }
            "account" | "colleague_id" => json!(fixture.colleague_id),
            "token" => {
                let link = json!({ "account": fixture.colleague_id, "purpose": RESET });
                auditor.call_json("CreatePasswordLink", link).await["token"].take()
            }
            "key_id" => {
                auditor.call_json("CreateApiKey", new_key_request()).await["key"]["id"].take()
            }
            "article_id" => {
                auditor.call_json("CreateArticle", new_article_request()).await["articleId"].take()
            }
            "import_id" => {
                auditor.call_json("StartImport", new_import_request()).await["importId"].take()
            }
            "company_id" if method.http_path.contains("{company_id}") => {
                auditor.call_json("CreateCompany", json!({ "name": new_uuid() })).await["companyId"]
                    .take()
            }
            "room_id" => {
                auditor.call_json("EnsureRoom", json!({ "name": "All" })).await["roomId"].take()
            }
            "view_id" => {
                let view = json!({ "name": "Late", "shared": true });
                auditor.call_json("CreateView", view).await["viewId"].take()
            }
            "secret_id" => {
                auditor.call_json("CreateIdentitySecret", json!({})).await["identitySecret"]["id"]
                    .take()
            }
            "name" if method.http_path.starts_with("/v1/webhooks/") => {
                let document = "webhooks: [{ name: crm, url: 'http://127.0.0.1:1' }]";
                auditor.call_json("ApplyConfiguration", json!({ "document": document })).await;
                json!("crm")
            }
            "name" if method.http_path.starts_with("/v1/channels/") => {
                let settings = json!({ "url": "http://127.0.0.1:1" });
                let channel = json!({ "name": "own", "kind": "generic", "settings": settings });
                auditor.call_json("SetChannel", channel).await["name"].take()
            }
            _ => continue,
        };
        subjects.push((field, id));
    }
    subjects
}

const RESET: &str = "PASSWORD_LINK_PURPOSE_RESET";

fn new_article_request() -> Value {
    json!({ "article": { "texts": [{ "language": "en", "title": new_uuid() }] } })
}

fn new_import_request() -> Value {
    let url = format!("http://127.0.0.1:1/{}", new_uuid());
    json!({ "login": { "source": 2, "url": url, "token": "secret" } })
}

fn new_key_request() -> Value {
    json!({ "bot": "Helper", "scopes": ["API_KEY_SCOPE_READ"], "queues": ["sales"] })
}

/// A request that succeeds for an administrator, if the method is audited.
pub(super) fn request_about(method: &ApiMethod, subjects: &[(FieldDescriptor, Value)]) -> Value {
    let new_password = "another long password";
    let mut request = match method.descriptor.name() {
        "ApplyConfiguration" => json!({ "document": "title: Changed" }),
        "BatchUpdateConversations" => json!({ "update": { "addTags": ["billing"] } }),
        "BlockVisitor" => json!({ "reason": "rude", "duration": "60s" }),
        "ChangeOwnPassword" => {
            json!({ "oldPassword": STAFF_PASSWORD, "newPassword": new_password })
        }
        "ChangeOwnProfile" => json!({ "name": "Kim" }),
        // These keys were made for this test, and no service knows them.
        "ConnectApns" | "ConnectFcm" => {
            let keys: Value =
                serde_json::from_str(include_str!("app_push_requests.json")).expect("invalid JSON");
            keys[method.descriptor.name()].clone()
        }
        "ConnectMailbox" => json!({ "address": "help@first.example" }),
        "CrawlWebsite" | "RemoveWebsite" => json!({ "url": "http://127.0.0.1:1" }),
        "CreateApiKey" => new_key_request(),
        "CreateArticle" | "UpdateArticle" => new_article_request(),
        "CreateCompany" | "UpdateCompany" => json!({ "name": new_uuid() }),
        "CreateConversation" => {
            json!({ "kind": 1, "customer": { "email": "a@example.com" }, "text": "Hi" })
        }
        "CreatePasswordLink" => json!({ "purpose": RESET }),
        "DisconnectAppPush" => json!({ "platform": "DEVICE_PLATFORM_FCM" }),
        "ListConversations" => json!({ "includeMessages": true }),
        "ListCountedConversations" => {
            json!({ "from": "2020-01-01T00:00:00Z", "figure": "rated", "includeSurveys": true })
        }
        "ReplayWebhook" => json!({ "from": "2020-01-01T00:00:00Z" }),
        "UpdateCustomer" => json!({ "name": "Ada" }),
        "SaveAssistantTest" => json!({ "test": { "name": "Hi", "turns": [{ "customer": "Hi" }] } }),
        "SetAppPushText" => json!({ "hidesText": true }),
        "SetBuiltInModel" => json!({ "enabled": true }),
        "SetModel" => json!({ "job": "chat", "url": "http://127.0.0.1:1", "model": "small" }),
        "SetModelBudget" => json!({ "dailyCalls": 7 }),
        "SetOwnPushSubscription" => {
            let key = "A".repeat(87);
            let secret = "A".repeat(22);
            json!({ "endpoint": "http://127.0.0.1:1", "publicKey": key, "authSecret": secret })
        }
        "SetWebhookHeaders" => json!({ "headers": { "X-Key": "secret" } }),
        "StartImport" => new_import_request(),
        "UsePasswordLink" => json!({ "password": new_password }),
        _ => request_about_nothing(method),
    };

    for (field, id) in subjects {
        request[field.json_name()] = id.clone();
    }
    request
}

pub(super) fn encode_request(method: &ApiMethod, request: &Value) -> Vec<u8> {
    let message = DynamicMessage::deserialize(method.descriptor.input(), request);
    message.expect("the request does not fit the schema").encode_to_vec()
}

pub(super) async fn call_over_grpc(
    caller: &TestCaller,
    method: &ApiMethod,
    message: Vec<u8>,
) -> Result<(), Status> {
    call_grpc_path(caller, &method.grpc_path, message).await.map(drop)
}

/// Waits for the first answer, also of a stream.
pub(super) async fn call_grpc_path(
    caller: &TestCaller,
    path: &str,
    message: Vec<u8>,
) -> Result<Option<Bytes>, Status> {
    let endpoint = Endpoint::from_shared(caller.gateway.to_string()).expect("invalid address");
    let mut grpc = tonic::client::Grpc::new(endpoint.connect().await.expect("cannot connect"));
    grpc.ready().await.expect("the connection has failed");
    let mut request = Request::new(Bytes::from(message));
    if !caller.token.is_empty() {
        let bearer = format!("Bearer {}", caller.token).parse().expect("invalid header value");
        request.metadata_mut().insert("authorization", bearer);
    }
    let path = path.parse().expect("invalid path");
    let answers = grpc.server_streaming(request, path, RawCodec::default()).await?;
    answers.into_inner().message().await
}
