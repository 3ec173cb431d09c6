//! Encodes and decodes the messages in Redis. A received message may come from another version, so
//! it is always validated.
//!
//! The first byte is the kind. [`BATCHES_KIND`] is followed by batches, each after its length as
//! four big-endian bytes. [`PROBE_KIND`] is followed by a number of eight bytes.

use super::message_mac::MAC_BYTES;
use bytes::{Buf, BufMut as _, Bytes};

const BATCHES_KIND: u8 = 1;
const PROBE_KIND: u8 = 2;

/// One message on a gateway's channel.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum BusMessage {
    /// Batches in the order of publishing. An empty list only tests whether the gateway listens.
    Batches(Vec<Bytes>),
    /// Sent by a subscription to itself, to check that it still receives messages.
    Probe(u64),
}

/// The message is damaged, or its kind is unknown to this version.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the message is damaged, or of an unknown kind")]
pub(super) struct MalformedBusMessage;

impl BusMessage {
    /// The size of the encoded message in bytes.
    pub(super) fn encoded_len(&self) -> usize {
        match self {
            Self::Batches(batches) => {
                1 + batches.iter().map(|batch| 4 + batch.len()).sum::<usize>()
            }
            Self::Probe(_) => 9,
        }
    }

    /// Decodes a message. The batches share its memory.
    pub(super) fn decode(mut payload: Bytes) -> Result<Self, MalformedBusMessage> {
        match payload.try_get_u8().map_err(|_| MalformedBusMessage)? {
            BATCHES_KIND => {
                let mut batches = Vec::new();
                while payload.has_remaining() {
                    let len = payload.try_get_u32().map_err(|_| MalformedBusMessage)? as usize;
                    if len > payload.len() {
                        return Err(MalformedBusMessage);
                    }
                    batches.push(payload.split_to(len));
                }
                Ok(Self::Batches(batches))
            }
            PROBE_KIND => payload.try_get_u64().map(Self::Probe).map_err(|_| MalformedBusMessage),
            _ => Err(MalformedBusMessage),
        }
    }

    /// The buffer has room for a MAC after the message.
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(self.encoded_len() + MAC_BYTES);
        match self {
            Self::Batches(batches) => {
                out.put_u8(BATCHES_KIND);
                for batch in batches {
                    let len = u32::try_from(batch.len());
                    out.put_u32(len.expect("a batch is never larger than MAX_WAITING_BYTES"));
                    out.put_slice(batch);
                }
            }
            Self::Probe(number) => {
                out.put_u8(PROBE_KIND);
                out.put_u64(*number);
            }
        }
        out
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn encode_message(message: &BusMessage) -> Bytes {
        Bytes::from(message.encode())
    }

    fn arbitrary_batches() -> impl Strategy<Value = Vec<Bytes>> {
        let batch = prop::collection::vec(any::<u8>(), 0..40).prop_map(Bytes::from);
        prop::collection::vec(batch, 0..5)
    }

    proptest! {
        #[test]
        fn messages_survive_encoding_round_trip(batches in arbitrary_batches(), number: u64) {
            for message in [BusMessage::Batches(batches), BusMessage::Probe(number)] {
                let bytes = encode_message(&message);
                prop_assert_eq!(bytes.len(), message.encoded_len());
                prop_assert_eq!(BusMessage::decode(bytes), Ok(message));
            }
        }

        #[test]
        fn arbitrary_bytes_decode_or_fail_cleanly(bytes in prop::collection::vec(any::<u8>(), 0..60)) {
            if let Ok(message @ BusMessage::Batches(_)) = BusMessage::decode(bytes.clone().into()) {
                prop_assert_eq!(encode_message(&message), bytes);
            }
        }
    }

    #[test]
    fn truncated_and_unknown_messages_are_rejected() {
        for bytes in [
            &[][..],
            &[9],
            &[BATCHES_KIND, 0, 0, 0],
            &[BATCHES_KIND, 0, 0, 0, 2, 7],
            &[PROBE_KIND, 1],
        ] {
            assert_eq!(BusMessage::decode(Bytes::copy_from_slice(bytes)), Err(MalformedBusMessage));
        }
    }
}
