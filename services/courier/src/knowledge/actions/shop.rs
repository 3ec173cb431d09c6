//! Sends one call to the shop, and reads its answer.

use crate::customers::customer_cards::shopify::ShopifyShop;
use crate::shared::signed_requests::{DeliveryError, WebhookSender};
use frontdesk_core::addresses::VerifiedAddress;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::shortened::Shortened;
use frontdesk_desk_core::customers::customer_cards::shopify::{
    ORDERS_IN_A_LOOK_UP, ShopifyOrders, build_order_query,
};
use frontdesk_desk_core::integrations::webhooks::{WebhookFormat, parse_webhook_url};
use frontdesk_desk_core::knowledge::actions::{ActionCall, ActionOutcome};
use frontdesk_runtime::outbound::{OutboundError, read_limited_body};
use reqwest::{Response, StatusCode};
use serde_json::{Value, json};
use std::time::Duration;
use uuid::Uuid;

pub(crate) const READ_DEADLINE: Duration = Duration::from_secs(3);
const CONFIRMED_DEADLINE: Duration = Duration::from_secs(10);
const MAX_RESULT_BYTES: usize = 32 * 1024;
const MAX_REASON_BYTES: usize = 500;

pub(super) async fn call_shop(
    sender: &WebhookSender,
    site: &SiteId,
    conversation: ConversationId,
    call: &ActionCall,
) -> Result<ActionOutcome, DeliveryError> {
    let webhook = call.webhook();
    let customer = call.customer();
    if webhook.format == WebhookFormat::Shopify {
        let query =
            build_order_query(customer.external_id(), customer.email(), ORDERS_IN_A_LOOK_UP);
        let Some(query) = query else { return Ok(ActionOutcome::Done(json!([]))) };
        let data = ShopifyShop { sender, site, webhook }.find_orders(&query, READ_DEADLINE).await?;
        let orders = ShopifyOrders { data: &data, language: call.language() };
        return Ok(ActionOutcome::Done(orders.to_look_up_values()));
    }

    let body = json!({
        "type": "action",
        "site": site,
        "conversationId": conversation,
        "action": call.name(),
        "arguments": call.arguments(),
        "language": call.language(),
        "customer": {
            "externalId": customer.external_id(),
            "email": customer.email(),
            "channel": customer.messenger_account().map(VerifiedAddress::channel),
            "address": customer.messenger_account().map(VerifiedAddress::as_str),
        },
    });
    let (key, deadline) = match call.run_id() {
        Some(run) => (format!("action_{conversation}_{run}"), CONFIRMED_DEADLINE),
        None => (format!("action_{}", Uuid::now_v7()), READ_DEADLINE),
    };

    let url = parse_webhook_url(&webhook.url)?;
    let request = sender.start_signed_request(site, webhook, url, key.clone(), &body)?;
    let request = request.header("idempotency-key", key).timeout(deadline);
    Ok(read_outcome(sender.client_of_site(site).fetch_response(request).await?).await?)
}

async fn read_outcome(answer: Response) -> Result<ActionOutcome, OutboundError> {
    let status = answer.status();
    if !status.is_success() && status != StatusCode::UNPROCESSABLE_ENTITY {
        return Err(OutboundError::Status(status.as_u16()));
    }

    let body = read_limited_body(answer, MAX_RESULT_BYTES).await?;
    // A receiver of events answers an empty 200 to anything, which must not pass as a success.
    let result: Value = serde_json::from_slice(&body).map_err(|_| OutboundError::UnusableAnswer)?;

    if status.is_success() {
        // Some servers report their failures with the status 200.
        let has_error =
            !matches!(result["error"], Value::Null | Value::Bool(false)) && result["error"] != "";
        if has_error || result == Value::Bool(false) {
            return Err(OutboundError::UnusableAnswer);
        }
        return Ok(ActionOutcome::Done(result));
    }
    let reason = result["error"].as_str().ok_or(OutboundError::Status(status.as_u16()))?;
    Ok(ActionOutcome::Rejected(
        Shortened::to_bytes(reason, MAX_REASON_BYTES).with_ellipsis().into(),
    ))
}

/// 409 says that the shop still works on the first request with this key.
pub(super) fn may_pass(error: &DeliveryError) -> bool {
    matches!(
        error,
        DeliveryError::CustomerUnavailable
            | DeliveryError::Outbound(
                OutboundError::TimedOut
                    | OutboundError::Unreachable(_)
                    | OutboundError::Status(408 | 409 | 429 | 500..)
            )
    )
}
