//! The reasons why a sign-in with a provider fails. Pages receive only the reason's name. The
//! details are for the logs and never contain personal data.

use frontdesk_rpc::ApiError;
use std::borrow::Cow;

/// The reason for the page, which shows its own text for each. Its name is in the page's address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum SignInProblem {
    /// The provider or a role of Frontdesk does not answer.
    Unavailable,
    /// Too many sign-ins at the same time.
    Busy,
    /// This browser has not started the sign-in, has already completed it, or took too long.
    Expired,
    /// The provider rejected the person, or the person cancelled.
    Denied,
    /// The provider's response cannot be trusted.
    #[strum(serialize = "rejected")]
    UntrustedAnswer,
    /// The provider has not verified the email address.
    #[strum(serialize = "unverified")]
    UnverifiedEmail,
    /// No rule admits this person.
    NotAllowed,
    /// The account does not exist, and the settings do not allow creating it.
    NoAccount,
    /// The account exists, and linking it needs its invitation or its sign-in.
    NotLinked,
    /// The account is disabled.
    #[strum(serialize = "disabled")]
    AccountDisabled,
}

impl SignInProblem {
    /// Whether the provider answered but the person was not admitted. Repeated cases may be an
    /// attack, so they are throttled.
    pub(crate) fn counts_as_failed_attempt(self) -> bool {
        match self {
            Self::UntrustedAnswer
            | Self::UnverifiedEmail
            | Self::NotAllowed
            | Self::NoAccount
            | Self::NotLinked
            | Self::AccountDisabled => true,
            // Another page may have caused the request, or nobody is at fault.
            Self::Expired | Self::Denied | Self::Unavailable | Self::Busy => false,
        }
    }
}

/// The reason for the page, with details for the logs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SignInRejection {
    pub(crate) problem: SignInProblem,
    pub(crate) details: Cow<'static, str>,
}

impl SignInRejection {
    pub(super) fn new(problem: SignInProblem, details: impl Into<Cow<'static, str>>) -> Self {
        Self { problem, details: details.into() }
    }

    /// The provider's response cannot be trusted.
    pub(super) fn untrusted_answer(details: impl Into<Cow<'static, str>>) -> Self {
        Self::new(SignInProblem::UntrustedAnswer, details)
    }
}

/// Converts an error of `desk` that occurs after the provider has verified the person.
impl From<ApiError> for SignInRejection {
    fn from(error: ApiError) -> Self {
        let problem = match error {
            ApiError::NotFound(_) => SignInProblem::NoAccount,
            ApiError::InvalidState(_) => SignInProblem::NotLinked,
            ApiError::Unauthenticated(_) => SignInProblem::AccountDisabled,
            ApiError::InvalidArgument(_) | ApiError::InvalidValue(_) | ApiError::Forbidden(_) => {
                SignInProblem::NotAllowed
            }
            ApiError::RateLimited { .. } => SignInProblem::Busy,
            _ => SignInProblem::Unavailable,
        };
        Self::new(problem, error.to_string())
    }
}
