//! Tests who the staff sees as the readers of a reply, and the audit entries for further readers.

use crate::server::email::outgoing::{ReadEmail, start_chat, start_server_with_document};
use crate::server::features::staff_accounts::call;
use frontdesk_client::Transport;
use frontdesk_proto::v1::{
    EmailTranscript, ListAuditEntriesRequest, RefreshToken, StartConversation,
};
use frontdesk_tests::mail_server::MailServer;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{TestConnection, new_uuid};
use serde_json::{Value, json};

const ADA: &str = "ada@customer.test";
const DOCUMENT: &str = "
origins: ['https://shop.test']
email: { sender_address: support@shop.test }
rules: [{ name: copy, on: resolved, when: { by: visitor }, do: [transcript] }]
";

async fn start_desk() -> (MailServer, TestServer, TestConnection) {
    let mail_server = MailServer::start().await;
    let options = ServerOptions::default().with_setting("courier.smtp_url", mail_server.smtp_url());
    let server = start_server_with_document(options, DOCUMENT).await;
    let agent = server.connect_online_agent(Transport::WebSocketProtobuf, 0).await;
    (mail_server, server, agent)
}

#[tokio::test(flavor = "multi_thread")]
async fn verification_link_works_only_with_the_claimants_token() {
    let (mail_server, server, mut agent) = start_desk().await;
    let staff = server.caller(&server.sign_in(&server.agent_account(0)).await.token);
    let mut visitor = server.connect_visitor(Transport::WebSocketJson).await;
    let start = StartConversation {
        conversation_id: new_uuid(),
        attributes: [("email".to_owned(), ADA.to_owned())].into(),
        page: "https://shop.test/tea".into(),
        ..StartConversation::default()
    };
    let id = visitor.request_or_panic(start).await.conversation_id;
    agent.wait_for_offer_and_accept(&id).await;
    let chat = json!({ "conversationId": id });

    let claim = json!({ "address": ADA, "channel": "email" });
    let expected = json!({ "inWidget": true, "addresses": [claim], "canVerifyByLink": true });
    assert_eq!(staff.call_json("GetReplyReaders", chat.clone()).await, expected);

    staff.call_json("SendVerificationEmail", chat.clone()).await;
    let received = ReadEmail::parse(&mail_server.wait_for_emails("ada", 1).await[0]);
    let secret = received.word_after("/portal/?verify#");
    let stranger = server.request_visitor_token().await.token;
    let claimant = visitor.request_or_panic(RefreshToken::default()).await.token;
    for (token, verification) in [(stranger, Value::Null), (claimant, json!("VERIFICATION_LINK"))] {
        let link = json!({ "secret": secret, "visitorToken": token });
        server.stranger().call_json("OpenConversationLink", link).await;

        let readers = staff.call_json("GetReplyReaders", chat.clone()).await;
        assert_eq!(readers["addresses"][0]["verification"], verification);
    }
    assert_eq!(call(&server, &staff.token, "SendVerificationEmail", chat).await.0, 409);
}

#[tokio::test(flavor = "multi_thread")]
async fn every_way_out_of_the_desk_is_audited_without_personal_data() {
    let (mail_server, server, mut agent) = start_desk().await;
    let staff = server.caller(&server.sign_in(&server.agent_account(0)).await.token);
    let (mut visitor, id) = start_chat(&server, &mut agent, ADA, "en").await;
    let visitor_token = visitor.request_or_panic(RefreshToken::default()).await.token;
    let transcript_to =
        |to: &str| EmailTranscript { conversation_id: id.clone(), email: to.into() };
    let path = format!("/v1/conversations/{id}/transcript");

    agent.request_or_panic(transcript_to("private@customer.test")).await;
    visitor.request_or_panic(transcript_to("friend@customer.test")).await;
    for token in [&staff.token, &staff.token, &visitor_token, &visitor_token] {
        server.http_client().get_with_token(token, &path).await.expect_ok();
    }
    let copies = json!({ "conversationId": id, "addresses": ["private@customer.test"] });
    assert_eq!(call(&server, &staff.token, "SetEmailCopies", copies).await.0, 409);
    let chat = json!({ "conversationId": id });
    let state = staff.call_json("GetConversation", chat).await["conversation"].take();
    visitor.resolve_conversation(&id).await;
    let received = ReadEmail::parse(&mail_server.wait_for_emails("ada", 1).await[0]);
    for _ in 0..2 {
        let link = json!({ "secret": received.word_after("/portal/#") });
        server.stranger().call_json("OpenConversationLink", link).await;
    }
    let correction = json!({
        "customerId": state["visitor"]["id"],
        "removeAddresses": [{ "address": ADA }],
        "addAddresses": [{ "address": "private@customer.test" }],
    });
    staff.call_json("UpdateCustomer", correction).await;

    let key = server.run_ctl(&["bots", "create", "Auditor", "--scope", "audit"]);
    let request = ListAuditEntriesRequest { subject: id.clone(), ..Default::default() };
    let entries = server.caller(key.trim()).call(request).await.entries;
    let mut actions = Vec::from_iter(entries.iter().map(|entry| {
        format!("{} {}", entry.actor.as_ref().expect("the entry has no actor").name, entry.action)
    }));
    actions.sort();
    let expected = [
        "Alex change_recipient",
        "Alex download_transcript",
        "Alex download_transcript",
        "Alex email_transcript",
        "Alex set_email_copies",
        "rule email_transcript",
        "visitor download_transcript",
        "visitor email_transcript",
        "visitor open_link",
    ];
    assert_eq!(actions, expected);
    assert!(!format!("{entries:?}").contains("customer.test"));
    assert!(
        entries.iter().all(|one| one.actor_role != "visitor" || one.network_address.is_empty())
    );
}
