//! The two wire formats, Protobuf and JSON. Decodes batches from clients and encodes server frames.
//!
//! A batch is a sequence of encoded frames. In Protobuf, an encoded frame includes its field tag
//! and length; in JSON, it is the bare object. So a frame is encoded once and shared by all its
//! receivers. Decoding never panics, whatever the bytes.

use crate::admission::client_json::parse_client_json;
use bytes::Bytes;
use frontdesk_conversation_proto::{MessageAcknowledgement, encode_acknowledgement_into};
use frontdesk_conversation_rpc::api::sessions::EventPageEntry;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use prost::Message as _;
use prost::encoding::{encode_varint, encoded_len_varint};
use std::ops::Range;

/// Maximum size of a batch in bytes, in either direction. A larger server frame, such as a page of
/// history, is sent in a batch of its own.
pub(crate) const MAX_BATCH_BYTES: usize = 64 * 1024;
/// Maximum number of frames in a batch, in either direction.
pub(crate) const MAX_BATCH_FRAMES: usize = 64;

/// `ServerBatch.frames`: field 1, length-delimited.
const TAG_FRAMES: u8 = 0x0A;
/// `ServerFrame.event`: field 30, length-delimited (30 << 3 | 2 = 242).
const TAG_EVENT: [u8; 2] = [0xF2, 0x01];
/// `EventPush.event`: field 1, length-delimited.
const TAG_EVENT_BODY: u8 = 0x0A;
/// `EventPush.previous_seq`: field 2, varint.
const TAG_PREVIOUS_SEQ: u8 = 0x10;

const JSON_BATCH_START: &[u8] = b"{\"frames\":[";
const JSON_BATCH_END: &[u8] = b"]}";
/// Closes the `EventPush` and its `ServerFrame`.
const JSON_EVENT_FRAME_END: &[u8] = b"}}";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WireFormat {
    Protobuf,
    Json,
}

/// The reason why a batch was rejected. Each of them ends the connection.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum BatchDecodeError {
    #[error("a batch is at most 65536 bytes")]
    TooLarge,
    #[error("a batch is at most 64 frames")]
    TooManyFrames,
    #[error("the batch is not UTF-8")]
    InvalidUtf8,
    #[error("the batch is not a valid ClientBatch in JSON: {0}")]
    InvalidJson(String),
    #[error("the batch is not a valid ClientBatch in Protobuf: {0}")]
    InvalidProtobuf(String),
}

impl From<prost::DecodeError> for BatchDecodeError {
    fn from(error: prost::DecodeError) -> Self {
        Self::InvalidProtobuf(error.to_string())
    }
}

impl From<std::str::Utf8Error> for BatchDecodeError {
    fn from(_: std::str::Utf8Error) -> Self {
        Self::InvalidUtf8
    }
}

impl From<serde_json::Error> for BatchDecodeError {
    fn from(error: serde_json::Error) -> Self {
        Self::InvalidJson(error.to_string())
    }
}

pub(crate) fn decode_client_batch(
    format: WireFormat,
    bytes: &[u8],
) -> Result<Vec<v1::ClientFrame>, BatchDecodeError> {
    if bytes.len() > MAX_BATCH_BYTES {
        return Err(BatchDecodeError::TooLarge);
    }
    if bytes.is_empty() {
        return Ok(Vec::new());
    }

    let batch = match format {
        WireFormat::Protobuf => v1::ClientBatch::decode(bytes)?,
        WireFormat::Json => {
            let text = std::str::from_utf8(bytes)?;
            parse_client_json(text)?
        }
    };

    if batch.frames.len() > MAX_BATCH_FRAMES {
        return Err(BatchDecodeError::TooManyFrames);
    }
    Ok(batch.frames)
}

pub(crate) fn encode_frame(format: WireFormat, frame: &v1::ServerFrame) -> Bytes {
    match format {
        WireFormat::Protobuf => {
            let len = frame.encoded_len();
            let mut out = Vec::with_capacity(1 + encoded_len_varint(len as u64) + len);
            out.push(TAG_FRAMES);
            encode_varint(len as u64, &mut out);
            frame.encode_raw(&mut out);
            out.into()
        }
        WireFormat::Json => {
            // Cannot fail: the generated types contain no map keys or numbers that JSON cannot
            // represent.
            serde_json::to_vec(frame).unwrap_or_else(|_| b"{}".to_vec()).into()
        }
    }
}

/// Appends a durable event as a frame in JSON. `event` is an encoded `v1::Event`. Returns `None`
/// when it cannot be decoded.
fn append_json_event_frame(event: &[u8], previous_seq: u32, out: &mut Vec<u8>) -> Option<()> {
    let event = Some(v1::Event::decode(event).ok()?);
    let push = v1::EventPush { event, previous_seq, ..Default::default() };
    let frame = build_push_frame(v1::server_frame::Frame::Event(push));
    out.extend_from_slice(&encode_frame(WireFormat::Json, &frame));
    Some(())
}

/// Appends a copy of the JSON frame at `event_frame`, with the members of `state` added to its push.
/// The visitor and the staff get different states, and so still share the costly JSON of the event.
fn append_json_frame_with_state(
    event_frame: Range<usize>,
    state: &[u8],
    out: &mut Vec<u8>,
) -> Option<()> {
    let state = serde_json::to_vec(&v1::EventPush::decode(state).ok()?).ok()?;
    let members = state.strip_prefix(b"{")?.strip_suffix(b"}")?;
    let open_length = out[event_frame.clone()].strip_suffix(JSON_EVENT_FRAME_END)?.len();

    out.extend_from_within(event_frame.start..event_frame.start + open_length);
    // The state of a newer version may have only fields that this one does not know.
    if !members.is_empty() {
        out.push(b',');
        out.extend_from_slice(members);
    }
    out.extend_from_slice(JSON_EVENT_FRAME_END);
    Some(())
}

/// Copies the encoded event and the encoded state unchanged.
fn append_protobuf_event_frame(event: &[u8], previous_seq: u32, state: &[u8], out: &mut Vec<u8>) {
    let event_len = 1 + encoded_len_varint(event.len() as u64) + event.len();
    let previous_seq_len =
        if previous_seq == 0 { 0 } else { 1 + encoded_len_varint(u64::from(previous_seq)) };
    let push_len = event_len + previous_seq_len + state.len();
    let frame_len = TAG_EVENT.len() + encoded_len_varint(push_len as u64) + push_len;
    out.reserve(1 + encoded_len_varint(frame_len as u64) + frame_len);
    out.push(TAG_FRAMES);
    encode_varint(frame_len as u64, out);
    out.extend_from_slice(&TAG_EVENT);
    encode_varint(push_len as u64, out);
    out.push(TAG_EVENT_BODY);
    encode_varint(event.len() as u64, out);
    out.extend_from_slice(event);
    if previous_seq != 0 {
        out.push(TAG_PREVIOUS_SEQ);
        encode_varint(u64::from(previous_seq), out);
    }
    out.extend_from_slice(state);
}

/// Appends the acknowledgement of a message as an encoded frame.
pub(crate) fn append_message_acknowledgement(
    format: WireFormat,
    id: u32,
    sent: &MessageAcknowledgement,
    out: &mut Vec<u8>,
) {
    match format {
        WireFormat::Protobuf => encode_acknowledgement_into(id, sent, out),
        WireFormat::Json => {
            let frame = Some(v1::server_frame::Frame::Sent(sent.to_sent_proto()));
            out.extend_from_slice(&encode_frame(format, &v1::ServerFrame { id, frame }));
        }
    }
}

/// Creates a push frame, whose id is 0.
pub(crate) fn build_push_frame(frame: v1::server_frame::Frame) -> v1::ServerFrame {
    v1::ServerFrame { id: 0, frame: Some(frame) }
}

/// A push for several connections. It is encoded at most once per format.
pub(crate) struct SharedPushEncoder<'a> {
    frame: &'a [u8],
    encoded_by_format: [Option<Bytes>; 2],
}

impl<'a> SharedPushEncoder<'a> {
    /// `frame` is an encoded `v1::ServerFrame`.
    pub(crate) fn new(frame: &'a [u8]) -> Self {
        Self { frame, encoded_by_format: [None, None] }
    }

    /// Returns `None` when the frame cannot be decoded.
    pub(crate) fn get_or_encode_push(&mut self, format: WireFormat) -> Option<&[u8]> {
        let slot = &mut self.encoded_by_format[format as usize];
        if slot.is_none() {
            let frame = v1::ServerFrame::decode(self.frame).ok()?;
            *slot = Some(encode_frame(format, &frame));
        }
        slot.as_deref()
    }
}

/// A durable event for several connections. It is encoded at most once per format,
/// `previous_seq` and state.
pub(crate) struct SharedEventEncoder<'a> {
    event: &'a [u8],
    /// The encoded frames, one after the other.
    encoded_frames: &'a mut Vec<u8>,
    /// Both formats for visitors and for staff, and the two frames in JSON without their state.
    cached_frames: [Option<CachedFrameRange<'a>>; 6],
}

/// The position of an encoded frame.
#[derive(Clone)]
struct CachedFrameRange<'a> {
    format: WireFormat,
    previous_seq: u32,
    state: &'a [u8],
    range: Range<usize>,
}

impl<'a> SharedEventEncoder<'a> {
    /// `event` is an encoded `v1::Event`. The encoded frames are written to `scratch`.
    pub(crate) fn new(event: &'a [u8], scratch: &'a mut Vec<u8>) -> Self {
        scratch.clear();
        Self { event, encoded_frames: scratch, cached_frames: Default::default() }
    }

    /// `state` is an encoded `v1::EventPush` with only the reader's state, and may be empty. Returns
    /// `None` when it or the event cannot be decoded.
    pub(crate) fn get_or_encode_event(
        &mut self,
        format: WireFormat,
        previous_seq: u32,
        state: &'a [u8],
    ) -> Option<&[u8]> {
        let range = self.find_or_append_frame(format, previous_seq, state)?;
        Some(&self.encoded_frames[range])
    }

    fn find_or_append_frame(
        &mut self,
        format: WireFormat,
        previous_seq: u32,
        state: &'a [u8],
    ) -> Option<Range<usize>> {
        let is_wanted = |frame: &&CachedFrameRange<'_>| {
            frame.format == format && frame.previous_seq == previous_seq && frame.state == state
        };
        if let Some(frame) = self.cached_frames.iter().flatten().find(is_wanted) {
            return Some(frame.range.clone());
        }

        let mut start = self.encoded_frames.len();
        match format {
            WireFormat::Protobuf => {
                append_protobuf_event_frame(self.event, previous_seq, state, self.encoded_frames);
            }
            WireFormat::Json if state.is_empty() => {
                append_json_event_frame(self.event, previous_seq, self.encoded_frames)?;
            }
            WireFormat::Json => {
                let event_frame = self.find_or_append_frame(format, previous_seq, &[])?;
                start = self.encoded_frames.len();
                append_json_frame_with_state(event_frame, state, self.encoded_frames)?;
            }
        }

        let range = start..self.encoded_frames.len();
        if let Some(free_slot) = self.cached_frames.iter_mut().find(|m| m.is_none()) {
            *free_slot =
                Some(CachedFrameRange { format, previous_seq, state, range: range.clone() });
        }
        Some(range)
    }
}

/// Writes the beginning of a batch.
pub(crate) fn write_batch_start(format: WireFormat, out: &mut Vec<u8>) {
    if format == WireFormat::Json {
        out.extend_from_slice(JSON_BATCH_START);
    }
}

/// Appends an encoded frame to a batch. `first` must be `true` for the first one.
pub(crate) fn append_encoded_frame(
    format: WireFormat,
    out: &mut Vec<u8>,
    encoded_frame: &[u8],
    first: bool,
) {
    if format == WireFormat::Json && !first {
        out.push(b',');
    }
    out.extend_from_slice(encoded_frame);
}

pub(crate) fn write_batch_end(format: WireFormat, out: &mut Vec<u8>) {
    if format == WireFormat::Json {
        out.extend_from_slice(JSON_BATCH_END);
    }
}

#[cfg(test)]
#[path = "codec_tests.rs"]
mod tests;

/// Converts an event of a page for clients.
pub(crate) fn history_event_to_push(event: &EventPageEntry) -> Result<v1::EventPush, ApiError> {
    let decoded = v1::Event::decode(&*event.encoded_event)
        .map_err(|e| ApiError::Internal(format!("cannot decode event {}: {e}", event.seq)))?;
    let previous_seq = event.previous_seq.get();
    Ok(v1::EventPush { event: Some(decoded), previous_seq, ..Default::default() })
}
