//! Follows a site's conversations, and brings the devices of their visitors up to date.
//!
//! A site's own app has one such subscriber. The platform's app has one in every site, which pushes to the
//! devices that a buyer has registered with the platform, and counts her unread replies in all her sites.

use super::message::{AppAlert, AppPush, FailureKind};
use super::sender::AppPushSender;
use super::site_state::{SitePushState, SitePushStates};
use crate::CourierContext;
use crate::follow::{
    BatchOutcome, EventBatch, NextCall, Pace, Subscriber, SubscriberProfile, SubscriberStart,
    WorkPlace,
};
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation_rpc::api::customer_inbox::load_customer_inbox;
use frontdesk_core::ids::SiteId;
use frontdesk_core::ids::{ConversationId, Seq, VisitorId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_core::visitor_ids::buyer_of_visitor;
use frontdesk_desk_core::customers::app_push::{DeviceTokenHash, DueEvents, hash_device_token};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::buyer_inbox::load_buyer_inbox;
use frontdesk_desk_store::desk::StoredDevice;
use frontdesk_macros::async_impl;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::{Backoff, ExpiringCache};
use futures::future::join_all;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const MAX_CONCURRENT_CONVERSATIONS: usize = 64;
/// Google asks for at least 10 s before a retry.
const RETRY_BACKOFF: Backoff =
    Backoff::doubling(Duration::from_secs(10), Duration::from_secs(10 * 60)).with_jitter(1.0..1.5);
const MAX_REMEMBERED_DELIVERIES: u64 = 20_000;
/// Longer than any pause before a retry.
const DELIVERY_MEMORY: Duration = Duration::from_secs(2 * 60 * 60);

/// The pushes that one device has got of one conversation. While another device fails, the same events come
/// again, and this one must not ring each time. Forgetting it only repeats a push.
#[derive(Clone, Copy, Default)]
struct DeviceDelivery {
    alerted_seq: Seq,
    failures: u32,
    retry_at: Timestamp,
}

pub(super) struct AppPushSubscriber {
    context: CourierContext,
    sender: Arc<AppPushSender>,
    sites: Arc<SitePushStates>,
    starts_at: Timestamp,
    platform: Option<Arc<SiteConfig>>,
    deliveries: ExpiringCache<(ConversationId, DeviceTokenHash), DeviceDelivery>,
}

#[async_impl]
impl Subscriber for AppPushSubscriber {
    fn profile(&self) -> SubscriberProfile {
        let (name, runs_in) = match self.platform {
            Some(_) => ("platform_app_push", WorkPlace::Platform),
            None => ("app_push", WorkPlace::SiteOwner),
        };
        SubscriberProfile {
            name: name.into(),
            kind: "app_push",
            pace: Pace::Prompt,
            runs_in,
            start: SubscriberStart::At(self.starts_at),
            max_concurrency: MAX_CONCURRENT_CONVERSATIONS,
        }
    }

    async fn handle_events(&self, batch: &EventBatch) -> BatchOutcome {
        let result = self.push_due_events(batch).await;
        result.unwrap_or_else(|error| BatchOutcome::done_or_retried(batch, Err(error)))
    }
}

impl AppPushSubscriber {
    pub(super) fn new(
        context: CourierContext,
        sender: Arc<AppPushSender>,
        sites: Arc<SitePushStates>,
        starts_at: Timestamp,
    ) -> Self {
        let deliveries = ExpiringCache::new(MAX_REMEMBERED_DELIVERIES, DELIVERY_MEMORY);
        Self { context, sender, sites, starts_at, platform: None, deliveries }
    }

    pub(super) fn for_buyers_of(self, platform: Arc<SiteConfig>) -> Self {
        Self { platform: Some(platform), ..self }
    }

    /// The site or the platform that has the app, and with which the devices are registered.
    fn owner_of_app<'a>(&'a self, batch: &'a EventBatch) -> &'a SiteConfig {
        self.platform.as_ref().unwrap_or(&batch.site)
    }

    fn find_owner_of_devices(&self, summary: &ConversationSummary) -> Option<VisitorId> {
        let visitor = VisitorId::from_uuid(summary.visitor.id);
        if self.platform.is_some() {
            buyer_of_visitor(&summary.site, visitor)
        } else {
            Some(visitor)
        }
    }

    /// `None` if the conversation does not belong in the buyer's inbox.
    async fn count_unread(
        &self,
        site: &SiteId,
        visitor: VisitorId,
    ) -> Result<Option<u32>, ApiError> {
        let sessions = &*self.context.sessions;
        if self.platform.is_none() {
            let inbox = load_customer_inbox(sessions, site, visitor, None, 0).await?;
            return Ok(Some(inbox.tally.total()));
        }

        let (inbox, sites) =
            load_buyer_inbox((&*self.context.desk, sessions), visitor, None, 0).await?;
        Ok(sites.contains_key(site).then_some(inbox.tally.total()))
    }

    async fn push_due_events(&self, batch: &EventBatch) -> Result<BatchOutcome, ApiError> {
        let state = self.sites.state_of(&self.owner_of_app(batch).id);
        let Some(visitor) = self.find_owner_of_devices(&batch.summary) else {
            return Ok(BatchOutcome::done(batch));
        };

        // Any event asks, so the start of a chat pays for the query, and its messages do not.
        let known = state.known.lock().may_have_devices(visitor);
        let may_have_devices = match known {
            Some(known) => known,
            None => !self.list_devices(batch, &state, visitor).await?.is_empty(),
        };
        if !may_have_devices {
            return Ok(BatchOutcome::done(batch));
        }

        let events = DueEvents::select(&batch.events, batch.now);
        if !events.due.is_empty()
            && let Some(retry_at) = self.update_devices(batch, &state, visitor, &events).await?
            && events.is_worth_retrying(batch.now)
        {
            // Unlike `Retry`, this lets a new reply reach the devices that work.
            let young_reply_at = events.waiting.map_or(retry_at, |(_, due_at)| due_at);
            let next = NextCall::At(retry_at.min(young_reply_at));
            return Ok(BatchOutcome::new(batch.cursor, next));
        }

        Ok(match events.waiting {
            Some((cursor, due_at)) => BatchOutcome::new(cursor, NextCall::At(due_at)),
            None => BatchOutcome::done(batch),
        })
    }

    async fn list_devices(
        &self,
        batch: &EventBatch,
        state: &SitePushState,
        visitor: VisitorId,
    ) -> Result<Vec<StoredDevice>, ApiError> {
        let asked_at = Instant::now();
        let devices =
            self.context.store.list_devices(&self.owner_of_app(batch).id, &[visitor]).await?;
        state.known.lock().learn(visitor, !devices.is_empty(), asked_at);
        Ok(devices)
    }

    /// Returns the time of the next attempt, if a device needs one.
    async fn update_devices(
        &self,
        batch: &EventBatch,
        state: &SitePushState,
        visitor: VisitorId,
        events: &DueEvents<'_>,
    ) -> Result<Option<Timestamp>, ApiError> {
        let turn = state.turn_of(visitor);
        let _turn = turn.acquire().await;
        let mut devices = self.list_devices(batch, state, visitor).await?;
        devices.retain(|stored| self.owner_of_app(batch).app_push.reaches(stored.device.platform));
        if devices.is_empty() {
            return Ok(None);
        }

        let Some(push) = self.build_push(batch, visitor, events).await? else { return Ok(None) };
        let updates =
            devices.iter().map(|device| self.update_device(batch, state, visitor, device, &push));
        let retry_times: Result<Vec<_>, _> = join_all(updates).await.into_iter().collect();
        Ok(retry_times?.into_iter().flatten().min())
    }

    async fn build_push(
        &self,
        batch: &EventBatch,
        visitor: VisitorId,
        events: &DueEvents<'_>,
    ) -> Result<Option<AppPush>, ApiError> {
        let sessions = &*self.context.sessions;
        let mut alert = None;
        if events.find_alert(&batch.summary, batch.now).is_some() {
            // Only the conversation's owner knows how far the customer has read.
            let authority = SystemRight::Delivery.into();
            let summary = sessions.read_conversation_summary(batch.summary.id, authority).await?;
            // After a sign-in, the later replies are not for the anonymous visitor's devices.
            if summary.visitor.id != batch.summary.visitor.id {
                return Err(ApiError::unavailable("the conversation has a new visitor"));
            }
            let reply = events.find_alert(&summary, batch.now);
            alert = reply.map(|reply| {
                AppAlert::of_reply(self.owner_of_app(batch), &batch.site, &summary, reply)
            });
        }

        let unread = self.count_unread(&batch.site.id, visitor).await?;
        Ok(unread.map(|unread| AppPush { badge: Some(unread), alert }))
    }

    /// Returns the time of the next attempt, if the device needs one.
    async fn update_device(
        &self,
        batch: &EventBatch,
        state: &SitePushState,
        visitor: VisitorId,
        stored: &StoredDevice,
        push: &AppPush,
    ) -> Result<Option<Timestamp>, ApiError> {
        let CourierContext { store, clock, .. } = &self.context;
        let owner = self.owner_of_app(batch);
        let site = &owner.id;
        let token_hash = hash_device_token(&stored.device.token);
        let key = (batch.summary.id, token_hash);
        let earlier = self.deliveries.get(&key).unwrap_or_default();

        let mut push = push.clone();
        push.alert.take_if(|alert| alert.seq() <= earlier.alerted_seq);
        if push.alert.is_none() && stored.badge == push.badge {
            return Ok(None);
        }
        if clock.now() < earlier.retry_at {
            return Ok(Some(earlier.retry_at));
        }

        // This also notices a sign-out since the devices were listed.
        if !store.set_device_badge(site, visitor, token_hash, None).await? {
            return Ok(None);
        }
        let result = self.sender.send_push(owner, &state.connections, &stored.device, &push).await;

        let alerted_seq = push.alert.as_ref().map_or(earlier.alerted_seq, AppAlert::seq);
        let finished = DeviceDelivery { alerted_seq, ..DeviceDelivery::default() };
        match result.map_err(|failure| failure.kind) {
            Ok(()) => {
                self.deliveries.put(key, finished);
                store.set_device_badge(site, visitor, token_hash, push.badge).await?;
            }
            Err(FailureKind::DeadToken { since }) => {
                let registered_until = since.unwrap_or(stored.registered_at);
                store.remove_dead_device(site, visitor, token_hash, registered_until).await?;
            }
            Err(FailureKind::Rejected) => self.deliveries.put(key, finished),
            Err(kind @ (FailureKind::Passing { .. } | FailureKind::StaleAuthorization)) => {
                let pause = kind.demanded_pause().unwrap_or(RETRY_BACKOFF.pause(earlier.failures));
                let retry_at = clock.now() + Millis::from(pause);
                let failures = earlier.failures.saturating_add(1);
                self.deliveries.put(key, DeviceDelivery { failures, retry_at, ..earlier });
                return Ok(Some(retry_at));
            }
        }
        Ok(None)
    }
}
