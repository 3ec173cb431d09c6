//! An email reaches the team in whose mailbox it lies, unless it was only forwarded there.

use super::own_mailboxes::{local_options, send_question, start_strict_mail_server};
use crate::server::channels::email::{ADA, SUPPORT, Supervisor, compose_email};
use frontdesk_tests::deadline::wait_until;

const BILLING: &str = "billing@demo.example";
const SALES: &str = "sales@demo.example";
const SITE: &str = "
queues: [{ name: general }, { name: billing }, { name: sales }]
email:
  sender_address: support@demo.example
  addresses:
    - { address: support@demo.example, queue: general }
    - { address: billing@demo.example, queue: billing }
    - { address: sales@demo.example, queue: sales }
";

/// The queues of the conversations that begin with the text, once there are so many.
async fn wait_for_queues(supervisor: &Supervisor<'_>, text: &str, count: usize) -> Vec<String> {
    wait_until(format!("{count} conversations begin with {text:?}"), || async {
        let mut queues = Vec::new();
        for state in supervisor.list_conversations().await {
            if supervisor.read_messages(&state.conversation_id).await[0].text == text {
                queues.push(state.queue);
            }
        }
        queues.sort();
        (queues.len() >= count).then_some(queues)
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn dragged_or_blind_copy_reaches_the_team_of_the_mailbox() {
    let mail = start_strict_mail_server().await;
    let server = local_options().start_server().await;
    let supervisor = Supervisor::sign_in(&server).await;
    server.apply_document(SITE);
    for address in [SUPPORT, BILLING] {
        supervisor.caller.call_json("ConnectMailbox", mail.connection_request(address)).await;
    }
    let drag_newest_to_billing = || {
        let file = mail.list_email_files("support").pop().expect("the mailbox is empty");
        mail.copy_email_file(&file, "billing");
    };

    // `sales@` forwards to the mailbox of support.
    let forwarded = compose_email(ADA, "1@x", "", "Forwarded").replace(SUPPORT, SALES);
    mail.send_email(ADA, SUPPORT, forwarded.as_bytes()).await;
    wait_for_queues(&supervisor, "Forwarded", 1).await;
    drag_newest_to_billing();
    wait_for_queues(&supervisor, "Forwarded", 2).await;

    send_question(&mail, ADA, SUPPORT, "", "Resolved").await;
    let id = supervisor.wait_for_conversation("Resolved").await.conversation_id;
    supervisor.connect().await.resolve_conversation(&id).await;
    drag_newest_to_billing();
    drag_newest_to_billing();

    // The copies for To and Bcc may be read in either order.
    for (text, recipients) in [("First", [SUPPORT, BILLING]), ("Last", [BILLING, SUPPORT])] {
        let email = compose_email(ADA, &format!("{text}@x"), "", text);
        for (count, to) in (1..).zip(recipients) {
            mail.send_email(ADA, to, email.as_bytes()).await;
            wait_for_queues(&supervisor, text, count).await;
        }
    }

    // The mailbox of support gets the forwarded email once more, which is no further way.
    mail.send_email(ADA, SUPPORT, forwarded.as_bytes()).await;
    send_question(&mail, ADA, SUPPORT, "", "End").await;
    wait_for_queues(&supervisor, "End", 1).await;
    assert_eq!(wait_for_queues(&supervisor, "Forwarded", 2).await, ["billing", "sales"]);
    for text in ["Resolved", "First", "Last"] {
        assert_eq!(wait_for_queues(&supervisor, text, 2).await, ["billing", "general"], "{text}");
    }
}
