//! Statistics of the gateway's connections, for operators. They contain numbers, ids and network
//! addresses, never names or messages.

use crate::live::connection_table::ConnectionStatus;
use crate::live::registry::ConversationReader;
use crate::live::state::LiveState;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::limits::BusyRequester;
use serde::Serialize;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::time::Instant;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct ConnectionStateStatistics {
    pub transport: &'static str,
    /// `awaiting_hello` before the Hello, then `visitor` or `staff`, or `closing`.
    pub state: &'static str,
    pub connections: usize,
    /// Connections with so much waiting output that they receive no new events for now.
    pub paused: usize,
    /// Frames that wait to be written to these connections.
    pub waiting_frames: usize,
    pub waiting_bytes: usize,
    /// The largest number of waiting bytes of a single connection.
    pub max_waiting_bytes: usize,
    pub oldest_seconds: u64,
}

/// A connection whose client does not read its waiting output.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct SlowReader {
    pub connection: String,
    pub transport: &'static str,
    /// As in [`ConnectionStateStatistics`].
    pub state: &'static str,
    /// Frames that wait to be written.
    pub waiting_frames: usize,
    pub waiting_bytes: usize,
    /// Whether the connection receives no new events for now.
    pub paused: bool,
    pub age_seconds: u64,
}

/// Reads statistics of a running gateway's connections.
#[derive(Clone)]
pub struct ConnectionInspector(Arc<LiveState>);

impl ConnectionInspector {
    pub(crate) fn new(shared: Arc<LiveState>) -> Self {
        Self(shared)
    }

    /// All connections, grouped by transport and state.
    pub fn connection_groups(&self) -> Vec<ConnectionStateStatistics> {
        let mut groups = BTreeMap::new();
        let now = Instant::now();
        for status in self.0.connection_table.connection_statuses() {
            let transport = status.transport.as_str();
            let state = connection_state(&status);
            let group = groups.entry((status.transport, state)).or_insert_with(|| {
                ConnectionStateStatistics { transport, state, ..Default::default() }
            });
            let (frames, bytes) = status.outbox.waiting_frames_and_bytes();
            group.connections += 1;
            group.paused += usize::from(!status.outbox.has_room());
            group.waiting_frames += frames;
            group.waiting_bytes += bytes;
            group.max_waiting_bytes = group.max_waiting_bytes.max(bytes);
            group.oldest_seconds = group.oldest_seconds.max((now - status.connected_at).as_secs());
        }
        groups.into_values().collect()
    }

    pub fn conversation_readers(&self, id: ConversationId) -> Vec<ConversationReader> {
        self.0.registry.describe_readers(id)
    }

    /// The busiest sites, networks, conversations and people of the last minute, at most `limit` of
    /// each.
    pub fn busiest_requesters(&self, limit: usize) -> Vec<BusyRequester> {
        self.0.limiter.busiest_requesters(limit)
    }

    /// Pages that were rejected within the last hour: one sentence per page, with the setting that
    /// would allow it.
    pub fn rejected_pages(&self) -> Vec<String> {
        self.0.rejected_pages.describe_rejected_pages()
    }

    /// The connections with the most waiting bytes, at most `limit`. Connections without waiting
    /// output are left out.
    pub fn slowest_readers(&self, limit: usize) -> Vec<SlowReader> {
        let now = Instant::now();
        let slow = |status: ConnectionStatus| {
            let (waiting_frames, waiting_bytes) = status.outbox.waiting_frames_and_bytes();
            (waiting_frames > 0).then(|| SlowReader {
                connection: status.connection.to_string(),
                transport: status.transport.as_str(),
                state: connection_state(&status),
                waiting_frames,
                waiting_bytes,
                paused: !status.outbox.has_room(),
                age_seconds: (now - status.connected_at).as_secs(),
            })
        };
        let mut slowest: Vec<_> =
            self.0.connection_table.connection_statuses().into_iter().filter_map(slow).collect();
        slowest.sort_by_key(|reader| Reverse(reader.waiting_bytes));
        slowest.truncate(limit);
        slowest
    }
}

fn connection_state(status: &ConnectionStatus) -> &'static str {
    match status.is_staff {
        _ if status.outbox.close_code().is_some() => "closing",
        None => "awaiting_hello",
        Some(true) => "staff",
        Some(false) => "visitor",
    }
}

#[cfg(test)]
mod tests {
    use crate::live::frames::outbox::FrameDurability;
    use crate::testing::GatewayFixture;

    #[tokio::test]
    async fn connections_are_grouped_and_slow_readers_listed() {
        let fixture = GatewayFixture::start().await;
        let inspector = fixture.gateway.inspector();
        assert_eq!(inspector.connection_groups(), []);
        let _visitor = fixture.connect_with_json(fixture.new_visitor_token()).await;
        let _agent = fixture.connect(fixture.agent_token()).await;
        let groups = inspector.connection_groups();
        let summaries: Vec<_> =
            groups.iter().map(|g| (g.transport, g.state, g.connections)).collect();
        assert_eq!(summaries.len(), 2, "{groups:?}");
        assert!(summaries.iter().any(|(_, state, count)| (*state, *count) == ("visitor", 1)));
        assert!(summaries.iter().any(|(_, state, count)| (*state, *count) == ("staff", 1)));

        // Held back, so that the connection's task cannot write it.
        let statuses = fixture.gateway.shared.live.connection_table.connection_statuses();
        let staff = statuses.iter().find(|status| status.is_staff == Some(true)).unwrap();
        staff.outbox.hold_frames();
        staff.outbox.push_frame(&[b'x'; 300_000], FrameDurability::Durable);
        let slowest = inspector.slowest_readers(10);
        assert_eq!(slowest.len(), 1, "{slowest:?}");
        assert_eq!((slowest[0].waiting_frames, slowest[0].paused), (1, true));
        assert_eq!(slowest[0].connection, staff.connection.to_string());
        assert!(
            inspector
                .connection_groups()
                .iter()
                .any(|g| g.paused == 1 && g.max_waiting_bytes > 299_999)
        );
        assert_eq!(inspector.slowest_readers(0), []);
    }
}
