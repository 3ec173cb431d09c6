//! A trace collector: receives spans over OTLP, so that tests can check them.

use crate::deadline::wait_until;
use crate::process::free_addresses;
use opentelemetry_proto::tonic::collector::trace::v1::trace_service_server::{
    TraceService, TraceServiceServer,
};
use opentelemetry_proto::tonic::collector::trace::v1::{
    ExportTraceServiceRequest, ExportTraceServiceResponse,
};
use opentelemetry_proto::tonic::common::v1::any_value::Value;
use opentelemetry_proto::tonic::common::v1::{AnyValue, KeyValue};
use opentelemetry_proto::tonic::trace::v1::Span;
use parking_lot::Mutex;
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::task::JoinHandle;
use tonic::{Request, Response, Status};

/// The spans of a message. Each is a child of the one before it.
pub const MESSAGE_SPAN_NAMES: [&str; 6] = [
    "gateway.request",
    "sessions.command",
    "sessions.mailbox",
    "journal.commit",
    "bus.publish",
    "gateway.delivery",
];

/// A span with the attributes of the process that sent it.
#[derive(Debug, Clone, PartialEq)]
pub struct ReceivedSpan {
    /// Attributes of the process.
    pub process_attributes: Vec<KeyValue>,
    pub span: Span,
}

impl ReceivedSpan {
    /// A text attribute of the span.
    pub fn span_attribute(&self, name: &str) -> Option<String> {
        find_text_attribute(&self.span.attributes, name)
    }

    /// A text attribute of the process.
    pub fn process_attribute(&self, name: &str) -> Option<String> {
        find_text_attribute(&self.process_attributes, name)
    }

    /// Whether this span is a child of `parent` in the same trace.
    pub fn is_child_of(&self, parent: &Self) -> bool {
        let child_span = &self.span;
        let parent_span = &parent.span;
        child_span.trace_id == parent_span.trace_id
            && child_span.parent_span_id == parent_span.span_id
    }
}

fn find_text_attribute(attributes: &[KeyValue], name: &str) -> Option<String> {
    let attribute = attributes.iter().find(|attribute| attribute.key == name)?;
    match &attribute.value {
        Some(AnyValue { value: Some(Value::StringValue(text)) }) => Some(text.clone()),
        _ => None,
    }
}

#[derive(Clone, Default)]
struct SpanReceiver(Arc<Mutex<Vec<ReceivedSpan>>>);

#[tonic::async_trait]
impl TraceService for SpanReceiver {
    async fn export(
        &self,
        request: Request<ExportTraceServiceRequest>,
    ) -> Result<Response<ExportTraceServiceResponse>, Status> {
        for process_spans in request.into_inner().resource_spans {
            let process_attributes = process_spans.resource.unwrap_or_default().attributes;
            for span in process_spans.scope_spans.into_iter().flat_map(|scope| scope.spans) {
                self.0
                    .lock()
                    .push(ReceivedSpan { process_attributes: process_attributes.clone(), span });
            }
        }
        Ok(Response::new(ExportTraceServiceResponse::default()))
    }
}

pub struct TraceCollector {
    receiver: SpanReceiver,
    address: SocketAddr,
    task: JoinHandle<()>,
}

impl Drop for TraceCollector {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl TraceCollector {
    pub fn start() -> Self {
        let address: SocketAddr = free_addresses(1)[0].parse().expect("invalid address");
        let receiver = SpanReceiver::default();
        let service = TraceServiceServer::new(receiver.clone());
        // Ends when the collector is dropped.
        let task = tokio::spawn(async move {
            let server = tonic::transport::Server::builder().add_service(service).serve(address);
            server.await.expect("cannot serve the trace collector");
        });
        Self { receiver, address, task }
    }

    /// Settings that make a process send this share of its traces here.
    pub fn trace_settings(&self, ratio: f64) -> [(String, String); 2] {
        let setting = |name: &str, value| (format!("telemetry.traces.{name}"), value);
        let endpoint = format!("http://{}", self.address);
        [setting("endpoint", endpoint), setting("sample_ratio", ratio.to_string())]
    }

    pub fn received_spans(&self) -> Vec<ReceivedSpan> {
        self.receiver.0.lock().clone()
    }

    /// Waits until `find` returns a value for the received spans.
    pub async fn wait_for_spans<T>(
        &self,
        description: &str,
        find: impl Fn(&[ReceivedSpan]) -> Option<T>,
    ) -> T {
        wait_until(description.to_owned(), || async { find(&self.received_spans()) }).await
    }
}

/// The spans of one message: from the frame with this kind of request to the delivery to this kind
/// of reader. Each span is a child of the one before it.
pub fn find_message_trace(
    spans: &[ReceivedSpan],
    reader: &str,
    request: &str,
) -> Option<Vec<ReceivedSpan>> {
    let is_delivery_to_reader = |received: &&ReceivedSpan| {
        received.span.name == MESSAGE_SPAN_NAMES[5]
            && received.span_attribute("reader").as_deref() == Some(reader)
    };
    spans.iter().filter(is_delivery_to_reader).find_map(|delivery| {
        let mut trace = vec![delivery.clone()];
        while !trace[0].span.parent_span_id.is_empty() {
            let parent = spans.iter().find(|other| trace[0].is_child_of(other))?;
            trace.insert(0, parent.clone());
        }
        let names: Vec<_> = trace.iter().map(|received| received.span.name.as_str()).collect();
        (names == MESSAGE_SPAN_NAMES
            && trace[0].span_attribute("request").as_deref() == Some(request))
        .then_some(trace)
    })
}
