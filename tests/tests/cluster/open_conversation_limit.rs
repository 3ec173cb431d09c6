//! Tests the limit of open conversations of one visitor across gateways and owners.

use frontdesk_client::{GatewayAddress, TokenClient};
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::parallel_openings::check_open_conversation_limit;

#[tokio::test(flavor = "multi_thread")]
async fn limit_holds_through_two_gateways() {
    let cluster = TestCluster::start(&[]).await;
    let parse = |url: &str| url.parse::<GatewayAddress>().expect("invalid address");
    let gateways: Vec<_> = cluster.gateway_urls().into_iter().map(parse).collect();
    assert_eq!(gateways.len(), 2);
    let tokens = TokenClient::new(&gateways[0]).expect("cannot create the token client");
    let token = tokens.issue_visitor_token(&cluster.ready_message().site_key).await;
    check_open_conversation_limit(&gateways, &token.expect("no token was issued").token).await;
    cluster.stop();
}
