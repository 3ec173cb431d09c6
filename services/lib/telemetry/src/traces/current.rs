//! The trace context of the current task. It passes the context through traits that have no
//! parameter for traces. Only recorded work sets a context, so unrecorded work costs two memory
//! reads.

use super::tracer::TRACER;
use super::{Span, TraceSpanKind};
use frontdesk_core::cluster::trace_context::TraceContext;

tokio::task_local! {
    static CURRENT_CONTEXT: TraceContext;
}

/// The trace context of the current task, if it is recorded.
pub fn current_trace_context() -> Option<TraceContext> {
    TRACER.get()?;
    CURRENT_CONTEXT.try_with(|context| *context).ok()
}

/// Starts a child span of the current context, if there is one.
pub fn begin_child_span(name: &'static str, kind: TraceSpanKind) -> Option<Span> {
    current_trace_context().map(|context| Span::new_child(name, kind, context))
}

/// Runs a future within a trace context. Tasks that it spawns do not inherit the context.
pub async fn run_in_trace_context<F: Future>(context: TraceContext, work: F) -> F::Output {
    CURRENT_CONTEXT.scope(context, work).await
}

/// Like `run_in_trace_context`, for a function that does not wait. When it returns a future, that
/// future runs without the context.
pub fn run_sync_in_trace_context<T>(context: TraceContext, work: impl FnOnce() -> T) -> T {
    CURRENT_CONTEXT.sync_scope(context, work)
}
