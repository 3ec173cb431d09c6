//! Replies to the emails of another system.

use super::over_http::EmailPoster;
use super::{ADA, compose_email};
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::TestServer;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn only_its_customer_continues_an_imported_email() {
    let server = TestServer::start().await;
    let poster = EmailPoster::new(&server);
    let supervisor = server.supervisor().await;
    let at = "2025-03-01T09:00:00Z";
    let reply = json!({ "at": at, "text": "Sent", "agent": {}, "emailMessageId": "<Old@desk>" });
    let history = json!({
        "externalId": "1", "number": "4711", "channel": "email", "customer": { "email": ADA },
        "messages": [{ "at": at, "text": "Where is it?" }, reply], "resolvedAt": at,
    });
    let records = json!({ "records": [{ "conversation": history }] });
    let imported = supervisor.call_json("ImportRecords", records).await;
    wait_until("a search finds the old number", || async {
        let found = supervisor.call_json("SearchConversations", json!({ "text": "#4711" })).await;
        found["hits"].get(0).cloned()
    })
    .await;

    let reply_of = |from| compose_email(from, "new@x", "In-Reply-To: <Old@desk>\n", "It is broken");
    poster.expect_outcome("started", &reply_of("eve@stranger.test")).await;
    let (_, continued) = poster.post_email(reply_of(ADA).as_bytes()).await;

    assert_eq!(imported["results"][0]["id"], continued);
}
