//! The records of companies, and the queries that join them with customers and conversations.
//!
//! A customer's record yields keys: a chosen company, and the verified domains. Lists and reports
//! join these with the keys of companies at each read, so a new domain or member rewrites no
//! conversation. Routes, rules and SLA targets run inside the conversation and cannot query. A
//! start or a received message therefore brings the company along, and the staff-only event
//! `CompanyChanged` keeps it.

use super::database::DeskDatabase;
use super::error::{DeskStoreError, StoreResult};
use super::{FeatureTables, Row, Statement, as_json, as_list};
use crate::sql;
use frontdesk_conversation::CompanyFacts;
use frontdesk_conversation::content::text::fold_spellings;
use frontdesk_core::ids::{CompanyId, ConversationId, CustomerId, SiteId, VisitorId};
use frontdesk_desk_core::customers::companies::{CompanyKey, CompanyRecord};
use frontdesk_desk_core::customers::records::{CustomerFacts, CustomerRecord};
use frontdesk_desk_core::reports::statistics::{Dimension, StatisticsTable};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use std::collections::BTreeMap;
use std::sync::Arc;
use uuid::Uuid;

pub(super) const TABLES: FeatureTables = FeatureTables {
    schema: Some(frontdesk_store::schema!("companies")),
    personal_data: &[crate::searched_texts!(
        "company",
        "SELECT name, details, NULL::uuid, '[]' FROM companies WHERE site = $1"
    )],
};

const COMPANY: &str = "company";
/// An id or NULL. `CROSS JOIN` fixes the order of the tables for SQLite.
pub const COMPANY_OF_INBOX_ROW: &str = "(SELECT k.company FROM member_keys m CROSS JOIN company_keys k
    WHERE m.visitor = inbox.visitor AND m.site = inbox.site AND k.digest = m.digest AND k.site = m.site
    ORDER BY m.place LIMIT 1)";
/// One row `m` for each visitor of the company `$2`.
const MEMBERS: &str = "company_keys k CROSS JOIN member_keys m
    WHERE k.site = $1 AND k.company = $2 AND m.digest = k.digest AND m.site = $1
        AND (m.place = 0 OR NOT EXISTS (SELECT 1 FROM member_keys earlier CROSS JOIN company_keys taken
            WHERE earlier.visitor = m.visitor AND earlier.site = $1 AND earlier.place < m.place
                AND taken.digest = earlier.digest AND taken.site = $1))";

impl DeskDatabase {
    /// The company of the first key that has one.
    pub async fn find_company_by_keys(
        &self,
        site: &SiteId,
        keys: &[CompanyKey<'_>],
    ) -> StoreResult<Option<CompanyRecord>> {
        for key in keys {
            let select = sql!(
                "SELECT details FROM companies WHERE site = $1
                    AND id = (SELECT company FROM company_keys WHERE digest = $2 AND site = $1)",
                site,
                key.to_digest(),
            );
            if let Some(found) = self.fetch_optional(select, Row::read_json).await? {
                return Ok(Some(found));
            }
        }
        Ok(None)
    }

    pub async fn find_company(
        &self,
        site: &SiteId,
        id: CompanyId,
    ) -> StoreResult<Option<CompanyRecord>> {
        self.find_company_by_keys(site, &[CompanyKey::Id(id)]).await
    }

    /// Takes an external id, or else a name.
    pub async fn find_company_by_reference(
        &self,
        site: &SiteId,
        reference: &str,
    ) -> StoreResult<Option<CompanyRecord>> {
        let keys = [CompanyKey::ExternalId(reference.trim()), CompanyKey::Name(reference.trim())];
        self.find_company_by_keys(site, &keys).await
    }

    /// Also for a customer who writes for the first time, and has no record yet.
    pub async fn find_company_facts(
        &self,
        site: &SiteConfig,
        customer: &CustomerFacts,
    ) -> StoreResult<Option<Arc<CompanyFacts>>> {
        let Some(record) = self.preview_customer(&site.id, customer).await? else {
            return Ok(None);
        };
        let company = self.find_company_by_keys(&site.id, &record.company_keys()).await?;
        Ok(company.map(|company| site.facts_of_company(&company)))
    }

    /// By name. `query` is a part of the name, of a domain or of the external id.
    pub async fn list_companies(
        &self,
        site: &SiteId,
        query: &str,
        after_name: &str,
        limit: u32,
    ) -> StoreResult<Vec<CompanyRecord>> {
        // PostgreSQL rejects NUL.
        let select = sql!(
            "SELECT details FROM companies WHERE site = $1 AND sorted_name > $2
                AND /*sqlite instr*/ /*postgres strpos*/ (searched_text, $3) > 0
            ORDER BY sorted_name LIMIT $4",
            site,
            after_name.to_lowercase().replace('\0', " "),
            fold_spellings(query).replace('\0', " "),
            limit,
        );
        self.fetch_all(select.long_read(), Row::read_json).await
    }

    /// The newest first.
    pub async fn list_company_members(
        &self,
        site: &SiteId,
        company: CompanyId,
        before: Option<CustomerId>,
        limit: u32,
    ) -> StoreResult<Vec<CustomerRecord>> {
        let select = sql!(
            "SELECT (SELECT details FROM customers WHERE site = $1 AND id = page.customer)
            FROM (SELECT DISTINCT m.customer FROM {MEMBERS} AND m.customer < $3
                ORDER BY m.customer DESC LIMIT $4) AS page ORDER BY page.customer DESC",
            site,
            company,
            before.map_or(Uuid::max(), CustomerId::as_uuid),
            limit,
        );
        self.fetch_all(select.long_read(), Row::read_json).await
    }

    pub async fn list_company_visitors(
        &self,
        site: &SiteId,
        company: CompanyId,
    ) -> StoreResult<Vec<VisitorId>> {
        let select = sql!("SELECT m.visitor FROM {MEMBERS}", site, company);
        self.fetch_all(select.long_read(), Row::read).await
    }

    /// The names of the conversations' companies. Empty unless one of the tables needs them.
    pub async fn find_companies_for_report(
        &self,
        site: &SiteId,
        tables: &[StatisticsTable],
        conversations: &[ConversationId],
    ) -> StoreResult<BTreeMap<ConversationId, String>> {
        if !tables.iter().any(|table| table.dimensions().contains(&Dimension::Company)) {
            return Ok(BTreeMap::new());
        }

        let select = sql!(
            "SELECT conversation,
                (SELECT name FROM companies WHERE site = $1 AND id = {COMPANY_OF_INBOX_ROW})
            FROM inbox WHERE conversation = ANY($2)",
            site,
            as_list(conversations),
        );
        let rows: Vec<(ConversationId, Option<String>)> =
            self.fetch_all(select.long_read(), |row| Ok((row.read()?, row.read()?))).await?;
        Ok(rows.into_iter().filter_map(|(id, name)| Some((id, name?))).collect())
    }

    /// False if the company has changed since it was read, or another has one of its keys.
    pub async fn save_company(&self, site: &SiteId, read: &CompanyRecord) -> StoreResult<bool> {
        let company = CompanyRecord { version: read.version + 1, ..read.clone() };
        let CompanyRecord { id, version, name, external_id, domains, .. } = &company;
        let mut statements = Vec::new();
        if read.version != 0 {
            let delete = sql!(
                "DELETE FROM companies WHERE site = $1 AND id = $2 AND version = $3",
                site,
                id,
                read.version
            );
            statements.extend([delete.or_missing(COMPANY), delete_company_keys(site, *id)]);
        }

        statements.push(sql!(
            "INSERT INTO companies (site, id, version, name, sorted_name, searched_text, details)
            VALUES ($1, $2, $3, $4, $5, $6, $7)",
            site,
            id,
            version,
            name,
            name.to_lowercase(),
            fold_spellings(&format!("{name} {external_id} {}", domains.join(" "))),
            as_json(&company),
        ));
        statements.push(sql!(
            "INSERT INTO company_keys (site, company, digest)
            SELECT $1::text, $2::uuid, unnest($3::uuid[])",
            site,
            id,
            as_list(company.unique_keys().into_iter().map(CompanyKey::to_digest)),
        ));

        match self.transaction(statements).await {
            Err(DeskStoreError::Missing(COMPANY) | DeskStoreError::Taken(_)) => Ok(false),
            result => result.map(|_| true),
        }
    }

    pub async fn delete_company(&self, site: &SiteId, id: CompanyId) -> StoreResult<()> {
        let delete = sql!("DELETE FROM companies WHERE site = $1 AND id = $2", site, id);
        self.transaction(vec![delete.or_missing(COMPANY), delete_company_keys(site, id)])
            .await
            .map(drop)
    }
}

fn delete_company_keys(site: &SiteId, id: CompanyId) -> Statement {
    sql!("DELETE FROM company_keys WHERE site = $1 AND company = $2", site, id)
}
