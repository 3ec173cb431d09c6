//! Encodes and parses the text protocol of NATS. It is a stream of bytes: a WebSocket frame may
//! end in the middle of an operation.

use bytes::{Buf as _, Bytes, BytesMut};

/// With `no_responders`, the server refuses a message that no stream stores.
pub(super) const CONNECT: &str = concat!(
    r#"CONNECT {"verbose":false,"pedantic":false,"headers":true,"no_responders":true}"#,
    "\r\n"
);
pub(super) const PING: &str = "PING\r\n";
pub(super) const PONG: &str = "PONG\r\n";
const LINE_END: &[u8] = b"\r\n";

#[derive(Debug, PartialEq, Eq)]
pub(super) enum NatsOperation {
    Info,
    Ping,
    Pong,
    Message(NatsMessage),
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct NatsMessage {
    pub(super) subject: String,
    /// Without the headers.
    pub(super) payload: Bytes,
}

pub(super) fn encode_subscription(subject: &str, subscription_id: usize) -> String {
    format!("SUB {subject} {subscription_id}\r\n")
}

pub(super) fn encode_request(subject: &str, reply_subject: &str, payload: &str) -> String {
    format!("PUB {subject} {reply_subject} {}\r\n{payload}\r\n", payload.len())
}

/// JetStream stores only the first of several messages with the same id.
pub(super) fn encode_request_with_message_id(
    subject: &str,
    reply_subject: &str,
    message_id: &str,
    payload: &str,
) -> String {
    let headers = format!("NATS/1.0\r\nNats-Msg-Id:{message_id}\r\n\r\n");
    let header_bytes = headers.len();
    let total_bytes = headers.len() + payload.len();
    format!("HPUB {subject} {reply_subject} {header_bytes} {total_bytes}\r\n{headers}{payload}\r\n")
}

/// Removes the first operation from the buffer; `None` while it is incomplete.
pub(super) fn take_operation(buffer: &mut BytesMut) -> Result<Option<NatsOperation>, String> {
    let Some(line_bytes) = buffer.windows(LINE_END.len()).position(|end| end == LINE_END) else {
        return Ok(None);
    };

    let line = String::from_utf8_lossy(&buffer[..line_bytes]);
    let body_start = line_bytes + LINE_END.len();
    let operation = match line.split(' ').next() {
        Some("INFO") => NatsOperation::Info,
        Some("PING") => NatsOperation::Ping,
        Some("PONG") => NatsOperation::Pong,
        _ => {
            let head =
                parse_message_line(&line).ok_or_else(|| format!("unexpected line: {line}"))?;
            return Ok(take_message(buffer, body_start, head).map(NatsOperation::Message));
        }
    };
    buffer.advance(body_start);
    Ok(Some(operation))
}

struct NatsMessageLine {
    subject: String,
    header_bytes: usize,
    /// Headers and payload.
    total_bytes: usize,
}

/// Parses `MSG subject id [reply] total` and `HMSG subject id [reply] headers total`.
fn parse_message_line(line: &str) -> Option<NatsMessageLine> {
    let mut words = line.split_ascii_whitespace();
    let kind = words.next()?;
    let subject = words.next()?;
    let _subscription_id = words.next()?;
    let mut last_size = || words.next_back()?.parse::<u32>().ok().map(|size| size as usize);
    let total_bytes = last_size()?;
    let header_bytes = match kind {
        "MSG" => 0,
        "HMSG" => last_size().filter(|size| *size <= total_bytes)?,
        _ => return None,
    };
    Some(NatsMessageLine { subject: subject.to_owned(), header_bytes, total_bytes })
}

fn take_message(
    buffer: &mut BytesMut,
    body_start: usize,
    line: NatsMessageLine,
) -> Option<NatsMessage> {
    let body_end = body_start + line.total_bytes;
    if buffer.len() < body_end + LINE_END.len() {
        return None;
    }
    let operation = buffer.split_to(body_end + LINE_END.len()).freeze();
    let payload = operation.slice(body_start + line.header_bytes..body_end);
    Some(NatsMessage { subject: line.subject, payload })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(subject: &str, payload: &'static str) -> NatsOperation {
        NatsOperation::Message(NatsMessage { subject: subject.into(), payload: payload.into() })
    }

    #[test]
    fn operations_are_parsed_wherever_frames_end() {
        let stream = b"INFO {} \r\nPING\r\nMSG ack.1 0 4\r\na\r\nb\r\n\
            HMSG out.v7 1 reply 12 14\r\nNATS/1.0\r\n\r\nhi\r\nPONG\r\n";
        let expected = [
            NatsOperation::Info,
            NatsOperation::Ping,
            message("ack.1", "a\r\nb"),
            message("out.v7", "hi"),
            NatsOperation::Pong,
        ];

        for frame_bytes in 1..=stream.len() {
            let mut buffer = BytesMut::new();
            let mut operations = Vec::new();
            for frame in stream.chunks(frame_bytes) {
                buffer.extend_from_slice(frame);
                operations.extend(std::iter::from_fn(|| take_operation(&mut buffer).unwrap()));
            }
            assert_eq!(operations, expected, "frames of {frame_bytes} bytes");
            assert!(buffer.is_empty());
        }
    }

    #[test]
    fn other_lines_are_rejected() {
        for line in ["-ERR 'Slow Consumer'", "", "MSG a 1", "MSG a 1 x", "HMSG a 1 9 3", "A b 1 0"]
        {
            let mut buffer = BytesMut::from(format!("{line}\r\n").as_str());
            assert_eq!(take_operation(&mut buffer), Err(format!("unexpected line: {line}")));
        }
    }

    #[test]
    fn requests_state_their_sizes() {
        assert_eq!(encode_request("in.a7", "ack.1", "hi"), "PUB in.a7 ack.1 2\r\nhi\r\n");
        assert_eq!(
            encode_request_with_message_id("in.a7", "ack.1", "x", "hi"),
            "HPUB in.a7 ack.1 27 29\r\nNATS/1.0\r\nNats-Msg-Id:x\r\n\r\nhi\r\n"
        );
    }
}
