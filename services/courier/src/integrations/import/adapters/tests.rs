//! Checks who may see a converted message, and what remains of its text. The browser tests run the
//! adapters against stand-in servers.

use super::records::{OldMessage, conversation_record, customer_record, identify_customer};
use super::rich_text::{OldText, convert_placeholders, file_at, prepare_article, prepare_message};
use super::{chatwoot, help_scout, intercom, zendesk};
use frontdesk_proto::v1;
use serde_json::{Value, json};
use url::Url;

fn login() -> v1::ImportLogin {
    v1::ImportLogin { url: "https://desk.example".into(), ..Default::default() }
}

fn base() -> Url {
    login().url.parse().unwrap()
}

fn classify(message: Option<OldMessage>) -> &'static str {
    match message {
        None => "left out",
        Some((message, _)) if message.note => "note",
        Some((message, _)) if message.agent.as_ref().is_some_and(|agent| agent.bot) => "bot",
        Some((message, _)) if message.agent.is_some() => "reply",
        Some(_) => "customer",
    }
}

#[test]
fn zendesk_comment_is_a_note_unless_it_is_public() {
    let ticket = json!({ "requester_id": 1, "assignee_id": 3, "email_cc_ids": [2] });
    let users = json!([2, 3, 4, 5].map(|id| json!({ "id": id, "role": "end-user" })));
    let earlier_note = json!({ "author_id": 5, "public": false });
    for (comment, expected) in [
        (json!({ "author_id": 1, "public": true }), "customer"),
        (json!({ "author_id": 2, "public": true }), "customer"),
        (json!({ "author_id": 3, "public": true }), "reply"),
        (json!({ "author_id": 4, "public": true, "via": { "channel": "web" } }), "reply"),
        (json!({ "author_id": 4, "public": true, "via": { "channel": "email" } }), "customer"),
        (json!({ "author_id": 5, "public": true, "via": { "channel": "email" } }), "reply"),
        (json!({ "author_id": -1, "public": true }), "bot"),
        (json!({ "author_id": 1, "public": true, "via": { "channel": "rule" } }), "bot"),
        (json!({ "author_id": 1, "public": false }), "note"),
        (json!({ "author_id": 3 }), "note"),
    ] {
        let comments = [earlier_note.clone(), comment.clone()];
        let message = zendesk::convert_comments(&comments, &ticket, &users).pop();
        assert_eq!(classify(message), expected, "{comment}");
    }
}

#[tokio::test]
async fn zendesk_macro_for_a_note_is_no_canned_reply() {
    for (is_public, count) in [("true", 1), ("false", 0)] {
        let text = json!({ "field": "comment_value", "value": ["channel:all", "Hello"] });
        let mode = json!({ "field": "comment_mode_is_public", "value": is_public });

        let converted = zendesk::convert_macro(&login(), &json!({ "actions": [text, mode] })).await;

        assert_eq!(converted.unwrap().records.len(), count);
    }
}

#[test]
fn intercom_part_is_a_note_unless_its_type_and_ticket_are_public() {
    for (part_type, author, ticket, expected) in [
        ("comment", "lead", Value::Null, "customer"),
        ("assignment", "admin", Value::Null, "reply"),
        ("comment", "bot", Value::Null, "bot"),
        ("note", "admin", Value::Null, "note"),
        ("note_and_reopen", "admin", Value::Null, "note"),
        ("invented_later", "bot", Value::Null, "note"),
        ("comment", "admin", json!({ "category": "Customer" }), "reply"),
        ("comment", "admin", json!({ "category": "Back-office" }), "note"),
    ] {
        let part = json!({ "part_type": part_type, "author": { "type": author } });
        let item =
            json!({ "ticket": ticket, "conversation_parts": { "conversation_parts": [part] } });
        assert_eq!(classify(intercom::convert_parts(&item, &ticket).pop()), expected, "{item}");
    }
}

#[test]
fn help_scout_thread_is_a_note_unless_it_reached_the_customer() {
    for (kind, state, expected) in [
        ("customer", "published", "customer"),
        ("message", "published", "reply"),
        ("message", "hidden", "note"),
        ("message", "bounced", "note"),
        ("message", "draft", "left out"),
        ("note", "published", "note"),
        ("phone", "published", "note"),
        ("forwardparent", "published", "note"),
        ("lineitem", "published", "left out"),
    ] {
        let thread = json!({ "type": kind, "state": state });
        let message = help_scout::convert_thread(&login(), &thread, &Value::Null);
        assert_eq!(classify(message), expected, "{thread}");
    }
}

#[test]
fn chatwoot_message_is_a_note_unless_it_is_public() {
    for (message, expected) in [
        (json!({ "message_type": 0, "private": false }), "customer"),
        (json!({ "message_type": 1, "private": false, "sender_type": "User" }), "reply"),
        (json!({ "message_type": 1, "private": false, "sender_type": "AgentBot" }), "bot"),
        (json!({ "message_type": 3, "private": false, "sender_type": "User" }), "bot"),
        (json!({ "message_type": 1, "private": false, "status": "failed" }), "note"),
        (json!({ "message_type": 2, "private": false }), "left out"),
        (json!({ "message_type": 9, "private": false }), "note"),
        (json!({ "message_type": 0, "private": true }), "note"),
        (json!({ "message_type": 1 }), "note"),
    ] {
        assert_eq!(
            classify(chatwoot::convert_message(&login(), &message, &Value::Null)),
            expected,
            "{message}"
        );
    }
}

#[test]
fn inline_picture_is_fetched_once_and_names_no_foreign_file() {
    let html = "<img src='https://help.shop.example/attachments/token/a/?name=my+cup.png'>\
        <img src='https://p1.zdusercontent.com/lid.png'><img src='/open' width=1><img src='//10.0.0.1/'>\
        <img src='/v2/conversations/1/attachments/2/data'><img src='/x/../hc/article_attachments/3'>";
    let attached = file_at("https://desk.example/attachments/token/a/?name=my%20cup.png");
    let mut message = v1::ImportedMessage { files: vec![attached.clone()], ..Default::default() };

    OldText::Html(html.into()).fill_message(&mut message, &base());

    assert_eq!(message.files, [attached, file_at("https://p1.zdusercontent.com/lid.png")]);
    assert!(message.text.contains("https://10.0.0.1/"), "a foreign picture remains a link");
}

#[test]
fn article_keeps_anchors_tables_and_videos() {
    let html = "<h2 id=h_1>Sizes</h2><table><tr><td>Cup<td>Pot<tr><td>1<td>2</table>\
        <iframe src='https://video.example/1'></iframe><script>alert(1)</script>";

    let markdown = OldText::Html(html.into()).to_markdown(&base(), prepare_article);

    for part in ["## Sizes {#h_1}", "| Cup | Pot |", "| 2 |\n\n", "](https://video.example/1)"] {
        assert!(markdown.contains(part), "{markdown}");
    }
    assert!(!markdown.contains("alert"), "{markdown}");
}

#[test]
fn reply_keeps_columns_struck_words_and_addresses() {
    let html = "<table><tr><td>12<td>34</table><s>9</s> 8 https://shop.example/a_b";

    let markdown = OldText::Html(html.into()).to_markdown(&base(), prepare_message);

    assert!(markdown.ends_with("/a_b"), "{markdown}");
    assert!(markdown.replace('\\', "").starts_with("12 | 34\n\n~~9~~ 8"), "{markdown}");
}

#[test]
fn deeply_nested_html_keeps_its_words() {
    let html = OldText::Html(format!("{}Hello", "<div>".repeat(5_000)));
    assert_eq!(html.to_markdown(&base(), prepare_message), "Hello");
}

#[tokio::test]
async fn conversation_without_messages_is_reported() {
    let empty = (v1::ImportedMessage::default(), OldText::Html("<p></p>".into()));

    let converted = conversation_record(&login(), Default::default(), vec![empty]).await.unwrap();

    assert_eq!(converted.problems, ["left out: it has no messages"]);
}

#[test]
fn known_placeholders_become_ours() {
    for (old, new) in [
        (r"Hi {{ticket.requester.first\_name}}!", "Hi {first_name}!"),
        ("{%customer.fullName,fallback=you%}, {{ contact.name }}", "{name}, {name}"),
        (r"{{current\_user.name}} {%user.firstName%}", "{agent_name} {agent_first_name}"),
        ("{{ticket.id}} {%conversation.number%}", "{reference} {reference}"),
        ("{{dc.greeting}} {ä} } {", "{{dc.greeting}} {ä} } {"),
    ] {
        assert_eq!(convert_placeholders(old), new);
    }
}

#[test]
fn contact_keeps_the_visitor_of_its_chats_whatever_its_address() {
    let typed = v1::CustomerReference {
        email: "old@a.example".into(),
        email_verified: Some(false),
        ..Default::default()
    };
    let chat = identify_customer(&login(), &json!(7), typed);
    assert!(!chat.customer_id.is_empty());

    for (account, owns_address) in [("", true), ("4711", false)] {
        let contact = v1::CustomerReference {
            email: "new@a.example".into(),
            external_id: account.into(),
            ..Default::default()
        };
        let given = v1::ImportedCustomer { customer: Some(contact), ..Default::default() };

        let record = json!(customer_record(&login(), &json!(7), given).records[0]);

        assert_eq!(record["customer"]["customer"]["customerId"], chat.customer_id);
        assert_eq!(record["customer"]["customer"]["emailVerified"], owns_address);
    }
}
