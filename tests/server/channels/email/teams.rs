//! Tests that a reply to another team's address reaches that team.

use super::over_http::EmailPoster;
use super::sample_emails::start_shop;
use super::{ADA, SUPPORT, Supervisor, compose_email};
use frontdesk_tests::server::ServerOptions;

fn write_to(team: &str, message_id: &str, headers: &str, text: &str) -> String {
    compose_email(ADA, message_id, headers, text).replace(SUPPORT, &format!("{team}@example.com"))
}

#[tokio::test(flavor = "multi_thread")]
async fn reply_to_only_the_other_team_gives_it_one_conversation() {
    let server = start_shop(ServerOptions::default(), "").await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;

    for (first, other, queue) in
        [("support", "billing", "billing"), ("billing", "support", "general")]
    {
        let opening = write_to(first, &format!("{first}@x"), "Subject: Lamp\n", "Broken");
        let id = poster.expect_outcome("started", &opening).await;
        let headers = format!("In-Reply-To: <{first}@x>\nSubject: Another thing\n");
        for (number, team) in [first, other, other].into_iter().enumerate() {
            let text = format!("Number {number} for {team}");
            let reply = write_to(team, &format!("{first}-{number}@x"), &headers, &text);
            poster.expect_outcome("continued", &reply).await;
        }

        let copy = supervisor.wait_for_conversation(&format!("Number 1 for {other}")).await;
        assert_eq!(copy.queue, queue);
        let mut links = supervisor.read_lines(&id).await;
        links.retain(|line| line.starts_with("split_into"));
        assert_eq!(links, [format!("split_into {}", copy.conversation_id)]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn reply_of_a_person_in_cc_reaches_the_team_that_it_adds() {
    let server = start_shop(ServerOptions::default(), "").await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let opening = write_to("support", "1@x", "Cc: bob@customer.test\n", "Broken");
    poster.expect_outcome("started", &opening).await;

    let reply = format!(
        "From: bob@customer.test\nTo: billing@example.com\nCc: {ADA}\nIn-Reply-To: <1@x>\n\nRefund?"
    );
    poster.expect_outcome("continued", &reply).await;

    let own = supervisor.wait_for_conversation("Refund?").await;
    assert_eq!([own.queue, own.email_address], ["billing", "bob@customer.test"]);
}
