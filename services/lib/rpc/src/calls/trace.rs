//! Deadlines and traces of unary calls between processes.
//!
//! The `traceparent` of a recorded trace travels as metadata. It is trusted only here, on internal
//! ports. The mark of periodic work travels in the same way.

use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_proto::convert::error_from_rpc_status;
use frontdesk_telemetry::WorkCause;
use frontdesk_telemetry::traces::{self, Span};
use std::time::Duration;
use tonic::metadata::{MetadataMap, MetadataValue};
use tonic::{Request, Response, Status};

/// The metadata key defined by W3C Trace Context.
const TRACEPARENT: &str = "traceparent";
const PERIODIC_MARK: &str = "frontdesk-periodic";

/// The names under which a call appears in traces.
#[derive(Debug, Clone, Copy)]
pub struct CallTraceLabels<'a> {
    pub span_name: &'static str,
    /// The role or its gRPC service.
    pub role: &'a str,
    pub call: &'a str,
}

impl CallTraceLabels<'_> {
    fn set_span_attributes(&self, span: &mut Span) {
        span.set_attribute("role", self.role.to_owned());
        span.set_attribute("call", self.call.to_owned());
    }
}

/// Makes a call. Sends its deadline along, so that the other process can stop in time.
///
/// # Errors
/// The error of the other process, or `DeadlineExceeded`.
pub(super) async fn send_traced_call<T, R, F>(
    labels: CallTraceLabels<'_>,
    message: T,
    deadline: Duration,
    send: impl FnOnce(Request<T>) -> F,
) -> Result<R, Status>
where
    F: Future<Output = Result<Response<R>, Status>>,
{
    let mut request = Request::new(message);
    request.set_timeout(deadline);
    if WorkCause::current().is_periodic() {
        request.metadata_mut().insert(PERIODIC_MARK, MetadataValue::from_static("true"));
    }

    let mut span = traces::begin_child_span(labels.span_name, traces::TraceSpanKind::Client);
    if let Some(span) = &mut span {
        labels.set_span_attributes(span);
        insert_trace_context(request.metadata_mut(), span.context());
    }
    let answer = match tokio::time::timeout(deadline, send(request)).await {
        Ok(answer) => answer.map(Response::into_inner),
        Err(_) => Err(Status::deadline_exceeded("the other process did not answer in time")),
    };
    finish_call_span(span, &answer);
    answer
}

/// Answers a call. Calls that `handler` makes belong to the same trace.
pub async fn answer_traced_call<R>(
    metadata: &MetadataMap,
    labels: CallTraceLabels<'_>,
    handler: impl Future<Output = Result<R, Status>>,
) -> Result<Response<R>, Status> {
    let handler = WorkCause::periodic_if(metadata.contains_key(PERIODIC_MARK)).apply_to(handler);
    let answer = match read_sampled_trace_context(metadata) {
        None => handler.await,
        Some(parent) => {
            let mut span = Span::new_child(labels.span_name, traces::TraceSpanKind::Server, parent);
            labels.set_span_attributes(&mut span);
            let answer = traces::run_in_trace_context(span.context(), handler).await;
            finish_call_span(Some(span), &answer);
            answer
        }
    };
    answer.map(Response::new)
}

fn finish_call_span<R>(span: Option<Span>, answer: &Result<R, Status>) {
    if let Some(span) = span {
        span.end_with_outcome(
            answer.as_ref().map_err(|status| error_from_rpc_status(status).metric_label()),
        );
    }
}

fn insert_trace_context(metadata: &mut MetadataMap, context: TraceContext) {
    // Contains only digits and hyphens, so parsing never fails.
    if let Ok(value) = context.to_string().parse() {
        metadata.insert(TRACEPARENT, value);
    }
}

/// `None` unless the trace is recorded.
fn read_sampled_trace_context(metadata: &MetadataMap) -> Option<TraceContext> {
    let text = metadata.get(TRACEPARENT)?.to_str().ok()?;
    TraceContext::parse_traceparent(text).filter(|context| context.sampled)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_sampled_trace_context_is_read() {
        let context = TraceContext::new(1 << 90 | 3, 7, true).unwrap();
        let mut metadata = MetadataMap::new();
        assert_eq!(read_sampled_trace_context(&metadata), None);
        insert_trace_context(&mut metadata, context);
        assert_eq!(read_sampled_trace_context(&metadata), Some(context));
        insert_trace_context(&mut metadata, TraceContext { sampled: false, ..context });
        assert_eq!(read_sampled_trace_context(&metadata), None);
        for malformed in ["", "00-1-2-01", "not a trace"] {
            metadata.insert(TRACEPARENT, malformed.parse().unwrap());
            assert_eq!(read_sampled_trace_context(&metadata), None, "{malformed}");
        }
    }

    const SITE_CALL: CallTraceLabels<'static> =
        CallTraceLabels { span_name: "x", role: "desk", call: "site" };

    #[tokio::test(start_paused = true)]
    async fn call_sends_and_enforces_its_deadline() {
        let call = send_traced_call(SITE_CALL, (), Duration::from_secs(3), |request| async move {
            assert!(request.metadata().contains_key("grpc-timeout"));
            assert!(!request.metadata().contains_key(TRACEPARENT), "the trace is not recorded");
            std::future::pending::<Result<Response<()>, Status>>().await
        });
        assert_eq!(call.await.unwrap_err().code(), tonic::Code::DeadlineExceeded);
        let answered = answer_traced_call(&MetadataMap::new(), SITE_CALL, async { Ok(5) }).await;
        assert_eq!(answered.unwrap().into_inner(), 5);
    }

    #[tokio::test]
    async fn periodic_call_is_periodic_in_the_other_process() {
        let remote_handler = |request: Request<()>| {
            WorkCause::Demand.apply_to(async move {
                let work = async { Ok(WorkCause::current()) };
                answer_traced_call(request.metadata(), SITE_CALL, work).await
            })
        };

        for cause in [WorkCause::Demand, WorkCause::Periodic] {
            let call = send_traced_call(SITE_CALL, (), Duration::from_secs(3), remote_handler);
            assert_eq!(cause.apply_to(call).await.unwrap(), cause);
        }
    }

    #[tokio::test]
    async fn recorded_call_has_client_and_server_spans() {
        let captured = traces::capture_spans();
        let root = TraceContext::new(11 << 70, 4, true).unwrap();
        let remote_handler = |request: Request<()>| async move {
            let work = async {
                let onward = traces::begin_child_span("onward", traces::TraceSpanKind::Internal);
                onward.expect("the handler runs in the recorded trace").end();
                Err::<(), _>(Status::unavailable("not now"))
            };
            answer_traced_call(request.metadata(), SITE_CALL, work).await
        };
        let call = send_traced_call(SITE_CALL, (), Duration::from_secs(3), remote_handler);
        traces::run_in_trace_context(root, call).await.unwrap_err();

        let spans = captured.ended_spans_of(root);
        let [onward, server, client] = &spans[..] else { panic!("{spans:#?}") };
        assert_eq!(
            (client.parent_span_id, server.parent_span_id, onward.parent_span_id),
            (4, client.span_id, server.span_id)
        );
        let failures = [client, server, onward].map(|span| span.failure.as_deref());
        assert_eq!(failures, [Some("unavailable"), Some("unavailable"), None]);
    }
}
