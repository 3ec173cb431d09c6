//! The search index, on FTS5. It has a file of its own, because SQLite allows one writer for each
//! file. Backups leave this file out.

use super::call_limits::{WAL_TRUNCATE_TIMEOUT, task_error_to_desk_error};
use super::desk::SqliteDesk;
use crate::desk::DeskStoreError;
use crate::desk::search_index::{SearchIndexStore, name_index_mark};
use async_trait::async_trait;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_desk_core::conversations::search::{
    IndexEntry, IndexMatch, IndexPosition, IndexQuery, Term,
};
use frontdesk_store::sqlite::database_file::{retry_wal_truncation, truncate_wal};
use frontdesk_store::sqlite_step;
use rusqlite::{Connection, OptionalExtension as _, params};
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::sync::atomic::Ordering;
use uuid::Uuid;

const ERASURES_PER_COMMIT: usize = 200;
/// A few erasures must not cost more in a larger index.
const MIN_ERASURES_FOR_REWRITE: usize = 20;
/// An estimate of how many entries a rewrite copies in the time that the removal of one takes.
const REWRITTEN_ENTRIES_PER_ERASURE: usize = 100;

const SELECT_ENTRY: &str =
    "SELECT position, terms FROM entries WHERE conversation = ?1 AND site = ?2";
const INSERT_ENTRY: &str = "INSERT INTO entries (position, conversation, site, terms)
    VALUES (?1, ?2, ?3, ?4) ON CONFLICT (position) DO NOTHING";
const UPDATE_ENTRY: &str = "UPDATE entries SET terms = ?2 WHERE position = ?1";
const DELETE_ENTRY: &str = "DELETE FROM entries WHERE position = ?1";
const ADD_POSTINGS: &str = "INSERT INTO postings (rowid, terms) VALUES (?1, ?2)";
const REMOVE_POSTINGS: &str =
    "INSERT INTO postings (postings, rowid, terms) VALUES ('delete', ?1, ?2)";
const SET_SECURE_DELETE: &str =
    "INSERT INTO postings (postings, rank) VALUES ('secure-delete', ?1)";
const REWRITE_POSTINGS: &str = "INSERT INTO postings (postings) VALUES ('optimize')";
const SELECT_NTH_ENTRY: &str = "SELECT conversation FROM entries LIMIT 1 OFFSET ?1";
const SELECT_MATCHES: &str = "SELECT e.conversation, e.position
    FROM postings CROSS JOIN entries e ON e.position = postings.rowid
    WHERE postings MATCH ?1 AND postings.rowid >= ?2 AND postings.rowid <= ?3 AND e.site = ?4
    ORDER BY postings.rowid DESC LIMIT ?5";
const SELECT_SITE: &str = "SELECT 1 FROM indexed_sites WHERE site = ?1";
const DELETE_SITE: &str = "DELETE FROM indexed_sites WHERE site = ?1 OR site GLOB ?1 || '/*'";
const INSERT_SITE: &str = "INSERT OR IGNORE INTO indexed_sites (site) VALUES (?1)";

#[async_trait]
impl SearchIndexStore for SqliteDesk {
    async fn load_index_terms(
        &self,
        site: &SiteId,
        conversations: Vec<ConversationId>,
    ) -> Result<BTreeMap<ConversationId, Vec<Term>>, DeskStoreError> {
        let site = site.clone();
        let select_all = move |connection: &mut Connection| {
            let entries = conversations.into_iter().map(|id| select_entry(connection, &site, id));
            entries.collect::<rusqlite::Result<Vec<_>>>()
        };
        let stored = self
            .search_file
            .run_on_writer(sqlite_step!(reads "search_load_terms"), select_all)
            .await?;
        Ok(stored.into_iter().flatten().map(|entry| (entry.conversation, entry.terms)).collect())
    }

    async fn put_index_entries(
        &self,
        site: &SiteId,
        entries: Vec<IndexEntry>,
    ) -> Result<(), DeskStoreError> {
        let site = site.clone();
        let kind = sqlite_step!(writes "search_put_entries");
        self.search_file.run_on_writer(kind, move |c| upsert_entries(c, &site, entries)).await
    }

    /// Also empties the log, which contains earlier versions of the entries. That is the costly part,
    /// so a repeated erasure does it only if the first one has not got so far.
    async fn erase_index_entries(
        &self,
        site: &SiteId,
        conversations: Vec<ConversationId>,
    ) -> Result<(), DeskStoreError> {
        let file = &self.search_file;
        let mut needs_truncation = false;
        for part in
            conversations.chunks(self.choose_erasures_per_commit(conversations.len()).await?)
        {
            let (site, part) = (site.clone(), part.to_vec());
            let log_has_erased_terms = file.log_has_erased_terms.clone();
            let delete = move |connection: &mut Connection| {
                let has_deleted = delete_entries(connection, &site, &part)?;
                Ok(log_has_erased_terms.fetch_or(has_deleted, Ordering::Relaxed) || has_deleted)
            };
            let kind = sqlite_step!(writes "search_erase_entry");
            needs_truncation |= file.run_on_writer(kind, delete).await?;
        }

        if needs_truncation {
            self.forget_replaced_terms().await?;
        }
        Ok(())
    }

    async fn forget_replaced_terms(&self) -> Result<(), DeskStoreError> {
        let file = &self.search_file;
        retry_wal_truncation(WAL_TRUNCATE_TIMEOUT, |reader_wait| {
            let log_has_erased_terms = file.log_has_erased_terms.clone();
            file.run_on_writer(sqlite_step!(reads "search_truncate_wal"), move |connection| {
                truncate_wal(connection, reader_wait)?;
                log_has_erased_terms.store(false, Ordering::Relaxed);
                Ok(())
            })
        })
        .await
    }

    async fn find_index_matches(
        &self,
        query: &IndexQuery,
        limit: u32,
    ) -> Result<Vec<IndexMatch>, DeskStoreError> {
        let site = Some(&query.site);
        let query = query.clone();
        let file = &self.search_file;
        let matches = file.reader_threads.run_task_in_turn(&file.search_turns, site, move |c| {
            sqlite_step!(reads "search_find_matches")
                .measure_step(|| select_matches(c, &query, limit))
        });
        matches.await.map_err(task_error_to_desk_error)
    }

    async fn is_site_indexed(&self, site: &SiteId, edition: u32) -> Result<bool, DeskStoreError> {
        let mark = name_index_mark(site, edition);
        let select = move |c: &mut Connection| c.prepare_cached(SELECT_SITE)?.exists([mark]);
        let kind = sqlite_step!(reads "search_find_site");
        self.search_file
            .reader_threads
            .run_step(kind, select)
            .await
            .map_err(task_error_to_desk_error)
    }

    async fn forget_indexed_site(&self, site: &SiteId) -> Result<(), DeskStoreError> {
        let site = site.clone();
        let kind = sqlite_step!(writes "search_forget_site");
        self.search_file
            .run_on_writer(kind, move |c| c.execute(DELETE_SITE, [site.as_str()]))
            .await?;
        Ok(())
    }

    async fn mark_site_as_indexed(
        &self,
        site: &SiteId,
        edition: u32,
    ) -> Result<(), DeskStoreError> {
        let mark = name_index_mark(site, edition);
        let kind = sqlite_step!(writes "search_add_site");
        self.search_file.run_on_writer(kind, move |c| c.execute(INSERT_SITE, [mark])).await?;
        Ok(())
    }
}

impl SqliteDesk {
    /// A rewrite must cover all conversations at once. Single removals leave room for other writes.
    async fn choose_erasures_per_commit(&self, count: usize) -> Result<usize, DeskStoreError> {
        if count <= ERASURES_PER_COMMIT {
            return Ok(ERASURES_PER_COMMIT);
        }

        let kind = sqlite_step!(reads "search_count_entries");
        let is_cheaper =
            self.search_file.run_on_writer(kind, move |c| is_rewrite_cheaper(c, count));
        Ok(if is_cheaper.await? { count } else { ERASURES_PER_COMMIT })
    }
}

/// FTS5 can remove each posting from its page at once, or mark the postings as deleted and then write
/// the whole index again without them. Both leave no bytes behind.
fn is_rewrite_cheaper(connection: &Connection, erased_entries: usize) -> rusqlite::Result<bool> {
    if erased_entries < MIN_ERASURES_FOR_REWRITE {
        return Ok(false);
    }

    let affordable_entries = (erased_entries * REWRITTEN_ENTRIES_PER_ERASURE) as i64;
    let has_more = connection.prepare_cached(SELECT_NTH_ENTRY)?.exists([affordable_entries])?;
    Ok(!has_more)
}

fn select_entry(
    connection: &Connection,
    site: &SiteId,
    conversation: ConversationId,
) -> rusqlite::Result<Option<IndexEntry>> {
    let mut statement = connection.prepare_cached(SELECT_ENTRY)?;
    let entry = statement.query_row(params![conversation.as_bytes(), site.as_str()], |row| {
        let bytes: Vec<u8> = row.get(1)?;
        let terms = bytes.as_chunks::<8>().0.iter().map(|t| Term(i64::from_be_bytes(*t))).collect();
        Ok(IndexEntry { conversation, position: IndexPosition(row.get(0)?), terms })
    });
    entry.optional()
}

fn upsert_entries(
    connection: &mut Connection,
    site: &SiteId,
    mut entries: Vec<IndexEntry>,
) -> rusqlite::Result<()> {
    // FTS5 begins a new segment whenever the row ids fall.
    entries.sort_by_key(|entry| entry.position);
    let transaction = connection.transaction()?;
    for entry in &entries {
        match select_entry(&transaction, site, entry.conversation)? {
            None => insert_entry(&transaction, site, entry)?,
            Some(stored) if stored.terms == entry.terms => {}
            Some(stored) => replace_terms(&transaction, &stored, &entry.terms)?,
        }
    }
    transaction.commit()
}

fn insert_entry(connection: &Connection, site: &SiteId, new: &IndexEntry) -> rusqlite::Result<()> {
    let mut position = new.position.0;
    let id = new.conversation;
    let terms = pack_terms(&new.terms);
    let mut insert = connection.prepare_cached(INSERT_ENTRY)?;
    // One pair in a million that start in the same millisecond has the same position.
    while insert.execute(params![position, id.as_bytes(), site.as_str(), terms])? == 0 {
        position += 1;
    }
    let tokens = join_tokens(&new.terms, " ");
    connection.prepare_cached(ADD_POSTINGS)?.execute(params![position, tokens]).map(drop)
}

/// Touches only the postings that change, so that a long conversation costs no more than a short
/// one.
fn replace_terms(
    connection: &Connection,
    stored: &IndexEntry,
    terms: &[Term],
) -> rusqlite::Result<()> {
    let tokens_only_in = |these: &[Term], others: &[Term]| {
        join_tokens(these.iter().filter(|term| others.binary_search(term).is_err()), " ")
    };
    let position = stored.position.0;
    // Both statements run even without tokens. FTS5 counts rows by them, and the count must not
    // fall below zero.
    let removed = tokens_only_in(&stored.terms, terms);
    connection.prepare_cached(REMOVE_POSTINGS)?.execute(params![position, removed])?;
    let added = tokens_only_in(terms, &stored.terms);
    connection.prepare_cached(ADD_POSTINGS)?.execute(params![position, added])?;
    connection.prepare_cached(UPDATE_ENTRY)?.execute(params![position, pack_terms(terms)]).map(drop)
}

/// Returns whether any of the conversations had an entry.
fn delete_entries(
    connection: &mut Connection,
    site: &SiteId,
    conversations: &[ConversationId],
) -> rusqlite::Result<bool> {
    let transaction = connection.transaction()?;
    let mut entries = Vec::new();
    for &conversation in conversations {
        entries.extend(select_entry(&transaction, site, conversation)?);
    }

    let rewrites_index = is_rewrite_cheaper(&transaction, entries.len())?;
    if rewrites_index {
        transaction.execute(SET_SECURE_DELETE, [0])?;
    }

    // FTS5 writes out its changes whenever the row ids fall.
    entries.sort_by_key(|entry| entry.position);
    for IndexEntry { position, terms, .. } in &entries {
        let tokens = join_tokens(terms, " ");
        transaction.prepare_cached(REMOVE_POSTINGS)?.execute(params![position.0, tokens])?;
        transaction.prepare_cached(DELETE_ENTRY)?.execute([position.0])?;
    }

    if rewrites_index {
        transaction.execute(REWRITE_POSTINGS, [])?;
        transaction.execute(SET_SECURE_DELETE, [1])?;
    }
    transaction.commit()?;
    Ok(!entries.is_empty())
}

fn select_matches(
    connection: &Connection,
    query: &IndexQuery,
    limit: u32,
) -> rusqlite::Result<Vec<IndexMatch>> {
    let mut expression = join_tokens(&query.all_terms(), " AND ");
    for choices in [&query.reader_terms, &query.person_terms] {
        if !choices.is_empty() {
            expression = format!("{expression} AND ({})", join_tokens(choices, " OR "));
        }
    }
    let last = query.before.0.saturating_sub(1);
    let mut statement = connection.prepare_cached(SELECT_MATCHES)?;
    let params = params![expression, query.from.0, last, query.site.as_str(), limit];
    let matches = statement.query_map(params, |row| {
        let conversation = ConversationId::from_uuid(Uuid::from_bytes(row.get(0)?));
        Ok(IndexMatch { conversation, position: IndexPosition(row.get(1)?) })
    })?;
    matches.collect()
}

fn pack_terms(terms: &[Term]) -> Vec<u8> {
    terms.iter().flat_map(|term| term.0.to_be_bytes()).collect()
}

fn join_tokens<'t>(terms: impl IntoIterator<Item = &'t Term>, separator: &str) -> String {
    let mut tokens = String::new();
    for term in terms {
        let separator = if tokens.is_empty() { "" } else { separator };
        // Writing to a string cannot fail.
        let _ = write!(tokens, "{separator}{:x}", term.0);
    }
    tokens
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sqlite::search_index_file::SEARCH_FILE_NAME;
    use frontdesk_store::sqlite::DataFolder;
    use std::path::Path;

    fn open_desk(folder: &Path) -> SqliteDesk {
        SqliteDesk::open(&DataFolder::lock(folder).unwrap(), &[]).unwrap()
    }

    fn folder_contains(folder: &Path, wanted: &[u8]) -> bool {
        let mut files = std::fs::read_dir(folder).unwrap();
        files.any(|file| {
            std::fs::read(file.unwrap().path()).unwrap().windows(wanted.len()).any(|w| w == wanted)
        })
    }

    #[tokio::test]
    async fn erased_and_replaced_terms_leave_rows_segments_and_log() {
        let folder = tempfile::tempdir().unwrap();
        let site = "shop".parse().unwrap();
        let desk = open_desk(folder.path());
        let entry = |n: i64, terms: Vec<Term>| IndexEntry {
            conversation: ConversationId::from_uuid(Uuid::from_u128(n as u128)),
            position: IndexPosition(n),
            terms,
        };
        let secret = Term(0x0712_3456_789a_bcde);
        let stored_forms = [secret.0.to_be_bytes().to_vec(), b"3456789abcde".to_vec()];

        // The first erasure rewrites the index, and the later steps must be secure again. With no
        // erased entry, a replacement removes the term.
        for erased_count in [ERASURES_PER_COMMIT as i64 + 1, 1, 0] {
            for n in 1..=250 {
                let terms = if n == 1 { vec![Term(1), secret] } else { vec![Term(1)] };
                desk.put_index_entries(&site, vec![entry(n, terms)]).await.unwrap();
            }
            assert!(stored_forms.iter().all(|form| folder_contains(folder.path(), form)));

            if erased_count > 0 {
                let ids = (1..=erased_count).map(|n| entry(n, Vec::new()).conversation);
                desk.erase_index_entries(&site, ids.collect()).await.unwrap();
            } else {
                desk.put_index_entries(&site, vec![entry(1, vec![Term(1)])]).await.unwrap();
                desk.forget_replaced_terms().await.unwrap();
            }

            assert!(!stored_forms.iter().any(|form| folder_contains(folder.path(), form)));
            let count = "SELECT count(*) FROM postings WHERE postings MATCH '1'";
            let count =
                move |c: &mut Connection| c.query_row(count, [], |row| row.get::<_, i64>(0));
            let found =
                desk.search_file.run_on_writer(sqlite_step!(reads "search_count_entries"), count);
            assert_eq!(found.await, Ok(250 - erased_count));
        }
    }

    #[tokio::test]
    async fn damaged_file_is_replaced() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join(SEARCH_FILE_NAME), "x".repeat(8_192)).unwrap();
        let desk = open_desk(folder.path());
        assert_eq!(desk.is_site_indexed(&"shop".parse().unwrap(), 1).await, Ok(false));
    }
}
