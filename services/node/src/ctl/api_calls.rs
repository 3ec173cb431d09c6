//! `frontdesk ctl call` makes any call that the schema declares, and prints its answers as JSON.

use super::ApiClient;
use super::error::CtlError;
use crate::ctl::printing::output::print_json;
use frontdesk_desk_rpc::api_methods::api_methods;
use frontdesk_desk_rpc::json_messages::message_from_json;
use frontdesk_rpc::ApiError;
use prost_reflect::DynamicMessage;
use prost_reflect::prost::Message as _;
use serde_json::Value;

pub(super) async fn call_by_name(api: &ApiClient, name: &str, json: &str) -> Result<(), CtlError> {
    let methods = api_methods().map_err(|error| ApiError::Internal(error.0))?;
    let Some(method) = methods.iter().find(|method| method.descriptor.name() == name) else {
        return Err(CtlError::Usage(format!("{name} is not a call; see `frontdesk docs api`")));
    };

    let request: Value = serde_json::from_str(json).map_err(invalid_request)?;
    let request = message_from_json(method.descriptor.input(), request);
    let request = request.map_err(invalid_request)?.encode_to_vec();
    let mut answers = api.call_encoded(&method.grpc_path, request.into()).await?;
    while let Some(answer) = answers.message().await? {
        let answer = DynamicMessage::decode(method.descriptor.output(), answer);
        let answer = answer.map_err(|error| ApiError::Internal(error.to_string()))?;
        print_json(&answer)?;
    }
    Ok(())
}

fn invalid_request(error: impl std::fmt::Display) -> CtlError {
    CtlError::Usage(format!("the request is invalid: {error}"))
}
