//! Tests that naming a customer's address gives no access to her data, and costs her nothing.

use crate::server::access::staff_accounts::call;
use crate::server::channels::email::outgoing::{ReadEmail, start_server_with_document};
use crate::server::channels::email::over_http::EmailPoster;
use crate::server::channels::email::{ADA, Supervisor, compose_email, start_servers};
use crate::server::is_in_data_folder;
use frontdesk_client::Transport;
use frontdesk_proto::v1::{ConversationPhase, SenderCheck, StartConversation};
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{new_message, new_uuid};
use serde_json::json;

pub(super) const EVE: &str = "eve@evil.test";
pub(super) const FORM: &str = "form@shop.test";

pub(super) async fn start_server_with_relay() -> TestServer {
    let options = ServerOptions::default()
        .with_setting("courier.trust_authentication_results", true)
        .with_setting("gateway.limits.person_email_starts_per_day", 2);
    start_server_with_document(options, &format!("email: {{ trusted_relays: [{FORM}] }}")).await
}

#[tokio::test(flavor = "multi_thread")]
async fn only_from_and_a_trusted_relay_lead_into_a_record() {
    use SenderCheck::{Claimed, Failed, Relayed, Unverified};
    let server = start_server_with_relay().await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let reply_to = format!("Reply-To: {ADA}\n");
    let verdict = |verdict| format!("Authentication-Results: mx; dmarc={verdict}\n{reply_to}");

    // Eve knows the Message-ID, and uses it first.
    poster.expect_outcome("started", &compose_email(EVE, "1@x", &reply_to, "Early")).await;
    let own = poster.expect_outcome("started", &compose_email(ADA, "1@x", "", "Mine")).await;

    for (from, headers, check) in [
        (EVE, verdict("pass"), Claimed),
        (EVE, format!("Sender: {ADA}\nResent-From: {ADA}\nCc: {ADA}\n"), Unverified),
        (&*format!("{ADA}>, <{EVE}"), verdict("pass"), Claimed),
        (&*format!("{FORM}>, <{EVE}"), reply_to.clone(), Claimed),
        (FORM, verdict("fail"), Failed),
        (FORM, verdict("pass"), Relayed),
    ] {
        let headers = format!("{headers}In-Reply-To: <1@x>\n");
        let text = if check == Relayed { "By form" } else { "Intruder" };
        let email = compose_email(from, &format!("{}@x", new_uuid()), &headers, text);
        let (_, id) = poster.post_email(email.as_bytes()).await;
        let origin = supervisor.read_messages(&id).await.pop().and_then(|last| last.origin);
        assert_eq!(origin.expect("it came by email").sender_check(), check, "{email}");
    }
    let automatic = format!("{reply_to}Auto-Submitted: auto-replied\n");
    poster.expect_outcome("robot", &compose_email(EVE, "2@x", &automatic, "Intruder")).await;

    assert_eq!(supervisor.read_lines(&own).await, ["Mine"]);
    let filtered = supervisor.caller.call_json("ListKeptOutEmails", json!({})).await;
    assert!(!filtered.to_string().contains("VERIFICATION_SENDER"), "{filtered}");
    let customer = json!({ "customerId": format!("email={ADA}") });
    let export = server.run_ctl(&["call", "ExportCustomer", &customer.to_string()]);
    assert_eq!(
        ["By form", "Early", "Intruder"].map(|text| export.contains(text)),
        [true, false, false]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn block_and_budget_of_weak_evidence_spare_the_owner() {
    let server = start_server_with_relay().await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let reply_to = &*format!("Reply-To: {ADA}\n");
    let passed = "Authentication-Results: mx; dmarc=pass\n";
    let own = poster.expect_outcome("started", &compose_email(ADA, "1@x", passed, "Mine")).await;

    for (from, headers) in [(EVE, reply_to), (FORM, reply_to), (ADA, "")] {
        let headers = format!("{headers}In-Reply-To: <1@x>\n");
        let abuse = || compose_email(from, &format!("{}@x", new_uuid()), &headers, "Abuse");
        let guessed_id = format!("next.{from}");
        poster
            .expect_outcome("started", &compose_email(from, &guessed_id, &headers, "Abuse"))
            .await;
        let id = poster.expect_outcome("started", &abuse()).await;
        poster.expect_outcome("429", &abuse()).await;

        let block = json!({ "conversationId": id, "reason": "rude", "duration": "86400s", "filterNewEmails": true });
        supervisor.caller.call_json("BlockVisitor", block).await;
        poster.expect_outcome("422", &abuse()).await;
    }

    assert_eq!(supervisor.wait_for_conversation("Mine").await.phase(), ConversationPhase::Inbox);
    poster
        .expect_outcome("started", &compose_email(ADA, &format!("next.{ADA}"), passed, "Again"))
        .await;
    assert_eq!(supervisor.read_messages(&own).await.len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn first_email_of_the_staff_belongs_to_the_address_and_not_to_its_claimant() {
    let (mail_server, server) = start_servers("").await;
    let caller = server.supervisor().await;
    let mut eve = server.connect_visitor(Transport::WebSocketJson).await;
    let start = StartConversation {
        conversation_id: new_uuid(),
        attributes: [("email".to_owned(), ADA.to_owned())].into(),
        first_message: Some(new_message("", "I am Ada")),
        ..StartConversation::default()
    };
    let claimant = eve.request_or_panic(start).await.visitor.expect("there is no visitor").id;

    let mut readers = Vec::new();
    for customer in [
        json!({ "customerId": claimant }),
        json!({ "customerId": claimant, "email": ADA }),
        json!({ "externalId": "eve", "email": ADA }),
        json!({ "email": ADA }),
    ] {
        let first =
            json!({ "kind": "FIRST_MESSAGE_KIND_EMAIL", "customer": customer, "text": "Code" });
        readers.push(caller.call_json("CreateConversation", first).await["visitor"]["id"].clone());
    }

    assert!(readers.iter().all(|id| *id == readers[3] && *id != *claimant), "{readers:?}");
    mail_server.wait_for_emails("ada", readers.len()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn password_link_that_comes_back_is_ended_and_not_stored() {
    let (mail_server, server) = start_servers("").await;
    let poster = EmailPoster::new(&server);
    let caller = server.supervisor().await;
    let account = server.agent_account(0).email;
    let ways = [
        ("mailer-daemon@customer.test", "", "robot"),
        (ADA, "Content-Type: message/rfc822\n", "started"),
        (EVE, "", "started"),
    ];

    for (index, (from, headers, outcome)) in ways.into_iter().enumerate() {
        let request = json!({ "account": account, "purpose": "PASSWORD_LINK_PURPOSE_RESET" });
        let link =
            json!({ "token": caller.call_json("CreatePasswordLink", request).await["token"] });
        caller.call_json("EmailPasswordLink", link.clone()).await;
        let ours = mail_server.wait_for_emails("agent", index + 1).await.concat().replace('\r', "");

        poster.expect_outcome(outcome, &compose_email(from, "back@x", headers, &ours)).await;

        assert_eq!(call(&server, "", "ReadPasswordLink", link.clone()).await.0, 404, "{from}");
        let token = link["token"].as_str().expect("the answer has no token");
        for start in (8..token.len()).step_by(12) {
            assert!(!is_in_data_folder(&server, &token[start..start + 12]), "{from}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn link_to_a_conversation_outlasts_a_reply_but_not_a_bounce() {
    let (mail_server, server) = start_servers("").await;
    let poster = EmailPoster::new(&server);
    let id = poster.expect_outcome("started", &compose_email(ADA, "1@x", "", "When?")).await;
    let answer = json!({ "conversationId": id, "text": "Monday" });
    server.supervisor().await.call_json("CreateMessage", answer).await;
    let ours = mail_server.wait_for_emails("ada", 1).await.remove(0).replace('\r', "");
    let secret = ReadEmail::parse(&ours).word_after("/portal/#").to_owned();

    for (from, outcome, status) in
        [(ADA, "continued", 200), ("mailer-daemon@x.test", "bounce", 404)]
    {
        poster
            .expect_outcome(outcome, &compose_email(from, "2@x", "In-Reply-To: <1@x>\n", &ours))
            .await;

        let opened = call(&server, "", "OpenConversationLink", json!({ "secret": secret })).await;
        assert_eq!(opened.0, status);
        assert!(!is_in_data_folder(&server, &secret[20..40]));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn block_spares_the_owner_after_the_typed_address_is_removed() {
    let server = start_server_with_relay().await;
    let poster = EmailPoster::new(&server);
    let caller = server.supervisor().await;
    let typed = compose_email(FORM, "1@x", &format!("Reply-To: {ADA}\n"), "Abuse");
    let id = poster.expect_outcome("started", &typed).await;

    let customer = format!("email={ADA}");
    let removal = json!({ "customerId": customer, "removeAddresses": [{ "address": ADA }] });
    caller.call_json("UpdateCustomer", removal).await;
    let block = json!({ "conversationId": id, "reason": "rude", "duration": "86400s", "filterNewEmails": true });
    caller.call_json("BlockVisitor", block).await;

    poster.expect_outcome("started", &compose_email(ADA, "2@x", "", "Mine")).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn record_of_an_unlisted_form_gives_no_other_identity_and_no_code() {
    let (_mail_server, server) = start_servers("").await;
    let typed = compose_email(FORM, "1@x", &format!("Reply-To: {ADA}\n"), "Mine");
    let id = EmailPoster::new(&server).expect_outcome("started", &typed).await;
    let conversation = json!({ "conversationId": id });
    let found = server.supervisor().await.call_json("GetConversation", conversation.clone()).await;
    let token = server.sign_in(&server.supervisor_account()).await.token;

    assert_eq!(call(&server, &token, "CreateCustomerLink", conversation).await.0, 409);
    for (mut edit, status) in [
        (json!({ "externalId": "eve" }), 403),
        (json!({ "addAddresses": [{ "address": EVE, "verified": true }] }), 403),
        (json!({ "addAddresses": [{ "address": ADA, "verified": true }] }), 200),
    ] {
        edit["customerId"] = found["conversation"]["visitor"]["id"].clone();
        assert_eq!(call(&server, &token, "UpdateCustomer", edit.clone()).await.0, status, "{edit}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn conversation_with_copies_gets_no_call() {
    let server = start_server_with_relay().await;
    let own = compose_email(ADA, "1@x", "Authentication-Results: mx; dmarc=pass\n", "Mine");
    let id = EmailPoster::new(&server).expect_outcome("started", &own).await;
    let token = server.sign_in(&server.supervisor_account()).await.token;

    for (addresses, status) in [(json!([EVE]), 409), (json!([]), 200)] {
        let copies = json!({ "conversationId": id, "addresses": addresses });
        assert_eq!(call(&server, &token, "SetEmailCopies", copies).await.0, 200);
        let offer = json!({ "conversationId": id, "text": "https://desk.example/call/" });
        assert_eq!(call(&server, &token, "OfferCall", offer).await.0, status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn conversation_with_copies_gets_no_code() {
    let server = start_server_with_relay().await;
    let own = compose_email(ADA, "1@x", "Authentication-Results: mx; dmarc=pass\n", "Mine");
    let id = EmailPoster::new(&server).expect_outcome("started", &own).await;
    let token = server.sign_in(&server.supervisor_account()).await.token;

    for (addresses, status) in [(json!([EVE]), 409), (json!([]), 200)] {
        let copies = json!({ "conversationId": id, "addresses": addresses });
        assert_eq!(call(&server, &token, "SetEmailCopies", copies).await.0, 200);
        let request = json!({ "conversationId": id });
        assert_eq!(call(&server, &token, "CreateCustomerLink", request).await.0, status);
    }
}

pub(super) async fn sign_in_agent_limited_to_sales(server: &TestServer) -> String {
    let caller = server.supervisor().await;
    let agent =
        json!({ "email": server.agent_account(0).email, "name": "Alex", "queues": ["sales"] });
    let limit = json!({ "limit_agents_to_own_queues": true, "queues": [{ "name": "sales" }], "agents": [agent] });
    caller.call_json("ApplyConfiguration", json!({ "document": limit.to_string() })).await;
    server.sign_in(&server.agent_account(0)).await.token
}

#[tokio::test(flavor = "multi_thread")]
async fn forged_email_shows_a_limited_agent_no_hidden_name() {
    let server = &start_server_with_relay().await;
    let caller = server.supervisor().await;
    let token = &sign_in_agent_limited_to_sales(server).await;
    let customer = json!({
        "customerId": "external_id=4711",
        "allowMissing": true,
        "name": "Hidden Name",
        "addAddresses": [{ "address": ADA, "verified": true }],
    });
    caller.call_json("UpdateCustomer", customer).await;

    let poster = EmailPoster::new(server);
    let id = &poster.expect_outcome("started", &compose_email(ADA, "1@x", "", "Forged")).await;
    caller.call_json("UpdateConversation", json!({ "conversationId": id, "queue": "sales" })).await;

    for (method, request) in &[
        ("GetConversation", json!({ "conversationId": id })),
        ("ListConversations", json!({})),
        ("SearchConversations", json!({ "text": "Forged" })),
    ] {
        let answer = wait_until(method, move || async move {
            let (status, answer) = call(server, token, method, request.clone()).await;
            Some(answer.to_string()).filter(|text| status == 200 && text.contains(id.as_str()))
        })
        .await;
        assert!(!answer.contains("Hidden Name"), "{method}: {answer}");
    }

    let guess = json!({ "customerId": "external_id=4711" });
    assert_eq!(caller.call_json("ListConversations", guess.clone()).await["totalSize"], 1);
    let (status, answer) = call(server, token, "ListConversations", guess).await;
    assert!(status == 200 && !answer.to_string().contains(id.as_str()), "{answer}");
}

#[tokio::test(flavor = "multi_thread")]
async fn limited_agents_block_resolves_no_hidden_conversation() {
    let server = start_server_with_relay().await;
    let caller = server.supervisor().await;
    let token = sign_in_agent_limited_to_sales(&server).await;

    let poster = EmailPoster::new(&server);
    let passed = "Authentication-Results: mx; dmarc=pass\n";
    let own = poster.expect_outcome("started", &compose_email(ADA, "1@x", "", "Mine")).await;
    let id = poster.expect_outcome("started", &compose_email(ADA, "2@x", passed, "Rude")).await;
    let forged = poster.expect_outcome("started", &compose_email(ADA, "3@x", "", "Forged")).await;
    for id in [&id, &forged] {
        caller
            .call_json("UpdateConversation", json!({ "conversationId": id, "queue": "sales" }))
            .await;
        let pick = json!({ "conversationId": id });
        assert_eq!(call(&server, &token, "PickConversation", pick).await.0, 200);
    }

    for (filters, status) in [(true, 403), (false, 200)] {
        let mut block = json!({ "conversationId": forged, "reason": "rude", "duration": "86400s" });
        block["filterNewEmails"] = filters.into();
        assert_eq!(call(&server, &token, "BlockVisitor", block).await.0, status);
    }

    let block = json!({ "conversationId": id, "reason": "rude", "duration": "86400s" });
    assert_eq!(call(&server, &token, "BlockVisitor", block.clone()).await.0, 403);
    caller.call_json("ResolveConversation", json!({ "conversationId": own })).await;
    assert_eq!(call(&server, &token, "BlockVisitor", block).await.0, 200);
}
