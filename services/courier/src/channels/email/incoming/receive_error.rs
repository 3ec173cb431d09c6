//! The reasons for which an email must wait, and be received again later.

use frontdesk_core::ids::SiteId;
use frontdesk_core::limits::LimitExceeded;
use frontdesk_desk_store::desk::DeskStoreError;
use frontdesk_rpc::ApiError;

/// The email is not handled yet.
#[derive(derive_more::From)]
pub(crate) enum ReceiveError {
    /// Only emails to this site must wait.
    SiteLimit(SiteId, ApiError),
    SenderLimit(SiteId, LimitExceeded),
    /// With the sites that it may be meant for.
    NoSite(&'static str, Vec<SiteId>),
    #[from(ApiError, DeskStoreError)]
    Other(ApiError),
}

impl From<ReceiveError> for ApiError {
    fn from(error: ReceiveError) -> Self {
        match error {
            ReceiveError::SiteLimit(_, error) | ReceiveError::Other(error) => error,
            ReceiveError::SenderLimit(_, exceeded) => exceeded.into(),
            ReceiveError::NoSite(reason, _) => Self::InvalidArgument(reason.into()),
        }
    }
}
