//! The open workspace of a simulated agent or supervisor. It sends a browser tab's requests, and
//! measures how late its lists are. A slow call must never delay the user's messages.

mod list_audit;
mod own_chats;
mod shown_list;
mod tab;
mod tab_caller;
#[cfg(test)]
mod tests;

pub(super) use tab::OpenPage;

use super::worker_context::WorkerContext;
use crate::random::ReproducibleRandom;
use crate::results::{AuditViolation, MeasuredLatency, ViolationDetails};
use crate::scenario::WorkspaceMode;
use frontdesk_client::protobuf_time::ProtoTimestamp;
use frontdesk_client::{ClientSession, SessionUpdate, TooManyRequestsError};
use frontdesk_proto::v1::{self, client_frame::Request};
use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt as _};
use list_audit::{ListAudit, LoadedLists};
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};
use tab::{SimulatedTab, TabCall};
use tab_caller::{TabAnswer, TabCaller};
use tokio::sync::{Semaphore, watch};
use tokio::time::{Instant, sleep, timeout};

pub(crate) const LIST_AUDIT_TIMEOUT: Duration = Duration::from_secs(120);
const PAUSE_BETWEEN_COMPARISONS: Duration = Duration::from_secs(2);

/// Limits the workspaces of this process that load their lists for the audit at once.
static AUDIT_PERMITS: Semaphore = Semaphore::const_new(4);

/// Audits all workspaces of the worker. Call it after the load, while the chats are still open.
pub(super) async fn audit_lists(context: &WorkerContext) {
    let start = &context.list_audit_start;
    start.send_replace(true);
    if timeout(LIST_AUDIT_TIMEOUT, start.closed()).await.is_err() {
        let detail = format!("{} workspaces could not be audited in time", start.receiver_count());
        let details = ViolationDetails::new(AuditViolation::WrongList, "", detail);
        context.findings.lock().record_violation(details);
    }
}

/// Sends the workspace's requests. Call it before each wait.
pub(super) fn flush_workspace(workspace: &mut Option<OpenWorkspace>, session: &mut ClientSession) {
    if let Some(workspace) = workspace {
        workspace.perform_tab_output(session);
    }
}

/// Waits until a call or a timer of the workspace has ended. Safe to cancel.
pub(super) async fn drive_workspace(workspace: &mut Option<OpenWorkspace>) {
    let Some(workspace) = workspace else { return std::future::pending().await };
    // The opening or the next tick is always pending.
    if let Some(step) = workspace.pending_steps.next().await {
        workspace.handle_step(step);
    }
}

/// The audit is not finished while its receiver exists.
type RunningAudit = (ListAudit, watch::Receiver<bool>);

enum WorkspaceStep {
    OpeningDue,
    Tick,
    Answered(TabCall, Option<TabAnswer>),
    ComparisonDue(RunningAudit),
    LoadedForAudit(RunningAudit, Option<LoadedLists>),
}

pub(super) struct OpenWorkspace {
    caller: Arc<TabCaller>,
    user_id: String,
    tab: SimulatedTab,
    pending_steps: FuturesUnordered<BoxFuture<'static, WorkspaceStep>>,
    /// With whether the tab has asked for the same call again. As in a browser, that one waits.
    running_calls: Vec<(TabCall, bool)>,
    /// The unanswered WatchInbox. The next one waits, so that a retry cannot undo it.
    watch_request_id: Option<u32>,
    next_watch_request: Option<Request>,
    /// Until this time of the run, the tab only keeps track of the agent's chats.
    opens_at: Option<Duration>,
    /// Since when the lists have not been current, after a lost connection.
    lost_at: Option<Instant>,
}

impl OpenWorkspace {
    /// `None` if the scenario has no workspaces.
    pub(super) fn open_page(
        page: OpenPage,
        context: &Arc<WorkerContext>,
        user_number: u32,
        welcome: &v1::Welcome,
    ) -> Option<Self> {
        let mode = context.scenario.load.agents.workspace;
        if mode == WorkspaceMode::None {
            return None;
        }

        let mut random =
            ReproducibleRandom::for_purpose(context.scenario.seed, "workspace", user_number);
        let seconds = context.scenario.load.agents.workspace_after_seconds.draw_value(&mut random);
        let caller = TabCaller { context: context.clone(), user_number, token: String::new() };
        let mut workspace = Self {
            caller: Arc::new(caller),
            user_id: welcome.participant.as_ref().map(|you| you.id.clone()).unwrap_or_default(),
            tab: SimulatedTab::new(page, mode, user_number),
            pending_steps: FuturesUnordered::new(),
            running_calls: Vec::new(),
            watch_request_id: None,
            next_watch_request: None,
            opens_at: Some(Duration::from_secs_f64(seconds)),
            lost_at: None,
        };
        workspace.open_if_due();
        Some(workspace)
    }

    fn open_if_due(&mut self) {
        let TabCaller { context, user_number, .. } = &*self.caller;
        let delay = self.opens_at.unwrap_or_default().saturating_sub(context.time_since_start());
        if !delay.is_zero() {
            return self.schedule_step(delay, WorkspaceStep::OpeningDue);
        }
        self.opens_at = None;
        self.lost_at = None;
        self.tab.handle_welcome();

        // People do not open their pages in the same second.
        let first_tick = self.tab.tick_interval() * (1 + user_number % 100) / 100;
        self.schedule_step(first_tick, WorkspaceStep::Tick);
        if context.scenario.load.agents.workspace == WorkspaceMode::Pushed {
            let mut start = context.list_audit_start.subscribe();
            self.pending_steps.push(Box::pin(async move {
                // Cannot fail: the context holds the sender.
                let _ = start.wait_for(|has_started| *has_started).await;
                WorkspaceStep::ComparisonDue((ListAudit::default(), start))
            }));
        }
    }

    pub(super) fn observe_update(&mut self, update: &SessionUpdate) {
        match update {
            SessionUpdate::Connected(_) => self.tab.handle_welcome(),
            SessionUpdate::Disconnected(_) => {
                self.tab.handle_disconnect();
                self.lost_at.get_or_insert_with(Instant::now);
            }
            SessionUpdate::Answer { id, .. } => {
                _ = self.watch_request_id.take_if(|sent| *sent == *id)
            }
            SessionUpdate::Push(frame) => self.tab.handle_push(frame),
            SessionUpdate::SubscriptionRejected { conversation, .. } => {
                self.tab.chats.remove_chat(conversation);
            }
            SessionUpdate::Event(push) => {
                if let Some(event) = &push.event {
                    self.tab.chats.handle_event(event);
                }
            }
            _ => {}
        }
    }

    pub(super) fn open_new_chat(&mut self, assigned: &v1::Event) {
        self.tab.open_new_chat(assigned);
    }

    pub(super) fn show_chat(&mut self, conversation_id: &str) {
        self.tab.chats.show_chat(conversation_id);
    }

    fn perform_tab_output(&mut self, session: &mut ClientSession) {
        if self.caller.token != session.token() {
            let context = self.caller.context.clone();
            let token = session.token().to_owned();
            self.caller =
                Arc::new(TabCaller { context, user_number: self.caller.user_number, token });
        }

        let output = self.tab.take_output();
        if self.opens_at.is_some() {
            return;
        }
        self.send_frames(output.frames, session);
        for call in output.calls {
            self.start_call(call);
        }

        for at in output.change_times {
            self.record_wait(MeasuredLatency::ChangeToListed, time_since(at));
        }
        if let Some(lost_at) = self.lost_at.take_if(|_| self.tab.has_current_lists()) {
            self.record_wait(MeasuredLatency::DisconnectToListed, lost_at.elapsed());
        }
    }

    fn send_frames(&mut self, frames: Vec<Request>, session: &mut ClientSession) {
        let report = |error: TooManyRequestsError| {
            self.caller.context.add_note(format!("a workspace has {error}"));
        };
        for request in frames {
            match request {
                Request::MarkRead(_) | Request::Viewing(_) => {
                    session.queue_best_effort_request(request)
                }
                Request::WatchInbox(_) => self.next_watch_request = Some(request),
                _ => _ = session.queue_request(request).map_err(report),
            }
        }

        if let Some(watch) = self.next_watch_request.take_if(|_| self.watch_request_id.is_none()) {
            self.watch_request_id = session.queue_request(watch).map_err(report).ok();
        }
    }

    fn handle_step(&mut self, step: WorkspaceStep) {
        match step {
            WorkspaceStep::OpeningDue => self.open_if_due(),
            WorkspaceStep::Tick => {
                self.tab.handle_tick();
                self.schedule_step(self.tab.tick_interval(), WorkspaceStep::Tick);
            }
            WorkspaceStep::Answered(call, answer) => self.finish_call(call, answer),
            WorkspaceStep::ComparisonDue(audit) => self.start_comparison(audit),
            WorkspaceStep::LoadedForAudit(audit, loaded) => self.finish_comparison(audit, loaded),
        }
    }

    fn schedule_step(&self, delay: Duration, step: WorkspaceStep) {
        self.pending_steps.push(Box::pin(async move {
            sleep(delay).await;
            step
        }));
    }

    fn start_call(&mut self, call: TabCall) {
        if let Some((_, is_wanted)) = self.running_calls.iter_mut().find(|(one, _)| *one == call) {
            *is_wanted = true;
            return;
        }

        self.running_calls.push((call.clone(), false));
        let caller = self.caller.clone();
        self.pending_steps.push(Box::pin(async move {
            let answer = caller.make_call(call.clone()).await;
            WorkspaceStep::Answered(call, answer)
        }));
    }

    fn finish_call(&mut self, call: TabCall, answer: Option<TabAnswer>) {
        match answer {
            Some(TabAnswer::Views(views)) => self.tab.show_views(views),
            Some(TabAnswer::Page(index, page)) => self.tab.show_page(index, &page),
            None => {}
        }

        let index = self.running_calls.iter().position(|(running, _)| *running == call);
        if let Some((_, true)) = index.map(|index| self.running_calls.swap_remove(index)) {
            self.start_call(call);
        }
    }

    fn start_comparison(&self, audit: RunningAudit) {
        let caller = self.caller.clone();
        let queries: Vec<_> = self.tab.lists.iter().map(|list| list.query.clone()).collect();
        self.pending_steps.push(Box::pin(async move {
            let _permit = AUDIT_PERMITS.acquire().await;
            let loaded = caller.load_for_audit(queries).await;
            WorkspaceStep::LoadedForAudit(audit, loaded)
        }));
    }

    fn finish_comparison(&self, (mut audit, start): RunningAudit, loaded: Option<LoadedLists>) {
        let Some(violations) = loaded.and_then(|lists| audit.compare_lists(&self.tab, &lists))
        else {
            let next = WorkspaceStep::ComparisonDue((audit, start));
            return self.schedule_step(PAUSE_BETWEEN_COMPARISONS, next);
        };
        for detail in violations {
            let details = ViolationDetails::new(AuditViolation::WrongList, &self.user_id, detail);
            self.caller.context.findings.lock().record_violation(details);
        }
    }

    /// Records a wait that ends now, unless it began before the run.
    fn record_wait(&self, latency: MeasuredLatency, wait: Duration) {
        let TabCaller { context, user_number, .. } = &*self.caller;
        if let Some(began_at) = context.time_since_start().checked_sub(wait) {
            context.measurements.record_latency(*user_number, latency, began_at, wait);
        }
    }
}

/// Compares the server's clock with this machine's.
fn time_since(at: ProtoTimestamp) -> Duration {
    let since_epoch = Duration::new(at.seconds.unsigned_abs(), at.nanos.unsigned_abs());
    UNIX_EPOCH.elapsed().unwrap_or_default().saturating_sub(since_epoch)
}
