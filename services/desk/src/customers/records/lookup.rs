//! Finds a customer's record and latest conversations. It checks no rights, which `access` does.

use crate::shared::api::ApiCall;
use crate::shared::error::DeskError;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation_rpc::api::sessions::{
    ConversationFilter, ConversationPageStart, Sessions,
};
use frontdesk_core::addresses::{CustomerAddress, EMAIL_CHANNEL};
use frontdesk_core::ids::{ConversationId, SiteId, VisitorId};
use frontdesk_core::time::Timestamp;
use frontdesk_core::visitor_ids::{customer_visitor_id, email_visitor_id};
use frontdesk_desk_core::customers::records::{CustomerFacts, CustomerRecord};
use frontdesk_desk_store::desk::{DeskDatabase, empty_customer_record};
use frontdesk_rpc::ApiError;
use std::collections::HashSet;

pub(crate) const EMAIL_PREFIX: &str = "email=";
pub(super) const EXTERNAL_ID_PREFIX: &str = "external_id=";
pub(super) const NO_CUSTOMER: DeskError = DeskError::NotFound("customer");
/// Rights and new addresses cover this many of the latest conversations of each visitor.
pub(super) const MAX_CHECKED_CONVERSATIONS: u32 = 100;
/// Most visitors have fewer conversations.
const FEW_CONVERSATIONS: u32 = 4;
const CONVERSATIONS_PER_PAGE: u32 = 200;

/// Each way to name a customer leads to one of their visitors.
pub(crate) async fn resolve_customer_id(
    store: &DeskDatabase,
    site: &SiteId,
    text: &str,
) -> Result<VisitorId, DeskError> {
    let visitor = parse_customer_id(site, text)?;
    if text.starts_with(EMAIL_PREFIX) {
        Ok(store.find_current_owner(site, visitor).await?)
    } else {
        Ok(visitor)
    }
}

/// An address leads to its first owner.
pub(super) fn parse_customer_id(site: &SiteId, text: &str) -> Result<VisitorId, ApiError> {
    let value_of = |prefix| text.strip_prefix(prefix).filter(|value: &&str| !value.is_empty());
    let signed_in = value_of(EXTERNAL_ID_PREFIX).map(|id| customer_visitor_id(site, id));
    let sender = value_of(EMAIL_PREFIX).map(|address| email_visitor_id(site, address));
    signed_in.or(sender).or(text.parse().ok()).ok_or_else(|| {
        ApiError::invalid_field("customer_id", "must be a UUID, external_id=ID or email=ADDRESS")
    })
}

pub(super) async fn list_latest_conversations(
    sessions: &dyn Sessions,
    site: &SiteId,
    visitor: VisitorId,
    limit: u32,
) -> Result<Vec<ConversationSummary>, ApiError> {
    let filter = ConversationFilter::OfVisitor(visitor);
    sessions
        .list_conversation_summaries(site.clone(), filter, limit, SystemRight::CustomerRecords)
        .await
}

/// It may lack plain messages and read marks, because they would cost two more queries.
async fn find_latest_conversation(
    sessions: &dyn Sessions,
    site: &SiteId,
    visitor: VisitorId,
) -> Result<Option<ConversationSummary>, ApiError> {
    let from = ConversationPageStart { changed_since: Timestamp::ZERO, after_id: None };
    let mut oldest = sessions
        .list_visitor_conversation_summaries(
            site,
            visitor,
            from,
            FEW_CONVERSATIONS,
            SystemRight::CustomerRecords,
        )
        .await?;
    if oldest.next_page.is_none() {
        return Ok(oldest.summaries.pop());
    }
    Ok(list_latest_conversations(sessions, site, visitor, 1).await?.pop())
}

/// Does not wait for the courier. A visitor with conversations has at least an empty record.
pub(crate) async fn load_customer(
    store: &DeskDatabase,
    sessions: &dyn Sessions,
    site: &SiteId,
    visitor: VisitorId,
) -> Result<Option<CustomerRecord>, DeskError> {
    match find_latest_conversation(sessions, site, visitor).await? {
        Some(latest) => Ok(Some(load_customer_of_conversation(store, sessions, latest).await?)),
        None => Ok(store.find_customer(site, visitor).await?),
    }
}

async fn load_customer_of_conversation(
    store: &DeskDatabase,
    sessions: &dyn Sessions,
    mut summary: ConversationSummary,
) -> Result<CustomerRecord, DeskError> {
    let visitor = VisitorId::from_uuid(summary.visitor.id);
    let is_anonymous = visitor.as_uuid().get_version_num() == 7;
    // Lists leave the signed-in customer out. A damaged conversation must not prevent an erasure.
    if !is_anonymous
        && let Ok(complete) = sessions
            .read_conversation_summary(summary.id, SystemRight::CustomerRecords.into())
            .await
    {
        summary = complete;
    }

    if !CustomerFacts::of_conversation(&summary, &[]).is_empty()
        && let Some(record) = store.link_customer(&summary, &[]).await?
        && record.visitors.contains(&visitor)
    {
        return Ok(record);
    }

    let stored = store.find_customer(&summary.site, visitor).await?;
    Ok(stored.unwrap_or_else(|| empty_customer_record(visitor, summary.started_at)))
}

pub(super) async fn load_existing_customer(
    call: &ApiCall,
    visitor: VisitorId,
) -> Result<Option<CustomerRecord>, DeskError> {
    let store = &call.desk.store;
    let sessions = &*call.sessions;
    let site = call.site();

    // Erased conversations keep their visitor's id, but they make no customer.
    let mut latest = find_latest_conversation(sessions, site, visitor).await?;
    if latest.as_ref().is_some_and(|latest| latest.erased)
        && list_latest_conversations(sessions, site, visitor, 20).await?.iter().all(|c| c.erased)
    {
        latest = None;
    }

    Ok(match latest {
        Some(latest) => Some(load_customer_of_conversation(store, sessions, latest).await?),
        None => store.find_customer(site, visitor).await?,
    })
}

pub(super) async fn list_conversations_of_record(
    call: &ApiCall,
    record: &CustomerRecord,
) -> Result<Vec<ConversationSummary>, DeskError> {
    let mut summaries = Vec::new();
    for visitor in &record.visitors {
        let latest = list_latest_conversations(
            &*call.sessions,
            call.site(),
            *visitor,
            MAX_CHECKED_CONVERSATIONS,
        );
        summaries.extend(latest.await?.into_iter().filter(|summary| !summary.erased));
    }
    Ok(summaries)
}

/// Adds the older conversations whose replies go to one of `addresses`, however many there are.
pub(super) async fn list_conversations_with_recipients(
    call: &ApiCall,
    record: &CustomerRecord,
    addresses: &[CustomerAddress],
) -> Result<Vec<ConversationSummary>, DeskError> {
    let mut summaries = list_conversations_of_record(call, record).await?;
    if addresses.is_empty() {
        return Ok(summaries);
    }

    let mut listed = HashSet::<ConversationId>::from_iter(summaries.iter().map(|one| one.id));
    for visitor in &record.visitors {
        let first = ConversationPageStart { changed_since: Timestamp::ZERO, after_id: None };
        let mut next_page = Some(first);
        while let Some(from) = next_page {
            let page = call
                .sessions
                .list_visitor_conversation_summaries(
                    call.site(),
                    *visitor,
                    from,
                    CONVERSATIONS_PER_PAGE,
                    SystemRight::CustomerRecords,
                )
                .await?;
            for summary in page.summaries {
                let Some(to) = summary.email_address.as_deref() else { continue };
                if addresses.iter().any(|one| one.equals_email(to)) && listed.insert(summary.id) {
                    summaries.push(summary);
                }
            }
            next_page = page.next_page;
        }
    }
    Ok(summaries)
}

/// The replies went to the claimed address, so the conversation may have the words of its owner.
pub(super) fn began_with_claimed_email(summary: &ConversationSummary) -> bool {
    summary.channel.as_deref() == Some(EMAIL_CHANNEL) && !summary.has_known_owner()
}
