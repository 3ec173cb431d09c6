//! Tests what the link in a mail allows.

use crate::server::access::staff_accounts::call;
use crate::server::channels::email::outgoing::{
    DOCUMENT, ReadEmail, mark_as_verified, start_chat, start_server_with_document,
};
use crate::server::conversations::rules::answer_question;
use frontdesk_client::{Transport, upload_attachment};
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{
    Answer, Cursor, ErrorCode, GetHistory, Hello, IssueVisitorTokenRequest, ListConversations,
    ProvideContact, RefreshToken, ReopenConversation, RunMacro, SendMessage, StartConversation,
    Subscribe, Token,
};
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::mail_server::MailServer;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{TestConnection, new_message, new_uuid};
use serde_json::{Value, json};

const WEB_SOCKET: Transport = Transport::WebSocketJson;

async fn open_link(server: &TestServer, secret: &str) -> (u16, Value) {
    call(server, "", "OpenConversationLink", json!({ "secret": secret })).await
}

fn contact(id: &str, email: &str) -> ProvideContact {
    ProvideContact { conversation_id: id.into(), email: email.into(), ..Default::default() }
}

#[tokio::test(flavor = "multi_thread")]
async fn link_opens_only_its_conversation_and_ends_with_an_erasure() {
    let mail_server = MailServer::start().await;
    let options = ServerOptions::default().with_setting("courier.smtp_url", mail_server.smtp_url());
    let server = start_server_with_document(options, DOCUMENT).await;
    let mut agent = server.connect_online_agent(Transport::WebSocketProtobuf, 0).await;
    let (mut visitor, id) = start_chat(&server, &mut agent, "ada@customer.test", "en").await;
    mark_as_verified(&server, &id, "ada@customer.test").await;
    let other_id = visitor.start_conversation("a private matter").await.conversation_id;
    agent.send_message(&id, "It arrives tomorrow.").await;
    let received = ReadEmail::parse(&mail_server.wait_for_emails("ada", 1).await[0]);
    let secret = received.word_after("/portal/#");
    assert_eq!(open_link(&server, &secret[1..]).await.0, 404);
    let (_, opened) = open_link(&server, secret).await;
    let token = opened["token"]["token"].as_str().expect("the answer has no token");

    let cursor = |id: &str| Cursor { conversation_id: id.into(), ..Cursor::default() };
    let cursors = vec![cursor(&id), cursor(&other_id)];
    let (mut portal, welcome) = server.connect_and_resume(WEB_SOCKET, token, cursors).await;
    let resumed: Vec<_> =
        welcome.resumed_conversations.iter().map(|c| &c.conversation_id).collect();
    assert_eq!(resumed, [&id]);
    for request in [
        Request::ListConversations(ListConversations::default()),
        Request::Start(StartConversation { conversation_id: new_uuid(), ..Default::default() }),
        Request::ProvideContact(contact(&id, "eve@customer.test")),
        Request::Send(new_message(&other_id, "hello")),
        Request::Subscribe(Subscribe { cursor: Some(cursor(&other_id)) }),
        Request::GetHistory(GetHistory { conversation_id: other_id.clone(), ..Default::default() }),
    ] {
        let error = portal.request_reply(request).await.expect_err("the request succeeded");
        assert_eq!(error.code(), ErrorCode::PermissionDenied, "{error:?}");
    }
    expect_no_wider_token(&server, &mut portal, token, &opened["token"]["subject"]["id"]).await;
    let own_token = visitor.request_or_panic(RefreshToken::default()).await.token;
    portal.send_message(&id, "Thank you!").await;
    agent.wait_for_message("Thank you!").await;
    expect_files_of_one_conversation(&server, [token, &own_token], [&id, &other_id]).await;

    agent.resolve_conversation(&id).await;
    visitor.request_or_panic(ReopenConversation { conversation_id: id.clone() }).await;
    visitor.request_or_panic(contact(&id, "bob@customer.test")).await;
    assert_eq!(open_link(&server, secret).await.0, 404, "the address has changed");
    let transcript = format!("/v1/conversations/{id}/transcript");
    assert_eq!(server.http_client().get_with_token(token, &transcript).await.status, 401);
    let hello = Request::Hello(Hello { token: token.into(), ..Hello::default() });
    let answer = server.connect_without_hello(WEB_SOCKET).await.request_reply(hello).await;
    assert_eq!(answer.expect_err("the old link connects").code(), ErrorCode::Unauthenticated);
    assert_eq!(portal.wait_for_close().await, 4200);
    agent.wait_for_offer_and_accept(&id).await;
    mark_as_verified(&server, &id, "bob@customer.test").await;
    agent.send_message(&id, "It arrives today.").await;
    let received = ReadEmail::parse(&mail_server.wait_for_emails("bob", 1).await[0]);
    let secret = received.word_after("/portal/#");
    let (_, opened) = open_link(&server, secret).await;

    for (action, count) in [("open_link", 2), ("change_recipient", 1)] {
        let filter = json!({ "action": action, "actor": "visitor" });
        let log = server.supervisor().await.call_json("ListAuditEntries", filter).await;
        assert_eq!(log["entries"].as_array().map(Vec::len), Some(count), "{action}");
    }

    let claimant = opened["token"]["subject"]["id"].as_str().expect("the token has no subject");
    server.run_ctl(&["customer", "erase", claimant]);
    assert_eq!(open_link(&server, secret).await.0, 404);
}

const QUESTIONS: &str = "
email: { sender_address: support@shop.test, unread_after: 1s }
questions:
  - { name: email, kind: email, text: { en: 'Your address?' }, do: [{ ask: size }] }
  - { name: size, kind: text, text: { en: 'Your size?' } }
rules: [{ name: form, on: hand, do: [{ ask: email }] }]
";

#[tokio::test(flavor = "multi_thread")]
async fn link_answers_questions_but_changes_no_address() {
    let mail_server = MailServer::start().await;
    let options = ServerOptions::default().with_setting("courier.smtp_url", mail_server.smtp_url());
    let server = start_server_with_document(options, QUESTIONS).await;
    let mut agent = server.connect_online_agent(Transport::WebSocketProtobuf, 0).await;
    let (mut visitor, id) = start_chat(&server, &mut agent, "ada@customer.test", "en").await;
    mark_as_verified(&server, &id, "ada@customer.test").await;
    agent.send_message(&id, "It arrives tomorrow.").await;
    let received = ReadEmail::parse(&mail_server.wait_for_emails("ada", 1).await[0]);
    let (_, opened) = open_link(&server, received.word_after("/portal/#")).await;
    let token = opened["token"]["token"].as_str().expect("the answer has no token");
    let mut portal = server.connect_with_token(WEB_SOCKET, token).await;
    portal.subscribe_to_conversation(&id).await;
    let conversation_id = id.clone();
    let client_msg_id = new_uuid();
    agent
        .request_or_panic(RunMacro {
            conversation_id,
            client_msg_id,
            name: "form".into(),
            ..Default::default()
        })
        .await;

    let ask_seq = visitor.wait_for_message("Your address?").await.seq;
    let answer = Answer { ask_seq, value: "eve@customer.test".into(), ..Answer::default() };
    let send = SendMessage { answer: Some(Box::new(answer)), ..new_message(&id, "") };
    let error = portal.request_reply(Request::Send(send)).await.expect_err("the address changed");
    assert_eq!(error.code(), ErrorCode::PermissionDenied, "{error:?}");
    answer_question(&mut portal, "email", "Ada@customer.test", "").await;

    let ask_seq = visitor.wait_for_message("Your size?").await.seq;
    let answer = Answer { ask_seq, value: "42".into(), ..Answer::default() };
    let send = SendMessage { answer: Some(Box::new(answer)), ..new_message(&id, "") };
    portal.request_or_panic(send).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn corrected_address_reaches_the_other_part_of_a_split_chat() {
    let server = TestServer::start().await;
    let staff = &server.supervisor().await;
    let mut visitor = server.connect_visitor(WEB_SOCKET).await;
    let chat = visitor.start_conversation("Two things").await.conversation_id;
    let seq = visitor.wait_for_message("Two things").await.seq;
    visitor.request_or_panic(contact(&chat, "typo@customer.test")).await;
    let split = staff
        .call_json("SplitConversation", json!({ "conversationId": chat, "seqs": [seq] }))
        .await;
    let split = split["conversationId"].as_str().expect("the answer has no id");

    for (typed_in, other, address) in
        [(chat.as_str(), split, "ad@customer.test"), (split, chat.as_str(), "ada@customer.test")]
    {
        visitor.request_or_panic(contact(typed_in, address)).await;

        wait_until(format!("the other part has {address}"), || async move {
            let readers =
                staff.call_json("GetReplyReaders", json!({ "conversationId": other })).await;
            (readers["addresses"][0]["address"] == address).then_some(())
        })
        .await;
    }
}

async fn expect_no_wider_token(
    server: &TestServer,
    portal: &mut TestConnection,
    token: &str,
    visitor_id: &Value,
) {
    let extended = portal.request_reply(Request::RefreshToken(RefreshToken::default())).await;
    assert_eq!(extended.expect_err("the token was extended").code(), ErrorCode::Unauthenticated);
    let renewal = IssueVisitorTokenRequest {
        site_key: server.ready_message().site_key.clone(),
        previous_token: token.into(),
        ..Default::default()
    };
    let renewed = server.http_client().post_json("/v1/auth:issueVisitorToken", &renewal).await;
    let renewed: Token = renewed.expect_ok().parse_json_body();
    assert_ne!(*visitor_id, renewed.subject.expect("the token has no subject").id);
}

async fn expect_files_of_one_conversation(
    server: &TestServer,
    [link_token, own_token]: [&str; 2],
    [linked_id, other_id]: [&str; 2],
) {
    let gateway = server.gateway_address();
    let http = server.http_client();
    for (id, is_linked) in [(linked_id, true), (other_id, false)] {
        let upload = upload_attachment(&gateway, link_token, id, "a.txt", b"by link").await;
        assert_eq!(upload.is_ok(), is_linked, "{upload:?}");
        let file = upload_attachment(&gateway, own_token, id, "b.txt", b"by widget").await;
        let file_path = format!("/v1/attachments/{}", file.expect("cannot upload").id);
        for path in [file_path, format!("/v1/conversations/{id}/transcript")] {
            let status = http.get_with_token(link_token, &path).await.status;
            assert_eq!(status.is_success(), is_linked, "{path}: {status}");
        }
    }
}
