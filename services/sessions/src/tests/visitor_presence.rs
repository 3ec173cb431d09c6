//! Tests of the visitors' connection state, and of commands that depend on it.

use crate::testing::*;
use frontdesk_conversation::{Command, ConversationPhase, VisitorConnection};
use frontdesk_conversation_rpc::api::sessions::{
    ConversationOwner as _, GatewayAttachRequest, Sessions as _,
};
use frontdesk_core::ids::{ConversationId, NodeId, Seq};
use frontdesk_core::principal::Origin;
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::ApiError;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::sleep;

/// In seconds since the start of the test; `None` while the visitor is connected.
async fn visitor_away_since(fixture: &SessionsFixture, id: ConversationId) -> Option<u64> {
    let summary = fixture.summary(id).await;
    match summary.alarm_tracker.visitor_connection.expect("the summary has no connection state") {
        VisitorConnection::Connected => None,
        VisitorConnection::Disconnected { since } => {
            Some(since.as_millis() / 1_000 - 1_700_000_000)
        }
    }
}

fn other_gateway_id() -> NodeId {
    "gateway-2".parse().unwrap()
}

async fn attach_visitor_at(fixture: &SessionsFixture, id: ConversationId, gateway: NodeId) {
    let principal = test_visitor(1);
    let request = GatewayAttachRequest {
        conversation: id,
        principal,
        gateway,
        cursor: Seq::ZERO,
        wants_first_page: false,
    };
    fixture.sessions.attach_gateway(request).await.unwrap();
}

fn absence_command(since: u64) -> Command {
    let quiet_since = Timestamp::from_millis((1_700_000_000 + since) * 1_000);
    Command::HandleAbsentVisitor { quiet_since }
}

#[tokio::test(start_paused = true)]
async fn visitor_is_connected_while_any_gateway_has_them() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    assert_eq!(visitor_away_since(&fixture, id).await, Some(0), "the visitor has never connected");
    attach_visitor_at(&fixture, id, gateway_id()).await;
    attach_visitor_at(&fixture, id, other_gateway_id()).await;
    fixture.attach_reader(id, &test_agent(7), 0).await.unwrap();
    sleep(Duration::from_secs(10)).await;
    fixture.sessions.notify_visitor_left(&gateway_id(), id).await;
    assert_eq!(
        visitor_away_since(&fixture, id).await,
        None,
        "the visitor is connected at another gateway"
    );

    sleep(Duration::from_secs(10)).await;
    fixture.sessions.detach_gateway(&other_gateway_id(), id).await;
    assert_eq!(visitor_away_since(&fixture, id).await, Some(20));

    // The agent at that gateway still receives events.
    fixture.send_message(id, &visitor, "m1").await;
    run_ready_tasks().await;
    assert_eq!(fixture.published_seqs(id), [5]);
    attach_visitor_at(&fixture, id, gateway_id()).await;
    assert_eq!(visitor_away_since(&fixture, id).await, None, "the visitor has reconnected");
}

#[tokio::test(start_paused = true)]
async fn agents_do_not_count_and_clients_see_no_presence() {
    let (fixture, id, _) = SessionsFixture::with_chat().await;
    fixture.attach_reader(id, &test_agent(7), 0).await.unwrap();
    assert_eq!(visitor_away_since(&fixture, id).await, Some(0));
    let visitor_summary =
        fixture.sessions.read_conversation_summary(id, (&test_visitor(1)).into()).await.unwrap();
    assert_eq!(visitor_summary.alarm_tracker.visitor_connection, None);
}

#[tokio::test(start_paused = true)]
async fn absence_survives_eviction_and_starts_with_gateway_removal() {
    let (fixture, id, _) = SessionsFixture::with_chat().await;
    attach_visitor_at(&fixture, id, gateway_id()).await;
    sleep(Duration::from_secs(600)).await;
    assert_eq!(visitor_away_since(&fixture, id).await, None);
    sleep(Duration::from_secs(600)).await;
    fixture.sessions.detach_gateway(&gateway_id(), id).await;
    sleep(Duration::from_secs(300)).await;
    assert_eq!(visitor_away_since(&fixture, id).await, Some(1_200));

    attach_visitor_at(&fixture, id, gateway_id()).await;
    fixture.sessions.set_removed_gateways(BTreeSet::from([gateway_id()]));
    sleep(Duration::from_secs(2)).await;
    let since = visitor_away_since(&fixture, id)
        .await
        .expect("the gateway was removed, so the visitor must be disconnected");
    assert!((1_500..=1_502).contains(&since), "{since}");
}

#[tokio::test(start_paused = true)]
async fn new_owner_counts_absence_from_its_claim() {
    let (first_owner, id, _) = SessionsFixture::with_chat().await;
    attach_visitor_at(&first_owner, id, gateway_id()).await;
    first_owner.sessions.stop().await;
    sleep(Duration::from_secs(100)).await;
    let fixture = first_owner.start_next_owner().await;
    // The clock of the second fixture starts at zero.
    sleep(Duration::from_secs(30)).await;
    assert_eq!(visitor_away_since(&fixture, id).await, Some(0));
    attach_visitor_at(&fixture, id, gateway_id()).await;
    assert_eq!(visitor_away_since(&fixture, id).await, None);
}

#[tokio::test(start_paused = true)]
async fn absence_command_is_rejected_while_connected() {
    let fixture = SessionsFixture::start().await;
    let id = conversation_id(1);
    fixture.submit_command(id, &test_visitor(1), start_command()).await.unwrap();
    attach_visitor_at(&fixture, id, gateway_id()).await;
    sleep(Duration::from_secs(100)).await;
    let rejected = fixture.submit_command(id, Origin::System, absence_command(20)).await;
    assert!(matches!(rejected, Err(ApiError::InvalidState(_))), "{rejected:?}");
    fixture.sessions.detach_gateway(&gateway_id(), id).await;
    sleep(Duration::from_secs(100)).await;
    fixture.submit_command(id, Origin::System, absence_command(100)).await.unwrap();
    let resolved = fixture.summary(id).await;
    assert!(matches!(resolved.phase, ConversationPhase::Resolved { .. }));
}
