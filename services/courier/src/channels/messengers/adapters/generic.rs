//! The channel for adapters outside Frontdesk: JSON in both directions, signed as Standard Webhooks.

use crate::channels::messengers::SettingType::{Generated, Optional, Required, Switch};
use crate::channels::messengers::{
    Adapter, AdapterProfile, ChannelItem, ChannelLimits, ChannelSetup, Hook, HookRejection,
    HookRequest, IncomingMessage, OutgoingPart, PartContent, Platform, PlatformAnswer,
    PlatformError, PlatformFile, PlatformRequest, PlatformResult, ReceiptState, ReceiptTarget,
    TextLimit, is_same_secret, json_text, unsupported_text,
};
use crate::shared::signed_requests::sign_request;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_macros::async_impl;
use serde_json::{Value, json};

const TOLERANCE_SECONDS: u64 = 300;
const MIN_KEY_BYTES: usize = 16;
const NUMBERS: [&str; 4] = ["max_text_chars", "max_buttons", "window_minutes", "allowance"];

pub(super) struct Generic;

#[async_impl]
impl Adapter for Generic {
    fn profile(&self) -> AdapterProfile {
        let settings = &[
            ("url", Required, "The address of your adapter, which gets the answers."),
            ("secret", Generated, "Signs the requests in both directions. Base64."),
            ("max_text_chars", Optional("4096"), "A longer text goes in several parts."),
            ("max_buttons", Optional("0"), "A question with more choices gets numbers."),
            ("window_minutes", Optional(""), "The time for answers after a customer's message."),
            ("allowance", Optional(""), "The number of answers after a customer's message."),
            ("takes_files", Switch, "Your adapter sends files. Otherwise they go as links."),
        ];
        AdapterProfile { kind: "generic", title: "Custom channel", settings }
    }

    fn limits(&self, channel: &ChannelSetup) -> ChannelLimits {
        let [chars, buttons, minutes, allowance] =
            NUMBERS.map(|name| channel.setting(name).parse::<u32>().ok());
        ChannelLimits {
            window: minutes.map(|minutes| Millis::from_mins(minutes.into())),
            allowance,
            max_buttons: buttons.unwrap_or(0) as usize,
            files: if channel.is_on("takes_files") { &[("", u32::MAX)] } else { &[] },
            ..ChannelLimits::of_text(TextLimit::Chars(chars.unwrap_or(4_096).max(20) as usize))
        }
    }

    fn receive(
        &self,
        channel: &ChannelSetup,
        request: &HookRequest,
    ) -> Result<Hook, HookRejection> {
        let key = signing_key(channel).ok_or(HookRejection::BadSignature)?;
        let seconds: u64 = request.header("webhook-timestamp").parse().unwrap_or(0);
        let expected = sign_request(&key, request.header("webhook-id"), seconds, &request.body);
        let mut signatures = request.header("webhook-signature").split(' ').take(8);
        if seconds.abs_diff(channel.now.as_millis() / 1_000) > TOLERANCE_SECONDS
            || !signatures.any(|signature| is_same_secret(signature, &expected))
        {
            return Err(HookRejection::BadSignature);
        }
        read_events(&request.body).map(Hook::of_items)
    }

    async fn send(&self, platform: &Platform, part: &OutgoingPart) -> PlatformResult<String> {
        let mut body = json!({
            "type": "message",
            "id": part.id,
            "recipient": part.recipient,
            "reply_to": part.reply_to,
            "by_person": part.is_by_person,
        });

        match &part.content {
            PartContent::Text(text) => body["text"] = json!(text),
            PartContent::Buttons { text, buttons } => {
                (body["text"], body["buttons"]) = (json!(text), json!(buttons))
            }
            PartContent::File(file) => {
                body["file"] =
                    json!({ "name": file.name, "media_type": file.media_type, "url": file.url })
            }
            PartContent::Template { .. } => {
                return Err(PlatformError::Never("no templates".into()));
            }
        }
        Ok(json_text(&post_signed(platform, &part.id, &body).await?["id"]))
    }

    fn classify(&self, answer: &PlatformAnswer) -> PlatformResult<()> {
        match answer.status {
            410 => Err(PlatformError::WindowClosed(answer.text())),
            _ => answer.classify_by_status(&format!("HTTP {} {}", answer.status, answer.text())),
        }
    }

    async fn connect(&self, platform: &Platform) -> PlatformResult<String> {
        for name in NUMBERS {
            if !platform.setting(name).is_empty() && platform.setting(name).parse::<u32>().is_err()
            {
                return Err(PlatformError::Broken(format!("{name} must be a number")));
            }
        }
        let id = format!("test_{}", uuid::Uuid::now_v7());
        Ok(json_text(&post_signed(platform, &id, &json!({ "type": "test" })).await?["account"]))
    }
}

fn signing_key(channel: &ChannelSetup) -> Option<Vec<u8>> {
    let key = BASE64.decode(channel.setting("secret").trim_start_matches("whsec_"));
    key.ok().filter(|key| key.len() >= MIN_KEY_BYTES)
}

async fn post_signed(platform: &Platform, id: &str, body: &Value) -> PlatformResult<Value> {
    let unusable = || PlatformError::Broken("the secret must be 16 bytes or more in Base64".into());
    let key = signing_key(platform).ok_or_else(unusable)?;
    let seconds = platform.now.as_millis() / 1_000;
    let request = PlatformRequest::post(platform.setting("url"))
        .header("webhook-id", id)
        .header("webhook-timestamp", seconds.to_string())
        .header("webhook-signature", sign_request(&key, id, seconds, body.to_string().as_bytes()));
    Ok(platform.call(request.json(body)).await?.json)
}

pub(super) fn read_events(body: &[u8]) -> Result<Vec<ChannelItem>, HookRejection> {
    let body: Value = serde_json::from_slice(body).unwrap_or_default();
    Ok(body["items"].as_array().ok_or(HookRejection::Malformed)?.iter().map(read_item).collect())
}

fn read_item(item: &Value) -> ChannelItem {
    let field = |name: &str| json_text(&item[name]);
    let message = |text| IncomingMessage {
        sender: field("sender"),
        id: field("id"),
        sent_at: item["sent_at"].as_u64().map(Timestamp::from_millis),
        name: field("name"),
        phone: field("phone"),
        language: field("language"),
        text,
        button: field("button"),
        files: Vec::from_iter(item["files"].as_array().into_iter().flatten().map(|file| {
            PlatformFile {
                reference: json_text(&file["url"]),
                name: json_text(&file["name"]),
                size: file["size"].as_u64().unwrap_or(0),
            }
        })),
        ..IncomingMessage::default()
    };
    match field("type").as_str() {
        "message" => ChannelItem::Message(message(field("text"))),
        "echo" => ChannelItem::Echo(message(field("text"))),
        "removal" => ChannelItem::Removal { customer: field("sender"), id: field("id") },
        "alias" => ChannelItem::Alias { old: field("old"), new: field("new") },
        "receipt" => ChannelItem::Receipt {
            customer: field("sender"),
            of: match item["part_id"].as_str() {
                Some(id) => ReceiptTarget::PartId(id.into()),
                None => ReceiptTarget::PlatformId(field("id")),
            },
            state: match field("state").as_str() {
                "delivered" => ReceiptState::Delivered,
                "read" => ReceiptState::Read,
                "failed" => ReceiptState::Failed(PlatformError::Never(field("reason"))),
                _ => ReceiptState::Sent,
            },
        },
        other => ChannelItem::Message(message(unsupported_text(other))),
    }
}
