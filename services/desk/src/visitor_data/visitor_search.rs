//! Finds visitors by id or by e-mail address. Only a conversation's current address selects it,
//! and only a proven address selects conversations that name another one.

use super::VisitorDataService;
use frontdesk_core::conversation::{
    ContactStatus, ConversationSummary, EMAIL_ATTRIBUTE, EventBody,
};
use frontdesk_core::ids::{ConversationId, Seq, SiteId, VisitorId};
use frontdesk_core::mail::MailAddress;
use frontdesk_core::principal::Audience;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::convert::event_from_proto;
use frontdesk_rpc::{ApiError, ConversationPageStart};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Maximum number of conversations of one visitor: 20 MiB at about 1 KiB each.
const MAX_VISITOR_CONVERSATIONS: usize = 20_000;
/// Number of conversations in a page.
const CONVERSATIONS_PER_PAGE: u32 = 500;
const FIRST_PAGE: ConversationPageStart =
    ConversationPageStart { changed_since: Timestamp::ZERO, after_id: None };

/// A conversation's evidence for an address, from the weakest to the strongest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum AddressEvidence {
    /// The visitor has typed it. Also selects the visitor's conversations without an address.
    Claimed,
    /// Selects all conversations of the visitor.
    Proven,
}

impl VisitorDataService {
    pub(super) async fn find_visitors_with_conversations(
        &self,
        site: &SiteId,
        visitor: &str,
    ) -> Result<BTreeMap<VisitorId, Vec<ConversationSummary>>, ApiError> {
        let mut with_address = BTreeSet::new();
        let visitors = match visitor.parse::<VisitorId>() {
            Ok(id) => BTreeMap::from([(id, AddressEvidence::Proven)]),
            Err(_) if visitor.contains('@') => {
                self.find_visitors_by_email(site, visitor.trim(), &mut with_address).await?
            }
            Err(_) => {
                let reason =
                    "the visitor must be an id or an e-mail address, or begin with `customer:`";
                return Err(ApiError::InvalidArgument(reason.into()));
            }
        };
        let mut found = BTreeMap::new();
        for (visitor, evidence) in visitors {
            let mut list = self.list_conversations_of_visitor(site, visitor).await?;
            list.retain(|summary| {
                with_address.contains(&summary.id)
                    || evidence == AddressEvidence::Proven
                    || evidence == AddressEvidence::Claimed && summary.mail_address.is_none()
            });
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

    /// Searches all conversations of the site, and adds those that name it to `with_address`.
    async fn find_visitors_by_email(
        &self,
        site: &SiteId,
        email: &str,
        with_address: &mut BTreeSet<ConversationId>,
    ) -> Result<BTreeMap<VisitorId, AddressEvidence>, ApiError> {
        let (mut visitors, mut next_page) = (BTreeMap::new(), Some(FIRST_PAGE));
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
                if let Some(evidence) = self.find_address_evidence(summary, email).await? {
                    let visitor = VisitorId::from_uuid(summary.visitor.id);
                    let strongest = visitors.entry(visitor).or_insert(evidence);
                    *strongest = evidence.max(*strongest);
                    with_address.insert(summary.id);
                }
            }
            next_page = page.next_page;
        }
        Ok(visitors)
    }

    async fn find_address_evidence(
        &self,
        summary: &ConversationSummary,
        email: &str,
    ) -> Result<Option<AddressEvidence>, ApiError> {
        if has_proven_address(summary, email) {
            return Ok(Some(AddressEvidence::Proven));
        }
        // A summary names only an address to which Frontdesk can send.
        let current = match email.parse::<MailAddress>() {
            Ok(_) => summary.mail_address.clone(),
            Err(_) => self.find_last_typed_address(summary).await?,
        };
        Ok(current.filter(|own| is_same_email(own, email)).map(|_| AddressEvidence::Claimed))
    }

    async fn find_last_typed_address(
        &self,
        summary: &ConversationSummary,
    ) -> Result<Option<Arc<str>>, ApiError> {
        let mut address = summary.attributes.get(EMAIL_ATTRIBUTE).cloned();
        let has_contact = summary.contact_status == ContactStatus::Provided && !summary.erased;
        let mut next_page = has_contact.then_some(Seq::ZERO);
        while let Some(after) = next_page {
            let page = self.sessions.scan_event_page(summary.id, Audience::Internal, after).await?;
            for event in page.events.into_iter().flat_map(|e| event_from_proto(e, Seq::ZERO)) {
                if let EventBody::ContactProvided(contact) = event.body
                    && !contact.email.is_empty()
                {
                    address = Some(contact.email);
                }
            }
            next_page = page.next_page;
        }
        Ok(address)
    }
}

/// Whether `selector` certainly means the visitor of these conversations.
pub(super) fn is_proven_selector(selector: &str, conversations: &[ConversationSummary]) -> bool {
    selector.parse::<VisitorId>().is_ok()
        || conversations.iter().any(|summary| has_proven_address(summary, selector.trim()))
}

fn has_proven_address(summary: &ConversationSummary, email: &str) -> bool {
    let signed = summary.customer.as_ref().map(|customer| &customer.email);
    let proven = summary.mail_address.as_ref().filter(|_| summary.is_address_proven);
    signed.into_iter().chain(proven).any(|own| is_same_email(own, email))
}

fn is_same_email(value: &str, email: &str) -> bool {
    value.trim().eq_ignore_ascii_case(email)
}
