//! Reads pages of events for the lanes of one site. Lanes that need the same page at about the same
//! time share one read, and short pages share one call.

use frontdesk_core::conversation::{ConversationSummary, Event};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::sessions::{FollowedEvent, FollowedEventPage, Sessions};
use frontdesk_runtime::CallGatherer;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{OnceCell, Semaphore};
use tokio::time::Instant;

/// Half of the reads of the process, so that one site cannot hold up the others.
const MAX_CONCURRENT_READS_OF_SITE: usize = 128;
/// Half of a full page.
pub(super) const SHORT_PAGE_EVENTS: u32 = 100;
const MAX_SHARED_PAGES: usize = 512;
const MAX_SHARING_TIME: Duration = Duration::from_secs(1);

pub(super) struct ConversationPage {
    pub(super) summary: Arc<ConversationSummary>,
    pub(super) events: Vec<Event>,
    pub(super) has_more: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct PageKey {
    pub(super) conversation: ConversationId,
    pub(super) after: Seq,
    /// The head that the reader knows of. An earlier read may not contain it.
    pub(super) head: Seq,
}

type PageCell = Arc<OnceCell<Arc<ConversationPage>>>;

#[derive(Default)]
struct SharedPage {
    cell: PageCell,
    readers: Vec<String>,
}

struct SharedPages {
    since: Instant,
    by_key: HashMap<PageKey, SharedPage>,
}

impl SharedPages {
    fn new() -> Self {
        Self { since: Instant::now(), by_key: HashMap::new() }
    }
}

pub(super) struct PageReader {
    sessions: Arc<dyn Sessions>,
    short_reads: CallGatherer<(ConversationId, Seq), Option<FollowedEventPage>, ApiError>,
    site_permits: Semaphore,
    process_permits: Arc<Semaphore>,
    shared: Mutex<SharedPages>,
}

impl PageReader {
    pub(super) fn new(sessions: Arc<dyn Sessions>, process_permits: Arc<Semaphore>) -> Self {
        let site_permits = Semaphore::new(MAX_CONCURRENT_READS_OF_SITE);
        let reader = sessions.clone();
        let short_reads = CallGatherer::start("courier.pages", Duration::ZERO, move |starts| {
            let reader = reader.clone();
            async move { reader.follow_event_pages(starts).await }
        });
        let shared = Mutex::new(SharedPages::new());
        Self { sessions, short_reads, site_permits, process_permits, shared }
    }

    pub(super) async fn read_page(
        &self,
        reader: &str,
        key: PageKey,
    ) -> Result<Arc<ConversationPage>, ApiError> {
        let cell = self.find_or_add_cell(reader, key);
        cell.get_or_try_init(|| self.fetch_page(key)).await.cloned()
    }

    pub(super) fn forget_pages(&self) {
        *self.shared.lock() = SharedPages::new();
    }

    /// A reader never gets the same page twice, because it may have appended events since.
    fn find_or_add_cell(&self, reader: &str, key: PageKey) -> PageCell {
        if key.after >= key.head {
            // A timer has fired. No new head proves that an earlier read is recent enough.
            return PageCell::default();
        }
        let mut shared = self.shared.lock();
        if shared.since.elapsed() > MAX_SHARING_TIME || shared.by_key.len() >= MAX_SHARED_PAGES {
            *shared = SharedPages::new();
        }
        let page = shared.by_key.entry(key).or_default();
        if page.readers.iter().any(|name| name == reader) {
            *page = SharedPage::default();
        }
        page.readers.push(reader.to_owned());
        page.cell.clone()
    }

    pub(super) async fn fetch_page(&self, key: PageKey) -> Result<Arc<ConversationPage>, ApiError> {
        // Nothing closes these semaphores.
        let _site_permit = self.site_permits.acquire().await;
        let _process_permit = self.process_permits.acquire().await;
        let gathered = match key.head.get().saturating_sub(key.after.get()) {
            ..=SHORT_PAGE_EVENTS => self.short_reads.call((key.conversation, key.after)).await,
            _ => None,
        };
        let page = match gathered {
            Some(Ok(Some(page))) => page,
            // One conversation may have failed the whole call.
            _ => self.sessions.follow_event_page(key.conversation, key.after).await?,
        };
        let events = page.events.into_iter().map(FollowedEvent::into_event);
        Ok(Arc::new(ConversationPage {
            summary: Arc::new(page.summary),
            events: events.collect::<Result<_, _>>()?,
            has_more: page.has_more,
        }))
    }
}
