//! Defines the transports and their wire formats, and packs frames into batches within the server's
//! limits.

use super::disconnect::DisconnectReason;
use bytes::Bytes;
use frontdesk_schema::v1::{ClientBatch, ClientFrame, ServerBatch};
use prost::Message as _;
use serde::{Deserialize, Serialize};

/// The protobuf field number of `ClientBatch.frames`.
const FRAMES_FIELD_TAG: u32 = 1;
const JSON_BATCH_START: &[u8] = b"{\"frames\":[";
const JSON_BATCH_END: &[u8] = b"]}";

/// The network protocol and encoding of a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Transport {
    /// WebSocket, subprotocol `frontdesk.v1.proto`.
    #[serde(rename = "ws-proto")]
    WebSocketProtobuf,
    /// WebSocket, subprotocol `frontdesk.v1.json`.
    #[serde(rename = "ws-json")]
    WebSocketJson,
    /// gRPC `ChatService.Chat`.
    #[serde(rename = "grpc")]
    Grpc,
}

/// A frame that the transport's format cannot carry, such as an unknown enum
/// value in JSON.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("cannot be written as JSON: {0}")]
pub struct FrameEncodeError(String);

impl Transport {
    /// All transports.
    pub const ALL: [Self; 3] = [Self::WebSocketProtobuf, Self::WebSocketJson, Self::Grpc];

    fn is_json(self) -> bool {
        self == Self::WebSocketJson
    }

    /// Encodes one batch without checking the size limits.
    pub(super) fn encode_batch(self, batch: &ClientBatch) -> Result<Bytes, FrameEncodeError> {
        if !self.is_json() {
            return Ok(batch.encode_to_vec().into());
        }
        encode_json(batch).map(Bytes::from)
    }

    pub(super) fn decode_batch(self, bytes: &[u8]) -> Result<ServerBatch, DisconnectReason> {
        if self.is_json() {
            serde_json::from_slice(bytes)
                .map_err(|e| DisconnectReason::ProtocolError(e.to_string()))
        } else {
            ServerBatch::decode(bytes).map_err(|e| DisconnectReason::ProtocolError(e.to_string()))
        }
    }
}

fn encode_json(value: &impl Serialize) -> Result<Vec<u8>, FrameEncodeError> {
    serde_json::to_vec(value).map_err(|e| FrameEncodeError(e.to_string()))
}

/// The maximum size of a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct BatchLimits {
    pub(super) max_bytes: usize,
    pub(super) max_frames: usize,
}

impl Default for BatchLimits {
    /// The limits that apply until a Welcome announces the server's own.
    fn default() -> Self {
        Self { max_bytes: 64 * 1024, max_frames: 64 }
    }
}

/// Packs frames into one batch.
pub(super) struct BatchPacker {
    is_json: bool,
    limits: BatchLimits,
    encoded_batch: Vec<u8>,
    frame_count: usize,
}

impl BatchPacker {
    pub(super) fn new(transport: Transport, limits: BatchLimits) -> Self {
        Self { is_json: transport.is_json(), limits, encoded_batch: Vec::new(), frame_count: 0 }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.frame_count == 0
    }

    /// Adds a frame, or returns `false` if the batch is full. An oversized frame gets its own
    /// batch, and the server decides whether to accept it.
    pub(super) fn try_add_frame(&mut self, frame: &ClientFrame) -> Result<bool, FrameEncodeError> {
        let json_frame = if self.is_json { encode_json(frame)? } else { Vec::new() };
        let length = match self.is_json {
            true => json_frame.len() + 1,
            false => prost::encoding::message::encoded_len(FRAMES_FIELD_TAG, frame),
        };
        let is_full = self.frame_count == self.limits.max_frames
            || self.encoded_batch.len() + length + JSON_BATCH_END.len() > self.limits.max_bytes;
        if is_full && !self.is_empty() {
            return Ok(false);
        }

        if self.is_json {
            self.encoded_batch.extend_from_slice(if self.frame_count == 0 {
                JSON_BATCH_START
            } else {
                b","
            });
            self.encoded_batch.extend_from_slice(&json_frame);
        } else {
            prost::encoding::message::encode(FRAMES_FIELD_TAG, frame, &mut self.encoded_batch);
        }
        self.frame_count += 1;
        Ok(true)
    }

    pub(super) fn finish_batch(mut self) -> Bytes {
        if self.is_json {
            let batch_start = if self.frame_count == 0 { JSON_BATCH_START } else { b"" };
            self.encoded_batch.extend_from_slice(batch_start);
            self.encoded_batch.extend_from_slice(JSON_BATCH_END);
        }
        self.encoded_batch.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_schema::v1::SendMessage;
    use frontdesk_schema::v1::client_frame::Request;

    fn message_frame(id: u32, length: usize) -> ClientFrame {
        let text = "\"".repeat(length);
        let send = SendMessage { text, ..SendMessage::default() };
        ClientFrame { id, request: Some(Request::Send(send)) }
    }

    fn decode_client_batch(transport: Transport, bytes: &[u8]) -> ClientBatch {
        match transport {
            Transport::WebSocketJson => serde_json::from_slice(bytes).unwrap(),
            _ => ClientBatch::decode(bytes).unwrap(),
        }
    }

    #[test]
    fn packed_frames_decode_as_one_batch() {
        for transport in Transport::ALL {
            let frames: Vec<_> = (1..=5).map(|id| message_frame(id, 10)).collect();
            let mut packer = BatchPacker::new(transport, BatchLimits::default());
            for frame in &frames {
                assert!(packer.try_add_frame(frame).unwrap());
            }
            let packed = packer.finish_batch();
            let batch = ClientBatch { frames };
            assert_eq!(decode_client_batch(transport, &packed), batch, "{transport:?}");
            assert_eq!(
                decode_client_batch(transport, &transport.encode_batch(&batch).unwrap()),
                batch
            );
            let empty = BatchPacker::new(transport, BatchLimits::default()).finish_batch();
            assert_eq!(decode_client_batch(transport, &empty), ClientBatch::default());
        }
    }

    #[test]
    fn a_batch_stays_within_its_limits() {
        for transport in Transport::ALL {
            let limits = BatchLimits { max_bytes: 1_000, max_frames: 64 };
            let mut packer = BatchPacker::new(transport, limits);
            let mut count = 0;
            while packer.try_add_frame(&message_frame(1, 30)).unwrap() {
                count += 1;
            }
            assert!((5..=25).contains(&count), "{transport:?}: {count}");
            assert!(packer.finish_batch().len() <= 1_000);

            let limits = BatchLimits { max_bytes: 1_000_000, max_frames: 3 };
            let mut packer = BatchPacker::new(transport, limits);
            assert!((0..3).all(|_| packer.try_add_frame(&message_frame(1, 1)).unwrap()));
            assert!(!packer.try_add_frame(&message_frame(1, 1)).unwrap());
        }
    }

    #[test]
    fn oversized_frame_gets_its_own_batch() {
        let limits = BatchLimits { max_bytes: 100, max_frames: 64 };
        let mut packer = BatchPacker::new(Transport::Grpc, limits);
        assert!(packer.try_add_frame(&message_frame(1, 5_000)).unwrap());
        assert!(!packer.try_add_frame(&message_frame(2, 1)).unwrap());
    }
}
