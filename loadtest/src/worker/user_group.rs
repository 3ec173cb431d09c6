//! All simulated users of one worker: staff who sign in before the start, and visitors who arrive
//! as planned.

use super::agent::VirtualAgent;
use super::error::WorkerError;
use super::idle_visitor::keep_idle_visitor_connected;
use super::inbox_work::work_in_inbox;
use super::precise_timer::sleep_until_if_set;
use super::searcher::VirtualSearcher;
use super::session_factory::SessionFactory;
use super::supervisor::VirtualSupervisor;
use super::visitor::run_visit;
use super::webhook_receiver::WebhookReceiver;
use super::worker_context::{RunStage, WorkerContext};
use crate::load_plan::RunTimeRange;
use crate::results::CountedEvent;
use crate::scenario::MessagePace;
use futures::stream::{self, StreamExt as _, TryStreamExt as _};
use std::collections::HashMap;
use std::sync::Arc;
use tokio::sync::{Mutex, mpsc, watch};
use tokio::task::JoinSet;

/// Staff who sign in at the same time. Checking a password costs the server much CPU time.
const MAX_CONCURRENT_SIGN_INS: usize = 4;
/// When more users than this fail, the run ends.
const MAX_FAILED_USERS: usize = 50;

pub(super) struct VirtualUserGroup {
    context: Arc<WorkerContext>,
    session_factory: Arc<SessionFactory>,
    stage: watch::Receiver<RunStage>,
    tasks: JoinSet<Result<(), WorkerError>>,
    failed_users: usize,
}

#[derive(Clone, Copy)]
enum VisitorKind {
    WithConversation,
    InPopulationSlot,
    Idle,
}

/// The kind of a visitor, the number among those of that kind, and the time of the visit.
type PlannedVisitor = (VisitorKind, u32, RunTimeRange);

impl VirtualUserGroup {
    /// Signs in agents and supervisors.
    pub(super) async fn sign_in_staff(
        context: Arc<WorkerContext>,
        stage: watch::Receiver<RunStage>,
        watch_receiver: mpsc::Receiver<(String, u32)>,
    ) -> Result<Self, WorkerError> {
        let session_factory = Arc::new(SessionFactory::new(&context.target_systems)?);
        let mut tasks = JoinSet::new();
        let own_numbers =
            |count: u32| (0..count).filter(|n| context.simulates_user(*n)).collect::<Vec<u32>>();
        let load = &context.scenario.load;
        let system_count = context.target_systems.len();
        let accounts = || context.target_systems.iter().map(|system| &system.accounts);
        let per_system = |count: u32| (count as usize).div_ceil(system_count);
        let supervisors =
            accounts().map(|a| a.supervisor_logins(per_system(load.supervisors.count)));
        let supervisors: Vec<_> = supervisors.collect::<Result<_, _>>()?;
        let watch_queue = Arc::new(Mutex::new(watch_receiver));
        for n in own_numbers(load.supervisors.count) {
            let login = &supervisors[n as usize % system_count][n as usize / system_count];
            let supervisor =
                VirtualSupervisor::sign_in(context.clone(), &session_factory, n, login).await?;
            tasks.spawn(supervisor.watch_conversations(stage.clone(), watch_queue.clone()));
            if n < load.supervisors.searcher_count() {
                let searcher = VirtualSearcher::sign_in(context.clone(), n, login).await?;
                tasks.spawn(searcher.search_until_end(stage.clone()));
            }
        }

        let agents = accounts().map(|a| a.agent_logins(per_system(load.agents.count)));
        let agents: Vec<_> = agents.collect::<Result<_, _>>()?;
        let signing_in = stream::iter(own_numbers(load.agents.count)).map(|n| {
            let login = &agents[n as usize % system_count][n as usize / system_count];
            VirtualAgent::sign_in(context.clone(), &session_factory, n, login)
        });
        let mut signing_in = signing_in.buffer_unordered(MAX_CONCURRENT_SIGN_INS);
        let mut unpaired_by_system = HashMap::new();
        while let Some(agent) = signing_in.try_next().await? {
            if load.agents.work_in_inbox {
                let agent = agent.to_inbox_agent();
                let system = agent.number as usize % system_count;
                match unpaired_by_system.remove(&system) {
                    Some(other) => _ = tasks.spawn(work_in_inbox([agent, other], stage.clone())),
                    None => _ = unpaired_by_system.insert(system, agent),
                }
            }
            tasks.spawn(agent.run_until_end(stage.clone()));
        }
        drop(signing_in);
        Ok(Self { context, session_factory, stage, tasks, failed_users: 0 })
    }

    /// The first worker receives the webhooks of all.
    pub(super) async fn start_webhook_receivers(&mut self) -> Result<(), WorkerError> {
        let context = &self.context;
        let answer_time = context.scenario.load.site.webhook_answer_time;
        let Some(answer_time) = answer_time.filter(|_| context.worker_index == 0) else {
            return Ok(());
        };

        for system in &context.target_systems {
            let receiver =
                WebhookReceiver::start_receiving(context.clone(), system.clone(), answer_time)
                    .await?;
            self.tasks.spawn(receiver.silence_at_end(self.stage.clone()));
        }
        Ok(())
    }

    /// Lets visitors arrive and leave until `end_of_run` completes.
    pub(super) async fn run_visitors_until(
        &mut self,
        end_of_run: impl Future<Output = Result<(), WorkerError>>,
    ) -> Result<(), WorkerError> {
        let mut planned_visitors = planned_visitors_of_worker(&self.context).into_iter().peekable();
        tokio::pin!(end_of_run);
        loop {
            let next_arrival =
                planned_visitors.peek().map(|(.., period)| self.context.instant_at(period.start));
            tokio::select! {
                biased;
                ended = &mut end_of_run => return ended,
                () = sleep_until_if_set(next_arrival) => {
                    let is_draining = *self.stage.borrow() >= RunStage::Draining;
                    let now = self.context.time_since_start();
                    let is_due = |(.., period): &PlannedVisitor| period.start <= now;
                    while let Some(visitor) = planned_visitors.next_if(is_due) {
                        if !is_draining {
                            self.start_visitor(visitor);
                        }
                    }
                }
                Some(result) = self.tasks.join_next() => self.count_failure_of_finished_user(result?)?,
            }
        }
    }

    fn start_visitor(&mut self, (kind, number, period): PlannedVisitor) {
        let context = self.context.clone();
        let sessions = self.session_factory.clone();
        let stage = self.stage.clone();
        match kind {
            VisitorKind::WithConversation => {
                self.tasks.spawn(run_visit(context, sessions, stage, number, period))
            }
            VisitorKind::InPopulationSlot => {
                self.tasks.spawn(fill_population_slot(context, sessions, stage, number, period))
            }
            VisitorKind::Idle => self
                .tasks
                .spawn(keep_idle_visitor_connected(context, sessions, stage, number, period)),
        };
    }

    /// Counts and reports a user who failed. Returns the error when too many have failed.
    fn count_failure_of_finished_user(
        &mut self,
        result: Result<(), WorkerError>,
    ) -> Result<(), WorkerError> {
        if let Err(error) = result {
            self.failed_users += 1;
            self.context.count_event(0, CountedEvent::RequestRejected);
            self.context.add_note(format!("a simulated user failed: {error}"));
            if self.failed_users > MAX_FAILED_USERS {
                return Err(error);
            }
        }
        Ok(())
    }

    /// Waits until all users have disconnected.
    pub(super) async fn wait_until_all_disconnected(mut self) -> Result<(), WorkerError> {
        while let Some(result) = self.tasks.join_next().await {
            self.count_failure_of_finished_user(result?)?;
        }
        Ok(())
    }
}

/// This worker's part of the plan, ordered by time.
fn planned_visitors_of_worker(context: &WorkerContext) -> Vec<PlannedVisitor> {
    let plan = &context.plan;
    let until_end = |at: &_| RunTimeRange { start: *at, end: plan.duration };
    let arrivals: Vec<_> = plan.arrival_times.iter().map(until_end).collect();
    let mut planned_visitors: Vec<PlannedVisitor> = Vec::new();
    for (kind, periods) in [
        (VisitorKind::WithConversation, &arrivals),
        (VisitorKind::InPopulationSlot, &plan.population_slots),
        (VisitorKind::Idle, &plan.idle_connections),
    ] {
        let own = (0_u32..).zip(periods).filter(|(n, _)| context.simulates_user(*n));
        if matches!(kind, VisitorKind::InPopulationSlot) && context.scenario.load.steady_state {
            let visits =
                own.flat_map(|(slot, _)| plan.plan_visits_of_slot(&context.scenario, slot));
            planned_visitors
                .extend(visits.map(|(n, period)| (VisitorKind::WithConversation, n, period)));
        } else {
            planned_visitors.extend(own.map(|(n, period)| (kind, n, *period)));
        }
    }
    planned_visitors.sort_by_key(|(.., period)| period.start);
    planned_visitors
}

/// Fills one slot of a population: with scripted conversations, a new one follows each one that
/// ends.
async fn fill_population_slot(
    context: Arc<WorkerContext>,
    session_factory: Arc<SessionFactory>,
    stage: watch::Receiver<RunStage>,
    slot: u32,
    mut period: RunTimeRange,
) -> Result<(), WorkerError> {
    let slot_count = u32::try_from(context.plan.population_slots.len()).unwrap_or(u32::MAX);
    let is_scripted =
        matches!(context.scenario.load.conversation.pace, MessagePace::Scripted { .. });
    let mut number = slot;
    loop {
        run_visit(context.clone(), session_factory.clone(), stage.clone(), number, period).await?;
        let now = context.time_since_start();
        if !is_scripted || now >= period.end || *stage.borrow() >= RunStage::Draining {
            return Ok(());
        }
        let Some(next_number) = number.checked_add(slot_count) else { return Ok(()) };
        (number, period.start) = (next_number, now);
    }
}
