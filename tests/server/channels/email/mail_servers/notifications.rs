//! Tests the emails to agents who have not looked, and the replies to these emails.

use super::impostors::sign_in_agent_limited_to_sales;
use crate::server::channels::email::outgoing::{ReadEmail, start_server_with_document};
use crate::server::channels::email::over_http::EmailPoster;
use crate::server::channels::email::{ADA, Supervisor, compose_email};
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::mail_server::MailServer;
use frontdesk_tests::server::ServerOptions;
use serde_json::json;

const DOCUMENT: &str = "email: { sender_address: support@shop.test, notify_agents_after: 1s }";

#[tokio::test(flavor = "multi_thread")]
async fn follower_gets_emails_only_with_access_and_a_reply_reaches_nobody() {
    let mail_server = MailServer::start().await;
    let options = ServerOptions::default().with_setting("courier.smtp_url", mail_server.smtp_url());
    let server = start_server_with_document(options, DOCUMENT).await;
    let alex = server.caller(&sign_in_agent_limited_to_sales(&server).await);
    let sam = server.supervisor().await;
    let poster = EmailPoster::new(&server);
    let id = poster.expect_outcome("started", &compose_email(ADA, "1@x", "", "Lamp")).await;
    let follow_in =
        |queue: &str| json!({ "conversationId": id, "queue": queue, "following": true });
    let answer = |message_id| compose_email(ADA, message_id, "In-Reply-To: <1@x>\n", "Red lamp?");

    sam.call_json("UpdateConversation", follow_in("sales")).await;
    alex.call_json("UpdateConversation", follow_in("sales")).await;
    poster.expect_outcome("continued", &answer("2@x")).await;
    mail_server.wait_for_emails("supervisor", 1).await;
    let raw = mail_server.wait_for_emails("agent", 1).await.remove(0);
    let email = ReadEmail::parse(&raw);
    assert_eq!(email.word_after("#/inbox/all/"), id);
    assert!(!raw.contains("Red lamp"), "{raw}");

    let parent = format!("In-Reply-To: {}\n", email.header("Message-ID"));
    let reply = compose_email(&server.agent_account(0).email, "3@x", &parent, "She again!");
    poster.expect_outcome("robot", &reply).await;

    // Sam's third email shows that all emails about the previous message have left.
    sam.call_json("UpdateConversation", follow_in("general")).await;
    for (message_id, count) in [("4@x", 2), ("5@x", 3)] {
        poster.expect_outcome("continued", &answer(message_id)).await;
        mail_server.wait_for_emails("supervisor", count).await;
    }
    assert_eq!(mail_server.read_mailbox("agent").len(), 1);
    assert!(mail_server.read_mailbox("ada").is_empty());

    let other = poster.expect_outcome("started", &compose_email(ADA, "6@x", "", "Chair")).await;
    let pair = json!({ "conversationId": id, "otherConversationId": other });
    sam.call_json("MergeConversations", pair).await;
    sam.wait_for_list(json!({ "state": "LISTED_STATE_OPEN" }), 1).await;
    let in_other = compose_email(ADA, "7@x", "In-Reply-To: <6@x>\n", "Red chair?");
    poster.expect_outcome("continued", &in_other).await;
    let emails = mail_server.wait_for_emails("supervisor", 4).await;
    assert!(emails.iter().any(|raw| ReadEmail::parse(raw).word_after("#/inbox/all/") == other));
}

#[tokio::test(flavor = "multi_thread")]
async fn rejected_address_of_an_agent_shows_in_health() {
    let mail_server = MailServer::start().await;
    let options = ServerOptions::default().with_setting("courier.smtp_url", mail_server.smtp_url());
    let server = start_server_with_document(options, DOCUMENT).await;
    server.apply_document("agents: [{ email: unknown@shop.test, name: Una }]");
    let sam = Supervisor::sign_in(&server).await;
    let team = sam.caller.call_json("ListAgents", json!({})).await;
    let una =
        team["agents"].as_array().into_iter().flatten().find(|one| one["agent"]["name"] == "Una");
    let email = compose_email(ADA, "1@x", "", "Lamp");
    let id = EmailPoster::new(&server).expect_outcome("started", &email).await;

    let assign =
        json!({ "conversationId": id, "agentId": una.expect("Una is missing")["agent"]["id"] });
    sam.caller.call_json("AssignConversation", assign).await;

    let is_named =
        || async { (sam.list_broken_names().await == ["unknown@shop.test"]).then_some(()) };
    wait_until("Health names the address", is_named).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn administrators_hear_of_a_new_key_and_a_new_webhook() {
    let mail_server = MailServer::start().await;
    let options = ServerOptions::default()
        .with_setting("courier.smtp_url", mail_server.smtp_url())
        .with_setting("courier.security_notice_secs", 0);
    let server = options.start_server().await;

    server.run_ctl(&["bots", "create", "Thief"]);
    let about_key = mail_server.wait_for_emails("supervisor", 1).await.remove(0);
    server
        .apply_document("webhooks: [{ name: crm, url: 'https://a.test', only_from_rules: true }]");
    let emails = mail_server.wait_for_emails("supervisor", 2).await;

    assert!(ReadEmail::parse(&about_key).text.contains("create_api_key: Thief"), "{about_key}");
    assert!(
        emails.iter().any(|raw| ReadEmail::parse(raw).text.contains("change webhooks")),
        "{emails:?}"
    );
    assert!(mail_server.read_mailbox("agent").is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn administrators_hear_of_a_keys_call_and_of_their_own_new_password() {
    let mail_server = MailServer::start().await;
    let options = ServerOptions::default()
        .with_setting("courier.smtp_url", mail_server.smtp_url())
        .with_setting("courier.security_notice_secs", 0);
    let server = options.start_server().await;
    let key = server.run_ctl(&["bots", "create", "Directory", "--scope", "offboarding"]);

    let leaver = json!({ "account": server.agent_account(0).email });
    server.caller(key.trim()).call_json("DisableAccount", leaver).await;
    let old = server.supervisor_account().password;
    let change = json!({ "oldPassword": old, "newPassword": "plum orchard in the rain" });
    server.supervisor().await.call_json("ChangeOwnPassword", change).await;

    let emails = mail_server.wait_for_emails("supervisor", 3).await;
    for action in ["disable_account", "change_password"] {
        assert!(emails.iter().any(|raw| ReadEmail::parse(raw).text.contains(action)), "{action}");
    }
}
