//! Proposes delayed rules to resolved conversations when their time has come. It must never decide
//! whether a rule fires: the conversation does, so a repeated proposal is harmless.
//!
//! The rules on resolve wait while an agent can still undo the resolve, so this subscriber proposes
//! those too.

#[cfg(test)]
mod tests;

use crate::follow::{
    BatchOutcome, CourierJob, EventBatch, NextCall, Pace, SUBSCRIBER_BACKOFF, Subscriber,
    SubscriberProfile, SubscriberStart, WorkPlace,
};
use frontdesk_conversation::automation::rules::{DelayState, Rule, RuleTrigger, SiteRules};
use frontdesk_conversation::{Command, CommandEnvelope, ConversationPhase, ConversationSummary};
use frontdesk_conversation_rpc::api::sessions::{Sessions, count_visitor_chats};
use frontdesk_core::principal::Origin;
use frontdesk_core::problem::Problem;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_macros::async_impl;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

/// Follow-ups are not urgent, and each one loads a conversation.
const MAX_CONCURRENT_PROPOSALS: usize = 4;
/// These take about a minute. Retries end when the rule is outdated.
const FAILURES_UNTIL_WARNING: u32 = 6;

pub(crate) struct DelayedRuleService(pub(crate) Arc<dyn Sessions>);

impl CourierJob for DelayedRuleService {
    fn subscribers_of_site(&self, site: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        match DelayedRuleSubscriber::for_rules(&self.0, &site.rules) {
            Some(subscriber) => vec![Arc::new(subscriber)],
            None => Vec::new(),
        }
    }
}

struct DelayedRuleSubscriber {
    sessions: Arc<dyn Sessions>,
    /// No rule applies to a conversation that ended earlier.
    start: SubscriberStart,
}

impl DelayedRuleSubscriber {
    /// `None` if the site has no rule on resolve.
    fn for_rules(sessions: &Arc<dyn Sessions>, rules: &SiteRules) -> Option<Self> {
        let first_in_force_at = rules.delayed_rules().map(|rule| rule.in_force_since).min();
        let start = first_in_force_at.map_or(SubscriberStart::WhenAdded, SubscriberStart::At);
        let has_rule = rules.enabled_rules().any(|rule| rule.trigger == RuleTrigger::Resolved);
        has_rule.then(|| Self { sessions: sessions.clone(), start })
    }

    /// `attempts` is the number of earlier failures in a row.
    async fn propose_due_rules(
        &self,
        rules: &SiteRules,
        summary: &ConversationSummary,
        attempts: u32,
        now: Timestamp,
    ) -> NextCall {
        let (ConversationPhase::Resolved { at: resolved_at }, false) =
            (&summary.phase, summary.erased)
        else {
            return NextCall::OnNewEvents;
        };

        if let Some(due_at) = summary.resolve_rules_due_at {
            if now < due_at {
                return NextCall::At(due_at);
            }
            let proposal = self.submit_proposal(summary, Command::FireResolveRules);
            if let Err(error) = proposal.await {
                return retry_after_failure(summary, &error, attempts, now);
            }
        }

        let mut later_times = Vec::new();
        for rule in rules.delayed_rules() {
            match rule.delay_state(*resolved_at, now) {
                DelayState::Never => {}
                DelayState::Waiting(due_at) => later_times.push(due_at),
                DelayState::Due(_) => {
                    let proposal = self.propose_rule(rule, summary);
                    if let Err(error) = proposal.await {
                        return retry_after_failure(summary, &error, attempts, now);
                    }
                }
            }
        }
        later_times.into_iter().min().map_or(NextCall::OnNewEvents, NextCall::At)
    }

    async fn propose_rule(
        &self,
        rule: &Rule,
        summary: &ConversationSummary,
    ) -> Result<(), ApiError> {
        let chat_count = match rule.conditions.chats {
            Some(_) => count_visitor_chats(&*self.sessions, summary).await?,
            None => 1,
        };
        let command = Command::FireDelayedRule { name: rule.name.clone(), chat_count };
        self.submit_proposal(summary, command).await
    }

    async fn submit_proposal(
        &self,
        summary: &ConversationSummary,
        command: Command,
    ) -> Result<(), ApiError> {
        let envelope =
            CommandEnvelope { conversation: summary.id, origin: Origin::System, command };
        self.sessions.submit_command(envelope).await.map(drop)
    }
}

/// The first failures are no news: the owner of a conversation gets new rules a moment later.
fn retry_after_failure(
    summary: &ConversationSummary,
    error: &ApiError,
    attempts: u32,
    now: Timestamp,
) -> NextCall {
    if attempts == FAILURES_UNTIL_WARNING {
        tracing::warn!(
            event = "courier.delayed_rule_failed",
            site = %summary.site,
            conversation = %summary.id,
            %error,
            "failed to fire a delayed rule, retrying until it is outdated"
        );
    }
    NextCall::Retry {
        at: now + Millis::from(SUBSCRIBER_BACKOFF.pause(attempts)),
        error: Problem::without_code(error),
    }
}

#[async_impl]
impl Subscriber for DelayedRuleSubscriber {
    fn profile(&self) -> SubscriberProfile {
        SubscriberProfile {
            name: "delayed-rules".into(),
            kind: "rules",
            pace: Pace::OnChange,
            runs_in: WorkPlace::ConversationOwner,
            start: self.start,
            max_concurrency: MAX_CONCURRENT_PROPOSALS,
        }
    }

    async fn handle_events(&self, batch: &EventBatch) -> BatchOutcome {
        if batch.has_more {
            return BatchOutcome::done(batch);
        }
        let EventBatch { site, summary, attempts, now, .. } = batch;
        let next = self.propose_due_rules(&site.rules, summary, *attempts, *now).await;
        BatchOutcome::new(batch.last_seq(), next)
    }
}
