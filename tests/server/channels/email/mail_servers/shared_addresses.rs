//! Tests that two people who name one address in the same way share no block, budget or export.

use super::impostors::{EVE, FORM, start_server_with_relay};
use crate::server::access::customer_sign_in::{connect_visitor, create_secret, jwt_with_email};
use crate::server::access::staff_accounts::call;
use crate::server::channels::email::bracketed_value;
use crate::server::channels::email::filtered::restore_newest_email;
use crate::server::channels::email::outgoing::ReadEmail;
use crate::server::channels::email::over_http::EmailPoster;
use crate::server::channels::email::sample_emails::start_shop;
use crate::server::channels::email::start_servers;
use crate::server::channels::email::{ADA, SUPPORT, Supervisor, compose_email};
use frontdesk_client::Transport;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{ConversationPhase, ReopenConversation};
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::mail_server::MailServer;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{TestConnection, new_uuid};
use serde_json::{Value, json};

const UNLISTED_FORM: &str = "form@other.test";

fn email_naming_ada(from: &str, text: &str) -> String {
    compose_email(from, &format!("{}@x", new_uuid()), &format!("Reply-To: {ADA}\n"), text)
}

impl Supervisor<'_> {
    /// Returns the block's reach.
    async fn block_in(&self, id: &str, mut options: Value) -> Value {
        options["conversationId"] = id.into();
        options["reason"] = "rude".into();
        options["duration"] = "86400s".into();
        self.caller.call_json("BlockVisitor", options).await["reach"].take()
    }

    async fn reply_in(&self, id: &str) {
        self.caller
            .call_json("CreateMessage", json!({ "conversationId": id, "text": "Yes?" }))
            .await;
    }

    async fn read_state(&self, id: &str) -> Value {
        let request = json!({ "conversationId": id });
        self.caller.call_json("GetConversation", request).await["conversation"].take()
    }
}

async fn open_portal(server: &TestServer, email: &str) -> TestConnection {
    let email = ReadEmail::parse(email);
    let link = json!({ "secret": email.word_after("/portal/#") });
    let (_, opened) = call(server, "", "OpenConversationLink", link).await;
    let token = opened["token"]["token"].as_str().expect("the answer has no token");
    server.connect_with_token(Transport::Grpc, token).await
}

#[tokio::test(flavor = "multi_thread")]
async fn users_of_one_form_share_no_block_and_no_budget() {
    let server = start_server_with_relay().await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;

    for form in [FORM, UNLISTED_FORM] {
        let own = poster.expect_outcome("started", &email_naming_ada(form, "Mine")).await;
        poster.expect_outcome("started", &email_naming_ada(form, "Abuse")).await;
        let abuse = poster.expect_outcome("started", &email_naming_ada(form, "Abuse")).await;
        poster.expect_outcome("429", &email_naming_ada(form, "Abuse")).await;
        let forged_form = compose_email(form, "1@x", "", "Forged");
        let forged_form = poster.expect_outcome("started", &forged_form).await;

        assert_eq!(supervisor.block_in(&abuse, json!({})).await, "BLOCK_REACH_CONVERSATION");
        supervisor.block_in(&forged_form, json!({ "filterNewEmails": true })).await;

        poster.expect_outcome("started", &email_naming_ada(form, "Mine again")).await;
        let own = supervisor.read_state(&own).await;
        let abuse = supervisor.read_state(&abuse).await;
        assert_eq!(own["phase"], ConversationPhase::Inbox.as_str_name());
        assert_eq!(own["visitor"]["id"] == abuse["visitor"]["id"], form == FORM);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn claimant_continues_a_thread_and_counts_as_a_robot_after_three_starts() {
    let server = TestServer::start().await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;

    for number in 0..4 {
        let headers = format!("Reply-To: {ADA}\nIn-Reply-To: <{number}@x>\n");
        let email = |domain| compose_email(EVE, &format!("{number}@{domain}"), &headers, "Hi");
        let id = poster.expect_outcome("started", &email("x")).await;
        assert_eq!(poster.expect_outcome("continued", &email("y")).await, id);

        let origin = supervisor.read_messages(&id).await.remove(0).origin;
        assert_eq!(origin.expect("it came by email").may_be_robot, number == 3);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn block_of_an_unchecked_sender_spares_the_owners_threads_and_links() {
    let (mail_server, server) = start_servers("").await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    // Any other recipient than this shop's address would count as a person in Cc.
    let own = compose_email(ADA, "1@x", "", "Mine").replace(SUPPORT, "support@example.com");
    let own = poster.expect_outcome("started", &own).await;
    let forged = poster.expect_outcome("started", &compose_email(ADA, "2@x", "", "Abuse")).await;
    supervisor.reply_in(&own).await;
    let ours = mail_server.wait_for_emails("ada", 1).await.remove(0);

    for (is_dry_run, outcome) in [(true, "continued"), (false, "422")] {
        let reach = supervisor.block_in(&forged, json!({ "dryRun": is_dry_run })).await;
        assert_eq!(reach, "BLOCK_REACH_CONVERSATION");
        let more = compose_email(ADA, &format!("{outcome}@x"), "In-Reply-To: <2@x>\n", "More");
        poster.expect_outcome(outcome, &more).await;
    }
    poster.expect_outcome("started", &compose_email(ADA, "3@x", "", "Arrives")).await;

    supervisor.block_in(&forged, json!({ "filterNewEmails": true })).await;
    poster.expect_outcome("422", &compose_email(ADA, "4@x", "", "Filtered")).await;
    let restored = restore_newest_email(&supervisor.caller).await;
    assert_eq!(supervisor.read_lines(&restored).await, ["Filtered"]);
    let signed = format!("In-Reply-To: <{}>\n", bracketed_value(&ours, "Message-ID"));
    poster.expect_outcome("continued", &compose_email(ADA, "5@x", &signed, "When?")).await;
    assert_eq!(supervisor.read_lines(&own).await, ["Mine", "Yes?", "When?"]);

    let mut portal = open_portal(&server, &ours).await;
    let reopen = ReopenConversation { conversation_id: own.clone() };
    supervisor.connect().await.resolve_conversation(&own).await;
    portal.request_or_panic(reopen.clone()).await;
    supervisor.block_in(&own, json!({})).await;
    let rejection = portal.request_reply(Request::Reopen(reopen)).await;
    assert_eq!(rejection.expect_err("the request succeeded").reason, "visitor_blocked");
}

#[tokio::test(flavor = "multi_thread")]
async fn block_of_a_person_in_cc_spares_the_customer() {
    let server = start_server_with_relay().await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let copied = format!("Authentication-Results: mx; dmarc=pass\nCc: {EVE}\n");
    let id = poster.expect_outcome("started", &compose_email(ADA, "1@x", &copied, "Mine")).await;
    let to_all = format!("Authentication-Results: mx; dmarc=pass\nCc: {ADA}\nIn-Reply-To: <1@x>\n");
    poster.expect_outcome("continued", &compose_email(EVE, "2@x", &to_all, "Abuse")).await;

    supervisor.block_in(&id, json!({ "filterNewEmails": true })).await;

    for (from, outcome) in [(EVE, "422"), (ADA, "started")] {
        poster.expect_outcome(outcome, &compose_email(from, "3@x", "", "Again")).await;
    }
    let reply = format!("{copied}In-Reply-To: <1@x>\n");
    poster.expect_outcome("started", &compose_email(ADA, "4@x", &reply, "Any news?")).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn guessed_message_id_suppresses_no_email() {
    let server = TestServer::start().await;
    let poster = EmailPoster::new(&server);

    for (text, outcome) in [("Forged", "started"), ("Mine", "started"), ("Mine", "duplicate")] {
        poster.expect_outcome(outcome, &compose_email(ADA, "1@x", "", text)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn person_who_has_left_cc_cannot_write_in() {
    let server = TestServer::start().await;
    let poster = EmailPoster::new(&server);
    let caller = server.supervisor().await;

    for remover in ["customer", "staff"] {
        let first = compose_email(ADA, &format!("{remover}@x"), &format!("Cc: {EVE}\n"), "Mine");
        let id = poster.expect_outcome("started", &first).await;
        let headers = format!("Cc: {ADA}\nIn-Reply-To: <{remover}@x>\n");
        let reply_of = |from| compose_email(from, &format!("{}@x", new_uuid()), &headers, "More");
        poster.expect_outcome("continued", &reply_of(EVE)).await;

        if remover == "customer" {
            poster.expect_outcome("continued", &reply_of(ADA)).await;
        } else {
            for addresses in [vec![EVE], vec![]] {
                let copies = json!({ "conversationId": id, "addresses": addresses });
                caller.call_json("SetEmailCopies", copies).await;
            }
        }

        poster.expect_outcome("started", &reply_of(EVE)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn forged_copy_needs_our_signed_id_to_enter_a_verified_conversation() {
    let mail_server = MailServer::start().await;
    let options = ServerOptions::default()
        .with_setting("courier.smtp_url", mail_server.smtp_url())
        .with_setting("courier.trust_authentication_results", true);
    let server = start_shop(options, "").await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let bob = "bob@customer.test";
    let passed = "Authentication-Results: mx; dmarc=pass\n";
    let first = compose_email(ADA, "1@x", &format!("{passed}Cc: {bob}\n"), "Mine");
    let id = poster.expect_outcome("started", &first).await;
    let from_bob = |verdict: &str, cited: &str, text: &str| {
        let headers = format!("{verdict}Cc: {ADA}\nIn-Reply-To: <{cited}>\n");
        compose_email(bob, &format!("{}@x", new_uuid()), &headers, text)
    };

    poster.expect_outcome("started", &from_bob("", "1@x", "Send it to my new address")).await;

    assert_eq!(poster.expect_outcome("continued", &from_bob(passed, "1@x", "Me too")).await, id);
    let copies = json!({ "conversationId": id, "addresses": [bob] });
    supervisor.caller.call_json("SetEmailCopies", copies).await;
    supervisor.reply_in(&id).await;
    let copy = mail_server.wait_for_emails("bob", 1).await.remove(0);
    let answer = from_bob("", bracketed_value(&copy, "Message-ID"), "Thanks");
    assert_eq!(poster.expect_outcome("continued", &answer).await, id);
}

#[tokio::test(flavor = "multi_thread")]
async fn replies_around_a_claim_are_exported_only_for_its_address() {
    let (mail_server, server) = start_servers("").await;
    let supervisor = Supervisor::sign_in(&server).await;
    let export =
        |request: &Value| server.run_ctl(&["call", "ExportCustomer", &request.to_string()]);
    let claim = email_naming_ada(EVE, "I am Ada");
    let by_email = EmailPoster::new(&server).expect_outcome("started", &claim).await;
    let customer = json!({ "email": "bob@customer.test" });
    let form =
        json!({ "kind": "FIRST_MESSAGE_KIND_FORM", "customer": customer, "text": "I am Bob" });
    let form = supervisor.caller.call_json("CreateConversation", form).await;
    let by_form = form["conversationId"].as_str().expect("the answer has no id");

    for (id, mailbox) in [(by_email.as_str(), "ada"), (by_form, "bob")] {
        let record = supervisor.read_state(id).await["visitor"]["id"].take();
        let of_claimant = json!({ "customerId": record, "includeNotes": true });
        assert!(export(&of_claimant).contains("I am "));
        supervisor.reply_in(id).await;
        assert!(!export(&of_claimant).contains("Yes?"));

        let ours = mail_server.wait_for_emails(mailbox, 1).await.remove(0);
        let signed = format!("In-Reply-To: <{}>\n", bracketed_value(&ours, "Message-ID"));
        let reply = compose_email(&format!("{mailbox}@customer.test"), "2@x", &signed, "My IBAN");
        EmailPoster::new(&server).expect_outcome("started", &reply).await;

        let exported = export(&of_claimant);
        assert!(!exported.contains("My IBAN") && exported.contains("claimed_conversation"));
        let owner = format!("email={mailbox}@customer.test");
        let of_owner = json!({ "customerId": owner, "includeCustomerIds": [record] });
        let exported = export(&of_owner);
        assert!(exported.contains("My IBAN") && exported.contains("Yes?"));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn blocked_sender_cannot_hide_behind_reply_to_unless_it_is_the_sites_form() {
    let options =
        ServerOptions::default().with_setting("courier.trust_authentication_results", true);
    let server = start_shop(options, "").await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;

    for (from, outcome) in [(EVE, "422"), ("form@example.com", "started")] {
        let abuse = compose_email(from, "1@x", "Authentication-Results: mx; dmarc=pass\n", "Abuse");
        let id = poster.expect_outcome("started", &abuse).await;
        assert_eq!(supervisor.block_in(&id, json!({})).await, "BLOCK_REACH_VISITOR");
        poster.expect_outcome(outcome, &email_naming_ada(from, "Hi")).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn block_after_a_correction_spares_the_first_address() {
    let (_mail_server, server) = start_servers("").await;
    let supervisor = Supervisor::sign_in(&server).await;
    let first =
        json!({ "kind": "FIRST_MESSAGE_KIND_FORM", "customer": { "email": ADA }, "text": "Hi" });
    let created = supervisor.caller.call_json("CreateConversation", first).await;
    let id = created["conversationId"].as_str().expect("the answer has no id");
    let correction = json!({
        "customerId": created["visitor"]["id"],
        "conversationId": id,
        "removeAddresses": [{ "address": ADA }],
        "addAddresses": [{ "address": EVE }],
    });
    supervisor.caller.call_json("UpdateCustomer", correction).await;

    supervisor.block_in(id, json!({ "filterNewEmails": true })).await;

    EmailPoster::new(&server)
        .expect_outcome("started", &email_naming_ada(UNLISTED_FORM, "Mine"))
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn erasure_of_an_address_drops_the_waiting_email_that_claims_it() {
    let server = start_server_with_relay().await;
    let poster = EmailPoster::new(&server);
    let emails = ["started", "started", "429"]
        .map(|outcome| (outcome, email_naming_ada(UNLISTED_FORM, "Hi")));
    for (outcome, email) in &emails {
        poster.expect_outcome(outcome, email).await;
    }

    server.run_ctl(&["customer", "erase", &format!("email={ADA}")]);

    assert!(Supervisor::sign_in(&server).await.list_kept_out().await.is_empty());
    poster.expect_outcome("duplicate", &emails[2].1).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn customer_gets_no_foreign_original_and_no_unsent_upload() {
    let (mail_server, server) = start_servers("").await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let id = poster
        .expect_outcome("started", &compose_email(ADA, "1@x", &format!("Cc: {EVE}\n"), "Mine"))
        .await;
    let to_all = format!("Cc: {ADA}\nIn-Reply-To: <1@x>\n");
    poster.expect_outcome("continued", &compose_email(EVE, "2@x", &to_all, "Me too")).await;
    let origin = supervisor.read_messages(&id).await.remove(1).origin.expect("it came by email");
    supervisor.caller.upload_file(&id, "mistake.txt", b"42").await.expect_ok();
    supervisor.reply_in(&id).await;

    let ours = ReadEmail::parse(&mail_server.wait_for_emails("ada", 1).await[0]);
    let link = json!({ "secret": ours.word_after("/portal/#") });
    let opened = server.stranger().call_json("OpenConversationLink", link).await;
    let portal = server.caller(opened["token"]["token"].as_str().expect("no token"));
    let request = json!({ "customerId": format!("email={ADA}"), "includeNotes": true });
    let export = server.run_ctl(&["call", "ExportCustomer", &request.to_string()]);

    let original = origin.email.expect("it came by email").original_id;
    assert_eq!(portal.download_file(&original).await.status, 404);
    assert_eq!(["original.eml", "mistake.txt"].map(|name| export.matches(name).count()), [1, 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn each_owner_of_a_reassigned_address_keeps_their_own_emails() {
    let (mail_server, server) = start_servers("").await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let secret = create_secret(&server, &[]);
    let chat_as = async |account: &str, address: &str| {
        let jwt = jwt_with_email(&secret, account, address);
        connect_visitor(&server, &jwt, "").await.0.start_conversation("Hi").await;
        let customer = json!({ "customerId": format!("external_id={account}") });
        supervisor.caller.call_json("GetCustomer", customer).await;
    };
    chat_as("ben", ADA).await;
    let his = poster.expect_outcome("started", &compose_email(ADA, "1@x", "", "His")).await;
    supervisor.reply_in(&his).await;
    let ours = mail_server.wait_for_emails("ada", 1).await.remove(0);

    chat_as("ben", "ben@customer.test").await;
    let link = json!({ "secret": ReadEmail::parse(&ours).word_after("/portal/#") });
    wait_until("the end of his link", || async {
        (call(&server, "", "OpenConversationLink", link.clone()).await.0 != 200).then_some(())
    })
    .await;
    let signed = format!("In-Reply-To: <{}>\n", bracketed_value(&ours, "Message-ID"));
    let hers = poster.expect_outcome("started", &compose_email(ADA, "2@x", &signed, "Hers")).await;
    chat_as("ada", ADA).await;

    for (id, account) in [(&his, "ben"), (&hers, "ada")] {
        let customer = json!({ "customerId": supervisor.read_state(id).await["visitor"]["id"] });
        let record = supervisor.caller.call_json("GetCustomer", customer).await;
        assert_eq!(record["externalId"], account);
        assert_eq!(record.to_string().contains(ADA), account == "ada");
    }

    let erasure = json!({ "customerId": "external_id=ben" });
    let erased = supervisor.caller.call_json("EraseCustomer", erasure).await;
    assert_eq!(erased["conversationCount"], 3);
    assert_eq!(supervisor.read_lines(&hers).await, ["Hers"]);
}
