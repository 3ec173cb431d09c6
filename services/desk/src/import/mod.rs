//! Imports conversations. Their ids follow from the site and the other system's id, so a repetition
//! finds its conversation. A refused or erased conversation must never create a customer.

mod history;
#[cfg(test)]
mod tests;

use crate::api::{Call, Handlers, parse_optional};
use crate::customers::{read_customer_reference, store_referenced_customer};
use crate::error::DeskError;
use crate::feature::Feature;
use frontdesk_core::addresses::EMAIL_CHANNEL;
use frontdesk_core::conversation::{
    Command, CommandEnvelope, ConversationHistory, EMAIL_ATTRIBUTE, MAX_IMPORTED_MESSAGES,
    MAX_IMPORTS_PER_REQUEST, MAX_NAME_CHARS,
};
use frontdesk_core::customers::CustomerFacts;
use frontdesk_core::email_address::EmailAddress;
use frontdesk_core::ids::{AuditId, ConversationId, SiteId};
use frontdesk_core::principal::{Origin, Principal, UserRole};
use frontdesk_proto::v1::{self, ImportOutcome};
use frontdesk_rpc::{AgentAccount, ApiError, SiteConfig};
use frontdesk_store::desk::FeatureTables;
use futures::future::{join_all, try_join_all};
use sha2::{Digest as _, Sha256};
use std::collections::HashSet;
use uuid::Uuid;

pub(crate) const FEATURE: Feature =
    Feature { tables: FeatureTables::NONE, handlers: &[add_handlers], jobs: &[] };

/// An import makes a dozen calls a second, which would bury all other entries of the audit log.
const AUDIT_INTERVAL_MILLIS: u64 = 3_600_000;
/// Leaves room in the databases' queues for the calls of live chats.
const CONCURRENT_IMPORTS: usize = 20;

fn add_handlers(handlers: &mut Handlers) {
    handlers.add(import_conversations);
}

/// A UUID of version 8, which no client may choose for a conversation.
pub(crate) fn derive_uuid(site: &SiteId, kind: &str, key: &str) -> Uuid {
    let hash = Sha256::digest(format!("import {kind} {site} {key}"));
    uuid::Builder::from_custom_bytes(std::array::from_fn(|index| hash[index])).into_uuid()
}

async fn import_conversations(
    call: Call,
    v1::ImportConversationsRequest { conversations }: v1::ImportConversationsRequest,
) -> Result<v1::ImportConversationsResponse, DeskError> {
    let messages: usize = conversations.iter().map(|given| given.messages.len()).sum();
    if conversations.len() > MAX_IMPORTS_PER_REQUEST || messages > MAX_IMPORTED_MESSAGES {
        return Err(DeskError::Invalid("more than 100 conversations or 5,000 messages".into()));
    }
    let mut ids = HashSet::new();
    if let Some(index) = conversations.iter().position(|given| !ids.insert(&given.external_id)) {
        let field = format!("conversations[{index}].external_id");
        return Err(ApiError::invalid_field(&field, "occurs twice").into());
    }

    audit_once_an_hour(&call).await?;
    let site = call.desk.find_site_config(call.site()).await?.ok_or(DeskError::NotFound("site"))?;
    let accounts = call.desk.store.list_accounts(call.site()).await?;
    let importer = Importer { call: &call, site: &site, accounts };
    let mut results = Vec::new();
    for group in conversations.chunks(CONCURRENT_IMPORTS) {
        results.extend(importer.import_group(group).await?);
    }
    Ok(v1::ImportConversationsResponse { results })
}

async fn audit_once_an_hour(call: &Call) -> Result<(), DeskError> {
    let key = format!("{} {}", call.author.id, call.author.at.as_millis() / AUDIT_INTERVAL_MILLIS);
    let mut entry = call.audit_entry(call.site(), serde_json::json!({}))?;
    entry.id = AuditId::from_uuid(derive_uuid(call.site(), "audit", &key));
    call.desk.write_audit_entry(entry).await
}

struct Importer<'a> {
    call: &'a Call,
    site: &'a SiteConfig,
    accounts: Vec<AgentAccount>,
}

/// A conversation that is valid and not yet stored.
struct NewConversation {
    visitor: Principal,
    customer: Option<CustomerFacts>,
    history: ConversationHistory,
}

enum ImportPlan {
    Skip(ImportOutcome),
    Store(Box<NewConversation>),
}

impl Importer<'_> {
    /// Fails only if the whole call should be repeated.
    async fn import_group(
        &self,
        group: &[v1::ImportedConversation],
    ) -> Result<Vec<v1::ImportResult>, DeskError> {
        let plans = Vec::from_iter(group.iter().map(|given| self.plan_import(given)));
        let plans = join_all(plans).await;
        let customers = Vec::from_iter(plans.iter().filter_map(|plan| match plan {
            Ok(ImportPlan::Store(new)) => new.customer.as_ref(),
            _ => None,
        }));
        self.call.desk.store.add_unknown_customers(&self.site.id, &customers).await?;
        let mut imports = Vec::new();
        for (given, plan) in group.iter().zip(plans) {
            imports.push(self.carry_out_plan(self.conversation_id(given), plan));
        }
        Ok(try_join_all(imports).await?)
    }

    fn conversation_id(&self, given: &v1::ImportedConversation) -> ConversationId {
        ConversationId::from_uuid(derive_uuid(&self.site.id, "conversation", &given.external_id))
    }

    async fn plan_import(&self, given: &v1::ImportedConversation) -> Result<ImportPlan, ApiError> {
        let id = self.conversation_id(given);
        let mut history = self.read_history(given)?;
        let now = self.call.author.at;
        match self.call.sessions.read_conversation_summary(id, None).await {
            Ok(existing) if existing.erased => return Ok(ImportPlan::Skip(ImportOutcome::Erased)),
            Ok(existing) => {
                history.check_is_repetition(existing.ticket.import.as_deref())?;
                return Ok(ImportPlan::Skip(ImportOutcome::Exists));
            }
            Err(ApiError::NotFound(_)) => {}
            Err(error) => return Err(error),
        }

        if self.call.desk.store.is_conversation_deleted(id).await.map_err(DeskError::from)? {
            return Ok(ImportPlan::Skip(ImportOutcome::Erased));
        }

        let customer = given.customer.clone().unwrap_or_default();
        let visitor = Principal {
            site: self.site.id.clone(),
            role: UserRole::Visitor,
            id: derive_uuid(&self.site.id, "visitor", &given.external_id),
            name: customer.name.as_str().into(),
            is_bot: false,
        };

        let anonymous = Origin::Client(visitor.clone());
        let (trial, _) = history.to_conversation(id, Default::default(), &anonymous, now)?;
        if self.site.privacy.retention.requires_erasure(&trial.summary(), now) {
            return Ok(ImportPlan::Skip(ImportOutcome::Erased));
        }

        let customer = self.read_customer(customer, &mut history).await?;
        Ok(ImportPlan::Store(NewConversation { visitor, customer, history }.into()))
    }

    /// An address that nobody vouches for must not join a shop's account with the address's owner.
    async fn read_customer(
        &self,
        mut customer: v1::CustomerReference,
        history: &mut ConversationHistory,
    ) -> Result<Option<CustomerFacts>, ApiError> {
        let has_address = !customer.email.is_empty();
        if customer.email_verified == Some(false) {
            let claim = std::mem::take(&mut customer.email);
            let claim: Option<EmailAddress> = parse_optional("customer.email", claim.trim())?;
            let attribute = claim.map(|claim| (EMAIL_ATTRIBUTE.into(), claim.as_str().into()));
            history.start.attributes.extend(attribute);
        }

        // An email belongs to its address. The account's owner would read it in the widget.
        let may_vouch = customer.email_verified == Some(true);
        let is_email = history.start.channel.as_deref() == Some(EMAIL_CHANNEL);
        if is_email && has_address && !may_vouch {
            customer.external_id.clear();
        }
        Ok(match [&*customer.customer_id, &*customer.external_id, &*customer.email] {
            ["", "", ""] => None,
            _ => Some(read_customer_reference(self.call, &customer, may_vouch).await?),
        })
    }

    async fn carry_out_plan(
        &self,
        id: ConversationId,
        plan: Result<ImportPlan, ApiError>,
    ) -> Result<v1::ImportResult, ApiError> {
        let result = match plan {
            Ok(ImportPlan::Store(new)) => self.store_conversation(id, *new).await,
            Ok(ImportPlan::Skip(outcome)) => Ok(outcome),
            Err(error) => Err(error),
        };
        let (outcome, conversation_id, problem) = match result {
            Ok(outcome) => (outcome, id.to_string(), String::new()),
            Err(error) if error.is_retryable() => return Err(error),
            Err(error @ ApiError::Internal(_)) => return Err(error),
            Err(error) => (ImportOutcome::Rejected, String::new(), error.to_string()),
        };
        Ok(v1::ImportResult { outcome: outcome.into(), conversation_id, problem })
    }

    /// A customer who can sign in finds a chat in the widget. All others get new replies by mail.
    async fn store_conversation(
        &self,
        id: ConversationId,
        NewConversation { mut visitor, customer, mut history }: NewConversation,
    ) -> Result<ImportOutcome, ApiError> {
        if let Some(facts) = customer {
            let customer = store_referenced_customer(self.call, &facts).await?;
            visitor.id = customer.visitor.as_uuid();
            visitor.name =
                String::from_iter(customer.record.name.chars().take(MAX_NAME_CHARS)).into();
            let is_email = history.start.channel.as_deref() == Some(EMAIL_CHANNEL);
            if let Some((id, signed)) = customer.signed_in.filter(|_| !is_email) {
                (visitor.id, history.start.customer) = (id.as_uuid(), Some(signed));
            } else if let Some(email) = customer.email {
                history.reply_channel = email.verified().map(|_| EMAIL_CHANNEL.into());
                history.start.attributes.insert(EMAIL_ATTRIBUTE.into(), email.as_str().into());
            }
        }

        let origin = Origin::Client(visitor);
        let command = Command::Import(history.into());
        let envelope = CommandEnvelope { conversation: id, origin, command };
        self.call.sessions.submit_command(envelope).await?;
        Ok(ImportOutcome::Imported)
    }
}
