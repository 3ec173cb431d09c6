//! Tests against a fake gateway that a session renews its token and changes gateways.
#![allow(clippy::unwrap_used, reason = "what fails here fails the test")]

mod fake_gateway;

use fake_gateway::{FakeGateway, message_event_frame, welcome_frame, with_test_timeout};
use frontdesk_client::protobuf_time::ProtoTimestamp;
use frontdesk_client::v1::client_frame::Request;
use frontdesk_client::v1::server_frame::Frame;
use frontdesk_client::v1::{Error, ErrorCode, Reconnect};
use frontdesk_client::{
    ClientSession, ClientSessionError, ClientSessionSettings, Login, SessionUpdate, Transport,
};

fn session_with_login(fake: &FakeGateway, login: Login) -> ClientSession {
    let settings = ClientSessionSettings::new(fake.address.clone(), fake.transport, "old".into());
    ClientSession::new(ClientSessionSettings { login: Some(login), ..settings })
}

async fn run_until_failure(session: &mut ClientSession) -> ClientSessionError {
    loop {
        if let Err(error) = with_test_timeout("the end", session.next_update()).await {
            return error;
        }
    }
}

#[tokio::test]
async fn old_connection_is_used_until_the_new_welcome() {
    let transport = Transport::WebSocketProtobuf;
    let mut old = FakeGateway::start(transport).await;
    let mut new = FakeGateway::start(transport).await;
    let mut settings = ClientSessionSettings::new(old.address.clone(), transport, "token".into());
    settings.addresses.push(new.address.clone());

    let mut session = ClientSession::new(settings);
    let serve = async {
        let (mut first, _) = old.accept_with_welcome().await;
        first.send_push(message_event_frame("c", 1, 0, "")).await;
        first.send_push(Frame::Reconnect(Reconnect::default())).await;
        let mut second = new.accept_without_welcome().await;
        assert_eq!(second.receive_hello().await.resume_cursors[0].seq, 1);
        first.send_push(message_event_frame("c", 2, 1, "")).await;
        first.send_push(message_event_frame("late", 1, 0, "")).await;
        first.send_push(Frame::Ping(Default::default())).await;
        assert!(matches!(first.next_request().await, Some((0, Request::Pong(_)))));

        second.send_answer(1, welcome_frame()).await;
        assert_eq!(first.next_request().await, None, "the old connection is closed");
        let Some((_, Request::Subscribe(late))) = second.next_request().await else { panic!() };
        assert_eq!(late.cursor.unwrap().conversation_id, "late");
        for seq in 2..=3 {
            second.send_push(message_event_frame("c", seq, seq - 1, "")).await;
        }
        second
    };

    let talk = async {
        let mut seqs = Vec::new();
        while seqs.len() < 4 {
            match with_test_timeout("an update", session.next_update()).await.unwrap() {
                SessionUpdate::Event(push) => seqs.push(push.event.unwrap().seq),
                SessionUpdate::Connected(_) | SessionUpdate::Push(_) => {}
                other => panic!("{other:?}"),
            }
        }
        assert_eq!(seqs, [1, 2, 1, 3]);
    };
    tokio::join!(serve, talk);
}

#[tokio::test]
async fn session_signs_in_again_until_a_new_token_is_rejected() {
    let mut fake = FakeGateway::start(Transport::Grpc).await;
    let mut session = session_with_login(&fake, Login::visitor("pk_1"));
    let serve = async {
        fake.accept_with_welcome().await.0.close_with_code(4201).await;
        let mut rejected = fake.accept_without_welcome().await;
        assert_eq!(rejected.receive_hello().await.token, "visitor of pk_1");
        rejected.close_with_code(4200).await;
    };
    let ((), error) = tokio::join!(serve, run_until_failure(&mut session));
    assert!(matches!(error, ClientSessionError::Disconnected(_)), "{error:?}");
}

#[tokio::test]
async fn rejected_login_ends_the_session() {
    let mut fake = FakeGateway::start(Transport::Grpc).await;
    let mut session = session_with_login(&fake, Login::password("demo", "ann", "wrong"));
    let serve = async { fake.accept_with_welcome().await.0.close_with_code(4200).await };
    let ((), error) = tokio::join!(serve, run_until_failure(&mut session));
    assert!(matches!(error, ClientSessionError::SignIn(_)), "{error:?}");
}

#[tokio::test]
async fn token_that_cannot_be_extended_is_replaced_before_it_expires() {
    let mut fake = FakeGateway::start(Transport::Grpc).await;
    let mut session = session_with_login(&fake, Login::password("demo", "ann", "right"));
    let serve = async {
        let mut first = fake.accept_without_welcome().await;
        first.receive_hello().await;
        let Frame::Welcome(mut welcome) = welcome_frame() else { panic!() };
        welcome.server_time = Some(ProtoTimestamp { seconds: 100, nanos: 0 });
        welcome.token_expires_at = Some(ProtoTimestamp { seconds: 101, nanos: 0 });
        first.send_answer(1, Frame::Welcome(welcome)).await;
        let Some((id, Request::RefreshToken(_))) = first.next_request().await else { panic!() };
        let rejection = Error { code: ErrorCode::Unauthenticated.into(), ..Error::default() };
        first.send_answer(id, Frame::Error(rejection)).await;
        assert_eq!(fake.accept_with_welcome().await.1.token, "agent ann");
    };

    tokio::select! {
        () = serve => {}
        error = run_until_failure(&mut session) => panic!("{error}"),
    }
}
