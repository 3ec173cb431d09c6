//! Telegram's Bot API, by webhook or by polling. The token is part of every URL, so a file's
//! reference is its id and never its address.

use super::json::{join_texts, json_list};
use crate::channels::messengers::{
    Adapter, AdapterProfile, Button, ChannelItem, ChannelLimits, ChannelSetup, FILE_TOO_LARGE,
    Hook, HookRejection, HookRequest, IncomingMessage, OutgoingFile, OutgoingPart, PartContent,
    Platform, PlatformAnswer, PlatformError, PlatformFile, PlatformRequest, PlatformResult, Pull,
    SettingType, TextLimit, is_same_secret, json_text, unsupported_text,
};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_macros::async_impl;
use serde_json::{Value, json};
use std::time::Duration;

const SETTINGS: &[(&str, SettingType, &str)] = &[
    ("bot_token", SettingType::Secret, "The token from @BotFather."),
    ("polling", SettingType::Switch, "Frontdesk fetches messages, and needs no public address."),
    ("welcome_text", SettingType::Optional(""), "The answer to a customer who presses Start."),
    ("secret_token", SettingType::Generated, "Frontdesk registers it at Telegram by itself."),
    ("api_url", SettingType::Optional("https://api.telegram.org"), "The address of the Bot API."),
];
const UPDATE_KINDS: [&str; 4] = ["message", "edited_message", "callback_query", "message_reaction"];
const FILE_KINDS: [&str; 6] = ["document", "animation", "audio", "video", "video_note", "voice"];
/// A placeholder names these kinds.
const UNSUPPORTED_KINDS: [&str; 7] =
    ["poll", "dice", "game", "story", "checklist", "gift", "rich_message"];
/// Telegram reports these changes of a chat as messages, but nobody has written them.
const SERVICE_KINDS: [&str; 3] =
    ["pinned_message", "message_auto_delete_timer_changed", "chat_background_set"];
/// With the chat's id, it acknowledges the button Start.
const START_PREFIX: &str = "start:";
const POLL_SECONDS: u64 = 25;

pub(super) struct Telegram;

#[async_impl]
impl Adapter for Telegram {
    fn profile(&self) -> AdapterProfile {
        AdapterProfile { kind: "telegram", title: "Telegram", settings: SETTINGS }
    }

    fn limits(&self, _channel: &ChannelSetup) -> ChannelLimits {
        ChannelLimits {
            max_buttons: 100,
            // A phone cuts a longer label off.
            max_label_chars: 40,
            files: &[("", 50_000_000)],
            ..ChannelLimits::of_text(TextLimit::Chars(4_096))
        }
    }

    fn receive(
        &self,
        channel: &ChannelSetup,
        request: &HookRequest,
    ) -> Result<Hook, HookRejection> {
        let secret = request.header("x-telegram-bot-api-secret-token");
        if !is_same_secret(secret, channel.setting("secret_token")) {
            return Err(HookRejection::BadSignature);
        }
        let update = serde_json::from_slice(&request.body)?;
        Ok(Hook::of_items(read_update(&update)))
    }

    /// Sets no `parse_mode`, with which Telegram would reject a single underscore.
    async fn send(&self, platform: &Platform, part: &OutgoingPart) -> PlatformResult<String> {
        let chat = &part.recipient;
        let body = match &part.content {
            PartContent::Text(text) => json!({ "chat_id": chat, "text": text }),
            PartContent::Buttons { text, buttons } => {
                json!({ "chat_id": chat, "text": text, "reply_markup": build_keyboard(buttons) })
            }
            PartContent::File(file) => return send_file(platform, chat, file).await,
            PartContent::Template { .. } => {
                return Err(PlatformError::Never("Telegram has no templates".into()));
            }
        };
        Ok(json_text(&call_method(platform, "sendMessage", body).await?["message_id"]))
    }

    fn classify(&self, answer: &PlatformAnswer) -> PlatformResult<()> {
        let words = json_text(&answer.json["description"]);
        let seconds = answer.json["parameters"]["retry_after"].as_u64();
        let pause = seconds.map(|seconds| Millis::from_secs(seconds.min(86_400)));
        match answer.status {
            200 if answer.json["ok"] != true => {
                Err(PlatformError::Broken("the answer is not from Telegram".into()))
            }
            400 if words.contains("file is too big") => {
                Err(PlatformError::Never(FILE_TOO_LARGE.into()))
            }
            // The customer has blocked the bot. A rejection without words comes from a proxy.
            403 if !words.is_empty() => Err(PlatformError::Never(words)),
            // Another program takes the bot's messages away.
            409 if words.contains("other getUpdates") => Err(PlatformError::Broken(words)),
            409 | 429 => Err(PlatformError::Later(words, pause)),
            _ => answer.classify_by_status(&words),
        }
    }

    async fn connect(&self, platform: &Platform) -> PlatformResult<String> {
        let bot = call_method(platform, "getMe", json!({})).await?;
        if platform.is_on("polling") {
            call_method(platform, "deleteWebhook", json!({})).await?;
        } else {
            let webhook = json!({
                "url": platform.url,
                "secret_token": platform.setting("secret_token"),
                "allowed_updates": UPDATE_KINDS,
            });
            call_method(platform, "setWebhook", webhook).await?;
        }
        Ok(format!("@{}", json_text(&bot["username"])))
    }

    async fn fetch_file(
        &self,
        platform: &Platform,
        file: &PlatformFile,
    ) -> PlatformResult<PlatformAnswer> {
        let found = call_method(platform, "getFile", json!({ "file_id": file.reference })).await?;
        let base = platform.setting("api_url");
        let token = platform.setting("bot_token");
        let url = format!("{base}/file/bot{token}/{}", json_text(&found["file_path"]));
        platform.download(PlatformRequest::get(url)).await
    }

    fn pull_pause(&self, channel: &ChannelSetup) -> Option<Millis> {
        channel.is_on("polling").then_some(Millis::from_secs(1))
    }

    /// An offset confirms all updates below it. After a silent week the ids begin again at random,
    /// so an empty answer clears the cursor.
    async fn pull(&self, platform: &Platform, cursor: &str, _hint: &str) -> PlatformResult<Pull> {
        let body = json!({
            "offset": cursor.parse::<i64>().unwrap_or(0),
            "timeout": POLL_SECONDS,
            "allowed_updates": UPDATE_KINDS,
        });
        let request = start_request(platform, "getUpdates").json(&body);
        let answer = platform.call(request.timeout(Duration::from_secs(POLL_SECONDS + 10))).await?;
        let updates = json_list(&answer.json["result"]);
        let last_id = updates.as_slice().last().and_then(|update| update["update_id"].as_i64());
        Ok(Pull {
            items: updates.flat_map(read_update).collect(),
            cursor: last_id.map(|id| id.saturating_add(1).to_string()).unwrap_or_default(),
            has_more: last_id.is_some(),
        })
    }

    async fn acknowledge(&self, platform: &Platform, id: &str) -> PlatformResult<()> {
        let (method, body) = match (id.strip_prefix(START_PREFIX), platform.setting("welcome_text"))
        {
            (None, _) => ("answerCallbackQuery", json!({ "callback_query_id": id })),
            (Some(_), "") => return Ok(()),
            (Some(chat), text) => ("sendMessage", json!({ "chat_id": chat, "text": text })),
        };
        call_method(platform, method, body).await.map(drop)
    }
}

fn start_request(channel: &ChannelSetup, method: &str) -> PlatformRequest {
    let base = channel.setting("api_url");
    let token = channel.setting("bot_token");
    PlatformRequest::post(format!("{base}/bot{token}/{method}"))
}

async fn call_method(platform: &Platform, method: &str, body: Value) -> PlatformResult<Value> {
    let answer = platform.call(start_request(platform, method).json(&body)).await?;
    Ok(answer.json["result"].clone())
}

/// Short labels, such as the numbers of a survey, share a row.
fn build_keyboard(buttons: &[Button]) -> Value {
    let are_short = buttons.iter().all(|button| button.label.chars().count() <= 3);
    let to_key = |button: &Button| json!({ "text": button.label, "callback_data": button.data });
    let rows = buttons.chunks(if are_short { 6 } else { 1 });
    let rows: Vec<Value> = rows.map(|row| row.iter().map(to_key).collect()).collect();
    json!({ "inline_keyboard": rows })
}

async fn send_file(platform: &Platform, chat: &str, file: &OutgoingFile) -> PlatformResult<String> {
    let upload = |method: &str, field: &str| {
        platform.call(start_request(platform, method).multipart(&[("chat_id", chat)], field, file))
    };
    let is_photo = matches!(file.media_type.as_str(), "image/png" | "image/jpeg");
    let as_photo = if is_photo { Some(upload("sendPhoto", "photo").await) } else { None };
    let answer = match as_photo {
        // Telegram rejects a photo that is large or narrow, such as the screenshot of a long page.
        None | Some(Err(PlatformError::Never(_))) => upload("sendDocument", "document").await?,
        Some(result) => result?,
    };
    Ok(json_text(&answer.json["result"]["message_id"]))
}

/// Ignores groups, because a reply would reach all their members.
pub(super) fn read_update(update: &Value) -> Vec<ChannelItem> {
    let kind = UPDATE_KINDS.into_iter().find(|kind| update[kind].is_object()).unwrap_or_default();
    let event = &update[kind];
    let chat = event.get("chat").unwrap_or(&event["message"]["chat"]);
    if chat["type"] != "private" || SERVICE_KINDS.iter().any(|kind| event.get(kind).is_some()) {
        return Vec::new();
    }

    let seconds = event.get("edit_date").unwrap_or(&event["date"]).as_u64();
    let mut message = IncomingMessage {
        sender: json_text(&chat["id"]),
        id: format!("update:{}", update["update_id"]),
        sent_at: seconds.map(|seconds| Timestamp::from_millis(seconds.saturating_mul(1_000))),
        name: join_texts([&event["from"]["first_name"], &event["from"]["last_name"]], " "),
        language: json_text(&event["from"]["language_code"]),
        ..IncomingMessage::default()
    };

    match kind {
        "callback_query" => return read_button_press(event, message),
        // Telegram sends it when a customer opens the chat, with a parameter if they have followed
        // a link. It is no question for the staff.
        "message" if json_text(&event["text"]).split([' ', '@']).next() == Some("/start") => {
            let id = [START_PREFIX, &message.sender].concat();
            return vec![ChannelItem::Acknowledge { customer: message.sender, id }];
        }
        "message" => {
            // With another bot, the same customer's ids begin again.
            message.id = format!("{}:{}", event["message_id"], event["date"]);
            message.files.extend(read_file(event));
            message.text = read_text(event);
            message.quoted_id = json_text(&event["reply_to_message"]["message_id"]);
        }
        // A live location changes every few seconds.
        "edited_message" if event.get("location").is_none() => {
            message.text = format!("[Edited] {}", read_text(event));
        }
        "message_reaction" if event["new_reaction"].get(0).is_some() => {
            let emojis = json_list(&event["new_reaction"]).map(|reaction| &reaction["emoji"]);
            message.text = format!("[Reaction] {}", join_texts(emojis, " "));
            message.quoted_id = json_text(&event["message_id"]);
        }
        _ => return Vec::new(),
    }
    vec![ChannelItem::Message(message)]
}

fn read_button_press(press: &Value, mut message: IncomingMessage) -> Vec<ChannelItem> {
    let rows = json_list(&press["message"]["reply_markup"]["inline_keyboard"]);
    let key = rows.flat_map(json_list).find(|key| key["callback_data"] == press["data"]);
    message.text = key.map(|key| json_text(&key["text"])).unwrap_or_default();
    message.button = json_text(&press["data"]);
    let customer = message.sender.clone();
    let id = json_text(&press["id"]);
    vec![ChannelItem::Message(message), ChannelItem::Acknowledge { customer, id }]
}

fn read_file(message: &Value) -> Option<PlatformFile> {
    // The last size of a photo is the largest.
    let photo = json_list(&message["photo"]).next_back();
    let file = photo.or_else(|| FILE_KINDS.iter().find_map(|kind| message.get(kind)))?;
    Some(PlatformFile {
        reference: json_text(&file["file_id"]),
        name: json_text(&file["file_name"]),
        size: file["file_size"].as_u64().unwrap_or(0),
    })
}

fn read_text(message: &Value) -> String {
    if let Some(text) = message.get("text").or(message.get("caption")) {
        // The address of a link behind words is not part of the text.
        let entities = json_list(message.get("entities").unwrap_or(&message["caption_entities"]));
        join_texts([text].into_iter().chain(entities.map(|entity| &entity["url"])), "\n")
    } else if let Some(place) = message.get("location") {
        let latitude = &place["latitude"];
        let longitude = &place["longitude"];
        let map = json!(format!("https://www.openstreetmap.org/?mlat={latitude}&mlon={longitude}"));
        let venue = &message["venue"];
        format!("[Location] {}", join_texts([&venue["title"], &venue["address"], &map], ", "))
    } else if let Some(contact) = message.get("contact") {
        let fields = ["first_name", "last_name", "phone_number"].map(|field| &contact[field]);
        format!("[Contact] {}", join_texts(fields, " "))
    } else if let Some(sticker) = message.get("sticker") {
        format!("[Sticker] {}", json_text(&sticker["emoji"]))
    } else if read_file(message).is_some() {
        String::new()
    } else {
        let kind = UNSUPPORTED_KINDS.into_iter().find(|kind| message.get(kind).is_some());
        unsupported_text(kind.unwrap_or("unknown"))
    }
}
