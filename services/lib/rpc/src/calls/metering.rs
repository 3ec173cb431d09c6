//! Measures each call to another role once, as its caller sees it.
//!
//! `with_deadlines` starts the timer, because the calls of all traits pass through it, also within
//! one process. It cannot know whether a call will leave the process: a cache may answer, or this
//! process may own the shard. The transport therefore reports that, through a task-local variable.
//! For example, `Desk.find_site_config` counts with `network="yes"` only when the cache misses.
//!
//! A few calls reach the transport without such a timer, for example heartbeats, and the batches in
//! which another task sends proposals to `presence`. The transport then measures each attempt.

use super::{RpcMethod, TracedMethod, trace_direct_call};
use frontdesk_proto::ApiError;
use frontdesk_telemetry::operations::{
    OperationMeter, OperationOutcome, OperationTimer, ROLE_CALLS,
};
use futures::future::{BoxFuture, FutureExt as _, TryFutureExt as _};
use parking_lot::Mutex;
use std::cell::RefCell;
use std::collections::HashMap;
use std::sync::LazyLock;
use std::time::Duration;

/// The `CallMeters` of a name such as `Desk.find_site_config`. Only the first use looks them up.
#[macro_export]
macro_rules! call_meters {
    ($name:expr) => {{
        static METERS: ::std::sync::LazyLock<$crate::calls::CallMeters> =
            ::std::sync::LazyLock::new(|| $crate::calls::CallMeters::register($name));
        *METERS
    }};
}

#[derive(Debug, Clone, Copy)]
pub struct CallMeters {
    in_process: &'static OperationMeter,
    over_network: &'static OperationMeter,
}

/// The way that the transport has chosen for a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CallPath {
    InProcess,
    Network,
}

tokio::task_local! {
    static MEASURED_CALL: RefCell<Option<(CallMeters, OperationTimer)>>;
}

impl CallMeters {
    pub fn register(name: &str) -> Self {
        Self {
            in_process: ROLE_CALLS.register_meter([name, "no"]),
            over_network: ROLE_CALLS.register_meter([name, "yes"]),
        }
    }

    pub fn measure_call<T>(
        self,
        call: impl Future<Output = Result<T, ApiError>>,
    ) -> impl Future<Output = Result<T, ApiError>> {
        let finish = |answer: &Result<T, ApiError>| finish_timer(take_timer(), answer);
        MEASURED_CALL.scope(self.start_call(), call.inspect(finish))
    }

    /// Also traces and limits the call. That code never sees the answer, so it is compiled only once.
    pub async fn run_direct_call<T: Send>(
        self,
        method: TracedMethod<'static>,
        name: &str,
        deadline: Duration,
        call: BoxFuture<'_, Result<T, ApiError>>,
    ) -> Result<T, ApiError> {
        let mut answer = None;
        let call = trace_direct_call(method, call.map_ok(|value| answer = Some(value)).boxed());
        self.measure_call(crate::with_deadline(deadline, name, call)).await?;
        answer.ok_or_else(|| ApiError::Internal(format!("{name} gave no answer")))
    }

    /// For a call that is on its way when `send` returns. The caller finishes the timer.
    pub fn measure_sending<T>(self, send: impl FnOnce() -> T) -> (T, Option<OperationTimer>) {
        MEASURED_CALL.sync_scope(self.start_call(), || (send(), take_timer()))
    }

    fn start_call(self) -> RefCell<Option<(Self, OperationTimer)>> {
        RefCell::new(Some((self, self.in_process.start_timer())))
    }

    fn meter_of_path(self, path: CallPath) -> &'static OperationMeter {
        match path {
            CallPath::InProcess => self.in_process,
            CallPath::Network => self.over_network,
        }
    }

    fn of_method(method: RpcMethod) -> Self {
        static METERS: LazyLock<Mutex<HashMap<RpcMethod, CallMeters>>> =
            LazyLock::new(Mutex::default);
        *METERS.lock().entry(method).or_insert_with(|| Self::register(&name_of_method(method)))
    }
}

fn take_timer() -> Option<OperationTimer> {
    MEASURED_CALL.with(RefCell::take).map(|(_, timer)| timer)
}

/// Returns false if nothing measures the running call. A call counts as remote if any of its
/// attempts has left the process.
pub fn report_call_path(path: CallPath) -> bool {
    let is_measured = MEASURED_CALL.try_with(|call| {
        let Some((meters, timer)) = &mut *call.borrow_mut() else { return false };
        if path == CallPath::Network {
            timer.move_to_meter(meters.over_network);
        }
        true
    });
    is_measured.unwrap_or(false)
}

/// Like `report_call_path`, but returns a timer for a call that has none yet.
pub fn begin_attempt(method: RpcMethod, path: CallPath) -> Option<OperationTimer> {
    let is_measured = report_call_path(path);
    (!is_measured).then(|| CallMeters::of_method(method).meter_of_path(path).start_timer())
}

/// A role of this process answers in its caller's task, but its own calls are not the caller's.
pub(super) fn apart_from_caller<F: Future>(answering: F) -> impl Future<Output = F::Output> {
    MEASURED_CALL.scope(RefCell::new(None), answering)
}

pub fn finish_timer<T>(timer: Option<OperationTimer>, answer: &Result<T, ApiError>) {
    if let Some(timer) = timer {
        timer.finish(outcome_of_call(answer, frontdesk_telemetry::is_in_start_period()));
    }
}

/// Processes start in any order, so an early call may give up on a role although nothing is broken.
fn outcome_of_call<T>(answer: &Result<T, ApiError>, is_starting: bool) -> OperationOutcome {
    match answer {
        Err(ApiError::Unavailable { .. } | ApiError::OwnedByOtherNode) if is_starting => {
            OperationOutcome::Cancelled
        }
        _ => outcome_of_answer(answer),
    }
}

pub fn outcome_of_answer<T>(answer: &Result<T, ApiError>) -> OperationOutcome {
    answer.as_ref().map_or_else(outcome_of_error, |_| OperationOutcome::Ok)
}

pub fn outcome_of_error(error: &ApiError) -> OperationOutcome {
    match error {
        ApiError::Unavailable { .. } | ApiError::OwnedByOtherNode | ApiError::Internal(_) => {
            OperationOutcome::Failed
        }
        _ => OperationOutcome::Rejected,
    }
}

/// Names a gRPC method in the way of the traits.
fn name_of_method(method: RpcMethod) -> String {
    let service = method.service.rsplit('.').next().unwrap_or_default();
    let mut name = format!("{}.", service.trim_end_matches("Service"));
    for (index, letter) in method.name.char_indices() {
        if index > 0 && letter.is_ascii_uppercase() {
            name.push('_');
        }
        name.push(letter.to_ascii_lowercase());
    }
    name
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn each_call_is_counted_once_and_shows_whether_it_left_the_process() {
        let metrics = frontdesk_telemetry::init_metrics(|_| false).unwrap();
        let method = RpcMethod::json("frontdesk.internal.v1.ProbeService", "SendBeat");
        let send = || async {
            let answer = Err::<(), _>(ApiError::unavailable("nobody answers"));
            finish_timer(begin_attempt(method, CallPath::Network), &answer);
            answer
        };

        let local_role = async {
            CallMeters::register("Probe.inner").measure_call(send()).await.unwrap_err();
            send().await.unwrap_err();
            Ok(())
        };
        let call = async {
            assert!(begin_attempt(method, CallPath::InProcess).is_none());
            apart_from_caller(local_role).await
        };
        CallMeters::register("Probe.outer").measure_call(call).await.unwrap();

        let page = metrics.render_prometheus_text();
        let prefix = r#"frontdesk_role_calls_total{call="Probe."#;
        let series = page.lines().filter_map(|line| line.strip_prefix(prefix)?.strip_suffix("} 1"));
        let expected = [
            r#"inner",network="yes",cause="demand",outcome="failed""#,
            r#"outer",network="no",cause="demand",outcome="ok""#,
            r#"send_beat",network="yes",cause="demand",outcome="failed""#,
        ];
        assert_eq!(Vec::from_iter(series), expected);
    }

    #[test]
    fn absent_role_counts_as_a_failure_only_after_the_start() {
        let absent = Err::<(), _>(ApiError::unavailable("no desk process is running"));
        let broken = Err::<(), _>(ApiError::Internal("cannot decode the answer".into()));

        assert_eq!(outcome_of_call(&absent, true), OperationOutcome::Cancelled);
        assert_eq!(outcome_of_call(&absent, false), OperationOutcome::Failed);
        assert_eq!(outcome_of_call(&broken, true), OperationOutcome::Failed);
    }
}
