//! Tests the requests that the server receives for the actions of visitors and agents.
#![allow(clippy::unwrap_used, reason = "what fails here fails the test")]

mod fake_gateway;

use fake_gateway::{FakeGateway, FakeGatewayConnection, message_event_frame};
use frontdesk_client::{ClientSession, ClientSessionSettings, Login, RequestError, Transport};
use frontdesk_schema::v1::client_frame::Request;
use frontdesk_schema::v1::server_frame::Frame;
use frontdesk_schema::v1::{ConversationState, Done, History, ListTeam, Sent, Team};

async fn signed_in_agent(fake: &FakeGateway) -> ClientSession {
    let login = Login::password("demo", "ann@demo.example", "right");
    let settings = ClientSessionSettings::sign_in(fake.address.clone(), fake.transport, login, "");
    ClientSession::new(settings.await.unwrap())
}

async fn answer_next_request(peer: &mut FakeGatewayConnection, answer: Frame) -> Request {
    let (id, request) = peer.next_request().await.unwrap();
    peer.send_answer(id, answer).await;
    request
}

#[tokio::test]
async fn agent_adds_note_and_reads_history() {
    let mut fake = FakeGateway::start(Transport::Grpc).await;
    let mut agent = signed_in_agent(&fake).await;
    let serve = async {
        let (mut peer, _) = fake.accept_with_welcome().await;
        let note =
            answer_next_request(&mut peer, Frame::Sent(Sent { seq: 4, ..Sent::default() })).await;
        assert!(matches!(note, Request::AddNote(note) if note.text == "careful"));
        let page = answer_next_request(&mut peer, Frame::History(History::default())).await;
        let Request::GetHistory(page) = page else { panic!("{page:?}") };
        assert_eq!((page.after_seq, page.backwards), (9, true));
        peer
    };

    let talk = async {
        assert_eq!(agent.add_note("c", "n1", "careful").await.unwrap().seq, 4);
        agent.read_events_before("c", 9).await.unwrap();
    };
    tokio::join!(serve, talk);
}

#[tokio::test]
async fn following_continues_after_last_seen_event() {
    let mut fake = FakeGateway::start(Transport::Grpc).await;
    let mut agent = signed_in_agent(&fake).await;
    let serve = async {
        let (mut peer, _) = fake.accept_with_welcome().await;
        for seq in 1..=3 {
            peer.send_push(message_event_frame("c", seq, seq - 1, "")).await;
        }
        let follow =
            answer_next_request(&mut peer, Frame::Conversation(ConversationState::default())).await;
        let Request::Subscribe(follow) = follow else { panic!("{follow:?}") };
        assert_eq!(follow.cursor.map(|cursor| cursor.seq), Some(3));
        peer
    };

    let talk = async {
        for _ in 1..=3 {
            agent.next_event().await.unwrap();
        }
        agent.follow_conversation("c").await.unwrap();
    };
    tokio::join!(serve, talk);
}

#[tokio::test]
async fn unexpected_answer_type_is_an_error() {
    let mut fake = FakeGateway::start(Transport::Grpc).await;
    let mut agent = signed_in_agent(&fake).await;
    let serve = async {
        let (mut peer, _) = fake.accept_with_welcome().await;
        answer_next_request(&mut peer, Frame::Done(Done {})).await;
        let team = Team { queues: vec!["sales".into()], ..Team::default() };
        answer_next_request(&mut peer, Frame::Team(team)).await;
        peer
    };

    let talk = async {
        let wrong = agent.send_typed_request(ListTeam::default()).await;
        assert!(matches!(wrong, Err(RequestError::UnexpectedAnswer(_))), "{wrong:?}");
        assert_eq!(agent.send_typed_request(ListTeam::default()).await.unwrap().queues, ["sales"]);
    };
    tokio::join!(serve, talk);
}
