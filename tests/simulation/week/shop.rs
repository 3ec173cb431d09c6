//! Sets the shop up through the API, as its owner would.

use crate::week::api::{Api, items_of, text_of};
use crate::week::articles::{build_actions, publish_articles};
use crate::week::outside::{APP_PUSH_URL, APP_SECRET, ORDERS_URL, PHONE_NUMBER_ID};
use crate::week::server::SETUP_TOKEN;
use serde_json::{Value, json};

pub(crate) const SUPPORT_ADDRESS: &str = "support@shop.example";
pub(crate) const OWNER_ADDRESS: &str = "sam@shop.example";
pub(crate) const FIRST_AGENT_ADDRESS: &str = "alex@shop.example";
/// The shop's contact form sends emails from here, with the customer in `Reply-To`.
pub(crate) const RELAY_ADDRESS: &str = "contact@forms.example";
/// A rule gives this tag to a conversation on one of `LATE_CHANNELS` that has waited five minutes.
pub(crate) const LATE_TAG: &str = "late";
pub(crate) const LATE_CHANNELS: [&str; 3] = ["email", "whatsapp", "telegram"];
/// A route takes questions with this word to the queue `billing`.
pub(crate) const ROUTED_WORD: &str = "refund";
/// A rule makes a tag of this word.
pub(crate) const TAGGED_WORD: &str = "mouldy";
pub(crate) const SURVEY: &str = "How did we do?";

const TEMPLATES: &str = include_str!("templates.yaml");
const QUICK_REPLIES: &str = include_str!(
    "../../../services/web/src/workspace/settings/conversations/rules/five-questions.json"
);
/// A point on the curve P-256, from RFC 8291.
const DEVICE_KEY: &str =
    "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4";
pub(crate) const OWNER_PASSWORD: &str = "oolong-kettle-71-zebra";
const AGENT_PASSWORD: &str = "sencha-teapot-48-otter";

#[derive(Debug, Clone, Copy)]
pub(crate) struct ShopSettings {
    pub(crate) has_assistant: bool,
    /// They refine when the assistant answers outright.
    pub(crate) has_sorted_questions: bool,
    pub(crate) has_hours: bool,
    pub(crate) has_targets: bool,
    pub(crate) has_templates: bool,
    pub(crate) has_quick_replies: bool,
    has_round_robin: bool,
}

impl ShopSettings {
    pub(crate) fn choose(mut is_on: impl FnMut() -> bool) -> Self {
        let has_templates = is_on();
        let has_assistant = is_on();
        Self {
            has_assistant,
            has_sorted_questions: has_assistant && is_on(),
            has_hours: is_on(),
            // The template that escalates needs a target.
            has_targets: has_templates || is_on(),
            has_templates,
            has_quick_replies: is_on() && is_on(),
            has_round_robin: !is_on(),
        }
    }

    pub(crate) fn build_queue(self, name: &str) -> Value {
        let mut queue = json!({ "name": name, "unassign_after_away": "1d" });
        if self.has_hours {
            queue["hours"] = "office".into();
        }
        if self.has_targets {
            queue["answer_within"] = "1h".into();
            queue["reply_within"] = "4h".into();
        }
        if self.has_round_robin {
            queue["round_robin_limit"] = 3.into();
        }
        queue
    }

    fn build_document(self) -> Value {
        let templates: Value = serde_saphyr::from_str(TEMPLATES).expect("not YAML");
        let quick_replies: Value = serde_json::from_str(QUICK_REPLIES).expect("not JSON");
        let own = json!({ "rules": [{
            "name": "quality",
            "on": "message",
            "when": { "text": [TAGGED_WORD] },
            "do": [{ "tag": TAGGED_WORD }],
        }, {
            "name": "waiting",
            "on": "late",
            "after": "5m",
            "when": { "channel": LATE_CHANNELS },
            "do": [{ "tag": LATE_TAG }],
        }] });
        let parts = [
            Some(&own),
            self.has_templates.then_some(&templates),
            self.has_quick_replies.then_some(&quick_replies),
        ];
        let join = |section: &str| {
            Vec::from_iter(parts.iter().flatten().flat_map(|part| items_of(&part[section])))
        };

        let week = json!({ "mon-fri": ["09:00-17:00"] });
        json!({
            "calendars": [{ "name": "office", "zone": "UTC", "week": week }],
            "queues": [self.build_queue("general"), self.build_queue("billing")],
            "routes": build_routes(ROUTED_WORD),
            "rules": join("rules"),
            "questions": join("questions"),
            "assistant": {
                "enabled": self.has_assistant,
                "answers_email": true,
                "answers_without_proof": true,
            },
            "actions": build_actions(),
            "email": {
                "sender_address": SUPPORT_ADDRESS,
                "addresses": [{ "address": SUPPORT_ADDRESS }],
                "templates": templates["emails"],
                "trusted_relays": [RELAY_ADDRESS],
            },
            "webhooks": [
                { "name": "orders", "format": "card", "url": ORDERS_URL },
                { "name": "app", "only_unread_after": "30s", "url": APP_PUSH_URL },
            ],
            "agents": [
                { "email": FIRST_AGENT_ADDRESS, "name": "Alex" },
                { "email": "kim@shop.example", "name": "Kim" },
            ],
        })
    }
}

pub(crate) fn build_routes(word: &str) -> Value {
    json!([{ "name": "money", "when": { "text": [word] }, "queue": "billing" }])
}

/// The keys and tokens of the shop.
pub(crate) struct Shop {
    pub(crate) site_key: String,
    pub(crate) identity_secret: String,
    pub(crate) owner: String,
    /// The agents who are not on holiday come first.
    pub(crate) agents: Vec<String>,
}

impl Shop {
    pub(crate) async fn set_up(api: &Api, settings: ShopSettings) -> Self {
        let account = json!({
            "token": SETUP_TOKEN,
            "siteName": "Shop",
            "name": "Sam",
            "email": OWNER_ADDRESS,
            "password": OWNER_PASSWORD,
        });
        let site = api.call("", "POST /v1/setup", account.clone()).await;
        let owner = sign_in_with_phone(api, &account).await;

        let applied = apply_document(api, &owner, settings.build_document()).await;
        let mut agents = Vec::new();
        for account in items_of(&applied["createdAccounts"]) {
            agents.push(sign_in_with_phone(api, account).await);
        }

        connect_messengers(api, &owner).await;
        api.call(&owner, "POST /v1/webhooks/orders:createSecret", json!({})).await;
        api.call(&owner, "POST /v1/webhooks/app:createSecret", json!({})).await;
        publish_articles(api, &owner, settings.has_sorted_questions).await;
        let identity = api.call(&owner, "POST /v1/identitySecrets", json!({})).await;
        Self {
            site_key: text_of(&site["siteKey"]).into(),
            identity_secret: text_of(&identity["secret"]).into(),
            owner,
            agents,
        }
    }
}

pub(crate) async fn apply_document(api: &Api, owner: &str, document: Value) -> Value {
    let request = json!({ "document": document.to_string(), "confirm": true });
    api.call(owner, "POST /v1/configuration:apply", request).await
}

pub(crate) async fn sign_in_with_phone(api: &Api, account: &Value) -> String {
    let email = text_of(&account["email"]);
    let login = json!({ "site": "shop", "email": email, "password": account["password"] });
    let mut signed_in = api.call("", "POST /v1/auth:signIn", login).await;
    if !signed_in["passwordExpiresAt"].is_null() {
        let change = json!({ "oldPassword": account["password"], "newPassword": AGENT_PASSWORD });
        let first_token = text_of(&signed_in["token"]);
        signed_in = api.call(first_token, "POST /v1/profile:changePassword", change).await;
    }
    let token = text_of(&signed_in["token"]);

    subscribe_phone(api, token, email).await;
    token.to_owned()
}

/// The endpoint is new each time, and ends in the account's address.
pub(crate) async fn subscribe_phone(api: &Api, token: &str, email: &str) {
    let device = json!({
        "endpoint": format!("https://push.example/{}/{email}", rand::random::<u32>()),
        "publicKey": DEVICE_KEY,
        "authSecret": "BTBZMqHH6r4Tts7J_aSIgg",
    });
    api.call(token, "POST /v1/pushKey:ensure", json!({})).await;
    api.call(token, "POST /v1/profile/pushSubscription", device).await;
}

async fn connect_messengers(api: &Api, owner: &str) {
    let whatsapp = json!({
        "phone_number_id": PHONE_NUMBER_ID,
        "business_account_id": "2002",
        "access_token": "token-of-the-shop",
        "app_secret": APP_SECRET,
    });
    let telegram = json!({ "bot_token": "3003:token-of-the-shop" });

    for (kind, settings) in [("whatsapp", whatsapp), ("telegram", telegram)] {
        let request = json!({ "kind": kind, "settings": settings });
        let channel = api.call(owner, &format!("POST /v1/channels/{kind}"), request).await;
        assert_eq!(text_of(&channel["error"]), "");
    }
}
