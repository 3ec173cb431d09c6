//! The search index, on GIN. `find_search_matches` in the schema chooses the plan of a search.

use super::desk::{PostgresDesk, unavailable};
use super::fair_pool::FairPostgresPool;
use crate::desk::DeskStoreError;
use crate::desk::search_index::{SearchIndexStore, name_index_mark};
use async_trait::async_trait;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_desk_core::conversations::search::{
    IndexEntry, IndexMatch, IndexPosition, IndexQuery, MatchFrequency, Term,
};
use frontdesk_store::postgres::connection_pool::QueryParams;
use std::collections::BTreeMap;
use tokio_postgres::Row;
use uuid::Uuid;

/// The most entries that a search reads in order before it considers GIN. They take about 15 ms.
const NEWEST_ENTRIES_TO_SCAN: i32 = 4_000;

const SELECT_TERMS: &str = "SELECT wanted, terms FROM unnest($1::uuid[]) AS wanted,
    LATERAL (SELECT terms FROM search_entries WHERE conversation = wanted AND site || '' = $2 LIMIT 1) e";
/// The terms of all entries arrive in one array, because an array of arrays must be rectangular.
const UPSERT_ENTRIES: &str = "INSERT INTO search_entries AS e (conversation, site, place, terms)
    SELECT n.conversation, $1::text, n.place, ($6::bigint[])[n.first_term : n.last_term]
    FROM unnest($2::uuid[], $3::bigint[], $4::integer[], $5::integer[])
        AS n (conversation, place, first_term, last_term)
    ON CONFLICT (conversation) DO UPDATE SET terms = excluded.terms
    WHERE e.terms <> excluded.terms";
const DELETE_ENTRIES: &str =
    "DELETE FROM search_entries WHERE conversation = ANY($1) AND site || '' = $2";
/// In a smaller table GIN finds fewer matches, so fewer entries are worth reading in order.
const SELECT_MATCHES: &str = "SELECT * FROM find_search_matches($1, $2, $3, $4, $5, $6, $7,
    least($8::integer, (SELECT greatest(reltuples / 250, 100)::integer FROM pg_class
        WHERE oid = 'search_entries'::regclass)))";
const SELECT_SITE: &str = "SELECT 1 FROM search_sites WHERE site = $1";
const DELETE_SITE: &str = "DELETE FROM search_sites WHERE split_part(site, '/', 1) = $1";
const INSERT_SITE: &str = "INSERT INTO search_sites (site) VALUES ($1) ON CONFLICT DO NOTHING";

#[async_trait]
impl SearchIndexStore for PostgresDesk {
    async fn load_index_terms(
        &self,
        site: &SiteId,
        conversations: Vec<ConversationId>,
    ) -> Result<BTreeMap<ConversationId, Vec<Term>>, DeskStoreError> {
        let ids: Vec<Uuid> = conversations.iter().map(|id| id.as_uuid()).collect();
        let params: QueryParams<'_> = &[&ids, &site.as_str()];
        let rows = query_pool(&self.index_writer_pool, site, SELECT_TERMS, params).await?;
        let read_entry = |row: &Row| {
            let terms = row.get::<_, Vec<i64>>(1).into_iter().map(Term);
            (ConversationId::from_uuid(row.get(0)), Vec::from_iter(terms))
        };
        Ok(rows.iter().map(read_entry).collect())
    }

    async fn put_index_entries(
        &self,
        site: &SiteId,
        entries: Vec<IndexEntry>,
    ) -> Result<(), DeskStoreError> {
        let ids: Vec<Uuid> = entries.iter().map(|entry| entry.conversation.as_uuid()).collect();
        let positions: Vec<i64> = entries.iter().map(|entry| entry.position.0).collect();
        let mut terms = Vec::new();
        let mut firsts = Vec::new();
        let mut lasts = Vec::new();
        for entry in &entries {
            firsts.push(terms.len() as i32 + 1);
            terms.extend(term_numbers(&entry.terms));
            lasts.push(terms.len() as i32);
        }
        let params: QueryParams<'_> = &[&site.as_str(), &ids, &positions, &firsts, &lasts, &terms];
        query_pool(&self.index_writer_pool, site, UPSERT_ENTRIES, params).await.map(drop)
    }

    /// A desk erases too, and opens no connection of the index for that.
    async fn erase_index_entries(
        &self,
        site: &SiteId,
        conversations: Vec<ConversationId>,
    ) -> Result<(), DeskStoreError> {
        let ids: Vec<Uuid> = conversations.iter().map(|id| id.as_uuid()).collect();
        let params: QueryParams<'_> = &[&ids, &site.as_str()];
        query_pool(&self.pool, site, DELETE_ENTRIES, params).await.map(drop)
    }

    /// The server's own cleanup removes old versions of rows.
    async fn forget_replaced_terms(&self) -> Result<(), DeskStoreError> {
        Ok(())
    }

    async fn find_index_matches(
        &self,
        query: &IndexQuery,
        limit: u32,
    ) -> Result<Vec<IndexMatch>, DeskStoreError> {
        let entries_to_scan = match query.frequency {
            MatchFrequency::Rare => 0,
            MatchFrequency::Unknown => NEWEST_ENTRIES_TO_SCAN,
        };
        let all_terms = term_numbers(&query.all_terms());
        let readers = term_numbers(&query.reader_terms);
        let people = term_numbers(&query.person_terms);
        let params: QueryParams<'_> = &[
            &query.site.as_str(),
            &all_terms,
            &readers,
            &people,
            &query.from.0,
            &query.before.0,
            &i64::from(limit),
            &entries_to_scan,
        ];

        let rows = query_pool(&self.long_read_pool, &query.site, SELECT_MATCHES, params).await?;
        let match_from_row = |row: &Row| IndexMatch {
            conversation: ConversationId::from_uuid(row.get(0)),
            position: IndexPosition(row.get(1)),
        };
        Ok(rows.iter().map(match_from_row).collect())
    }

    async fn is_site_indexed(&self, site: &SiteId, edition: u32) -> Result<bool, DeskStoreError> {
        Ok(!query_pool(
            &self.index_writer_pool,
            site,
            SELECT_SITE,
            &[&name_index_mark(site, edition)],
        )
        .await?
        .is_empty())
    }

    async fn forget_indexed_site(&self, site: &SiteId) -> Result<(), DeskStoreError> {
        query_pool(&self.index_writer_pool, site, DELETE_SITE, &[&site.as_str()]).await.map(drop)
    }

    async fn mark_site_as_indexed(
        &self,
        site: &SiteId,
        edition: u32,
    ) -> Result<(), DeskStoreError> {
        query_pool(&self.index_writer_pool, site, INSERT_SITE, &[&name_index_mark(site, edition)])
            .await
            .map(drop)
    }
}

async fn query_pool(
    pool: &FairPostgresPool,
    site: &SiteId,
    sql: &'static str,
    params: QueryParams<'_>,
) -> Result<Vec<Row>, DeskStoreError> {
    pool.query_rows(site, sql, params).await.map_err(unavailable)
}

fn term_numbers(terms: &[Term]) -> Vec<i64> {
    terms.iter().map(|term| term.0).collect()
}
