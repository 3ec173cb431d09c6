//! The metrics of the gateway. Their handles are created once, and all labels have a closed set of
//! values.

use crate::live::frames::outbox::HARD_LIMIT_FRAMES;
use frontdesk_proto::client_errors::CloseCode;
use frontdesk_telemetry::metric_catalog::{self, Counter, Gauge, Histogram};
use std::time::Duration;

pub(crate) const BUSIEST_SITES_INTERVAL: Duration = Duration::from_secs(10);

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
    /// Readers who had missed an event, as detected by a check of the heads.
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
        metric_catalog::GATEWAY_OUTBOX_LIMIT.set(HARD_LIMIT_FRAMES as f64);
        Self {
            transports: TransportKind::ALL.map(|kind| {
                let name = kind.as_str();
                TransportMetrics {
                    connections: metric_catalog::GATEWAY_CONNECTIONS.with_labels([name]),
                    batches_in: metric_catalog::GATEWAY_RECEIVED_BATCHES.with_labels([name]),
                    bytes_in: metric_catalog::GATEWAY_RECEIVED_BYTES.with_labels([name]),
                    bytes_out: metric_catalog::GATEWAY_SENT_BYTES.with_labels([name]),
                }
            }),
            delivered_frames: metric_catalog::GATEWAY_DELIVERED_FRAMES.handle(),
            dropped_hints: metric_catalog::GATEWAY_HINTS_DROPPED.handle(),
            catch_up_pages: metric_catalog::GATEWAY_HISTORY_PAGES.handle(),
            bus_losses: metric_catalog::GATEWAY_BUS_LOSSES.handle(),
            detected_gaps: metric_catalog::GATEWAY_GAPS_DETECTED.handle(),
            undecodable_deliveries: metric_catalog::GATEWAY_UNREADABLE_DELIVERIES.handle(),
            outbox_depth: metric_catalog::GATEWAY_OUTBOX_DEPTH.handle(),
            acknowledgement_time: metric_catalog::GATEWAY_ACKNOWLEDGEMENT_SECONDS.handle(),
            delivery_time: metric_catalog::GATEWAY_DELIVERY_SECONDS.handle(),
        }
    }

    pub(crate) fn transport_metrics(&self, kind: TransportKind) -> &TransportMetrics {
        &self.transports[kind as usize]
    }

    /// Counts a connection that the gateway ended.
    pub(crate) fn count_connection_closed_by_gateway(&self, code: CloseCode) {
        metric_catalog::GATEWAY_CLOSES.with_labels([code.metric_label()]).increment(1);
    }
}
