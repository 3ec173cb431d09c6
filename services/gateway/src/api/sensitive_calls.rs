//! Carries out the rule `sensitivity` of the schema.
//!
//! A token lies in a browser for hours, where malware or a passer-by can get at it. Some calls would
//! turn that short access into a lasting one, such as creating an API key, or would do great harm at
//! once, such as exporting the site. They need a sign-in of the last minutes, which a token alone
//! cannot produce. An intruder who also knows the password passes that check, so the administrators
//! get an email as well.

use super::call_series::CallSeriesKey;
use super::calls::Call;
use crate::identity::token_lifetimes::is_recent_sign_in;
use frontdesk_desk_rpc::outgoing_email::SensitiveCall;
use frontdesk_desk_rpc::sign_in::RECENT_SIGN_IN_PROBLEM;
use frontdesk_proto::v1::Sensitivity;
use frontdesk_rpc::ApiError;
use prost_reflect::DynamicMessage;
use std::time::Duration;

/// The fields that name what a request concerns. None of them is a secret or a customer's.
const SUBJECT_FIELDS: [&str; 5] = ["account", "email", "bot", "address", "name"];

pub(super) fn has_recent_sign_in(call: &Call) -> bool {
    is_recent_sign_in(&call.settings, call.token.signed_in_at, call.now())
}

/// An API key has no sign-in, and its scopes limit it. It can be stolen too, so the administrators
/// hear of its calls, except of an import, which a script may run all the time.
pub(super) async fn guard_sensitive_call(
    call: &Call,
    request: &DynamicMessage,
) -> Result<(), ApiError> {
    let sensitivity = call.method.rules.sensitivity();
    let is_left_alone = matches!(sensitivity, Sensitivity::Unspecified | Sensitivity::ByHandler);
    if is_left_alone {
        return Ok(());
    }
    if call.token.basis.api_key_id().is_some() {
        if sensitivity == Sensitivity::Notice {
            report_call(call, request).await?;
        }
        return Ok(());
    }

    let series = (sensitivity == Sensitivity::NoticeForSeries).then(|| series_key(call));
    let recent_time = Duration::from_secs(call.settings.recent_sign_in_seconds);
    if series.as_ref().is_some_and(|key| call.call_series.continue_series(key, recent_time)) {
        return Ok(());
    }
    if !has_recent_sign_in(call) {
        return Err(ApiError::Forbidden(RECENT_SIGN_IN_PROBLEM.into()));
    }

    if sensitivity != Sensitivity::RecentSignIn {
        report_call(call, request).await?;
    }
    if let Some(key) = series {
        call.call_series.begin_series(key);
    }
    Ok(())
}

async fn report_call(call: &Call, request: &DynamicMessage) -> Result<(), ApiError> {
    let action = call.audit_action()?;
    let subject = describe_subject(request);
    let notice = SensitiveCall { author: call.author.clone(), action, subject };
    notice.report_to_administrators(&*call.deps.courier.outgoing_email, call.site()).await;
    Ok(())
}

fn series_key(call: &Call) -> CallSeriesKey {
    CallSeriesKey {
        account: call.caller().id,
        signed_in_at_millis: call.token.signed_in_at.as_millis(),
        service: call.method.descriptor.parent_service().name().to_owned(),
    }
}

fn describe_subject(request: &DynamicMessage) -> String {
    let text_of = |name: &str| request.get_field_by_name(name)?.as_str().map(str::to_owned);
    SUBJECT_FIELDS.into_iter().filter_map(text_of).find(|text| !text.is_empty()).unwrap_or_default()
}
