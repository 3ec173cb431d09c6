//! The calls of `AdminService` about webhooks. Only the answer that creates a secret contains it.

use super::CallingSupervisor;
use crate::api::ApiState;
use crate::api::expensive_queries::begin_expensive_query;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::identity::audit;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontdesk_core::audit::AuditAction;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_core::webhooks::{WebhookConfig, WebhookKey};
use frontdesk_proto::convert::{timestamp_from_proto, timestamp_to_proto};
use frontdesk_proto::v1::{self, WebhookState};
use frontdesk_rpc::{ApiError, NewWebhookSecret, WebhookBacklog};
use serde_json::{Value, json};

const SECRET_PREFIX: &str = "whsec_";
const DEFAULT_OVERLAP_SECONDS: u64 = 24 * 3_600;
const MAX_OVERLAP_SECONDS: u64 = 30 * 24 * 3_600;

pub(super) async fn list(
    shared: &ApiState,
    caller: &CallingSupervisor,
    _: v1::ListWebhooksRequest,
) -> Result<v1::ListWebhooksResponse, ApiError> {
    let configs = load_webhooks(shared, caller).await?;
    let (site, courier) = (&caller.principal.site, &shared.deps.courier.webhooks);
    let backlogs = match configs.iter().map(|config| config.id.clone()).collect::<Vec<_>>() {
        ids if ids.is_empty() => Vec::new(),
        // Without a courier the list is still useful, and its states are unknown.
        ids => with_deadline(CALL_DEADLINE, "courier", courier.read_webhook_backlogs(site, ids))
            .await
            .unwrap_or_default(),
    };
    let to_status = |(index, config)| webhook_status(config, backlogs.get(index), shared.now());
    Ok(v1::ListWebhooksResponse {
        webhooks: configs.iter().enumerate().map(to_status).collect(),
        event_types: v1::event::Body::TYPE_NAMES.iter().map(ToString::to_string).collect(),
    })
}

fn webhook_status(
    config: &WebhookConfig,
    backlog: Option<&WebhookBacklog>,
    now: Timestamp,
) -> v1::WebhookStatus {
    let secrets: Vec<_> = config.secrets.valid_at(now).collect();
    let state = match backlog {
        _ if secrets.is_empty() => WebhookState::NoSecret,
        None => WebhookState::Unspecified,
        Some(backlog) if backlog.stuck > 0 => WebhookState::Stuck,
        Some(backlog) if backlog.failing > 0 => WebhookState::Failing,
        Some(_) => WebhookState::Working,
    };
    let backlog = backlog.cloned().unwrap_or_default();
    let previous_expires_at = secrets.first().and_then(|secret| secret.expires_at);
    v1::WebhookStatus {
        name: config.id.to_string(),
        url: config.url.clone(),
        state: state.into(),
        pending: count_to_proto(backlog.pending),
        failing: count_to_proto(backlog.failing),
        stuck: count_to_proto(backlog.stuck),
        failing_since: backlog.failing_since.map(timestamp_to_proto),
        last_error: backlog.last_error.unwrap_or_default(),
        secret_created_at: secrets.last().map(|secret| timestamp_to_proto(secret.created_at)),
        previous_secret_expires_at: previous_expires_at.map(timestamp_to_proto),
    }
}

fn count_to_proto(count: u64) -> u32 {
    count.try_into().unwrap_or(u32::MAX)
}

pub(super) async fn create_secret(
    shared: &ApiState,
    caller: &CallingSupervisor,
    request: v1::CreateWebhookSecretRequest,
) -> Result<v1::CreateWebhookSecretResponse, ApiError> {
    let overlap = match request.expire_previous_in.map(|time| u64::try_from(time.seconds)) {
        None => DEFAULT_OVERLAP_SECONDS,
        Some(Ok(seconds @ 0..=MAX_OVERLAP_SECONDS)) => seconds,
        Some(_) => {
            return Err(ApiError::InvalidArgument("expire_previous_in is at most 30 days".into()));
        }
    };
    let author = audit::audit_author(shared, &caller.principal, caller.peer);
    let author = author.ok_or_else(|| ApiError::Forbidden("the caller has no account".into()))?;
    let key = WebhookKey(std::array::from_fn(|_| rand::random()));
    let secret = format!("{SECRET_PREFIX}{}", STANDARD.encode(key.0));
    let previous_expires_at = author.at + Millis::from_secs(overlap);
    let new_secret = NewWebhookSecret { webhook: request.name.parse()?, key, previous_expires_at };
    let call = shared.deps.desk.add_webhook_secret(&caller.principal.site, new_secret, author);
    with_deadline(CALL_DEADLINE, "desk", call).await?;
    Ok(v1::CreateWebhookSecretResponse { secret })
}

pub(super) async fn test(
    shared: &ApiState,
    caller: &CallingSupervisor,
    request: v1::TestWebhookRequest,
) -> Result<v1::TestWebhookResponse, ApiError> {
    let _permit = begin_expensive_query(shared, &caller.principal, caller.peer)?;
    let action = AuditAction::TEST_WEBHOOK;
    let webhook = find_and_audit(shared, caller, &request.name, action, json!({})).await?;
    shared.deps.courier.webhooks.send_test_webhook(&caller.principal.site, webhook).await
}

pub(super) async fn retry(
    shared: &ApiState,
    caller: &CallingSupervisor,
    request: v1::RetryWebhookRequest,
) -> Result<v1::RetryWebhookResponse, ApiError> {
    let _permit = begin_expensive_query(shared, &caller.principal, caller.peer)?;
    let action = AuditAction::RETRY_WEBHOOK;
    let webhook = find_and_audit(shared, caller, &request.name, action, json!({})).await?;
    let call = shared.deps.courier.webhooks.retry_webhook(&caller.principal.site, webhook.id);
    Ok(v1::RetryWebhookResponse { conversations: count_to_proto(call.await?) })
}

pub(super) async fn replay(
    shared: &ApiState,
    caller: &CallingSupervisor,
    request: v1::ReplayWebhookRequest,
) -> Result<v1::ReplayWebhookResponse, ApiError> {
    let from = request.from.as_ref().and_then(timestamp_from_proto);
    let from = from.filter(|from| *from <= shared.now());
    let from = from.ok_or_else(|| ApiError::InvalidArgument("from must be a past time".into()))?;
    let _permit = begin_expensive_query(shared, &caller.principal, caller.peer)?;
    let (action, details) = (AuditAction::REPLAY_WEBHOOK, json!({ "from": request.from }));
    let webhook = find_and_audit(shared, caller, &request.name, action, details).await?;
    shared.deps.courier.webhooks.replay_webhook(&caller.principal.site, webhook.id, from).await?;
    Ok(v1::ReplayWebhookResponse {})
}

pub(super) async fn skip(
    shared: &ApiState,
    caller: &CallingSupervisor,
    request: v1::SkipWebhookRequest,
) -> Result<v1::SkipWebhookResponse, ApiError> {
    let _permit = begin_expensive_query(shared, &caller.principal, caller.peer)?;
    let (action, details) =
        (AuditAction::SKIP_WEBHOOK, json!({ "all_events": request.all_events }));
    let webhook = find_and_audit(shared, caller, &request.name, action, details).await?;
    let (site, courier) = (&caller.principal.site, &shared.deps.courier.webhooks);
    let skipped = courier.skip_webhook_events(site, webhook.id, request.all_events).await?;
    Ok(v1::SkipWebhookResponse { conversations: count_to_proto(skipped) })
}

async fn load_webhooks(
    shared: &ApiState,
    caller: &CallingSupervisor,
) -> Result<Vec<WebhookConfig>, ApiError> {
    let call = shared.deps.desk.find_site_config(&caller.principal.site);
    let site = with_deadline(CALL_DEADLINE, "desk", call).await?;
    Ok(site.map(|site| site.webhooks.clone()).unwrap_or_default())
}

/// Finds a webhook that can send, and writes the action to the audit log.
async fn find_and_audit(
    shared: &ApiState,
    caller: &CallingSupervisor,
    name: &str,
    action: AuditAction,
    details: Value,
) -> Result<WebhookConfig, ApiError> {
    let mut webhooks = load_webhooks(shared, caller).await?.into_iter();
    let webhook = webhooks.find(|webhook| webhook.id.as_str() == name);
    let webhook = webhook.ok_or_else(|| ApiError::NotFound("webhook".into()))?;
    if webhook.secrets.oldest_created_at().is_none() {
        return Err(ApiError::InvalidState("the webhook has no secret; create one first".into()));
    }
    let CallingSupervisor { principal, peer } = caller;
    audit::record_principal_action_if_supervisor(shared, principal, *peer, action, name, details)
        .await?;
    Ok(webhook)
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_core::principal::Audience;

    #[test]
    fn one_stuck_conversation_makes_the_webhook_stuck() {
        let now = Timestamp::ZERO;
        let mut config = WebhookConfig {
            id: "crm".parse().unwrap(),
            url: String::new(),
            audience: Audience::Public,
            events: Vec::new(),
            only_from_rules: false,
            secrets: Default::default(),
        };
        assert_eq!(webhook_status(&config, None, now).state(), WebhookState::NoSecret);
        config.secrets.rotate(WebhookKey([0; 32]), now, now);
        assert_eq!(webhook_status(&config, None, now).state(), WebhookState::Unspecified);
        let states = [(0, 0), (5, 0), (5, 1)].map(|(failing, stuck)| {
            let backlog = WebhookBacklog { pending: 9, failing, stuck, ..Default::default() };
            webhook_status(&config, Some(&backlog), now).state()
        });
        assert_eq!(states, [WebhookState::Working, WebhookState::Failing, WebhookState::Stuck]);
    }
}
