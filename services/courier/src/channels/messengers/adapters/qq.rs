//! The private chats of a QQ bot. Each reply names a message of the customer and has a number, by
//! which QQ rejects a repeat.

use super::json::json_list;
use super::tencent::{fetch_token, join_lines};
use crate::channels::messengers::SettingType::{Optional, Required, Secret};
use crate::channels::messengers::{
    Adapter, AdapterProfile, ChannelItem, ChannelLimits, ChannelSetup, Hook, HookRejection,
    HookRequest, IncomingMessage, OutgoingFile, OutgoingPart, PartContent, Platform,
    PlatformAnswer, PlatformError, PlatformFile, PlatformRequest, PlatformResult, PlatformToken,
    TextLimit, is_same_secret, json_text, unsupported_text,
};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_rpc::api_keys::encode_hex;
use frontdesk_macros::async_impl;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use ring::signature::Ed25519KeyPair;
use serde_json::{Value, json};
use std::time::Duration;

const TOKEN_URL: &str = "https://api.bot.qq.com/app/getAppAccessToken";
const OP_ACKNOWLEDGE: u8 = 12;
const OP_ADDRESS_CHECK: u8 = 13;
const TEXT_MESSAGE: u8 = 0;
const MEDIA_MESSAGE: u8 = 7;
const REPLY_WINDOW: Millis = Millis::from_mins(60);
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(40);

pub(super) struct Qq;

#[async_impl]
impl Adapter for Qq {
    fn profile(&self) -> AdapterProfile {
        AdapterProfile {
            kind: "qq",
            title: "QQ",
            settings: &[
                ("app_id", Required, "The AppID of the bot."),
                ("app_secret", Secret, "The AppSecret of the bot."),
                ("api_url", Optional("https://api.bot.qq.com"), "The address of the API."),
                ("token_url", Optional(TOKEN_URL), "The address that issues access tokens."),
            ],
        }
    }

    fn limits(&self, _channel: &ChannelSetup) -> ChannelLimits {
        ChannelLimits {
            window: Some(REPLY_WINDOW),
            tries_after_window: true,
            // Documents from before June 2026 say 5.
            allowance: Some(4),
            files: &[("", 10 * 1024 * 1024)],
            // QQ documents no limit.
            ..ChannelLimits::of_text(TextLimit::Chars(2_000))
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
        let payload: Value = serde_json::from_slice(&request.body).unwrap_or_default();
        if payload["op"] == OP_ADDRESS_CHECK {
            return answer_address_check(channel, &payload["d"]);
        }
        // Both sides have the private key, and Ed25519 is deterministic.
        let expected = sign(channel, request.header("x-signature-timestamp"), &request.body)?;
        if !is_same_secret(request.header("x-signature-ed25519"), expected) {
            return Err(HookRejection::BadSignature);
        }
        if !payload.is_object() {
            return Err(HookRejection::Malformed);
        }
        let answer = json!({"op": OP_ACKNOWLEDGE, "d": 0}).to_string();
        Ok(Hook::of_items(read_events(&payload)).with_answer("application/json", answer))
    }

    async fn send(&self, platform: &Platform, part: &OutgoingPart) -> PlatformResult<String> {
        let user = utf8_percent_encode(&part.recipient, NON_ALPHANUMERIC);
        let user_url = format!("{}/v2/users/{user}", platform.setting("api_url"));
        let mut message = match &part.content {
            PartContent::Text(text) => json!({"msg_type": TEXT_MESSAGE, "content": text}),
            PartContent::File(file) => {
                let upload = call_as_bot(platform, build_upload(&user_url, file)).await?;
                json!({"msg_type": MEDIA_MESSAGE, "media": {"file_info": upload["file_info"]}})
            }
            _ => return Err(PlatformError::Never("QQ takes only texts and files".into())),
        };
        // A message without these is no reply. QQ allows a bot only a few of them.
        if part.since_customer_wrote < REPLY_WINDOW {
            message["msg_id"] = json!(part.reply_to);
            message["msg_seq"] = json!(part.reply_number);
        }
        let request = PlatformRequest::post(format!("{user_url}/messages")).json(&message);
        Ok(json_text(&call_as_bot(platform, request).await?["id"]))
    }

    fn classify(&self, answer: &PlatformAnswer) -> PlatformResult<()> {
        let code = answer.json["code"].as_i64().unwrap_or_default();
        let words = format!("{} ({code})", json_text(&answer.json["message"]));
        Err(match (code, answer.status) {
            // Already sent, or accepted for review.
            (40054005 | 304023 | 304024, _) => return Ok(()),
            // The server's address is not listed.
            (11298, _) => PlatformError::Broken(words),
            (11241..=11244, _) | (_, 401) => PlatformError::RenewToken(words),
            (0, _) => return answer.classify_by_status(""),
            (304027 | 304103 | 40034005 | 40034128, _) => PlatformError::WindowClosed(words),
            (304003 | 40034028 | 40054010, _) => {
                PlatformError::Never(format!("{words}: register the link in the bot's settings"))
            }
            (_, 429 | 500..) => return answer.classify_by_status(&words),
            // Too many calls.
            (22009 | 100001 | 40034100, _) => PlatformError::Later(words, None),
            _ => PlatformError::Never(words),
        })
    }

    async fn connect(&self, platform: &Platform) -> PlatformResult<String> {
        let request = PlatformRequest::get(format!("{}/users/@me", platform.setting("api_url")));
        Ok(json_text(&call_as_bot(platform, request).await?["username"]))
    }

    async fn renew_token(&self, platform: &Platform) -> PlatformResult<Option<PlatformToken>> {
        let id = platform.setting("app_id");
        let secret = platform.setting("app_secret");
        let request = PlatformRequest::post(platform.setting("token_url"));
        fetch_token(platform, request.json(&json!({"appId": id, "clientSecret": secret}))).await
    }
}

async fn call_as_bot(platform: &Platform, request: PlatformRequest) -> PlatformResult<Value> {
    let request = request.header("authorization", format!("QQBot {}", platform.token));
    Ok(platform.call(request).await?.json)
}

fn build_upload(user_url: &str, file: &OutgoingFile) -> PlatformRequest {
    let mut body = match file.media_type.as_str() {
        "image/jpeg" | "image/png" => json!({"file_type": 1}),
        "video/mp4" => json!({"file_type": 2}),
        _ => json!({"file_type": 4, "file_name": file.name}),
    };
    body["file_data"] = BASE64.encode(&file.bytes).into();
    body["srv_send_msg"] = false.into();
    PlatformRequest::post(format!("{user_url}/files")).json(&body).timeout(UPLOAD_TIMEOUT)
}

fn sign(channel: &ChannelSetup, timestamp: &str, content: &[u8]) -> Result<String, HookRejection> {
    let seed = Vec::from_iter(channel.setting("app_secret").bytes().cycle().take(32));
    let key =
        Ed25519KeyPair::from_seed_unchecked(&seed).map_err(|_| HookRejection::BadSignature)?;
    Ok(encode_hex(key.sign(&[timestamp.as_bytes(), content].concat()).as_ref()))
}

/// Anybody can ask for this signature, and events have the same key. So it must never cover a text
/// that could be an event.
fn answer_address_check(channel: &ChannelSetup, check: &Value) -> Result<Hook, HookRejection> {
    let timestamp = json_text(&check["event_ts"]);
    let challenge = json_text(&check["plain_token"]);
    let is_word = challenge.len() <= 64 && challenge.bytes().all(|b| b.is_ascii_alphanumeric());
    if !is_word || timestamp.parse::<u64>().is_err() {
        return Err(HookRejection::BadSignature);
    }
    let signature = sign(channel, &timestamp, challenge.as_bytes())?;
    let answer = json!({"plain_token": challenge, "signature": signature});
    Ok(Hook::default().with_answer("application/json", answer.to_string()))
}

pub(super) fn read_events(payload: &Value) -> Vec<ChannelItem> {
    if payload["t"] != "C2C_MESSAGE_CREATE" {
        return Vec::new();
    }
    let message = &payload["d"];
    let attachments = json_list(&message["attachments"]);
    let mut lines = vec![name_emoticons(&json_text(&message["content"]))];
    lines.extend(attachments.clone().map(|voice| json_text(&voice["asr_refer_text"])));

    let text = join_lines(&lines);
    let files = Vec::from_iter(attachments.filter_map(read_file));
    let time = json_text(&message["timestamp"]).parse::<jiff::Timestamp>().ok();
    let millis = time.and_then(|time| u64::try_from(time.as_millisecond()).ok());
    vec![ChannelItem::Message(IncomingMessage {
        sender: json_text(&message["author"]["user_openid"]),
        id: json_text(&message["id"]),
        sent_at: millis.map(Timestamp::from_millis),
        name: json_text(&message["author"]["username"]),
        text: if text.is_empty() && files.is_empty() { unsupported_text("unknown") } else { text },
        files,
        ..IncomingMessage::default()
    })]
}

fn read_file(attachment: &Value) -> Option<PlatformFile> {
    // Browsers cannot play the original of a voice message.
    let (url, name) = match attachment["voice_wav_url"].as_str().filter(|url| !url.is_empty()) {
        Some(url) => (url, "voice.wav".into()),
        None => (attachment["url"].as_str()?, json_text(&attachment["filename"])),
    };
    let scheme = if url.contains("://") { "" } else { "https://" };
    let reference = format!("{scheme}{}", url.trim_start_matches('/'));
    Some(PlatformFile { reference, name, size: attachment["size"].as_u64().unwrap_or_default() })
}

/// An emoticon arrives as `<faceType=1,faceId="76",ext="…">`, with its name as JSON in Base64.
fn name_emoticons(text: &str) -> String {
    const START: &str = "<faceType=";
    let name_first = |piece: &str| {
        let (encoded, rest) = piece.split_once("ext=\"")?.1.split_once("\">")?;
        let details: Value = serde_json::from_slice(&BASE64.decode(encoded).ok()?).ok()?;
        let name = details["text"].as_str().filter(|name| !name.is_empty());
        Some(format!("[{}]{rest}", name.unwrap_or("Sticker")))
    };
    let mut pieces = text.split(START);
    let mut named = pieces.next().unwrap_or_default().to_owned();
    named
        .extend(pieces.map(|piece| name_first(piece).unwrap_or_else(|| format!("{START}{piece}"))));
    named
}
