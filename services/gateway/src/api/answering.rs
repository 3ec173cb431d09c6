//! The second half of every call, whatever its transport: it checks the form of the request, writes
//! the audit entry, and then asks the handler or the desk.

use super::calls::{AdmittedCall, Call};
use super::handlers::HANDLERS;
use super::rejected_calls::record_rejected_call;
use super::request_check::check_request;
use super::sensitive_calls::{guard_sensitive_call, has_recent_sign_in};
use super::streams::{AnswerStream, StreamPermit};
use crate::admission::call_rejection::CallRejection;
use axum::http::{HeaderMap, HeaderValue, Method};
use frontdesk_desk_rpc::api_methods::ApiMethod;
use frontdesk_desk_rpc::desk::SAVING_DEADLINE;
use frontdesk_desk_rpc::desk_api::ForwardedCall;
use frontdesk_proto::v1::Budget;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::FairTurn;
use frontdesk_runtime::changes::Spread;
use std::time::Duration;

/// Marks the answer to a saved change that a process has not confirmed in time.
const STILL_SPREADING_HEADER: &str = "frontdesk-still-spreading";

/// The messages are Protobuf.
pub(super) enum CallAnswer {
    Message(Vec<u8>, HeaderMap),
    Stream(AnswerStream),
}

/// `request` is Protobuf.
pub(super) async fn answer_call(
    method: &ApiMethod,
    call: AdmittedCall,
    request: Vec<u8>,
) -> Result<CallAnswer, CallRejection> {
    let origin = match &call {
        AdmittedCall::SignedIn(call) => {
            Some((call.gateway.clone(), call.peer, call.caller().clone()))
        }
        AdmittedCall::Public(_) => None,
    };

    let rejection = match carry_out_call(method, call, request).await {
        Ok(answer) => return Ok(answer),
        Err(rejection) => rejection,
    };
    let Some((gateway, peer, caller)) = origin else { return Err(rejection) };
    Err(record_rejected_call(&gateway, method, peer, &caller, rejection).await)
}

async fn carry_out_call(
    method: &ApiMethod,
    call: AdmittedCall,
    request: Vec<u8>,
) -> Result<CallAnswer, CallRejection> {
    let handlers = &*HANDLERS;
    let path = method.grpc_path.as_str();
    if let AdmittedCall::SignedIn(call) = &call {
        call.spend_written_bytes(request.len())?;
    }

    let fields = check_request(method, &request)?;
    let call = match call {
        AdmittedCall::SignedIn(call) => *call,
        AdmittedCall::Public(call) => {
            let handler = handlers.public.find_handler(path);
            let handler = handler.ok_or_else(|| ApiError::Unimplemented(path.into()))?;
            return Ok(CallAnswer::Message(handler(call, request).await?, HeaderMap::new()));
        }
    };

    guard_sensitive_call(&call, &fields).await?;
    if let Some(handler) = handlers.streams.get(path) {
        let permit = StreamPermit::admit_stream(&call)?;
        call.audit_by_rule(&fields).await?;
        return Ok(CallAnswer::Stream(
            permit.forward_until_token_ends(handler(call, request).await?),
        ));
    }

    call.audit_by_rule(&fields).await?;
    drop(fields);
    Ok(match handlers.signed_in.find_handler(path) {
        Some(handler) => CallAnswer::Message(handler(call, request).await?, HeaderMap::new()),
        None => call.forward_to_desk(request).await?,
    })
}

impl Call {
    /// The other budgets limit their calls already.
    async fn take_turn_if_read(&self) -> Result<Option<FairTurn>, ApiError> {
        let method: &'static ApiMethod = self.method;
        let is_unlimited = matches!(method.rules.budget(), Budget::Unspecified | Budget::Lists);
        if method.verb != Method::GET || !is_unlimited {
            return Ok(None);
        }
        self.read_turns.admit_read(method.grpc_path.as_str(), self.site()).await.map(Some)
    }

    async fn forward_to_desk(&self, request: Vec<u8>) -> Result<CallAnswer, ApiError> {
        let _turn = self.take_turn_if_read().await?;
        let timeout = match self.method.rules.timeout_seconds {
            0 => SAVING_DEADLINE,
            seconds => Duration::from_secs(seconds.into()),
        };
        let call = ForwardedCall {
            method: self.method.grpc_path.clone(),
            request,
            caller: self.caller().clone(),
            sign_in: self.token.basis.sign_in_id(),
            has_recent_sign_in: has_recent_sign_in(self),
            author: self.author.clone(),
            audit_action: self.method.audit_action.clone(),
            random_bytes: rand::random(),
            timeout,
        };
        let answer = self.deps.desk_api.answer_forwarded_call(call).await?;

        let mut headers = HeaderMap::new();
        if answer.spread() == Spread::StillSpreading {
            headers.insert(STILL_SPREADING_HEADER, HeaderValue::from_static("true"));
        }
        Ok(CallAnswer::Message(answer.into_result()?, headers))
    }
}
