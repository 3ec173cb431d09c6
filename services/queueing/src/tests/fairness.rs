//! Tests that a busy site does not delay another site of its group.

use super::fixture::*;
use crate::due_actions::DueActionRunner;
use crate::overflow::{UnservedCommandSender, UnservedConversation};
use crate::settings::QueueingSettings;
use frontdesk_conversation::{UnservedAction, UnservedReason};
use frontdesk_conversation_rpc::api::queueing::Queueing as _;
use frontdesk_core::ids::SiteId;
use futures::FutureExt as _;

fn quiet_site() -> SiteId {
    "quiet".parse().unwrap()
}

#[tokio::test(start_paused = true)]
async fn request_of_a_quiet_site_overtakes_a_full_mailbox() {
    let fixture = QueueingFixture::new();
    let settings = QueueingSettings { site_groups: 1, ..Default::default() };
    let (queueing, _running) = crate::service::start_queueing(fixture.queueing_deps(), &settings);
    sleep_secs(1).await;
    let busy_site = demo_site();
    for _ in 0..2_000 {
        // The request stays in the mailbox when its caller gives up.
        drop(queueing.find_queue_position(&busy_site, conversation_id(1)).now_or_never());
    }
    assert_eq!(queueing.group_statuses()[0].mailbox_depth, 1_024);
    assert_eq!(queueing.find_queue_position(&quiet_site(), conversation_id(2)).await, Ok(None));
    // The group's task goes on until it must yield to this one.
    assert!(queueing.group_statuses()[0].mailbox_depth > 512);
}

#[tokio::test(start_paused = true)]
async fn running_alarms_of_a_busy_site_leave_room_for_another_site() {
    let mut runner = DueActionRunner::new(QueueingFixture::new().roles.sessions);
    while runner.free_capacity(&demo_site()) > 0 {
        runner.start_due_actions(&demo_site(), conversation_id(1), vec![]);
    }
    assert_eq!(runner.free_capacity(&quiet_site()), 32);
    while runner.next_result().await.is_some() {}
    assert_eq!(runner.free_capacity(&demo_site()), 128);
}

#[tokio::test(start_paused = true)]
async fn unserved_conversations_of_a_busy_site_leave_room_for_another_site() {
    let fixture = QueueingFixture::new();
    fixture.roles.calls.inject("sessions", Fault::Unavailable);
    let mut sender = UnservedCommandSender::new(fixture.roles.sessions);
    let mut send = |site: &SiteId, n| {
        let unserved = UnservedConversation {
            conversation: conversation_id(n),
            reason: UnservedReason::QueueFull,
            action: UnservedAction::MoveToInbox,
            opens_at: None,
        };
        sender.send_unserved_command(site, &queue_id("sales"), unserved)
    };
    assert_eq!((0..1_000).filter(|n| send(&demo_site(), *n)).count(), 128);
    assert!(send(&quiet_site(), 1_000));
}
