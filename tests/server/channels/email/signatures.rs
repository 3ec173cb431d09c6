//! A rating by email counts, whatever the customer's email client has put below it.

use super::over_http::EmailPoster;
use super::sample_emails::start_shop;
use super::{Supervisor, compose_email};
use frontdesk_proto::v1::event::Body;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::ServerOptions;
use futures::future::join_all;

const SURVEY: &str = "
questions: [{ name: stars, kind: stars, text: { en: 'How was it?' } }]
rules: [{ name: survey, on: resolved, do: [{ ask: stars }] }]
";
const HTML: &str = "Content-Type: text/html\n";

#[tokio::test(flavor = "multi_thread")]
async fn rating_above_a_signature_only_rates() {
    let server = start_shop(ServerOptions::default(), SURVEY).await;
    let poster = &EmailPoster::new(&server);
    let supervisor = &Supervisor::sign_in(&server).await;
    let cases = [
        ("", "4\n\n-- \nAda Byron\nByron Ltd | +44 20 7946 0000", false),
        (
            "",
            "4\n\nKind regards\nAda Byron\nByron Ltd\n\nOn 5 Jan, Shop wrote:\n> How was it?",
            false,
        ),
        (
            HTML,
            "<div>4</div><br><div>Best,<br>Ada</div><a href='https://byron.example'>Byron</a>",
            false,
        ),
        ("", "4\n\nAda Byron\nByron Ltd\n\nP.S. The lid is missing", true),
    ];

    // Each survey waits for the time in which the resolve can be undone.
    let rating =
        cases.into_iter().enumerate().map(|(number, (headers, text, has_wish))| async move {
            let from = format!("ada{number}@customer.test");
            let id = poster.expect_outcome("started", &compose_email(&from, "1@x", "", "Hi")).await;
            supervisor.connect().await.resolve_conversation(&id).await;
            wait_until("the survey is asked", || async {
                supervisor.read_messages(&id).await.get(1).map(drop)
            })
            .await;

            let headers = format!("{headers}Subject: Re: Hi\nIn-Reply-To: <1@x>\n");
            poster.expect_outcome("continued", &compose_email(&from, "2@x", &headers, text)).await;

            let events = supervisor.read_events(&id).await;
            let rated = events.iter().find_map(|event| match &event.body {
                Some(Body::Rated(rated)) => Some((rated.score, !rated.comment.is_empty())),
                _ => None,
            });
            let is_reopened =
                events.iter().any(|event| matches!(event.body, Some(Body::Reopened(_))));
            assert_eq!((rated, is_reopened), (Some((4, has_wish)), has_wish), "{text}");
        });
    join_all(rating).await;
}
