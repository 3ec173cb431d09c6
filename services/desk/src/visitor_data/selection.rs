//! Finds everything that belongs to a customer. It asks the journal, because the courier may be
//! behind. A claimed address must never select anything.

use super::VisitorDataService;
use crate::customers::{load_customer, parse_customer_id};
use crate::error::DeskError;
use frontdesk_core::conversation::{ConversationSummary, EventBody};
use frontdesk_core::customers::CustomerRecord;
use frontdesk_core::ids::{ConversationId, Seq, SiteId, VisitorId};
use frontdesk_core::principal::Audience;
use frontdesk_core::time::Timestamp;
use frontdesk_core::visitor_ids::email_visitor_id;
use frontdesk_proto::convert::event_from_proto;
use frontdesk_rpc::{ApiError, ConversationPageStart};
use frontdesk_store::desk::empty_customer_record;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of conversations of one customer: 20 MiB at about 1 KiB each.
const MAX_CUSTOMER_CONVERSATIONS: usize = 20_000;
const CONVERSATIONS_PER_PAGE: u32 = 500;
const FIRST_PAGE: ConversationPageStart =
    ConversationPageStart { changed_since: Timestamp::ZERO, after_id: None };

type Summaries = BTreeMap<ConversationId, ConversationSummary>;

#[derive(Default)]
pub(super) struct CustomerConversations {
    /// The customer's own, and those that are linked to them.
    pub(super) all: Summaries,
    /// Linked ones with an address that the customer has not proven.
    pub(super) unreadable: BTreeSet<ConversationId>,
    /// The visitors of linked ones, and the anonymous ids from before a sign-in.
    pub(super) other_visitors: BTreeSet<VisitorId>,
}

impl VisitorDataService {
    pub(super) async fn load_complete_customer(
        &self,
        site: &SiteId,
        customer_id: &str,
    ) -> Result<CustomerRecord, DeskError> {
        let visitor = parse_customer_id(site, customer_id)?;
        let store = &self.desk.store;
        let sessions = &*self.sessions;
        let mut record = load_customer(store, sessions, site, visitor).await?;
        let visitors = record.as_ref().map_or([visitor].into(), |r| r.verified_visitors(site));
        // Only a JWT adds visitors to a record. Without an external id, any visitor may have one
        // with the customer's address.
        let unlinked = match &record {
            Some(record) if !record.external_id.is_empty() => {
                self.list_own_conversations(site, record).await?.into_keys().collect()
            }
            _ if visitors.is_empty() => Vec::new(),
            _ => self.find_conversations_with_signed_address(site, &visitors).await?,
        };

        for conversation in unlinked {
            if let Some(summary) = self.find_summary(conversation).await? {
                store.link_customer(&summary, &[]).await?;
            }
        }

        if record.is_none() && !store.list_kept_out_emails_of(site, visitor).await?.is_empty() {
            record = Some(empty_customer_record(visitor, self.clock.now()));
        }
        store.find_customer(site, visitor).await?.or(record).ok_or(DeskError::NotFound("customer"))
    }

    /// Reads the summaries of all conversations of the site.
    async fn find_conversations_with_signed_address(
        &self,
        site: &SiteId,
        senders: &BTreeSet<VisitorId>,
    ) -> Result<Vec<ConversationId>, ApiError> {
        let mut found = Vec::new();
        let mut next_page = Some(FIRST_PAGE);
        while let Some(from) = next_page {
            let sessions = &self.sessions;
            let of_site = Some(site.clone());
            let page = sessions
                .list_changed_conversation_summaries(of_site, from, CONVERSATIONS_PER_PAGE)
                .await?;
            for summary in page.summaries {
                let sender = summary.customer.map(|signed| email_visitor_id(site, &signed.email));
                found.extend(sender.filter(|id| senders.contains(id)).map(|_| summary.id));
            }
            next_page = page.next_page;
        }
        Ok(found)
    }

    pub(super) async fn list_own_conversations(
        &self,
        site: &SiteId,
        record: &CustomerRecord,
    ) -> Result<Summaries, ApiError> {
        let mut found = Summaries::new();
        for &visitor in &record.visitors {
            let mut next_page = Some(FIRST_PAGE);
            while let Some(from) = next_page {
                let page = self
                    .sessions
                    .list_visitor_conversation_summaries(
                        site,
                        visitor,
                        from,
                        CONVERSATIONS_PER_PAGE,
                    )
                    .await?;

                found.extend(page.summaries.into_iter().map(|summary| (summary.id, summary)));
                if found.len() >= MAX_CUSTOMER_CONVERSATIONS {
                    let reason = format!("customer {} has too many conversations", record.id);
                    return Err(ApiError::InvalidState(reason));
                }
                next_page = page.next_page;
            }
        }
        Ok(found)
    }

    pub(super) async fn select_conversations(
        &self,
        site: &SiteId,
        record: &CustomerRecord,
    ) -> Result<CustomerConversations, ApiError> {
        let all = self.list_own_conversations(site, record).await?;
        let mut found = CustomerConversations { all, ..Default::default() };
        let mut links = vec![];
        for &conversation in found.all.keys() {
            let mut next_page = Some(Seq::ZERO);
            while let Some(after) = next_page {
                let page = self.sessions.scan_event_page(conversation, Audience::Internal, after);
                let Some(page) = ignore_damage(page.await)? else { break };
                for event in page.events.into_iter().flat_map(|e| event_from_proto(e, Seq::ZERO)) {
                    if let EventBody::Started { .. } = event.body {
                        found.other_visitors.insert(VisitorId::from_uuid(event.by.id));
                    } else if let EventBody::Activity(activity) = event.body {
                        links.extend(activity.linked_conversation());
                    }
                }
                next_page = page.next_page;
            }
        }

        links.retain(|linked| !found.all.contains_key(linked));
        for conversation in links {
            let Some(linked) = self.find_summary(conversation).await? else { continue };
            let reader = linked.email_address.as_ref().map(|to| email_visitor_id(site, to));
            if !reader.is_some_and(|reader| record.visitors.contains(&reader)) {
                found.unreadable.insert(conversation);
            }
            found.other_visitors.insert(VisitorId::from_uuid(linked.visitor.id));
            found.all.insert(conversation, linked);
        }
        found.other_visitors.retain(|visitor| !record.visitors.contains(visitor));
        Ok(found)
    }

    async fn find_summary(
        &self,
        conversation: ConversationId,
    ) -> Result<Option<ConversationSummary>, ApiError> {
        ignore_damage(self.sessions.read_conversation_summary(conversation, None).await)
    }
}

/// A damaged conversation must not keep the others from being erased.
fn ignore_damage<T>(read: Result<T, ApiError>) -> Result<Option<T>, ApiError> {
    match read {
        Err(ApiError::Internal(_) | ApiError::NotFound(_)) => Ok(None),
        read => read.map(Some),
    }
}
