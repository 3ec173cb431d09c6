//! The sites with which each buyer of the platform has to do.
//!
//! A seller can work out any buyer's customer id, and can start a conversation for it. That must not be
//! enough to reach her inbox or her phone. So only she herself adds a row here, by starting a
//! conversation, or the operator does.

use super::database::DeskDatabase;
use super::error::StoreResult;
use super::{
    CustomerExport, DataErasure, ErasureTarget, FeatureTables, PersonalData, Row, as_list,
};
use crate::sql;
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_core::visitor_ids::buyer_of_visitor;

pub(super) const TABLES: FeatureTables = FeatureTables {
    schema: Some(frontdesk_store::schema!("buyers")),
    personal_data: &[PersonalData::Erased {
        tables: &["buyer_sites"],
        export: CustomerExport::Omitted {
            reason: "a row says only that the site knows the customer, which any export shows",
        },
        erase: |database, erasure| Box::pin(erase_buyer_sites(database, erasure)),
    }],
};

impl DeskDatabase {
    pub async fn add_buyer_to_site(&self, buyer: VisitorId, site: &SiteId) -> StoreResult<()> {
        let insert = sql!(
            "INSERT INTO buyer_sites (buyer, site) VALUES ($1, $2) ON CONFLICT DO NOTHING",
            buyer,
            site
        );
        self.execute(insert).await
    }

    pub async fn remove_buyers_from_site(
        &self,
        buyers: impl IntoIterator<Item = VisitorId>,
        site: &SiteId,
    ) -> StoreResult<()> {
        let delete = sql!(
            "DELETE FROM buyer_sites WHERE site = $1 AND buyer = ANY($2)",
            site,
            as_list(buyers)
        );
        self.execute(delete).await
    }

    pub async fn list_sites_of_buyer(&self, buyer: VisitorId) -> StoreResult<Vec<SiteId>> {
        let select = sql!("SELECT site FROM buyer_sites WHERE buyer = $1 ORDER BY site", buyer);
        self.fetch_all(select, Row::read).await
    }
}

async fn erase_buyer_sites(database: DeskDatabase, erasure: DataErasure<'_>) -> StoreResult<()> {
    let site = erasure.site;
    let visitors = match erasure.target {
        ErasureTarget::Visitor(visitor) => vec![visitor],
        ErasureTarget::Record(record) => record.visitors.iter().copied().collect(),
        ErasureTarget::Expired { .. }
        | ErasureTarget::Message { .. }
        | ErasureTarget::Conversations { .. } => return Ok(()),
    };

    let buyers = Vec::from_iter(visitors.into_iter().filter_map(|one| buyer_of_visitor(site, one)));
    if buyers.is_empty() {
        return Ok(());
    }
    database.remove_buyers_from_site(buyers, site).await
}
