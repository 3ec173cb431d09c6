//! Reads the body of a webhook of Messenger or Instagram.

use super::json::{first_text, join_texts, json_list};
use crate::channels::messengers::{
    ChannelItem, IncomingMessage, PlatformFile, ReceiptState, ReceiptTarget, json_text,
    unsupported_text,
};
use frontdesk_conversation::{MessageReferral, ReferralSource};
use frontdesk_core::time::{Millis, Timestamp};
use serde_json::Value;

/// The start of the `metadata` in the echo of our own message. The id of the part follows.
pub(super) const OWN_METADATA: &str = "frontdesk:";
/// A watermark can be Meta's time of the message itself, which may precede our time of it.
const WATERMARK_TOLERANCE: Millis = Millis::from_secs(2);

pub(super) fn read_events(body: &Value) -> Vec<ChannelItem> {
    let mut items = Vec::new();
    for entry in json_list(&body["entry"]) {
        // Events are in `standby` while another app, such as Meta's own inbox, controls the chat.
        let events = json_list(&entry["messaging"]).chain(json_list(&entry["standby"]));
        let of_entry = Vec::from_iter(events.filter_map(read_event));
        if !of_entry.is_empty() {
            items.push(ChannelItem::Account { id: json_text(&entry["id"]) });
            items.extend(of_entry);
        }
    }
    items
}

fn read_event(event: &Value) -> Option<ChannelItem> {
    let is_echo = event["message"]["is_echo"] == true;
    let customer = json_text(&event[if is_echo { "recipient" } else { "sender" }]["id"]);
    if customer.is_empty() {
        return None;
    }
    if event["message"]["is_deleted"] == true {
        return Some(ChannelItem::Removal { customer, id: json_text(&event["message"]["mid"]) });
    }
    if let Some((of, state)) = read_receipt(event) {
        return Some(ChannelItem::Receipt { customer, of, state });
    }
    let sent_at = read_time(&event["timestamp"]);
    let message = IncomingMessage {
        sender: customer,
        sent_at,
        quoted_id: first_text([&event["message"]["reply_to"]["mid"], &event["reaction"]["mid"]]),
        referral: read_referral(event).map(Box::new),
        ..read_content(event)?
    };
    Some(if is_echo { ChannelItem::Echo(message) } else { ChannelItem::Message(message) })
}

fn read_referral(event: &Value) -> Option<MessageReferral> {
    let source = event["message"].get("referral").or(event["postback"].get("referral"))?;
    let (kind, id) = match (source.get("product"), source.get("ad_id")) {
        (Some(product), _) => (ReferralSource::Product, &product["id"]),
        (None, Some(id)) => (ReferralSource::Ad, id),
        (None, None) => (ReferralSource::Link, &source["ref"]),
    };
    let title = json_text(&source["ads_context_data"]["ad_title"]);
    Some(MessageReferral {
        source: kind,
        id: json_text(id),
        title,
        url: json_text(&source["referer_uri"]),
    })
}

fn read_time(millis: &Value) -> Option<Timestamp> {
    json_text(millis).parse().ok().map(Timestamp::from_millis)
}

fn read_receipt(event: &Value) -> Option<(ReceiptTarget, ReceiptState)> {
    if let Some(part) = json_text(&event["message"]["metadata"]).strip_prefix(OWN_METADATA) {
        return Some((ReceiptTarget::PartId(part.into()), ReceiptState::Sent));
    }
    let (receipt, state) = match event.get("read") {
        Some(receipt) => (receipt, ReceiptState::Read),
        None => (event.get("delivery")?, ReceiptState::Delivered),
    };
    // Instagram names a message, and Messenger a time.
    let target = match receipt["mid"].as_str() {
        Some(id) => ReceiptTarget::PlatformId(id.into()),
        None => ReceiptTarget::Until(read_time(&receipt["watermark"])? + WATERMARK_TOLERANCE),
    };
    Some((target, state))
}

/// `None` if the customer has said nothing, as in a referral.
fn read_content(event: &Value) -> Option<IncomingMessage> {
    let kinds = ["message", "postback", "reaction", "message_edit"];
    let (kind, content) = kinds.into_iter().find_map(|kind| Some((kind, event.get(kind)?)))?;
    let mid = json_text(&content["mid"]);
    let time = json_text(&event["timestamp"]);
    let (id, text) = match kind {
        "message" if !mid.is_empty() => return Some(read_message(content, mid)),
        "postback" => {
            (format!("{mid}:{time}"), first_text([&content["title"], &content["payload"]]))
        }
        "reaction" if content["action"] == "react" => {
            let emoji = first_text([&content["emoji"], &content["reaction"]]);
            (format!("{mid}:reaction:{time}"), format!("[Reaction] {emoji}"))
        }
        "message_edit" => {
            let number = json_text(&content["num_edit"]);
            let text = content["text"].as_str()?;
            (format!("{mid}:edit:{number}"), format!("[Edited] {text}"))
        }
        _ => return None,
    };
    let edited_id = (kind == "message_edit").then_some(mid);
    Some(IncomingMessage { id, edited_id, text, ..IncomingMessage::default() })
}

fn read_message(message: &Value, id: String) -> IncomingMessage {
    let mut lines = vec![json_text(&message["text"])];
    let mut files = Vec::new();
    if let Some(url) = message["reply_to"]["story"]["url"].as_str() {
        lines.push(format!("[Story] {url}"));
    }

    for attachment in json_list(&message["attachments"]) {
        match (attachment["type"].as_str(), attachment["payload"]["url"].as_str()) {
            (Some("audio" | "file" | "image" | "sticker" | "video"), Some(url)) => {
                files.push(PlatformFile { reference: url.into(), ..PlatformFile::default() });
            }
            _ => lines.push(describe_attachment(attachment)),
        }
    }

    let mut text = lines.join("\n").trim().to_owned();
    if text.is_empty() && files.is_empty() {
        text = unsupported_text("unknown");
    }
    let button = json_text(&message["quick_reply"]["payload"]);
    IncomingMessage { id, text, button, files, ..IncomingMessage::default() }
}

/// Stories, posts and reels stay links, so they disappear when their authors delete them.
fn describe_attachment(attachment: &Value) -> String {
    let payload = &attachment["payload"];
    let place = &attachment["payload"]["coordinates"];
    let facts = [&attachment["title"], &payload["title"], &payload["text"], &payload["url"]];
    let description = join_texts(facts.into_iter().chain([&place["lat"], &place["long"]]), ", ");
    match json_text(&attachment["type"]).as_str() {
        kind if description.is_empty() => unsupported_text(kind),
        "location" => format!("[Location] {description}"),
        "story_mention" => format!("[Story] {description}"),
        _ => format!("[Shared] {description}"),
    }
}
