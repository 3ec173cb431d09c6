//! The subject and the HTML of an email, and its quotation in a reply.

use crate::server::channels::email::over_http::EmailPoster;
use crate::server::channels::email::sample_emails::start_shop;
use crate::server::channels::email::{Supervisor, compose_email, start_servers};
use crate::server::is_in_data_folder;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::ServerOptions;
use mail_parser::MessageParser;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn html_has_no_card_number_and_is_removed_with_its_message() {
    let server = start_shop(ServerOptions::default(), "").await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let post = async |message_id: &str, html: &str| {
        let email = compose_email("a@b.example", message_id, "Content-Type: text/html\n", html);
        let id = poster.expect_outcome("started", &email).await;
        let origin = supervisor.read_messages(&id).await.remove(0).origin;
        (id, origin.and_then(|origin| origin.email).expect("it came by email"))
    };

    let (_, facts) = post("card@x", "<table><td>4242<td>4242<td>4242<td><b>4242").await;
    assert_eq!(facts.html_id, "");

    let (id, facts) = post("bold@x", "<b onclick=a()>My secret wish</b>").await;
    let file = supervisor.caller.download_file(&facts.html_id).await;
    assert_eq!(String::from_utf8_lossy(&file.body).trim(), "<b>My secret wish</b>");

    supervisor.caller.call_json("RemoveMessage", json!({ "conversationId": id, "seq": 2 })).await;
    let read =
        supervisor.caller.call_json("GetConversation", json!({ "conversationId": id })).await;
    assert!(read["conversation"]["subject"].is_null(), "{read}");
    wait_until("the HTML is in no file", || async {
        (!is_in_data_folder(&server, "My secret wish")).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn reply_has_the_edited_subject_and_quotes_only_to_those_who_have_the_email() {
    let (email, server) = start_servers("").await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let caller = &supervisor.caller;
    let own = poster.post_sample("started", "first-mail").await;
    let claim = "From: Nils Okafor <n@a.example>\nReply-To: nils@example.com\n\nThe lamp is dim";
    let claimed = poster.expect_outcome("started", claim).await;
    assert_eq!(
        supervisor.wait_for_conversation("The lamp that I ordered arrived broken.").await.subject,
        "Lamp arrived broken"
    );
    let claimant = supervisor.wait_for_conversation("The lamp is dim").await.visitor;
    assert_eq!(claimant.expect("there is no visitor").name, "Nils Okafor");

    let copies = ["ivo.brandt@example.com", "added@example.com"];
    caller.call_json("SetEmailCopies", json!({ "conversationId": own, "addresses": copies })).await;
    for id in [own, claimed] {
        let edit = json!({ "conversationId": id, "subject": "Card 4242424242424242" });
        caller.call_json("UpdateConversation", edit).await;
        caller.call_json("CreateMessage", json!({ "conversationId": id, "text": "Sorry" })).await;
    }

    for (mailbox, is_quoted) in
        [("mara.quill", true), ("ivo.brandt", true), ("added", false), ("nils", false)]
    {
        let raw = email.wait_for_emails(mailbox, 1).await.remove(0);
        let parsed = MessageParser::default().parse(raw.as_bytes()).expect("this is no email");
        assert_eq!(parsed.subject(), Some("Re: Card XXXXXXXXXXXX4242"));
        for body in [parsed.body_text(0), parsed.body_html(0)] {
            assert_eq!(body.expect("a part is missing").contains("The lamp"), is_quoted, "{raw}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn reply_is_a_letter_in_the_customers_language_and_her_automatic_reply_is_kept_out() {
    let hours =
        "calendars: [{ name: office, zone: Asia/Shanghai, week: { mon: ['09:00-17:00'] } }]";
    let (email, server) = start_servers(hours).await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let question =
        compose_email("li@b.example", "1@x", "Content-Language: en-US\n", "我的订单还没有到");
    let id = poster.expect_outcome("started", &question).await;

    let reply = json!({ "conversationId": id, "text": "# 12 明天到" });
    supervisor.caller.call_json("CreateMessage", reply).await;

    let raw = email.wait_for_emails("li", 1).await.remove(0);
    let parsed = MessageParser::default().parse(raw.as_bytes()).expect("this is no email");
    let text = parsed.body_text(0).expect("the text is missing");
    assert!(text.starts_with("# 12 明天到"), "{text}");
    assert!(text.contains("编号") && text.contains("写道：") && !text.contains("UTC"), "{text}");

    let ours = parsed.message_id().expect("it has no Message-ID");
    let headers = format!("In-Reply-To: <{ours}>\nAuto-Submitted: auto-generated\n");
    let away = compose_email("li@b.example", "2@x", &headers, "Ik ben afwezig tot maandag.");
    poster.expect_outcome("robot", &away).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn forward_keeps_the_formatting_and_only_the_chosen_pictures() {
    let (email, server) = start_servers("").await;
    let supervisor = Supervisor::sign_in(&server).await;
    let pictures = ["lamp", "passport"].map(|name| {
        format!("--b\nContent-Type: image/gif; name={name}.gif\nContent-ID: <{name}>\n\nGIF89a\n")
    });
    let html =
        "<table><td>Lamp</table><img src=cid:lamp><img src=cid:passport><img src=https://spy.test>";
    let body = format!("--b\nContent-Type: text/html\n\n{html}\n{}--b--", pictures.concat());
    let source =
        compose_email("a@b.example", "1@x", "Content-Type: multipart/related; boundary=b\n", &body);
    let id = EmailPoster::new(&server).expect_outcome("started", &source).await;
    let lamp = supervisor.read_messages(&id).await.remove(0).attachments.remove(0).id;

    let forward = json!({
        "conversationId": id, "to": "maker@x.test", "subject": "Dim", "seqs": [2],
        "attachmentIds": [lamp],
    });
    supervisor.caller.call_json("ForwardConversation", forward).await;

    let raw = email.wait_for_emails("maker", 1).await.remove(0);
    let parsed = MessageParser::default().parse(raw.as_bytes()).expect("this is no email");
    let html = parsed.body_html(0).expect("the HTML is missing");
    let sources =
        Vec::from_iter(html.split("src=\"").skip(1).filter_map(|it| it.split('"').next()));
    assert!(html.contains("<td>Lamp</td>") && sources.len() == 1, "{html}");
    assert!(raw.contains(&sources[0].replace("cid:", "Content-ID: <")), "{raw}");
    assert!(!raw.contains("passport"), "{raw}");
}
