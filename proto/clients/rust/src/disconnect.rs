//! How connections end, and whether to come back.

const TOKEN_REFUSED: u32 = 4200;
const TOKEN_EXPIRED: u32 = 4201;

/// How a connection ended.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DisconnectReason {
    /// The server said so, with a code of the bands of `chat.proto` (or of
    /// WebSocket itself).
    #[error("closed by the server: {reason} ({code})")]
    ClosedByServer {
        /// The close code.
        code: u32,
        /// The server's words.
        reason: String,
    },
    /// It broke, or ended without a word.
    #[error("cut: {0}")]
    ConnectionLost(String),
    /// What came was not the protocol.
    #[error("not the protocol: {0}")]
    ProtocolError(String),
}

/// Whether and when to come back.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReconnectAdvice {
    /// Within about a second.
    Soon,
    /// After at least five seconds, and growing.
    Later,
    /// Within about a second, but with a new token.
    WithNewToken,
    /// Not with the same program.
    Never,
}

impl DisconnectReason {
    pub(crate) fn is_token_expiry(&self) -> bool {
        matches!(self, Self::ClosedByServer { code: TOKEN_EXPIRED, .. })
    }

    /// What the protocol says about coming back.
    pub fn reconnect_advice(&self) -> ReconnectAdvice {
        match self {
            Self::ClosedByServer { code: 4100..=4199, .. } => ReconnectAdvice::Later,
            Self::ClosedByServer { code: TOKEN_REFUSED | TOKEN_EXPIRED, .. } => {
                ReconnectAdvice::WithNewToken
            }
            Self::ClosedByServer { code: 4202..=4299, .. } | Self::ProtocolError(_) => {
                ReconnectAdvice::Never
            }
            Self::ClosedByServer { .. } | Self::ConnectionLost(_) => ReconnectAdvice::Soon,
        }
    }
}
