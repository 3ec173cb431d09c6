//! The calls that read and change customers. A change that loses a race reads the records again.

use super::access::{
    CustomerView, load_customer_view, load_visible_customer, may_see_customer,
    reject_partly_hidden_customer, require_right_to_vouch, retain_visible,
};
use super::edits::{address_from_proto, apply_edits, check_limits};
use super::lookup::{
    EXTERNAL_ID_PREFIX, NO_CUSTOMER, began_with_claimed_email, list_conversations_of_record,
    list_latest_conversations, parse_customer_id,
};
use super::membership::{choose_membership, customer_with_company, customer_with_company_name};
use super::names::pass_on_name;
use super::reply_addresses::{correct_reply_addresses, reject_replacing_owning_address};
use crate::shared::api::{ApiCall, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::expected_version::check_expected_version;
use crate::shared::validate::check_filter_text;
use frontdesk_core::addresses::SenderCheck;
use frontdesk_core::ids::CustomerId;
use frontdesk_core::rejection;
use frontdesk_core::visitor_ids::derive_visitor_id;
use frontdesk_desk_core::customers::records::{CustomerEdit, CustomerRecord};
use frontdesk_desk_core::shared::content_version::NO_VERSION;
use frontdesk_desk_rpc::convert::customer::{customer_record_to_proto, customer_version};
use frontdesk_desk_rpc::desk_api::resolve_page_limit;
use frontdesk_desk_store::desk::{ChangeAttempts, empty_customer_record};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::json;
use std::collections::BTreeSet;

const MAX_SEARCHED_PAGES: usize = 20;

/// For searches of customers and of conversations.
pub(crate) const DEFAULT_PAGE_LIMIT: u32 = 25;
pub(crate) const MAX_PAGE_LIMIT: u32 = 100;

pub(crate) fn add_handlers(handlers: &mut FeatureHandlers) {
    handlers.add_idempotent(create_customer);
    handlers.add(get_customer);
    handlers.add(list_customers);
    handlers.add(update_customer);
    handlers.add(merge_customer);
}

async fn get_customer(
    call: ApiCall,
    request: v1::GetCustomerRequest,
) -> Result<v1::Customer, DeskError> {
    let view = load_customer_view(&call, &request.customer_id).await?;
    let record = view.shown_record();
    call.audit(record.id, json!({})).await?;
    match view {
        CustomerView::Stored(_) => customer_with_company(&call, record).await,
        CustomerView::Excerpt(_) => Ok(customer_record_to_proto(record)),
    }
}

async fn list_customers(
    call: ApiCall,
    request: v1::ListCustomersRequest,
) -> Result<v1::ListCustomersResponse, DeskError> {
    let limit = resolve_page_limit(request.page_size, DEFAULT_PAGE_LIMIT, MAX_PAGE_LIMIT)?;
    let query = check_filter_text("query", request.query)?;
    let query_hash = format!("{:08x}", derive_visitor_id(&query).as_uuid().as_fields().0);
    let before = request.page_token.strip_prefix(&query_hash);
    let before = before.and_then(|id| id.parse::<CustomerId>().ok());
    if before.is_none() && !request.page_token.is_empty() {
        return Err(ApiError::invalid_field("page_token", "does not belong to this query").into());
    }

    let (mut records, mut last) = list_visible_customers(&call, &query, before, limit).await?;
    if records.len() > limit as usize {
        records.truncate(limit as usize);
        last = records.last().map(|record| record.id);
    }

    let mut page = v1::ListCustomersResponse::default();
    page.next_page_token.extend(last.map(|id| format!("{query_hash}{id}")));
    for record in &records {
        let customer = customer_with_company_name(&call.desk.store, call.site(), record).await?;
        page.customers.push(v1::Customer { version: customer_version(record), ..customer });
    }

    let ids = Vec::from_iter(page.customers.iter().map(|customer| &customer.customer_id));
    call.audit(call.site(), json!({ "customers": ids })).await?;
    Ok(page)
}

/// Reads on until it has more than `limit`, or a page token would tell a limited agent that hidden
/// records match. Also returns the place at which it has given up.
async fn list_visible_customers(
    call: &ApiCall,
    query: &str,
    mut before: Option<CustomerId>,
    limit: u32,
) -> Result<(Vec<CustomerRecord>, Option<CustomerId>), DeskError> {
    let count = 1 + if call.caller.is_limited() { MAX_PAGE_LIMIT } else { limit };
    let mut visible = Vec::new();
    for _ in 0..MAX_SEARCHED_PAGES {
        let mut records = call.desk.store.list_customers(call.site(), query, before, count).await?;
        before = records.get(count as usize - 1).map(|record| record.id);
        retain_visible(call, &mut records).await?;
        visible.extend(records);
        if before.is_none() || visible.len() > limit as usize {
            break;
        }
    }
    Ok((visible, before))
}

async fn create_customer(
    call: ApiCall,
    request: v1::CreateCustomerRequest,
) -> Result<v1::Customer, DeskError> {
    // A repetition finds the record by this visitor, who never writes.
    let visitor = derive_visitor_id(&format!("call/{:?}", call.random_bytes));
    let [name, external_id, phone, note] =
        [request.name, request.external_id, request.phone, request.note]
            .map(|text| Some(text).filter(|text| !text.is_empty()));
    let mut edits =
        v1::UpdateCustomerRequest { name, external_id, phone, note, ..Default::default() };
    (edits.add_addresses, edits.attributes) = (request.addresses, request.attributes);

    let mut attempts = ChangeAttempts::default();
    while attempts.wait_for_next().await {
        if let Some(created) = call.desk.store.find_customer(call.site(), visitor).await? {
            // A repetition must not show what the record has learnt since in a queue of others.
            return Ok(match may_see_customer(&call, &created).await? {
                true => customer_with_company(&call, &created).await?,
                false => v1::Customer { customer_id: created.id.to_string(), ..Default::default() },
            });
        }
        let empty = empty_customer_record(visitor, call.author.at);
        if let Some(created) = try_edits(&call, empty, &edits).await? {
            return Ok(created);
        }
    }
    Err(contention_error())
}

async fn update_customer(
    call: ApiCall,
    mut request: v1::UpdateCustomerRequest,
) -> Result<v1::Customer, DeskError> {
    let visitor = parse_customer_id(call.site(), &request.customer_id)?;
    if request.allow_missing {
        let unsuitable = ApiError::invalid_field("allow_missing", "needs external_id=ID");
        let id = request.customer_id.strip_prefix(EXTERNAL_ID_PREFIX).ok_or(unsuitable)?;
        request.external_id.get_or_insert(id.to_owned());
    }

    // A limited agent must not learn whether the record is hidden or missing.
    let may_create = request.allow_missing && !call.caller.is_limited();
    let mut attempts = ChangeAttempts::default();
    while attempts.wait_for_next().await {
        let old = match load_visible_customer(&call, &request.customer_id).await {
            Err(error) if error == NO_CUSTOMER && may_create => {
                empty_customer_record(visitor, call.author.at)
            }
            found => found?,
        };
        if let Some(updated) = try_edits(&call, old, &request).await? {
            return Ok(updated);
        }
    }
    Err(contention_error())
}

async fn merge_customer(
    call: ApiCall,
    request: v1::MergeCustomerRequest,
) -> Result<v1::Customer, DeskError> {
    let mut attempts = ChangeAttempts::default();
    while attempts.wait_for_next().await {
        let kept = load_visible_customer(&call, &request.customer_id).await?;
        let other = load_visible_customer(&call, &request.other_customer_id).await?;
        if !kept.visitors.is_disjoint(&other.visitors) {
            return customer_with_company(&call, &other).await;
        }

        // Even an anonymous record may get an identity later, and would then share it.
        require_right_to_vouch(&call)?;

        let mut merged = kept.clone();
        merged.merge_with(call.site(), other.clone());
        // The staff has chosen between two names.
        if kept.name != other.name && !merged.name.is_empty() {
            merged.edits.insert(CustomerEdit::Name);
        }
        if let Some(answer) = try_replacing(&call, &[kept, other], merged.clone()).await? {
            pass_on_name(&call, call.site(), &merged, "").await?;
            return Ok(answer);
        }
    }
    Err(contention_error())
}

fn contention_error() -> DeskError {
    DeskError::Unavailable("others keep changing the customer".into())
}

/// `None` if it has lost a race.
async fn try_edits(
    call: &ApiCall,
    old: CustomerRecord,
    request: &v1::UpdateCustomerRequest,
) -> Result<Option<v1::Customer>, DeskError> {
    let site = call.site();
    let mut record = old.clone();
    let added = Vec::from_iter(request.add_addresses.iter().map(address_from_proto));
    let releases = call.desk.store.find_address_releases(site, &added).await?;
    apply_edits(site, &mut record, request, &releases)?;
    if let Some(id) = &request.company_id {
        record.company = choose_membership(call, id).await?;
    }

    // A visitor who has told nothing shows as an empty record, although none is stored.
    if old.version != 0 || request.expected_version != NO_VERSION {
        let next = customer_version(&record);
        check_expected_version(&request.expected_version, &customer_version(&old), &next)?;
    }

    // This also strengthens an address that the record has, and verifies it in a conversation.
    if request.add_addresses.iter().any(|added| added.verified) || request.release_removed_addresses
    {
        require_right_to_vouch(call)?;
    }
    check_new_identities(call, &old, &record).await?;
    reject_replacing_owning_address(call, &record, request).await?;
    if record.verified_visitors(site) != old.verified_visitors(site) {
        require_right_to_vouch(call)?;
        check_edit_from_conversation(call, &old, &record, &request.conversation_id).await?;
    }
    if !request.remove_addresses.is_empty() {
        reject_partly_hidden_customer(call, &old).await?;
    }

    // A mistyped address or id must become free for its real owner.
    for removed in &old.verified_visitors(site) - &record.verified_visitors(site) {
        if list_latest_conversations(&*call.sessions, site, removed, 1).await?.is_empty() {
            record.visitors.remove(&removed);
        }
    }

    let visitors = Vec::from_iter(record.visitors.iter().copied());
    let mut replaced = vec![old];
    for holder in call.desk.store.find_customers_of_visitors(site, &visitors).await?.into_values() {
        if replaced.iter().any(|known| known.id == holder.id) {
            continue;
        } else if !holder.visitors.is_disjoint(&replaced[0].visitors) {
            return Ok(None);
        } else if !(request.allow_missing && holder.external_id.is_empty()) {
            let id = holder.id;
            let reason = format!("customer {id} {}", rejection::CUSTOMER_EXISTS);
            return Err(ApiError::InvalidState(reason).into());
        }
        record.merge_with(site, holder.clone());
        replaced.push(holder);
    }

    // A CRM that sends all its addresses every night must not load all conversations.
    let mut edits = replaced[0].edits.iter().chain(&record.edits);
    let has_lost_address = edits.any(|edit| matches!(edit, CustomerEdit::RemovedAddress(_)));
    let is_routine = request.allow_missing && replaced[0].addresses == record.addresses;
    let stored = try_replacing(call, &replaced, record.clone()).await?;
    if stored.is_some() && (has_lost_address || !is_routine) {
        correct_reply_addresses(call, &record, request).await?;
    }
    let is_known_name = request.allow_missing && replaced[0].name == record.name;
    if stored.is_some() && request.name.is_some() && !is_known_name {
        pass_on_name(call, site, &record, &request.conversation_id).await?;
    }
    Ok(stored)
}

/// A stranger's email must not change the identities of a known customer, or get their words.
async fn check_edit_from_conversation(
    call: &ApiCall,
    old: &CustomerRecord,
    new: &CustomerRecord,
    conversation_id: &str,
) -> Result<(), DeskError> {
    if conversation_id.is_empty() {
        return Ok(());
    }

    let summaries = list_conversations_of_record(call, old).await?;
    let named = summaries.iter().find(|one| one.id.to_string() == conversation_id);
    let Some(named) = named else { return Ok(()) };
    let loses_address = named
        .verified_email()
        .is_some_and(|own| !new.addresses.iter().any(|kept| kept.equals_email(own.as_str())));
    let may_be_forged = old.is_better_verified_than(named);

    if may_be_forged || loses_address && named.reader_history.is_address_final {
        return Err(DeskError::Forbidden(rejection::CHANGE_COULD_LEAK.into()));
    }
    Ok(())
}

async fn check_new_identities(
    call: &ApiCall,
    old: &CustomerRecord,
    new: &CustomerRecord,
) -> Result<(), DeskError> {
    let identities = new.verified_visitors(call.site());
    if identities.is_subset(&old.verified_visitors(call.site())) {
        return Ok(());
    }

    let is_unchecked =
        old.best_sender_check() == SenderCheck::Unverified && new.external_id.is_empty();
    let is_weak = is_unchecked || old.has_unconfirmed_owner();
    if is_weak && !identities.is_subset(&old.visitors)
        || leaves_sender_claimed(call, old, new).await?
    {
        return Err(DeskError::Forbidden(rejection::ADDRESS_MAY_BE_FOREIGN.into()));
    }
    Ok(())
}

/// Whether a record gets its first identity while the sender of its emails stays a claim.
async fn leaves_sender_claimed(
    call: &ApiCall,
    old: &CustomerRecord,
    new: &CustomerRecord,
) -> Result<bool, DeskError> {
    if old.version == 0 || !old.verified_visitors(call.site()).is_empty() {
        return Ok(false);
    }

    let summaries = list_conversations_of_record(call, old).await?;
    let identities = new.verified_visitors(call.site());
    let emails = summaries.iter().filter(|summary| began_with_claimed_email(summary));
    let mut senders = emails.flat_map(|summary| &summary.addresses);
    Ok(senders.any(|sender| {
        !identities.iter().any(|id| sender.claim().has_or_had_owner(call.site(), *id))
    }))
}

async fn try_replacing(
    call: &ApiCall,
    old: &[CustomerRecord],
    mut new: CustomerRecord,
) -> Result<Option<v1::Customer>, DeskError> {
    if old.iter().any(|record| record.is_being_erased) {
        return Err(ApiError::InvalidState(rejection::CUSTOMER_BEING_ERASED.into()).into());
    }
    // A CRM that sends all its customers every night must not fill the audit log.
    if new.version != 0 && old.contains(&new) {
        return customer_with_company(call, &new).await.map(Some);
    }
    check_limits(&new)?;
    let merged = Vec::from_iter(old.iter().skip(1).map(|record| record.id));
    call.audit(new.id, json!({ "merged": merged })).await?;
    let is_stored =
        call.desk.store.replace_customers(call.site(), old, &mut new, call.author.at).await?;

    // A merge or a new address may change the company too, and with it the lists of companies.
    if is_stored && old.iter().any(|record| record.company_keys() != new.company_keys()) {
        let visitors = old.iter().chain([&new]).flat_map(|record| &record.visitors);
        let visitors = Vec::from_iter(BTreeSet::from_iter(visitors.copied()));
        call.desk.store.touch_inbox_rows(call.site(), &visitors).await?;
    }
    Ok(is_stored.then_some(customer_with_company(call, &new).await?))
}
