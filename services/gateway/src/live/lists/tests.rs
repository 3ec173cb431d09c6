//! Tests the list of a client that does not read for a while.

use super::encoded_rows::{LoadedRow, LoadedRows};
use super::pushed_list::RoundPace;
use super::watcher::InboxWatcher;
use crate::live::delivery::conversation_follower::take_pushed_frames;
use crate::live::registry::ReaderConnection;
use crate::live::watchers::inbox_watches::InboxWatch;
use crate::testing::new_reader;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::UserRole;
use frontdesk_desk_core::conversations::inbox::{IndexedRow, ListChanges, ListIndex, ListedPhase};
use frontdesk_desk_fakes::TestSite;
use frontdesk_desk_rpc::desk_api::ListEntry;
use frontdesk_fakes::{agent_id, conversation_id};
use frontdesk_proto::v1::{self, server_frame::Frame};
use serde_json::{from_value, json};
use std::collections::BTreeSet;
use std::sync::Arc;
use tokio::sync::Notify;

fn watch_three_newest(reader: &Arc<ReaderConnection>) -> InboxWatcher {
    let request = from_value(json!({ "enabled": true, "lists": [{ "size": 3 }] })).unwrap();
    let watch = Arc::new(InboxWatch { reader: reader.clone(), request, served: Notify::new() });
    let mut site = TestSite::default();
    let account = Arc::new(site.add_account(agent_id(9), "Sam", UserRole::Agent).clone());

    let mut watcher = InboxWatcher::new(watch.clone());
    watcher.apply_watch(watch);
    watcher.update_access(&Arc::new(site.config), Some(&account));
    watcher
}

fn add_row(index: &mut ListIndex, n: u32) {
    let row = IndexedRow {
        flags: ListedPhase::Inbox.flag(),
        terms: Box::default(),
        sort_values: [n.into(); 6],
        alert: None,
        head: Seq::ZERO,
        changed_at: n.into(),
    };
    let rows = vec![(conversation_id(n.into()), row)];
    index.apply_changes(ListChanges { rows, ..Default::default() });
}

/// 300 of them are beyond the hard limit of an outbox.
fn load_large_row(id: ConversationId) -> (ConversationId, LoadedRow) {
    let audience =
        json!({ "queue": "general", "is_private": false, "involved": [], "current": [] });
    let state = v1::ConversationState {
        conversation_id: id.to_string(),
        preview: "x".repeat(10_000),
        ..Default::default()
    };
    (id, LoadedRow::new(ListEntry { id, audience: from_value(audience).unwrap(), state }))
}

fn push_lists(watcher: &mut InboxWatcher, index: &mut ListIndex) {
    let plans = watcher.plan_lists(index, RoundPace::new(1, 0));
    let rows = plans.iter().flat_map(|(_, plan)| &plan.outdated_rows);
    let mut loaded: LoadedRows = rows.map(|row| load_large_row(row.conversation)).collect();
    watcher.send_lists(plans, &mut loaded);
}

/// Returns the number of pushes.
fn read_pushes(reader: &ReaderConnection, shown: &mut BTreeSet<String>) -> usize {
    let frames = take_pushed_frames(reader);
    for frame in &frames {
        let Frame::List(push) = frame else { panic!("not a list: {frame:?}") };
        assert!(push.removed_ids.iter().all(|id| shown.remove(id)), "a push was lost");
        let states = push.rows.iter().filter_map(|row| row.conversation.as_ref());
        shown.extend(states.map(|state| state.conversation_id.clone()));
    }
    frames.len()
}

#[tokio::test(start_paused = true)]
async fn slow_client_skips_states_and_gets_the_current_list() {
    let reader = new_reader(UserRole::Agent, agent_id(9).as_uuid());
    let mut watcher = watch_three_newest(&reader);
    let mut index = ListIndex::new(1_000);
    let mut shown = BTreeSet::new();

    for n in 1..=300 {
        add_row(&mut index, n);
        push_lists(&mut watcher, &mut index);
    }
    assert!(!watcher.has_room());
    assert!(read_pushes(&reader, &mut shown) < 30);
    assert!(watcher.has_room());
    push_lists(&mut watcher, &mut index);

    assert_eq!(read_pushes(&reader, &mut shown), 1);
    assert_eq!(Vec::from_iter(shown), [298, 299, 300].map(|n| conversation_id(n).to_string()));
}
