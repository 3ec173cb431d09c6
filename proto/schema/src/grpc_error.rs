//! How a gRPC status carries an `Error`: its details are a `google.rpc.Status` (AIP-193).

use crate::v1;
use prost::Message;
use tonic::{Code, Status};

const ERROR_TYPE_URL: &str = "type.googleapis.com/frontdesk.v1.Error";
/// A status travels in headers as Base64, and many gRPC libraries accept only 8 KiB of them.
const MAX_ERROR_BYTES: usize = 4 * 1024;

/// `google.rpc.Status`.
#[derive(Message)]
struct RpcStatus {
    #[prost(int32, tag = "1")]
    code: i32,
    #[prost(string, tag = "2")]
    message: String,
    #[prost(message, repeated, tag = "3")]
    details: Vec<AnyMessage>,
}

/// `google.protobuf.Any`.
#[derive(Message)]
struct AnyMessage {
    #[prost(string, tag = "1")]
    type_url: String,
    #[prost(bytes = "vec", tag = "2")]
    value: Vec<u8>,
}

/// A status with this error in its details. It leaves out the problems that do not fit.
pub fn status_with_error(code: Code, mut error: v1::Error) -> Status {
    while error.encoded_len() > MAX_ERROR_BYTES && error.problems.pop().is_some() {}
    let details =
        vec![AnyMessage { type_url: ERROR_TYPE_URL.into(), value: error.encode_to_vec() }];
    let status = RpcStatus { code: code.into(), message: error.message.clone(), details };
    Status::with_details(code, error.message, status.encode_to_vec().into())
}

/// The server's error. `None` if the status has another source, such as a broken connection.
pub fn error_of_status(status: &Status) -> Option<v1::Error> {
    let details = RpcStatus::decode(status.details()).ok()?.details;
    let error = details.iter().find(|any| any.type_url == ERROR_TYPE_URL)?;
    v1::Error::decode(error.value.as_slice()).ok()
}
