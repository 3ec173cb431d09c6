//! The metrics of the gateway. Their handles are created once, and all labels have a closed set of
//! values.

use crate::live::frames::outbox::HARD_LIMIT_FRAMES;
use frontdesk_proto::client_errors::CloseCode;
use metrics::{Counter, Gauge, Histogram, counter, gauge, histogram};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum TransportKind {
    WebSocketProtobuf,
    WebSocketJson,
    Grpc,
    Http,
}

impl TransportKind {
    pub(crate) const ALL: [Self; 4] =
        [Self::WebSocketProtobuf, Self::WebSocketJson, Self::Grpc, Self::Http];

    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Self::WebSocketProtobuf => "ws_protobuf",
            Self::WebSocketJson => "ws_json",
            Self::Grpc => "grpc",
            Self::Http => "http",
        }
    }
}

pub(crate) struct TransportMetrics {
    pub(crate) connections: Gauge,
    pub(crate) batches_in: Counter,
    pub(crate) bytes_in: Counter,
    /// Requests from clients.
    pub(crate) frames_in: Counter,
    /// Bytes sent to clients.
    pub(crate) bytes_out: Counter,
}

/// Handles of metrics that are updated often.
pub(crate) struct GatewayMetrics {
    transports: [TransportMetrics; 4],
    /// Events and hints that were put into outboxes.
    pub(crate) delivered_frames: Counter,
    /// Hints that were dropped because a reader was slow.
    pub(crate) dropped_hints: Counter,
    /// Pages of history that were read for readers who had missed events.
    pub(crate) catch_up_pages: Counter,
    /// Losses that the bus has reported.
    pub(crate) bus_losses: Counter,
    /// Readers who had missed an event, as detected by a head beacon.
    pub(crate) detected_gaps: Counter,
    /// Deliveries that could not be decoded.
    pub(crate) undecodable_deliveries: Counter,
    /// Frames waiting in an outbox, measured at each ping.
    pub(crate) outbox_depth: Histogram,
    /// Time from the receipt of a message to its acknowledgement.
    pub(crate) acknowledgement_time: Histogram,
    /// Time from the receipt of an event's command by the owner to a reader's outbox.
    pub(crate) delivery_time: Histogram,
}

impl GatewayMetrics {
    pub(crate) fn new() -> Self {
        gauge!("frontdesk_gateway_outbox_limit").set(HARD_LIMIT_FRAMES as f64);
        Self {
            transports: TransportKind::ALL.map(|kind| {
                let name = kind.as_str();
                TransportMetrics {
                    connections: gauge!("frontdesk_gateway_connections", "transport" => name),
                    batches_in: counter!("frontdesk_gateway_received_batches_total", "transport" => name),
                    bytes_in: counter!("frontdesk_gateway_received_bytes_total", "transport" => name),
                    frames_in: counter!("frontdesk_gateway_received_frames_total", "transport" => name),
                    bytes_out: counter!("frontdesk_gateway_sent_bytes_total", "transport" => name),
                }
            }),
            delivered_frames: counter!("frontdesk_gateway_delivered_frames_total"),
            dropped_hints: counter!("frontdesk_gateway_hints_dropped_total"),
            catch_up_pages: counter!("frontdesk_gateway_history_pages_total"),
            bus_losses: counter!("frontdesk_gateway_bus_losses_total"),
            detected_gaps: counter!("frontdesk_gateway_gaps_detected_total"),
            undecodable_deliveries: counter!("frontdesk_gateway_unreadable_deliveries_total"),
            outbox_depth: histogram!("frontdesk_gateway_outbox_depth"),
            acknowledgement_time: histogram!("frontdesk_gateway_acknowledgement_seconds"),
            delivery_time: histogram!("frontdesk_gateway_delivery_seconds"),
        }
    }

    pub(crate) fn transport_metrics(&self, kind: TransportKind) -> &TransportMetrics {
        &self.transports[kind as usize]
    }

    /// Counts a connection that the gateway ended.
    pub(crate) fn count_connection_closed_by_gateway(&self, code: CloseCode) {
        counter!("frontdesk_gateway_closes_total", "reason" => code.metric_label()).increment(1);
    }
}
