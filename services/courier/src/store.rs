//! The courier's view of the database. Each subject adds its statements in its own `store.rs`.

use derive_more::{Deref, From};
use frontdesk_desk_store::desk::{DeskDatabase, DeskStoreError};
use frontdesk_rpc::ApiError;

#[derive(Clone, Deref, From)]
pub(crate) struct CourierStore(DeskDatabase);

#[cfg(test)]
pub(crate) type TestStore = frontdesk_desk_store::conformance::desk::TestDatabase<CourierStore>;

pub(crate) fn store_error_to_api_error(error: DeskStoreError) -> ApiError {
    match error {
        DeskStoreError::Missing(object) => ApiError::NotFound(object.into()),
        DeskStoreError::Taken(_) => ApiError::InvalidState(error.to_string()),
        DeskStoreError::Damaged(_) => ApiError::Internal(error.to_string()),
        DeskStoreError::VersionConflict { .. } | DeskStoreError::Unavailable(_) => {
            ApiError::unavailable(error.to_string())
        }
    }
}
