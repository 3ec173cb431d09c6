//! Entry points for fuzzing the WebSocket transport. See `crate::fuzzing`.

use super::ws_frame::{FramingViolation, MessageAssembler, WebSocketMessage};
use crate::live::frames::codec::MAX_BATCH_BYTES;

/// The longest payload of a control frame, in bytes.
const MAX_CONTROL_PAYLOAD_BYTES: usize = 125;

/// Decodes the bytes of a connection. The first byte selects how the network splits the others,
/// which must not change the result.
pub fn fuzz_websocket(bytes: &[u8]) -> bool {
    let Some((cut, bytes)) = bytes.split_first() else { return false };
    let unsplit = assemble_chunks([bytes].into_iter());
    let split = assemble_chunks(bytes.chunks(1 + usize::from(*cut)));
    assert_eq!(unsplit, split, "cut every {} bytes", 1 + usize::from(*cut));
    let (messages, violation) = unsplit;
    for incoming in &messages {
        let (len, max_len) = match incoming {
            WebSocketMessage::Data { payload, .. } => (payload.len(), MAX_BATCH_BYTES),
            WebSocketMessage::Ping(payload) => (payload.len(), MAX_CONTROL_PAYLOAD_BYTES),
            WebSocketMessage::Pong | WebSocketMessage::Close { .. } => (0, 0),
        };
        assert!(len <= max_len.min(bytes.len()), "{len} bytes");
    }
    violation.is_none() && !messages.is_empty()
}

fn assemble_chunks<'a>(
    chunks: impl Iterator<Item = &'a [u8]>,
) -> (Vec<WebSocketMessage>, Option<FramingViolation>) {
    let mut assembler = MessageAssembler::default();
    let mut messages = Vec::new();
    for chunk in chunks {
        assembler.add_received_bytes(chunk);
        loop {
            match assembler.next_message() {
                Ok(Some(incoming)) => messages.push(incoming),
                Ok(None) => break,
                Err(violation) => return (messages, Some(violation)),
            }
        }
    }
    (messages, None)
}
