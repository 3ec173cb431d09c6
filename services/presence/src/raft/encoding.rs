//! Encodes what the voters send to each other and store in their files.

use super::types::{RaftSnapshot, RaftSnapshotMeta, Vote};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::io;
use std::sync::Arc;

pub(crate) fn encode_json<T: Serialize>(value: &T) -> io::Result<Vec<u8>> {
    serde_json::to_vec(value).map_err(io::Error::from)
}

pub(crate) fn decode_json<T: DeserializeOwned>(bytes: &[u8]) -> io::Result<T> {
    serde_json::from_slice(bytes).map_err(io::Error::from)
}

/// Encodes a line of JSON (vote and metadata), followed by the raw snapshot bytes.
pub(crate) fn encode_snapshot(vote: &Vote, snapshot: &RaftSnapshot) -> io::Result<Vec<u8>> {
    let mut body = encode_json(&(vote, &snapshot.meta))?;
    body.push(b'\n');
    body.extend_from_slice(&snapshot.snapshot);
    Ok(body)
}

/// Reverses `encode_snapshot`.
pub(crate) fn decode_snapshot(body: &[u8]) -> io::Result<(Vote, RaftSnapshot)> {
    let end = body
        .iter()
        .position(|b| *b == b'\n')
        .ok_or_else(|| io::Error::from(io::ErrorKind::InvalidData))?;
    let (vote, meta): (Vote, RaftSnapshotMeta) = decode_json(&body[..end])?;
    Ok((vote, RaftSnapshot { meta, snapshot: Arc::from(&body[end + 1..]) }))
}
