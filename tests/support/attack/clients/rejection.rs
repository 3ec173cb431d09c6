//! Why a client did not get what it asked for.

use frontdesk_client::DisconnectReason;
use frontdesk_proto::v1::Error;
use http::StatusCode;
use std::fmt;
use std::time::Duration;

#[derive(Debug, derive_more::From)]
pub(crate) enum Rejection {
    Http(StatusCode, String),
    Grpc(tonic::Code),
    Request(Box<Error>),
    #[from]
    Disconnected(DisconnectReason),
    Other(String),
}

impl Rejection {
    pub(crate) fn other(reason: impl ToString) -> Self {
        Self::Other(reason.to_string())
    }

    pub(crate) fn is_disconnect(&self) -> bool {
        matches!(self, Self::Disconnected(_))
    }

    /// The pause that an HTTP 429 asks for.
    pub(crate) fn rate_limit_pause(&self) -> Option<Duration> {
        let Self::Http(StatusCode::TOO_MANY_REQUESTS, body) = self else { return None };
        let pause = serde_json::from_str::<Error>(body).ok()?.retry_after?;
        Some(Duration::new(pause.seconds.try_into().ok()?, pause.nanos.try_into().ok()?))
    }

    /// Short, and the same for all refusals of a kind.
    pub(crate) fn label(&self) -> String {
        match self {
            Self::Http(status, _) => format!("HTTP {}", status.as_u16()),
            Self::Grpc(code) => format!("gRPC {code:?}"),
            Self::Request(error) => format!("{:?}", error.code()),
            Self::Disconnected(DisconnectReason::ClosedByServer { code, .. }) => {
                format!("close {code}")
            }
            Self::Disconnected(_) => "connection lost".to_owned(),
            Self::Other(reason) => reason.clone(),
        }
    }
}

impl fmt::Display for Rejection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Http(_, body) => write!(f, "{}: {body}", self.label()),
            Self::Request(error) => write!(f, "{}: {}", self.label(), error.message),
            Self::Disconnected(reason) => reason.fmt(f),
            Self::Grpc(_) | Self::Other(_) => f.write_str(&self.label()),
        }
    }
}

impl From<std::io::Error> for Rejection {
    fn from(error: std::io::Error) -> Self {
        DisconnectReason::ConnectionLost(error.to_string()).into()
    }
}

impl From<h2::Error> for Rejection {
    fn from(error: h2::Error) -> Self {
        DisconnectReason::ConnectionLost(error.to_string()).into()
    }
}
