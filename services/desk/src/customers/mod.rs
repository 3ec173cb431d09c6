//! Finds the records of customers, for the API and for other features. `visitor_data` exports and
//! erases them. The audit log must get only their ids.

mod access;
mod api;
mod edits;
mod imported;
#[cfg(test)]
mod impostor_tests;
mod membership;
#[cfg(test)]
mod release_tests;
mod reply_addresses;
#[cfg(test)]
mod tests;

pub(crate) use access::{CustomerView, load_customer_view};
pub(crate) use edits::apply_attribute_edits;
pub(crate) use imported::ImportedValues;
pub(crate) use membership::{customer_with_company_name, load_visible_company};

use crate::api::{Call, DeskContext};
use crate::error::DeskError;
use crate::feature::Feature;
use access::{load_visible_customer, may_see_customer};
use frontdesk_core::addresses::{ClaimedAddress, CustomerAddress, EMAIL_CHANNEL, VerifiedAddress};
use frontdesk_core::conversation::{ConversationSummary, SignedCustomer};
use frontdesk_core::email_address::EmailAddress;
use frontdesk_core::ids::{AgentId, QueueId, SiteId, VisitorId};
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::Timestamp;
use frontdesk_core::visitor_ids::{customer_visitor_id, email_visitor_id};
use frontdesk_desk_core::customers::{AddressReleases, CustomerFacts, CustomerRecord};
use frontdesk_desk_core::site::queue_limit::ReadableQueues;
use frontdesk_desk_store::desk::{DeskDatabase, FeatureTables, as_list, empty_customer_record};
use frontdesk_desk_store::sql;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::sessions::{ConversationFilter, ConversationPageStart, Sessions};
use std::sync::Arc;

pub(crate) const FEATURE: Feature =
    Feature { tables: FeatureTables::NONE, handlers: &[api::add_handlers], jobs: &[] };

/// For searches of customers and of conversations.
pub(crate) const DEFAULT_PAGE_LIMIT: u32 = 25;
pub(crate) const MAX_PAGE_LIMIT: u32 = 100;

pub(crate) const EMAIL_PREFIX: &str = "email=";
const EXTERNAL_ID_PREFIX: &str = "external_id=";
const NO_CUSTOMER: DeskError = DeskError::NotFound("customer");
/// Rights and corrections cover this many of the latest conversations of each visitor.
const MAX_CHECKED_CONVERSATIONS: u32 = 100;
/// Most visitors have fewer conversations.
const FEW_CONVERSATIONS: u32 = 4;

/// The customer of a new conversation.
pub(crate) struct ReferencedCustomer {
    pub(crate) record: CustomerRecord,
    /// For a conversation outside the widget.
    pub(crate) visitor: VisitorId,
    pub(crate) email: Option<CustomerAddress>,
    /// For a conversation in the widget.
    pub(crate) signed_in: Option<(VisitorId, Arc<SignedCustomer>)>,
}

/// Each way to name a customer leads to one of their visitors.
pub(crate) async fn resolve_customer_id(
    store: &DeskDatabase,
    site: &SiteId,
    text: &str,
) -> Result<VisitorId, DeskError> {
    let visitor = parse_customer_id(site, text)?;
    match text.starts_with(EMAIL_PREFIX) {
        true => Ok(store.find_current_owner(site, visitor).await?),
        false => Ok(visitor),
    }
}

/// An address leads to its first owner.
fn parse_customer_id(site: &SiteId, text: &str) -> Result<VisitorId, ApiError> {
    let value_of = |prefix| text.strip_prefix(prefix).filter(|value: &&str| !value.is_empty());
    let signed_in = value_of(EXTERNAL_ID_PREFIX).map(|id| customer_visitor_id(site, id));
    let sender = value_of(EMAIL_PREFIX).map(|address| email_visitor_id(site, address));
    signed_in.or(sender).or(text.parse().ok()).ok_or_else(|| {
        ApiError::invalid_field("customer_id", "must be a UUID, external_id=ID or email=ADDRESS")
    })
}

async fn list_latest_conversations(
    sessions: &dyn Sessions,
    site: &SiteId,
    visitor: VisitorId,
    limit: u32,
) -> Result<Vec<ConversationSummary>, ApiError> {
    let filter = ConversationFilter::OfVisitor(visitor);
    sessions.list_conversation_summaries(site.clone(), filter, limit).await
}

/// It may lack plain messages and read marks, because they would cost two more queries.
async fn find_latest_conversation(
    sessions: &dyn Sessions,
    site: &SiteId,
    visitor: VisitorId,
) -> Result<Option<ConversationSummary>, ApiError> {
    let from = ConversationPageStart { changed_since: Timestamp::ZERO, after_id: None };
    let mut oldest = sessions
        .list_visitor_conversation_summaries(site, visitor, from, FEW_CONVERSATIONS)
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
        && let Ok(complete) = sessions.read_conversation_summary(summary.id, None).await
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

async fn load_existing_customer(
    call: &Call,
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

/// `None` if the caller sees all customers.
pub(crate) async fn find_queue_limit(call: &Call) -> Result<Option<ReadableQueues>, DeskError> {
    if call.caller.role.may_supervise() {
        return Ok(None);
    }
    let site = call.site();
    let agent = AgentId::from_uuid(call.caller.id);
    let config = call.desk.find_site_config(site).await?;
    let account = call.desk.find_agent_account(site, agent).await?;
    let (config, account) = config.zip(account).ok_or(DeskError::NotFound("account"))?;
    Ok(Some(ReadableQueues::of_account(&config, &account)).filter(ReadableQueues::is_limited))
}

/// First asks the inbox, which is faster than `may_see_customer`, but may be behind and ignores
/// guests.
async fn retain_visible(call: &Call, records: &mut Vec<CustomerRecord>) -> Result<(), DeskError> {
    let Some(queues) = find_queue_limit(call).await? else { return Ok(()) };
    let select = sql!(
        "SELECT DISTINCT visitor, queue, coalesce(assignee = $3, false) FROM inbox
        WHERE site = $1 AND visitor = ANY($2) AND phase <> 'erased'",
        call.site(),
        as_list(records.iter().flat_map(|record| &record.visitors)),
        call.caller.id,
    );
    let mut rows: Vec<(VisitorId, QueueId, bool)> =
        call.desk.store.fetch_all(select, |r| Ok((r.read()?, r.read_name()?, r.read()?))).await?;
    rows.retain(|(_, queue, is_assignee)| *is_assignee || queues.include(queue));
    for record in std::mem::take(records) {
        let is_listed = rows.iter().any(|(visitor, ..)| record.visitors.contains(visitor));
        if is_listed && may_see_customer(call, &record).await? {
            records.push(record);
        }
    }
    Ok(())
}

async fn list_conversations_of_record(
    call: &Call,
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

/// A flood of forged emails can push a hidden conversation out of the list.
fn may_omit_conversations(summaries: &[ConversationSummary]) -> bool {
    summaries.len() >= MAX_CHECKED_CONVERSATIONS as usize
}

/// Gives each visitor the name of their record, unless it may be hidden from an agent of the queue.
/// This cannot depend on the reader, because all readers share the rows of pushed lists.
pub(crate) async fn apply_visible_names(
    context: &DeskContext,
    site: &SiteId,
    summaries: &mut [ConversationSummary],
) -> Result<(), DeskError> {
    let config = context.desk.find_site_config(site).await?;
    let is_limited = config.is_none_or(|config| config.privacy.limit_agents_to_own_queues);

    let mut kept_names = Vec::new();
    for (index, summary) in summaries.iter().enumerate() {
        if summary.reader_history.lacks_verified_message
            && has_restricted_agent(context, summary).await?
        {
            kept_names.push((index, summary.visitor.name.clone()));
        }
    }

    context.desk.store.apply_customer_names(site, summaries, is_limited).await?;
    for (index, name) in kept_names {
        summaries[index].visitor.name = name;
    }
    Ok(())
}

async fn has_restricted_agent(
    context: &DeskContext,
    summary: &ConversationSummary,
) -> Result<bool, DeskError> {
    for agent in Vec::from_iter(summary.current_agents()) {
        let account = context.desk.find_agent_account(&summary.site, agent).await?;
        if account.is_some_and(|account| account.role == UserRole::RestrictedAgent) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// For a change that affects all conversations of the customer.
async fn reject_partly_hidden_customer(
    call: &Call,
    record: &CustomerRecord,
) -> Result<(), DeskError> {
    let Some(queues) = find_queue_limit(call).await? else { return Ok(()) };
    let summaries = list_conversations_of_record(call, record).await?;
    if !may_omit_conversations(&summaries)
        && summaries.iter().all(|summary| queues.allow_assigning(&call.caller, summary))
    {
        return Ok(());
    }
    Err(DeskError::Forbidden("the customer also has conversations outside your queues".into()))
}

/// The replies went to the claimed address, so the conversation may have the words of its owner.
fn began_with_claimed_email(summary: &ConversationSummary) -> bool {
    summary.channel.as_deref() == Some(EMAIL_CHANNEL) && !summary.has_known_owner()
}

/// Cards would show the orders of any person that a limited agent names.
pub(crate) async fn require_right_to_vouch(call: &Call) -> Result<(), DeskError> {
    let reason = "only an agent of all queues may merge customers, change their identities or add forms to them";
    find_queue_limit(call).await?.map_or(Ok(()), |_| Err(DeskError::Forbidden(reason.into())))
}

/// A hidden record counts as none, or a list would tell which addresses and ids belong together.
pub(crate) async fn visitors_of_customer(
    call: &Call,
    customer_id: &str,
) -> Result<Vec<VisitorId>, DeskError> {
    let visitor = resolve_customer_id(&call.desk.store, call.site(), customer_id).await?;
    match call.desk.store.find_customer(call.site(), visitor).await? {
        Some(record) if may_see_customer(call, &record).await? => {
            Ok(record.visitors.into_iter().collect())
        }
        _ => Ok(vec![visitor]),
    }
}

/// For an action that affects the customer outside one conversation.
pub(crate) async fn reject_hidden_customer(call: &Call, id: VisitorId) -> Result<(), DeskError> {
    match call.desk.store.find_customer(call.site(), id).await? {
        Some(record) if !may_see_customer(call, &record).await? => {
            Err(DeskError::Forbidden("the customer has no verified message in your queues".into()))
        }
        _ => Ok(()),
    }
}

/// Never merges records. An agent who is limited to some queues finds only their customers.
pub(crate) async fn find_or_create_customer(
    call: &Call,
    reference: &v1::CustomerReference,
) -> Result<ReferencedCustomer, DeskError> {
    if !reference.customer_id.is_empty() {
        load_visible_customer(call, &reference.customer_id).await?;
    }
    let store = &call.desk.store;
    let mut facts =
        read_customer_reference(store, call.site(), call.author.at, reference, false).await?;
    if find_queue_limit(call).await?.is_some() {
        load_visible_customer(call, &facts.visitor.to_string()).await?;
        // Their word must not strengthen the evidence for an address.
        for address in &mut facts.addresses {
            *address = CustomerAddress::Claimed(address.claim().clone());
        }
    }
    store_referenced_customer(store, call.site(), &facts).await
}

/// With `may_vouch`, an address beside an external id counts as verified.
pub(crate) async fn read_customer_reference(
    store: &DeskDatabase,
    site: &SiteId,
    at: Timestamp,
    reference: &v1::CustomerReference,
    may_vouch: bool,
) -> Result<CustomerFacts, DeskError> {
    let address: Option<EmailAddress> =
        crate::api::parse_optional("customer.email", reference.email.trim())?;
    let (visitor, external_id) = if !reference.customer_id.is_empty() {
        (resolve_customer_id(store, site, &reference.customer_id).await?, String::new())
    } else if !reference.external_id.is_empty() {
        (customer_visitor_id(site, &reference.external_id), reference.external_id.clone())
    } else {
        let missing =
            ApiError::invalid_field("customer", "needs an id, an external id or an email");
        let first_owner = email_visitor_id(site, address.as_ref().ok_or(missing)?.as_str());
        (store.find_current_owner(site, first_owner).await?, String::new())
    };

    // A mistyped recipient must not merge two customers.
    let is_vouched_for = reference.customer_id.is_empty() && (external_id.is_empty() || may_vouch);
    let claim = address.map(|address| ClaimedAddress::email(address.as_str()));
    let given = claim.map(|claim| edits::address_from_staff(claim, is_vouched_for));
    let name = reference.name.trim().to_owned();
    let addresses = Vec::from_iter(given);
    let facts =
        CustomerFacts { name, external_id, addresses, ..CustomerFacts::nothing_about(visitor, at) };
    let mut alone = empty_customer_record(visitor, at);
    alone.learn_facts(site, &facts, &[], &AddressReleases::default());
    edits::check_limits(&alone)?;
    Ok(facts)
}

pub(crate) async fn store_referenced_customer(
    store: &DeskDatabase,
    site: &SiteId,
    facts: &CustomerFacts,
) -> Result<ReferencedCustomer, DeskError> {
    let visitor = facts.visitor;
    let given = facts.addresses.first().cloned();
    let record = store.learn_customer_facts(site, facts).await?.ok_or_else(|| {
        ApiError::InvalidState("the customer is anonymous or is being erased".into())
    })?;

    // The record decides, because another customer may own the given address.
    let email = match given.map(|given| given.claim().clone()) {
        Some(claim) => {
            record.find_address(&claim).cloned().or(Some(CustomerAddress::Claimed(claim)))
        }
        None => record.addresses.iter().find(|known| known.is_email()).cloned(),
    };
    let verified = email.as_ref().and_then(CustomerAddress::verified);
    let signed_in = Some(record.external_id.as_str()).filter(|id| !id.is_empty()).map(|id| {
        let signed = SignedCustomer {
            id: id.into(),
            name: record.name.as_str().into(),
            email: verified.map_or("", VerifiedAddress::as_str).into(),
            email_verification: verified.map(VerifiedAddress::verification),
            ..SignedCustomer::default()
        };
        (customer_visitor_id(site, id), Arc::new(signed))
    });
    let sender = verified.map(|email| record.visitor_of_address(site, email));
    let visitor = sender.or(signed_in.as_ref().map(|(id, _)| *id)).unwrap_or(visitor);
    Ok(ReferencedCustomer { record, visitor, email, signed_in })
}
