//! The role `desk`: configuration, accounts, the audit log and the list of uploaded files.

use frontdesk_rpc::{ApiError, role_calls};

use crate::api_keys::{ApiKeyWithAccount, SentApiKey};
use crate::checked_attachments::CheckedAttachment;
use crate::incoming_email::KeptOutSources;
use crate::people::{PasswordLinkUse, PasswordLinkWithAccount, PasswordOutcome};
use crate::sign_in::{
    NewSignIn, PasswordSignIn, ProviderSignIn, SignInTimeAndAddress, TokenRevocations,
};
use frontdesk_conversation::automation::model_usage::ModelUsage;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{
    AgentId, ArticleId, AttachmentId, ConversationId, Seq, SiteId, VisitorId,
};
use frontdesk_core::limits::LoadTestPass;
use frontdesk_core::limits::visitor_block::WriteAttempt;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::audit::{AuditAuthor, AuditEntry};
use frontdesk_desk_core::access::identity::conversation_link::ConversationLink;
use frontdesk_desk_core::access::identity::open_sign_ins::SignInId;
use frontdesk_desk_core::access::identity::password_link::LinkTokenHash;
use frontdesk_desk_core::access::identity::sign_in_settings::IdentitySecretRecord;
use frontdesk_desk_core::conversations::attention::PossibleAssignees;
use frontdesk_desk_core::conversations::virus_scans::FileVerdict;
use frontdesk_desk_core::knowledge::article_matcher::{
    SitePassages, StoredVector, VectorChange, VectorKey,
};
use frontdesk_desk_core::knowledge::articles::Article;
use frontdesk_desk_core::knowledge::models::{ModelAccess, ModelCaller, ModelJob};
use frontdesk_desk_core::knowledge::sorted_questions::AcceptedAnswer;
use frontdesk_desk_core::sites::configuration::site_marks::SiteMark;
use frontdesk_desk_core::sites::configuration::{
    AgentAccount, AttachmentRecord, AttachmentState, SiteConfig,
};
use frontdesk_desk_core::sites::images::ImageKey;
use frontdesk_desk_core::team::notifications::NotificationState;
use frontdesk_desk_core::team::push::{PushRecipients, PushSubscription};
use frontdesk_presence_core::NodeRole;
use frontdesk_proto::v1;
use frontdesk_rpc::calls::{CallRoute, CallTarget};
use frontdesk_runtime::changes::MAX_PRELOADED_SITES;
use frontdesk_runtime::changes::{
    ChangeFeed, ChangeLogTail, ChangeVersion, ChangedSites, HasChangeFeed,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// For an RPC that may save a change. Its first attempt gets 3 s: one for the work, and
/// `MAX_SPREAD_WAIT`.
pub const SAVING_DEADLINE: Duration = Duration::from_secs(5);

/// The source of an email may have several megabytes.
const KEPT_OUT_DEADLINE: Duration = Duration::from_secs(60);

/// A site may have 16 MiB of passages.
const INDEXING_DEADLINE: Duration = Duration::from_secs(50);

/// The site of a load test may have 20,000 accounts, and its test may have overloaded the desk.
const LOAD_TEST_SITE_DEADLINE: Duration = Duration::from_secs(25);

/// Selects files of a site.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum AttachmentFilter {
    /// Without pending uploads. A conversation has a limited number of files.
    InConversation(ConversationId),
    /// Files that were uploaded before this time, oldest first. One answer may not contain all.
    UploadedBefore(Timestamp),
}

/// Tells a gateway who must hear of changes in a site's rooms. It has no text of a message.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct RoomChanges {
    /// Rises with each change in any room. The other fields are at least this new.
    pub revision: u32,
    /// Always all of them.
    pub team_rooms: Vec<v1::TeamRoomHead>,
    /// The changed values of `RoomsPush::own_revision`.
    pub own_revisions: BTreeMap<AgentId, u32>,
    /// Always all of them, each with the id of a team room to which the account was added.
    pub members: Vec<(AgentId, String)>,
}

/// `RemoteDesk` sends these RPCs.
pub enum ToDesk {}

pub(crate) fn any_desk_route() -> CallRoute {
    CallRoute::from_target(CallTarget::AnyNode(NodeRole::Desk))
}

fn saving_route() -> CallRoute {
    any_desk_route().with_deadline(SAVING_DEADLINE)
}

/// A site as the rows of a buyer's inbox name it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct BuyersSite {
    pub key: String,
    pub title: String,
}

/// The settings that apply to all sites. `None` until the operator's API has a key.
pub async fn find_platform(desk: &dyn Desk) -> Result<Option<Arc<SiteConfig>>, ApiError> {
    // A desk of version 0.1 would reject the id.
    if !frontdesk_rpc::is_format_active(DataFormat::SECOND) {
        return Ok(None);
    }
    desk.find_site_config(&SiteId::platform()).await
}

/// Returns all sites of a small installation. A large one gives its first sites, and those with one
/// of the marks. So a list of one site always means that no other exists.
pub async fn list_sites_including(
    desk: &dyn Desk,
    marks: Vec<SiteMark>,
) -> Result<Vec<Arc<SiteConfig>>, ApiError> {
    let mut sites = desk.list_site_configs().await?;
    // Until this format is active, every desk lists all sites.
    if sites.len() < MAX_PRELOADED_SITES || !frontdesk_rpc::is_format_active(DataFormat::SECOND) {
        return Ok(sites);
    }

    for marked in desk.list_marked_sites(marks).await? {
        if sites.iter().all(|site| site.id != marked.id) {
            sites.push(marked);
        }
    }
    Ok(sites)
}

role_calls! {
    "frontdesk.internal.v1.Desk", ToDesk;
    pub trait Desk: HasChangeFeed {
        /// Finds a site by the public key of its widget.
        async fn find_site_by_widget_key(&key: str) -> Option<Arc<SiteConfig>> => any_desk_route();

        async fn find_site_config(&site: SiteId) -> Option<Arc<SiteConfig>> => any_desk_route();

        /// At most `MAX_PRELOADED_SITES`. See `list_sites_including`.
        async fn list_site_configs() -> Vec<Arc<SiteConfig>> => any_desk_route();

        /// At most `MAX_PRELOADED_SITES` that have one of the marks.
        async fn list_marked_sites(marks: Vec<SiteMark>) -> Vec<Arc<SiteConfig>> => any_desk_route();

        async fn add_buyer_to_site(buyer: VisitorId, &site: SiteId) -> () => any_desk_route();

        /// Also has suspended sites.
        async fn list_sites_of_buyer(buyer: VisitorId) -> Vec<SiteId> => any_desk_route();

        async fn list_open_sites_of_buyer(buyer: VisitorId) -> BTreeMap<SiteId, BuyersSite>
            => any_desk_route();

        /// `NotFound` unless the link is usable. A repeated call has the same `attempt`.
        async fn use_sign_in_link(
            token_hash: LinkTokenHash,
            attempt: [u8; 32],
            origin: SignInTimeAndAddress,
        ) -> AgentAccount => any_desk_route();

        /// The sites in which an enabled account has the same platform id as this one.
        async fn list_linked_sites(&site: SiteId, account: AgentId) -> Vec<v1::OwnSite>
            => any_desk_route();

        /// Returns the account of the same person in `target`, and records its sign-in.
        async fn switch_to_linked_site(
            &site: SiteId,
            account: AgentId,
            &target: SiteId,
            origin: SignInTimeAndAddress,
        ) -> AgentAccount => any_desk_route();

        async fn read_last_inbox_change(&site: SiteId) -> v1::InboxPush => any_desk_route();

        /// The newest sorted questions, each with its answer if a public article has one.
        async fn list_test_questions(&site: SiteId) -> Vec<(String, Option<AcceptedAnswer>)>
            => any_desk_route();

        /// Those that exist, in this order. They include drafts and articles for staff.
        async fn find_articles(&site: SiteId, ids: Vec<ArticleId>) -> Vec<Article>
            => any_desk_route();

        async fn find_passages_revision(&site: SiteId) -> u64 => any_desk_route();

        async fn load_passages(&site: SiteId) -> SitePassages
            => any_desk_route().with_deadline(INDEXING_DEADLINE);

        /// Those that are stored.
        async fn find_vectors(&site: SiteId, keys: Vec<VectorKey>) -> Vec<StoredVector>
            => any_desk_route().with_deadline(INDEXING_DEADLINE);

        async fn change_vectors(&site: SiteId, change: VectorChange) -> ()
            => any_desk_route().with_deadline(INDEXING_DEADLINE);

        /// Uses the set-up link. A repeated call has the same id for the new `administrator`.
        async fn set_up_site(
            request: v1::SetUpSiteRequest,
            administrator: AgentId,
            origin: SignInTimeAndAddress,
        ) -> v1::SetUpSiteResponse => saving_route();

        /// A repeated call returns the site that exists.
        async fn create_load_test_site(
            pass: LoadTestPass,
            request: v1::CreateLoadTestSiteRequest,
            origin: SignInTimeAndAddress,
        ) -> v1::CreateLoadTestSiteResponse
            => any_desk_route().with_deadline(LOAD_TEST_SITE_DEADLINE);

        async fn delete_load_test_site(pass: LoadTestPass, origin: SignInTimeAndAddress) -> ()
            => any_desk_route().with_deadline(LOAD_TEST_SITE_DEADLINE);

        /// For the holder of a `ChangeWatch`, so it is never cached. Leaves out deleted sites. `All`
        /// gets at most `MAX_PRELOADED_SITES`.
        async fn load_changed_sites(&changed: ChangedSites) -> Vec<Arc<SiteConfig>>
            => any_desk_route();

        async fn read_change_log(after: Option<ChangeVersion>) -> ChangeLogTail => any_desk_route();

        /// Checks a password. `Unauthenticated` does not reveal whether the site, the address or
        /// the password was wrong, and takes equally long for each. A success is written to the
        /// audit log before the answer. A series of failures is written once, if the account
        /// exists.
        async fn sign_in_with_password(attempt: PasswordSignIn) -> PasswordOutcome
            => saving_route();

        /// Adds a verified sign-in to its account's list. A repetition leaves an entry for which
        /// nobody has a token.
        async fn add_sign_in(sign_in: NewSignIn) -> SignInId => saving_route();

        /// Returns the account of a person verified by an identity provider. This is the account
        /// bound to that identity; otherwise the account with the same address, which is then bound
        /// to it.
        ///
        /// Errors: `NotFound` when there is no account and none may be created, `Forbidden` when
        /// the address belongs to another identity of the same provider, `Unauthenticated` when the
        /// account is disabled.
        async fn sign_in_with_provider(sign_in: ProviderSignIn) -> AgentAccount
            => saving_route();

        async fn find_agent_account(&site: SiteId, agent: AgentId) -> Option<Arc<AgentAccount>>
            => any_desk_route();

        /// Not cached.
        async fn list_possible_assignees(&site: SiteId) -> PossibleAssignees => any_desk_route();

        /// The name that the staff sees. `None` if the visitor has no record.
        async fn find_customer_name(&site: SiteId, visitor: VisitorId) -> Option<String>
            => any_desk_route();

        /// Counts one call against the site's daily budget. `Conflict` if that is used up,
        /// `InvalidState` if the job has no model.
        async fn reserve_model_call(
            &site: SiteId,
            job: ModelJob,
            caller: ModelCaller,
            now: Timestamp,
        ) -> ModelAccess => any_desk_route();

        /// Tells Health that a bug holds up a conversation, or else the site's offers.
        async fn report_bug(&site: SiteId, conversation: Option<ConversationId>, now: Timestamp)
            -> () => any_desk_route();

        /// Counts the tokens and the time of a reserved call against the site's daily budget.
        async fn count_model_usage(&site: SiteId, usage: ModelUsage) -> () => any_desk_route();

        /// Tells Health how a call of the model has ended.
        async fn report_model_call(
            &site: SiteId,
            job: ModelJob,
            failure: Option<String>,
            now: Timestamp,
        ) -> () => any_desk_route();

        async fn count_help_outcome(
            &site: SiteId,
            outcome: v1::HelpOutcome,
            subject: String,
            now: Timestamp,
        ) -> () => any_desk_route();

        async fn find_image(key: ImageKey) -> Option<Vec<u8>> => any_desk_route();

        /// Notes that a page of this origin has loaded the site's widget.
        async fn record_seen_origin(&site: SiteId, &origin: str, seen_at: Timestamp) -> ()
            => any_desk_route();

        /// The latest first.
        async fn list_seen_origins(&site: SiteId) -> Vec<(String, Timestamp)> => any_desk_route();

        /// Like `sign_in_with_password`, but finds the site. `attempt.site` must be empty.
        async fn sign_in_without_site(attempt: PasswordSignIn) -> PasswordOutcome
            => saving_route();

        /// Replaces the link that anybody may ask for, after writing to the audit log.
        async fn create_requested_password_link(
            &site: SiteId,
            &email: str,
            token_hash: LinkTokenHash,
            origin: SignInTimeAndAddress,
        ) -> PasswordLinkWithAccount => any_desk_route();

        /// Whether a colleague who reads a password link of this account could gain rights by it.
        async fn needs_private_link(&site: SiteId, &email: str) -> bool => any_desk_route();

        /// `after` is the revision of an earlier answer, or 0.
        async fn read_room_changes(&site: SiteId, after: u32) -> RoomChanges => any_desk_route();

        /// Sorted by address.
        async fn list_site_accounts(&site: SiteId) -> Vec<AgentAccount> => any_desk_route();

        /// The oldest few accounts with this address, of all sites.
        async fn list_accounts_with_email(&email: str) -> Vec<AgentAccount> => any_desk_route();

        /// Returns the secret of a new link to the conversation. The portal's address is
        /// `/portal/#SECRET`. `binding` is the conversation's `link_binding` or `rating_binding`.
        async fn create_conversation_link(
            &site: SiteId,
            conversation: ConversationId,
            &binding: str,
            now: Timestamp,
        ) -> String => any_desk_route();

        /// `NotFound` if the link is unknown or has expired at `now`.
        async fn read_conversation_link(&secret: str, now: Timestamp) -> ConversationLink
            => any_desk_route();

        /// `NotFound` if the link is unknown or cannot be used at `now`.
        async fn read_password_link(token_hash: LinkTokenHash, now: Timestamp)
            -> PasswordLinkWithAccount => any_desk_route();

        /// Ends the password links with these hashes, because they have arrived in an email.
        async fn end_password_links(hashes: Vec<LinkTokenHash>) -> () => any_desk_route();

        /// The same for links to conversations.
        async fn end_conversation_links(hashes: Vec<LinkTokenHash>) -> () => any_desk_route();

        /// Sets the password and signs the person in, after writing both to the audit log.
        async fn use_password_link(link_use: PasswordLinkUse) -> PasswordOutcome
            => saving_route();

        /// Sets the password of `by`, after writing it to the audit log. The caller must have
        /// checked the old password.
        async fn change_own_password(&site: SiteId, &password: str, by: AuditAuthor)
            -> AgentAccount
            => saving_route();

        /// Not cached. Gateways ask when a conversation is opened, never for a message.
        async fn are_visitors_blocked(attempts: Vec<WriteAttempt>, now: Timestamp)
            -> Vec<bool> => any_desk_route();

        /// Repeating it is harmless.
        async fn add_kept_out_email(
            &site: SiteId,
            email: v1::KeptOutEmail,
            sources: KeptOutSources,
            now: Timestamp,
        ) -> () => any_desk_route().with_deadline(KEPT_OUT_DEADLINE);

        /// The email has become a message. It need not be in the list.
        async fn remove_kept_out_email(&site: SiteId, &id: str) -> () => any_desk_route();

        /// Empty if the agent has none.
        async fn read_email_signature(&site: SiteId, agent: AgentId) -> String => any_desk_route();

        async fn read_notification_state(&site: SiteId, agent: AgentId, id: ConversationId)
            -> NotificationState => any_desk_route();

        async fn dismiss_notifications(
            &site: SiteId, agent: AgentId, id: ConversationId, seq: Seq, now: Timestamp
        ) -> () => any_desk_route();

        /// Only for accounts of which a token has ended.
        async fn list_token_revocations(&site: SiteId) -> Arc<BTreeMap<AgentId, TokenRevocations>>
            => any_desk_route();

        /// `Unauthenticated` if the key is unknown or its account may not sign in. A success is
        /// written to the audit log before the answer.
        async fn sign_in_with_api_key(key: SentApiKey, origin: SignInTimeAndAddress)
            -> ApiKeyWithAccount => any_desk_route();

        /// Like `sign_in_with_api_key`, but it records nothing. Gateways ask for each call whose
        /// bearer token is a key.
        async fn find_api_key(key: SentApiKey) -> ApiKeyWithAccount => any_desk_route();

        /// Adds a secret after writing `by` to the audit log. The site's other secrets expire at
        /// `others_expire_at` at the latest. Repeating it is harmless.
        async fn add_identity_secret(
            &site: SiteId,
            secret: IdentitySecretRecord,
            others_expire_at: Option<Timestamp>,
            by: AuditAuthor,
        ) -> ()
            => saving_route();

        /// Removes a secret after writing `by` to the audit log.
        async fn remove_identity_secret(&site: SiteId, &id: str, by: AuditAuthor)
            -> IdentitySecretRecord
            => saving_route();

        /// Adds an entry to the audit log. Must be called before the recorded action is carried
        /// out. Repeating an entry is harmless.
        async fn record_audit_entry(entry: AuditEntry) -> () => any_desk_route();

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

        /// For a caller that wants to hand out the bytes. `None` unless the file is complete. If it
        /// has no verdict yet, this starts its scan and waits a moment.
        async fn find_checked_attachment(
            &site: SiteId,
            id: AttachmentId,
        ) -> Option<CheckedAttachment> => any_desk_route();

        async fn list_attachment_records(
            &site: SiteId,
            filter: AttachmentFilter,
        ) -> Vec<AttachmentRecord> => any_desk_route();

        /// Removes files from the list. Their bytes must have been deleted before.
        async fn remove_attachment_records(&site: SiteId, ids: Vec<AttachmentId>) -> ()
            => any_desk_route();

        /// Only those whose sign-in is still open.
        async fn list_push_subscriptions(
            &site: SiteId,
            recipients: PushRecipients,
            now: Timestamp,
        ) -> Vec<PushSubscription> => any_desk_route();

        /// The push service has dropped the device. Returns its agent.
        async fn end_push_subscription(&site: SiteId, &endpoint: str) -> Option<AgentId>
            => any_desk_route();
    }
}

impl<T: HasChangeFeed> HasChangeFeed for StandIn<T> {
    fn change_feed(&self) -> &ChangeFeed {
        self.0.change_feed()
    }
}

impl HasChangeFeed for WithDeadlines {
    fn change_feed(&self) -> &ChangeFeed {
        self.0.change_feed()
    }
}

/// Like `find_checked_attachment`, for work in the background, which can wait several times as long
/// for a scan. While the scanner is down, the desk answers at once, and so does this.
pub async fn find_attachment_patiently(
    desk: &dyn Desk,
    site: &SiteId,
    id: AttachmentId,
) -> Result<Option<CheckedAttachment>, frontdesk_rpc::ApiError> {
    const MAX_REPETITIONS: usize = 6;
    let mut found = desk.find_checked_attachment(site, id).await?;
    for _ in 0..MAX_REPETITIONS {
        if found.as_ref().is_none_or(|file| file.verdict != FileVerdict::Waiting) {
            break;
        }
        found = desk.find_checked_attachment(site, id).await?;
    }
    Ok(found)
}
