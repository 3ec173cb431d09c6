//! One number of WhatsApp's Cloud API.

use super::json::{join_texts, json_list};
use super::meta::{self, graph_url};
use super::whatsapp_events::read_events;
use crate::channels::messengers::{
    Adapter, AdapterProfile, Button, ChannelLimits, ChannelSetup, ChannelTemplate, Hook,
    HookRejection, HookRequest, OutgoingFile, OutgoingPart, PartContent, Platform, PlatformAnswer,
    PlatformError, PlatformFile, PlatformRequest, PlatformResult, SettingType, TemplateParameter,
    TextLimit, TokenExpiry, json_text,
};
use frontdesk_macros::async_impl;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// More or longer choices go as a list.
const MAX_REPLY_BUTTONS: usize = 3;
const REPLY_BUTTON_LABEL: TextLimit = TextLimit::Chars(20);
/// Each has 100 templates.
const MAX_TEMPLATE_PAGES: usize = 10;
/// Meta calls such an account blocked, but blocks only the conversations that the company starts.
const PAYMENT_METHOD_ERROR: u32 = 141_006;

pub(super) struct WhatsApp;

#[async_impl]
impl Adapter for WhatsApp {
    fn profile(&self) -> AdapterProfile {
        use SettingType::{Required, Secret};
        let settings = &[
            ("phone_number_id", Required, "The id of the number, not the number itself."),
            ("business_account_id", Required, "The id of the WhatsApp Business account."),
            ("access_token", Secret, "The permanent token of a system user."),
            meta::APP_SECRET,
            meta::VERIFY_TOKEN,
            meta::API_URL,
            meta::API_VERSION,
        ];
        AdapterProfile { kind: "whatsapp", title: "WhatsApp", settings }
    }

    fn limits(&self, _channel: &ChannelSetup) -> ChannelLimits {
        ChannelLimits {
            window: Some(meta::REPLY_WINDOW),
            max_buttons: 10,
            max_label_chars: 24,
            text_with_buttons: Some(TextLimit::Chars(1_024)),
            files: &[
                ("image/jpeg", 5_000_000),
                ("image/png", 5_000_000),
                ("audio/wav", 0),
                ("audio/webm", 0),
                ("audio/", 16_000_000),
                ("application/pdf", 100_000_000),
                ("text/plain", 100_000_000),
            ],
            has_templates: true,
            ..ChannelLimits::of_text(TextLimit::Chars(4_096))
        }
    }

    fn number_prefix(&self) -> Option<&'static str> {
        Some("")
    }

    fn receive(
        &self,
        channel: &ChannelSetup,
        request: &HookRequest,
    ) -> Result<Hook, HookRejection> {
        let number = channel.setting("phone_number_id");
        meta::receive_signed(channel, request, |body| read_events(body, number))
    }

    async fn send(&self, platform: &Platform, part: &OutgoingPart) -> PlatformResult<String> {
        let (kind, content) = match &part.content {
            PartContent::Text(text) => ("text", json!({"body": text, "preview_url": false})),
            PartContent::Buttons { text, buttons } => {
                ("interactive", build_question(text, buttons, &platform.language))
            }
            PartContent::File(file) => upload_file(platform, file).await?,
            PartContent::Template { name, language, parameters } => {
                ("template", build_template(name, language, parameters))
            }
        };

        // Unlike a number, a user id has a dot: `US.1349…`.
        let address_field = if part.recipient.contains('.') { "recipient" } else { "to" };
        let body = json!({
            "messaging_product": "whatsapp",
            "recipient_type": "individual",
            address_field: part.recipient,
            "type": kind,
            kind: content,
            "biz_opaque_callback_data": part.id,
        });
        let request = PlatformRequest::post(number_url(platform, "/messages")).json(&body);
        Ok(json_text(&call_api(platform, request).await?["messages"][0]["id"]))
    }

    fn classify(&self, answer: &PlatformAnswer) -> PlatformResult<()> {
        meta::classify_graph_answer(answer)
    }

    async fn connect(&self, platform: &Platform) -> PlatformResult<String> {
        let request = PlatformRequest::get(number_url(platform, ""))
            .query(&[("fields", "verified_name,display_phone_number,status,health_status")]);
        let number = call_api(platform, request).await?;
        let callback_warning = subscribe_app(platform, &number).await?;

        let name = join_texts([&number["verified_name"], &number["display_phone_number"]], ", ");
        let lines = [name].into_iter().chain(callback_warning).chain(check_health(&number)?);
        Ok(Vec::from_iter(lines).join(". "))
    }

    async fn fetch_token_expiry(&self, platform: &Platform) -> Option<TokenExpiry> {
        meta::fetch_token_expiry(platform).await
    }

    /// The address of a file lasts five minutes, so each attempt asks for a new one.
    async fn fetch_file(
        &self,
        platform: &Platform,
        file: &PlatformFile,
    ) -> PlatformResult<PlatformAnswer> {
        if file.reference.parse::<u128>().is_err() {
            return Err(PlatformError::Never("the file has no valid id".into()));
        }
        let media = call_api(platform, PlatformRequest::get(graph_url(platform, &file.reference)));
        let request = PlatformRequest::get(json_text(&media.await?["url"]));
        platform
            .download(meta::authorize(platform, platform.setting("access_token"), request))
            .await
    }

    async fn list_templates(&self, platform: &Platform) -> PlatformResult<Vec<ChannelTemplate>> {
        let url = account_url(platform, "/message_templates?status=APPROVED&limit=100");
        let mut templates = Vec::new();
        let mut request = PlatformRequest::get(&url);
        for _ in 0..MAX_TEMPLATE_PAGES {
            let page = call_api(platform, request).await?;
            templates.extend(json_list(&page["data"]).filter_map(read_template));
            if page["paging"]["next"].is_null() {
                break;
            }
            let cursor = json_text(&page["paging"]["cursors"]["after"]);
            request = PlatformRequest::get(&url).query(&[("after", &cursor)]);
        }
        Ok(templates)
    }
}

fn number_url(channel: &ChannelSetup, path: &str) -> String {
    graph_url(channel, channel.setting("phone_number_id")) + path
}

fn account_url(channel: &ChannelSetup, path: &str) -> String {
    graph_url(channel, channel.setting("business_account_id")) + path
}

async fn call_api(platform: &Platform, request: PlatformRequest) -> PlatformResult<Value> {
    Ok(platform
        .call(meta::authorize(platform, platform.setting("access_token"), request))
        .await?
        .json)
}

/// Without the subscription, the address check succeeds but no message arrives. Subscribing again
/// would clear the account's own callback. Returns a warning if that leads elsewhere.
async fn subscribe_app(platform: &Platform, number: &Value) -> PlatformResult<Option<String>> {
    let url = account_url(platform, "/subscribed_apps");
    let listed = call_api(platform, PlatformRequest::get(&url)).await?;
    let app =
        json_list(&number["health_status"]["entities"]).find(|one| one["entity_type"] == "APP");
    let own = json_list(&listed["data"]).find(|one| match app {
        Some(app) => one["whatsapp_business_api_data"]["id"] == app["id"],
        None => one["override_callback_uri"].is_string(),
    });

    let Some(own) = own else {
        return call_api(platform, PlatformRequest::post(url)).await.map(|_| None);
    };
    let other = own["override_callback_uri"].as_str().filter(|callback| *callback != platform.url);
    Ok(other.map(|_| "The account sends its messages to another callback URL".to_owned()))
}

/// Fails if the number cannot reply. Returns a warning if it only cannot send templates.
fn check_health(number: &Value) -> PlatformResult<Option<String>> {
    if number["status"] == "PENDING" {
        let words = "the number is not registered; call POST /NUMBER_ID/register with a PIN";
        return Err(PlatformError::Broken(words.into()));
    }

    let entities = json_list(&number["health_status"]["entities"]);
    let blocked = entities.filter(|entity| entity["can_send_message"] == "BLOCKED");
    let mut warning = None;
    for error in blocked.flat_map(|entity| json_list(&entity["errors"])) {
        let words = join_texts([&error["error_description"], &error["possible_solution"]], " ");
        if error["error_code"] != PAYMENT_METHOD_ERROR {
            return Err(PlatformError::Broken(words));
        }
        warning = Some(words);
    }
    Ok(warning)
}

/// Returns the type and the content of the message that shows the file.
async fn upload_file(
    platform: &Platform,
    file: &OutgoingFile,
) -> PlatformResult<(&'static str, Value)> {
    let fields = [("messaging_product", "whatsapp"), ("type", file.media_type.as_str())];
    let request = PlatformRequest::post(number_url(platform, "/media"));
    let media = call_api(platform, request.multipart(&fields, "file", file)).await?;
    Ok(match file.media_type.split('/').next() {
        Some("image") => ("image", json!({"id": media["id"]})),
        Some("audio") => ("audio", json!({"id": media["id"]})),
        _ => ("document", json!({"id": media["id"], "filename": file.name})),
    })
}

fn build_question(text: &str, buttons: &[Button], language: &str) -> Value {
    let rows = buttons.iter().map(|button| json!({"id": button.data, "title": button.label}));
    // WhatsApp rejects two reply buttons with the same label.
    let labels = buttons.iter().map(|button| &button.label);
    let short_labels = BTreeSet::from_iter(labels.filter(|label| REPLY_BUTTON_LABEL.fits(label)));
    if buttons.len() <= MAX_REPLY_BUTTONS && short_labels.len() == buttons.len() {
        let buttons = Value::from_iter(rows.map(|row| json!({"type": "reply", "reply": row})));
        return json!({"type": "button", "body": {"text": text}, "action": {"buttons": buttons}});
    }

    let title = match language.split('-').next() {
        Some("de") => "Auswählen",
        Some("es") => "Elegir",
        Some("fr") => "Choisir",
        Some("zh") => "请选择",
        _ => "Choose",
    };
    let sections = json!([{"title": title, "rows": Value::from_iter(rows)}]);
    json!({"type": "list", "body": {"text": text}, "action": {"button": title, "sections": sections}})
}

fn build_template(name: &str, language: &str, parameters: &[TemplateParameter]) -> Value {
    let values = parameters.iter().map(|TemplateParameter { name, value }| {
        // WhatsApp rejects line breaks, tabs and runs of spaces here.
        let text = Vec::from_iter(value.split_whitespace()).join(" ");
        match name.parse::<u32>() {
            Ok(_) => json!({"type": "text", "text": text}),
            Err(_) => json!({"type": "text", "text": text, "parameter_name": name}),
        }
    });
    let mut template = json!({"name": name, "language": {"code": language}});
    if !parameters.is_empty() {
        template["components"] = json!([{"type": "BODY", "parameters": Value::from_iter(values)}]);
    }
    template
}

/// `None` if the template needs a value outside its body, such as a picture.
fn read_template(template: &Value) -> Option<ChannelTemplate> {
    let is_fixed = |text: &Value| !json_text(text).contains("{{");
    let components = json_list(&template["components"]);
    let is_usable = components.clone().all(|component| match component["type"].as_str() {
        Some("BODY" | "FOOTER") => true,
        Some("HEADER") => component["format"] == "TEXT" && is_fixed(&component["text"]),
        Some("BUTTONS") => json_list(&component["buttons"]).all(|button| {
            matches!(button["type"].as_str(), Some("QUICK_REPLY" | "PHONE_NUMBER" | "URL"))
                && is_fixed(&button["url"])
        }),
        _ => false,
    });

    is_usable.then(|| ChannelTemplate {
        name: json_text(&template["name"]),
        language: json_text(&template["language"]),
        text: join_texts(components.map(|component| &component["text"]), "\n\n"),
    })
}
