//! WebSocket framing (RFC 6455) for servers. Its buffers exist only while bytes wait in them.
//!
//! Existing libraries keep a read buffer of at least 4 KiB per connection. That alone would use the
//! whole memory budget of an idle connection.

use crate::live::frames::codec::MAX_BATCH_BYTES;

/// The longest header that a server writes: two bytes and a length of eight bytes.
pub(super) const MAX_WRITTEN_HEADER_BYTES: usize = 10;
/// The longest payload of a control frame, in bytes.
const MAX_CONTROL_PAYLOAD_BYTES: usize = 125;
const NORMAL_CLOSE_CODE: u16 = 1000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum WebSocketOpcode {
    Continuation = 0,
    Text = 1,
    Binary = 2,
    Close = 8,
    Ping = 9,
    Pong = 10,
}

impl WebSocketOpcode {
    fn parse_opcode(byte: u8) -> Option<Self> {
        Some(match byte & 0x0F {
            0 => Self::Continuation,
            1 => Self::Text,
            2 => Self::Binary,
            8 => Self::Close,
            9 => Self::Ping,
            10 => Self::Pong,
            _ => return None,
        })
    }

    fn is_control_frame(self) -> bool {
        self as u8 >= 8
    }
}

/// A whole message or control frame.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum WebSocketMessage {
    Data { is_text: bool, payload: Vec<u8> },
    Ping(Vec<u8>),
    Pong,
    Close { code: u16 },
}

/// The rule that a client violated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum FramingViolation {
    TooLarge,
    Protocol(&'static str),
    InvalidUtf8,
    /// Text where the subprotocol has binary messages, or the reverse.
    WrongMessageType,
}

struct FrameHeader {
    is_final: bool,
    opcode: WebSocketOpcode,
    mask: [u8; 4],
    /// Length of the header in bytes.
    header_bytes: usize,
    /// Length of the payload in bytes.
    payload_bytes: usize,
}

/// Assembles whole messages from received bytes.
#[derive(Default)]
pub(super) struct MessageAssembler {
    received: Vec<u8>,
    /// The start of the next frame in `received`.
    next_frame_at: usize,
    /// The received fragments of an incomplete message, and whether it is text.
    partial_message: Option<(bool, Vec<u8>)>,
}

impl MessageAssembler {
    /// Adds bytes received from the socket.
    pub(super) fn add_received_bytes(&mut self, bytes: &[u8]) {
        self.received.extend_from_slice(bytes);
    }

    /// The memory that the buffers take.
    pub(super) fn buffered_bytes(&self) -> usize {
        let partial_bytes = self.partial_message.as_ref().map_or(0, |(_, bytes)| bytes.len());
        self.received.capacity() + partial_bytes
    }

    /// The next complete message or control frame. `None` when more bytes are needed.
    pub(super) fn next_message(&mut self) -> Result<Option<WebSocketMessage>, FramingViolation> {
        loop {
            let Some(header) = parse_frame_header(&self.received[self.next_frame_at..])? else {
                self.drop_processed_bytes();
                return Ok(None);
            };
            let partial_bytes = self.partial_message.as_ref().map_or(0, |(_, p)| p.len());
            if !header.opcode.is_control_frame()
                && partial_bytes + header.payload_bytes > MAX_BATCH_BYTES
            {
                return Err(FramingViolation::TooLarge);
            }
            let start = self.next_frame_at + header.header_bytes;
            let Some(payload) = self.received.get_mut(start..start + header.payload_bytes) else {
                self.drop_processed_bytes();
                return Ok(None);
            };

            unmask_payload(payload, header.mask);
            let payload = payload.to_vec();
            self.next_frame_at = start + header.payload_bytes;
            if let Some(incoming) = self.add_frame_to_message(&header, payload)? {
                if let WebSocketMessage::Data { is_text: true, payload } = &incoming {
                    check_utf8(payload)?;
                }
                return Ok(Some(incoming));
            }
        }
    }

    fn add_frame_to_message(
        &mut self,
        header: &FrameHeader,
        payload: Vec<u8>,
    ) -> Result<Option<WebSocketMessage>, FramingViolation> {
        match (header.opcode, self.partial_message.take()) {
            (WebSocketOpcode::Close, _) => parse_close_payload(&payload).map(Some),
            (WebSocketOpcode::Ping, partial_message) => {
                self.partial_message = partial_message;
                Ok(Some(WebSocketMessage::Ping(payload)))
            }
            (WebSocketOpcode::Pong, partial_message) => {
                self.partial_message = partial_message;
                Ok(Some(WebSocketMessage::Pong))
            }
            (WebSocketOpcode::Continuation, None) => {
                Err(FramingViolation::Protocol("a continuation frame without a message"))
            }
            (WebSocketOpcode::Continuation, Some((is_text, mut message))) => {
                message.extend_from_slice(&payload);
                Ok(self.complete_or_keep_fragment(header.is_final, is_text, message))
            }
            (WebSocketOpcode::Text | WebSocketOpcode::Binary, Some(_)) => {
                Err(FramingViolation::Protocol("a new message before the end of the previous one"))
            }
            (opcode, None) => Ok(self.complete_or_keep_fragment(
                header.is_final,
                opcode == WebSocketOpcode::Text,
                payload,
            )),
        }
    }

    fn complete_or_keep_fragment(
        &mut self,
        is_complete: bool,
        is_text: bool,
        payload: Vec<u8>,
    ) -> Option<WebSocketMessage> {
        if is_complete {
            return Some(WebSocketMessage::Data { is_text, payload });
        }
        self.partial_message = Some((is_text, payload));
        None
    }

    /// Drops bytes that were processed. An idle assembler holds no memory.
    fn drop_processed_bytes(&mut self) {
        if self.next_frame_at == self.received.len() {
            self.received = Vec::new();
        } else {
            self.received.drain(..self.next_frame_at);
        }
        self.next_frame_at = 0;
    }
}

fn check_utf8(text: &[u8]) -> Result<(), FramingViolation> {
    str::from_utf8(text).map(drop).map_err(|_| FramingViolation::InvalidUtf8)
}

fn parse_close_payload(payload: &[u8]) -> Result<WebSocketMessage, FramingViolation> {
    match payload.split_first_chunk().map(|(code, reason)| (u16::from_be_bytes(*code), reason)) {
        None if payload.is_empty() => Ok(WebSocketMessage::Close { code: NORMAL_CLOSE_CODE }),
        // The codes that may be sent, by section 7.4 and IANA's registry.
        Some((code @ (1000..=1003 | 1007..=1014 | 3000..=4999), reason)) => {
            check_utf8(reason).map(|()| WebSocketMessage::Close { code })
        }
        _ => Err(FramingViolation::Protocol("an invalid close code")),
    }
}

fn parse_frame_header(bytes: &[u8]) -> Result<Option<FrameHeader>, FramingViolation> {
    let [first, second, rest @ ..] = bytes else {
        return Ok(None);
    };
    if first & 0x70 != 0 {
        return Err(FramingViolation::Protocol("a reserved bit is set"));
    }
    let opcode = WebSocketOpcode::parse_opcode(*first)
        .ok_or(FramingViolation::Protocol("an unknown opcode"))?;
    if second & 0x80 == 0 {
        return Err(FramingViolation::Protocol("a frame without a mask"));
    }

    let is_final = first & 0x80 != 0;
    let short = usize::from(second & 0x7F);
    if opcode.is_control_frame() && (short > MAX_CONTROL_PAYLOAD_BYTES || !is_final) {
        return Err(FramingViolation::Protocol("a long or fragmented control frame"));
    }

    let (len_bytes, valid_lengths) = match short {
        126 => (2, 126..1 << 16),
        127 => (8, 1 << 16..1 << 63),
        _ => (0, 0..126_u64),
    };
    let Some(extended) = rest.get(..len_bytes) else {
        return Ok(None);
    };

    let payload_bytes = match short {
        126 | 127 => extended.iter().fold(0_u64, |n, b| n << 8 | u64::from(*b)),
        short => short as u64,
    };
    if !valid_lengths.contains(&payload_bytes) {
        return Err(FramingViolation::Protocol("a length that is not minimal or has 64 bits"));
    }

    // Checked before any memory is used, whatever length the header claims.
    let payload_bytes = usize::try_from(payload_bytes).unwrap_or(usize::MAX);
    if payload_bytes > MAX_BATCH_BYTES {
        return Err(FramingViolation::TooLarge);
    }
    let Some(mask) = rest.get(len_bytes..).and_then(|r| r.first_chunk::<4>()) else {
        return Ok(None);
    };

    Ok(Some(FrameHeader {
        is_final,
        opcode,
        mask: *mask,
        header_bytes: 2 + len_bytes + 4,
        payload_bytes,
    }))
}

/// Removes the client's mask, eight bytes at a time.
fn unmask_payload(payload: &mut [u8], mask: [u8; 4]) {
    let [a, b, c, d] = mask;
    let wide = u64::from_ne_bytes([a, b, c, d, a, b, c, d]);
    let (chunks, tail) = payload.as_chunks_mut::<8>();
    for chunk in chunks {
        *chunk = (u64::from_ne_bytes(*chunk) ^ wide).to_ne_bytes();
    }
    for (byte, mask) in tail.iter_mut().zip(mask.iter().cycle()) {
        *byte ^= mask;
    }
}

/// Writes the header of an unfragmented frame so that it ends at
/// `out[MAX_WRITTEN_HEADER_BYTES]`. Returns the position where it starts.
pub(super) fn write_frame_header(
    out: &mut [u8],
    opcode: WebSocketOpcode,
    payload_bytes: usize,
) -> usize {
    let first_byte = 0x80 | opcode as u8;
    let start = match payload_bytes {
        0..=125 => {
            out[MAX_WRITTEN_HEADER_BYTES - 1] = payload_bytes as u8;
            MAX_WRITTEN_HEADER_BYTES - 2
        }
        126..=0xFFFF => {
            out[MAX_WRITTEN_HEADER_BYTES - 2..MAX_WRITTEN_HEADER_BYTES]
                .copy_from_slice(&(payload_bytes as u16).to_be_bytes());
            out[MAX_WRITTEN_HEADER_BYTES - 3] = 126;
            MAX_WRITTEN_HEADER_BYTES - 4
        }
        _ => {
            out[MAX_WRITTEN_HEADER_BYTES - 8..MAX_WRITTEN_HEADER_BYTES]
                .copy_from_slice(&(payload_bytes as u64).to_be_bytes());
            out[MAX_WRITTEN_HEADER_BYTES - 9] = 127;
            0
        }
    };
    out[start] = first_byte;
    start
}

#[cfg(test)]
#[path = "ws_frame_tests.rs"]
mod tests;
