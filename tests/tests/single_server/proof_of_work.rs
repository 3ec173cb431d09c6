//! Tests a site that requires a proof of work from new visitors, over HTTP.

use frontdesk_proto::v1::{Token, VisitorChallenge};
use frontdesk_tests::server::TestServer;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn site_document_makes_only_new_visitors_prove_work() {
    let server = TestServer::start().await;
    let (http, site_key) = (server.http_client(), &server.ready_message().site_key);
    let known = server.request_visitor_token().await;
    server.replace_document("proof_of_work_bits: 2\nqueues: [{ name: general }]\n");
    let bare = json!({ "siteKey": site_key });
    assert_eq!(http.post_json("/v1/auth:issueVisitorToken", &bare).await.status, 409);
    let renewal = json!({ "siteKey": site_key, "previousToken": known.token });
    assert_eq!(http.post_json("/v1/auth:issueVisitorToken", &renewal).await.status, 200);

    let challenge: VisitorChallenge =
        http.post_json("/v1/auth:issueVisitorChallenge", &bare).await.expect_ok().parse_json_body();
    assert_eq!(challenge.difficulty_bits, 2);
    // Every fourth nonce solves the challenge.
    let (mut visitors, mut refusals) = (Vec::new(), 0);
    for nonce in 0..100 {
        let proof = json!({ "challenge": challenge.challenge, "nonce": nonce });
        let request = json!({ "siteKey": site_key, "proof": proof });
        let answer = http.post_json("/v1/auth:issueVisitorToken", &request).await;
        if answer.status == 409 {
            refusals += 1;
        } else {
            let token: Token = answer.expect_ok().parse_json_body();
            visitors.push(token.subject);
        }
    }
    visitors.dedup();
    assert!(refusals > 0);
    assert_eq!(visitors.len(), 1);
}
