//! The tables of the email key and of the addresses that have unsubscribed. They contain keyed
//! hashes, never an address or a text. The schema also has the tables of `security_notices`.

use crate::shared::store::CourierStore;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::channels::email::EmailAddressHash;
use frontdesk_desk_store::desk::{FeatureTables, PersonalData, Row, StoreResult};
use frontdesk_desk_store::sql;
use frontdesk_runtime::changes::ChangeTopic;

pub(crate) const TABLES: FeatureTables = FeatureTables {
    schema: Some(frontdesk_store::schema!("email/outgoing")),
    personal_data: &[PersonalData::Kept {
        tables: &["email_suppressions"],
        reason: "an address that has unsubscribed must get no email after an erasure either",
    }],
};

impl CourierStore {
    pub(crate) async fn suppress_email_address(
        &self,
        site: &SiteId,
        address: EmailAddressHash,
    ) -> StoreResult<()> {
        let insert = sql!(
            "INSERT INTO email_suppressions (site, address) VALUES ($1, $2) ON CONFLICT DO NOTHING",
            site,
            address,
        );
        self.execute(insert.changing(site, ChangeTopic::Access)).await
    }

    pub(crate) async fn is_email_address_suppressed(
        &self,
        site: &SiteId,
        address: EmailAddressHash,
    ) -> StoreResult<bool> {
        let select = sql!(
            "SELECT EXISTS (SELECT 1 FROM email_suppressions WHERE site = $1 AND address = $2)",
            site,
            address,
        );
        self.fetch_one(select, Row::read).await
    }
}
