//! Tests of a relay's stream with a tonic client.

use crate::identity::session_basis::SessionBasis;
use crate::testing::{
    GatewayFixture, demo_site, hello_request, request_transcript_status, system_time,
    test_agent_id, text_message, with_token,
};
use frontdesk_core::visitor_ids::customer_visitor_id;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_desk_core::access::identity::sign_in_settings::{
    ApiKeyId, ApiKeyRecord, ApiKeyScope,
};
use frontdesk_desk_rpc::api_keys::hash_secret;
use frontdesk_proto::v1::relay_service_client::RelayServiceClient;
use frontdesk_proto::v1::{self, client_frame::Request, server_frame::Frame};
use std::collections::{HashMap, VecDeque};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Status, Streaming};

const RELAY_KEY: &str = "fdk_demo_1_secret";

fn add_relay_key(fixture: &GatewayFixture) {
    fixture.desk.change_accounts(|account| account.profile.bot = account.id == test_agent_id());
    fixture.desk.change_config(|site| {
        site.sign_in.last_api_key_id = ApiKeyId(1);
        site.sign_in.api_keys.push(ApiKeyRecord {
            id: ApiKeyId(1),
            bot: test_agent_id(),
            scopes: [ApiKeyScope::Relay].into(),
            key_hash: hash_secret("secret"),
            created_by: None,
            created_at: system_time(),
            expires_at: None,
        });
    });
}

fn batch_of(request: Request) -> v1::ClientBatch {
    v1::ClientBatch { frames: vec![v1::ClientFrame { id: 1, request: Some(request) }] }
}

struct TestRelay {
    requests: mpsc::Sender<v1::RelayRequest>,
    responses: Streaming<v1::RelayResponse>,
    /// `None` stands for the end of the connection.
    unread_frames: HashMap<u64, VecDeque<Option<Frame>>>,
}

impl TestRelay {
    async fn open(fixture: &GatewayFixture) -> Self {
        add_relay_key(fixture);
        let (requests, receiver) = mpsc::channel(4);
        let mut client = RelayServiceClient::new(fixture.connect_grpc().await);
        let call = client.relay(with_token(RELAY_KEY, ReceiverStream::new(receiver)));
        let responses = call.await.unwrap().into_inner();
        Self { requests, responses, unread_frames: HashMap::new() }
    }

    async fn send_hello(&self, connection_id: u64, customer: &str, hello: Request) {
        let customer = Some(v1::RelayedCustomer { id: customer.into(), ..Default::default() });
        let batch = Some(batch_of(hello));
        let request = v1::RelayRequest { connection_id, customer, batch, close: false };
        self.requests.send(request).await.unwrap();
    }

    async fn connect(&mut self, connection_id: u64, customer: &str) -> v1::Welcome {
        self.send_hello(connection_id, customer, hello_request(String::new())).await;
        match self.next_frame(connection_id).await {
            Some(Frame::Welcome(welcome)) => *welcome,
            other => panic!("no welcome but {other:?}"),
        }
    }

    async fn send(&self, connection_id: u64, request: Request) {
        let batch = Some(batch_of(request));
        let request = v1::RelayRequest { connection_id, batch, ..Default::default() };
        self.requests.send(request).await.unwrap();
    }

    /// Returns the reply, and drops the pushes before it.
    async fn ask(&mut self, connection_id: u64, request: Request) -> Frame {
        self.send(connection_id, request).await;
        loop {
            match self.next_frame(connection_id).await.expect("the connection has ended") {
                Frame::Event(_) | Frame::QueuePosition(_) => {}
                reply => return reply,
            }
        }
    }

    async fn start_conversation(&mut self, connection_id: u64) -> String {
        match self.ask(connection_id, Request::Start(v1::StartConversation::default())).await {
            Frame::Conversation(state) => state.conversation_id,
            other => panic!("not started: {other:?}"),
        }
    }

    async fn next_frame(&mut self, connection_id: u64) -> Option<Frame> {
        loop {
            if let Some(frame) = self.unread_frames.entry(connection_id).or_default().pop_front() {
                return frame;
            }
            let response = self.responses.message().await.unwrap().unwrap();
            let unread = self.unread_frames.entry(response.connection_id).or_default();
            unread.extend(response.batch.unwrap_or_default().frames.into_iter().map(|f| f.frame));
            unread.extend(response.closed.then_some(None));
        }
    }

    /// Reads until the connection has ended.
    async fn wait_for_close_code(&mut self, connection_id: u64) -> Option<u32> {
        let mut code = None;
        while let Some(frame) = self.next_frame(connection_id).await {
            if let Frame::ConnectionClosing(closing) = frame {
                code = Some(closing.code);
            }
        }
        code
    }

    async fn wait_for_status(&mut self) -> Result<(), Status> {
        while self.responses.message().await?.is_some() {}
        Ok(())
    }
}

#[tokio::test]
async fn relayed_customers_draw_on_the_budget_of_the_key_instead_of_the_network() {
    let fixture = GatewayFixture::start_with_settings(|settings| {
        settings.limits.set_limit("network_chat_starts_per_minute", 1).unwrap();
        settings.limits.set_limit("network_connections", 1).unwrap();
        settings.limits.set_limit("relay_chat_starts_per_minute", 3).unwrap();
    })
    .await;
    let mut relay = TestRelay::open(&fixture).await;

    for id in 1..=3 {
        relay.connect(id, &format!("customer-{id}")).await;
        relay.start_conversation(id).await;
    }
    relay.connect(4, "customer-4").await;
    let over_budget = relay.ask(4, Request::Start(v1::StartConversation::default())).await;

    assert!(matches!(over_budget, Frame::Error(e) if e.code() == v1::ErrorCode::RateLimited));
    fixture.connect(fixture.new_visitor_token()).await.start_conversation().await;
    let actions = Vec::from_iter(fixture.desk.audit_entries().into_iter().map(|e| e.action));
    assert_eq!(actions, [AuditAction::OPEN_RELAY]);
}

#[tokio::test]
async fn customer_resumes_their_own_conversation_and_reaches_no_other() {
    let fixture = GatewayFixture::start().await;
    let mut relay = TestRelay::open(&fixture).await;
    let welcome = relay.connect(1, "ada").await;
    let conversation_id = relay.start_conversation(1).await;
    let close = v1::RelayRequest { connection_id: 1, close: true, ..Default::default() };
    relay.requests.send(close).await.unwrap();
    assert_eq!(relay.wait_for_close_code(1).await, None);

    let resume_cursors = vec![v1::Cursor { conversation_id, seq: 1, event_at: None }];
    let hello = Request::Hello(v1::Hello { resume_cursors, ..Default::default() });
    relay.send_hello(2, "ada", hello.clone()).await;
    relay.send_hello(3, "eve", hello).await;

    let ada = customer_visitor_id(&demo_site(), "ada");
    assert_eq!(welcome.participant.unwrap().id, ada.to_string());
    for id in [2, 3] {
        assert!(matches!(relay.next_frame(id).await, Some(Frame::Welcome(_))));
    }
    assert!(matches!(relay.next_frame(2).await, Some(Frame::Event(e)) if e.previous_seq == 1));
    let for_eve = relay.next_frame(3).await;
    assert!(matches!(for_eve, Some(Frame::Error(e)) if e.code() == v1::ErrorCode::NotFound));
}

#[tokio::test]
async fn broken_connections_end_alone() {
    let fixture = GatewayFixture::start().await;
    let mut relay = TestRelay::open(&fixture).await;
    for id in 1..=3 {
        relay.connect(id, &format!("customer-{id}")).await;
    }

    relay.send(2, Request::Send(text_message("", "1", &"x".repeat(70_000)))).await;
    relay.send_hello(3, "somebody-else", hello_request(String::new())).await;
    relay.send_hello(4, "", hello_request(String::new())).await;
    relay.send_hello(5, "ada", hello_request(fixture.supervisor_token())).await;

    for (id, code) in [(2, 4203), (3, 4202), (4, 4202), (5, 4200)] {
        assert_eq!(relay.wait_for_close_code(id).await, Some(code), "{id}");
    }
    relay.start_conversation(1).await;
}

#[tokio::test]
async fn relayed_connection_takes_no_token_from_the_client() {
    let fixture = GatewayFixture::start().await;
    let mut relay = TestRelay::open(&fixture).await;
    relay.connect(1, "ada").await;
    let refreshed = relay.ask(1, Request::RefreshToken(v1::RefreshToken::default())).await;
    let Frame::TokenRefreshed(v1::TokenRefreshed { token, .. }) = refreshed else {
        panic!("not refreshed")
    };

    relay.send_hello(2, "eve", hello_request(token.clone())).await;
    let answer = relay.ask(1, Request::RefreshToken(v1::RefreshToken { token })).await;

    assert!(matches!(answer, Frame::Error(_)), "{answer:?}");
    assert!(matches!(relay.next_frame(2).await, Some(Frame::Error(_))));
    assert_eq!(relay.wait_for_close_code(2).await, Some(4200));
}

#[tokio::test]
async fn flooding_customer_ends_and_holds_up_nobody() {
    let fixture = GatewayFixture::start_with_limit("person_requests_per_second", 2).await;
    let mut relay = TestRelay::open(&fixture).await;
    relay.connect(1, "ada").await;
    relay.connect(2, "eve").await;

    // The gateway does not read a connection that is over its limit.
    for _ in 0..400 {
        relay.send(2, Request::Pong(v1::Pong {})).await;
    }

    relay.start_conversation(1).await;
    assert_eq!(relay.wait_for_close_code(2).await, Some(4101));
}

#[tokio::test]
async fn revoked_key_and_disabled_bot_end_the_stream_and_its_tokens() {
    let revoke_key: fn(&GatewayFixture) =
        |fixture| fixture.desk.change_config(|site| site.sign_in.api_keys.clear());
    let disable_bot: fn(&GatewayFixture) =
        |fixture| fixture.desk.change_accounts(|account| account.disabled = true);
    let check = async |remove_access: fn(&GatewayFixture)| {
        let fixture = GatewayFixture::start().await;
        let mut relay = TestRelay::open(&fixture).await;
        relay.connect(1, "ada").await;
        let refreshed = relay.ask(1, Request::RefreshToken(v1::RefreshToken::default())).await;
        let Frame::TokenRefreshed(v1::TokenRefreshed { token, .. }) = refreshed else {
            panic!("not refreshed")
        };
        let verified = fixture.gateway.shared.token_issuer.verify(&token, system_time()).unwrap();
        assert!(matches!(verified.basis, SessionBasis::Relayed { .. }));
        assert_eq!(request_transcript_status(&fixture, &token).await, 404);
        // Nothing would end such a connection with the key.
        assert_eq!(fixture.close_code_after_hello(token.clone()).await, Some(4200));

        remove_access(&fixture);

        assert_eq!(request_transcript_status(&fixture, &token).await, 401);
        assert_eq!(relay.wait_for_status().await.unwrap_err().code(), Code::Unauthenticated);
    };

    tokio::join!(check(revoke_key), check(disable_bot));
}

#[tokio::test]
async fn draining_gateway_moves_each_connection_and_then_ends_the_stream() {
    let fixture = GatewayFixture::start().await;
    let mut relay = TestRelay::open(&fixture).await;
    relay.connect(1, "ada").await;

    let moving = async {
        assert!(matches!(relay.next_frame(1).await, Some(Frame::Reconnect(_))));
        relay.send_hello(2, "bob", hello_request(String::new())).await;
        assert_eq!(relay.wait_for_close_code(2).await, Some(4000));
        let close = v1::RelayRequest { connection_id: 1, close: true, ..Default::default() };
        relay.requests.send(close).await.unwrap();
        relay.wait_for_status().await
    };
    let ((), status) = tokio::join!(fixture.gateway.drain(), moving);

    assert_eq!(status.unwrap_err().code(), Code::Unavailable);
}

#[tokio::test]
async fn half_closed_stream_gets_all_answers_and_the_status_ok() {
    let fixture = GatewayFixture::start().await;
    let mut relay = TestRelay::open(&fixture).await;
    relay.send_hello(1, "ada", hello_request(String::new())).await;

    relay.requests = mpsc::channel(1).0;

    assert!(matches!(relay.next_frame(1).await, Some(Frame::Welcome(_))));
    assert_eq!(relay.wait_for_close_code(1).await, None);
    relay.wait_for_status().await.unwrap();
}

/// The bytes by which the gateway widens the HTTP/2 window of a new socket.
async fn read_window_of_new_socket(fixture: &GatewayFixture) -> u32 {
    const WINDOW_UPDATE: u8 = 8;
    let mut socket = TcpStream::connect(fixture.gateway.local_addr()).await.unwrap();
    let preface_and_settings = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";
    socket.write_all(preface_and_settings).await.unwrap();
    loop {
        let mut header = [0; 9];
        socket.read_exact(&mut header).await.unwrap();
        if header[3] == WINDOW_UPDATE {
            return socket.read_u32().await.unwrap();
        }
        let mut payload = vec![0; usize::from(header[2])];
        socket.read_exact(&mut payload).await.unwrap();
    }
}

#[tokio::test]
async fn only_the_address_of_a_relay_gets_room_for_many_small_frames() {
    let fixture = GatewayFixture::start().await;
    assert!(read_window_of_new_socket(&fixture).await < 1 << 20);

    let _relay = TestRelay::open(&fixture).await;

    assert!(read_window_of_new_socket(&fixture).await > 8 << 20);
}
