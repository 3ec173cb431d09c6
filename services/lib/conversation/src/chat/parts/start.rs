//! The facts that the event `Started` has fixed. Only an erasure changes any of them.

use crate::chat::event::{Event, EventBody};
use crate::chat::values::Consent;
use crate::tickets::ConversationReference;
use frontdesk_core::ids::{ConversationId, QueueId, SiteId};
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StartFacts {
    id: ConversationId,
    reference: ConversationReference,
    site: SiteId,
    started_at: Timestamp,
    page: Arc<str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    named_queue: Option<QueueId>,
    language: Arc<str>,
    channel: Option<Arc<str>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    consent: Option<Box<Consent>>,
}

impl StartFacts {
    /// `None` if the event is not `Started`.
    pub(crate) fn from_event(event: &Event) -> Option<Self> {
        let EventBody::Started {
            site,
            reference,
            page,
            named_queue,
            language,
            channel,
            consent,
            ..
        } = &event.body
        else {
            return None;
        };
        Some(Self {
            id: event.conversation,
            reference: *reference,
            site: site.clone(),
            started_at: event.at,
            page: page.clone(),
            named_queue: named_queue.clone(),
            language: language.clone(),
            channel: (!channel.is_empty()).then(|| channel.clone()),
            consent: consent.clone(),
        })
    }

    pub(crate) fn apply_event(&mut self, event: &Event) {
        if matches!(event.body, EventBody::Erased { .. }) {
            self.page = Arc::default();
        }
    }

    pub(crate) fn id(&self) -> ConversationId {
        self.id
    }

    pub(crate) fn reference(&self) -> ConversationReference {
        self.reference
    }

    pub(crate) fn site(&self) -> &SiteId {
        &self.site
    }

    pub(crate) fn started_at(&self) -> Timestamp {
        self.started_at
    }

    pub(crate) fn page(&self) -> &str {
        &self.page
    }

    pub(crate) fn named_queue(&self) -> Option<&QueueId> {
        self.named_queue.as_ref()
    }

    pub(crate) fn language(&self) -> &Arc<str> {
        &self.language
    }

    pub(crate) fn channel(&self) -> Option<&Arc<str>> {
        self.channel.as_ref()
    }

    pub(crate) fn consent(&self) -> Option<&Consent> {
        self.consent.as_deref()
    }
}
