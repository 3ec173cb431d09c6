//! Imports conversations. Their ids follow from the site and the other system's id, so a repetition
//! finds its conversation. A refused or erased conversation must never create a customer.

mod history;
#[cfg(test)]
mod tests;

use crate::api::{Call, Handlers};
use crate::customers::find_or_create_customer;
use crate::error::DeskError;
use frontdesk_core::conversation::{
    Command, CommandEnvelope, ConversationHistory, EMAIL_ATTRIBUTE, MAX_IMPORTED_MESSAGES,
    MAX_IMPORTS_PER_CALL, MAX_NAME_CHARS,
};
use frontdesk_core::ids::{AuditId, ConversationId, SiteId};
use frontdesk_core::principal::{Origin, Principal, UserRole};
use frontdesk_proto::v1::{self, ImportOutcome};
use frontdesk_rpc::{AgentAccount, ApiError, Desk as _, SiteConfig};
use futures::future::try_join_all;
use sha2::{Digest as _, Sha256};
use std::collections::HashSet;
use uuid::Uuid;

const MAIL_CHANNEL: &str = "email";
/// An import makes a dozen calls a second, which would bury all other entries of the audit log.
const AUDIT_INTERVAL_MILLIS: u64 = 3_600_000;
/// Leaves room in the databases' queues for the calls of live chats.
const CONCURRENT_IMPORTS: usize = 20;

pub(crate) fn add_handlers(handlers: &mut Handlers) {
    handlers.add(import_conversations);
}

/// A UUID of version 8, which no client may choose for a conversation.
fn derive_uuid(site: &SiteId, kind: &str, key: &str) -> Uuid {
    let hash = Sha256::digest(format!("import {kind} {site} {key}"));
    uuid::Builder::from_custom_bytes(std::array::from_fn(|index| hash[index])).into_uuid()
}

async fn import_conversations(
    call: Call,
    v1::ImportConversationsRequest { conversations }: v1::ImportConversationsRequest,
) -> Result<v1::ImportConversationsResponse, DeskError> {
    let messages: usize = conversations.iter().map(|given| given.messages.len()).sum();
    if conversations.len() > MAX_IMPORTS_PER_CALL || messages > MAX_IMPORTED_MESSAGES {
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
    let (importer, mut results) = (Importer { call: &call, site: &site, accounts }, Vec::new());
    for group in conversations.chunks(CONCURRENT_IMPORTS) {
        let imports = Vec::from_iter(group.iter().map(|given| importer.import_or_refuse(given)));
        results.extend(try_join_all(imports).await?);
    }
    Ok(v1::ImportConversationsResponse { results })
}

async fn audit_once_an_hour(call: &Call) -> Result<(), DeskError> {
    let key = format!("{} {}", call.author.id, call.author.at.as_millis() / AUDIT_INTERVAL_MILLIS);
    let mut entry = call.audit_entry(call.site(), serde_json::json!({}))?;
    entry.id = AuditId::from_uuid(derive_uuid(call.site(), "audit", &key));
    match call.desk.write_audit_entry(entry).await {
        Err(DeskError::Taken(_)) => Ok(()),
        result => result,
    }
}

struct Importer<'a> {
    call: &'a Call,
    site: &'a SiteConfig,
    accounts: Vec<AgentAccount>,
}

impl Importer<'_> {
    /// Fails only if the whole call should be repeated.
    async fn import_or_refuse(
        &self,
        given: &v1::ImportedConversation,
    ) -> Result<v1::ImportResult, ApiError> {
        let id = derive_uuid(&self.site.id, "conversation", &given.external_id);
        let result = self.import_conversation(ConversationId::from_uuid(id), given).await;
        let (outcome, conversation_id, problem) = match result {
            Ok(outcome) => (outcome, id.to_string(), String::new()),
            Err(error) if error.is_retryable() => return Err(error),
            Err(error @ ApiError::Internal(_)) => return Err(error),
            Err(error) => (ImportOutcome::Refused, String::new(), error.to_string()),
        };
        Ok(v1::ImportResult { outcome: outcome.into(), conversation_id, problem })
    }

    async fn import_conversation(
        &self,
        id: ConversationId,
        given: &v1::ImportedConversation,
    ) -> Result<ImportOutcome, ApiError> {
        let (mut history, now) = (self.read_history(given)?, self.call.author.at);
        match self.call.sessions.read_conversation_summary(id, None).await {
            Ok(existing) if existing.erased => return Ok(ImportOutcome::Erased),
            Ok(existing) => {
                history.check_is_repetition(existing.ticket.import.as_deref())?;
                return Ok(ImportOutcome::Exists);
            }
            Err(ApiError::NotFound(_)) => {}
            Err(error) => return Err(error),
        }
        let customer = given.customer.clone().unwrap_or_default();
        let mut visitor = Principal {
            site: self.site.id.clone(),
            role: UserRole::Visitor,
            id: derive_uuid(&self.site.id, "visitor", &given.external_id),
            name: customer.name.as_str().into(),
            is_bot: false,
        };
        let anonymous = Origin::Client(visitor.clone());
        let (trial, _) = history.to_conversation(id, Default::default(), &anonymous, now)?;
        if self.site.privacy.retention.requires_erasure(&trial.summary(), now) {
            return Ok(ImportOutcome::Erased);
        }
        self.identify_visitor(&customer, &mut visitor, &mut history).await?;
        let (origin, command) = (Origin::Client(visitor), Command::Import(history.into()));
        let envelope = CommandEnvelope { conversation: id, origin, command };
        self.call.sessions.submit_command(envelope).await?;
        Ok(ImportOutcome::Imported)
    }

    /// A customer who can sign in finds a chat in the widget. All others get new replies by mail.
    async fn identify_visitor(
        &self,
        reference: &v1::CustomerReference,
        visitor: &mut Principal,
        history: &mut ConversationHistory,
    ) -> Result<(), DeskError> {
        let v1::CustomerReference { customer_id, external_id, email, .. } = reference;
        if customer_id.is_empty() && external_id.is_empty() && email.is_empty() {
            return Ok(());
        }
        let customer = find_or_create_customer(self.call, reference).await?;
        visitor.id = customer.visitor.as_uuid();
        visitor.name = String::from_iter(customer.record.name.chars().take(MAX_NAME_CHARS)).into();
        let is_mail = history.start.channel.as_deref() == Some(MAIL_CHANNEL);
        if let Some((id, signed)) = customer.signed_in.filter(|_| !is_mail) {
            (visitor.id, history.start.customer) = (id.as_uuid(), Some(signed));
        } else if let Some(email) = customer.email {
            history.reply_channel = email.is_proven.then(|| MAIL_CHANNEL.into());
            history.start.attributes.insert(EMAIL_ATTRIBUTE.into(), email.address.into());
        }
        Ok(())
    }
}
