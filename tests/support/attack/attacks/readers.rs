//! Attacks that ask for much with few bytes. They aim at memory and at the readers of the journal.

use crate::attack::clients::{Rejection, grpc_message};
use crate::attack::suite::{Attacker, Pace};
use crate::test_connection::new_uuid;
use frontdesk_client::{Transport, TypedRequest as _};
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{ClientBatch, ClientFrame, Cursor, GetHistory, Hello, Subscribe};
use futures::future::try_join_all;
use prost::Message as _;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::timeout;

/// Each new visitor writes a long chat, asks for its history on many connections, and reads nothing.
pub(super) async fn read_slowly(attacker: &Attacker) -> Result<(), Rejection> {
    let stall_one_visitor = async |_| {
        let chat = attacker.start_long_chat().await?;
        let hello = Hello {
            token: chat.token.clone(),
            resume_cursors: vec![chat.first_cursor()],
            ..Hello::default()
        };

        let history = GetHistory { conversation_id: chat.id.clone(), ..GetHistory::default() };
        let requests = [Request::Hello(hello), history.clone().into_request()];
        let frames = (1..).zip(requests).map(|(id, r)| ClientFrame { id, request: Some(r) });
        let batch = grpc_message(&ClientBatch { frames: frames.collect() }.encode_to_vec());
        // A closed window leaves everything in the server. TCP would buffer megabytes.
        let client = attacker.client.with_closed_window();
        for _ in 0..10 {
            let request = client.build_grpc_request("ChatService/Chat", "");
            let (response, mut stream) = client.begin_request(request).await?;
            stream.send_data(batch.clone().into(), false)?;
            attacker.hold_open((response.await?, stream));
            attacker.count(Ok(()));
        }

        for _ in 0..9 {
            let cursors = vec![chat.first_cursor()];
            let mut reader = client.connect(Transport::WebSocketJson, &chat.token, cursors).await?;
            reader.send_batch(vec![history.clone().into_request(); 2]).await?;
            attacker.hold_open(reader);
            attacker.count(Ok(()));
        }
        Ok(())
    };
    attacker.repeat(Pace { at_once: 4, per_second: 10 }, stall_one_visitor).await
}

/// Subscribes on 50 connections to its own long chat and to chats that do not exist.
pub(super) async fn subscribe_by_the_thousand(attacker: &Attacker) -> Result<(), Rejection> {
    let chats = try_join_all((0..3).map(|_| attacker.start_long_chat())).await?;
    let mut connections = Vec::new();
    for chat in chats.iter().cycle().take(50) {
        connections.push((chat, Mutex::new(attacker.connect(&chat.token).await?)));
    }
    let subscribe = async |number: usize| {
        let (chat, connection) = &connections[number % connections.len()];
        let cursors = [chat.first_cursor()].into_iter().chain(invented_cursors(39));
        let requests = cursors.map(|cursor| Subscribe { cursor: Some(cursor) }.into_request());
        let replies = connection.lock().await.request_all(requests.collect()).await?;
        attacker.count_all(replies)
    };
    attacker.repeat(Pace { at_once: 25, per_second: 100 }, subscribe).await
}

/// Reconnects with the most cursors that are allowed, and hangs up when the history begins.
pub(super) async fn reconnect_with_old_cursors(attacker: &Attacker) -> Result<(), Rejection> {
    let chats = try_join_all((0..3).map(|_| attacker.start_long_chat())).await?;
    let reconnect = async |number: usize| {
        let chat = &chats[number % chats.len()];
        let mut cursors = vec![chat.first_cursor(); 50];
        cursors.extend(invented_cursors(50));
        let transport = Transport::ALL[number % Transport::ALL.len()];
        let mut connection = attacker.client.connect(transport, &chat.token, cursors).await?;
        // The Welcome shows that the server has tried every cursor. On a busy machine all may fail.
        let first_event = async {
            loop {
                match connection.next_frame().await {
                    Ok(Frame::Event(_)) | Err(Rejection::Disconnected(_)) => break,
                    _ => {}
                }
            }
        };
        let _ = timeout(Duration::from_secs(1), first_event).await;
        Ok(())
    };
    attacker.repeat(Pace { at_once: 20, per_second: 300 }, reconnect).await
}

/// Downloads the transcript of a long chat again and again.
pub(super) async fn flood_with_transcripts(attacker: &Attacker) -> Result<(), Rejection> {
    let chat = attacker.start_long_chat().await?;
    let path = format!("/v1/conversations/{}/transcript", chat.id);
    let download = async |_| attacker.client.download(&path, &chat.token).await.map(drop);
    attacker.repeat(Pace { at_once: 8, per_second: 100 }, download).await
}

fn invented_cursors(count: usize) -> impl Iterator<Item = Cursor> {
    (0..count).map(|_| Cursor { conversation_id: new_uuid(), seq: 0, event_at: None })
}
