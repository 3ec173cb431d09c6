//! Answers to the sample mails, as Postfix delivers them.

use crate::server::access::staff_accounts::call;
use crate::server::channels::email::over_http::EmailPoster;
use crate::server::channels::email::sample_emails::read_sample;
use crate::server::channels::email::{Supervisor, bracketed_value, compose_email, start_servers};
use frontdesk_proto::v1::SenderCheck;
use mail_parser::MessageParser;
use serde_json::{Value, json};

#[tokio::test(flavor = "multi_thread")]
async fn reply_to_all_has_signature_and_file_and_gives_the_colleague_no_secret() {
    let (email, server) = start_servers("").await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let caller = &supervisor.caller;
    let ivo = "ivo.brandt@example.com";
    let id = poster.post_sample("started", "first-mail").await;
    caller.call_json("SetOwnEmailSignature", json!({ "text": "Sam, *Lamps*" })).await;
    caller.call_json("SetEmailCopies", json!({ "conversationId": id, "addresses": [ivo] })).await;
    let file: Value = caller.upload_file(&id, "label.pdf", b"%PDF-1\n\xff").await.parse_json_body();
    let answer =
        json!({ "conversationId": id, "text": "**Sorry**", "attachmentIds": [file["id"]] });
    caller.call_json("CreateMessage", answer).await;

    for (mailbox, has_secrets) in [("mara.quill", true), ("ivo.brandt", false)] {
        let raw = email.wait_for_emails(mailbox, 1).await.remove(0);
        let parsed = MessageParser::default().parse(raw.as_bytes()).expect("this is no mail");
        let html = parsed.body_html(0).expect("the mail has no HTML");
        assert!(html.contains("<strong>Sorry") && html.contains("Sam, <em>Lamps"), "{html}");
        let file = parsed.attachments().next().expect("the file is missing");
        assert_eq!(*file.decoded(), *b"%PDF-1\n\xff");
        assert!(
            raw.contains("\nTo: mara.quill@") && raw.contains(&format!("\nCc: {ivo}")),
            "{raw}"
        );
        let secrets = [html.contains("/portal/#"), raw.contains("support+"), raw.contains("<fd.")];
        assert_eq!(secrets, [has_secrets; 3], "{raw}");
    }

    let copy = email.read_mailbox("ivo.brandt").remove(0);
    let copy_id = bracketed_value(&copy, "Message-ID");
    let headers = format!("In-Reply-To: <{copy_id}>\nCc: mara.quill@example.com\n");
    poster.expect_outcome("continued", &compose_email(ivo, "1@x", &headers, "When?")).await;

    caller.call_json("CreateMessage", json!({ "conversationId": id, "text": "Monday" })).await;
    assert!(email.wait_for_emails("ivo.brandt", 2).await[1].contains("Monday"));
    poster.post_sample("continued", "reply-from-cc").await;
    caller.call_json("SetEmailCopies", json!({ "conversationId": id })).await;
    caller.call_json("CreateMessage", json!({ "conversationId": id, "text": "Private" })).await;
    assert!(!email.wait_for_emails("mara.quill", 3).await[2].contains("\nCc:"));

    // Ivo may have learnt this id from a reply to all.
    let ours = email.read_mailbox("mara.quill").remove(0);
    let headers = format!("In-Reply-To: <{}>\n", bracketed_value(&ours, "Message-ID"));
    let forged = compose_email("mara.quill@example.com", "2@x", &headers, "My orders?");
    poster.expect_outcome("continued", &forged).await;
    let origin = supervisor.read_messages(&id).await.pop().and_then(|last| last.origin);
    assert_eq!(origin.expect("it came by email").sender_check(), SenderCheck::Unverified);
}

#[tokio::test(flavor = "multi_thread")]
async fn answer_takes_the_way_of_the_question_and_its_bounce_reopens() {
    let (email, server) = start_servers("").await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    for (sample, mailbox, from, bounce) in [
        ("form-with-reply-to", "nils.okafor", "support@example.com", "bounce-in-plain-text"),
        ("mail-to-billing", "rhea.stone", "billing@example.com", "standard-bounce"),
    ] {
        let id = poster.post_sample("started", sample).await;
        supervisor.connect().await.send_message(&id, "Yes").await;
        supervisor.connect().await.resolve_conversation(&id).await;
        let answer = email.wait_for_emails(mailbox, 1).await.remove(0);
        assert_eq!(bracketed_value(&answer, "From"), from);
        let bounce = String::from_utf8_lossy(&read_sample(bounce))
            .replace("OUR-REPLY-ADDRESS", bracketed_value(&answer, "Reply-To"))
            .replace("OUR-MESSAGE-ID", bracketed_value(&answer, "Message-ID"));
        for _repetition in 0..2 {
            poster.expect_outcome("bounce", &bounce).await;
            supervisor.connect().await.resolve_conversation(&id).await;
        }
        assert_eq!(supervisor.read_lines(&id).await[1..], ["Yes", "bounced: rejected", "reopened"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn reply_to_relays_no_subject_starts_no_loop_and_locks_nobody_out() {
    let rules = "rules: [{ name: thanks, on: started, do: [{ message: { en: Thanks } }] }]";
    let (email, server) = start_servers(rules).await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    for number in 0..20 {
        let headers = "Reply-To: ada@example.com\nSubject: Cheap pills\n";
        let spam = compose_email("eve@evil.test", &format!("{number}@x"), headers, "Hi");
        poster.expect_outcome("started", &spam).await;
    }
    let answer = email.wait_for_emails("ada", 1).await.remove(0);
    assert!(!answer.contains("Cheap pills"), "{answer}");
    poster.expect_outcome("started", &compose_email("ada@example.com", "own@x", "", "Hi")).await;
    assert_eq!(email.wait_for_emails("ada", 2).await.len(), 2, "the owner has her own limit");

    let ours = bracketed_value(&answer, "Message-ID");
    let headers = format!("Reply-To: next@example.com\nIn-Reply-To: <{ours}>\n");
    let robot = compose_email("desk@example.com", "loop@x", &headers, "Received");
    let id = poster.expect_outcome("started", &robot).await;
    assert_eq!(supervisor.read_messages(&id).await.len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn scheduled_reply_hides_its_bcc_and_can_be_removed() {
    let (email, server) = start_servers("").await;
    let supervisor = Supervisor::sign_in(&server).await;
    let caller = &supervisor.caller;
    let id = EmailPoster::new(&server).post_sample("started", "first-mail").await;
    let bcc = ["boss@example.com", "archive@example.com"];
    let reply =
        json!({ "conversationId": id, "text": "Voucher", "delaySeconds": 1, "blindCopies": bcc });

    caller.call_json("ScheduleReply", reply).await;

    let own = email.wait_for_emails("mara.quill", 1).await.remove(0);
    assert!(own.contains("Voucher") && !own.contains("boss@"), "{own}");
    for (mailbox, other) in [("boss", "archive@"), ("archive", "boss@")] {
        let copy = email.wait_for_emails(mailbox, 1).await.remove(0);
        assert!(copy.contains("Voucher") && !copy.contains(other) && !copy.contains("/portal/"));
    }

    let page = caller.call_json("ListEvents", json!({ "conversationId": id })).await;
    let mut events = page["events"].as_array().into_iter().flatten();
    let sent = events.find(|event| event["message"]["text"] == "Voucher").expect("no reply");
    caller.call_json("RemoveMessage", json!({ "conversationId": id, "seq": sent["seq"] })).await;
    let page = caller.call_json("ListEvents", json!({ "conversationId": id })).await;
    assert!(!page.to_string().contains("Voucher"), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn waiting_forward_comes_back_when_its_quoted_message_is_removed() {
    let (_email, server) = start_servers("").await;
    let supervisor = Supervisor::sign_in(&server).await;
    let caller = &supervisor.caller;
    let id = EmailPoster::new(&server).post_sample("started", "first-mail").await;
    let forward =
        json!({ "conversationId": id, "to": "busy@example.com", "subject": "Lamp", "seqs": [2] });
    let side = caller.call_json("ForwardConversation", forward).await;
    let side = side["conversationId"].as_str().expect("no id");

    caller.call_json("RemoveMessage", json!({ "conversationId": id, "seq": 2 })).await;

    supervisor.wait_for_line(side, "failed: removed").await;
    let found = caller.call_json("GetConversation", json!({ "conversationId": side })).await;
    assert_eq!(found["conversation"]["turn"], "TURN_TEAM");
}

#[tokio::test(flavor = "multi_thread")]
async fn another_persons_answer_to_a_forward_is_their_own_conversation() {
    let (email, server) = start_servers("").await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let id = poster.post_sample("started", "first-mail").await;
    let forward =
        json!({ "conversationId": id, "to": "orders@example.com", "subject": "Lamp", "seqs": [2] });
    let side = supervisor.caller.call_json("ForwardConversation", forward).await;
    let side = side["conversationId"].as_str().expect("no id");
    let sent = email.wait_for_emails("orders", 1).await.remove(0);

    let headers = format!("In-Reply-To: <{}>\n", bracketed_value(&sent, "Message-ID"));
    let to_kim = format!("{headers}Cc: kim@example.com\n");
    poster
        .expect_outcome("continued", &compose_email("orders@example.com", "1@x", &to_kim, "Kim?"))
        .await;
    let to_all = format!("{headers}Cc: orders@example.com\n");
    let answer = compose_email("kim@example.com", "2@x", &to_all, "On Friday");
    let answer = poster.expect_outcome("started", &answer).await;

    supervisor.wait_for_line(side, &format!("answered_in {answer}")).await;
    supervisor.wait_for_line(&id, &format!("forward_answered {answer}")).await;
    let customer = json!({ "customerId": "email=mara.quill@example.com" });
    assert_eq!(
        supervisor.caller.call_json("EraseCustomer", customer).await["conversationCount"],
        2
    );
    assert_eq!(supervisor.read_lines(&answer).await[0], "On Friday");
}

#[tokio::test(flavor = "multi_thread")]
async fn failing_copies_hold_up_nobody() {
    let (email, server) = start_servers("").await;
    let supervisor = Supervisor::sign_in(&server).await;
    let caller = &supervisor.caller;
    let id = EmailPoster::new(&server).post_sample("started", "first-mail").await;
    let copies = ["busy@example.com", "unknown@example.com", "ivo@example.com"];
    let own = json!({ "conversationId": id, "addresses": ["Support+x@example.com"] });
    assert_eq!(call(&server, &caller.token, "SetEmailCopies", own).await.0, 400);

    caller.call_json("SetEmailCopies", json!({ "conversationId": id, "addresses": copies })).await;
    caller.call_json("CreateMessage", json!({ "conversationId": id, "text": "First" })).await;
    email.wait_for_emails("ivo", 1).await;
    let lines = supervisor.read_lines(&id).await;
    assert_eq!(lines[1..], ["First", "delayed: deferred", "failed: rejected"]);

    caller.call_json("CreateMessage", json!({ "conversationId": id, "text": "Second" })).await;
    assert!(email.wait_for_emails("mara.quill", 2).await[1].contains("Second"));
    assert!(email.wait_for_emails("ivo", 2).await[1].contains("Second"));

    let state = caller.call_json("SetEmailCopies", json!({ "conversationId": id })).await;
    assert_eq!(state["turn"], "TURN_CUSTOMER");
    supervisor.wait_for_line(&id, "failed: recipient_changed").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn corrected_address_gets_the_reply_and_the_old_one_has_no_link() {
    let (email, server) = start_servers("").await;
    let supervisor = Supervisor::sign_in(&server).await;
    let caller = &supervisor.caller;
    let form = json!({ "kind": "FIRST_MESSAGE_KIND_FORM", "customer": { "email": "typo@example.com" }, "text": "When?" });
    let created = caller.call_json("CreateConversation", form).await;
    let id = created["conversationId"].as_str().expect("the answer has no id");
    let edit = async |field: &str, address: &str| {
        let change =
            json!({ "customerId": created["visitor"]["id"], field: [{ "address": address }] });
        caller.call_json("UpdateCustomer", change).await;
    };

    caller.call_json("CreateMessage", json!({ "conversationId": id, "text": "Soon" })).await;
    let raw = email.wait_for_emails("typo", 1).await.remove(0);
    let parsed = MessageParser::default().parse(raw.as_bytes()).expect("this is no mail");
    let text = parsed.body_text(0).expect("the mail has no text");
    assert!(!text.contains("/portal/"), "{text}");

    edit("removeAddresses", "typo@example.com").await;
    let lost =
        caller.call_json("CreateMessage", json!({ "conversationId": id, "text": "Monday" })).await;
    supervisor.wait_for_line(id, "failed: no_address").await;
    edit("addAddresses", "dana@example.com").await;
    for _repetition in 0..2 {
        caller
            .call_json("ResendMessage", json!({ "conversationId": id, "seq": lost["seq"] }))
            .await;
    }

    assert!(email.wait_for_emails("dana", 1).await[0].contains("Monday"));
    assert_eq!(supervisor.read_messages(id).await.len(), 4);
    assert_eq!(email.read_mailbox("typo").len(), 1);
}
