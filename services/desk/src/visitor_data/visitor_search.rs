//! Finds visitors by id or by e-mail address. The address may be a contact address, a customer's
//! address or one of the visitor's attributes.

use super::VisitorDataService;
use frontdesk_core::conversation::{ContactStatus, ConversationSummary};
use frontdesk_core::ids::{Seq, SiteId, VisitorId};
use frontdesk_core::principal::Audience;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::v1::event::Body;
use frontdesk_rpc::{ApiError, ConversationPageStart};
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of conversations of one visitor: 20 MiB at about 1 KiB each.
const MAX_VISITOR_CONVERSATIONS: usize = 20_000;
/// Number of conversations in a page.
const CONVERSATIONS_PER_PAGE: u32 = 500;
const FIRST_PAGE: ConversationPageStart =
    ConversationPageStart { changed_since: Timestamp::ZERO, after_id: None };

impl VisitorDataService {
    pub(super) async fn find_visitors_with_conversations(
        &self,
        site: &SiteId,
        visitor: &str,
    ) -> Result<BTreeMap<VisitorId, Vec<ConversationSummary>>, ApiError> {
        let visitors = match visitor.parse::<VisitorId>() {
            Ok(id) => BTreeSet::from([id]),
            Err(_) if visitor.contains('@') => {
                self.find_visitors_by_email(site, visitor.trim()).await?
            }
            Err(_) => {
                let reason =
                    "the visitor must be an id or an e-mail address, or begin with `customer:`";
                return Err(ApiError::InvalidArgument(reason.into()));
            }
        };
        let mut found = BTreeMap::new();
        for visitor in visitors {
            let list = self.list_conversations_of_visitor(site, visitor).await?;
            if !list.is_empty() {
                found.insert(visitor, list);
            }
        }
        if found.is_empty() {
            return Err(ApiError::NotFound("visitor".into()));
        }
        Ok(found)
    }

    /// All conversations of a visitor, oldest first.
    async fn list_conversations_of_visitor(
        &self,
        site: &SiteId,
        visitor: VisitorId,
    ) -> Result<Vec<ConversationSummary>, ApiError> {
        let (mut found, mut next_page) = (BTreeMap::new(), Some(FIRST_PAGE));
        while let Some(from) = next_page {
            let page = self
                .sessions
                .list_visitor_conversation_summaries(site, visitor, from, CONVERSATIONS_PER_PAGE)
                .await?;
            found.extend(page.summaries.into_iter().map(|summary| (summary.id, summary)));
            if found.len() >= MAX_VISITOR_CONVERSATIONS {
                let reason = format!("visitor {visitor} has too many conversations");
                return Err(ApiError::InvalidState(reason));
            }
            next_page = page.next_page;
        }
        Ok(found.into_values().collect())
    }

    /// Searches all conversations of the site.
    async fn find_visitors_by_email(
        &self,
        site: &SiteId,
        email: &str,
    ) -> Result<BTreeSet<VisitorId>, ApiError> {
        let (mut visitors, mut next_page) = (BTreeSet::new(), Some(FIRST_PAGE));
        while let Some(from) = next_page {
            let page = self
                .sessions
                .list_changed_conversation_summaries(
                    Some(site.clone()),
                    from,
                    CONVERSATIONS_PER_PAGE,
                )
                .await?;
            for summary in &page.summaries {
                let has_attribute =
                    summary.attributes.values().any(|value| is_same_email(value, email));
                let is_customer = summary
                    .customer
                    .as_ref()
                    .is_some_and(|customer| is_same_email(&customer.email, email));
                if has_attribute
                    || is_customer
                    || self.has_left_contact_email(summary, email).await?
                {
                    visitors.insert(VisitorId::from_uuid(summary.visitor.id));
                }
            }
            next_page = page.next_page;
        }
        Ok(visitors)
    }

    /// Whether the visitor has provided this address as a contact. The recipient of a transcript
    /// may be somebody else, and counts only if the conversation has no address of its own.
    async fn has_left_contact_email(
        &self,
        summary: &ConversationSummary,
        email: &str,
    ) -> Result<bool, ApiError> {
        let has_contact = summary.contact_status == ContactStatus::Provided;
        if !(has_contact || summary.transcript_requested) || summary.erased {
            return Ok(false);
        }
        let mut next_page = Some(Seq::ZERO);
        while let Some(after) = next_page {
            let page = self.sessions.scan_event_page(summary.id, Audience::Internal, after).await?;
            let has_email = page.events.iter().any(|event| match &event.body {
                Some(Body::ContactProvided(contact)) => is_same_email(&contact.email, email),
                // The system is the author of a visitor's request.
                Some(Body::TranscriptRequested(request)) => {
                    event.by.as_ref().is_some_and(|by| by.id.is_empty())
                        && summary.mail_address.is_none()
                        && is_same_email(&request.email, email)
                }
                _ => false,
            });
            if has_email {
                return Ok(true);
            }
            next_page = page.next_page;
        }
        Ok(false)
    }
}

fn is_same_email(value: &str, email: &str) -> bool {
    value.trim().eq_ignore_ascii_case(email)
}
