//! The few messages of Centrifugo's Protobuf client protocol that the comparison needs. A
//! WebSocket frame carries any number of them, each after its length. The field numbers come from
//! `client.proto` of the Go module `centrifugal/protocol`.

use bytes::Bytes;
use prost::{DecodeError, Message};

/// An empty command answers a ping.
#[derive(Clone, PartialEq, Message)]
pub(super) struct CentrifugoCommand {
    #[prost(uint32, tag = "1")]
    id: u32,
    #[prost(message, optional, tag = "4")]
    connect: Option<IgnoredFields>,
    #[prost(message, optional, tag = "5")]
    subscribe: Option<ChannelRequest>,
    #[prost(message, optional, tag = "7")]
    publish: Option<ChannelRequest>,
}

/// A request to subscribe or to publish. Only the second has data.
#[derive(Clone, PartialEq, Message)]
struct ChannelRequest {
    #[prost(string, tag = "1")]
    channel: String,
    #[prost(bytes = "vec", tag = "2")]
    data: Vec<u8>,
}

/// A message of which only the presence matters.
#[derive(Clone, Copy, PartialEq, Message)]
pub(super) struct IgnoredFields {}

/// An empty reply is a ping.
#[derive(Clone, PartialEq, Message)]
pub(super) struct CentrifugoReply {
    #[prost(uint32, tag = "1")]
    pub(super) id: u32,
    #[prost(message, optional, tag = "2")]
    pub(super) error: Option<CentrifugoRejection>,
    #[prost(message, optional, tag = "4")]
    pub(super) push: Option<ChannelPush>,
    #[prost(message, optional, tag = "5")]
    pub(super) connect: Option<IgnoredFields>,
    #[prost(message, optional, tag = "6")]
    pub(super) subscribe: Option<IgnoredFields>,
    #[prost(message, optional, tag = "8")]
    pub(super) publish: Option<IgnoredFields>,
}

#[derive(Clone, PartialEq, Message)]
pub(super) struct CentrifugoRejection {
    #[prost(string, tag = "2")]
    pub(super) message: String,
}

#[derive(Clone, PartialEq, Message)]
pub(super) struct ChannelPush {
    #[prost(string, tag = "2")]
    pub(super) channel: String,
    /// `None` for other pushes, such as the end of a subscription.
    #[prost(message, optional, tag = "4")]
    pub(super) publication: Option<ChannelPublication>,
}

#[derive(Clone, PartialEq, Message)]
pub(super) struct ChannelPublication {
    #[prost(bytes = "bytes", tag = "4")]
    pub(super) data: Bytes,
}

impl CentrifugoCommand {
    pub(super) fn encode_pong() -> Vec<u8> {
        Self::default().encode_length_delimited_to_vec()
    }

    pub(super) fn encode_connect(id: u32) -> Vec<u8> {
        Self { id, connect: Some(IgnoredFields {}), ..Self::default() }
            .encode_length_delimited_to_vec()
    }

    pub(super) fn encode_subscribe(id: u32, channel: String) -> Vec<u8> {
        let request = ChannelRequest { channel, data: Vec::new() };
        Self { id, subscribe: Some(request), ..Self::default() }.encode_length_delimited_to_vec()
    }

    pub(super) fn encode_publish(id: u32, channel: String, text: String) -> Vec<u8> {
        let request = ChannelRequest { channel, data: text.into_bytes() };
        Self { id, publish: Some(request), ..Self::default() }.encode_length_delimited_to_vec()
    }
}

pub(super) fn decode_replies(mut frame: Bytes) -> Result<Vec<CentrifugoReply>, DecodeError> {
    let mut replies = Vec::new();
    while !frame.is_empty() {
        replies.push(CentrifugoReply::decode_length_delimited(&mut frame)?);
    }
    Ok(replies)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_share_a_frame() {
        let mut frame = Vec::new();
        frame.extend(CentrifugoCommand::encode_connect(1));
        frame.extend(CentrifugoCommand::encode_subscribe(2, "v7".into()));
        frame.extend(CentrifugoCommand::encode_publish(3, "a7".into(), "hi".into()));
        frame.extend(CentrifugoCommand::encode_pong());
        let expected: [&[u8]; 4] = [
            b"\x04\x08\x01\x22\x00",
            b"\x08\x08\x02\x2a\x04\x0a\x02v7",
            b"\x0c\x08\x03\x3a\x08\x0a\x02a7\x12\x02hi",
            b"\x00",
        ];
        assert_eq!(frame, expected.concat());
    }

    #[test]
    fn every_reply_of_a_frame_is_decoded() {
        // An acknowledgement, a ping, a publication with an offset, and a refusal.
        let replies: [&[u8]; 4] = [
            b"\x04\x08\x03\x42\x00",
            b"\x00",
            b"\x0e\x22\x0c\x12\x02v7\x22\x06\x22\x02hi\x30\x05",
            b"\x0a\x08\x04\x12\x06\x08\x67\x12\x02no",
        ];

        let ping = CentrifugoReply::default;
        let publication = Some(ChannelPublication { data: "hi".into() });
        let push = Some(ChannelPush { channel: "v7".into(), publication });
        let error = Some(CentrifugoRejection { message: "no".into() });
        let expected = [
            CentrifugoReply { id: 3, publish: Some(IgnoredFields {}), ..ping() },
            ping(),
            CentrifugoReply { push, ..ping() },
            CentrifugoReply { id: 4, error, ..ping() },
        ];
        assert_eq!(decode_replies(replies.concat().into()).unwrap(), expected);
    }

    #[test]
    fn truncated_frame_is_rejected() {
        assert!(decode_replies(Bytes::from_static(b"\x04\x08\x03\x42")).is_err());
    }
}
