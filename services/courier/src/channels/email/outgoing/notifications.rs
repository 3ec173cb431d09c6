//! Emails agents who have not looked at a conversation that calls for them. The emails never have a
//! customer's name or words, because no erasure reaches an agent's mailbox.

use super::layout::EmailLink;
use super::mailer::{EmailDraft, EmailFailure, Mailer, sender_address};
use super::notification_texts::notification_texts;
use super::texts::texts_for_language;
use crate::follow::{
    BatchOutcome, EventBatch, NextCall, Pace, Subscriber, SubscriberProfile, SubscriberStart,
    WorkPlace,
};
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::{ConversationSummary, EventBody};
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::{AgentId, Seq};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::channels::email::EmailClass;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_desk_core::team::notifications::{
    NOTIFICATION_LIFETIME, NotificationKind, PlannedNotification, find_notification_address,
    plan_notifications, plan_report_notifications,
};
use frontdesk_macros::async_impl;
use frontdesk_rpc::ApiError;
use std::collections::BTreeSet;
use std::sync::Arc;

const SUBSCRIBER_NAME: &str = "notifications";
const CONVERSATIONS_AT_ONCE: usize = 4;
/// Health reports the mail server's outage, so the subscriber only waits.
const OUTAGE_PAUSE: Millis = Millis::from_mins(10);
const LONG_WAIT: Millis = Millis::from_mins(6 * 60);

pub(super) struct NotificationSubscriber(pub(super) Arc<Mailer>);

#[async_impl]
impl Subscriber for NotificationSubscriber {
    fn profile(&self) -> SubscriberProfile {
        SubscriberProfile {
            name: SUBSCRIBER_NAME.into(),
            kind: SUBSCRIBER_NAME,
            pace: Pace::ForEmail,
            runs_in: WorkPlace::SiteOwner,
            start: SubscriberStart::WhenAdded,
            max_concurrency: CONVERSATIONS_AT_ONCE,
        }
    }

    async fn handle_events(&self, batch: &EventBatch) -> BatchOutcome {
        let result = self.send_due_notifications(batch).await;
        result.unwrap_or_else(|error| BatchOutcome::done_or_retried(batch, Err(error)))
    }
}

impl NotificationSubscriber {
    async fn send_due_notifications(&self, batch: &EventBatch) -> Result<BatchOutcome, ApiError> {
        let due_at =
            |one: &PlannedNotification| one.caused_at + batch.site.email.notify_agents_after;
        let linked = self.0.context.load_linked(&batch.summary).await?;
        let followers = linked.list_followers(&batch.summary);
        let mut accounts = Vec::new();
        if batch.events.iter().any(|event| matches!(event.body, EventBody::Reported { .. })) {
            accounts = self.0.context.desk.list_site_accounts(&batch.site.id).await?;
        }
        let plan = |summary: &ConversationSummary| {
            let mut planned = plan_notifications(summary, &followers, &batch.events);
            planned.extend(plan_report_notifications(summary, &accounts, &batch.events));
            planned.sort_by_key(|one| one.seq);
            planned
        };
        let Some(first) = plan(&batch.summary).first().copied() else {
            return Ok(BatchOutcome::done(batch));
        };
        if due_at(&first) > batch.now {
            return Ok(postpone(&first, due_at(&first)));
        }

        // The batch may lack the assignee's read position.
        let call = self
            .0
            .context
            .sessions
            .read_conversation_summary(batch.summary.id, SystemRight::Delivery.into());
        let summary = call.await?;
        let mut planned = plan(&summary);
        planned.retain(|one| batch.now.since(due_at(one)) < NOTIFICATION_LIFETIME);
        let (due, later): (Vec<_>, Vec<_>) =
            planned.into_iter().partition(|one| due_at(one) <= batch.now);

        let mut outcome =
            later.first().map_or(BatchOutcome::done(batch), |next| postpone(next, due_at(next)));
        let agents: BTreeSet<AgentId> = due.iter().map(|one| one.agent).collect();
        for agent in agents {
            match self.notify_agent(batch, &summary, agent, &due).await {
                Err(EmailFailure::Api(error)) => return Err(error),
                Err(
                    EmailFailure::ServerAway(_)
                    | EmailFailure::ServerBusy
                    | EmailFailure::Deferred(_),
                ) => {
                    outcome = postpone(&first, batch.now + OUTAGE_PAUSE);
                }
                Err(EmailFailure::LimitReached(_)) => {
                    self.report_long_wait(batch, due_at(&first)).await;
                    outcome = postpone(&first, batch.now + OUTAGE_PAUSE);
                }
                // Health has a rejected address, and the conversation stays in the agent's lists.
                _ => {}
            }
        }
        Ok(outcome)
    }

    /// Tells an administrator long before an email expires.
    async fn report_long_wait(&self, batch: &EventBatch, due_at: Timestamp) {
        if batch.now.since(due_at) >= LONG_WAIT {
            let words = "emails to an agent wait for their limit, and expire after a day";
            let store = &self.0.context.store;
            store.report_flood(&batch.site.id, "agent_emails_per_hour", words, batch.now).await;
        }
    }

    /// One email stands for all events so far. It names a report, or else the first of them.
    async fn notify_agent(
        &self,
        batch: &EventBatch,
        summary: &ConversationSummary,
        agent: AgentId,
        due: &[PlannedNotification],
    ) -> Result<(), EmailFailure> {
        let site: &SiteConfig = &batch.site;
        let mailer = &self.0;
        let desk = &mailer.context.desk;
        let state = desk.read_notification_state(&site.id, agent, summary.id).await?;
        let wanted = due.iter().filter(|one| one.agent == agent && state.allows_notification(one));
        let wanted = wanted.min_by_key(|one| one.kind != NotificationKind::Reported);
        let Some(wanted) = wanted else { return Ok(()) };
        let Some(to) = self.find_recipient(site, summary, agent).await? else { return Ok(()) };

        let cause = format!("{} {} {agent}", summary.id, wanted.seq);
        let id = mailer.email_key().await?.notification_id(&cause, sender_address(site)?.domain());
        let draft = self.draft_notification(batch, wanted)?;
        let health = HealthSubject::of_site(&site.id, HealthKind::AgentEmail, to.as_str());
        let email = mailer.admit_email(site, to, EmailClass::Notification, id, None).await?;
        let result = mailer.send_staff_email(site, email, draft).await;
        self.report_delivery(&health, &result).await;
        result?;

        let now = mailer.context.clock.now();
        let call = desk.dismiss_notifications(&site.id, agent, summary.id, summary.head_seq, now);
        Ok(call.await?)
    }

    /// Health lists only the addresses that have failed.
    async fn report_delivery(&self, address: &HealthSubject, result: &Result<(), EmailFailure>) {
        let store = &self.0.context.store;
        let now = self.0.context.clock.now();
        match result {
            Err(EmailFailure::Rejected(words)) => store.report_broken(address, words, now).await,
            Err(EmailFailure::Deferred(words)) => {
                store.report_failure(address, words, now).await;
            }
            Ok(()) if matches!(store.find_health_entry(address).await, Ok(Some(_))) => {
                store.report_working(address, now).await;
            }
            _ => {}
        }
    }

    async fn find_recipient(
        &self,
        site: &SiteConfig,
        summary: &ConversationSummary,
        agent: AgentId,
    ) -> Result<Option<EmailAddress>, ApiError> {
        let account = self.0.context.desk.find_agent_account(&site.id, agent).await?;
        Ok(account.and_then(|account| find_notification_address(site, summary, &account)))
    }

    fn draft_notification(
        &self,
        batch: &EventBatch,
        notification: &PlannedNotification,
    ) -> Result<EmailDraft, ApiError> {
        let EventBatch { site, summary, events, .. } = batch;
        let cause = events.iter().find(|event| event.seq == notification.seq);
        let colleague = cause.map(|event| &event.by).filter(|by| by.agent_id().is_some());
        let author = colleague.map(|by| &*by.name).filter(|name| !name.is_empty());

        let texts = texts_for_language(site.languages.first().map_or("", |first| first.as_str()));
        let words = notification_texts(texts.language);
        let subject = words
            .subject(notification.kind)
            .replace("{reference}", &summary.reference.to_string())
            .replace("{author}", author.unwrap_or(site.title.as_str()));
        let url = self.0.public_link(&format!("#/inbox/all/{}", summary.id))?;

        let mut draft = EmailDraft::automatic(texts, subject);
        draft.content.button = Some(EmailLink { label: texts.open_conversation, url });
        draft.content.footer_lines = words.footer_lines.map(String::from).into();
        Ok(draft)
    }
}

fn postpone(notification: &PlannedNotification, until: Timestamp) -> BatchOutcome {
    BatchOutcome::new(Seq::new(notification.seq.get() - 1), NextCall::At(until))
}
