//! Tests fault commands in a scenario: they are run, marked in the report and measured.

use crate::server::harness::{run_scenario, run_with_arguments, start_server};
use frontdesk_loadtest::results::RunVerdict;

fn scenario_with_fault_command(command: &str, seconds: u32) -> String {
    format!(
        r#"
        name = "fault"
        purpose = "function"
        [agents]
        count = 1
        [conversation]
        messages_per_second = 20
        [[phases]]
        kind = "steady"
        seconds = {seconds}
        conversations = 2
        [[faults]]
        name = "freeze"
        at_seconds = 5
        command = '{command}'
        "#
    )
}

#[tokio::test(flavor = "multi_thread")]
async fn a_frozen_server_recovers_and_loses_nothing() {
    let server = start_server().await;
    let pid = server.process().process_id().to_string();
    let freeze = "kill -STOP $LOADTEST_SERVER_PID; sleep 2; kill -CONT $LOADTEST_SERVER_PID";
    // A recovery is three normal seconds in a row, which a busy machine does not have at once.
    let text = scenario_with_fault_command(freeze, 25);
    let result = run_with_arguments(&server, &text, &["--server-pid", &pid]);
    assert_eq!(result.verdict, RunVerdict::Passed, "{:?}", result.reasons);
    let [fault] = result.faults.as_slice() else { panic!("{:?}", result.faults) };
    assert_eq!((fault.name.as_str(), fault.exit_status), ("freeze", Some(0)));
    let recovery = fault.recovery_s.expect("delivery did not recover");
    assert!(recovery >= 1.0, "the server recovered after {recovery} s");
    // Messages that were due while the server was frozen had to wait.
    assert!(result.latencies["ack"].max_us >= 1_000_000, "{:?}", result.latencies["ack"]);
    assert!(result.server.is_some_and(|server| server.cpu_s > 0.0));
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_fault_command_makes_run_invalid() {
    let server = start_server().await;
    let result = run_scenario(
        &server,
        &server.gateway_address(),
        &scenario_with_fault_command("exit 7", 12),
    );
    assert_eq!(result.exit_status, 5, "{:?}", result.reasons);
    assert_eq!(result.faults[0].exit_status, Some(7));
}
