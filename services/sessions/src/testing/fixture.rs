//! The role with test doubles, and short helpers for the tests.

use super::{FakeJournal, RecordingBus, RecordingObserver};
use crate::{SessionsDeps, SessionsService, SessionsSettings};
use frontdesk_conversation::access::{ReadAuthority, SystemRight};
use frontdesk_conversation::{
    Command, CommandEnvelope, CommandOutcome, Conversation, ConversationSummary, StartRequest,
};
use frontdesk_conversation_proto::decode_event;
use frontdesk_conversation_rpc::api::command_reply::CommandReplyFuture;
use frontdesk_conversation_rpc::api::sessions::{
    ConversationOwner as _, EventPageQuery, GatewayAttachReply, GatewayAttachRequest, Sessions as _,
};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{AgentId, ConversationId, Epoch, NodeId, OfferId, Seq};
use frontdesk_core::principal::{Origin, Participant, Principal, UserRole};
use frontdesk_core::time::Timestamp;
use frontdesk_fakes::{TestClock, at_second, start_request, test_principal};
use frontdesk_rpc::ApiError;
use std::sync::Arc;
use uuid::Uuid;

/// The role with test doubles. It owns all shards.
pub(crate) struct SessionsFixture {
    pub(crate) journal: Arc<FakeJournal>,
    pub(crate) bus: Arc<RecordingBus>,
    pub(crate) observer: Arc<RecordingObserver>,
    pub(crate) sessions: Arc<SessionsService>,
}

impl SessionsFixture {
    pub(crate) async fn start() -> Self {
        Self::start_with_settings(SessionsSettings::default()).await
    }

    pub(crate) async fn start_with_settings(settings: SessionsSettings) -> Self {
        Self::start_with_journal(FakeJournal::start(), settings, 1).await
    }

    /// With conversation 1 of visitor 1, which agent 7 has accepted.
    pub(crate) async fn with_chat() -> (Self, ConversationId, Principal) {
        Self::with_settings_and_chat(SessionsSettings::default()).await
    }

    pub(crate) async fn with_settings_and_chat(
        settings: SessionsSettings,
    ) -> (Self, ConversationId, Principal) {
        let fixture = Self::start_with_settings(settings).await;
        let id = fixture.start_assigned_conversation(1).await;
        (fixture, id, test_visitor(1))
    }

    /// The same chat, which the visitor follows at `gateway_id()`.
    pub(crate) async fn with_followed_chat() -> (Self, ConversationId, Principal) {
        let (fixture, id, visitor) = Self::with_chat().await;
        fixture.attach_reader(id, &visitor, 0).await.unwrap();
        (fixture, id, visitor)
    }

    /// Another node that takes all shards over from this one.
    pub(crate) async fn start_next_owner(&self) -> Self {
        Self::start_with_journal(self.journal.clone(), SessionsSettings::default(), 2).await
    }

    async fn start_with_journal(
        journal: Arc<FakeJournal>,
        settings: SessionsSettings,
        epoch: u64,
    ) -> Self {
        let bus = RecordingBus::new(journal.clone());
        let observer = Arc::new(RecordingObserver::default());
        let deps = SessionsDeps {
            journal: journal.clone(),
            bus: bus.clone(),
            observers: vec![observer.clone()],
            clock: TestClock::running_from(at_second(1_700_000_000)),
        };
        let owned: Vec<_> = ShardId::all().map(|shard| (shard, Epoch::new(epoch))).collect();
        let sessions = Arc::new(SessionsService::start(settings, &owned, deps).await.unwrap());
        Self { journal, bus, observer, sessions }
    }

    pub(crate) fn submit_command(
        &self,
        id: ConversationId,
        origin: impl Into<CommandOrigin>,
        command: Command,
    ) -> CommandReplyFuture {
        let CommandOrigin(origin) = origin.into();
        self.sessions.submit_command(CommandEnvelope { conversation: id, origin, command })
    }

    pub(crate) async fn send_message(
        &self,
        id: ConversationId,
        principal: &Principal,
        key: &str,
    ) -> u32 {
        sent_seq(self.submit_command(id, principal, message_command(key)).await)
    }

    pub(crate) async fn summary(&self, id: ConversationId) -> ConversationSummary {
        self.sessions.read_conversation_summary(id, SystemRight::Maintenance.into()).await.unwrap()
    }

    pub(crate) fn stored_event_count(&self, id: ConversationId) -> usize {
        self.journal.lock_state().content.records_of(id).len()
    }

    /// The events of a conversation that the gateway `gateway_id()` has received.
    pub(crate) fn published_seqs(&self, id: ConversationId) -> Vec<u32> {
        self.bus.published_seqs(&gateway_id(), id)
    }

    pub(crate) async fn attach_reader(
        &self,
        id: ConversationId,
        principal: &Principal,
        cursor: u32,
    ) -> Result<GatewayAttachReply, ApiError> {
        let cursor = Seq::new(cursor);
        let request = GatewayAttachRequest {
            conversation: id,
            principal: principal.clone(),
            gateway: gateway_id(),
            cursor,
            wants_first_page: cursor == Seq::ZERO,
        };
        self.sessions.attach_gateway(request).await
    }

    /// Starts conversation `n` by visitor `n`; agent 7 accepts it.
    pub(crate) async fn start_assigned_conversation(&self, n: u128) -> ConversationId {
        let id = conversation_id(n);
        self.submit_command(id, &test_visitor(n), start_command()).await.unwrap();
        let offer = OfferId::from_uuid(Uuid::from_u128(n + 1));
        let agent_id = AgentId::from_uuid(test_agent(7).id);
        let expires_at = Timestamp::from_millis(u64::MAX);
        let offer_command = Command::Offer {
            offer,
            agent: Participant::agent_participant(agent_id, "Ana"),
            expires_at,
        };
        self.submit_command(id, Origin::System, offer_command).await.unwrap();
        self.submit_command(id, Origin::System, Command::Accept { offer, agent: agent_id })
            .await
            .unwrap();
        id
    }

    /// The conversation as rebuilt from the journal.
    pub(crate) fn replay_from_journal(&self, id: ConversationId) -> Option<Conversation> {
        let journal = self.journal.lock_state();
        let mut records = journal.content.records_of(id).iter();
        let event = |r: &frontdesk_store::journal::Record| {
            decode_event(&r.payload, r.previous_public_seq).unwrap()
        };
        let mut state = Conversation::from_started_event(&event(records.next()?))?;
        records.for_each(|record| state.apply_event(&event(record)));
        Some(state)
    }
}

/// Lets tests pass a participant where an origin is expected.
pub(crate) struct CommandOrigin(Origin);

impl From<Origin> for CommandOrigin {
    fn from(origin: Origin) -> Self {
        Self(origin)
    }
}

impl From<&Principal> for CommandOrigin {
    fn from(principal: &Principal) -> Self {
        Self(Origin::Client(principal.clone()))
    }
}

pub(crate) fn conversation_id(n: u128) -> ConversationId {
    ConversationId::from_uuid(Uuid::from_u128(0xc000 + n))
}

pub(crate) fn test_visitor(n: u128) -> Principal {
    Principal {
        name: "Vi".into(),
        ..test_principal(UserRole::Visitor, Uuid::from_u128(0xa000 + n))
    }
}

pub(crate) fn test_agent(n: u128) -> Principal {
    Principal { name: "Ana".into(), ..test_principal(UserRole::Agent, Uuid::from_u128(0xb000 + n)) }
}

pub(crate) fn gateway_id() -> NodeId {
    "gateway-1".parse().unwrap()
}

pub(crate) fn start_command() -> Command {
    let page = "https://shop.example/".into();
    let language = "en".into();
    Command::Start(Box::new(StartRequest { page, language, ..start_request("sales") }))
}

pub(crate) fn message_command(key: &str) -> Command {
    Command::send_text(key.parse().unwrap(), format!("text of {key}").into())
}

pub(crate) fn note_command(key: &str) -> Command {
    Command::Note {
        client_msg_id: key.parse().unwrap(),
        text: "psst".into(),
        mentions: vec![],
        attachments: vec![],
        translated_seq: None,
        translation_language: None,
        is_draft: false,
    }
}

pub(crate) fn history_query(
    conversation: ConversationId,
    principal: Option<Principal>,
) -> EventPageQuery {
    let authority =
        principal.map_or(ReadAuthority::System(SystemRight::Maintenance), ReadAuthority::Caller);
    EventPageQuery::forwards(conversation, authority, Seq::ZERO, 1_000)
}

/// Runs all tasks that are ready, without advancing the time.
pub(crate) async fn run_ready_tasks() {
    for _ in 0..200 {
        tokio::task::yield_now().await;
    }
}

#[track_caller]
pub(crate) fn sent_seq(reply: Result<CommandOutcome, ApiError>) -> u32 {
    match reply {
        Ok(CommandOutcome::Sent { seq, .. }) => seq.get(),
        other => panic!("the message was not sent: {other:?}"),
    }
}
