//! The subscriber that writes the index. It reads only new events.
//!
//! PostgreSQL indexes all terms of an entry again whenever it changes, which would make this the
//! costliest part of a message. So the words of a running chat stay in memory, where searches ask for
//! them, until the chat ends or some minutes have passed. A change of its facts, such as its state or
//! its agent, is written at once. A stored entry can therefore lack words, but never matches wrongly.

use super::unsaved_entries::UnsavedEntries;
use crate::CourierContext;
use crate::cursors::positions::HeldWorkKind;
use crate::follow::{
    BatchOutcome, CallGroup, EventBatch, Pace, Subscriber, SubscriberProfile, SubscriberStart,
    WorkPlace, list_conversations_behind,
};
use frontdesk_conversation::EventBody;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation_proto::event_from_proto;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_core::principal::Audience;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::conversations::search::{EntryTerms, IndexEntry, MAX_WORD_TERMS, Term};
use frontdesk_macros::async_impl;
use frontdesk_rpc::{ApiError, is_format_active};
use parking_lot::Mutex;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const SUBSCRIBER_NAME: &str = "search";
/// They share one commit.
const CONVERSATIONS_AT_ONCE: usize = 128;
/// A busy site always has a few conversations that wait for their turn.
const MAX_PENDING_WHILE_COMPLETE: u32 = 100;
/// A check costs three statements, and a large team searches several times a second.
const CHECK_LIFETIME: Duration = Duration::from_secs(1);
/// Each search checks too, so only an index that nobody uses is rebuilt this much later.
const CHECK_INTERVAL_OF_WRITES: Duration = Duration::from_secs(60);

/// The index is rebuilt when it lacks the mark of this number. The index of version 0.1 has no mark
/// with a number, and lacks emoji, joined codes and the owners of addresses.
/// That version may write further such entries until
/// format 2 is active, so the activation causes one more rebuild.
fn current_edition() -> u32 {
    if is_format_active(DataFormat::SECOND) { 2 } else { 1 }
}

pub(super) struct SearchIndexer {
    context: CourierContext,
    /// Belongs to one site, so each site has an indexer of its own.
    group: CallGroup<IndexEntry>,
    erasures: CallGroup<ConversationId>,
    term_reads: CallGroup<ConversationId, Arc<BTreeMap<ConversationId, Vec<Term>>>>,
    /// The sites whose index was complete lately, with the time of that check.
    complete_sites: Mutex<BTreeMap<SiteId, Instant>>,
    /// The time and the edition of the last check before a write.
    checked_for_write: Mutex<Option<(Instant, u32)>>,
    unsaved_entries: Arc<UnsavedEntries>,
}

impl SearchIndexer {
    pub(super) fn new(context: &CourierContext, unsaved_entries: Arc<UnsavedEntries>) -> Self {
        Self {
            context: context.clone(),
            group: CallGroup::new(),
            erasures: CallGroup::new(),
            term_reads: CallGroup::new(),
            complete_sites: Mutex::default(),
            checked_for_write: Mutex::default(),
            unsaved_entries,
        }
    }

    /// Existing entries stay until they are replaced, so searches keep working.
    pub(super) async fn begin_rebuild(&self, site: &SiteId) -> Result<(), ApiError> {
        self.context.cursors.replay_from(site, SUBSCRIBER_NAME, Timestamp::ZERO).await?;
        self.complete_sites.lock().remove(site);
        let index = self.context.store.search_index();
        // Another process may not have heard of the activation yet.
        for edition in 1..=current_edition() {
            index.mark_site_as_indexed(site, edition).await?;
        }
        Ok(())
    }

    pub(super) async fn is_index_incomplete(&self, site: &SiteId) -> Result<bool, ApiError> {
        if self.was_complete_lately(site) {
            return Ok(false);
        }

        let checked_at = Instant::now();
        match self.rebuild_if_lost(site).await {
            // The courier does not follow a new site yet.
            Err(ApiError::NotFound(_)) => return Ok(true),
            result => result?,
        }
        let cursors = &self.context.cursors;
        let is_incomplete = !cursors.has_caught_up(site, SUBSCRIBER_NAME).await?
            || cursors.has_backlog(site, SUBSCRIBER_NAME, MAX_PENDING_WHILE_COMPLETE).await?;

        if !is_incomplete {
            self.complete_sites.lock().insert(site.clone(), checked_at);
        }
        Ok(is_incomplete)
    }

    /// The conversations whose entry may lack a fact of their summary. `None` if that is unknown, or if
    /// there are more than `limit`.
    pub(super) async fn list_unindexed(
        &self,
        site: &SiteId,
        limit: u32,
    ) -> Result<Option<BTreeSet<ConversationId>>, ApiError> {
        // A rebuild stores its replay before its mark, so the mark must be read first.
        let index = self.context.store.search_index();
        let has_all_terms = is_format_active(DataFormat::SECOND)
            && index.is_site_indexed(site, current_edition()).await?;
        if !has_all_terms || !self.context.cursors.has_caught_up(site, SUBSCRIBER_NAME).await? {
            return Ok(None);
        }
        list_conversations_behind(
            &self.context,
            site,
            (SUBSCRIBER_NAME, HeldWorkKind::Search),
            limit,
        )
        .await
    }

    fn was_complete_lately(&self, site: &SiteId) -> bool {
        let mut sites = self.complete_sites.lock();
        sites.retain(|_, checked_at| checked_at.elapsed() < CHECK_LIFETIME);
        sites.contains_key(site)
    }

    /// The cursors may outlive the index, for example in a restored backup.
    async fn rebuild_if_lost(&self, site: &SiteId) -> Result<(), ApiError> {
        let index = self.context.store.search_index();
        if index.is_site_indexed(site, current_edition()).await? {
            return Ok(());
        }
        self.begin_rebuild(site).await
    }

    async fn write_entries(&self, site: &SiteId, entries: Vec<IndexEntry>) -> Result<(), ApiError> {
        let edition = current_edition();
        let is_checked = self.checked_for_write.lock().is_some_and(|(at, checked_edition)| {
            checked_edition == edition && at.elapsed() < CHECK_INTERVAL_OF_WRITES
        });
        if !is_checked {
            self.rebuild_if_lost(site).await?;
            *self.checked_for_write.lock() = Some((Instant::now(), edition));
        }
        Ok(self.context.store.search_index().put_index_entries(site, entries).await?)
    }

    async fn load_terms(&self, site: &SiteId, id: ConversationId) -> Result<Vec<Term>, ApiError> {
        let read_all = |ids: Vec<ConversationId>| async move {
            let found = self.context.store.search_index().load_index_terms(site, ids).await?;
            Ok(Arc::new(found))
        };
        let found = self.term_reads.join(id, id, read_all).await?;
        Ok(found.get(&id).cloned().unwrap_or_default())
    }

    /// An earlier call may have written the entry after the desk erased the conversation.
    async fn erase_again(&self, batch: &EventBatch) -> Result<(), ApiError> {
        let summary = &batch.summary;
        // Those come in thousands, and would hold up search. The desk erases them later.
        if summary.ticket.import.as_ref().is_some_and(|mark| mark.is_undone) {
            return Ok(());
        }

        let erase_all = |ids: Vec<ConversationId>| async move {
            Ok(self.context.store.search_index().erase_index_entries(&summary.site, ids).await?)
        };
        self.erasures.join(summary.id, summary.id, erase_all).await
    }

    async fn index_batch(&self, batch: &EventBatch) -> Result<BatchOutcome, ApiError> {
        let summary = &*batch.summary;
        let site = &summary.site;
        // The index cannot tell which words a removed or edited message had, so all terms are computed
        // again. The store then touches only those that differ.
        let has_removal = batch.events.iter().any(|event| {
            matches!(event.body, EventBody::MessageRemoved { .. } | EventBody::MessageEdited { .. })
        });
        let kept = batch.kept_value::<IndexEntry>();
        let earlier: Cow<'_, [Term]> = match &kept {
            _ if has_removal || batch.cursor == Seq::ZERO => Cow::default(),
            Some(kept) => Cow::Borrowed(&kept.terms),
            None => Cow::Owned(self.load_terms(site, summary.id).await?),
        };
        let mut terms = EntryTerms::from_stored_terms(site, &earlier);
        terms.add_summary(summary);

        let mut next_page = has_removal.then_some(Seq::ZERO);
        while let Some(after) = next_page.filter(|after| *after < batch.cursor) {
            let sessions = &self.context.sessions;
            let page = sessions
                .scan_event_page(summary.id, Audience::Internal, after, SystemRight::Indexing)
                .await?;
            let events = page.events.into_iter().flat_map(|e| event_from_proto(e, Seq::ZERO));
            events.for_each(|event| terms.add_event(&event));
            next_page = page.next_page;
        }

        batch.events.iter().for_each(|event| terms.add_event(event));
        let entry = Arc::new(terms.into_entry(summary.id, summary.started_at));
        let bytes = size_of::<IndexEntry>() + size_of_val(&*entry.terms);

        if batch.has_unsaved_result() || entry.terms != *earlier {
            if batch.may_stay_unsaved && batch.is_running_chat() && entry.has_facts_of(&earlier) {
                self.unsaved_entries.insert(site, &entry);
                return Ok(BatchOutcome::unsaved(batch, entry, bytes));
            }

            let write_all = |entries| self.write_entries(site, entries);
            self.group.join(summary.id, IndexEntry::clone(&entry), write_all).await?;
            if has_removal {
                self.context.store.search_index().forget_replaced_terms().await?;
            }
        }

        let outcome = if entry.terms.len() >= MAX_WORD_TERMS {
            BatchOutcome::skipping_plain_messages(batch)
        } else {
            BatchOutcome::done(batch)
        };
        Ok(outcome.keeping(batch, entry, bytes))
    }
}

#[async_impl]
impl Subscriber for SearchIndexer {
    fn profile(&self) -> SubscriberProfile {
        SubscriberProfile {
            name: SUBSCRIBER_NAME.to_owned(),
            kind: SUBSCRIBER_NAME,
            pace: Pace::ForSearch,
            runs_in: WorkPlace::ConversationOwner,
            start: SubscriberStart::Beginning,
            max_concurrency: CONVERSATIONS_AT_ONCE,
        }
    }

    async fn handle_events(&self, batch: &EventBatch) -> BatchOutcome {
        if batch.summary.erased {
            return BatchOutcome::done_or_retried(batch, self.erase_again(batch).await);
        }
        let indexed = self.index_batch(batch).await;
        indexed.unwrap_or_else(|error| BatchOutcome::done_or_retried(batch, Err(error)))
    }
}
