//! Emails that a filter or a limit has kept out, and that the staff moves to the inbox.

use super::over_http::EmailPoster;
use super::{ADA, Supervisor, compose_email};
use crate::server::is_in_data_folder;
use frontdesk_proto::v1::{
    ListKeptOutEmailsRequest, MarkSpamRequest, Outcome, RestoreKeptOutEmailRequest, SenderCheck,
};
use frontdesk_tests::caller::TestCaller;
use frontdesk_tests::server::{ServerOptions, TestServer};

const AUTOMATIC: &str = "Auto-Submitted: auto-replied\n";

/// Returns its conversation.
pub(crate) async fn restore_newest_email(caller: &TestCaller) -> String {
    let id = caller.call(ListKeptOutEmailsRequest::default()).await.emails.remove(0).id;
    caller.call(RestoreKeptOutEmailRequest { id }).await.conversation_id
}

#[tokio::test(flavor = "multi_thread")]
async fn email_over_a_limit_waits_and_arrives_once() {
    let options =
        ServerOptions::default().with_setting("gateway.limits.person_email_starts_per_day", 1);
    let mut server = options.start_server().await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let parts = "--b\n\nSecond\n--b\nContent-Type: application/pdf; name=a.pdf\n\n%PDF-1\n--b--";
    let second = compose_email(ADA, "2@x", "Content-Type: multipart/mixed; boundary=b\n", parts);
    let third = compose_email(ADA, "3@x", "", "Third");
    poster.expect_outcome("started", &compose_email(ADA, "1@x", "", "First")).await;

    poster.expect_outcome("429", &second).await;
    let agent = server.sign_in(&server.agent_account(0)).await;
    let id = restore_newest_email(&server.caller(&agent.token)).await;

    assert_eq!(supervisor.read_messages(&id).await[0].attachments[0].name, "a.pdf");
    poster.expect_outcome("duplicate", &second).await;
    poster.expect_outcome("429", &third).await;
    assert_eq!(supervisor.list_kept_out().await, ["too_many_emails"]);
    assert_eq!(supervisor.list_broken_names().await, ["person_email_starts_per_day"]);

    // The budget is in memory.
    server.kill_and_restart().await;
    EmailPoster::new(&server).expect_outcome("started", &third).await;
    assert!(Supervisor::sign_in(&server).await.list_kept_out().await.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn restored_email_finds_its_thread_and_gains_no_trust() {
    let server = TestServer::start().await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let id = poster.expect_outcome("started", &compose_email(ADA, "1@x", "", "My order")).await;
    supervisor.connect().await.resolve_conversation(&id).await;
    let reply = format!("{AUTOMATIC}In-Reply-To: <1@x>\n");

    poster.expect_outcome("robot", &compose_email(ADA, "2@x", &reply, "I am out of office")).await;
    assert_eq!(restore_newest_email(&supervisor.caller).await, id);
    assert_eq!(supervisor.read_lines(&id).await, ["My order", "reopened", "I am out of office"]);

    let card = "4242 4242 4242 4242";
    let failed = format!("Authentication-Results: mx; dmarc=fail\n{reply}");
    poster.expect_outcome("robot", &compose_email(ADA, "3@x", &failed, card)).await;
    assert!(!is_in_data_folder(&server, card));
    let forged = restore_newest_email(&supervisor.caller).await;
    let origin =
        supervisor.read_messages(&forged).await.remove(0).origin.expect("it came by email");
    assert_eq!(origin.sender_check(), SenderCheck::Failed);

    poster.expect_outcome("422", "Subject: no sender\r\n\r\nCall me").await;
    let anonymous = restore_newest_email(&supervisor.caller).await;
    assert_eq!(supervisor.read_lines(&anonymous).await, ["Call me"]);
    assert!(supervisor.list_kept_out().await.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn spam_in_a_customers_name_never_stops_that_customer() {
    let server = TestServer::start().await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let staff = server.supervisor().await;
    poster.expect_outcome("spam", &compose_email(ADA, "1@x", "X-Spam-Flag: YES\n", "Casino")).await;
    assert_eq!(supervisor.list_kept_out().await, ["spam"]);
    let conversation_id = restore_newest_email(&staff).await;

    let marked = staff.call(MarkSpamRequest { conversation_id, ..Default::default() }).await;

    assert_eq!(marked.outcome(), Outcome::Spam);
    poster
        .expect_outcome("spam", &compose_email(ADA, "3@x", "In-Reply-To: <1@x>\n", "Well?"))
        .await;
    poster.expect_outcome("started", &compose_email(ADA, "2@x", "", "Where is my parcel?")).await;
}
