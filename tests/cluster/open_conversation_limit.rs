//! Tests the limit of open conversations of one visitor across gateways and owners.

use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::parallel_openings::check_open_conversation_limit;

#[tokio::test(flavor = "multi_thread")]
async fn limit_holds_through_two_gateways() {
    let cluster = TestCluster::start(&[]).await;
    check_open_conversation_limit(&[cluster.gateway(0), cluster.gateway(1)]).await;
    cluster.stop();
}
