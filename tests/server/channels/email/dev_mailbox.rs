//! Tests the page that shows the mails of `frontdesk dev` without an SMTP server.

use crate::server::channels::email::outgoing::{
    DOCUMENT, start_chat, start_server_with_document, wait_for_status,
};
use frontdesk_client::Transport;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::{Event, LinkKind};
use frontdesk_tests::server::ServerOptions;

#[tokio::test(flavor = "multi_thread")]
async fn mailbox_needs_its_key_takes_replies_and_forgets_erased_emails() {
    let server = start_server_with_document(ServerOptions::default(), DOCUMENT).await;
    let ready: serde_json::Value = serde_json::from_str(server.ready_json()).expect("invalid JSON");
    let url = ready["mailbox"].as_str().expect("the server has no mailbox");
    let (_, key) = url.split_once("?key=").expect("the link has no key");
    let mut agent = server.connect_online_agent(Transport::WebSocketProtobuf, 0).await;
    let (_visitor, id) = start_chat(&server, &mut agent, "ada@customer.test", "").await;
    agent.send_message(&id, "Tomorrow <script>alert(1)</script>").await;
    wait_for_status(&mut agent, "answers", "sent").await;

    let http = server.http_client();
    let read_page = async |key: &str| http.get(&format!("/mailbox/?key={key}")).await;
    let reply = async |key: &str| {
        let form = format!("key={key}&reply_to=1&text=Thank+you%21");
        let request = http.build_request(http::Method::POST, "/mailbox/");
        http.send_request(request, form.into()).await.status.as_u16()
    };
    for wrong_key in ["", "0123"] {
        let page = read_page(wrong_key).await;
        assert!(page.status.as_u16() == 403 && !page.body_text().contains("Tomorrow"));
        assert_eq!(reply(wrong_key).await, 403);
    }
    let page = read_page(key).await.expect_ok().body_text();
    assert!(page.contains("Tomorrow") && !page.contains("<script"), "{page}");
    assert_eq!(reply(key).await, 303);
    // The visitor has only claimed the address, and must not read what its owner replies.
    let is_reply = |event: &Event| match &event.body {
        Some(Body::Message(message)) => message.text == "Thank you!",
        Some(Body::Linked(link)) => link.kind() == LinkKind::ContinuedIn,
        _ => false,
    };
    let body = agent.wait_for_event("the reply", is_reply).await.event.and_then(|event| event.body);
    let Some(Body::Linked(link)) = body else { panic!("the claimant can read {body:?}") };
    agent.subscribe_to_conversation(&link.conversation_id).await;
    assert_ne!(agent.wait_for_message("Thank you!").await.conversation_id, id);

    let visitor = agent.subscribe_to_conversation(&id).await.visitor.expect("there is no visitor");
    server.run_ctl(&["customer", "erase", &visitor.id]);
    assert!(!read_page(key).await.expect_ok().body_text().contains("Tomorrow"));
}
