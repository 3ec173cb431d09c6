//! Attacks with uploads and downloads. They aim at memory, disk space and the places for transfers.

use crate::attack::clients::{Rejection, read_response};
use crate::attack::suite::{Attacker, AttackerChat, Pace};
use bytes::Bytes;
use frontdesk_proto::v1::Attachment;
use http::Method;
use std::time::Duration;
use tokio::time::{sleep, timeout};

const LARGEST_FILE_BYTES: usize = 10 * 1024 * 1024;

/// Asks for the largest file 250 times at once, and reads nothing.
pub(super) async fn stall_downloads(attacker: &Attacker) -> Result<(), Rejection> {
    let chat = attacker.start_chat().await?;
    let file = upload_file(attacker, &chat, largest_file()).await?;
    stall_responses(attacker, &format!("/v1/attachments/{}", file.id), &chat.token).await
}

/// The same with the transcript of a long chat.
pub(super) async fn stall_transcripts(attacker: &Attacker) -> Result<(), Rejection> {
    let chat = attacker.start_long_chat().await?;
    let path = format!("/v1/conversations/{}/transcript", chat.id);
    stall_responses(attacker, &path, &chat.token).await
}

async fn stall_responses(attacker: &Attacker, path: &str, token: &str) -> Result<(), Rejection> {
    let client = attacker.client.with_closed_window();
    let stall_response = async |_| {
        let request = client.build_request(Method::GET, path, token);
        let response = client.send_request(request, "").await?.await?;
        if !response.status().is_success() {
            return Err(Rejection::Http(response.status(), String::new()));
        }
        attacker.hold_open(response);
        Ok(())
    };
    attacker.repeat(Pace { at_once: 250, per_second: 50 }, stall_response).await
}

/// Keeps many uploads open with one byte a second each.
pub(super) async fn upload_slowly(attacker: &Attacker) -> Result<(), Rejection> {
    let chat = attacker.start_chat().await?;
    let client = &attacker.client;
    let begin_upload = async |_| {
        let request = client.build_upload_request(&chat.id, &chat.token);
        let (response, mut body) = client.begin_request(request).await?;
        let mut response = tokio::spawn(read_response(response));
        tokio::spawn(async move {
            while body.send_data(Bytes::from_static(b"a"), false).is_ok() {
                sleep(Duration::from_secs(1)).await;
            }
        });
        // An upload without an answer has got a place.
        match timeout(Duration::from_secs(1), &mut response).await {
            Ok(answer) => answer.map_err(Rejection::other)?.map(drop),
            Err(_) => Ok(()),
        }
    };
    attacker.repeat(Pace { at_once: 32, per_second: 20 }, begin_upload).await
}

/// Uploads the largest file again and again, and names it in no message.
pub(super) async fn flood_with_uploads(attacker: &Attacker) -> Result<(), Rejection> {
    let chat = attacker.start_chat().await?;
    let content = largest_file();
    let upload = async |_| upload_file(attacker, &chat, content.clone()).await.map(drop);
    attacker.repeat(Pace { at_once: 8, per_second: 20 }, upload).await
}

/// Uploads a small file that keeps a parser of OLE files busy for seconds.
pub(super) async fn upload_crafted_files(attacker: &Attacker) -> Result<(), Rejection> {
    let chat = attacker.start_chat().await?;
    let content = crafted_ole_file();
    let upload = async |_| upload_file(attacker, &chat, content.clone()).await.map(drop);
    attacker.repeat(Pace { at_once: 8, per_second: 200 }, upload).await
}

/// Three sectors. The last one lists the second as the allocation table a thousand times.
fn crafted_ole_file() -> Bytes {
    const SECTOR_BYTES: usize = 4_096;
    const END_OF_CHAIN: u32 = 0xffff_fffe;
    let mut content = b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1".to_vec();
    content.resize(24, 0);
    content.extend([0x3e, 4, 0xfffe, 12, 6, 0, 0, 0].into_iter().flat_map(u16::to_le_bytes));
    let header_fields = [1, 1, 0, 0, 4_096, END_OF_CHAIN, 0, 1, 1];
    content.extend(header_fields.into_iter().flat_map(u32::to_le_bytes));
    content.resize(SECTOR_BYTES, 0);
    content.extend(1_u32.to_le_bytes().repeat(2 * SECTOR_BYTES / 4 - 1));
    content.extend(END_OF_CHAIN.to_le_bytes());
    content.into()
}

/// A PDF, because its type is plain from its first bytes.
fn largest_file() -> Bytes {
    let mut content = vec![b' '; LARGEST_FILE_BYTES];
    content[..8].copy_from_slice(b"%PDF-1.7");
    content.into()
}

async fn upload_file(
    attacker: &Attacker,
    chat: &AttackerChat,
    content: Bytes,
) -> Result<Attachment, Rejection> {
    let request = attacker.client.build_upload_request(&chat.id, &chat.token);
    let request = request.header("content-length", content.len());
    serde_json::from_slice(&attacker.client.call(request, content).await?).map_err(Rejection::other)
}
