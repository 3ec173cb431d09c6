//! Tests with commands that succeed, fail, or do not end.

use super::*;
use std::path::Path;

fn planned_fault(command: &str) -> PlannedFault {
    PlannedFault {
        name: "test".into(),
        planned_at: Duration::from_secs(30),
        command: command.into(),
        // Only the test of the timeout uses a shorter one.
        time_limit: Duration::from_secs(60),
    }
}

async fn run_test_command(command: &str) -> FaultCommandResult {
    let context = FaultCommandContext {
        server_pids: vec![11, 12],
        targets: vec!["http://127.0.0.1:1".into(), "http://127.0.0.1:2".into()],
    };
    planned_fault(command).run_fault_command(&context).await.unwrap()
}

/// Whether a process exists and has not ended.
fn is_running(pid: &str) -> bool {
    let stat = std::fs::read_to_string(Path::new("/proc").join(pid).join("stat"));
    stat.is_ok_and(|stat| !stat.contains(") Z ") && !stat.contains(") X "))
}

/// Waits until a process has ended, because a killed process needs a moment.
async fn wait_for_process_end(pid: &str) {
    while is_running(pid) {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

#[tokio::test]
async fn command_receives_server_data_and_output_keeps_order() {
    let command =
        "echo $LOADTEST_SERVER_PIDS; echo $LOADTEST_SERVER_PID >&2; echo $LOADTEST_TARGETS";
    let result = run_test_command(command).await;
    assert_eq!(result.output, "11 12\n11\nhttp://127.0.0.1:1 http://127.0.0.1:2");
    assert!(result.has_succeeded());
}

#[tokio::test]
async fn server_pid_is_unset_without_server_processes() {
    let command = "echo ${LOADTEST_SERVER_PID-none}";
    let result =
        planned_fault(command).run_fault_command(&FaultCommandContext::default()).await.unwrap();
    assert_eq!(result.output, "none");
}

#[tokio::test]
async fn exit_status_and_signal_are_reported() {
    assert_eq!(
        run_test_command("echo no such node >&2; exit 3").await.end,
        FaultCommandEnd::Exited(3)
    );
    assert_eq!(run_test_command("kill -9 $$").await.end, FaultCommandEnd::Signalled(9));
    assert!(!run_test_command("false").await.has_succeeded());
}

#[tokio::test]
async fn long_output_does_not_block_the_command() {
    let result = run_test_command("yes | head -c 300000").await;
    assert!(result.has_succeeded());
    assert!(result.output.len() < 4_200);
}

#[tokio::test]
async fn timeout_kills_command_and_its_children() {
    let mut slow = planned_fault("sleep 1000 & echo $!; sleep 1000");
    slow.time_limit = Duration::from_millis(500);
    let command_result = slow.run_fault_command(&FaultCommandContext::default()).await.unwrap();
    assert_eq!(command_result.end, FaultCommandEnd::TimedOut);
    assert!(command_result.run_time >= slow.time_limit);
    // On a slow machine the shell may be killed before it starts anything.
    if !command_result.output.is_empty() {
        wait_for_process_end(&command_result.output).await;
    }
    let result = slow.build_fault_result(&command_result, None, 7);
    assert_eq!((result.exit_status, result.recovery_s, result.at_s), (None, None, 30.0));
}

#[tokio::test]
async fn background_process_survives_a_successful_command() {
    let result = run_test_command("sleep 1000 & echo $!").await;
    assert!(result.has_succeeded());
    assert!(is_running(&result.output), "{}", result.output);
    let pid = Pid::from_raw(result.output.parse().unwrap()).unwrap();
    rustix::process::kill_process(pid, Signal::KILL).unwrap();
}

#[tokio::test]
async fn dropped_fault_kills_all_its_processes() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let command = format!("sleep 1000 & echo $! > {}; sleep 1000", file.path().display());
    let read_pid = async {
        loop {
            match std::fs::read_to_string(file.path()) {
                Ok(pid) if pid.ends_with('\n') => break pid.trim().to_owned(),
                _ => tokio::time::sleep(Duration::from_millis(5)).await,
            }
        }
    };

    let fault = planned_fault(&command);
    let context = FaultCommandContext::default();
    let pid = tokio::select! {
        _ = fault.run_fault_command(&context) => panic!("the command must not end by itself"),
        pid = read_pid => pid,
    };
    wait_for_process_end(&pid).await;
}
