//! Entry points for fuzzing the messages in Redis. They return whether the bytes were accepted, and
//! panic when accepted bytes break a rule. The server never calls them.

use super::bus_message::BusMessage;
use bytes::Bytes;

/// Decodes a message of a gateway's channel. Encoding it again must give the same bytes.
pub fn fuzz_bus_message(bytes: &[u8]) -> bool {
    let Ok(message) = BusMessage::decode(Bytes::copy_from_slice(bytes)) else { return false };
    let encoded = message.encode();
    assert_eq!(message.encoded_len(), encoded.len());
    // A probe may have further bytes after its number.
    assert!(bytes.starts_with(&encoded), "{message:?}");
    assert!(matches!(message, BusMessage::Probe(_)) || encoded.len() == bytes.len(), "{message:?}");
    true
}

/// One message of each kind.
pub fn sample_messages() -> Vec<Vec<u8>> {
    let batches = vec![Bytes::from_static(b"first"), Bytes::new(), Bytes::from_static(b"last")];
    vec![BusMessage::Batches(batches).encode(), BusMessage::Probe(77).encode()]
}
