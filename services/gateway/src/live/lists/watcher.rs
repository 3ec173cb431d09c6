//! Everything that one connection has been sent about its inbox.

use super::encoded_rows::LoadedRows;
use super::pushed_alerts::PushedAlerts;
use super::pushed_list::{ListPushPlan, PushedList, RoundPace};
use super::pushed_views::PushedViews;
use super::reader_access::ReaderAccess;
use crate::live::frames::codec::{build_push_frame, encode_frame};
use crate::live::frames::outbox::FrameDurability;
use crate::live::watchers::inbox_watches::{InboxWatch, asks_for_lists};
use frontdesk_core::ids::AgentId;
use frontdesk_desk_core::conversations::inbox::{AgentHash, ListIndex};
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_proto::v1::{self, server_frame::Frame};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Between pushes of `changed_at`, each of which may make a client load its lists.
const CHANGED_AT_PAUSE: Duration = Duration::from_secs(1);
/// An unchanged `InboxPush` shows that the connection works.
const RESEND_INTERVAL: Duration = Duration::from_secs(15);

pub(super) struct InboxWatcher {
    watch: Arc<InboxWatch>,
    pub(super) agent: AgentId,
    agent_hash: AgentHash,
    /// `None` without an enabled account. The connection then gets nothing.
    access: Option<ReaderAccess>,
    lists: Vec<PushedList>,
    pub(super) views: Option<PushedViews>,
    alerts: Option<PushedAlerts>,
    sent_revisions: Option<(v1::InboxPush, Instant)>,
    /// It has a new request, or an earlier round has left work. It need not wait for a regular round.
    pub(super) is_urgent: bool,
    counted_at: Instant,
    /// The version of the agent's own rows at that time.
    counted_version: u64,
}

impl InboxWatcher {
    pub(super) fn new(watch: Arc<InboxWatch>) -> Self {
        let agent = AgentId::from_uuid(watch.reader.principal.id);
        Self {
            watch,
            agent,
            agent_hash: AgentHash::of_agent(agent),
            access: None,
            lists: Vec::new(),
            views: None,
            alerts: None,
            sent_revisions: None,
            is_urgent: true,
            counted_at: Instant::now(),
            counted_version: 0,
        }
    }

    /// Keeps the parts that the new request repeats.
    pub(super) fn apply_watch(&mut self, watch: Arc<InboxWatch>) {
        let request = &watch.request;
        let mut earlier = std::mem::take(&mut self.lists);
        let lists = request.lists.iter().map(|list| PushedList::for_request(list, &mut earlier));
        self.lists = lists.collect();
        self.views = request.views.then(|| self.views.take().unwrap_or_default());
        self.alerts = request.alerts.then(|| self.alerts.take().unwrap_or_default());

        self.watch = watch;
        self.is_urgent = true;
    }

    pub(super) fn needs_index(&self) -> bool {
        asks_for_lists(&self.watch.request)
    }

    pub(super) fn count_lists_with_resolved(&self) -> u32 {
        self.lists.iter().filter(|list| list.includes_resolved).count() as u32
    }

    /// A round skips a client that has not read its earlier frames.
    pub(super) fn has_room(&self) -> bool {
        self.watch.reader.outbox.has_room_for_history()
    }

    pub(super) fn are_counts_due(&self, index: &ListIndex, pace: RoundPace) -> bool {
        self.is_urgent
            || pace.now >= self.counted_at + pace.counts_pause
            || self.counted_version != index.own_version(self.agent_hash)
            || self.views.as_ref().is_some_and(PushedViews::needs_snapshot)
            || (pace.now >= self.counted_at + pace.alerts_pause
                && self.alerts.as_ref().is_some_and(|alerts| alerts.are_outdated(index)))
    }

    pub(super) fn send_revisions(&mut self, current: &v1::InboxPush, now: Instant) {
        let is_bot = self.watch.reader.principal.is_bot;
        let changed_at = current.changed_at.filter(|_| !self.needs_index());
        let is_due = self.sent_revisions.as_ref().is_none_or(|(sent, at)| {
            sent.definitions_tag != current.definitions_tag
                || (!is_bot && sent.feature_revisions != current.feature_revisions)
                || (sent.changed_at != changed_at && now >= *at + CHANGED_AT_PAUSE)
                || now >= *at + RESEND_INTERVAL
        });
        if !is_due {
            return;
        }

        let mut push = v1::InboxPush { changed_at, ..current.clone() };
        if is_bot {
            push.feature_revisions.clear();
        }
        self.sent_revisions = Some((push.clone(), now));
        self.send_push(Frame::Inbox(push));
    }

    pub(super) fn update_access(
        &mut self,
        site: &Arc<SiteConfig>,
        account: Option<&Arc<AgentAccount>>,
    ) {
        let known = self.access.as_ref().zip(account);
        if known.is_some_and(|(access, account)| access.is_made_from(site, account)) {
            return;
        }
        let caller = &self.watch.reader.principal;
        let access = account.map(|account| ReaderAccess::new(site, caller, account));

        let both = self.access.as_ref().zip(access.as_ref());
        if !both.is_some_and(|(old, new)| old.selects_same_rows(new)) {
            self.lists.iter_mut().for_each(PushedList::forget_access);
            self.views.iter_mut().for_each(PushedViews::forget_access);
            self.alerts.iter_mut().for_each(PushedAlerts::forget_access);
        }
        self.access = access;
    }

    /// Each plan comes with the place of its list.
    pub(super) fn plan_lists(
        &mut self,
        index: &mut ListIndex,
        pace: RoundPace,
    ) -> Vec<(usize, ListPushPlan)> {
        let pace = pace.staggered_for(self.agent);
        let are_counts_due = self.are_counts_due(index, pace);
        let Some(access) = &self.access else { return Vec::new() };
        let plans = self.lists.iter_mut().enumerate().filter_map(|(place, list)| {
            Some((place, list.plan_push(index, access, pace, are_counts_due)?))
        });
        plans.collect()
    }

    pub(super) fn send_lists(
        &mut self,
        plans: Vec<(usize, ListPushPlan)>,
        loaded: &mut LoadedRows,
    ) {
        let Some(access) = &self.access else { return };
        let outbox = &self.watch.reader.outbox;
        for (place, plan) in plans.into_iter().take_while(|_| outbox.has_room()) {
            self.lists[place].send_planned_push(plan, loaded, access, outbox);
        }
    }

    pub(super) fn send_counts_and_alerts(&mut self, index: &mut ListIndex, now: Instant) {
        let Some(access) = &self.access else { return };
        self.counted_at = now;
        self.counted_version = index.own_version(self.agent_hash);

        if let Some(push) = self.views.as_mut().and_then(|views| views.take_push(index, access)) {
            self.send_push(Frame::Views(push));
        }
        if let Some(push) = self.alerts.as_mut().and_then(|alerts| alerts.take_push(index, access))
        {
            self.send_push(Frame::Alerts(push));
        }
    }

    pub(super) fn finish_round(&mut self) {
        let is_complete = self.lists.iter().all(PushedList::is_complete)
            && !self.views.as_ref().is_some_and(PushedViews::needs_snapshot);
        let was_urgent = self.is_urgent;
        self.is_urgent = !is_complete && self.access.is_some();
        if was_urgent && !self.is_urgent {
            self.watch.served.notify_one();
        }
    }

    fn send_push(&self, frame: Frame) {
        let outbox = &self.watch.reader.outbox;
        let encoded = encode_frame(outbox.format(), &build_push_frame(frame));
        outbox.push_frame(&encoded, FrameDurability::Durable);
    }
}
