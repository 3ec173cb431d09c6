//! Decides what an agent who is limited to queues sees of a customer. A stored record opens
//! through a conversation of theirs with a verified message. No answer may tell whether a hidden
//! record exists.

use super::{
    MAX_CHECKED_CONVERSATIONS, NO_CUSTOMER, find_queue_limit, list_conversations_of_record,
    list_latest_conversations, load_existing_customer, resolve_customer_id,
};
use crate::api::Call;
use crate::error::DeskError;
use frontdesk_core::ids::{CustomerId, VisitorId};
use frontdesk_desk_core::customers::{AddressReleases, CustomerFacts, CustomerRecord};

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
    call: &Call,
    record: &CustomerRecord,
) -> Result<bool, DeskError> {
    let Some(queues) = find_queue_limit(call).await? else { return Ok(true) };
    let summaries = list_conversations_of_record(call, record).await?;
    Ok(summaries
        .iter()
        .any(|one| queues.allow_assigning(&call.caller, one) && record.is_opened_by(one)))
}

pub(crate) async fn load_customer_view(
    call: &Call,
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
    call: &Call,
    customer_id: &str,
) -> Result<CustomerRecord, DeskError> {
    match load_customer_view(call, customer_id).await? {
        CustomerView::Stored(record) => {
            reject_restricted_adviser(call, &record).await?;
            Ok(record)
        }
        CustomerView::Excerpt(_) => {
            let reason = "the conversation has no verified message of this customer; ask a supervisor to confirm it";
            Err(DeskError::Forbidden(reason.into()))
        }
    }
}

async fn reject_restricted_adviser(call: &Call, record: &CustomerRecord) -> Result<(), DeskError> {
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
    Err(DeskError::Forbidden(
        "no conversation with a verified message of the customer is assigned to you".into(),
    ))
}

async fn load_excerpt(call: &Call, visitor: VisitorId) -> Result<CustomerRecord, DeskError> {
    let site = call.site();
    let queues = find_queue_limit(call).await?.unwrap_or_default();
    let mut served =
        list_latest_conversations(&*call.sessions, site, visitor, MAX_CHECKED_CONVERSATIONS)
            .await?;
    served.retain(|one| !one.erased && queues.allow_assigning(&call.caller, one));

    let since = served.iter().map(|one| one.started_at).min().ok_or(NO_CUSTOMER)?;
    let mut excerpt = CustomerRecord::new(CustomerId::from_uuid(visitor.as_uuid()), since);
    for summary in &served {
        let facts = CustomerFacts::of_conversation(summary, &[]);
        excerpt.learn_facts(site, &facts, &[], &AddressReleases::default());
    }
    Ok(excerpt)
}
