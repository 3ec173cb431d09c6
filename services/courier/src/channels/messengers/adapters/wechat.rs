//! A service account of WeChat. The platform gives a reply no id, and cannot reject a repeated one.

use super::tencent::{self, join_lines};
use super::wechat_envelope::{XmlFields, has_signature, open_envelope};
use crate::channels::messengers::SettingType::{Generated, Optional, Required, Secret};
use crate::channels::messengers::{
    Adapter, AdapterProfile, ChannelItem, ChannelLimits, ChannelSetup, Hook, HookRejection,
    HookRequest, IncomingMessage, OutgoingPart, PartContent, Platform, PlatformAnswer,
    PlatformError, PlatformFile, PlatformRequest, PlatformResult, PlatformToken, TextLimit,
    unsupported_text,
};
use frontdesk_core::time::Millis;
use frontdesk_macros::async_impl;
use serde_json::json;

const MAX_PICTURE_BYTES: u32 = 10_000_000;
/// The server's address is not listed, or the account lacks the permission or is blocked.
const BROKEN_CODES: &[i64] = &[40164, 48001, 48004, 50001, 50002];

pub(super) struct WeChat;

#[async_impl]
impl Adapter for WeChat {
    fn profile(&self) -> AdapterProfile {
        AdapterProfile {
            kind: "wechat",
            title: "WeChat",
            settings: &[
                ("app_id", Required, "The AppID of the service account."),
                ("app_secret", Secret, "The AppSecret of the service account."),
                ("encoding_aes_key", Secret, "The EncodingAESKey of the server configuration."),
                ("verify_token", Generated, "Paste it into the server configuration as Token."),
                ("api_url", Optional("https://api.weixin.qq.com"), "The address of the API."),
            ],
        }
    }

    fn limits(&self, _channel: &ChannelSetup) -> ChannelLimits {
        ChannelLimits {
            window: Some(Millis::from_mins(48 * 60)),
            allowance: Some(5),
            // WeChat documents no limits for a menu. These are WeCom's.
            max_buttons: 10,
            max_label_chars: 32,
            text_with_buttons: Some(TextLimit::Bytes(1_024)),
            files: &[
                ("image/gif", MAX_PICTURE_BYTES),
                ("image/jpeg", MAX_PICTURE_BYTES),
                ("image/png", MAX_PICTURE_BYTES),
            ],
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
        if request.is_get {
            return answer_address_check(channel, request);
        }
        let xml = open_envelope(channel, request, channel.setting("app_id"))?;
        Ok(Hook::of_items(read_events(&xml)).with_answer("text/plain", "success"))
    }

    async fn send(&self, platform: &Platform, part: &OutgoingPart) -> PlatformResult<String> {
        let (kind, content) = match &part.content {
            PartContent::Text(text) => ("text", json!({"content": text})),
            PartContent::Buttons { text, buttons } => {
                let list = buttons.iter().map(|b| json!({"id": b.data, "content": b.label}));
                let list = Vec::from_iter(list);
                ("msgmenu", json!({"head_content": text, "list": list, "tail_content": ""}))
            }
            PartContent::File(file) => {
                ("image", tencent::upload_media(platform, "image", file).await?)
            }
            PartContent::Template { .. } => {
                return Err(PlatformError::Never("the channel has no templates".into()));
            }
        };
        let message = json!({"touser": part.recipient, "msgtype": kind, kind: content});
        tencent::call_method(platform, "message/custom/send", &message).await?;
        Ok(String::new())
    }

    fn classify(&self, answer: &PlatformAnswer) -> PlatformResult<()> {
        tencent::classify_errcode(answer, BROKEN_CODES)
    }

    async fn connect(&self, platform: &Platform) -> PlatformResult<String> {
        tencent::check_aes_key(platform)?;
        platform.call(tencent::start_get(platform, "get_api_domain_ip")).await?;
        Ok(platform.setting("app_id").into())
    }

    async fn fetch_file(
        &self,
        platform: &Platform,
        file: &PlatformFile,
    ) -> PlatformResult<PlatformAnswer> {
        tencent::download_media(platform, file).await
    }

    /// Unlike `token`, this method leaves the tokens of the account's other programs valid.
    async fn renew_token(&self, platform: &Platform) -> PlatformResult<Option<PlatformToken>> {
        let id = platform.setting("app_id");
        let secret = platform.setting("app_secret");
        let body = json!({"grant_type": "client_credential", "appid": id, "secret": secret});
        let request = PlatformRequest::post(tencent::method_url(platform, "stable_token"));
        tencent::fetch_token(platform, request.json(&body)).await
    }
}

/// The signature does not cover the challenge, so only letters and digits are returned.
fn answer_address_check(
    channel: &ChannelSetup,
    request: &HookRequest,
) -> Result<Hook, HookRejection> {
    let challenge = request.query_value("echostr");
    let is_harmless = challenge.bytes().all(|byte| byte.is_ascii_alphanumeric());
    if !is_harmless || !has_signature(channel, request, "signature", "") {
        return Err(HookRejection::BadSignature);
    }
    Ok(Hook::default().with_answer("text/plain", challenge))
}

pub(super) fn read_events(xml: &[u8]) -> Vec<ChannelItem> {
    let fields = XmlFields::parse(xml);
    let field = |name: &str| fields.text(name);
    let text = match field("MsgType") {
        // Following, scanning and the account's menu ask nothing of the team.
        "event" | "" => return Vec::new(),
        "text" => field("Content").into(),
        "image" | "video" | "shortvideo" | "voice" => field("Recognition").into(),
        "location" => {
            let position = format!("{}, {}", field("Location_X"), field("Location_Y"));
            join_lines(&[field("Label"), &position])
        }
        "link" => join_lines(&["Title", "Description", "Url"].map(field)),
        kind => join_lines(&[unsupported_text(kind).as_str(), field("Title")]),
    };

    let id = if field("MsgId").is_empty() { field("CreateTime") } else { field("MsgId") };
    vec![ChannelItem::Message(IncomingMessage {
        sender: field("FromUserName").into(),
        id: id.into(),
        sent_at: tencent::parse_seconds(field("CreateTime")),
        text,
        button: field("bizmsgmenuid").into(),
        files: tencent::list_media(field("MediaId")),
        ..IncomingMessage::default()
    })]
}
