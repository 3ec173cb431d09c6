//! Tests that only processes of the cluster can call a process's internal port.

use crate::start_cluster;
use frontdesk_rpc::{ApiError, ProcessCalls as _, ProcessClient};
use std::time::Duration;
use tonic::transport::Endpoint;

/// A caller without a certificate gets no answer from any process, not even an error.
#[tokio::test(flavor = "multi_thread")]
async fn internal_ports_refuse_unknown_callers() {
    let cluster = start_cluster().await.expect_log_event("cluster.handshake_failed");
    let mut called_processes = 0;
    for process in cluster.processes() {
        let Some(internal_address) = process.internal else { continue };
        let endpoint =
            Endpoint::from_shared(format!("http://{internal_address}")).expect("invalid address");
        let channel = endpoint.timeout(Duration::from_secs(5)).connect_lazy();
        let refusal = ProcessClient::new(channel).read_process_info().await;
        // The connection must break without an answer from a role.
        let is_refused =
            matches!(refusal, Err(ApiError::Unavailable { .. } | ApiError::Internal(_)));
        assert!(is_refused, "{} answered an unknown caller: {refusal:?}", process.name);
        called_processes += 1;
    }
    assert_eq!(called_processes, 12, "the test must call every process");
    cluster.stop();
}
