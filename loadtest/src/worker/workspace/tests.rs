//! Tests of the simulated tab, its lists and their audit.

use super::list_audit::{ListAudit, LoadedLists};
use super::shown_list::ShownList;
use super::tab::{OpenPage, SimulatedTab, TabCall};
use crate::scenario::WorkspaceMode;
use frontdesk_client::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{self, event::Body, server_frame::Frame};
use serde_json::{Value, json};
use uuid::Uuid;

fn id_of(number: u32) -> String {
    Uuid::from_u128(number.into()).to_string()
}

fn time_of(number: u32) -> ProtoTimestamp {
    ProtoTimestamp { seconds: number.into(), nanos: 0 }
}

fn state_of(number: u32) -> v1::ConversationState {
    let last_event_at = Some(time_of(number));
    v1::ConversationState { conversation_id: id_of(number), last_event_at, ..Default::default() }
}

fn event_of(number: u32, seq: u32, body: Option<Body>) -> v1::Event {
    let at = Some(time_of(number));
    v1::Event { conversation_id: id_of(number), seq, at, body, ..Default::default() }
}

/// Each number is also the sort value and the time of its row.
fn list_push(added: &[u32], removed: &[u32], total_size: u32) -> v1::ListPush {
    let row = |&n: &u32| v1::PushedRow { conversation: Some(state_of(n)), sort_value: n.into() };
    let rows = added.iter().map(row).collect();
    let removed_ids = removed.iter().copied().map(id_of).collect();
    v1::ListPush { rows, removed_ids, total_size, ..Default::default() }
}

fn loaded_lists(numbers: &[u32]) -> LoadedLists {
    let conversations = numbers.iter().copied().map(state_of).collect();
    let total_size = numbers.len() as u32;
    let page = v1::ListConversationsResponse { conversations, total_size, ..Default::default() };
    LoadedLists { views: Vec::new(), pages: vec![page] }
}

fn open_tab(page: OpenPage, mode: WorkspaceMode) -> SimulatedTab {
    let mine = v1::ListConversationsRequest {
        state: v1::ListedState::Open.into(),
        assignee: "me".into(),
        order: v1::ListOrder::Activity.into(),
        ..Default::default()
    };

    let mut tab = SimulatedTab::new(page, mode, 0);
    tab.handle_welcome();
    tab.handle_push(&Frame::Inbox(v1::InboxPush::default()));
    tab.show_views(vec![v1::View { query: Some(mine), ..Default::default() }]);
    tab
}

fn accept_chat(tab: &mut SimulatedTab, number: u32) {
    let visitor = Some(v1::Participant::default());
    tab.handle_push(&Frame::Offer(v1::OfferPush { visitor, ..Default::default() }));
    tab.chats.handle_event(&event_of(number, 1, Some(Body::Started(Default::default()))));
    tab.open_new_chat(&event_of(number, 2, None));
}

/// In the form of `workspace-calls.json`.
fn take_step(tab: &mut SimulatedTab) -> Value {
    let output = tab.take_output();
    let mut calls: Vec<&str> = output.calls.iter().map(<&'static str>::from).collect();
    calls.sort_unstable();

    let mut step = json!({ "calls": calls });
    let mut frames = std::collections::BTreeSet::new();
    for request in output.frames {
        if let Request::WatchInbox(watch) = &request {
            let describe = |list: &v1::WatchedList| json!({"query": list.query, "size": list.size});
            step["lists"] = watch.lists.iter().map(describe).collect();
        }
        let frame = json!(v1::ClientFrame { request: Some(request), id: 0 });
        frames.extend(frame.as_object().unwrap().keys().cloned());
    }
    step["frames"] = json!(frames);
    step
}

#[test]
fn tab_sends_the_requests_of_a_browser() {
    let recorded: Value = serde_json::from_str(include_str!("workspace-calls.json")).unwrap();
    let mut live = open_tab(OpenPage::Live, WorkspaceMode::Pushed);
    assert_eq!(take_step(&mut live), recorded["open Live"]);

    let mut tab = open_tab(OpenPage::Inbox, WorkspaceMode::Pushed);
    assert_eq!(take_step(&mut tab), recorded["open the inbox"]);

    tab.handle_push(&Frame::List(list_push(&[9], &[], 1)));
    tab.handle_push(&Frame::Inbox(v1::InboxPush::default()));
    assert_eq!(take_step(&mut tab), recorded["see a change"]);

    for number in [1, 2] {
        accept_chat(&mut tab, number);
        assert_eq!(take_step(&mut tab), recorded["accept a chat"]);
    }

    tab.chats.show_chat(&id_of(1));
    assert_eq!(take_step(&mut tab), recorded["return to a chat"]);

    tab.chats.handle_event(&event_of(1, 3, None));
    assert_eq!(take_step(&mut tab), recorded["see a message"]);

    tab.handle_welcome();
    assert_eq!(take_step(&mut tab), recorded["reconnect"]);
}

#[test]
fn reloading_tab_loads_everything_after_a_change() {
    let mut tab = open_tab(OpenPage::Inbox, WorkspaceMode::Reloading);
    tab.take_output();

    let changed_at = Some(time_of(1));
    tab.handle_push(&Frame::Inbox(v1::InboxPush { changed_at, ..Default::default() }));

    use TabCall::{ListAlerts, ListConversations, ListViews};
    assert!(matches!(tab.take_output().calls[..], [ListViews, ListAlerts, ListConversations(..)]));
}

#[test]
fn lag_leaves_out_snapshots_and_rows_that_move_up() {
    let mut list = ShownList::new(v1::ListConversationsRequest::default(), 2);
    assert!(list.apply_push(&list_push(&[5, 4], &[], 5)).is_empty());
    assert!(list.apply_push(&list_push(&[3], &[5], 4)).is_empty());
    assert_eq!(list.apply_push(&list_push(&[6], &[3], 5)), [time_of(6)]);
}

#[test]
fn audit_reports_a_difference_that_stays() {
    let mut tab = open_tab(OpenPage::Inbox, WorkspaceMode::Pushed);
    tab.handle_push(&Frame::List(list_push(&[2, 1], &[], 2)));
    let audit = |tab: &SimulatedTab, stored: &[u32]| {
        let mut audit = ListAudit::default();
        (0..10).find_map(|_| audit.compare_lists(tab, &loaded_lists(stored))).unwrap().join("; ")
    };

    assert_eq!(audit(&tab, &[2, 1]), "");
    assert!(audit(&tab, &[3, 2, 1]).contains("lacks"));
    assert!(audit(&tab, &[2]).contains("should not have"));
    assert!(audit(&tab, &[1, 2]).contains("wrong order"));

    accept_chat(&mut tab, 3);
    assert!(audit(&tab, &[2, 1]).contains("Mine does not show the assignment"));
}

#[test]
fn audit_accepts_a_push_that_was_on_its_way() {
    let mut tab = open_tab(OpenPage::Inbox, WorkspaceMode::Pushed);
    let mut audit = ListAudit::default();
    assert_eq!(audit.compare_lists(&tab, &loaded_lists(&[1])), None);

    tab.handle_push(&Frame::List(list_push(&[1], &[], 1)));

    assert_eq!(audit.compare_lists(&tab, &loaded_lists(&[1])), Some(Vec::new()));
}
