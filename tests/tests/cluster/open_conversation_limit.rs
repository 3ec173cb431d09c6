//! Tests the limit of open conversations of one visitor across gateways and owners.

use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::parallel_openings::check_open_conversation_limit;

#[tokio::test(flavor = "multi_thread")]
async fn limit_holds_through_two_gateways() {
    let cluster = TestCluster::start(&[]).await;
    let gateways = [0, 1].map(|n| cluster.gateway(n).gateway_address());
    let token = cluster.gateway(0).request_visitor_token().await.token;
    check_open_conversation_limit(&gateways, &token).await;
    cluster.stop();
}
