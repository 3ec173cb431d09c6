//! Replays many real dialogues at the same time. Visitors use WebSockets (half JSON, half
//! Protobuf), and agents use gRPC. Each side sends its line only after it has received the one
//! before.

mod agent;
mod verify;
mod visitor;

use crate::deadline::with_timeout;
use crate::dialogue_corpus::Dialogue;
use crate::ready_message::StaffAccount;
use crate::server::{ServerOptions, TestServer};
use frontdesk_client::{ClientSession, ClientSessionSettings, SessionUpdate, Transport};
use frontdesk_proto::v1::Sent;
use futures::future::join_all;
use parking_lot::Mutex;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
pub use verify::verify_dialogues;

/// Time limit for each step. It includes the restart of a killed server.
const EVENT_TIMEOUT: Duration = Duration::from_secs(90);
/// The attribute that tells an agent which dialogue a conversation belongs to.
const DIALOGUE_ATTRIBUTE: &str = "dialogue";
/// Number of agents. Each can have up to 100 dialogues.
const AGENT_COUNT: u32 = 4;

#[derive(Debug, Clone)]
struct AcknowledgedLine {
    dialogue_index: usize,
    line_index: usize,
    acknowledgement: Sent,
}

/// State shared by all participants.
#[derive(Debug)]
pub struct ReplayState {
    dialogues: Vec<Dialogue>,
    acknowledged_lines: Mutex<Vec<AcknowledgedLine>>,
    acknowledged_count: watch::Sender<usize>,
    reconnect_count: AtomicUsize,
}

impl ReplayState {
    fn record_acknowledged_line(
        &self,
        dialogue_index: usize,
        line_index: usize,
        acknowledgement: Sent,
    ) {
        let mut acknowledged_lines = self.acknowledged_lines.lock();
        acknowledged_lines.push(AcknowledgedLine { dialogue_index, line_index, acknowledgement });
        self.acknowledged_count.send_replace(acknowledged_lines.len());
    }

    /// Number of lines with their own acknowledgement. The first lines are sent with the start of
    /// their conversations.
    pub fn expected_acknowledgement_count(&self) -> usize {
        self.dialogues.iter().map(|d| d.lines.len() - 1).sum()
    }

    /// Waits until this many lines are acknowledged.
    pub async fn wait_for_acknowledged_lines(&self, line_count: usize) {
        let mut acknowledged_count = self.acknowledged_count.subscribe();
        acknowledged_count
            .wait_for(|count| *count >= line_count)
            .await
            .expect("the sender was dropped");
    }

    /// Total number of reconnects of all clients.
    pub fn reconnect_count(&self) -> usize {
        self.reconnect_count.load(Ordering::Relaxed)
    }
}

/// The visitor's data of one dialogue, needed to read it back.
#[derive(Debug, Clone)]
pub struct ReplayedDialogue {
    dialogue_index: usize,
    conversation_id: String,
    visitor_token: String,
}

/// A server with enough capacity for all dialogues at once.
pub async fn start_replay_server() -> TestServer {
    let options = ServerOptions::default().with_extra_agents(AGENT_COUNT);
    options.start_server().await
}

/// The next event of a client. Panics when events were out of order.
async fn next_incoming(session: &mut ClientSession) -> SessionUpdate {
    let incoming =
        with_timeout(EVENT_TIMEOUT, "an event or a reconnect", session.next_update()).await;
    match incoming.unwrap_or_else(|e| panic!("a session ended: {e}")) {
        SessionUpdate::OrderViolation { conversation, violation } => {
            panic!("{conversation}: {violation}")
        }
        incoming => incoming,
    }
}

/// All participants, ready to start.
pub struct DialogueReplay {
    state: Arc<ReplayState>,
    visitors: JoinSet<ReplayedDialogue>,
    agents: JoinSet<()>,
}

impl DialogueReplay {
    pub async fn start_replay(server: &TestServer, dialogues: Vec<Dialogue>) -> Self {
        let state = Arc::new(ReplayState {
            dialogues,
            acknowledged_lines: Mutex::default(),
            acknowledged_count: watch::Sender::new(0),
            reconnect_count: AtomicUsize::new(0),
        });
        let mut replay =
            Self { state: state.clone(), visitors: JoinSet::new(), agents: JoinSet::new() };
        let is_extra = |account: &StaffAccount| account.email.starts_with("agent-");
        for account in server.accounts_with_role("agent").iter().filter(|a| is_extra(a)) {
            let token = server.sign_in(account).await.token;
            let settings =
                ClientSessionSettings::new(server.gateway_address(), Transport::Grpc, token);
            replay
                .agents
                .spawn(agent::run_replay_agent(ClientSession::new(settings), state.clone()));
        }
        let tokens = join_all(state.dialogues.iter().map(|_| server.request_visitor_token())).await;
        for (dialogue_index, token) in tokens.into_iter().enumerate() {
            let transport =
                [Transport::WebSocketJson, Transport::WebSocketProtobuf][dialogue_index % 2];
            let settings = ClientSessionSettings::new(
                server.gateway_address(),
                transport,
                token.token.clone(),
            );
            let session = ClientSession::new(settings);
            replay.visitors.spawn(visitor::run_replay_visitor(
                session,
                state.clone(),
                dialogue_index,
                token.token,
            ));
        }
        replay
    }

    /// The state shared by all participants.
    pub fn shared_state(&self) -> Arc<ReplayState> {
        self.state.clone()
    }

    /// Waits for the end of all dialogues. Panics when any participant failed.
    pub async fn wait_until_finished(mut self) -> Vec<ReplayedDialogue> {
        let mut replayed = Vec::new();
        loop {
            tokio::select! {
                visitor = self.visitors.join_next() => match visitor {
                    Some(dialogue) => replayed.push(dialogue.expect("a visitor's task panicked")),
                    None => break,
                },
                Some(agent) = self.agents.join_next() => {
                    agent.expect("an agent's task panicked");
                    panic!("an agent's task ended before the replay");
                }
            }
        }
        replayed.sort_by_key(|dialogue| dialogue.dialogue_index);
        replayed
    }
}
