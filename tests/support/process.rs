//! A child process with captured output. It is stopped when dropped.

use crate::deadline::with_timeout;
use crate::log_warnings;
use frontdesk_store::free_port::reserve_free_port;
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use std::collections::VecDeque;
use std::io::{BufRead, BufReader, Read};
use std::process::{Child, Command, ExitStatus, Output, Stdio};
use std::sync::Arc;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};
use tokio::sync::mpsc;

/// Output lines that are kept. This is enough for a server that logs everything during a short
/// test.
const MAX_KEPT_LINES: usize = 50_000;
/// Lines that are printed when a test fails.
const MAX_REPORTED_LINES: usize = 400;
/// Warnings and errors that are kept. More would fail the test in any case.
const MAX_KEPT_WARNINGS: usize = 1_000;
/// Lines of standard output that may wait for the test.
const MAX_QUEUED_LINES: usize = 10_000;
const EXIT_POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The last output of a process, with both streams mixed.
#[derive(Debug, Default)]
struct ProcessOutput {
    lines: Mutex<VecDeque<String>>,
    warnings: Mutex<Vec<String>>,
}

impl ProcessOutput {
    fn add_line(&self, line: String) {
        let mut lines = self.lines.lock();
        if lines.len() == MAX_KEPT_LINES {
            lines.pop_front();
        }
        lines.push_back(line);
    }

    fn record_warning(&self, line: &str) {
        let mut warnings = self.warnings.lock();
        if log_warnings::is_warning_or_error(line) && warnings.len() < MAX_KEPT_WARNINGS {
            warnings.push(line.to_owned());
        }
    }
}

/// A running program. Dropping it stops the program and, if the test is failing, prints its last
/// output.
#[derive(Debug)]
pub struct TestProcess {
    child: Child,
    output: Arc<ProcessOutput>,
    reader_threads: Vec<JoinHandle<()>>,
    stdout: mpsc::Receiver<String>,
    /// The test makes other processes fail, so certain warnings are allowed.
    allows_cluster_warnings: bool,
    expected_events: Vec<String>,
}

impl TestProcess {
    /// Starts a program with a pipe as its standard input.
    pub fn start(command: &mut Command) -> Self {
        let mut child = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap_or_else(|e| panic!("cannot start {command:?}: {e}"));

        let output = Arc::new(ProcessOutput::default());
        let (line_sender, stdout) = mpsc::channel(MAX_QUEUED_LINES);
        let stdout_pipe = child.stdout.take().expect("standard output is not piped");
        let stderr_pipe = child.stderr.take().expect("standard error is not piped");
        let reader_threads = vec![
            spawn_output_reader("out", stdout_pipe, output.clone(), Some(line_sender)),
            spawn_output_reader("err", stderr_pipe, output.clone(), None),
        ];
        Self {
            child,
            output,
            reader_threads,
            stdout,
            allows_cluster_warnings: false,
            expected_events: vec![],
        }
    }

    /// Allows the warnings that appear when other processes start, stop or fail.
    pub fn allow_cluster_warnings(mut self) -> Self {
        self.allows_cluster_warnings = true;
        self
    }

    /// Allows a warning or an error that the test causes, by the name of its event.
    pub fn expect_log_event(mut self, event_name: &str) -> Self {
        self.expected_events.push(event_name.to_owned());
        self
    }

    pub fn process_id(&self) -> u32 {
        self.child.id()
    }

    /// The next line of standard output; `None` after the last one.
    pub async fn next_stdout_line(&mut self) -> Option<String> {
        self.stdout.recv().await
    }

    /// The message that a server or a cluster prints when it is ready, and its line of JSON.
    pub(crate) async fn wait_until_ready<M: DeserializeOwned>(
        &mut self,
        timeout: Duration,
    ) -> (M, String) {
        let line = with_timeout(timeout, "Frontdesk is ready", self.next_stdout_line()).await;
        let Some(line) = line else {
            panic!("Frontdesk ended before it was ready:\n{}", self.recent_output());
        };
        let message = serde_json::from_str(&line)
            .unwrap_or_else(|e| panic!("invalid ready message ({e}): {line}"));
        (message, line)
    }

    /// Sends SIGKILL, so the program cannot clean up.
    pub fn kill(&mut self) {
        // Fails only when the program has already ended.
        let _ = self.child.kill();
        self.wait_for_exit(Duration::from_secs(10));
    }

    /// Sends a signal such as `STOP`.
    pub fn send_signal(&self, signal: &str) {
        let id = self.process_id().to_string();
        let kill_status = Command::new("kill").args([&format!("-{signal}"), &id]).status();
        assert!(kill_status.is_ok_and(|s| s.success()), "cannot signal process {id}");
    }

    /// Sends SIGTERM and waits for the end. Panics when it takes longer than `timeout`.
    pub fn terminate(&mut self, timeout: Duration) -> ExitStatus {
        self.send_signal("TERM");
        self.wait_for_exit(timeout)
    }

    pub fn has_ended(&mut self) -> bool {
        !matches!(self.child.try_wait(), Ok(None))
    }

    /// Waits for the end. Panics when it takes longer than `timeout`.
    pub fn wait_for_exit(&mut self, timeout: Duration) -> ExitStatus {
        let deadline = Instant::now() + timeout;
        loop {
            if let Some(status) = self.child.try_wait().expect("cannot wait for the process") {
                self.reader_threads
                    .drain(..)
                    .for_each(|r| r.join().expect("an output reader panicked"));
                return status;
            }
            assert!(Instant::now() < deadline, "process {} did not end in time", self.process_id());
            thread::sleep(EXIT_POLL_INTERVAL);
        }
    }

    /// The last output of both streams, oldest line first.
    pub fn recent_output(&self) -> String {
        let lines = self.output.lines.lock();
        let skipped = lines.len().saturating_sub(MAX_REPORTED_LINES);
        lines.iter().skip(skipped).map(|line| format!("{line}\n")).collect()
    }

    /// All output lines that are kept.
    pub fn output_lines(&self) -> Vec<String> {
        self.output.lines.lock().iter().cloned().collect()
    }

    /// Returns and forgets the logged warnings, errors and panics.
    pub fn take_warnings(&self) -> Vec<String> {
        std::mem::take(&mut self.output.warnings.lock())
    }

    pub fn resident_bytes(&self) -> u64 {
        let path = format!("/proc/{}/status", self.process_id());
        let status = std::fs::read_to_string(&path).expect("cannot read the status of the process");
        let line = status.lines().find_map(|l| l.strip_prefix("VmRSS:"));
        let kib = line.and_then(|l| l.trim().strip_suffix(" kB")).and_then(|n| n.parse().ok());
        kib.map(|kib: u64| kib * 1024).expect("the status of the process has no VmRSS")
    }
}

impl Drop for TestProcess {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        for reader in self.reader_threads.drain(..) {
            let _ = reader.join();
        }

        if !thread::panicking() {
            // A test that expects more warnings has already taken them.
            let warnings = self.take_warnings();
            let expected = &self.expected_events;
            log_warnings::assert_no_warnings(&match self.allows_cluster_warnings {
                true => log_warnings::unexpected_cluster_warnings(warnings, true, expected),
                false => log_warnings::unexpected_warnings(warnings, expected),
            });
        } else {
            let id = self.process_id();
            let output = self.recent_output();
            eprintln!("---- last output of process {id} ----\n{output}");
        }
    }
}

/// The standard output of a program that must have succeeded.
#[track_caller]
pub fn expect_success(output: Output) -> String {
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("the output is not UTF-8")
}

/// Different addresses on which nobody listens now.
pub fn free_addresses(count: usize) -> Vec<String> {
    (0..count).map(|_| reserve_free_port().expect("no free port").to_string()).collect()
}

/// Starts a thread that reads one stream to its end.
fn spawn_output_reader(
    stream_name: &'static str,
    stream: impl Read + Send + 'static,
    output: Arc<ProcessOutput>,
    line_sender: Option<mpsc::Sender<String>>,
) -> JoinHandle<()> {
    thread::spawn(move || {
        for line in BufReader::new(stream).split(b'\n').map_while(Result::ok) {
            let line = String::from_utf8_lossy(&line).into_owned();
            if let Some(line_sender) = &line_sender {
                // If the queue is full, the test does not read these lines, so they can be dropped.
                let _ = line_sender.try_send(line.clone());
            }
            if stream_name == "err" {
                output.record_warning(&line);
            }
            output.add_line(format!("{stream_name} {line}"));
        }
    })
}
