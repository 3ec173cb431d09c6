//! Stores records of the import format, from the API and from the adapters of other desks. It must
//! never send anything, and never bring back an erased customer.
//!
//! An import may be interrupted, and a team usually runs it again on the day that it moves. So all
//! ids are derived from those of the other system, and any step may be repeated. Odd values are
//! repaired first (`repair`), so that one field does not cost a whole conversation.
//!
//! Old messages must not cause emails, pushes or webhooks. Each run therefore ends with the event
//! `Imported`, and the conversation's `ImportMark` remembers the first event that neither an import
//! nor a timer has caused. Until then only lists, reports and search get the events, a later run
//! may still change the state, and the import can be taken back. The search index also finds the
//! old numbers and Message-IDs, so a reply to an email of the old desk finds its conversation.
//!
//! Taking an import back is an erasure that also empties the conversation's figures (`undo`). An
//! erased conversation stays erased, so `imported_conversations` then names a new id for the next
//! run.

mod api;
mod articles;
mod canned_replies;
mod companies;
mod conversations;
mod customers;
mod files;
mod history;
mod known_messages;
mod repair;
mod store;
#[cfg(test)]
mod tests;
mod undo;

pub(crate) use api::audit_once_an_hour;
pub(crate) use files::{FileSource, MAX_FILE_BYTES};
pub(crate) use undo::take_back_page;

use crate::api::DeskContext;
use crate::articles::ArticleCache;
use crate::configuration::SiteDocuments;
use crate::customers::{EMAIL_PREFIX, resolve_customer_id};
use crate::error::DeskError;
use crate::feature::Feature;
use frontdesk_core::conversation::IMPORTED_MESSAGE_PREFIX;
use frontdesk_core::email_address::EmailAddress;
use frontdesk_core::ids::{ClientMsgId, Seq, SiteId, VisitorId};
use frontdesk_core::time::Timestamp;
use frontdesk_core::visitor_ids::customer_visitor_id;
use frontdesk_desk_core::audit::AuditAuthor;
use frontdesk_desk_core::site::{AgentAccount, SiteConfig};
use frontdesk_proto::v1::import_record::Record;
use frontdesk_proto::v1::{self, ImportOutcome};
use frontdesk_rpc::ApiError;
use futures::future::join_all;
use sha2::{Digest as _, Sha256};
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::sync::Semaphore;
use uuid::Uuid;

pub(crate) const FEATURE: Feature<ImportTargets> =
    Feature { tables: store::TABLES, handlers: &[api::add_handlers], jobs: &[] };

/// In an export, the `external_id` of a conversation that began here is this and its id.
pub(crate) const EXPORTED_ID_PREFIX: &str = "frontdesk:";

/// Leaves room in the databases' queues for the calls of live chats.
const CONCURRENT_CUSTOMERS: usize = 20;
/// Each is in memory as a whole.
const CONCURRENT_FILES: usize = 2;

/// The features that keep canned replies and articles.
pub(crate) struct ImportTargets {
    pub(crate) documents: Arc<SiteDocuments>,
    pub(crate) articles: Arc<ArticleCache>,
}

/// Lives for one batch of records.
pub(crate) struct Importer<'a> {
    context: &'a DeskContext,
    site: Arc<SiteConfig>,
    author: AuditAuthor,
    /// Names the other system, for `take_back_page`.
    source: &'a str,
    files: &'a dyn FileSource,
    targets: &'a ImportTargets,
    file_turns: Semaphore,
    accounts: Vec<AgentAccount>,
}

impl<'a> Importer<'a> {
    pub(crate) async fn open(
        context: &'a DeskContext,
        site: &SiteId,
        author: AuditAuthor,
        source: &'a str,
        files: &'a dyn FileSource,
        targets: &'a ImportTargets,
    ) -> Result<Self, ApiError> {
        let accounts = context.desk.store.list_accounts(site).await.map_err(DeskError::from)?;
        let site = context.desk.find_site_config(site).await?.ok_or(DeskError::NotFound("site"))?;
        let file_turns = Semaphore::new(CONCURRENT_FILES);
        Ok(Self { context, site, author, source, files, targets, file_turns, accounts })
    }

    /// Fails only if the whole batch should be repeated.
    pub(crate) async fn import_records(
        &self,
        records: Vec<v1::ImportRecord>,
    ) -> Result<Vec<v1::ImportResult>, ApiError> {
        let mut results = BTreeMap::new();
        let mut customers = Vec::new();
        let mut replies = Vec::new();
        let mut conversations = Vec::new();
        for (index, v1::ImportRecord { record }) in records.into_iter().enumerate() {
            let mut add = |result: Result<v1::ImportResult, ApiError>| {
                results.insert(index, result.or_else(reject_record)?);
                Ok::<(), ApiError>(())
            };
            match record {
                Some(Record::Conversation(given)) => conversations.push((index, given)),
                Some(Record::Customer(given)) => customers.push((index, given)),
                Some(Record::CannedReply(given)) => replies.push((index, given)),
                Some(Record::Company(given)) => add(self.import_company(given).await)?,
                Some(Record::Article(given)) => add(self.import_article(given).await)?,
                None => add(Err(ApiError::invalid_field("record", "is empty")))?,
            }
        }

        for group in customers.chunks(CONCURRENT_CUSTOMERS) {
            let imports =
                Vec::from_iter(group.iter().map(|(_, given)| self.import_customer(given.clone())));
            for (result, (index, _)) in join_all(imports).await.into_iter().zip(group) {
                results.insert(*index, result.or_else(reject_record)?);
            }
        }
        let (indexes, replies): (Vec<usize>, Vec<_>) = replies.into_iter().unzip();
        results.extend(indexes.into_iter().zip(self.import_canned_replies(replies).await?));
        let (indexes, conversations): (Vec<usize>, Vec<_>) = conversations.into_iter().unzip();
        results.extend(indexes.into_iter().zip(self.import_conversations(conversations).await?));
        Ok(results.into_values().collect())
    }

    /// Also by an address that the record only claims.
    async fn is_customer_erased(&self, customer: &v1::CustomerReference) -> Result<bool, ApiError> {
        let store = &self.context.desk.store;
        let site = &self.site.id;
        let mut visitors = Vec::from_iter(customer.customer_id.parse::<VisitorId>().ok());
        if !customer.external_id.is_empty() {
            visitors.push(customer_visitor_id(site, &customer.external_id));
        }
        if let Ok(address) = customer.email.trim().parse::<EmailAddress>() {
            let name = format!("{EMAIL_PREFIX}{}", address.as_str());
            visitors.push(resolve_customer_id(store, site, &name).await?);
        }
        Ok(store.is_any_visitor_erased(site, &visitors).await.map_err(DeskError::from)?)
    }
}

fn import_result(outcome: ImportOutcome, id: impl ToString) -> v1::ImportResult {
    v1::ImportResult { outcome: outcome.into(), id: id.to_string(), ..Default::default() }
}

/// An error that is not the record's fault stays an error.
fn reject_record(error: ApiError) -> Result<v1::ImportResult, ApiError> {
    if error.is_retryable() || matches!(error, ApiError::Internal(_)) {
        return Err(error);
    }
    Ok(v1::ImportResult {
        problem: error.to_string(),
        ..import_result(ImportOutcome::Rejected, "")
    })
}

/// A UUID of version 8, which no client may choose for a conversation.
pub(crate) fn derive_uuid(site: &SiteId, kind: &str, key: &str) -> Uuid {
    hash_to_uuid(&format!("import {kind} {site} {key}"))
}

/// A hash, because ids outlast an erasure. A result maps to itself, so an export keeps its ids.
pub(crate) fn imported_message_id(external_id: &str) -> ClientMsgId {
    let own = external_id.strip_prefix(IMPORTED_MESSAGE_PREFIX).and_then(|id| id.parse().ok());
    let id: Uuid = own.unwrap_or_else(|| hash_to_uuid(external_id));
    format!("{IMPORTED_MESSAGE_PREFIX}{id}").parse().expect("it has 43 bytes")
}

/// For an event that no import has written.
pub(crate) fn exported_message_id(at: Timestamp, seq: Seq) -> ClientMsgId {
    imported_message_id(&format!("{} {}", at.as_millis(), seq.get()))
}

fn hash_to_uuid(text: &str) -> Uuid {
    let hash = Sha256::digest(text);
    uuid::Builder::from_custom_bytes(std::array::from_fn(|index| hash[index])).into_uuid()
}
