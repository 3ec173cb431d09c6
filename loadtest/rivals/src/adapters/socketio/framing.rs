//! Encodes and parses Socket.IO 5 packets inside Engine.IO 4 packets, as text: one digit for each
//! packet type, an id where an answer is expected, and JSON. Supports only the main namespace and
//! no binary attachments.

use serde::{Deserialize, Serialize};
use std::borrow::Cow;

/// Connects to the main namespace.
pub(super) const CONNECT: &str = "40";
pub(super) const PONG: &str = "3";

#[derive(Debug, PartialEq)]
pub(super) enum SocketIoPacket<'a> {
    Open,
    /// The server expects a [`PONG`].
    Ping,
    Connected,
    /// The server refused or closed the namespace, or is closing the connection.
    Closed(&'a str),
    Event(SocketIoEvent<'a>),
    /// The answer to the request with this id.
    Acknowledgement(u32),
}

#[derive(Debug, PartialEq, Deserialize)]
pub(super) struct SocketIoEvent<'a> {
    #[serde(borrow)]
    pub(super) name: Cow<'a, str>,
    #[serde(borrow)]
    pub(super) room: Cow<'a, str>,
    #[serde(borrow)]
    pub(super) text: Cow<'a, str>,
}

impl<'a> SocketIoPacket<'a> {
    /// `None` for any other packet.
    pub(super) fn parse_packet(text: &'a str) -> Option<Self> {
        let (kind, rest) = text.split_at_checked(1)?;
        match kind {
            "0" => Some(Self::Open),
            "1" => Some(Self::Closed(rest)),
            "2" => Some(Self::Ping),
            "4" => Self::parse_message_packet(rest),
            _ => None,
        }
    }

    fn parse_message_packet(text: &'a str) -> Option<Self> {
        let (kind, rest) = text.split_at_checked(1)?;
        match kind {
            "0" => Some(Self::Connected),
            "1" | "4" => Some(Self::Closed(rest)),
            "2" => serde_json::from_str(rest).ok().map(Self::Event),
            "3" => {
                let (id, arguments) = rest.split_at(rest.find('[')?);
                arguments.ends_with(']').then_some(Self::Acknowledgement(id.parse().ok()?))
            }
            _ => None,
        }
    }
}

/// Encodes an event that expects an answer with this id. `arguments` begins with the event's name.
pub(super) fn encode_event_with_ack_id(id: u32, arguments: &impl Serialize) -> String {
    let arguments = serde_json::to_string(arguments).expect("strings are always JSON");
    format!("42{id}{arguments}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn packets_are_parsed_by_type() {
        let open = r#"0{"sid":"a","upgrades":[],"pingInterval":25000,"pingTimeout":20000}"#;
        let event =
            SocketIoEvent { name: "message".into(), room: "c7".into(), text: "hello".into() };
        for (text, packet) in [
            (open, SocketIoPacket::Open),
            ("2", SocketIoPacket::Ping),
            (r#"40{"sid":"b"}"#, SocketIoPacket::Connected),
            (r#"44{"message":"no"}"#, SocketIoPacket::Closed(r#"{"message":"no"}"#)),
            ("41", SocketIoPacket::Closed("")),
            ("4312[]", SocketIoPacket::Acknowledgement(12)),
            ("430[true]", SocketIoPacket::Acknowledgement(0)),
            (r#"42["message","c7","hello"]"#, SocketIoPacket::Event(event)),
        ] {
            assert_eq!(SocketIoPacket::parse_packet(text), Some(packet));
        }
    }

    #[test]
    fn other_text_is_rejected() {
        for text in ["", "4", "7", "43[]", "43x[]", "4312", "42{}", "42[\"a\"]", "é", "4é"] {
            assert_eq!(SocketIoPacket::parse_packet(text), None, "{text}");
        }
    }

    #[test]
    fn encoded_event_contains_request_id() {
        assert_eq!(
            encode_event_with_ack_id(3, &("join", ["c1", "c2"])),
            r#"423["join",["c1","c2"]]"#
        );
        assert_eq!(
            encode_event_with_ack_id(4, &("message", "c1", "\"")),
            r#"424["message","c1","\""]"#
        );
    }

    proptest! {
        #[test]
        fn any_event_text_survives_encoding(room: String, text: String) {
            let sent = encode_event_with_ack_id(9, &("message", &room, &text));
            // The server forwards an event without its id.
            let forwarded = sent.replacen("429", "42", 1);
            let event = SocketIoEvent { name: "message".into(), room: room.into(), text: text.into() };
            prop_assert_eq!(SocketIoPacket::parse_packet(&forwarded), Some(SocketIoPacket::Event(event)));
        }

        #[test]
        fn parsing_never_panics(text: String) {
            let _ = SocketIoPacket::parse_packet(&text);
        }
    }
}
