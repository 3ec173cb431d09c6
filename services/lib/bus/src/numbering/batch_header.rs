//! Encodes and decodes the header that goes before each batch between processes.
//!
//! It has the id of the series and the number, as eight big-endian bytes each, and then the sender's
//! name after its length in one byte. A repeat of the latest number is a header alone.

use bytes::{Buf as _, BufMut as _, Bytes};
use frontdesk_core::ids::NodeId;

/// The bytes before the sender's name.
const FIXED_HEADER_BYTES: usize = 17;

/// Names one count of batches from a sender to a gateway.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct SeriesId(pub(super) u64);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct BatchPosition {
    pub(super) series: SeriesId,
    /// The first batch has the number 1.
    pub(super) number: u64,
}

pub(super) struct NumberedBatch {
    pub(super) position: BatchPosition,
    sender: Bytes,
    /// `None` in a repeat.
    pub(super) batch: Option<Bytes>,
}

impl NumberedBatch {
    /// `batch` is empty for a repeat.
    pub(super) fn encode(position: BatchPosition, sender: &NodeId, batch: &[u8]) -> Bytes {
        let sender = sender.as_str().as_bytes();
        let mut payload = Vec::with_capacity(FIXED_HEADER_BYTES + sender.len() + batch.len());
        payload.put_u64(position.series.0);
        payload.put_u64(position.number);
        payload.put_u8(u8::try_from(sender.len()).expect("a node's id has at most 64 bytes"));
        payload.put_slice(sender);
        payload.put_slice(batch);
        payload.into()
    }

    /// Returns `None` if the header is cut off. The batch shares the memory of `payload`.
    pub(super) fn decode(mut payload: Bytes) -> Option<Self> {
        let series = SeriesId(payload.try_get_u64().ok()?);
        let number = payload.try_get_u64().ok()?;
        let sender_bytes = usize::from(payload.try_get_u8().ok()?);
        if sender_bytes > payload.len() {
            return None;
        }

        let sender = payload.split_to(sender_bytes);
        let batch = (!payload.is_empty()).then_some(payload);
        Some(Self { position: BatchPosition { series, number }, sender, batch })
    }

    /// Only a gap needs the name, so `decode` leaves it unparsed.
    pub(super) fn parse_sender(&self) -> Option<NodeId> {
        std::str::from_utf8(&self.sender).ok()?.parse().ok()
    }
}
