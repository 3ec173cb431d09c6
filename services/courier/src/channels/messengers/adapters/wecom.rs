//! A customer service account of WeCom. Its webhook only says that there is something to pull.

use super::json::json_list;
use super::tencent::{self, call_method, join_lines};
use super::wechat_envelope::{XmlFields, open_envelope};
use crate::channels::messengers::SettingType::{Generated, Optional, Required, Secret};
use crate::channels::messengers::{
    Adapter, AdapterProfile, ChannelItem, ChannelLimits, ChannelSetup, Hook, HookRejection,
    HookRequest, IncomingMessage, OutgoingPart, PartContent, Platform, PlatformAnswer,
    PlatformError, PlatformFile, PlatformRequest, PlatformResult, PlatformToken, Pull,
    ReceiptState, ReceiptTarget, TextLimit, json_text, unsupported_text,
};
use frontdesk_core::time::Millis;
use frontdesk_macros::async_impl;
use serde_json::{Value, json};

/// A larger picture goes as a document.
const MAX_PICTURE_BYTES: usize = 2_000_000;
const PAGE_SIZE: u32 = 100;
const ALREADY_SENT: i64 = 95033;
/// The app lacks a permission, the server's address is not listed, the account is unknown, or its
/// API is off.
const BROKEN_CODES: &[i64] = &[48002, 48007, 60020, 95000, 95004, 95011, 95012, 95017];
const FROM_CUSTOMER: u64 = 3;
const FROM_STAFF_IN_WECOM: u64 = 5;

pub(super) struct WeCom;

#[async_impl]
impl Adapter for WeCom {
    fn profile(&self) -> AdapterProfile {
        AdapterProfile {
            kind: "wecom",
            title: "WeCom",
            settings: &[
                ("corp_id", Required, "The company's ID."),
                ("open_kfid", Required, "The ID of the customer service account."),
                ("app_secret", Secret, "The Secret of the app that manages the account."),
                ("encoding_aes_key", Secret, "The EncodingAESKey of the app's callback."),
                ("verify_token", Generated, "Paste it into the app's callback as Token."),
                ("api_url", Optional("https://qyapi.weixin.qq.com"), "The address of the API."),
            ],
        }
    }

    fn limits(&self, _channel: &ChannelSetup) -> ChannelLimits {
        ChannelLimits {
            window: Some(Millis::from_mins(48 * 60)),
            allowance: Some(5),
            max_buttons: 10,
            // 128 bytes.
            max_label_chars: 32,
            text_with_buttons: Some(TextLimit::Bytes(1_024)),
            files: &[("", 20_000_000)],
            ..ChannelLimits::of_text(TextLimit::Bytes(2_048))
        }
    }

    fn parses_unsigned_body(&self) -> bool {
        true
    }

    fn receive(
        &self,
        channel: &ChannelSetup,
        request: &HookRequest,
    ) -> Result<Hook, HookRejection> {
        let content = open_envelope(channel, request, channel.setting("corp_id"))?;
        if request.is_get {
            return Ok(Hook::default().with_answer("text/plain", content));
        }
        let fields = XmlFields::parse(&content);
        let pull = ChannelItem::Pull { hint: fields.text("Token").into() };
        let is_for_account = fields.text("OpenKfId") == channel.setting("open_kfid");
        Ok(Hook::of_items(Vec::from_iter(is_for_account.then_some(pull))))
    }

    async fn send(&self, platform: &Platform, part: &OutgoingPart) -> PlatformResult<String> {
        let (kind, content) = match &part.content {
            PartContent::Text(text) => ("text", json!({"content": text})),
            PartContent::Buttons { text, buttons } => {
                let clicks = buttons.iter().map(|b| json!({"id": b.data, "content": b.label}));
                let list = clicks.map(|click| json!({"type": "click", "click": click}));
                ("msgmenu", json!({"head_content": text, "list": Vec::from_iter(list)}))
            }
            PartContent::File(file) => {
                let kind = match file.media_type.as_str() {
                    "image/jpeg" | "image/png" if file.bytes.len() <= MAX_PICTURE_BYTES => "image",
                    _ => "file",
                };
                (kind, tencent::upload_media(platform, kind, file).await?)
            }
            PartContent::Template { .. } => {
                return Err(PlatformError::Never("the channel has no templates".into()));
            }
        };

        let message = json!({
            "open_kfid": platform.setting("open_kfid"),
            "touser": part.recipient,
            "msgid": part.id,
            "msgtype": kind,
            kind: content,
        });
        call_method(platform, "kf/send_msg", &message).await?;
        Ok(part.id.clone())
    }

    fn classify(&self, answer: &PlatformAnswer) -> PlatformResult<()> {
        if answer.json["errcode"] == ALREADY_SENT {
            return Ok(());
        }
        tencent::classify_errcode(answer, BROKEN_CODES)
    }

    /// The error lists the accounts, because their ids are hard to find in WeCom.
    async fn connect(&self, platform: &Platform) -> PlatformResult<String> {
        tencent::check_aes_key(platform)?;
        let answer = call_method(platform, "kf/account/list", &json!({"limit": PAGE_SIZE})).await?;
        let mut others = Vec::new();
        for account in json_list(&answer["account_list"]) {
            let id = json_text(&account["open_kfid"]);
            let name = json_text(&account["name"]);
            if id == platform.setting("open_kfid") {
                return Ok(name);
            }
            others.push(format!("{id} ({name})"));
        }
        let others = if others.is_empty() { "none".into() } else { others.join(", ") };
        Err(PlatformError::Broken(format!("the account's ID is unknown; the company has {others}")))
    }

    async fn fetch_file(
        &self,
        platform: &Platform,
        file: &PlatformFile,
    ) -> PlatformResult<PlatformAnswer> {
        tencent::download_media(platform, file).await
    }

    async fn fetch_name(&self, platform: &Platform, sender: &str) -> PlatformResult<String> {
        let body = json!({"external_userid_list": [sender]});
        let answer = call_method(platform, "kf/customer/batchget", &body).await?;
        Ok(json_text(&answer["customer_list"][0]["nickname"]))
    }

    async fn renew_token(&self, platform: &Platform) -> PlatformResult<Option<PlatformToken>> {
        let id = platform.setting("corp_id");
        let secret = platform.setting("app_secret");
        let request = PlatformRequest::get(tencent::method_url(platform, "gettoken"));
        tencent::fetch_token(platform, request.query(&[("corpid", id), ("corpsecret", secret)]))
            .await
    }

    /// Only makes up for lost webhooks. WeCom allows few pulls without a webhook's token.
    fn pull_pause(&self, _channel: &ChannelSetup) -> Option<Millis> {
        Some(Millis::from_mins(5))
    }

    async fn pull(&self, platform: &Platform, cursor: &str, hint: &str) -> PlatformResult<Pull> {
        let mut body = json!({"open_kfid": platform.setting("open_kfid"), "limit": PAGE_SIZE});
        (body["cursor"], body["token"]) = (cursor.into(), hint.into());
        let page = match call_method(platform, "kf/sync_msg", &body).await {
            // The webhook's token lasts ten minutes.
            Err(PlatformError::Never(_)) if !hint.is_empty() => {
                return self.pull(platform, cursor, "").await;
            }
            // The test explains a wrong setting better.
            Err(error @ PlatformError::Broken(_)) => {
                return self.connect(platform).await.and(Err(error));
            }
            result => result?,
        };
        let next = page["next_cursor"].as_str().filter(|next| !next.is_empty());
        let cursor = next.unwrap_or(cursor).into();
        Ok(Pull { items: read_events(&page), cursor, has_more: page["has_more"] == 1 })
    }
}

pub(super) fn read_events(page: &Value) -> Vec<ChannelItem> {
    let entries = json_list(&page["msg_list"]);
    Vec::from_iter(entries.filter_map(|entry| match entry["origin"].as_u64() {
        Some(FROM_CUSTOMER) => Some(ChannelItem::Message(read_message(entry))),
        Some(FROM_STAFF_IN_WECOM) => Some(ChannelItem::Echo(read_message(entry))),
        _ => read_system_event(&entry["event"]),
    }))
}

fn read_message(entry: &Value) -> IncomingMessage {
    let kind = entry["msgtype"].as_str().unwrap_or_default();
    let field = |name: &str| json_text(&entry[kind][name]);
    let text = match kind {
        "text" => field("content"),
        "image" | "voice" | "video" | "file" => String::new(),
        "location" => {
            let position = format!("{}, {}", field("latitude"), field("longitude"));
            join_lines(&[field("name"), field("address"), position])
        }
        "link" => join_lines(&["title", "desc", "url"].map(field)),
        _ => join_lines(&[unsupported_text(kind), field("title"), field("userid")]),
    };

    IncomingMessage {
        sender: json_text(&entry["external_userid"]),
        id: json_text(&entry["msgid"]),
        sent_at: tencent::parse_seconds(&json_text(&entry["send_time"])),
        text,
        button: field("menu_id"),
        files: tencent::list_media(&field("media_id")),
        ..IncomingMessage::default()
    }
}

fn read_system_event(event: &Value) -> Option<ChannelItem> {
    let customer = json_text(&event["external_userid"]);
    match event["event_type"].as_str()? {
        "user_recall_msg" | "servicer_recall_msg" => {
            Some(ChannelItem::Removal { customer, id: json_text(&event["recall_msgid"]) })
        }
        "msg_send_fail" => {
            let code = event["fail_type"].as_u64().unwrap_or_default();
            let reason = match code {
                4 => "the customer last wrote more than 48 hours ago",
                5 => "the session is closed",
                6 => "the customer has already got 5 replies",
                10 => "the customer rejects messages",
                _ => "WeCom could not deliver the message",
            };
            let of = ReceiptTarget::PartId(json_text(&event["fail_msgid"]));
            let words = format!("{reason} (fail_type {code})");
            let state = ReceiptState::Failed(match code {
                4..=6 => PlatformError::WindowClosed(words),
                _ => PlatformError::Never(words),
            });
            Some(ChannelItem::Receipt { customer, of, state })
        }
        _ => None,
    }
}
