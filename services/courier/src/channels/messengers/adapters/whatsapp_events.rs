//! Reads the body of WhatsApp's webhook. It never rewrites a customer's number or id.

use super::json::{first_text, join_texts, json_list};
use super::meta::classify_graph_error;
use crate::channels::messengers::{
    ChannelItem, IncomingMessage, PlatformFile, ReceiptState, ReceiptTarget, json_text,
    unsupported_text,
};
use frontdesk_conversation::{MessageReferral, ReferralSource};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::channels::messengers::OptChoice;
use serde_json::Value;

/// An app gets the events of all its numbers. Only those of `phone_number_id` count.
pub(super) fn read_events(body: &Value, phone_number_id: &str) -> Vec<ChannelItem> {
    let changes = json_list(&body["entry"]).flat_map(|entry| json_list(&entry["changes"]));
    let mut items = Vec::new();
    for change in changes.map(|change| &change["value"]) {
        if json_text(&change["metadata"]["phone_number_id"]) != phone_number_id {
            continue;
        }

        items.extend(read_numbers(change));
        for preference in json_list(&change["user_preferences"]) {
            items.extend(read_preference(preference));
        }

        items.extend(json_list(&change["messages"]).filter_map(|message| {
            if message["type"] == "system" {
                return read_alias(message);
            }
            let customer = find_customer(change, &message["from_user_id"], &message["from"])?;
            read_message(message, customer, ChannelItem::Message)
        }));
        items.extend(json_list(&change["message_echoes"]).filter_map(|echo| {
            let customer = find_customer(change, &echo["to_user_id"], &echo["to"])?;
            read_message(echo, customer, ChannelItem::Echo)
        }));
        items.extend(
            json_list(&change["statuses"]).filter_map(|status| read_status(change, status)),
        );
    }
    items
}

/// Returns a message that has only its sender. The user id is preferred, because a customer can
/// hide the number at any time.
fn find_customer(change: &Value, user_id: &Value, number: &Value) -> Option<IncomingMessage> {
    let (key, id) = if user_id.is_null() { ("wa_id", number) } else { ("user_id", user_id) };
    let contact =
        json_list(&change["contacts"]).find(|contact| !id.is_null() && contact[key] == *id);
    let contact = contact.unwrap_or(&Value::Null);
    let sender = first_text([user_id, &contact["user_id"], number]);
    let number = json_text(number);
    (!sender.is_empty()).then(|| IncomingMessage {
        sender,
        name: first_text([&contact["profile"]["name"], &contact["profile"]["username"]]),
        phone: if number.is_empty() { number } else { format!("+{number}") },
        ..IncomingMessage::default()
    })
}

fn read_numbers(change: &Value) -> Vec<ChannelItem> {
    let messages = json_list(&change["messages"]).filter(|message| message["type"] != "system");
    let senders = messages.map(|message| (&message["from_user_id"], &message["from"]));
    let recipients = json_list(&change["statuses"])
        .map(|status| (&status["recipient_user_id"], &status["recipient_id"]));

    senders
        .chain(recipients)
        .filter_map(|(user_id, number)| find_customer(change, user_id, number))
        .filter(|found| !found.phone.is_empty())
        .map(|found| ChannelItem::Number { customer: found.sender, number: found.phone })
        .collect()
}

/// It holds for the user id and for the number.
fn read_preference(preference: &Value) -> Vec<ChannelItem> {
    let choice = match preference["value"].as_str() {
        Some("stop") => OptChoice::OptOut,
        Some("resume") => OptChoice::OptIn,
        _ => return Vec::new(),
    };
    let at = read_time(preference);
    let addresses = ["user_id", "wa_id"].map(|key| json_text(&preference[key]));
    addresses.map(|customer| ChannelItem::Preference { customer, choice, at }).into()
}

fn read_time(event: &Value) -> Option<Timestamp> {
    let seconds = json_text(&event["timestamp"]).parse::<u32>().ok()?;
    Some(Timestamp::from_millis(u64::from(seconds) * 1_000))
}

fn read_alias(message: &Value) -> Option<ChannelItem> {
    let system = &message["system"];
    let old = first_text([&system["previous_user_id"], &message["from_user_id"], &message["from"]]);
    let new = first_text([&system["user_id"], &system["wa_id"], &system["new_wa_id"]]);
    let is_change = json_text(&system["type"]).starts_with("user_changed_") && old != new;
    (is_change && !old.is_empty() && !new.is_empty()).then_some(ChannelItem::Alias { old, new })
}

fn read_message(
    event: &Value,
    mut message: IncomingMessage,
    into_item: fn(IncomingMessage) -> ChannelItem,
) -> Option<ChannelItem> {
    message.sent_at = read_time(event);
    message.id = event["id"].as_str()?.to_owned();
    message.referral = read_referral(event).map(Box::new);
    // The context of a question about a product has an id too.
    if message.referral.is_none() {
        message.quoted_id = first_text([&event["reaction"]["message_id"], &event["context"]["id"]]);
    }

    let kind = json_text(&event["type"]);
    let original = json_text(&event[&kind]["original_message_id"]);
    match kind.as_str() {
        "revoke" => return Some(ChannelItem::Removal { customer: message.sender, id: original }),
        "edit" => {
            read_content(&event["edit"]["message"], &mut message);
            message.id = format!("{original}:edit:{}", message.id);
            message.edited_id = Some(original);
            message.text.insert_str(0, "[Edited] ");
            message.files.clear();
        }
        // The customer has only opened the chat, or has taken a reaction back.
        "request_welcome" => return None,
        "reaction" if json_text(&event["reaction"]["emoji"]).is_empty() => return None,
        _ => read_content(event, &mut message),
    }
    Some(into_item(message))
}

fn read_referral(event: &Value) -> Option<MessageReferral> {
    let (kind, source) = match event["context"].get("referred_product") {
        Some(product) => (ReferralSource::Product, product),
        None if event["referral"]["source_type"] == "post" => {
            (ReferralSource::Link, &event["referral"])
        }
        None => (ReferralSource::Ad, event.get("referral")?),
    };
    Some(MessageReferral {
        source: kind,
        id: first_text([&source["product_retailer_id"], &source["source_id"]]),
        title: first_text([&source["headline"], &source["body"]]),
        url: json_text(&source["source_url"]),
    })
}

fn read_content(event: &Value, message: &mut IncomingMessage) {
    let kind = json_text(&event["type"]);
    let content = &event[&kind];
    message.text = match kind.as_str() {
        "text" => json_text(&content["body"]),
        // The button of a template.
        "button" => json_text(&content["text"]),
        "interactive" => {
            let reply = &content[json_text(&content["type"])];
            message.button = json_text(&reply["id"]);
            first_text([&reply["title"], &reply["response_json"]])
        }
        "audio" | "document" | "image" | "sticker" | "video" => {
            let reference = json_text(&content["id"]);
            let name = json_text(&content["filename"]);
            message.files.push(PlatformFile { reference, name, size: 0 });
            json_text(&content["caption"])
        }
        "reaction" => format!("[Reaction] {}", json_text(&content["emoji"])),
        "location" => {
            let facts = ["name", "address", "latitude", "longitude"].map(|key| &content[key]);
            format!("[Location] {}", join_texts(facts, ", "))
        }
        "contacts" => Vec::from_iter(json_list(content).map(describe_contact)).join("\n"),
        "order" => describe_order(content),
        _ => String::new(),
    };
    if message.text.is_empty() && message.files.is_empty() {
        message.text = unsupported_text(&first_text([&content["type"], &event["type"]]));
    }
}

fn describe_contact(contact: &Value) -> String {
    let phones = json_list(&contact["phones"]).map(|entry| &entry["phone"]);
    let emails = json_list(&contact["emails"]).map(|entry| &entry["email"]);
    let name = std::iter::once(&contact["name"]["formatted_name"]);
    format!("[Contact] {}", join_texts(name.chain(phones).chain(emails), ", "))
}

fn describe_order(order: &Value) -> String {
    let lines = json_list(&order["product_items"])
        .map(|item| join_texts([&item["quantity"], &item["product_retailer_id"]], " x "));
    format!("[Order] {}\n{}", json_text(&order["text"]), Vec::from_iter(lines).join("\n"))
}

fn read_status(change: &Value, status: &Value) -> Option<ChannelItem> {
    let state = match status["status"].as_str()? {
        "sent" => ReceiptState::Sent,
        "delivered" => ReceiptState::Delivered,
        "read" | "played" => ReceiptState::Read,
        "failed" => ReceiptState::Failed(classify_graph_error(&status["errors"][0], false)),
        _ => return None,
    };
    let of = match status["biz_opaque_callback_data"].as_str() {
        Some(part) => ReceiptTarget::PartId(part.into()),
        None => ReceiptTarget::PlatformId(json_text(&status["id"])),
    };
    let customer = find_customer(change, &status["recipient_user_id"], &status["recipient_id"])?;
    Some(ChannelItem::Receipt { customer: customer.sender, of, state })
}
