//! The client of Frontdesk's public protocol over its three transports. It is lean: one
//! process holds thousands of connections, with one task for each.
//!
//! [`GatewayConnection`] sends and receives batches. [`ClientSession`] uses it: it reconnects,
//! resumes and repeats. [`VisitorClient`] and [`AgentClient`] have a method for each user action.
//! [`TokenClient`] signs in, and [`connect_admin_client`] calls the admin service. The client never
//! hides what the server did wrong: every breach of the order of events is handed out.

#![warn(missing_docs)]

mod admin_client;
mod attachment_upload;
mod chat_clients;
mod codec;
mod connection;
mod disconnect;
mod event_order;
mod gateway_address;
mod grpc;
mod reconnect_backoff;
mod session;
mod source_address;
mod tls;
mod token_client;
mod typed_request;
mod websocket;

pub use admin_client::{AdminClient, BearerTokenInterceptor, connect_admin_client};
pub use attachment_upload::{UploadError, upload_attachment};
pub use chat_clients::{AgentClient, VisitorClient};
pub use codec::{FrameEncodeError, Transport};
pub use connection::{BatchReceiver, BatchSender, ConnectError, GatewayConnection};
pub use disconnect::{DisconnectReason, ReconnectAdvice};
pub use event_order::EventOrderViolation;
pub use gateway_address::{GatewayAddress, GatewayAddressError, GrpcConnector};
pub use session::{
    ClientSession, ClientSessionError, ClientSessionSettings, RequestError, SessionUpdate,
    TooManyRequestsError,
};
pub use tls::TlsServerName;
pub use token_client::{TokenClient, TokenError, build_request_with_timeout};
pub use typed_request::TypedRequest;

use frontdesk_schema::protobuf_time;
use std::time::Duration;

/// A length of time from the wire; absent or negative ones are none.
fn duration_from_proto(duration: Option<&protobuf_time::ProtoDuration>) -> Duration {
    duration.map_or(Duration::ZERO, |d| {
        let nanos = u32::try_from(d.nanos).unwrap_or(0).min(999_999_999);
        Duration::new(u64::try_from(d.seconds).unwrap_or(0), nanos)
    })
}
