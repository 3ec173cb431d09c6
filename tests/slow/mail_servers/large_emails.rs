//! The largest emails of Gmail and Outlook arrive whole through Postfix and Dovecot. A larger one
//! bounces, or stays in its mailbox with a notice.

use super::over_imap::{options_for_mailbox, start_reading_server};
use crate::server::channels::email::filtered::restore_newest_email;
use crate::server::channels::email::whole_emails::EmailWithFiles;
use crate::server::channels::email::{ADA, SUPPORT, Supervisor};
use frontdesk_proto::v1::MessageOmission;
use frontdesk_proto::v1::event::Body;
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::mail_server::MailServer;
use frontdesk_tests::server::default_limit_settings;
use serde_json::json;

const MIB: usize = 1 << 20;

/// The handbook's script for Postfix, with this server and key.
fn script_of_the_handbook(url: &str, api_key: &str) -> String {
    let page = include_str!("../../../services/docs/guides/receive-email.md");
    let (_, script) = page.split_once("#!/bin/sh\n").expect("the handbook has no script");
    let (script, _) = script.split_once("```").expect("the script has no end");
    script
        .replace("@/etc/frontdesk-email", &format!("'Authorization: Bearer {api_key}'"))
        .replace("https://chat.shop.example/v1/email", url)
}

#[tokio::test(flavor = "multi_thread")]
async fn large_emails_in_a_mailbox_arrive_whole_or_with_a_notice() {
    let mail = MailServer::start().await;
    // The fourth email would have to wait for some minutes.
    let options = options_for_mailbox(&mail)
        .with_setting("gateway.limits.person_upload_bytes_per_hour", 500 * MIB);
    let server = start_reading_server(options).await;
    let supervisor = Supervisor::sign_in(&server).await;
    let read_message = async |text| {
        let id = supervisor.wait_for_conversation(text).await.conversation_id;
        supervisor.read_messages(&id).await.remove(0)
    };

    for (text, sizes) in [("Film", vec![35 * MIB]), ("Photos", vec![MIB / 10; 250])] {
        let email = EmailWithFiles::compose(text, "", &sizes);
        mail.send_email(ADA, SUPPORT, email.source.as_bytes()).await;
        email.assert_arrived_whole(&supervisor.caller, &read_message(text).await).await;
    }

    let flagged = EmailWithFiles::compose("Flagged", "X-Spam-Flag: YES\n", &[5 * MIB; 4]);
    mail.send_email(ADA, SUPPORT, flagged.source.as_bytes()).await;
    wait_until("the email is filtered", || async { supervisor.list_kept_out().await.pop() }).await;
    restore_newest_email(&supervisor.caller).await;
    flagged.assert_arrived_whole(&supervisor.caller, &read_message("Flagged").await).await;

    let too_large = EmailWithFiles::compose("Huge", "", &[38 * MIB]);
    mail.send_email(ADA, SUPPORT, too_large.source.as_bytes()).await;
    let origin = read_message("Huge").await.origin.expect("it came by email");
    assert_eq!(Vec::from_iter(origin.omissions()), [MessageOmission::TooLarge]);
    assert_eq!(mail.list_email_files("support").len(), 4);
}

#[tokio::test(flavor = "multi_thread")]
async fn postfix_hands_a_large_email_to_a_cluster_and_returns_a_larger_one() {
    let cluster =
        TestCluster::start_with_settings(&["--couriers", "1"], &default_limit_settings()).await;
    let cluster = cluster.allow_fault_warnings().expect_log_event("desk.file_sweep_failed");
    let gateway = cluster.gateway(0);
    let api_key = gateway.run_ctl(&["bots", "create", "Mail", "--scope", "email"]);
    let url = format!("http://{}/v1/email", gateway.listen_address());
    let mut mail = MailServer::start().await;
    mail.deliver_to_script(SUPPORT, &script_of_the_handbook(&url, api_key.trim())).await;

    let too_large = EmailWithFiles::compose("Huge", "", &[38 * MIB]);
    mail.send_email(ADA, SUPPORT, too_large.source.as_bytes()).await;
    let bounce = mail.wait_for_emails("ada", 1).await.remove(0);
    assert!(bounce.contains("Status: 5.3.4") && bounce.contains("too large"), "{bounce}");

    let email = EmailWithFiles::compose("Photos", "", &[5 * MIB; 5]);
    mail.send_email(ADA, SUPPORT, email.source.as_bytes()).await;
    let sam = gateway.supervisor().await;
    let id = sam.wait_for_list(json!({}), 1).await.conversations.remove(0).conversation_id;
    let message = sam.read_journal(&id).await.into_iter().find_map(|event| match event.body {
        Some(Body::Message(message)) => Some(message),
        _ => None,
    });
    email.assert_arrived_whole(&sam, &message.expect("there is no message")).await;
    cluster.stop();
}
