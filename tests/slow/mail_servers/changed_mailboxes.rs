//! A mailbox replaces another one, and already has emails when the settings change.

use super::over_imap::{options_for_mailbox, start_reading_server};
use super::own_mailboxes::local_options;
use crate::server::channels::email::{ADA, SUPPORT, Supervisor, compose_email};
use frontdesk_tests::mail_server::MailServer;
use std::time::Duration;

const NEW_MAILBOX: &str = "billing@demo.example";

/// Returns when the email's time, which has whole seconds, is in the past.
async fn deliver_to_new_mailbox(mail_server: &MailServer, number: usize, text: &str) {
    let email = compose_email(ADA, &format!("{number}@customer.test"), "", text);
    mail_server.send_email(ADA, NEW_MAILBOX, email.as_bytes()).await;
    mail_server.wait_for_emails("billing", number).await;
    tokio::time::sleep(Duration::from_secs(2)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn sites_changed_mailbox_continues_where_the_former_one_ended() {
    let mail_server = MailServer::start().await;
    let server = local_options().start_server().await;
    let supervisor = Supervisor::sign_in(&server).await;
    deliver_to_new_mailbox(&mail_server, 1, "Before Frontdesk").await;
    let mut request = mail_server.connection_request(SUPPORT);
    request["smtp"].take();
    supervisor.caller.call_json("ConnectMailbox", request.clone()).await;
    deliver_to_new_mailbox(&mail_server, 2, "During the move").await;

    request["user"] = NEW_MAILBOX.into();
    supervisor.caller.call_json("ConnectMailbox", request).await;

    let id = supervisor.wait_for_conversation("During the move").await.conversation_id;
    assert_eq!(supervisor.read_lines(&id).await, ["During the move"]);
    assert_eq!(supervisor.list_conversations().await.len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn operators_changed_mailbox_continues_where_the_former_one_ended() {
    let mail_server = MailServer::start().await;
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    let options =
        || options_for_mailbox(&mail_server).with_data_folder(&folder.path().join("data"));
    deliver_to_new_mailbox(&mail_server, 1, "Before Frontdesk").await;
    let mut first = start_reading_server(options()).await;
    // Only the first start tells the passwords.
    let account = first.supervisor_account();
    first.terminate();
    deliver_to_new_mailbox(&mail_server, 2, "During the move").await;

    let changed = options().with_setting("courier.imap_url", mail_server.imap_url("billing"));
    let server = start_reading_server(changed).await;

    let caller = server.caller(&server.sign_in(&account).await.token);
    let supervisor = Supervisor { server: &server, caller };
    let id = supervisor.wait_for_conversation("During the move").await.conversation_id;
    assert_eq!(supervisor.read_lines(&id).await, ["During the move"]);
    assert_eq!(supervisor.list_conversations().await.len(), 1);
}
