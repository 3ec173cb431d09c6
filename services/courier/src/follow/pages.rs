//! Reads pages of events from the journal. The short pages of many calls share one read.

use super::pushed_events::ConversationTail;
use super::subscription::Subscription;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{ConversationSummary, Event};
use frontdesk_conversation_proto::decode_event;
use frontdesk_conversation_rpc::api::sessions::{FollowedEvent, FollowedEventPage, Sessions};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_rpc::ApiError;
use frontdesk_runtime::CallGatherer;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;

/// Pages of events that all sites read at once.
const MAX_CONCURRENT_READS: usize = 256;
/// Half of a full page.
const SHORT_PAGE_EVENTS: u32 = 100;

pub(super) struct ConversationPage {
    pub(super) summary: Arc<ConversationSummary>,
    pub(super) events: Vec<Event>,
    pub(super) has_more: bool,
}

impl ConversationPage {
    /// `None` if an event cannot be decoded. The read of the journal then names the error.
    pub(super) fn of_pushed_events(tail: ConversationTail) -> Option<Self> {
        let events = tail.events.iter();
        let events =
            events.map(|one| decode_event(&one.encoded_event, one.previous_public_seq).ok());
        Some(Self {
            events: events.collect::<Option<_>>()?,
            summary: tail.summary,
            has_more: false,
        })
    }
}

/// The page begins after this event.
type PageStart = (ConversationId, Seq);

pub(super) struct PageReader {
    sessions: Arc<dyn Sessions>,
    short_reads: CallGatherer<PageStart, Option<FollowedEventPage>, ApiError>,
    process_permits: Semaphore,
}

impl PageReader {
    pub(super) fn new(sessions: Arc<dyn Sessions>) -> Self {
        let reader = sessions.clone();
        let short_reads = CallGatherer::start("courier.pages", Duration::ZERO, move |starts| {
            read_each_page_once(reader.clone(), starts)
        });
        Self { sessions, short_reads, process_permits: Semaphore::new(MAX_CONCURRENT_READS) }
    }

    /// `head` only tells whether the page will be short.
    pub(super) async fn read_page(
        &self,
        subscription: &Subscription,
        (conversation, after): PageStart,
        head: Seq,
    ) -> Result<ConversationPage, ApiError> {
        // Nothing closes these semaphores.
        let _site_permit = subscription.read_permits.acquire().await;
        let _process_permit = self.process_permits.acquire().await;
        let gathered = match head.get().saturating_sub(after.get()) {
            ..=SHORT_PAGE_EVENTS => self.short_reads.call((conversation, after)).await,
            _ => None,
        };
        let page = match gathered {
            Some(Ok(Some(page))) => page,
            // One conversation may have failed the whole call.
            _ => {
                self.sessions.follow_event_page(conversation, after, SystemRight::Delivery).await?
            }
        };

        let events = page.events.into_iter().map(FollowedEvent::into_event);
        Ok(ConversationPage {
            summary: Arc::new(page.summary),
            events: events.collect::<Result<_, _>>()?,
            has_more: page.has_more,
        })
    }
}

/// After a lost push, all subscribers of a conversation ask for the same page.
async fn read_each_page_once(
    sessions: Arc<dyn Sessions>,
    starts: Vec<PageStart>,
) -> Result<Vec<Option<FollowedEventPage>>, ApiError> {
    let distinct = Vec::from_iter(BTreeSet::from_iter(starts.iter().copied()));
    let pages = sessions.follow_event_pages(distinct.clone(), SystemRight::Delivery).await?;
    let pages = BTreeMap::from_iter(distinct.into_iter().zip(pages));
    Ok(starts.iter().map(|start| pages.get(start).cloned().flatten()).collect())
}
