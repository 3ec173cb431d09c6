//! Asks Shopify's Admin API for a customer's orders, and words its answer for cards and look-ups.

use frontdesk_conversation::content::localized_text::LocalizedText;
use jiff::tz::Offset;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// tests/tools/install.sh fetches the schema of this version.
pub const SHOPIFY_QUERY_PATH: &str = "/admin/api/2026-10/graphql.json";

pub const ORDERS_ON_A_CARD: u8 = 5;
/// Shopify limits the cost of a query, which grows with its orders, line items and parcels.
pub const ORDERS_IN_A_LOOK_UP: u8 = 25;

static TEXTS: LazyLock<BTreeMap<String, LocalizedText>> = LazyLock::new(|| {
    serde_json::from_str(include_str!("shopify_texts.json")).expect("the texts are valid")
});

/// `None` if nothing can name the customer. The query names one customer exactly, because a search
/// would also find people with a similar address.
///
/// A verified address goes first, because the id may come from another system than Shopify, and
/// equal a stranger's id there.
pub fn build_order_query(
    external_id: Option<&str>,
    email: Option<&str>,
    count: u8,
) -> Option<Value> {
    let customer = match email {
        Some(email) => json!({ "emailAddress": email }),
        None => {
            // `+7` and `07` are other customers than `7`.
            let id = external_id
                .filter(|id| id.parse::<u64>().is_ok() && !id.starts_with(['+', '0']))?;
            json!({ "id": format!("gid://shopify/Customer/{id}") })
        }
    };
    let query = include_str!("shopify.graphql");
    Some(json!({ "query": query, "variables": { "customer": customer, "count": count } }))
}

pub struct ShopifyOrders<'a> {
    /// The member `data` of the answer. Its `customer` is null if Shopify does not know her.
    pub data: &'a Value,
    pub language: &'a str,
}

impl ShopifyOrders<'_> {
    /// A list of the orders, the newest first.
    pub fn to_look_up_values(&self) -> Value {
        self.orders().iter().map(|order| self.describe_order(order)).collect()
    }

    /// In the form in which a site's own server answers.
    pub fn to_card(&self, shop_origin: &str) -> Value {
        let to_section = |order: &Value| {
            let values = self.describe_order(order);
            let facts = ["date", "state", "payment", "total", "items"]
                .map(|name| json!({ "label": self.translate(name), "value": values[name] }));
            let parcels = list_parcels(order).map(|parcel| {
                let value = format!("{} {}", text(&parcel["company"]), text(&parcel["number"]));
                let label = self.translate("tracking");
                json!({ "label": label, "value": value, "link": parcel["url"] })
            });
            let rows: Vec<Value> = facts.into_iter().chain(parcels).collect();
            let link = format!("{shop_origin}/admin/orders/{}", text(&order["legacyResourceId"]));
            json!({ "title": order["name"], "link": link, "rows": rows })
        };
        json!({ "sections": Vec::from_iter(self.orders().iter().map(to_section)) })
    }

    fn orders(&self) -> &[Value] {
        items(&self.data["customer"]["orders"]["nodes"])
    }

    fn describe_order(&self, order: &Value) -> Value {
        let is_cancelled = order["cancelledAt"].is_string();
        let state =
            if is_cancelled { "CANCELLED" } else { text(&order["displayFulfillmentStatus"]) };
        let goods = items(&order["lineItems"]["nodes"]).iter();
        let goods = goods.map(|item| format!("{} × {}", item["quantity"], text(&item["name"])));
        let parcel = list_parcels(order).last().cloned().unwrap_or_default();
        json!({
            "number": order["name"],
            "date": self.date_in_shop(text(&order["processedAt"])),
            "state": self.translate(state),
            "payment": self.translate(text(&order["displayFinancialStatus"])),
            "total": format_money(&order["totalPriceSet"]["presentmentMoney"]),
            "items": Vec::from_iter(goods).join(", "),
            "tracking": parcel,
        })
    }

    fn date_in_shop(&self, time: &str) -> Option<String> {
        let minutes = i16::try_from(self.data["shop"]["timezoneOffsetMinutes"].as_i64()?).ok()?;
        let offset = Offset::from_seconds(i32::from(minutes) * 60).ok()?;
        Some(offset.to_datetime(time.parse().ok()?).date().to_string())
    }

    /// A state that Shopify adds later keeps its English name.
    fn translate(&self, name: &str) -> String {
        match TEXTS.get(name) {
            Some(known) => known.text_for_language(self.language).to_string(),
            None => name.to_lowercase().replace('_', " "),
        }
    }
}

fn list_parcels(order: &Value) -> impl Iterator<Item = &Value> {
    let shipments = items(&order["fulfillments"]).iter().filter(|sent| sent["status"] == "SUCCESS");
    shipments.flat_map(|sent| items(&sent["trackingInfo"]))
}

/// Shopify writes `14.5`, and `1400.0` for a currency without cents.
fn format_money(money: &Value) -> String {
    let amount = text(&money["amount"]);
    let currency = text(&money["currencyCode"]);
    match amount.split_once('.').unwrap_or((amount, "0")) {
        (whole, "0") => format!("{whole} {currency}"),
        (whole, cents) => format!("{whole}.{cents:0<2} {currency}"),
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn items(value: &Value) -> &[Value] {
    value.as_array().map(Vec::as_slice).unwrap_or_default()
}
