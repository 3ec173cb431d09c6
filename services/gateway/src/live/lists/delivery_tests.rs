//! Tests that a watched list follows the deliveries of the couriers, also if they are lost or late.
//! The clock is paused, and no step takes as long as an audit unless it says so.

use super::start_watching_inbox;
use crate::live::delivery::conversation_follower::take_pushed_frames;
use crate::live::delivery::loss_recovery::start_recovery;
use crate::live::registry::ReaderConnection;
use crate::testing::{GatewayFixture, new_reader, system_time};
use frontdesk_core::ids::Seq;
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::conversations::inbox::{IndexedRow, ListChanges, ListedPhase};
use frontdesk_desk_rpc::desk_api::ListEntry;
use frontdesk_desk_rpc::written_rows::{WrittenEntry, WrittenRows};
use frontdesk_fakes::{conversation_id, demo_site, test_agent_id, test_gateway_id};
use frontdesk_proto::internal::{Delivery, DeliveryBatch, ListDelivery, delivery::Kind};
use frontdesk_proto::v1::{self, server_frame::Frame};
use frontdesk_runtime::changes::ChangeTopic;
use prost::Message as _;
use serde_json::{from_value, json};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// Covers one round, but not the pause after which a list is read again.
const ROUND_WAIT: Duration = Duration::from_millis(500);

/// An agent who watches the list of all conversations.
struct WatchedGateway {
    fixture: GatewayFixture,
    reader: Arc<ReaderConnection>,
    /// By the id of the conversation.
    previews: BTreeMap<String, String>,
}

impl WatchedGateway {
    async fn start() -> Self {
        let fixture = GatewayFixture::start().await;
        let reader = new_reader(UserRole::Agent, test_agent_id().as_uuid());
        let request = from_value(json!({ "enabled": true, "lists": [{}] })).unwrap();
        start_watching_inbox(&fixture.gateway.shared.live, &reader, request).unwrap();

        sleep(ROUND_WAIT).await;
        Self { fixture, reader, previews: BTreeMap::new() }
    }

    /// Stores the row of conversation `n`, and returns its delivery. The preview tells whether the
    /// gateway has taken the content from the desk or from the delivery.
    fn commit_row(&self, n: u128, phase: ListedPhase) -> WrittenRows {
        let id = conversation_id(n);
        let changed_after = self.fixture.desk.list_clock();
        let changed_at = changed_after + 1;
        let row = IndexedRow {
            flags: phase.flag(),
            terms: Box::default(),
            sort_values: [1; 6],
            alert: None,
            head: Seq::new(1),
            changed_at,
        };
        let stored = (row.clone(), build_entry(n, "stored"));
        self.fixture.desk.list_rows.lock().insert(id, stored);

        // The system's clock goes on, so the entry must stay recent on a slow machine.
        let last_event_at = system_time() + Millis::from_mins(10);
        let entry = WrittenEntry { changed_at, last_event_at, entry: build_entry(n, "delivered") };
        let rows = vec![(id, row)];
        let changes = ListChanges { rows, changed_until: changed_at, ..Default::default() };
        WrittenRows { changed_after, changes, entries: vec![entry] }
    }

    fn deliver_rows(&self, written: &WrittenRows) {
        let written_rows = serde_json::to_vec(written).unwrap().into();
        self.publish_delivery(ListDelivery { written_rows, ..Default::default() });
    }

    fn publish_delivery(&self, delivery: ListDelivery) {
        let kind = Some(Kind::List(ListDelivery { site: demo_site().to_string(), ..delivery }));
        let batch = DeliveryBatch { deliveries: vec![Delivery { kind }], published_at_ms: 0 };
        let bus = &self.fixture.gateway.shared.live.deps.bus;
        bus.publish_to_gateway(&test_gateway_id(), batch.encode_to_vec().into());
    }

    /// In the order of the conversations' numbers.
    async fn previews_after_round(&mut self) -> Vec<String> {
        sleep(ROUND_WAIT).await;
        for frame in take_pushed_frames(&self.reader) {
            let Frame::List(push) = frame else { continue };
            self.previews.retain(|id, _| !push.is_snapshot && !push.removed_ids.contains(id));
            let states = push.rows.into_iter().filter_map(|row| row.conversation);
            self.previews.extend(states.map(|state| (state.conversation_id, state.preview)));
        }
        self.previews.values().cloned().collect()
    }

    fn count_desk_reads(&self) -> [usize; 3] {
        let calls = ["read_last_inbox_change", "read_list_changes", "load_list_entries"];
        calls.map(|call| self.fixture.calls.count(call))
    }
}

fn build_entry(n: u128, preview: &str) -> ListEntry {
    let id = conversation_id(n);
    let audience = json!({ "queue": "sales", "is_private": false, "involved": [], "current": [] });
    let state = v1::ConversationState {
        conversation_id: id.to_string(),
        preview: preview.into(),
        head_seq: 1,
        ..Default::default()
    };
    ListEntry { id, audience: from_value(audience).unwrap(), state }
}

#[tokio::test(start_paused = true)]
async fn deliveries_cost_no_call_even_if_they_overtake_each_other() {
    let mut gateway = WatchedGateway::start().await;
    let reads_at_start = gateway.count_desk_reads();

    let [first, second] = [1, 2].map(|n| gateway.commit_row(n, ListedPhase::Inbox));
    gateway.deliver_rows(&second);
    gateway.deliver_rows(&first);

    assert_eq!(gateway.previews_after_round().await, ["delivered", "delivered"]);
    assert_eq!(gateway.count_desk_reads(), reads_at_start);
}

#[tokio::test(start_paused = true)]
async fn next_delivery_reveals_a_lost_one() {
    let mut gateway = WatchedGateway::start().await;

    gateway.commit_row(1, ListedPhase::Inbox);
    gateway.deliver_rows(&gateway.commit_row(2, ListedPhase::Inbox));

    assert_eq!(gateway.previews_after_round().await, ["stored", "stored"]);
}

#[tokio::test(start_paused = true)]
async fn late_row_does_not_bring_a_resolved_conversation_back() {
    let mut gateway = WatchedGateway::start().await;
    let opened = gateway.commit_row(1, ListedPhase::Inbox);
    gateway.deliver_rows(&gateway.commit_row(1, ListedPhase::Resolved));
    assert!(gateway.previews_after_round().await.is_empty());
    let reads_before = gateway.count_desk_reads();

    gateway.deliver_rows(&opened);

    assert!(gateway.previews_after_round().await.is_empty());
    assert_eq!(gateway.count_desk_reads(), reads_before);
}

#[tokio::test(start_paused = true)]
async fn undelivered_row_is_read_after_a_reconnect_a_notice_or_an_audit() {
    let mut gateway = WatchedGateway::start().await;
    gateway.commit_row(1, ListedPhase::Inbox);
    assert!(gateway.previews_after_round().await.is_empty(), "the gateway polls");

    // The bus reports a new subscription as a loss of any sender.
    start_recovery(&gateway.fixture.gateway.shared.live, None);
    assert_eq!(gateway.previews_after_round().await.len(), 1);

    gateway.commit_row(2, ListedPhase::Inbox);
    gateway.fixture.desk.announce(ChangeTopic::Workspaces).await;
    assert_eq!(gateway.previews_after_round().await.len(), 2);

    // A failover has lost the first row, which no change reports.
    gateway.fixture.desk.list_rows.lock().remove(&conversation_id(1));
    gateway.commit_row(3, ListedPhase::Inbox);
    sleep(Duration::from_secs(60)).await;
    gateway.previews_after_round().await;
    let expected = [2, 3].map(|n| conversation_id(n).to_string());
    assert_eq!(Vec::from_iter(gateway.previews.into_keys()), expected);
}

#[tokio::test(start_paused = true)]
async fn content_of_a_late_courier_is_not_shown() {
    let mut gateway = WatchedGateway::start().await;
    let mut written = gateway.commit_row(1, ListedPhase::Inbox);
    written.entries[0].last_event_at = Timestamp::ZERO;

    gateway.deliver_rows(&written);

    assert_eq!(gateway.previews_after_round().await, ["stored"]);
}

#[tokio::test(start_paused = true)]
async fn plain_message_renews_the_preview_of_a_shown_chat() {
    let mut gateway = WatchedGateway::start().await;
    gateway.deliver_rows(&gateway.commit_row(1, ListedPhase::Waiting));
    assert_eq!(gateway.previews_after_round().await, ["delivered"]);

    let chat_ids = conversation_id(1).as_bytes().to_vec().into();
    gateway.publish_delivery(ListDelivery { chat_ids, chat_heads: vec![2], ..Default::default() });

    assert_eq!(gateway.previews_after_round().await, ["stored"]);
}
