//! Runs the rounds that assign and unassign conversations that are not live. It learns of changes
//! from the rows of the lists, so a quiet site costs one small query a second.

use crate::CourierContext;
use crate::follow::{FailureStreak, Subject};
use crate::store::store_error_to_api_error;
use async_trait::async_trait;
use frontdesk_core::conversation::{Command, CommandEnvelope};
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::inbox_assignment::{InboxAssigner, InboxTeam};
use frontdesk_core::principal::Origin;
use frontdesk_rpc::{ApiError, ConversationFilter, with_deadline};
use frontdesk_store::desk::{Row, StoreResult, Versioned};
use frontdesk_store::sql;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::Instant;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Only a round notices changes of agents and settings.
const MAX_ROUND_INTERVAL: Duration = Duration::from_secs(4);
const ROUND_DEADLINE: Duration = Duration::from_secs(30);
const SUMMARIES_PER_CALL: u32 = 100;
const FLOOD_WORDS: &str =
    "too many visitors have asked and left, so the newest are in the view Missed";

pub(crate) struct AssignmentSubject(pub(crate) CourierContext);

#[async_trait]
impl Subject for AssignmentSubject {
    async fn run_for_site(&self, site: &SiteId) {
        let mut rounds = AssignmentRounds {
            context: &self.0,
            site,
            assigner: InboxAssigner::new(self.0.clock.now()),
            read_up_to: None,
            outdated: BTreeSet::new(),
            next_round: Instant::now(),
        };

        let mut failures = FailureStreak::default();
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            match with_deadline(ROUND_DEADLINE, "assignment", rounds.run_round_if_due()).await {
                Ok(()) => failures.reset(),
                Err(error) => tokio::time::sleep(failures.record_failure("assign", &error)).await,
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
}

impl AssignmentRounds<'_> {
    async fn run_round_if_due(&mut self) -> Result<(), ApiError> {
        self.read_changed_rows().await.map_err(store_error_to_api_error)?;
        if self.outdated.is_empty()
            && (self.assigner.is_empty() || Instant::now() < self.next_round)
        {
            return Ok(());
        }
        self.next_round = Instant::now() + MAX_ROUND_INTERVAL;
        self.load_outdated_summaries().await?;

        // Read after the conversations and without a cache, or a new queue or account would look
        // like a deleted one.
        let CourierContext { store, desk, presence, sessions, clock, .. } = self.context;
        let site = store.find_site(self.site).await.map_err(store_error_to_api_error)?;
        let Some(Versioned { version, value: site }) = site else { return Ok(()) };

        let enabled_accounts = desk.list_enabled_account_ids(self.site).await?;
        let agents = presence.list_agents(Some(self.site)).await?;
        let agents = agents.into_iter().map(|agent| (agent.id, agent)).collect();
        let team = InboxTeam { site: &site, enabled_accounts, agents, now: clock.now() };

        let excess = self.assigner.take_excess(self.context.budgets.limits());
        let reached_limits = BTreeSet::from_iter(excess.iter().map(|(_, limit)| *limit));
        let missed = excess.into_iter().map(|(id, _)| (id, Command::ResolveAsMissed));
        let timers = self.assigner.find_outdated_timers(&site, version);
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
            let list =
                self.context.sessions.list_conversation_summaries(site, filter, SUMMARIES_PER_CALL);
            list.await?.iter().for_each(|summary| self.assigner.update_conversation(summary));
            for id in &ids {
                self.outdated.remove(id);
            }
        }
        Ok(())
    }
}
