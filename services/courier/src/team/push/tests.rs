//! Tests that events which come again send no second push.

use super::PushJob;
use crate::channels::email::incoming::link_tests::{build_context, start_chat_that_claims_ada};
use crate::channels::email::outgoing::OutgoingEmailService;
use crate::follow::{BatchOutcome, CourierJob as _, EventBatch};
use crate::shared::signed_requests::WebhookSender;
use frontdesk_core::ids::{Seq, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::team::push::{PushKey, PushRecipients, PushSubscription};
use frontdesk_desk_fakes::TestSite;
use frontdesk_desk_rpc::desk::Desk;
use frontdesk_fakes::{TestClock, at_second};
use frontdesk_rpc::ApiError;
use frontdesk_runtime::changes::{ChangeFeed, HasChangeFeed};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Each push asks once for its devices. The device has no address, so no request leaves.
#[derive(Default)]
struct DeskWithDevice {
    feed: ChangeFeed,
    pushes: AtomicUsize,
}

impl HasChangeFeed for DeskWithDevice {
    fn change_feed(&self) -> &ChangeFeed {
        &self.feed
    }
}

#[async_trait::async_trait]
impl frontdesk_desk_rpc::desk::stand_in::Desk for DeskWithDevice {
    async fn list_push_subscriptions(
        &self,
        _: &SiteId,
        _: PushRecipients,
        _: Timestamp,
    ) -> Result<Vec<PushSubscription>, ApiError> {
        self.pushes.fetch_add(1, Ordering::Relaxed);
        let endpoint = String::new();
        Ok(vec![PushSubscription { endpoint, public_key: Vec::new(), auth_secret: Vec::new() }])
    }
}

#[tokio::test]
async fn replayed_events_send_no_second_push() {
    let (mut context, roles, _folder) = build_context(TestClock::stopped_at(at_second(100)));
    let desk = Arc::new(DeskWithDevice::default());
    context.desk = <dyn Desk>::from_stand_in(desk.clone());
    let chat = start_chat_that_claims_ada(&context, &roles).await;

    let client = context.settings.build_outbound_client().unwrap();
    let outgoing_email = Arc::new(OutgoingEmailService::new(&context, client.clone()).unwrap());
    let sender = WebhookSender::new(client, (*context.store).clone(), context.clock.clone());
    let job = PushJob { context, sender: Arc::new(sender), outgoing_email };

    let mut site = TestSite::default().config;
    let created_at = Timestamp::ZERO;
    site.push_key = Some(PushKey { public_key: String::new(), encrypted_pair: vec![], created_at });
    let summary = Arc::new(roles.sessions.summary(chat));
    let batch = EventBatch {
        site: Arc::new(site),
        head: summary.head_seq,
        summary,
        cursor: Seq::ZERO,
        events: roles.sessions.events(chat),
        has_more: false,
        kept: None,
        may_stay_unsaved: false,
        attempts: 0,
        failing_since: None,
        now: at_second(110),
    };

    // As after a crash, each attempt has a new subscriber, which remembers nothing.
    for attempt in 1..=2 {
        let subscriber = job.subscribers_of_site(&batch.site).remove(0);
        assert_eq!(subscriber.handle_events(&batch).await, BatchOutcome::done(&batch));
        assert_eq!(desk.pushes.load(Ordering::Relaxed), 1, "attempt {attempt}");
    }
}
