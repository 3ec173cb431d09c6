//! The role `desk`: configuration, accounts, the audit log and the list of uploaded files.

use super::{
    ApiKeySignIn, ApiKeyWithAccount, NewApiKey, NewWebhookSecret, PasswordSignIn, ProviderSignIn,
    UnbindIdentitiesResult,
};
use super::{PasswordLinkUse, PasswordLinkWithAccount, SitelessSignIn};
use crate::calls::{CallRoute, CallTarget, role_calls};
use crate::remote::RemoteDesk;
use frontdesk_core::audit::{AuditAuthor, AuditEntry, AuditPosition, AuditQuery};
use frontdesk_core::identity::conversation_link::ConversationLink;
use frontdesk_core::identity::password_link::{LinkPurpose, LinkTokenHash};
use frontdesk_core::identity::sign_in_settings::{
    ApiKeyId, ApiKeyRevocations, IdentitySecretRecord,
};
use frontdesk_core::ids::{AgentId, AttachmentId, CalendarId, ConversationId, SiteId, VisitorId};
use frontdesk_core::limits::visitor_block::VisitorBlockRecord;
use frontdesk_core::presence::NodeRole;
use frontdesk_core::rules::SiteRules;
use frontdesk_core::site::images::{ImageId, ImageKey};
use frontdesk_core::site::opening_hours::OpeningHours;
use frontdesk_core::site::{AgentAccount, AttachmentRecord, AttachmentState, SiteConfig};
use frontdesk_core::tickets::TicketPolicy;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::v1;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TokenRevocationResult {
    pub agent: AgentId,
    pub email: String,
    /// Tokens with a lower generation are refused.
    pub token_generation: u32,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SiteConfigProblem {
    /// From 1; 0 in a part that the document leaves out.
    pub line: u64,
    pub column: u64,
    /// A path such as `queues[1].max_wait`; may be empty.
    pub field: String,
    /// One line of text.
    pub reason: String,
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreatedAccountWithPassword {
    pub email: String,
    /// The only copy in plain text: only its hash is stored.
    pub password: String,
}

impl std::fmt::Debug for CreatedAccountWithPassword {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("CreatedAccount").field("email", &self.email).finish_non_exhaustive()
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApplyOptions {
    /// Deletes what the document leaves out, except accounts.
    pub prune: bool,
    /// `None` accepts any version.
    pub expected_version: Option<u32>,
}

/// The result of applying a site's configuration.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApplySiteConfigResult {
    pub version: u32,
    /// One line for each difference: `+` added, `-` removed, `~` changed.
    pub change_lines: Vec<String>,
    /// The parts that the document leaves out, and that only `prune` deletes.
    pub kept_parts: Vec<String>,
    /// If this is not empty, nothing was changed.
    pub problems: Vec<SiteConfigProblem>,
    pub created_accounts: Vec<CreatedAccountWithPassword>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditPage {
    /// Newest first.
    pub entries: Vec<AuditEntry>,
    /// Where the next page begins; `None` after the last.
    pub next_page: Option<AuditPosition>,
}

/// The rules of all sites that have rules, questions, priorities, fields or targets.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SiteRulesUpdate {
    /// Changes with the configuration of any site.
    pub version: u64,
    pub sites: Vec<RulesOfSite>,
    /// The sites for which the courier is notified of every event.
    pub sites_with_prompt_subscribers: Vec<SiteId>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RulesOfSite {
    pub site: SiteId,
    pub rules: Arc<SiteRules>,
    pub tickets: TicketPolicy,
    pub calendars: BTreeMap<CalendarId, Arc<OpeningHours>>,
}

/// Selects files of a site.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AttachmentFilter {
    /// Without pending uploads. A conversation has a limited number of files.
    InConversation(ConversationId),
    /// Files that were uploaded before this time, oldest first. One answer may not contain all.
    UploadedBefore(Timestamp),
}

/// Hashing the password of a new account takes about 50 ms.
const APPLY_CONFIG_DEADLINE: Duration = Duration::from_secs(300);

pub(super) fn any_desk_route() -> CallRoute {
    CallRoute::from_target(CallTarget::AnyNode(NodeRole::Desk))
}

role_calls! {
    "frontdesk.internal.v1.Desk", RemoteDesk;
    pub trait Desk {
        /// Finds a site by the public key of its widget.
        async fn find_site_by_widget_key(&key: str) -> Option<Arc<SiteConfig>> => any_desk_route();

        async fn find_site_config(&site: SiteId) -> Option<Arc<SiteConfig>> => any_desk_route();

        async fn list_site_configs() -> Vec<Arc<SiteConfig>> => any_desk_route();

        /// `None` if the rules still have `known_version`.
        async fn list_site_rules(known_version: Option<u64>) -> Option<SiteRulesUpdate>
            => any_desk_route();

        /// Checks a password. `Unauthenticated` does not reveal whether the site, the address or
        /// the password was wrong, and takes equally long for each. A success is written to the
        /// audit log before the answer. A series of failures is written once, if the account
        /// exists.
        async fn sign_in_with_password(attempt: PasswordSignIn) -> AgentAccount => any_desk_route();

        /// Returns the account of a person whom an identity provider has verified. This is the
        /// account bound to that identity; otherwise the account with the same address, which is
        /// then bound to it.
        ///
        /// Errors: `NotFound` when there is no account and none may be created, `Forbidden` when
        /// the address belongs to another identity of the same provider, `Unauthenticated` when the
        /// account is disabled.
        async fn sign_in_with_provider(sign_in: ProviderSignIn) -> AgentAccount => any_desk_route();

        async fn find_agent_account(&site: SiteId, agent: AgentId) -> Option<Arc<AgentAccount>>
            => any_desk_route();

        /// Applies a site's configuration, a document, after writing `by` to the audit log.
        /// Without `by` it only returns what would change. `InvalidState` when another version than
        /// the expected one is in force.
        async fn apply_site_config(
            &site: SiteId,
            &document: str,
            options: ApplyOptions,
            by: Option<AuditAuthor>,
        ) -> ApplySiteConfigResult => any_desk_route().with_deadline(APPLY_CONFIG_DEADLINE);

        /// The document in force. The answer has no text if that is `known_version`.
        async fn export_site_document(&site: SiteId, known_version: u32) -> v1::Configuration
            => any_desk_route();

        async fn export_site_document_version(&site: SiteId, version: u32) -> v1::Configuration
            => any_desk_route();

        /// Versions below `before`, newest first.
        async fn list_site_document_versions(&site: SiteId, before: u32, limit: u32)
            -> Vec<v1::ConfigurationVersion> => any_desk_route();

        /// `InvalidArgument` unless the content is a small PNG, JPEG or WebP file.
        async fn add_site_image(&site: SiteId, content: Vec<u8>) -> ImageId => any_desk_route();

        /// Accepts the same content as `add_site_image`. `None` removes the picture.
        async fn set_agent_picture(&site: SiteId, agent: AgentId, content: Option<Vec<u8>>) -> ()
            => any_desk_route();

        async fn find_image(key: ImageKey) -> Option<Vec<u8>> => any_desk_route();

        /// Notes that a page of this origin has loaded the site's widget.
        async fn record_seen_origin(&site: SiteId, &origin: str, seen_at: Timestamp) -> ()
            => any_desk_route();

        /// The latest first.
        async fn list_seen_origins(&site: SiteId) -> Vec<(String, Timestamp)> => any_desk_route();

        /// Revokes all tokens issued to an account so far, after writing `by` to the audit log.
        /// `account` is an id or an e-mail address.
        async fn revoke_account_tokens(
            &site: SiteId,
            &account: str,
            by: AuditAuthor,
        ) -> TokenRevocationResult => any_desk_route();

        /// Removes the binding between an account and its provider identities, and signs it out
        /// everywhere, after writing `by` to the audit log. `account` is an id or an e-mail
        /// address.
        async fn unbind_provider_identities(
            &site: SiteId,
            &account: str,
            by: AuditAuthor,
        ) -> UnbindIdentitiesResult => any_desk_route();

        /// Like `sign_in_with_password`, but finds the site. `attempt.site` must be empty.
        async fn sign_in_without_site(attempt: PasswordSignIn) -> SitelessSignIn
            => any_desk_route();

        /// Replaces the link of an account, after writing `by` to the audit log. `account` is an id
        /// or an e-mail address.
        async fn create_password_link(
            &site: SiteId,
            &account: str,
            purpose: LinkPurpose,
            token_hash: LinkTokenHash,
            by: AuditAuthor,
        ) -> PasswordLinkWithAccount => any_desk_route();

        /// The oldest few accounts with this address, of all sites.
        async fn list_accounts_with_email(&email: str) -> Vec<AgentAccount> => any_desk_route();

        async fn list_password_links(&site: SiteId) -> Vec<PasswordLinkWithAccount>
            => any_desk_route();

        /// Returns the secret of a new link to the conversation. The portal's address is
        /// `/portal/#SECRET`.
        async fn create_conversation_link(
            &site: SiteId,
            conversation: ConversationId,
            &mail_address: str,
            now: Timestamp,
        ) -> String => any_desk_route();

        /// `NotFound` if the link is unknown or has expired at `now`.
        async fn read_conversation_link(&secret: str, now: Timestamp) -> ConversationLink
            => any_desk_route();

        /// `NotFound` if the link is unknown or cannot be used at `now`.
        async fn read_password_link(token_hash: LinkTokenHash, now: Timestamp)
            -> PasswordLinkWithAccount => any_desk_route();

        /// Sets the password and signs the person in, after writing both to the audit log.
        async fn use_password_link(link_use: PasswordLinkUse) -> AgentAccount => any_desk_route();

        /// Sets the password of `by`, after writing it to the audit log. The caller must have
        /// checked the old password.
        async fn change_own_password(&site: SiteId, &password: str, by: AuditAuthor)
            -> AgentAccount => any_desk_route();

        /// Sets the name of `by`, after writing it to the audit log.
        async fn change_own_name(&site: SiteId, &name: str, by: AuditAuthor) -> AgentAccount
            => any_desk_route();

        /// Replaces the visitor's block, after writing `by` to the audit log.
        async fn block_visitor(block: VisitorBlockRecord, by: AuditAuthor) -> ()
            => any_desk_route();

        /// Not cached. Gateways ask when a conversation is opened, never for a message.
        async fn is_visitor_blocked(&site: SiteId, visitor: VisitorId, now: Timestamp) -> bool
            => any_desk_route();

        /// The newest blocks in force.
        async fn list_visitor_blocks(&site: SiteId, now: Timestamp) -> Vec<VisitorBlockRecord>
            => any_desk_route();

        /// Removes a block after writing `by` to the audit log.
        async fn lift_visitor_block(&site: SiteId, visitor: VisitorId, by: AuditAuthor)
            -> VisitorBlockRecord => any_desk_route();

        /// Token generations above 0 of a site's accounts. Each gateway with signed-in staff of the
        /// site asks every few seconds.
        async fn list_token_generations(&site: SiteId) -> Arc<BTreeMap<AgentId, u32>>
            => any_desk_route();

        /// `Unauthenticated` if the key is unknown or its account may not sign in. A success is
        /// written to the audit log before the answer.
        async fn sign_in_with_api_key(attempt: ApiKeySignIn) -> ApiKeyWithAccount
            => any_desk_route();

        /// Adds a key, and its bot if that is missing, after writing `by` to the audit log.
        /// Repeating it returns the same key.
        async fn create_api_key(&site: SiteId, new_key: NewApiKey, by: AuditAuthor)
            -> ApiKeyWithAccount => any_desk_route();

        async fn list_api_keys(&site: SiteId) -> Vec<ApiKeyWithAccount> => any_desk_route();

        /// Removes a key after writing `by` to the audit log.
        async fn revoke_api_key(&site: SiteId, id: ApiKeyId, by: AuditAuthor) -> ApiKeyWithAccount
            => any_desk_route();

        /// At most a second old. Each gateway with connected bots of the site asks every few
        /// seconds.
        async fn list_api_key_revocations(&site: SiteId) -> Arc<ApiKeyRevocations>
            => any_desk_route();

        /// Adds a secret after writing `by` to the audit log. The site's other secrets expire at
        /// `others_expire_at` at the latest. Repeating it is harmless.
        async fn add_identity_secret(
            &site: SiteId,
            secret: IdentitySecretRecord,
            others_expire_at: Option<Timestamp>,
            by: AuditAuthor,
        ) -> () => any_desk_route();

        /// Removes a secret after writing `by` to the audit log.
        async fn remove_identity_secret(&site: SiteId, &id: str, by: AuditAuthor)
            -> IdentitySecretRecord => any_desk_route();

        /// Rotates the secrets of a webhook after writing `by` to the audit log. Repeating it is
        /// harmless.
        async fn add_webhook_secret(&site: SiteId, secret: NewWebhookSecret, by: AuditAuthor) -> ()
            => any_desk_route();

        /// Adds an entry to the audit log. Must be called before the recorded action is carried
        /// out. Repeating an entry is harmless.
        async fn record_audit_entry(entry: AuditEntry) -> () => any_desk_route();

        async fn read_audit_page(query: AuditQuery) -> AuditPage => any_desk_route();

        /// Must be called before the first byte of the file is stored. `InvalidState` when the
        /// conversation has too many files.
        async fn add_attachment_record(record: AttachmentRecord) -> () => any_desk_route();

        /// Replaces a record that is in `previous_state`. Repeating this is harmless. `NotFound`
        /// when the record is gone or in another state.
        async fn advance_attachment_record(
            record: AttachmentRecord,
            previous_state: AttachmentState,
        ) -> () => any_desk_route();

        async fn find_attachment_record(&site: SiteId, id: AttachmentId) -> Option<AttachmentRecord>
            => any_desk_route();

        async fn list_attachment_records(
            &site: SiteId,
            filter: AttachmentFilter,
        ) -> Vec<AttachmentRecord> => any_desk_route();

        /// Removes files from the list. Their bytes must have been deleted before.
        async fn remove_attachment_records(&site: SiteId, ids: Vec<AttachmentId>) -> ()
            => any_desk_route();
    }
}
