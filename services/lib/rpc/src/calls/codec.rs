//! Encodes and decodes requests and answers.

use crate::wire::decoding_error;
use bytes::Bytes;
use frontdesk_proto::ApiError;
use serde::Serialize;
use serde::de::DeserializeOwned;

pub fn encode_json<T: Serialize + ?Sized>(value: &T) -> Result<Bytes, ApiError> {
    let encoded = serde_json::to_vec(value);
    encoded
        .map(Bytes::from)
        .map_err(|e| ApiError::Internal(format!("cannot encode a message to another process: {e}")))
}

pub fn decode_json<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, ApiError> {
    serde_json::from_slice(bytes).map_err(decoding_error)
}
