//! Tests of following a conversation, and of the hints that followers receive.

use crate::SessionsSettings;
use crate::testing::*;
use bytes::Bytes;
use frontdesk_conversation::Command;
use frontdesk_conversation_rpc::api::sessions::{
    ConversationOwner as _, EventPageQuery, HintReaders,
};
use frontdesk_core::ids::{AgentId, Seq};
use frontdesk_core::principal::Audience;
use frontdesk_proto::v1::ServerFrame;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_rpc::ApiError;
use futures::FutureExt as _;
use prost::Message as _;

#[tokio::test(start_paused = true)]
async fn attach_checks_access_and_cursor() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    let visitor_reply = fixture.attach_reader(id, &visitor, 0).await.unwrap();
    assert_eq!(visitor_reply.audience, Audience::Public);
    let agent_reply = fixture.attach_reader(id, &test_agent(7), 4).await.unwrap();
    assert_eq!((agent_reply.audience, agent_reply.visible_head), (Audience::Internal, Seq::new(4)));
    let beyond = fixture.attach_reader(id, &test_agent(7), 5).await;
    assert!(matches!(beyond, Err(ApiError::InvalidArgument(_))));
    for (id, principal) in
        [(id, test_visitor(2)), (id, test_agent(8)), (conversation_id(9), test_visitor(9))]
    {
        let absent = fixture.attach_reader(id, &principal, 0).await;
        assert!(matches!(absent, Err(ApiError::NotFound(_))));
    }
}

#[tokio::test(start_paused = true)]
async fn visitor_head_skips_internal_events() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    fixture.submit_command(id, &test_agent(7), note_command("n1")).await.unwrap();
    assert_eq!(fixture.attach_reader(id, &visitor, 0).await.unwrap().visible_head, Seq::new(4));
    assert!(fixture.attach_reader(id, &visitor, 5).await.is_err());
}

#[tokio::test(start_paused = true)]
async fn gateway_stays_attached_after_eviction() {
    let (fixture, id, visitor) = SessionsFixture::with_followed_chat().await;
    for (seconds, loads) in [(300, 0), (600, 1)] {
        tokio::time::sleep(std::time::Duration::from_secs(seconds)).await;
        fixture.summary(id).await;
        assert_eq!(fixture.journal.lock_state().load_count, loads);
    }
    fixture.send_message(id, &visitor, "m1").await;
    fixture.sessions.detach_gateway(&gateway_id(), id).await;
    fixture.send_message(id, &visitor, "m2").await;
    run_ready_tasks().await;
    assert_eq!(fixture.published_seqs(id), [5]);
}

#[tokio::test(start_paused = true)]
async fn detach_waits_for_earlier_attach() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    // The conversation is not in memory, so the attach waits for a load.
    tokio::time::sleep(std::time::Duration::from_secs(300)).await;
    let mut attached = Box::pin(fixture.attach_reader(id, &visitor, 0));
    assert!(attached.as_mut().now_or_never().is_none());
    fixture.sessions.detach_gateway(&gateway_id(), id).await;
    attached.await.unwrap();
    fixture.send_message(id, &visitor, "m1").await;
    run_ready_tasks().await;
    assert_eq!(fixture.published_seqs(id), [] as [u32; 0]);
}

#[tokio::test(start_paused = true)]
async fn typing_and_read_hints_are_not_stored() {
    let (fixture, id, visitor) = SessionsFixture::with_followed_chat().await;
    fixture.attach_reader(id, &test_agent(7), 0).await.unwrap();
    fixture
        .submit_command(id, &visitor, Command::Typing { typing: true, text: None })
        .await
        .unwrap();
    fixture.submit_command(id, &visitor, Command::MarkRead { seq: Seq::new(4) }).await.unwrap();
    run_ready_tasks().await;
    let hints = fixture.bus.published_hints();
    assert!(
        hints
            .iter()
            .all(|h| &h.excluded_participant_id[..] == visitor.id.as_bytes() && !h.staff_only)
    );

    let frames: Vec<Frame> = hints
        .iter()
        .map(|h| ServerFrame::decode(&h.encoded_frame[..]).unwrap().frame.unwrap())
        .collect();
    assert!(matches!(&frames[0], Frame::Typing(t) if t.typing));
    assert!(matches!(&frames[1], Frame::ReadReceipt(r) if r.seq == 4));
    assert_eq!(fixture.stored_event_count(id), 4);
}

#[tokio::test(start_paused = true)]
async fn only_a_short_conversation_brings_its_first_page_with_the_attach() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    for reader in [&visitor, &test_agent(7)] {
        let query = EventPageQuery::forwards(id, reader, Seq::ZERO, 200);
        let page = fixture.sessions.read_event_page(query).await.unwrap();
        assert!(!page.events.is_empty());
        assert_eq!(fixture.attach_reader(id, reader, 0).await.unwrap().first_page, Some(page));
    }
    assert_eq!(fixture.attach_reader(id, &test_agent(7), 1).await.unwrap().first_page, None);

    for number in 0..16 {
        fixture.send_message(id, &visitor, &format!("m{number}")).await;
    }
    assert_eq!(fixture.attach_reader(id, &visitor, 0).await.unwrap().first_page, None);
}

#[tokio::test(start_paused = true)]
async fn busy_owner_sends_read_receipts_with_other_batches() {
    let (fixture, id, visitor) = SessionsFixture::with_followed_chat().await;
    let agent = test_agent(7);
    let mark_read = || fixture.submit_command(id, &agent, Command::MarkRead { seq: Seq::new(4) });
    for _ in 0..20 {
        mark_read().await.unwrap();
        run_ready_tasks().await;
    }
    let batch_count = fixture.bus.published_batch_count();
    assert!(batch_count < 20, "each receipt had a batch of its own");

    fixture.send_message(id, &visitor, "m1").await;
    run_ready_tasks().await;
    assert_eq!(fixture.bus.published_batch_count(), batch_count + 1);
    assert_eq!(fixture.bus.published_hints().len(), 20);

    mark_read().await.unwrap();
    tokio::time::sleep(std::time::Duration::from_millis(250)).await;
    assert_eq!(fixture.bus.published_hints().len(), 21);
}

#[tokio::test(start_paused = true)]
async fn hints_from_other_roles_reach_gateways_with_a_reader() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    let send_hint = |readers: HintReaders, frame: &'static [u8]| {
        fixture.sessions.send_hint_to_gateways(id, readers, Bytes::from_static(frame));
    };
    let colleagues_of = |n| HintReaders::ColleaguesOf(AgentId::from_uuid(test_agent(n).id));
    send_hint(HintReaders::Everyone, b"lost");
    fixture.attach_reader(id, &visitor, 0).await.unwrap();
    fixture.attach_reader(id, &test_agent(7), 0).await.unwrap();
    send_hint(colleagues_of(7), b"needless");
    send_hint(colleagues_of(8), b"frame");
    run_ready_tasks().await;
    let hints = fixture.bus.published_hints();
    assert_eq!(hints.len(), 1);
    assert!(hints[0].staff_only && &hints[0].encoded_frame[..] == b"frame");
}

#[tokio::test(start_paused = true)]
async fn failed_attach_registers_no_gateway() {
    let fixture = SessionsFixture::start().await;
    let id = conversation_id(1);
    assert!(fixture.attach_reader(id, &test_visitor(1), 0).await.is_err());
    assert!(fixture.submit_command(id, &test_visitor(1), message_command("m1")).await.is_err());
    fixture.start_assigned_conversation(1).await;
    run_ready_tasks().await;
    assert_eq!(fixture.bus.published_batch_count(), 0);
}

#[tokio::test(start_paused = true)]
async fn detach_retries_while_mailbox_is_full() {
    let settings =
        SessionsSettings { mailbox_commands: 1.try_into().unwrap(), ..Default::default() };
    let (fixture, id, visitor) = SessionsFixture::with_settings_and_chat(settings).await;
    fixture.attach_reader(id, &visitor, 0).await.unwrap();
    let last = fixture.submit_command(id, &visitor, message_command("m1"));
    let rejected = fixture.submit_command(id, &visitor, message_command("m2"));
    fixture.sessions.detach_gateway(&gateway_id(), id).await;
    assert!(last.await.is_ok() && rejected.await.is_err());
    run_ready_tasks().await;
    fixture.send_message(id, &visitor, "m3").await;
    run_ready_tasks().await;
    assert_eq!(fixture.published_seqs(id), [5]);
}

#[tokio::test(start_paused = true)]
async fn cancelled_attach_registers_no_gateway() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    // The conversation is not in memory, so the attach waits for a load. The caller drops it before
    // that.
    tokio::time::sleep(std::time::Duration::from_secs(300)).await;
    assert!(Box::pin(fixture.attach_reader(id, &visitor, 0)).now_or_never().is_none());
    fixture.send_message(id, &visitor, "m1").await;
    run_ready_tasks().await;
    assert_eq!(fixture.bus.published_batch_count(), 0);
}
