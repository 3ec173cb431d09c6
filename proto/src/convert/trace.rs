//! Traces on the wire between roles: only of work that is recorded.

use crate::internal;
use frontdesk_core::cluster::trace_context::TraceContext;

/// For the wire.
pub fn trace_context_to_proto(trace: TraceContext) -> internal::TraceContext {
    let (trace_id_high, trace_id_low) = trace.trace_id_halves();
    internal::TraceContext { trace_id_high, trace_id_low, span_id: trace.span_id.get() }
}

/// From the wire; `None` when it is none.
pub fn trace_context_from_proto(trace: &internal::TraceContext) -> Option<TraceContext> {
    TraceContext::from_trace_id_halves(trace.trace_id_high, trace.trace_id_low, trace.span_id, true)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn trace_context_round_trips() {
        let trace = TraceContext::new(1 << 100 | 5, 9, true).unwrap();
        assert_eq!(trace_context_from_proto(&trace_context_to_proto(trace)), Some(trace));
        assert_eq!(trace_context_from_proto(&internal::TraceContext::default()), None);
    }
}
