//! A site's mailbox while the operator rotates the encryption key, or deletes the site.

use super::own_mailboxes::{local_options, send_question, send_reply, start_strict_mail_server};
use crate::server::channels::email::{ADA, SUPPORT, Supervisor, bracketed_value};
use frontdesk_proto::v1::SenderCheck;
use frontdesk_tests::process::expect_success;

#[tokio::test(flavor = "multi_thread")]
async fn earlier_email_verifies_its_answer_until_the_key_is_revoked() {
    let mail_server = start_strict_mail_server().await;
    let server = local_options().start_server().await;
    let supervisor = Supervisor::sign_in(&server).await;
    supervisor.caller.call_json("ConnectMailbox", mail_server.connection_request(SUPPORT)).await;
    send_question(&mail_server, ADA, SUPPORT, "", "Is it paid?").await;
    let id = supervisor.wait_for_conversation("Is it paid?").await.conversation_id;
    send_reply(&supervisor.caller, &id).await;
    let reply = mail_server.wait_for_emails("ada", 1).await.remove(0);
    let in_reply_to = format!("In-Reply-To: <{}>\n", bracketed_value(&reply, "Message-ID"));

    let printed = expect_success(server.run_on_data(&["encryption", "rotate"]));
    send_question(&mail_server, ADA, SUPPORT, &in_reply_to, "Since when?").await;
    supervisor.wait_for_line(&id, "Since when?").await;
    let origin = supervisor.read_messages(&id).await.pop().and_then(|message| message.origin);
    assert_eq!(origin.unwrap().sender_check(), SenderCheck::Verified);

    let old_key = printed.split_whitespace().last().unwrap().trim_end_matches('.');
    expect_success(server.run_on_data(&["encryption", "revoke", old_key]));
    send_question(&mail_server, ADA, SUPPORT, &in_reply_to, "Too late").await;
    assert_ne!(supervisor.wait_for_conversation("Too late").await.conversation_id, id);
}

#[tokio::test(flavor = "multi_thread")]
async fn deleted_site_closes_its_mailbox() {
    let mail_server = start_strict_mail_server().await;
    let server = local_options().start_server().await;
    let supervisor = Supervisor::sign_in(&server).await;
    supervisor.caller.call_json("ConnectMailbox", mail_server.connection_request(SUPPORT)).await;
    send_question(&mail_server, ADA, SUPPORT, "", "Is it paid?").await;
    supervisor.wait_for_conversation("Is it paid?").await;
    let imap_port = mail_server.connection_request(SUPPORT)["imap"]["port"].as_u64().unwrap();
    let imap_host = u32::from_ne_bytes(mail_server.ip_address().octets());
    // The kernel lists the remote address, and then the state. 01 is "established".
    let connection = format!("{imap_host:08X}:{imap_port:04X} 01 ");
    let is_connected = || std::fs::read_to_string("/proc/net/tcp").unwrap().contains(&connection);
    assert!(is_connected());

    expect_success(server.run_on_data(&["sites", "delete", "demo", "--confirm", "demo"]));

    assert!(!is_connected());
}
