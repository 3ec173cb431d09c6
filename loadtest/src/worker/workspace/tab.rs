//! Decides which requests a browser tab sends by itself. It has no I/O and no clock.
//! `workspace-calls.json` lists them, and tests compare that file with this code and with a real tab.

use super::own_chats::OwnChats;
use super::shown_list::ShownList;
use crate::scenario::WorkspaceMode;
use frontdesk_client::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{self, ConversationPhase, ListOrder, ListedState};
use std::time::Duration;

const LIST_ROWS: u32 = 50;
const BOARD_AGENTS: u32 = 30;
/// Accepting a chat opens the view Mine, so only one of this many agents has another view.
const AGENTS_PER_OTHER_VIEW: usize = 5;

/// No colleague looks at the same chat.
const VIEWING_INTERVAL: Duration = Duration::from_secs(60);
const LIVE_INTERVAL: Duration = Duration::from_secs(15);
const TICKS_PER_HEALTH_CHECK: u32 = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::worker) enum OpenPage {
    Inbox,
    Live,
}

/// A call of the API, by the name of its method.
#[derive(Debug, Clone, PartialEq, strum::IntoStaticStr)]
pub(super) enum TabCall {
    ListViews,
    ListAlerts,
    /// With the index of the list.
    ListConversations(usize, Box<v1::ListConversationsRequest>),
    ListChannels,
    GetHealth,
    GetWaitingCount,
    /// With the customer's id.
    GetCustomer(String),
    SearchConversations(String),
}

/// The work that a tab has decided on.
#[derive(Default)]
pub(super) struct TabOutput {
    pub(super) frames: Vec<Request>,
    pub(super) calls: Vec<TabCall>,
    /// When the changes happened that the lists have just shown.
    pub(super) change_times: Vec<ProtoTimestamp>,
}

pub(super) struct SimulatedTab {
    pub(super) views: Vec<v1::View>,
    /// The index of a list is its id.
    pub(super) lists: Vec<ShownList>,
    pub(super) chats: OwnChats,
    page: OpenPage,
    is_pushed: bool,
    user_number: usize,
    last_inbox_push: Option<v1::InboxPush>,
    tick_count: u32,
    output: TabOutput,
}

impl SimulatedTab {
    pub(super) fn new(page: OpenPage, mode: WorkspaceMode, user_number: u32) -> Self {
        Self {
            views: Vec::new(),
            lists: if page == OpenPage::Live { create_live_lists() } else { Vec::new() },
            chats: OwnChats::default(),
            page,
            is_pushed: mode == WorkspaceMode::Pushed,
            user_number: user_number as usize,
            last_inbox_push: None,
            tick_count: 0,
            output: TabOutput::default(),
        }
    }

    pub(super) fn take_output(&mut self) -> TabOutput {
        let mine = self.lists.first().filter(|_| self.other_view_number().is_none());
        self.output.change_times.extend(self.chats.take_listed_changes(mine));
        self.output.frames.extend(self.chats.take_frames());
        std::mem::take(&mut self.output)
    }

    pub(super) fn has_current_lists(&self) -> bool {
        !self.lists.is_empty() && self.lists.iter().all(|list| list.is_current)
    }

    pub(super) fn handle_disconnect(&mut self) {
        self.lists.iter_mut().for_each(|list| list.is_current = false);
    }

    pub(super) fn handle_welcome(&mut self) {
        let own_chats = v1::ListConversations { limit: 100, include_resolved: false };
        self.output.frames.push(Request::ListConversations(own_chats));
        self.watch_inbox();
        self.reload_lists();

        self.output.calls.push(TabCall::ListChannels);
        self.output.calls.extend(self.chats.shown_customer().map(TabCall::GetCustomer));
        self.chats.repeat_read_marks();
        if self.page == OpenPage::Live {
            let board =
                v1::WatchBoard { enabled: true, agent_limit: BOARD_AGENTS, ..Default::default() };
            self.output.frames.push(Request::WatchBoard(board));
            self.output.calls.push(TabCall::GetHealth);
        }
    }

    pub(super) fn handle_push(&mut self, frame: &Frame) {
        match frame {
            Frame::Inbox(push) => self.handle_inbox_push(push),
            Frame::Views(push) => {
                if !push.views.is_empty() {
                    self.show_views(push.views.clone());
                }
                for (view, count) in self.views.iter_mut().zip(&push.unresolved_counts) {
                    view.unresolved_count = *count;
                }
            }
            Frame::List(push) => {
                if let Some(list) = self.lists.get_mut(push.list_id as usize) {
                    self.output.change_times.extend(list.apply_push(push));
                }
            }
            Frame::Offer(offer) => {
                let customer = offer.visitor.as_ref().map(|visitor| visitor.id.clone());
                self.output.calls.extend(customer.map(TabCall::GetCustomer));
            }
            _ => {}
        }
    }

    /// The agent has accepted a chat. The customer's history shows beside it, and so does the
    /// record that the tab has read for the offer.
    pub(super) fn open_new_chat(&mut self, assigned: &v1::Event) {
        self.chats.add_chat(assigned);
        if let Some(customer) = self.chats.shown_customer() {
            self.output.calls.push(TabCall::SearchConversations(customer));
        }
    }

    pub(super) fn show_views(&mut self, views: Vec<v1::View>) {
        self.views = views;
        if !self.lists.is_empty() {
            return;
        }

        // Mine comes first. A view with resolved conversations has no list that is only pushed.
        let queries = self.views.iter().filter_map(|view| view.query.as_ref());
        let queries: Vec<_> = queries.filter(|query| lists_only_unresolved(query)).collect();
        let other_count = queries.len().saturating_sub(1).max(1);
        let index = self.other_view_number().map_or(0, |number| 1 + number % other_count);
        let Some(&query) = queries.get(index) else { return };
        self.lists.push(ShownList::new(query.clone(), LIST_ROWS));
        if self.is_pushed {
            self.watch_inbox();
        }
        self.reload_lists();
    }

    pub(super) fn show_page(&mut self, index: usize, page: &v1::ListConversationsResponse) {
        if !self.is_pushed {
            self.output.change_times.extend(self.lists[index].replace_rows(page));
        }
    }

    pub(super) fn tick_interval(&self) -> Duration {
        match self.page {
            OpenPage::Inbox => VIEWING_INTERVAL,
            OpenPage::Live => LIVE_INTERVAL,
        }
    }

    pub(super) fn handle_tick(&mut self) {
        if self.page == OpenPage::Inbox {
            return self.chats.announce_viewing(true);
        }

        self.tick_count += 1;
        self.output.calls.push(TabCall::GetWaitingCount);
        if self.tick_count.is_multiple_of(TICKS_PER_HEALTH_CHECK) {
            self.output.calls.push(TabCall::GetHealth);
        }
    }

    /// The agent's number among those who do not have the view Mine open.
    fn other_view_number(&self) -> Option<usize> {
        let has_other_view = self.user_number % AGENTS_PER_OTHER_VIEW == 1;
        has_other_view.then_some(self.user_number / AGENTS_PER_OTHER_VIEW)
    }

    fn handle_inbox_push(&mut self, push: &v1::InboxPush) {
        let previous = self.last_inbox_push.replace(push.clone());
        if previous.as_ref().is_none_or(|old| old.definitions_tag != push.definitions_tag) {
            self.output.frames.push(Request::ListTeam(v1::ListTeam::default()));
        }
        if self.is_pushed {
            return;
        }

        self.output.calls.push(TabCall::ListViews);
        if previous.is_none_or(|old| old.changed_at != push.changed_at) {
            self.output.calls.push(TabCall::ListAlerts);
            self.reload_lists();
        }
    }

    fn watch_inbox(&mut self) {
        let lists = (0..).zip(&self.lists).map(|(list_id, list)| v1::WatchedList {
            list_id,
            query: Some(v1::ListConversationsRequest { page_size: 0, ..list.query.clone() }),
            size: list.query.page_size,
        });
        let watch = if self.is_pushed {
            v1::WatchInbox { enabled: true, views: true, alerts: true, lists: lists.collect() }
        } else {
            v1::WatchInbox { enabled: true, ..Default::default() }
        };
        self.output.frames.push(Request::WatchInbox(watch));
    }

    fn reload_lists(&mut self) {
        if self.is_pushed {
            return;
        }
        for (index, list) in self.lists.iter().enumerate() {
            self.output.calls.push(TabCall::ListConversations(index, Box::new(list.query.clone())));
        }
    }
}

fn lists_only_unresolved(query: &v1::ListConversationsRequest) -> bool {
    matches!(query.state(), ListedState::Open | ListedState::Snoozed)
        || query.order() != ListOrder::Unspecified
}

/// The four lists of the page, then the counts of snoozed and of waiting conversations.
fn create_live_lists() -> Vec<ShownList> {
    use ConversationPhase::{Assigned, Inbox, Offered, Snoozed, Waiting};
    let in_phases = |phases: &[ConversationPhase], order: ListOrder| v1::ListConversationsRequest {
        phases: phases.iter().map(|phase| i32::from(*phase)).collect(),
        order: order.into(),
        ..Default::default()
    };
    let attention = v1::ListConversationsRequest {
        needs_attention: true,
        ..in_phases(&[], ListOrder::Waiting)
    };

    vec![
        ShownList::new(attention, LIST_ROWS),
        ShownList::new(in_phases(&[Waiting, Offered], ListOrder::Waiting), LIST_ROWS),
        ShownList::new(in_phases(&[Inbox], ListOrder::Waiting), LIST_ROWS),
        ShownList::new(in_phases(&[Assigned], ListOrder::Waiting), LIST_ROWS),
        ShownList::new(in_phases(&[Snoozed], ListOrder::Waking), 1),
        ShownList::new(in_phases(&[Waiting], ListOrder::Activity), 1),
    ]
}
