//! Compares the subscribers with the journal as it is at the end of a run. It sees them only from
//! outside: by the requests of the webhooks, by the tables that they write, and by searches.

use crate::stream::processes::{COURIER_COUNT, StreamCluster};
use crate::stream::receiver::{AcceptedEvent, FAILING_WEBHOOK, SimulatedReceiver, WEBHOOK_NAMES};
use frontdesk_conversation::{ConversationPhase, ConversationSummary, Event};
use frontdesk_conversation_proto::{decode_event, event_to_proto};
use frontdesk_core::ids::ConversationId;
use frontdesk_desk_core::conversations::search::{
    EntryTerms, IndexQuery, SearchFilter, searchable_text,
};
use frontdesk_store::journal::Record;
use rusqlite::Connection;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

pub(crate) const MISSING_EVENT: &str = "a webhook has missed an event";
pub(crate) const REPEATED_EVENT: &str = "a webhook has got an event again without a crash";
pub(crate) const LATE_EVENT: &str = "a healthy conversation has had to wait";
pub(crate) const OUTDATED_LIST_ROW: &str = "a row of the lists is outdated";
pub(crate) const MISSING_WORDS: &str = "the search index lacks words";
pub(crate) const LEFTOVER_ROWS: &str = "the tables of the stream have leftover rows";
const WRONG_ORDER: &str = "an event has overtaken an earlier one";

/// After a lost push an event waits 1 s for the log, and a move waits 2 s for a call that hangs.
const MAX_DELAY_MS: u64 = 5_000;
/// After an outage a courier also ends its pause, starts again, and repeats events.
const MAX_RECOVERY_MS: u64 = 10_000;
/// A run with fewer events would prove nothing.
const MIN_EVENTS: usize = 50;
/// A claim removes the rows from which no shard continues, so each courier has only a few.
const MAX_POSITION_ROWS: usize = 3 * COURIER_COUNT;

/// The faults that excuse a subscriber.
#[derive(Default)]
pub(crate) struct FaultHistory {
    pub(crate) allows_repeats: bool,
    /// The faults during which events may wait, in their order and in milliseconds since 1970.
    pub(crate) outages: Vec<Range<u64>>,
    pub(crate) chats_with_lost_commits: BTreeSet<ConversationId>,
}

impl FaultHistory {
    fn deadline_of_event(&self, event: &Event) -> u64 {
        let mut deadline = event.at.as_millis() + MAX_DELAY_MS;
        for outage in &self.outages {
            if outage.start <= deadline {
                deadline = deadline.max(outage.end + MAX_RECOVERY_MS);
            }
        }
        deadline
    }
}

struct JournalChat {
    summary: Arc<ConversationSummary>,
    events: Vec<Event>,
}

struct StreamChecker<'r> {
    history: &'r FaultHistory,
    failing_chat: ConversationId,
    accepted: &'r [AcceptedEvent],
    /// The places in `accepted`, by webhook and content.
    deliveries: BTreeMap<(String, String), Vec<usize>>,
    /// The first example for each promise.
    broken: BTreeMap<&'static str, String>,
}

pub(crate) fn find_broken_stream_promises(
    cluster: &StreamCluster,
    tables: &Connection,
    receiver: &SimulatedReceiver,
    history: &FaultHistory,
) -> Vec<String> {
    let chats = read_journal_chats(cluster);
    let event_count: usize = chats.iter().map(|chat| chat.events.len()).sum();
    assert!(event_count >= MIN_EVENTS, "the journal has only {event_count} events");

    let accepted = receiver.accepted.lock().clone();
    let mut checker = StreamChecker::new(history, receiver.failing_chat, &accepted);
    for chat in &chats {
        for webhook in WEBHOOK_NAMES {
            checker.check_webhook(chat, webhook);
        }
        checker.check_list_row(chat, tables);
        checker.check_search_index(chat, cluster);
    }

    let leftovers = list_leftover_rows(tables);
    if !leftovers.is_empty() {
        checker.report(LEFTOVER_ROWS, leftovers.join("; "));
    }
    checker.broken.into_iter().map(|(promise, example)| format!("{promise}: {example}")).collect()
}

/// Describes the rows that must be gone once all subscribers have finished.
pub(crate) fn list_leftover_rows(tables: &Connection) -> Vec<String> {
    let select = format!(
        "SELECT 'cursor of ' || subscriber || ' in ' || lower(hex(conversation)) FROM cursors
        UNION ALL SELECT 'replay of ' || name FROM subscriptions WHERE replay_from IS NOT NULL
        UNION ALL SELECT 'position ' || generation FROM stream_positions
            WHERE (SELECT count(*) FROM stream_positions) > {MAX_POSITION_ROWS}"
    );
    let mut statement = tables.prepare(&select).expect("cannot prepare the query");
    let rows = statement.query_map([], |row| row.get(0)).expect("cannot read the tables");
    rows.collect::<Result<Vec<String>, _>>().expect("cannot read a row")
}

fn read_journal_chats(cluster: &StreamCluster) -> Vec<JournalChat> {
    let decode = |record: &Record| {
        decode_event(&record.payload, record.previous_public_seq).expect("cannot decode an event")
    };

    let model = cluster.journal.model.lock();
    let chats = model.summaries.iter().map(|(id, summary)| JournalChat {
        summary: summary.clone(),
        events: model.records_of(*id).iter().map(decode).collect(),
    });
    chats.collect()
}

impl<'r> StreamChecker<'r> {
    fn new(
        history: &'r FaultHistory,
        failing_chat: ConversationId,
        accepted: &'r [AcceptedEvent],
    ) -> Self {
        let mut deliveries = BTreeMap::<_, Vec<usize>>::new();
        for (place, event) in accepted.iter().enumerate() {
            let key = (event.webhook.clone(), event.content.clone());
            deliveries.entry(key).or_default().push(place);
        }
        Self { history, failing_chat, accepted, deliveries, broken: BTreeMap::new() }
    }

    fn report(&mut self, promise: &'static str, example: String) {
        self.broken.entry(promise).or_insert(example);
    }

    fn check_webhook(&mut self, chat: &JournalChat, webhook: &str) {
        let id = chat.summary.id;
        let is_healthy = id != self.failing_chat || webhook != FAILING_WEBHOOK;
        // Until a courier notices the failover, it takes a new event for the lost one of that
        // `seq`, and may deliver the next one first.
        let has_lost_commits = self.history.chats_with_lost_commits.contains(&id);

        let mut previous_place = None;
        for event in &chat.events {
            let json = serde_json::to_value(event_to_proto(event)).expect("cannot encode an event");
            let example = format!("{webhook}, lost commits: {has_lost_commits}, {json}");
            let key = (webhook.to_owned(), json.to_string());
            let Some(places) = self.deliveries.remove(&key) else {
                self.report(MISSING_EVENT, example);
                continue;
            };

            let first_place = places[0];
            if previous_place > Some(first_place) && !has_lost_commits {
                self.report(WRONG_ORDER, example.clone());
            }
            previous_place = Some(first_place);

            let accepted_at = self.accepted[first_place].at_unix_ms;
            if is_healthy && accepted_at > self.history.deadline_of_event(event) {
                let delay = accepted_at - event.at.as_millis();
                self.report(LATE_EVENT, format!("{delay} ms, {example}"));
            }
            if places.len() > 1 && !self.history.allows_repeats {
                self.report(REPEATED_EVENT, example);
            }
        }
    }

    fn check_list_row(&mut self, chat: &JournalChat, tables: &Connection) {
        let id = chat.summary.id;
        let select = format!(
            "SELECT head, is_unresolved FROM inbox WHERE conversation = x'{}'",
            id.as_uuid().simple()
        );
        let found: Option<(i64, bool)> =
            tables.query_row(&select, [], |row| Ok((row.get(0)?, row.get(1)?))).ok();

        let head = chat.events.len() as i64;
        let is_unresolved = !matches!(chat.summary.phase, ConversationPhase::Resolved { .. });
        let expected = Some((head, is_unresolved));
        // A row never goes back, so it shows lost events until its conversation has as many again.
        let shows_lost_events = self.history.chats_with_lost_commits.contains(&id)
            && found.is_some_and(|(row_head, _)| row_head > head);
        if found != expected && !shows_lost_events {
            self.report(OUTDATED_LIST_ROW, format!("{id} has {found:?} instead of {expected:?}"));
        }
    }

    fn check_search_index(&mut self, chat: &JournalChat, cluster: &StreamCluster) {
        let summary = &chat.summary;
        let id = summary.id;
        let loading = cluster.database.search_index().load_index_terms(&summary.site, vec![id]);
        let mut entries =
            cluster.sessions_runtime.block_on(loading).expect("cannot read the index");
        let stored = entries.remove(&id).unwrap_or_default();

        for event in &chat.events {
            let mut terms = EntryTerms::from_stored_terms(&summary.site, &[]);
            terms.add_event(event);
            let expected = terms.into_entry(id, summary.started_at).terms;
            let is_in_memory = || {
                let text = searchable_text(event).unwrap_or_default().to_owned();
                let filter = SearchFilter { text, ..SearchFilter::default() };
                let query = IndexQuery::from_filter(&summary.site, &filter);
                !filter.text.is_empty() && cluster.find_unsaved_matches(&query).contains(&id)
            };
            if !expected.iter().all(|term| stored.contains(term)) && !is_in_memory() {
                self.report(MISSING_WORDS, format!("event {} of {id}", event.seq));
            }
        }
    }
}
