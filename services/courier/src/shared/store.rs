//! The courier's view of the database. Each job adds its statements in its own `store.rs`.

use derive_more::{Deref, From};
use frontdesk_desk_store::desk::{DeskDatabase, Row, StoreResult};
use frontdesk_desk_store::sql;

#[derive(Clone, Deref, From)]
pub(crate) struct CourierStore(DeskDatabase);

#[cfg(test)]
pub(crate) type CourierTestStore =
    frontdesk_desk_store::conformance::desk::TestDatabase<CourierStore>;

impl CourierStore {
    /// The secret of this database for hashes of addresses. Email and messengers share it. Stores
    /// `new_key` if there is none.
    pub(crate) async fn load_or_create_email_key(&self, new_key: [u8; 32]) -> StoreResult<Vec<u8>> {
        // The update changes nothing. It makes the statement return a key that exists already.
        let insert = sql!(
            "INSERT INTO email_key (id, secret) VALUES (1, $1)
            ON CONFLICT (id) DO UPDATE SET secret = email_key.secret RETURNING secret",
            new_key,
        );
        self.fetch_one(insert, Row::read).await
    }
}
