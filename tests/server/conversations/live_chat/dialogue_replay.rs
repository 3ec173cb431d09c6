//! Replays real dialogues in many languages at the same time, and checks every byte. Visitors use
//! WebSockets and agents use gRPC. Each side sends its line after it has received the one before.

use frontdesk_client::{
    ClientSession, ClientSessionSettings, RequestError, SessionUpdate, Transport,
};
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{
    AcceptOffer, AgentStatus, Audience, ConversationPhase, ErrorCode, Event, EventPush,
    ListConversations, OfferPush, ParticipantKind, Sent, StartConversation,
};
use frontdesk_tests::deadline::with_timeout;
use frontdesk_tests::dialogue_corpus::load_dialogues;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{message_text, new_message, new_uuid};
use futures::future::join_all;
use serde_json::Value;
use std::collections::{BTreeMap, HashMap};
use std::time::Duration;
use tokio::sync::watch;

/// Time limit for each step. It includes the restart of a killed server.
const EVENT_TIMEOUT: Duration = Duration::from_secs(90);
/// Each agent can have 100 dialogues.
const AGENT_COUNT: usize = 4;
/// The authors of the even and the odd lines.
const SIDES: [ParticipantKind; 2] = [ParticipantKind::Visitor, ParticipantKind::Agent];

#[tokio::test(flavor = "multi_thread")]
async fn dialogues_are_stored_byte_for_byte() {
    assert_eq!(replay_with_kills(0).await, 0, "no client may lose its connection");
}

#[tokio::test(flavor = "multi_thread")]
async fn server_kills_lose_repeat_and_reorder_nothing() {
    assert!(replay_with_kills(5).await >= 5, "each kill must disconnect a client");
}

struct DialogueReplay {
    lines_by_conversation: BTreeMap<String, Vec<String>>,
    /// Each acknowledgement with the index of its line. The first lines have none.
    acknowledged: watch::Sender<Vec<(Sent, usize)>>,
}

/// Returns how often the visitors have reconnected.
async fn replay_with_kills(kill_count: usize) -> u32 {
    let options = ServerOptions::default().with_extra_agents(AGENT_COUNT as u32);
    let mut server = options.start_server().await;
    let dialogues = load_dialogues(9);
    assert!(dialogues.len() >= 200, "the corpus has too few languages");

    let tokens = join_all(dialogues.iter().map(|_| server.request_visitor_token())).await;
    let replay = &DialogueReplay {
        lines_by_conversation: dialogues.into_iter().map(|lines| (new_uuid(), lines)).collect(),
        acknowledged: watch::Sender::new(Vec::new()),
    };
    let new_speaker = |side, transport, token: String| {
        let settings = ClientSessionSettings::new(server.gateway_address(), transport, token);
        Speaker { replay, side, session: ClientSession::new(settings), received: HashMap::new() }
    };

    let mut agents = Vec::new();
    let mut visitors = Vec::new();
    for n in 1..=AGENT_COUNT {
        let token = server.sign_in(&server.agent_account(n)).await.token;
        agents.push(new_speaker(ParticipantKind::Agent, Transport::Grpc, token).serve());
    }

    for (n, id) in replay.lines_by_conversation.keys().enumerate() {
        let transport = [Transport::WebSocketJson, Transport::WebSocketProtobuf][n % 2];
        let visitor = new_speaker(ParticipantKind::Visitor, transport, tokens[n].token.clone());
        visitors.push(visitor.visit(id));
    }

    let kills = replay.kill_repeatedly(&mut server, kill_count);
    let (reconnects, ()) = tokio::select! {
        ended = futures::future::join(join_all(visitors), kills) => ended,
        _ = join_all(agents) => unreachable!("agents serve for ever"),
    };
    let mut staff = server.connect_supervisor(Transport::Grpc).await;
    for (id, token) in replay.lines_by_conversation.keys().zip(tokens) {
        let events = into_events(staff.read_history(id).await);
        replay.check_stored_events(id, &events);
        check_visitors_view(&server, &token.token, id, &events).await;
    }
    reconnects.into_iter().sum()
}

fn into_events(pushes: Vec<EventPush>) -> Vec<Event> {
    pushes.into_iter().filter_map(|push| push.event).collect()
}

/// `read_history` also checks that there is no gap and no internal event.
async fn check_visitors_view(server: &TestServer, token: &str, id: &str, stored: &[Event]) {
    let mut visitor = server.connect_with_token(Transport::WebSocketProtobuf, token).await;
    let history = visitor.read_history(id).await;
    let path = format!("/v1/conversations/{id}/transcript?format=json");
    let transcript = server.http_client().get_with_token(token, &path).await.expect_ok();
    let events = transcript.parse_json_body::<Value>()["events"].take();
    assert_eq!(serde_json::from_value::<Vec<EventPush>>(events).expect("no events"), history);
    assert_eq!(spoken_lines(&into_events(history)), spoken_lines(stored));
}

fn spoken_lines(events: &[Event]) -> Vec<(&str, ParticipantKind)> {
    events.iter().filter_map(|e| Some((message_text(e)?, e.by.as_ref()?.kind()))).collect()
}

impl DialogueReplay {
    async fn kill_repeatedly(&self, server: &mut TestServer, count: usize) {
        let total: usize = self.lines_by_conversation.values().map(|lines| lines.len() - 1).sum();
        let mut acknowledged = self.acknowledged.subscribe();
        // The last kill must happen while enough lines remain.
        let mut points = Vec::from_iter((0..count).map(|_| rand::random_range(1..total * 3 / 4)));
        points.sort_unstable();
        println!("kills after {points:?} of {total} lines");
        for point in points {
            acknowledged.wait_for(|lines| lines.len() >= point).await.expect("the sender lives");
            // Random delays let kills hit every step of a message.
            tokio::time::sleep(Duration::from_micros(rand::random_range(0..50_000))).await;
            assert!(acknowledged.borrow().len() < total, "the dialogues ended before the kill");
            server.kill_and_restart().await;
        }
    }

    fn check_stored_events(&self, id: &str, events: &[Event]) {
        let lines = &self.lines_by_conversation[id];
        let expected = lines.iter().map(String::as_str).zip(SIDES.into_iter().cycle());
        assert_eq!(spoken_lines(events), Vec::from_iter(expected));
        assert!(events.iter().map(|event| event.seq).eq(1..=events.len() as u32), "{events:?}");
        let has_internal = events.iter().any(|event| event.audience() == Audience::Internal);
        assert!(has_internal, "{id} has nothing to hide from its visitor");
        let acknowledged = self.acknowledged.borrow();
        for (sent, line) in acknowledged.iter().filter(|(sent, _)| sent.conversation_id == id) {
            let event = &events[sent.seq as usize - 1];
            assert_eq!((message_text(event), event.at), (Some(lines[*line].as_str()), sent.at));
        }
    }
}

/// A visitor or an agent.
struct Speaker<'a> {
    replay: &'a DialogueReplay,
    side: ParticipantKind,
    session: ClientSession,
    /// The number of received lines by conversation.
    received: HashMap<String, usize>,
}

impl Speaker<'_> {
    /// Holds one conversation to its end, and returns the number of reconnects.
    async fn visit(mut self, id: &str) -> u32 {
        let lines = &self.replay.lines_by_conversation[id];
        let conversation_id = id.to_owned();
        let first_message = Some(new_message(id, &lines[0]));
        let start = StartConversation { conversation_id, first_message, ..Default::default() };
        self.session.send_typed_request(start).await.expect("cannot start a conversation");
        while self.received.get(id) != Some(&lines.len()) {
            self.handle_next_update().await;
        }
        self.session.resolve_conversation(id).await.expect("cannot resolve the conversation");
        self.session.welcome_count() - 1
    }

    async fn serve(mut self) {
        loop {
            self.handle_next_update().await;
        }
    }

    async fn handle_next_update(&mut self) {
        let update = with_timeout(EVENT_TIMEOUT, "an update", self.session.next_update()).await;
        match update.expect("a session has ended") {
            SessionUpdate::Connected(_) if self.side == ParticipantKind::Agent => {
                self.resume_work().await
            }
            SessionUpdate::Event(push) => self.handle_event(push.event.expect("no event")).await,
            SessionUpdate::Push(frame) => match *frame {
                Frame::Offer(OfferPush { conversation_id, offer_id, .. }) => {
                    let accept = AcceptOffer { conversation_id, offer_id };
                    expect_success_or_gone(self.session.send_typed_request(accept).await);
                }
                Frame::Error(error) => {
                    assert!(error.retryable, "{error:?}");
                    self.follow(&error.conversation_id).await;
                }
                _ => {}
            },
            SessionUpdate::SubscriptionRejected { error, .. } => {
                assert!(self.side == ParticipantKind::Agent && is_gone(error.code()), "{error:?}");
            }
            SessionUpdate::OrderViolation { violation, .. } => panic!("{violation}"),
            _ => {}
        }
    }

    /// Goes online and looks for conversations that were assigned while the connection was down.
    async fn resume_work(&mut self) {
        self.session.set_status(AgentStatus::Online).await.expect("cannot go online");
        let request = ListConversations { limit: 100, include_resolved: false };
        let list = self.session.send_typed_request(request).await.expect("cannot list");
        for state in list.conversations {
            let is_known = self.received.contains_key(&state.conversation_id);
            if state.phase() == ConversationPhase::Assigned && !is_known {
                self.follow(&state.conversation_id).await;
            }
        }
    }

    async fn follow(&mut self, id: &str) {
        expect_success_or_gone(self.session.follow_conversation(id).await);
    }

    async fn handle_event(&mut self, event: Event) {
        let id = &event.conversation_id;
        assert!(self.side == ParticipantKind::Agent || event.audience() == Audience::Public);
        if matches!(event.body, Some(Body::Resolved(_))) {
            self.received.remove(id);
            return self.session.unfollow_conversation(id);
        }
        let next = self.received.entry(id.clone()).or_default();
        let Some(text) = message_text(&event) else { return };
        let lines = &self.replay.lines_by_conversation[id];
        assert_eq!(text, lines[*next], "line {next} of {id}");

        *next += 1;
        if *next < lines.len() && SIDES[*next % 2] == self.side {
            let mut message = new_message(id, &lines[*next]);
            // An agent who reads the conversation again then only repeats the line.
            message.client_msg_id = format!("line-{next}");
            let sent = self.session.send_typed_request(message).await.expect("cannot send");
            self.replay.acknowledged.send_modify(|all| all.push((sent, *next)));
        }
    }
}

/// An offer may have been withdrawn, and a conversation may have been resolved or reassigned.
fn is_gone(code: ErrorCode) -> bool {
    matches!(code, ErrorCode::FailedPrecondition | ErrorCode::NotFound)
}

fn expect_success_or_gone<T>(answer: Result<T, RequestError>) {
    if let Err(error) = answer {
        assert!(matches!(&error, RequestError::Rejected(e) if is_gone(e.code())), "{error}");
    }
}
