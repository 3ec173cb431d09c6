//! WhatsApp, Telegram, a push service and the server with the shop's orders.

use super::{ArrivedPush, Outage, Outside, OutsideState};
use crate::week::api::{Api, text_of};
use crate::week::articles::WRITE_ACTION;
use crate::week::calendar::now;
use crate::week::shop::FIRST_AGENT_ADDRESS;
use frontdesk_desk_rpc::api_keys::encode_hex;
use ring::hmac;
use serde_json::{Value, json};

pub(crate) const IMPORT_SOURCE_COMPANIES: u32 = 150;
pub(crate) const APP_SECRET: &str = "0123456789abcdef0123456789abcdef";
pub(crate) const PHONE_NUMBER_ID: &str = "1001";
pub(crate) const ORDERS_URL: &str = "https://shop.example/orders";
pub(crate) const APP_PUSH_URL: &str = "https://shop.example/push";

/// Every address has one order. Markdown leaves its mark as it is.
pub(crate) fn mark_order_of(address: &str) -> String {
    format!("order{}", address.to_lowercase().replace(['@', '.'], ""))
}

/// The answer suits both a card and an action.
fn find_orders(customer: &Value) -> Value {
    let identities = customer.to_string();
    let addresses = identities.split('"').filter(|text| text.contains(char::is_numeric));
    let order = Vec::from_iter(addresses.map(mark_order_of)).join(" ");
    json!({ "order": order, "sections": [{ "rows": [{ "label": "Order", "value": order }] }] })
}

/// The verified customer of an action.
pub(crate) fn address_in_call(call: &Value) -> &str {
    let customer = &call["customer"];
    customer["email"].as_str().unwrap_or(text_of(&customer["address"]))
}

impl OutsideState {
    pub(super) fn answer_as_platform(&mut self, request: &reqwest::Request) -> (u16, Value) {
        let body = request.body().and_then(reqwest::Body::as_bytes).unwrap_or_default();
        let body: Value = serde_json::from_slice(body).unwrap_or_default();
        let method = request.url().path().rsplit('/').next().unwrap_or_default();

        match request.url().host_str() {
            Some("graph.facebook.com") if method == "messages" => self.send_on_whatsapp(&body),
            Some("graph.facebook.com") if method == "message_templates" => {
                let body = json!({ "type": "BODY", "text": "Your {{1}} is ready." });
                (200, json!({ "data": [{ "name": "ready", "components": [body] }] }))
            }
            Some("graph.facebook.com") => (200, json!({ "verified_name": "Shop", "data": [] })),
            Some("api.telegram.org") => self.answer_as_telegram(method, &body),
            Some("about.shop.example") => {
                (200, format!("<main><h1>{}</h1>Founded by Zoltan Quvyx.</main>", now()).into())
            }
            Some("old.example") => answer_as_zendesk(method, request.url()),
            Some("push.example") => (self.push_to_phone(method, request), Value::Null),
            Some("model.example") => self.answer_as_model(&body),
            _ if body["action"] == WRITE_ACTION => self.change_order(request, body),
            _ if request.url().as_str() == ORDERS_URL => (200, find_orders(&body["customer"])),
            _ if request.url().as_str() == APP_PUSH_URL => {
                self.unread_notices.push(body);
                (200, Value::Null)
            }
            _ => panic!("the desk calls an unknown server: {}", request.url()),
        }
    }

    /// The first answer may get lost after the change.
    fn change_order(&mut self, request: &reqwest::Request, call: Value) -> (u16, Value) {
        let key = request.headers()["idempotency-key"].to_str().unwrap_or_default();
        let is_unchangeable = self.unchangeable_orders.contains(address_in_call(&call));
        let is_first = self.writes.insert(key.into(), call).is_none();
        let fails = is_unchangeable || is_first && rand::random();
        (if fails { 503 } else { 200 }, json!({}))
    }

    fn push_to_phone(&mut self, address: &str, request: &reqwest::Request) -> u16 {
        if let Some(status) = self.push_rejection.filter(|_| address == FIRST_AGENT_ADDRESS) {
            return status;
        }

        let topic = request.headers()["topic"].to_str().unwrap_or_default();
        let topic = topic.parse().expect("the topic is no UUID");
        self.pushes.push(ArrivedPush { at: now(), address: address.into(), topic });
        201
    }

    /// WhatsApp accepts every message. Only its receipt tells the truth.
    fn send_on_whatsapp(&mut self, message: &Value) -> (u16, Value) {
        let number = text_of(&message["to"]);
        let errors = if self.outage == Some(Outage::UnpaidWhatsApp) {
            json!([{ "code": 131_042, "title": "Business eligibility payment issue" }])
        } else if self.dead_addresses.contains(number) {
            json!([{ "code": 131_026, "title": "Message undeliverable" }])
        } else if !self.can_reach(number) {
            json!([{ "code": 131_047, "title": "Re-engagement message" }])
        } else {
            self.deliver(number, &message[text_of(&message["type"])]["body"].to_string(), "");
            Value::Null
        };

        let id = format!("wamid.{}", rand::random::<u64>());
        self.receipts.push(json!({
            "id": id,
            "status": if errors.is_null() { "delivered" } else { "failed" },
            "errors": errors,
            "recipient_id": number,
            "biz_opaque_callback_data": message["biz_opaque_callback_data"],
        }));
        (200, json!({ "messages": [{ "id": id }] }))
    }

    fn answer_as_telegram(&mut self, method: &str, body: &Value) -> (u16, Value) {
        let chat = text_of(&body["chat_id"]);
        let failure = |status, words: &str| (status, json!({ "ok": false, "description": words }));
        match method {
            _ if self.outage == Some(Outage::Telegram) => return failure(502, "Bad Gateway"),
            _ if !self.can_reach(chat) => {
                return failure(403, "Forbidden: bot was blocked by the user");
            }
            "setWebhook" => self.telegram_secret = text_of(&body["secret_token"]).into(),
            "sendMessage" => self.deliver(chat, text_of(&body["text"]), ""),
            _ => {}
        }
        if let Some(keyboard) = body.get("reply_markup") {
            self.telegram_keyboards.insert(chat.into(), keyboard.clone());
        }

        let result = json!({ "username": "shop_bot", "message_id": self.arrivals.len() });
        (200, json!({ "ok": true, "result": result }))
    }
}

/// `kind` is `messages`, `statuses` or `user_preferences`.
pub(crate) async fn post_whatsapp_event(api: &Api, kind: &str, event: Value) {
    let change = json!({ "metadata": { "phone_number_id": PHONE_NUMBER_ID }, kind: [event] });
    let body = json!({ "entry": [{ "changes": [{ "value": change }] }] });

    let key = hmac::Key::new(hmac::HMAC_SHA256, APP_SECRET.as_bytes());
    let mac = hmac::sign(&key, body.to_string().as_bytes());
    let signature = format!("sha256={}", encode_hex(mac.as_ref()));

    let header = ("x-hub-signature-256", &*signature);
    api.exchange("POST /v1/hooks/shop/whatsapp", header, &body).await.expect("hook rejected");
}

pub(crate) async fn post_telegram_update(api: &Api, outside: &Outside, message: Value) {
    let body = json!({ "update_id": message["message_id"], "message": message });
    post_to_telegram_hook(api, outside, body).await;
}

/// Presses the first of the chat's latest buttons twice.
pub(crate) async fn press_telegram_button(api: &Api, outside: &Outside, chat: &str) {
    let keyboard = outside.lock().telegram_keyboards[chat].clone();
    let press = json!({
        "id": "press",
        "data": keyboard["inline_keyboard"][0][0]["callback_data"],
        "message": { "chat": { "id": chat, "type": "private" }, "reply_markup": keyboard },
    });

    for id in rand::random::<[u32; 2]>() {
        let body = json!({ "update_id": id, "callback_query": press });
        post_to_telegram_hook(api, outside, body).await;
    }
}

async fn post_to_telegram_hook(api: &Api, outside: &Outside, body: Value) {
    let secret = outside.lock().telegram_secret.clone();
    let header = ("x-telegram-bot-api-secret-token", &*secret);
    api.exchange("POST /v1/hooks/shop/telegram", header, &body).await.expect("hook rejected");
}

/// It has only companies, one on each page, and often limits their rate.
fn answer_as_zendesk(list: &str, url: &reqwest::Url) -> (u16, Value) {
    let page = url.query_pairs().find(|(name, _)| name == "page");
    let number: u32 = page.and_then(|(_, number)| number.parse().ok()).unwrap_or(1);
    match list {
        "organizations.json" if rand::random_ratio(1, 3) => (429, Value::Null),
        "organizations.json" => {
            let company = json!({ "id": number, "name": format!("Company {number}") });
            let next_page = (number < IMPORT_SOURCE_COMPANIES).then_some("more");
            (200, json!({ "organizations": [company], "next_page": next_page }))
        }
        "users.json" | "groups.json" | "cursor.json" => {
            (200, json!({ "users": [], "groups": [], "tickets": [] }))
        }
        _ => (404, Value::Null),
    }
}
