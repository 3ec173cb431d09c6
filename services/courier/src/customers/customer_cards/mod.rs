//! Loads cards from the site's own server or from Shopify. A card must never be stored or logged.

pub(crate) mod shopify;

use crate::shared::signed_requests::{DeliveryError, WebhookSender};
use frontdesk_core::ids::SiteId;
use frontdesk_core::shortened::Shortened;
use frontdesk_desk_core::customers::customer_cards::CustomerCardIdentity;
use frontdesk_desk_core::customers::customer_cards::shopify::{
    ORDERS_ON_A_CARD, ShopifyOrders, build_order_query,
};
use frontdesk_desk_core::integrations::webhooks::{
    WebhookConfig, WebhookFormat, parse_webhook_url,
};
use frontdesk_proto::v1;
use frontdesk_runtime::outbound::OutboundError;
use serde_json::{Value, json};
use shopify::ShopifyShop;
use std::time::Duration;
use url::Url;
use uuid::Uuid;

const CARD_DEADLINE: Duration = Duration::from_secs(3);
const MAX_CARD_BYTES: usize = 32 * 1024;
const MAX_SECTIONS: usize = 20;
const MAX_ROWS: usize = 30;
const MAX_TEXT_BYTES: usize = 500;

pub(crate) async fn fetch_card(
    sender: &WebhookSender,
    site: &SiteId,
    webhook: &WebhookConfig,
    customer: &CustomerCardIdentity,
    language: &str,
) -> Result<v1::CustomerCard, DeliveryError> {
    let url = parse_webhook_url(&webhook.url)?;
    let unverified = v1::CustomerCard { unverified: true, ..Default::default() };
    let answer = if webhook.format == WebhookFormat::Shopify {
        let query = build_order_query(
            customer.external_id.as_deref(),
            customer.email.as_deref(),
            ORDERS_ON_A_CARD,
        );
        let Some(query) = query else { return Ok(unverified) };
        let data = ShopifyShop { sender, site, webhook }.find_orders(&query, CARD_DEADLINE).await?;
        ShopifyOrders { data: &data, language }.to_card(&url.origin().ascii_serialization())
    } else if *customer == CustomerCardIdentity::default() {
        return Ok(unverified);
    } else {
        let body = json!({
            "type": "card",
            "site": site,
            "card": webhook.id,
            "language": language,
            "customer": customer,
        });
        let id = format!("card_{}", Uuid::now_v7());
        let request = sender.start_signed_request(site, webhook, url, id, &body)?;
        sender.read_json_answer(site, request.timeout(CARD_DEADLINE), MAX_CARD_BYTES).await?
    };

    let sections = answer["sections"].as_array().ok_or(OutboundError::UnusableAnswer)?;
    let sections: Option<Vec<_>> = sections.iter().map(read_section).collect();
    let sections = sections.ok_or(OutboundError::UnusableAnswer)?;
    let sections =
        keep_first(sections, MAX_SECTIONS, |title| v1::CardSection { title, ..Default::default() });
    Ok(v1::CustomerCard { sections, ..Default::default() })
}

fn read_section(section: &Value) -> Option<v1::CardSection> {
    let rows = section["rows"].as_array()?.iter().map(|row| v1::CardRow {
        label: read_text(&row["label"]),
        value: read_text(&row["value"]),
        link: read_link(&row["link"]),
    });
    let rows = Vec::from_iter(rows.filter(|row| !row.value.is_empty()));
    Some(v1::CardSection {
        title: read_text(&section["title"]),
        link: read_link(&section["link"]),
        rows: keep_first(rows, MAX_ROWS, |value| v1::CardRow { value, ..Default::default() }),
    })
}

/// In a list that is too long, the last place says how many items are missing, such as `… +5`.
fn keep_first<T>(items: Vec<T>, max_items: usize, make_notice: fn(String) -> T) -> Vec<T> {
    if items.len() <= max_items {
        return items;
    }
    let (mut kept, missing) = Shortened::to_items(items, max_items - 1).split();
    kept.push(make_notice(format!("… +{}", missing.len())));
    kept
}

fn read_text(value: &Value) -> String {
    match value {
        Value::String(text) => {
            Shortened::to_bytes(text.trim(), MAX_TEXT_BYTES).with_ellipsis().into()
        }
        Value::Number(_) | Value::Bool(_) => value.to_string(),
        _ => String::new(),
    }
}

fn read_link(value: &Value) -> String {
    let url = value.as_str().and_then(|text| Url::parse(text).ok());
    url.filter(|url| matches!(url.scheme(), "http" | "https")).map(String::from).unwrap_or_default()
}
