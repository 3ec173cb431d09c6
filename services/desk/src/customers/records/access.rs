//! Decides what an agent who is limited to queues sees of a customer. A stored record opens
//! through a conversation of theirs with a verified message. No answer may tell whether a hidden
//! record exists.

use super::lookup::{
    MAX_CHECKED_CONVERSATIONS, NO_CUSTOMER, list_conversations_of_record,
    list_latest_conversations, load_existing_customer, resolve_customer_id,
};
use crate::shared::api::ApiCall;
use crate::shared::error::DeskError;
use crate::shared::feature_deps::FeatureDeps;
use frontdesk_conversation::ConversationSummary;
use frontdesk_core::ids::{CustomerId, QueueId, SiteId, VisitorId};
use frontdesk_core::principal::UserRole;
use frontdesk_core::rejection;
use frontdesk_desk_core::customers::records::{AddressReleases, CustomerFacts, CustomerRecord};
use frontdesk_desk_store::desk::as_list;
use frontdesk_desk_store::sql;

pub(crate) enum CustomerView {
    Stored(CustomerRecord),
    /// Repeats only what the caller's own conversations say. It has no cards and takes no change.
    Excerpt(CustomerRecord),
}

impl CustomerView {
    pub(crate) fn shown_record(&self) -> &CustomerRecord {
        let (Self::Stored(record) | Self::Excerpt(record)) = self;
        record
    }
}

pub(super) async fn may_see_customer(
    call: &ApiCall,
    record: &CustomerRecord,
) -> Result<bool, DeskError> {
    if !call.caller.is_limited() {
        return Ok(true);
    }
    let summaries = list_conversations_of_record(call, record).await?;
    Ok(summaries
        .iter()
        .any(|one| one.is_within_limits_of(&call.caller) && record.is_opened_by(one)))
}

pub(crate) async fn load_customer_view(
    call: &ApiCall,
    customer_id: &str,
) -> Result<CustomerView, DeskError> {
    let visitor = resolve_customer_id(&call.desk.store, call.site(), customer_id).await?;
    let record = load_existing_customer(call, visitor).await?.ok_or(NO_CUSTOMER)?;
    if may_see_customer(call, &record).await? {
        return Ok(CustomerView::Stored(record));
    }
    load_excerpt(call, visitor).await.map(CustomerView::Excerpt)
}

/// For a change, and for everything else that needs the stored record.
pub(super) async fn load_visible_customer(
    call: &ApiCall,
    customer_id: &str,
) -> Result<CustomerRecord, DeskError> {
    match load_customer_view(call, customer_id).await? {
        CustomerView::Stored(record) => {
            reject_restricted_adviser(call, &record).await?;
            Ok(record)
        }
        CustomerView::Excerpt(_) => {
            Err(DeskError::Forbidden(rejection::NO_VERIFIED_MESSAGE.into()))
        }
    }
}

async fn reject_restricted_adviser(
    call: &ApiCall,
    record: &CustomerRecord,
) -> Result<(), DeskError> {
    if call.caller.role.may_pick() {
        return Ok(());
    }
    let summaries = list_conversations_of_record(call, record).await?;
    if summaries
        .iter()
        .any(|one| one.assignee_id() == call.caller.agent_id() && record.is_opened_by(one))
    {
        return Ok(());
    }
    Err(DeskError::Forbidden(rejection::NO_VERIFIED_MESSAGE_ASSIGNED.into()))
}

async fn load_excerpt(call: &ApiCall, visitor: VisitorId) -> Result<CustomerRecord, DeskError> {
    let site = call.site();
    let mut served =
        list_latest_conversations(&*call.sessions, site, visitor, MAX_CHECKED_CONVERSATIONS)
            .await?;
    served.retain(|one| !one.erased && one.is_within_limits_of(&call.caller));

    let since = served.iter().map(|one| one.started_at).min().ok_or(NO_CUSTOMER)?;
    let mut excerpt = CustomerRecord::new(CustomerId::from_uuid(visitor.as_uuid()), since);
    for summary in &served {
        let facts = CustomerFacts::of_conversation(summary, &[]);
        excerpt.learn_facts(site, &facts, &[], &AddressReleases::default());
    }
    Ok(excerpt)
}

/// First asks the inbox, which is faster than `may_see_customer`, but may be behind and ignores
/// guests.
pub(super) async fn retain_visible(
    call: &ApiCall,
    records: &mut Vec<CustomerRecord>,
) -> Result<(), DeskError> {
    if !call.caller.is_limited() {
        return Ok(());
    }
    let select = sql!(
        "SELECT DISTINCT visitor, queue, coalesce(assignee = $3, false) FROM inbox
        WHERE site = $1 AND visitor = ANY($2) AND phase <> 'erased'",
        call.site(),
        as_list(records.iter().flat_map(|record| &record.visitors)),
        call.caller.id,
    );
    let mut rows: Vec<(VisitorId, QueueId, bool)> =
        call.desk.store.fetch_all(select, |r| Ok((r.read()?, r.read_name()?, r.read()?))).await?;
    rows.retain(|(_, queue, is_assignee)| *is_assignee || call.caller.queues.include(queue));
    for record in std::mem::take(records) {
        let is_listed = rows.iter().any(|(visitor, ..)| record.visitors.contains(visitor));
        if is_listed && may_see_customer(call, &record).await? {
            records.push(record);
        }
    }
    Ok(())
}

/// A flood of forged emails can push a hidden conversation out of the list.
fn may_omit_conversations(summaries: &[ConversationSummary]) -> bool {
    summaries.len() >= MAX_CHECKED_CONVERSATIONS as usize
}

/// Gives each visitor the name of their record, unless it may be hidden from an agent of the queue.
/// This cannot depend on the reader, because all readers share the rows of pushed lists.
pub(crate) async fn apply_visible_names(
    context: &FeatureDeps,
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
    context: &FeatureDeps,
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
pub(super) async fn reject_partly_hidden_customer(
    call: &ApiCall,
    record: &CustomerRecord,
) -> Result<(), DeskError> {
    if !call.caller.is_limited() {
        return Ok(());
    }
    let summaries = list_conversations_of_record(call, record).await?;
    if !may_omit_conversations(&summaries)
        && summaries.iter().all(|summary| summary.is_within_limits_of(&call.caller))
    {
        return Ok(());
    }
    Err(DeskError::Forbidden(rejection::CUSTOMER_PARTLY_HIDDEN.into()))
}

/// Cards would show the orders of any person that a limited agent names.
pub(crate) fn require_right_to_vouch(call: &ApiCall) -> Result<(), DeskError> {
    let reason = rejection::IDENTITIES_NEED_ALL_QUEUES;
    if call.caller.is_limited() { Err(DeskError::Forbidden(reason.into())) } else { Ok(()) }
}

/// A hidden record counts as none, or a list would tell which addresses and ids belong together.
pub(crate) async fn visitors_of_customer(
    call: &ApiCall,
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
pub(crate) async fn reject_hidden_customer(call: &ApiCall, id: VisitorId) -> Result<(), DeskError> {
    match call.desk.store.find_customer(call.site(), id).await? {
        Some(record) if !may_see_customer(call, &record).await? => {
            Err(DeskError::Forbidden(rejection::NO_VERIFIED_MESSAGE_IN_QUEUES.into()))
        }
        _ => Ok(()),
    }
}
