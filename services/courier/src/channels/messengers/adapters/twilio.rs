//! One number at Twilio: SMS in both directions. Twilio gives up on a webhook within seconds, so
//! the adapter also lists the received messages.

use super::json::json_list;
use super::twilio_calls::{HIDDEN_CALLER, answer_call};
use super::twilio_webhooks::{callback_url, form_value};
use crate::channels::messengers::{
    Adapter, AdapterProfile, ChannelItem, ChannelLimits, ChannelSetup, Hook, HookRejection,
    HookRequest, IncomingMessage, OutgoingPart, PartContent, Platform, PlatformAnswer,
    PlatformError, PlatformFile, PlatformRequest, PlatformResult, Pull, ReceiptState,
    ReceiptTarget, SettingType, TextLimit, is_same_secret, json_text, unsupported_text,
};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::channels::messengers::OptChoice;
use frontdesk_macros::async_impl;
use mail_parser::DateTime;
use ring::hmac;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use url::{Position, Url, form_urlencoded};

/// Twilio's own limit.
const MAX_FILES: usize = 10;
/// A message may appear in the list late, and the clocks differ.
const PULL_OVERLAP: Millis = Millis::from_mins(5);
/// A new `api_url` drops the cursor of an old channel, whose old messages must not return.
const FIRST_PULL_REACH: Millis = Millis::from_mins(24 * 60);

pub(super) struct Twilio;

#[async_impl]
impl Adapter for Twilio {
    fn profile(&self) -> AdapterProfile {
        use SettingType::{Optional, OptionalSecret, Required, Secret, Switch};
        let settings = &[
            ("account_sid", Required, "The id of the account. It begins with AC."),
            ("auth_token", Secret, "The primary auth token of the account."),
            ("phone_number", Required, "Your number at Twilio, such as +15551234567."),
            ("forward_to", Optional(""), "Calls in opening hours go to this number."),
            ("voice_greeting", Optional(""), "Callers hear it before they leave a message."),
            ("sends_mms", Switch, "Pictures go as MMS instead of links."),
            ("signing_key", OptionalSecret, "Only if Twilio signs webhooks with a shared key."),
            ("api_url", Optional("https://api.twilio.com"), "The address of the API."),
        ];
        AdapterProfile { kind: "twilio", title: "SMS", settings }
    }

    fn limits(&self, channel: &ChannelSetup) -> ChannelLimits {
        ChannelLimits {
            files: match channel.is_on("sends_mms") {
                true => &[("image/webp", 0), ("image/", 5_000_000)],
                false => &[],
            },
            counts_sms_segments: true,
            ..ChannelLimits::of_text(TextLimit::Chars(1_600))
        }
    }

    fn proves_sender(&self) -> bool {
        false
    }

    fn number_prefix(&self) -> Option<&'static str> {
        Some("+")
    }

    fn parses_unsigned_body(&self) -> bool {
        true
    }

    fn receive(
        &self,
        channel: &ChannelSetup,
        request: &HookRequest,
    ) -> Result<Hook, HookRejection> {
        if !is_signed(channel, request) {
            return Err(HookRejection::BadSignature);
        }
        read_events(channel, request)
    }

    async fn send(&self, platform: &Platform, part: &OutgoingPart) -> PlatformResult<String> {
        if part.recipient.starts_with(HIDDEN_CALLER) {
            return Err(PlatformError::Never("the caller has hidden the number".into()));
        }

        let content = match &part.content {
            PartContent::Text(text) => ("Body", text.as_str()),
            PartContent::File(file) => ("MediaUrl", file.url.as_str()),
            _ => return Err(PlatformError::Never("an SMS has no buttons or templates".into())),
        };
        let request = PlatformRequest::post(account_url(platform, "Messages.json")).form(&[
            ("To", &part.recipient),
            ("From", platform.setting("phone_number")),
            ("StatusCallback", &callback_url(platform, &[("part", &part.id)])),
            content,
        ]);
        Ok(json_text(&call_api(platform, request).await?["sid"]))
    }

    fn classify(&self, answer: &PlatformAnswer) -> PlatformResult<()> {
        let words = json_text(&answer.json["message"]);
        let known = answer.json["code"].as_u64().and_then(|code| classify_code(code, &words));
        known.map_or_else(|| answer.classify_by_status(&words), Err)
    }

    async fn connect(&self, platform: &Platform) -> PlatformResult<String> {
        let number = platform.setting("phone_number");
        let request = PlatformRequest::get(account_url(platform, "IncomingPhoneNumbers.json"));
        let list = call_api(platform, request.query(&[("PhoneNumber", number)])).await?;
        if json_list(&list["incoming_phone_numbers"]).any(|own| own["phone_number"] == number) {
            return Ok(number.into());
        }
        let advice = "Write it with + and the country code, and without spaces.";
        Err(PlatformError::Broken(format!("The account has no number {number}. {advice}")))
    }

    /// The reference is an address, or `MESSAGE#INDEX` for a pulled message.
    async fn fetch_file(
        &self,
        platform: &Platform,
        file: &PlatformFile,
    ) -> PlatformResult<PlatformAnswer> {
        let mut url = file.reference.clone();
        if let Some((message, index)) = file.reference.split_once('#') {
            let media = account_url(platform, &format!("Messages/{message}/Media"));
            let list = call_api(platform, PlatformRequest::get(format!("{media}.json"))).await?;
            let entry = &list["media_list"][index.parse::<usize>().unwrap_or_default()];
            url = format!("{media}/{}", json_text(&entry["sid"]));
        }
        // Only Twilio may see the token.
        let is_twilio = url.starts_with(&format!("{}/", platform.setting("api_url")));
        let request = PlatformRequest::get(url);
        platform.download(if is_twilio { authorize(platform, request) } else { request }).await
    }

    fn pull_pause(&self, _channel: &ChannelSetup) -> Option<Millis> {
        Some(Millis::from_mins(1))
    }

    /// A round reads all pages, which begin with the newest message. The cursor has the earliest
    /// time of the round. Within a round it also has the round's start and the next page.
    async fn pull(&self, platform: &Platform, cursor: &str, _hint: &str) -> PlatformResult<Pull> {
        let first_time = platform.created_at.max(platform.now - FIRST_PULL_REACH);
        let (since, round): (Timestamp, Option<(Timestamp, String)>) =
            serde_json::from_str(cursor).unwrap_or((first_time, None));
        let seconds = since.as_millis() / 1_000;
        let first_page = PlatformRequest::get(account_url(platform, "Messages.json")).query(&[
            ("To", platform.setting("phone_number")),
            ("DateSent>", &DateTime::from_timestamp(seconds.cast_signed()).to_rfc3339()),
            ("PageSize", "200"),
        ]);
        let (start, request) = round.map_or((platform.now, first_page), |(start, path)| {
            (start, PlatformRequest::get(format!("{}/{path}", platform.setting("api_url"))))
        });
        let page = call_api(platform, request).await?;
        // Twilio promises only to filter by the day.
        let messages = json_list(&page["messages"]).rev().filter_map(read_listed_message);
        let earliest = Some(Timestamp::from_millis(seconds * 1_000));
        let items =
            messages.filter(|message| message.sent_at >= earliest).map(ChannelItem::Message);
        let next_page = page["next_page_uri"].as_str().and_then(|path| path.strip_prefix('/'));
        let cursor = match next_page {
            Some(path) => json!([since, [start, path]]),
            None => json!([since.max(start - PULL_OVERLAP), null]),
        };
        Ok(Pull {
            items: items.collect(),
            cursor: cursor.to_string(),
            has_more: next_page.is_some(),
        })
    }
}

/// For answers and for receipts.
fn classify_code(code: u64, words: &str) -> Option<PlatformError> {
    match code {
        // The account is suspended, or does not have the number.
        20_005 | 21_659 | 21_660 | 30_002 => Some(PlatformError::Broken(words.into())),
        // The number is not verified or not registered, or its campaign is suspended.
        30_032..=30_034 => Some(PlatformError::Broken(words.into())),
        // The number's queue is full.
        21_611 => Some(PlatformError::Later(words.into(), None)),
        _ => None,
    }
}

fn account_url(channel: &ChannelSetup, path: &str) -> String {
    let api = channel.setting("api_url");
    let account = channel.setting("account_sid");
    format!("{api}/2010-04-01/Accounts/{account}/{path}")
}

fn authorize(channel: &ChannelSetup, request: PlatformRequest) -> PlatformRequest {
    request.basic(channel.setting("account_sid"), channel.setting("auth_token"))
}

async fn call_api(platform: &Platform, request: PlatformRequest) -> PlatformResult<Value> {
    Ok(platform.call(authorize(platform, request)).await?.json)
}

/// Twilio signs the public address, with or without its port, and then the sorted fields.
fn is_signed(channel: &ChannelSetup, request: &HookRequest) -> bool {
    let Ok(url) = Url::parse(&channel.url) else { return false };
    let settings = request.header("x-twilio-webhooks-signature-settings");
    let secret =
        channel.setting(if settings.contains("key=") { "signing_key" } else { "auth_token" });
    let algorithm = match settings.contains("HMAC_SHA256") {
        true => hmac::HMAC_SHA256,
        false => hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY,
    };
    let key = hmac::Key::new(algorithm, secret.as_bytes());
    let fields = BTreeSet::from_iter(form_urlencoded::parse(&request.body));
    let fields = String::from_iter(fields.into_iter().flat_map(|(name, value)| [name, value]));
    let query =
        if request.query.is_empty() { String::new() } else { format!("?{}", request.query) };
    let is_signed_with = |port: &str| {
        let signed = [&url[..Position::AfterHost], port, url.path(), &query, &fields].concat();
        let signature = BASE64.encode(hmac::sign(&key, signed.as_bytes()));
        is_same_secret(request.header("x-twilio-signature"), signature)
    };
    let port = format!(":{}", url.port_or_known_default().unwrap_or_default());
    !secret.is_empty() && (is_signed_with("") || is_signed_with(&port))
}

pub(super) fn read_events(
    channel: &ChannelSetup,
    request: &HookRequest,
) -> Result<Hook, HookRejection> {
    let field = |name: &str| form_value(request, name);
    if !field("CallSid").is_empty() {
        return Ok(answer_call(channel, request));
    }

    let id = field("MessageSid");
    let part = request.query_value("part");
    if id.is_empty() {
        return Err(HookRejection::Malformed);
    }

    let item = if part.is_empty() {
        let urls = (0..MAX_FILES).map(|index| field(&format!("MediaUrl{index}")));
        let urls = urls.take_while(|url| !url.is_empty());
        let sms = build_sms(field("From"), id, field("Body"), urls);
        let keyword = match field("OptOutType").as_str() {
            "STOP" => Some(OptChoice::OptOut),
            "START" => Some(OptChoice::OptIn),
            _ => None,
        };
        Some(ChannelItem::Message(IncomingMessage { keyword, ..sms }))
    } else {
        let customer = field("To");
        let of = ReceiptTarget::PartId(part);
        read_state(request).map(|state| ChannelItem::Receipt { customer, of, state })
    };

    // Twilio would send an answer in plain text to the customer.
    Ok(Hook::of_items(Vec::from_iter(item)).with_answer("text/xml", "<Response/>"))
}

fn read_state(request: &HookRequest) -> Option<ReceiptState> {
    match form_value(request, "MessageStatus").as_str() {
        "queued" | "sent" => Some(ReceiptState::Sent),
        "delivered" => Some(ReceiptState::Delivered),
        "failed" | "undelivered" => {
            let code = form_value(request, "ErrorCode");
            let words = format!("Twilio error {code}");
            let known = code.parse().ok().and_then(|code| classify_code(code, &words));
            Some(ReceiptState::Failed(known.unwrap_or(PlatformError::Never(words))))
        }
        _ => None,
    }
}

fn read_listed_message(message: &Value) -> Option<IncomingMessage> {
    let field = |name: &str| json_text(&message[name]);
    let seconds = DateTime::parse_rfc822(&field("date_sent"))?.to_timestamp();
    let sent_at = Some(Timestamp::from_millis(u64::try_from(seconds).ok()? * 1_000));
    let count = MAX_FILES.min(field("num_media").parse().unwrap_or_default());
    let files = (0..count).map(|index| format!("{}#{index}", field("sid")));
    let sms = build_sms(field("from"), field("sid"), field("body"), files);
    (message["direction"] == "inbound").then_some(IncomingMessage { sent_at, ..sms })
}

fn build_sms(
    sender: String,
    id: String,
    text: String,
    files: impl Iterator<Item = String>,
) -> IncomingMessage {
    let files =
        Vec::from_iter(files.map(|reference| PlatformFile { reference, ..Default::default() }));
    let text = if text.is_empty() && files.is_empty() { unsupported_text("empty") } else { text };
    IncomingMessage { phone: sender.clone(), sender, id, text, files, ..Default::default() }
}
