//! Lists of customers: for the staff, for retention, and of unfinished erasures.

use crate::desk::Row;
use crate::desk::database::DeskDatabase;
use crate::desk::error::StoreResult;
use crate::sql;
use frontdesk_core::ids::{CustomerId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::conversations::search::{Term, terms_of_customer_query};
use frontdesk_desk_core::customers::records::CustomerRecord;
use uuid::Uuid;

impl DeskDatabase {
    /// The newest first. A search walks the customers of its rarest word, and checks three more.
    pub async fn list_customers(
        &self,
        site: &SiteId,
        query: &str,
        before: Option<CustomerId>,
        limit: u32,
    ) -> StoreResult<Vec<CustomerRecord>> {
        const HAS_TERM: &str =
            "SELECT true FROM customer_terms WHERE site = $1 AND customer = t.customer AND term";
        let before = before.map_or(Uuid::max(), CustomerId::as_uuid);
        let mut terms: Vec<(u32, i64)> = Vec::new();
        for Term(term) in terms_of_customer_query(site, query) {
            let count = sql!(
                "SELECT count(*) FROM (SELECT 1 FROM customer_terms WHERE site = $1 AND term = $2
                    ORDER BY customer LIMIT 5000) AS found",
                site,
                term,
            );
            terms.push((self.fetch_one(count.long_read(), Row::read).await?, term));
        }

        terms.sort_unstable();
        let term = |place: usize| terms[place % terms.len()].1;
        let select = if terms.is_empty() {
            sql!(
                "SELECT details FROM customers WHERE site = $1 AND id < $2 ORDER BY id DESC LIMIT $3",
                site,
                before,
                limit,
            )
        } else {
            sql!(
                "SELECT (SELECT details FROM customers WHERE site = $1 AND id = t.customer)
                FROM customer_terms t WHERE site = $1 AND customer < $2 AND term = $4
                    AND ({HAS_TERM} = $5) AND ({HAS_TERM} = $6) AND ({HAS_TERM} = $7)
                ORDER BY customer DESC LIMIT $3",
                site,
                before,
                limit,
                term(0),
                term(1),
                term(2),
                term(3),
            )
        };
        self.fetch_all(select.long_read(), Row::read_json).await
    }

    /// Up to 2,000 records that were neither changed nor found in use since `cutoff`.
    pub async fn list_idle_customers(
        &self,
        site: &SiteId,
        cutoff: Timestamp,
    ) -> StoreResult<Vec<CustomerRecord>> {
        let select = sql!(
            "SELECT details FROM customers /*sqlite INDEXED BY customers_by_activity*/
            WHERE site = $1 AND active_at <= $2 ORDER BY active_at LIMIT 2000",
            site,
            cutoff,
        );
        self.fetch_all(select.long_read(), Row::read_json).await
    }

    pub async fn mark_customer_active(
        &self,
        site: &SiteId,
        id: CustomerId,
        at: Timestamp,
    ) -> StoreResult<()> {
        let update = sql!(
            "UPDATE customers SET active_at = greatest(active_at, $3) WHERE site = $1 AND id = $2",
            site,
            id,
            at,
        );
        self.execute(update).await
    }

    pub async fn list_customers_being_erased(&self) -> StoreResult<Vec<(SiteId, CustomerRecord)>> {
        let select = sql!("SELECT site, details FROM customers WHERE is_being_erased LIMIT 100");
        self.fetch_all(select, |row| Ok((row.read()?, row.read_json()?))).await
    }
}
