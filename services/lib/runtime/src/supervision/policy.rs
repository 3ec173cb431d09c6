//! The policy for a task that has failed, and the requirements for starting it again.

/// The consequence when a task panics, or returns before its supervisor stops.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Policy {
    /// The process exits.
    Vital,
    /// The task starts again. The process exits when the budget of restarts is used up.
    Restarting,
    /// The task may return. After a panic it starts again, and beyond the budget it is set aside for
    /// some minutes. It never stops the process, because one site's data may be the cause.
    Isolated,
}

/// The cause of a failure, as far as the task can tell.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Blame {
    Task,
    /// One conversation or site, which the task's [`Quarantine`] handles. Such a restart uses no
    /// budget, so that one visitor cannot stop the process.
    Subject,
}

/// The part of a task that outlives a failure, such as its mailbox. A closure that returns a future
/// is one too.
pub trait Restartable: Send + 'static {
    fn run(&mut self) -> impl Future<Output = ()> + Send;

    /// Discards the state that a failed `run` may have left half changed.
    fn recover(&mut self) -> Blame {
        Blame::Task
    }
}

impl<S: FnMut() -> F + Send + 'static, F: Future<Output = ()> + Send> Restartable for S {
    fn run(&mut self) -> impl Future<Output = ()> + Send {
        self()
    }
}

/// Gives each run of a task or job its own clone of `state`.
pub fn with_clone<S: Clone, F, R: FnMut(S) -> F>(
    state: &S,
    mut run: R,
) -> impl FnMut() -> F + use<S, F, R> {
    let state = state.clone();
    move || run(state.clone())
}
