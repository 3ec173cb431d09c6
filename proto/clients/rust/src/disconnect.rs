//! Describes why a connection ended, and whether the client should reconnect.

const TOKEN_REJECTED: u32 = 4200;
const TOKEN_EXPIRED: u32 = 4201;

/// The reason why a connection ended.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DisconnectReason {
    /// The server closed the connection with a close code.
    #[error("closed by the server: {reason} ({code})")]
    ClosedByServer {
        /// A code from the ranges in `chat.proto`, or a standard WebSocket close code.
        code: u32,
        /// The server's explanation.
        reason: String,
    },
    /// The connection broke, or ended without a close code. Holds a description.
    #[error("cut: {0}")]
    ConnectionLost(String),
    /// A batch could not be decoded or encoded. Holds the codec's message.
    #[error("not the protocol: {0}")]
    ProtocolError(String),
}

/// Tells a client whether and when to reconnect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReconnectAdvice {
    /// Reconnect within about 1 s.
    Soon,
    /// Wait at least 5 s, and longer after each failed attempt.
    Later,
    /// Get a new token, then reconnect within about 1 s.
    WithNewToken,
    /// Do not reconnect: the same client would fail again.
    Never,
}

impl DisconnectReason {
    pub(crate) fn is_token_expiry(&self) -> bool {
        matches!(self, Self::ClosedByServer { code: TOKEN_EXPIRED, .. })
    }

    /// Returns whether and when the protocol allows a reconnect after this disconnect.
    pub fn reconnect_advice(&self) -> ReconnectAdvice {
        match self {
            Self::ClosedByServer { code: 4100..=4199, .. } => ReconnectAdvice::Later,
            Self::ClosedByServer { code: TOKEN_REJECTED | TOKEN_EXPIRED, .. } => {
                ReconnectAdvice::WithNewToken
            }
            Self::ClosedByServer { code: 4202..=4299, .. } | Self::ProtocolError(_) => {
                ReconnectAdvice::Never
            }
            Self::ClosedByServer { .. } | Self::ConnectionLost(_) => ReconnectAdvice::Soon,
        }
    }
}
