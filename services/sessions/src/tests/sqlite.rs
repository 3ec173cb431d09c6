//! Tests of the role with the SQLite journal, in real time: the journal's threads do not follow
//! Tokio's paused time.

use crate::testing::{
    conversation_id, gateway_id, history_query, message_command, start_command, test_agent,
    test_visitor,
};
use crate::{SessionsDeps, SessionsService, SessionsSettings};
use frontdesk_bus::{Bus as _, LocalBus, Subscription, SubscriptionItem};
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::erasure::PendingErasure;
use frontdesk_conversation::{
    Command, CommandEnvelope, CommandOutcome, ConversationSummary, ErasedReason,
};
use frontdesk_conversation_rpc::api::command_reply::CommandReplyFuture;
use frontdesk_conversation_rpc::api::sessions::{
    ConversationFilter, ConversationOwner as _, GatewayAttachRequest, Sessions as _,
};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Epoch, Seq};
use frontdesk_core::principal::{Audience, Origin, Principal};
use frontdesk_proto::internal::DeliveryBatch;
use frontdesk_proto::internal::delivery::Kind;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::clock::SystemClock;
use frontdesk_store::conformance::all_records_query;
use frontdesk_store::journal::Journal as _;
use frontdesk_store::sqlite::{DataFolder, SqliteJournal};
use futures::future::join_all;
use prost::Message as _;
use std::sync::Arc;

fn open_journal(folder: &tempfile::TempDir) -> Arc<SqliteJournal> {
    Arc::new(SqliteJournal::open(&DataFolder::lock(folder.path()).unwrap()).unwrap())
}

fn attach_request(conversation: ConversationId) -> GatewayAttachRequest {
    let principal = test_visitor(1);
    let gateway = gateway_id();
    GatewayAttachRequest {
        conversation,
        principal,
        gateway,
        cursor: Seq::ZERO,
        wants_first_page: false,
    }
}

async fn start_sessions(
    journal: &Arc<SqliteJournal>,
    bus: &Arc<LocalBus>,
    epoch: u64,
) -> SessionsService {
    let deps = SessionsDeps {
        journal: journal.clone(),
        bus: bus.clone(),
        observers: Vec::new(),
        clock: Arc::new(SystemClock),
    };
    let owned: Vec<_> = ShardId::all().map(|shard| (shard, Epoch::new(epoch))).collect();
    SessionsService::start(SessionsSettings::default(), &owned, deps).await.unwrap()
}

fn submit_as_client(
    sessions: &SessionsService,
    id: ConversationId,
    principal: &Principal,
    command: Command,
) -> CommandReplyFuture {
    sessions.submit_command(CommandEnvelope {
        conversation: id,
        origin: Origin::Client(principal.clone()),
        command,
    })
}

async fn send_as_visitor(sessions: &SessionsService, id: ConversationId, key: &str) -> (u32, bool) {
    match submit_as_client(sessions, id, &test_visitor(1), message_command(key)).await {
        Ok(CommandOutcome::Sent { seq, duplicate, .. }) => (seq.get(), duplicate),
        other => panic!("{key}: {other:?}"),
    }
}

/// Collects the published sequence numbers until `last` arrives.
async fn collect_published_seqs(subscription: &mut Box<dyn Subscription>, last: u32) -> Vec<u32> {
    let mut seqs = Vec::new();
    while seqs.last() != Some(&last) {
        let Some(SubscriptionItem::Batch(batch)) = subscription.recv().await else {
            panic!("deliveries were lost")
        };
        for delivery in DeliveryBatch::decode(batch).unwrap().deliveries {
            if let Some(Kind::Event(event)) = delivery.kind {
                seqs.push(event.seq);
            }
        }
    }
    seqs
}

#[tokio::test]
async fn messages_survive_restart_without_duplicates() {
    let folder = tempfile::tempdir().unwrap();
    let id = conversation_id(1);
    let visitor = test_visitor(1);
    let bus = Arc::new(LocalBus::new());
    let mut subscription = bus.subscribe_as_gateway(gateway_id());
    {
        let journal = open_journal(&folder);
        let sessions = start_sessions(&journal, &bus, 1).await;
        submit_as_client(&sessions, id, &visitor, start_command()).await.unwrap();
        assert_eq!(
            sessions.attach_gateway(attach_request(id)).await.unwrap().visible_head,
            Seq::new(2)
        );

        // Many messages in flight, each sent twice.
        let keys: Vec<String> = (0..300).map(|n| format!("m{}", n / 2)).collect();
        let replies = join_all(keys.iter().map(|key| send_as_visitor(&sessions, id, key))).await;
        for (n, reply) in (0..).zip(replies) {
            assert_eq!(reply, (3 + n / 2, n % 2 == 1));
        }
        assert_eq!(
            collect_published_seqs(&mut subscription, 152).await,
            (3..=152).collect::<Vec<_>>()
        );

        submit_as_client(&sessions, id, &visitor, Command::MarkRead { seq: Seq::new(100) })
            .await
            .unwrap();
        sessions.stop().await;
        journal.close();
    }

    let journal = open_journal(&folder);
    let sessions = start_sessions(&journal, &bus, 2).await;
    // The conversation is not in memory, so the list shows the journal's state.
    let list = sessions
        .list_conversation_summaries(
            visitor.site.clone(),
            ConversationFilter::AllOfSite,
            10,
            SystemRight::Maintenance,
        )
        .await
        .unwrap();
    let summary = sessions.read_conversation_summary(id, (&visitor).into()).await.unwrap();
    assert_eq!((summary.head_seq, summary.visitor_read_seq), (Seq::new(152), Seq::new(100)));

    // These two are only as recent as the last change that lists show.
    let ConversationSummary { alarm_tracker, last_customer_message, .. } = list[0].clone();
    assert_eq!(list, [ConversationSummary { alarm_tracker, last_customer_message, ..summary }]);

    // The state in memory has forgotten the old keys, but the journal finds them, also behind a new
    // message.
    let replies =
        join_all(["m0", "new", "m149"].map(|key| send_as_visitor(&sessions, id, key))).await;
    assert_eq!(replies, [(3, true), (153, false), (152, true)]);

    let page = sessions.read_event_page(history_query(id, Some(visitor.clone()))).await.unwrap();
    assert_eq!(
        page.events.iter().map(|e| e.seq.get()).collect::<Vec<_>>(),
        (1..=153).collect::<Vec<_>>()
    );
    let stranger = sessions.read_conversation_summary(id, (&test_agent(8)).into()).await;
    assert!(matches!(stranger, Err(ApiError::NotFound(_))));
    sessions.stop().await;
}

#[tokio::test]
async fn journal_rejects_writes_of_former_owner() {
    let folder = tempfile::tempdir().unwrap();
    let journal = open_journal(&folder);
    let bus = Arc::new(LocalBus::new());
    let id = conversation_id(1);
    let visitor = test_visitor(1);
    let old = start_sessions(&journal, &bus, 1).await;
    submit_as_client(&old, id, &visitor, start_command()).await.unwrap();
    assert_eq!(send_as_visitor(&old, id, "m1").await, (3, false));
    let new = start_sessions(&journal, &bus, 2).await;
    assert_eq!(send_as_visitor(&new, id, "m2").await, (4, false));

    let stale = submit_as_client(&old, id, &visitor, message_command("m3")).await;
    assert!(matches!(stale, Err(ApiError::OwnedByOtherNode)));
    assert_eq!(send_as_visitor(&new, id, "m3").await, (5, false));
    assert_eq!(send_as_visitor(&new, id, "m1").await, (3, true));
    old.stop().await;
    new.stop().await;
}

/// Messages before the erasure are acknowledged and erased, later ones are refused, and followers
/// receive every sequence number.
#[tokio::test]
async fn erasure_during_sends_keeps_seqs_and_removes_text() {
    let folder = tempfile::tempdir().unwrap();
    let journal = open_journal(&folder);
    let bus = Arc::new(LocalBus::new());
    let mut subscription = bus.subscribe_as_gateway(gateway_id());
    let sessions = start_sessions(&journal, &bus, 1).await;
    let id = conversation_id(1);
    let visitor = test_visitor(1);
    submit_as_client(&sessions, id, &visitor, start_command()).await.unwrap();
    sessions.attach_gateway(attach_request(id)).await.unwrap();

    let command = Command::Erase { reason: ErasedReason::Request };
    let erase = || {
        let origin = Origin::System;
        let command = command.clone();
        sessions.submit_command(CommandEnvelope { conversation: id, origin, command })
    };
    let send =
        |n: u32| submit_as_client(&sessions, id, &visitor, message_command(&format!("m{n}")));
    let before: Vec<_> = (0..200).map(send).collect();
    let erased = erase();
    let after: Vec<_> = (200..220).map(send).collect();
    assert!(join_all(before).await.iter().all(Result::is_ok));
    assert_eq!(erased.await, Ok(CommandOutcome::Done));
    for rejected in join_all(after).await {
        assert!(matches!(rejected, Err(ApiError::InvalidState(_))), "{rejected:?}");
    }

    // 202 earlier events, then the two that end the conversation.
    assert_eq!(collect_published_seqs(&mut subscription, 204).await, (3..=204).collect::<Vec<_>>());
    assert_eq!(erase().await, Ok(CommandOutcome::Done), "erasing again must change nothing");
    let summary = sessions.read_conversation_summary(id, (&visitor).into()).await.unwrap();
    assert!(summary.erased && summary.head_seq == Seq::new(204), "{summary:?}");
    let page = sessions.read_event_page(history_query(id, None)).await.unwrap();
    assert_eq!(page.events.len(), 204);
    assert!(!page.events.iter().any(|event| contains_message_text(&event.encoded_event)));
    let scanned = sessions
        .scan_event_page(id, Audience::Public, Seq::ZERO, SystemRight::Maintenance)
        .await
        .unwrap();
    assert!(!scanned.events.iter().any(|event| contains_message_text(&event.encode_to_vec())));
    sessions.stop().await;
}

fn contains_message_text(bytes: &[u8]) -> bool {
    let message_text = b"text of";
    bytes.windows(message_text.len()).any(|window| window == message_text)
}

#[tokio::test]
async fn erasure_works_in_steps_and_continues_after_a_crash() {
    let folder = tempfile::tempdir().unwrap();
    let bus = Arc::new(LocalBus::new());
    let journal = open_journal(&folder);
    let sessions = start_sessions(&journal, &bus, 1).await;
    let id = conversation_id(1);
    let visitor = test_visitor(1);
    submit_as_client(&sessions, id, &visitor, start_command()).await.unwrap();
    let keys: Vec<String> = (0..300).map(|n| format!("m{n}")).collect();
    join_all(keys.iter().map(|key| send_as_visitor(&sessions, id, key))).await;
    let too_early = sessions.erase_next_events(id, Seq::ZERO).await;
    assert!(matches!(too_early, Err(ApiError::InvalidState(_))), "{too_early:?}");
    let summary =
        sessions.read_conversation_summary(id, SystemRight::Maintenance.into()).await.unwrap();
    let erasure = PendingErasure::of_conversation(&summary, ErasedReason::Request);
    sessions.add_pending_erasures(vec![erasure.clone()]).await.unwrap();
    let origin = Origin::System;
    let command = Command::Erase { reason: erasure.reason };
    sessions.submit_command(CommandEnvelope { conversation: id, origin, command }).await.unwrap();
    let erased_up_to = sessions.erase_next_events(id, Seq::ZERO).await.unwrap().unwrap();
    sessions.stop().await;
    drop((sessions, journal));

    let journal = open_journal(&folder);
    let sessions = start_sessions(&journal, &bus, 2).await;
    let pending = sessions.list_pending_erasures(None, 10).await.unwrap();
    assert_eq!(pending, [PendingErasure { erased_up_to, ..erasure }]);
    let mut next = Some(erased_up_to);
    while let Some(after) = next {
        next = sessions.erase_next_events(id, after).await.unwrap();
    }
    sessions.finish_erasures(vec![id]).await.unwrap();
    assert_eq!(sessions.list_pending_erasures(None, 10).await.unwrap(), []);
    let query = all_records_query(id);
    assert_eq!(journal.read_record_page(query).await.unwrap().records.len(), 304);
    for entry in std::fs::read_dir(folder.path()).unwrap() {
        let path = entry.unwrap().path();
        assert!(!contains_message_text(&std::fs::read(&path).unwrap()), "{}", path.display());
    }
    sessions.stop().await;
}
