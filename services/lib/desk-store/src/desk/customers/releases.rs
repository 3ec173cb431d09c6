//! Finds the current owners of addresses. A release is stored in one transaction with the record
//! that has made it, and must outlast that record.

use crate::desk::database::DeskDatabase;
use crate::desk::error::StoreResult;
use crate::desk::{Statement, as_list};
use crate::sql;
use frontdesk_core::addresses::CustomerAddress;
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_core::time::Timestamp;
use frontdesk_core::visitor_ids::address_key;
use frontdesk_desk_core::customers::records::{AddressReleases, CustomerRecord};
use uuid::Uuid;

impl DeskDatabase {
    /// The id of an address that nobody has released stays the same, as does any other id.
    pub async fn find_current_owner(
        &self,
        site: &SiteId,
        first_owner: VisitorId,
    ) -> StoreResult<VisitorId> {
        let releases = self.select_releases(site, &[address_key(first_owner)]).await?;
        Ok(releases.current_owner(first_owner))
    }

    pub async fn find_address_releases(
        &self,
        site: &SiteId,
        addresses: &[CustomerAddress],
    ) -> StoreResult<AddressReleases> {
        let mut keys =
            Vec::from_iter(addresses.iter().map(|one| address_key(one.claim().owner_id(site))));
        // SQLite would return the rows of a repeated key twice.
        keys.sort_unstable();
        keys.dedup();
        self.select_releases(site, &keys).await
    }

    async fn select_releases(&self, site: &SiteId, keys: &[Uuid]) -> StoreResult<AddressReleases> {
        if keys.is_empty() {
            return Ok(AddressReleases::default());
        }

        let select = sql!(
            "SELECT visitor, released_at FROM released_addresses WHERE site = $1
                AND address = ANY(/*sqlite $2*/ /*postgres (SELECT $2::uuid[])::uuid[]*/)",
            site,
            as_list(keys),
        );
        Ok(AddressReleases(self.fetch_all(select, |row| Ok((row.read()?, row.read()?))).await?))
    }
}

/// A release that is already stored keeps its time.
pub(super) fn insert_releases(
    site: &SiteId,
    record: &CustomerRecord,
    now: Timestamp,
) -> Vec<Statement> {
    let insert = |owner: VisitorId| {
        sql!(
            "INSERT INTO released_addresses (site, address, visitor, released_at)
            VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING",
            site,
            address_key(owner),
            owner,
            now,
        )
    };
    record.former_owners().map(insert).collect()
}
