//! Floods that cost the server time without being many requests. They aim at its CPU.

use crate::attack::clients::Rejection;
use crate::attack::suite::{Attacker, Pace};
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{MarkRead, Typing};
use futures::future::try_join_all;
use http::Method;
use serde_json::json;
use tokio::io::{AsyncWriteExt as _, copy, sink};
use tokio::net::TcpStream;
use tokio::sync::Mutex;

const HTTP2_PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";
const FLOOD_BYTES_PER_SOCKET: usize = 1024 * 1024;

/// Sends HTTP/2 frames that belong to no request: pings, settings, and frames of an unknown type.
pub(super) async fn flood_with_http2_frames(attacker: &Attacker) -> Result<(), Rejection> {
    let frames: [&[u8]; 3] =
        [b"\0\0\x08\x06\0\0\0\0\0pingping", b"\0\0\0\x04\0\0\0\0\0", b"\0\0\0\xee\0\0\0\0\0"];
    let floods = frames.map(repeat_frame);
    let flood_socket = async |number: usize| {
        let socket = attacker.client.open_socket().await?;
        send_flood(attacker, socket, HTTP2_PREFACE, &floods[number % floods.len()]).await
    };
    attacker.repeat(Pace { at_once: 6, per_second: 200 }, flood_socket).await
}

/// Begins a WebSocket message, and continues it with empty fragments.
pub(super) async fn flood_with_empty_fragments(attacker: &Attacker) -> Result<(), Rejection> {
    let flood = repeat_frame(b"\0\x80\0\0\0\0");
    let flood_socket = async |_| {
        let socket = attacker.client.open_raw_websocket().await?;
        send_flood(attacker, socket, b"\x01\x80\0\0\0\0", &flood).await
    };
    attacker.repeat(Pace { at_once: 6, per_second: 200 }, flood_socket).await
}

/// Sends batches of the largest size, which contain no request but a long unknown field.
pub(super) async fn flood_with_padded_batches(attacker: &Attacker) -> Result<(), Rejection> {
    let tokens = try_join_all((0..20).map(|_| attacker.fetch_visitor_token())).await?;
    let flood = repeat_frame(&text_frame(&json!({ "padding": vec![[0]; 16_000] })));
    let flood_socket = async |number: usize| {
        let hello = json!({ "token": tokens[number % tokens.len()] });
        let hello = text_frame(&json!({ "frames": [{ "id": 1, "hello": hello }] }));
        send_flood(attacker, attacker.client.open_raw_websocket().await?, &hello, &flood).await
    };
    attacker.repeat(Pace { at_once: 6, per_second: 200 }, flood_socket).await
}

/// Downloads the pages, which needs no token.
pub(super) async fn flood_with_page_requests(attacker: &Attacker) -> Result<(), Rejection> {
    let client = &attacker.client;
    let download = async |number: usize| {
        let path = ["/openapi.json", "/widget/loader.js", "/"][number % 3];
        let request = client.build_request(Method::GET, path, "").header("accept-encoding", "gzip");
        client.call(request, "").await.map(drop)
    };
    attacker.repeat(Pace { at_once: 100, per_second: 2_000 }, download).await
}

/// Twenty visitors report typing and reading, which the server passes on without storing a message.
pub(super) async fn flood_with_hints(attacker: &Attacker) -> Result<(), Rejection> {
    let chats = try_join_all((0..20).map(|_| attacker.start_chat())).await?;
    let chats: Vec<_> = chats.into_iter().map(Mutex::new).collect();
    let send_hints = async |number: usize| {
        let mut chat = chats[number % chats.len()].lock().await;
        let hints = (0..8).flat_map(|seq| {
            let typing = Typing {
                conversation_id: chat.id.clone(),
                typing: seq % 2 == 0,
                text: String::new(),
            };
            let read = MarkRead { conversation_id: chat.id.clone(), seq };
            [Request::Typing(typing), Request::MarkRead(read)]
        });
        let hints = hints.collect();
        chat.connection.send_batch(hints).await
    };
    attacker.repeat(Pace { at_once: 20, per_second: 500 }, send_hints).await
}

fn repeat_frame(frame: &[u8]) -> Vec<u8> {
    frame.repeat(FLOOD_BYTES_PER_SOCKET / frame.len())
}

/// A WebSocket frame with a 16-bit length and a mask of zeros.
fn text_frame(batch: &serde_json::Value) -> Vec<u8> {
    // Such a length must be at least 126.
    let text = format!("{:126}", batch.to_string());
    [&[0x81, 0xfe][..], &(text.len() as u16).to_be_bytes(), &[0; 4], text.as_bytes()].concat()
}

/// Discards the answers, so that the server never waits for the attacker. The attacker leaves the
/// socket open while the server works through the flood.
async fn send_flood(
    attacker: &Attacker,
    socket: TcpStream,
    opening: &[u8],
    flood: &[u8],
) -> Result<(), Rejection> {
    let (mut reader, mut writer) = socket.into_split();
    tokio::spawn(async move { copy(&mut reader, &mut sink()).await });
    writer.write_all(opening).await?;
    writer.write_all(flood).await?;
    attacker.hold_open(writer);
    Ok(())
}
