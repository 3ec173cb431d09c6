//! Runs the rounds that assign and unassign conversations that are not live. It learns of changes
//! from the rows of the lists. Any courier may write these, and then wakes the site's owner, unless
//! the rows are only those of live chats. A round without a change must not use the database.

use crate::CourierContext;
use crate::follow::{CourierJob, FailureStreak};
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{Command, CommandEnvelope, ConversationSummary};
use frontdesk_conversation_rpc::api::sessions::ConversationFilter;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::principal::Origin;
use frontdesk_desk_core::conversations::attention::PossibleAssignees;
use frontdesk_desk_core::conversations::inbox_assignment::{InboxAssigner, InboxTeam};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_store::desk::{Row, StoreResult, Versioned};
use frontdesk_desk_store::sql;
use frontdesk_macros::async_impl;
use frontdesk_rpc::{ApiError, with_deadline};
use frontdesk_runtime::changes::{ChangeTopic, FeedRevision};
use frontdesk_telemetry::WorkCause;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until, timeout};

const MIN_ROUND_INTERVAL: Duration = Duration::from_secs(1);
/// Only a round notices changes of agents and settings.
const MAX_ROUND_INTERVAL: Duration = Duration::from_secs(4);
/// The notice of the courier that has written a row may be lost.
const MAX_READ_INTERVAL: Duration = Duration::from_secs(60);
const ROUND_DEADLINE: Duration = Duration::from_secs(30);
const SUMMARIES_PER_CALL: u32 = 100;
const FLOOD_WORDS: &str =
    "too many visitors have asked and left, so the newest are in the view Missed";

pub(crate) struct AssignmentJob(pub(crate) CourierContext);

#[async_impl]
impl CourierJob for AssignmentJob {
    async fn run_for_site(&self, site: &SiteId) {
        let mut rounds = AssignmentRounds {
            context: &self.0,
            site,
            assigner: InboxAssigner::new(self.0.clock.now()),
            read_up_to: None,
            outdated: BTreeSet::new(),
            next_round: Instant::now(),
            next_read: Instant::now(),
            settings: None,
        };

        let written_rows = self.0.list_signals.listen_to_site(site);
        let mut failures = FailureStreak::default();
        sleep(MIN_ROUND_INTERVAL).await;
        let mut has_new_rows = false;
        loop {
            let round = WorkCause::periodic_if(!has_new_rows).apply_to(rounds.run_round_if_due());
            match with_deadline(ROUND_DEADLINE, "assignment", round).await {
                Ok(()) => failures.reset(),
                Err(error) => sleep(failures.record_failure("assign", &error)).await,
            }

            let earliest = Instant::now() + MIN_ROUND_INTERVAL;
            let pause = rounds.time_until_next_round().max(MIN_ROUND_INTERVAL);
            has_new_rows = timeout(pause, written_rows.notified()).await.is_ok();
            if has_new_rows {
                rounds.next_read = earliest;
                sleep_until(earliest).await;
            }
        }
    }
}

struct AssignmentRounds<'r> {
    context: &'r CourierContext,
    site: &'r SiteId,
    assigner: InboxAssigner,
    /// A value of the column `changed_at`.
    read_up_to: Option<u64>,
    /// The assigner needs their summaries before its next round.
    outdated: BTreeSet<ConversationId>,
    next_round: Instant,
    next_read: Instant,
    settings: Option<RoundSettings>,
}

struct RoundSettings {
    revision: FeedRevision,
    site: Versioned<SiteConfig>,
    possible_assignees: PossibleAssignees,
}

impl RoundSettings {
    fn has_queue_and_assignee_of(&self, summary: &ConversationSummary) -> bool {
        self.site.value.find_queue(&summary.queue).is_some()
            && summary.assignee_id().is_none_or(|id| self.possible_assignees.contains_key(&id))
    }
}

impl AssignmentRounds<'_> {
    async fn run_round_if_due(&mut self) -> Result<(), ApiError> {
        if Instant::now() >= self.next_read {
            self.read_changed_rows().await?;
            self.next_read = Instant::now() + MAX_READ_INTERVAL;
        }
        if self.outdated.is_empty()
            && (self.assigner.is_empty() || Instant::now() < self.next_round)
        {
            return Ok(());
        }
        self.next_round = Instant::now() + MAX_ROUND_INTERVAL;
        self.load_outdated_summaries().await?;
        self.load_settings_if_outdated().await?;

        let CourierContext { store, presence, sessions, clock, .. } = self.context;
        let Some(RoundSettings { site, possible_assignees, .. }) = &self.settings else {
            return Ok(());
        };
        let Versioned { version, value: site } = site;
        if site.terms.is_suspended {
            return Ok(());
        }
        let agents = presence.list_recent_agents(self.site).await?;
        let agents = agents.into_iter().map(|agent| (agent.id, agent)).collect();
        let now = clock.now();
        let reachability = clock.reachability_at(now);
        let team = InboxTeam { site, possible_assignees, agents, reachability, now };

        let excess =
            self.assigner.take_excess(&site.terms.limits.apply_to(self.context.budgets.limits()));
        let reached_limits = BTreeSet::from_iter(excess.iter().map(|(_, limit)| *limit));
        let missed = excess.into_iter().map(|(id, _)| (id, Command::ResolveAsMissed));
        let timers = self.assigner.find_outdated_timers(site, *version);
        let timers = timers.into_iter().map(|id| (id, Command::CheckTimers));

        let mut answers = Vec::new();
        for (conversation, command) in missed.chain(timers).chain(self.assigner.plan_round(&team)) {
            self.outdated.insert(conversation);
            let envelope = CommandEnvelope { conversation, origin: Origin::System, command };
            answers.push(sessions.submit_command(envelope));
        }

        for limit in reached_limits {
            store.report_flood(self.site, limit, FLOOD_WORDS, team.now).await;
        }
        futures::future::join_all(answers).await.into_iter().try_for_each(|answer| answer.map(drop))
    }

    async fn load_settings_if_outdated(&mut self) -> Result<(), ApiError> {
        let CourierContext { store, desk, .. } = self.context;
        let revision = desk
            .change_feed()
            .last_change(Some(self.site), &[ChangeTopic::Settings, ChangeTopic::Accounts]);
        if self.settings.as_ref().is_none_or(|known| known.revision != revision) {
            let site = store.find_site(self.site).await?;
            let possible_assignees = desk.list_possible_assignees(self.site).await?;
            self.settings = site.map(|site| RoundSettings { revision, site, possible_assignees });
        }
        Ok(())
    }

    fn time_until_next_round(&self) -> Duration {
        match (self.outdated.is_empty(), self.assigner.is_empty()) {
            (false, _) => Duration::ZERO,
            (true, false) => self.next_round - Instant::now(),
            (true, true) => self.next_read - Instant::now(),
        }
    }

    async fn read_changed_rows(&mut self) -> StoreResult<()> {
        let store = &self.context.store;
        let clock = sql!("SELECT changed_at FROM inbox_clocks WHERE site = $1", self.site);
        let latest: Option<u64> = store.fetch_optional(clock, Row::read).await?;
        const COLUMNS: &str = "conversation, phase IN ('inbox', 'snoozed')";

        let select = match self.read_up_to {
            known if known == latest => return Ok(()),
            Some(known) => sql!(
                "SELECT {COLUMNS} FROM inbox WHERE site = $1 AND changed_at > $2",
                self.site,
                known
            ),
            None => sql!(
                "SELECT {COLUMNS} FROM inbox /*sqlite INDEXED BY inbox_unresolved*/
                WHERE site = $1 AND is_unresolved",
                self.site
            ),
        };

        let rows: Vec<(ConversationId, bool)> =
            store.fetch_all(select, |row| Ok((row.read()?, row.read()?))).await?;
        for (conversation, is_in_inbox) in rows {
            self.assigner.forget_conversation(conversation);
            self.outdated.extend(is_in_inbox.then_some(conversation));
        }
        self.read_up_to = latest;
        Ok(())
    }

    async fn load_outdated_summaries(&mut self) -> Result<(), ApiError> {
        while !self.outdated.is_empty() {
            let ids: Vec<_> =
                self.outdated.iter().take(SUMMARIES_PER_CALL as usize).copied().collect();
            let site = self.site.clone();
            let filter = ConversationFilter::WithIds(ids.clone());
            let list = self.context.sessions.list_conversation_summaries(
                site,
                filter,
                SUMMARIES_PER_CALL,
                SystemRight::Routing,
            );
            for summary in list.await? {
                // The change feed may be late, and a new queue or account must not look like a deleted one.
                self.settings.take_if(|known| !known.has_queue_and_assignee_of(&summary));
                self.assigner.update_conversation(&summary);
            }
            for id in &ids {
                self.outdated.remove(id);
            }
        }
        Ok(())
    }
}
