//! `frontdesk ctl call` makes any call that the schema declares. `ctl reply` and its like are short
//! forms of it.

use super::{ApiClient, CtlError, print_json};
use crate::cli::{ApiCallCommand, OutputFormat};
use frontdesk_core::time::Millis;
use frontdesk_proto::api_methods::api_methods;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use prost_reflect::DynamicMessage;
use prost_reflect::prost::Message as _;
use serde_json::{Value, json};

pub(super) async fn run_api_call(
    api: &ApiClient,
    output: OutputFormat,
    command: ApiCallCommand,
) -> Result<(), CtlError> {
    use ApiCallCommand::{Assign, Call, Note, Reopen, Reply, Resolve, Snooze};
    let (method, conversation, mut request) = match command {
        Call { method, request } => {
            let request = serde_json::from_str(&request).map_err(invalid_request)?;
            return call_by_name(api, OutputFormat::Json, &method, request).await;
        }
        Reply(args) => ("CreateMessage", args.conversation, json!({ "text": args.text })),
        Note(args) => ("CreateNote", args.conversation, json!({ "text": args.text })),
        Assign { conversation, agent: None } => ("PickConversation", conversation, json!({})),
        Assign { conversation, agent } => {
            ("AssignConversation", conversation, json!({ "agentId": agent }))
        }
        Snooze { conversation, duration } => {
            let duration =
                duration.map(|time| Millis::from_secs(time.as_secs().min(u32::MAX.into())));
            let until = duration.map(|time| timestamp_to_proto(SystemClock.now() + time));
            ("SnoozeConversation", conversation, json!({ "until": until }))
        }
        Resolve { conversation } => ("ResolveConversation", conversation, json!({})),
        Reopen { conversation } => ("ReopenConversation", conversation, json!({})),
    };
    request["conversationId"] = conversation.into();
    call_by_name(api, output, method, request).await
}

/// Prints the answers only as JSON.
async fn call_by_name(
    api: &ApiClient,
    output: OutputFormat,
    name: &str,
    request: Value,
) -> Result<(), CtlError> {
    let methods = api_methods().map_err(|error| ApiError::Internal(error.0))?;
    let Some(method) = methods.iter().find(|method| method.descriptor.name() == name) else {
        return Err(CtlError::Usage(format!("{name} is not a call; see `frontdesk docs api`")));
    };

    let request = DynamicMessage::deserialize(method.descriptor.input(), request);
    let request = request.map_err(invalid_request)?.encode_to_vec();
    let mut answers = api.call_encoded(&method.grpc_path, request.into()).await?;
    while let Some(answer) = answers.message().await? {
        let answer = DynamicMessage::decode(method.descriptor.output(), answer);
        let answer = answer.map_err(|error| ApiError::Internal(error.to_string()))?;
        if matches!(output, OutputFormat::Json) {
            print_json(&answer)?;
        }
    }
    Ok(())
}

fn invalid_request(error: impl std::fmt::Display) -> CtlError {
    CtlError::Usage(format!("the request is invalid: {error}"))
}
