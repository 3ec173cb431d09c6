//! Tests the limit of open conversations of one visitor.

use frontdesk_tests::parallel_openings::check_open_conversation_limit;
use frontdesk_tests::server::TestServer;

#[tokio::test(flavor = "multi_thread")]
async fn limit_holds_for_parallel_starts_and_reopenings() {
    let server = TestServer::start().await;
    check_open_conversation_limit(std::slice::from_ref(&*server)).await;
}
