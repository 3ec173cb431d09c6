//! Implements the trait `Desk`: each RPC goes to its feature.

use crate::access::api_keys::unknown_key_error;
use crate::access::identity_secrets::{delete_identity_secret, store_identity_secret};
use crate::conversations::attachments::{
    add_checked_record, advance_checked_record, find_checked_attachment, with_masked_name,
};
use crate::conversations::conversation_links::{load_conversation_link, store_conversation_link};
use crate::conversations::inbox::build_inbox_push;
use crate::standalone_desk::StandaloneDesk;
use frontdesk_conversation::automation::model_usage::ModelUsage;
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
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_desk_core::team::notifications::NotificationState;
use frontdesk_desk_core::team::push::{PushRecipients, PushSubscription};
use frontdesk_desk_rpc::api_keys::{ApiKeyWithAccount, SentApiKey};
use frontdesk_desk_rpc::checked_attachments::CheckedAttachment;
use frontdesk_desk_rpc::desk::{AttachmentFilter, BuyersSite, Desk, RoomChanges};
use frontdesk_desk_rpc::incoming_email::KeptOutSources;
use frontdesk_desk_rpc::people::{PasswordLinkUse, PasswordLinkWithAccount, PasswordOutcome};
use frontdesk_desk_rpc::sign_in::{
    NewSignIn, PasswordSignIn, ProviderSignIn, SignInTimeAndAddress, TokenRevocations,
};
use frontdesk_macros::async_impl;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::changes::{
    ChangeFeed, ChangeLogTail, ChangeVersion, ChangedSites, HasChangeFeed,
};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Origins that are remembered for each site.
const MAX_SEEN_ORIGINS: u32 = 32;

impl HasChangeFeed for StandaloneDesk {
    fn change_feed(&self) -> &ChangeFeed {
        self.store.change_feed()
    }
}

#[async_impl]
impl Desk for StandaloneDesk {
    async fn find_site_by_widget_key(
        &self,
        key: &str,
    ) -> Result<Option<Arc<SiteConfig>>, ApiError> {
        Ok(self.cached.find_site_by_widget_key(key).await?)
    }

    async fn find_site_config(&self, site: &SiteId) -> Result<Option<Arc<SiteConfig>>, ApiError> {
        self.records.find_site_config(site).await
    }

    async fn read_last_inbox_change(&self, site: &SiteId) -> Result<v1::InboxPush, ApiError> {
        Ok(build_inbox_push(self, site).await?)
    }

    async fn read_room_changes(&self, site: &SiteId, after: u32) -> Result<RoomChanges, ApiError> {
        Ok(self.store.read_room_changes(site, after).await?)
    }

    async fn list_site_configs(&self) -> Result<Vec<Arc<SiteConfig>>, ApiError> {
        self.records.list_site_configs().await
    }

    async fn list_marked_sites(
        &self,
        marks: Vec<SiteMark>,
    ) -> Result<Vec<Arc<SiteConfig>>, ApiError> {
        Ok(self.store.list_marked_sites(&marks).await?.into_iter().map(Arc::new).collect())
    }

    async fn add_buyer_to_site(&self, buyer: VisitorId, site: &SiteId) -> Result<(), ApiError> {
        Ok(self.store.add_buyer_to_site(buyer, site).await?)
    }

    async fn list_sites_of_buyer(&self, buyer: VisitorId) -> Result<Vec<SiteId>, ApiError> {
        Ok(self.store.list_sites_of_buyer(buyer).await?)
    }

    async fn list_open_sites_of_buyer(
        &self,
        buyer: VisitorId,
    ) -> Result<BTreeMap<SiteId, BuyersSite>, ApiError> {
        let mut sites = BTreeMap::new();
        for id in self.store.list_sites_of_buyer(buyer).await? {
            if let Some(site) = self.records.find_site_config(&id).await?
                && !site.terms.is_suspended
            {
                sites.insert(
                    id,
                    BuyersSite { key: site.widget_key.clone(), title: site.title.clone() },
                );
            }
        }
        Ok(sites)
    }

    async fn use_sign_in_link(
        &self,
        token_hash: LinkTokenHash,
        attempt: [u8; 32],
        origin: SignInTimeAndAddress,
    ) -> Result<AgentAccount, ApiError> {
        Ok(self.sign_ins.sign_in_with_platform_link(token_hash, attempt, &origin).await?)
    }

    async fn list_linked_sites(
        &self,
        site: &SiteId,
        account: AgentId,
    ) -> Result<Vec<v1::OwnSite>, ApiError> {
        Ok(self.store.list_linked_sites(site, account).await?)
    }

    async fn switch_to_linked_site(
        &self,
        site: &SiteId,
        account: AgentId,
        target: &SiteId,
        origin: SignInTimeAndAddress,
    ) -> Result<AgentAccount, ApiError> {
        Ok(self.sign_ins.sign_in_to_linked_site((site, account), target, &origin).await?)
    }

    async fn set_up_site(
        &self,
        request: v1::SetUpSiteRequest,
        administrator: AgentId,
        origin: SignInTimeAndAddress,
    ) -> Result<v1::SetUpSiteResponse, ApiError> {
        Ok(self.setup.set_up_by_link(request, administrator, origin).await?)
    }

    async fn create_load_test_site(
        &self,
        pass: LoadTestPass,
        request: v1::CreateLoadTestSiteRequest,
        origin: SignInTimeAndAddress,
    ) -> Result<v1::CreateLoadTestSiteResponse, ApiError> {
        Ok(self.setup.create_load_test_site(pass, &request, &origin).await?)
    }

    async fn delete_load_test_site(
        &self,
        pass: LoadTestPass,
        origin: SignInTimeAndAddress,
    ) -> Result<(), ApiError> {
        Ok(self.records.end_load_test(&pass.site(), &origin).await?)
    }

    async fn load_changed_sites(
        &self,
        changed: &ChangedSites,
    ) -> Result<Vec<Arc<SiteConfig>>, ApiError> {
        if *changed == ChangedSites::All {
            return self.records.list_site_configs().await;
        }
        let stored = self.store.list_changed_sites(changed).await?;
        Ok(stored.into_iter().map(|site| Arc::new(site.value)).collect())
    }

    async fn read_change_log(
        &self,
        after: Option<ChangeVersion>,
    ) -> Result<ChangeLogTail, ApiError> {
        Ok(self.store.read_change_log(after).await?)
    }

    async fn sign_in_with_password(
        &self,
        attempt: PasswordSignIn,
    ) -> Result<PasswordOutcome, ApiError> {
        self.sign_ins.check_password_and_sign_in(attempt).await
    }

    async fn add_sign_in(&self, sign_in: NewSignIn) -> Result<SignInId, ApiError> {
        Ok(self.store.add_sign_in(&sign_in).await?)
    }

    async fn sign_in_with_provider(
        &self,
        sign_in: ProviderSignIn,
    ) -> Result<AgentAccount, ApiError> {
        self.sign_ins.resolve_account_and_sign_in(sign_in).await
    }

    async fn find_agent_account(
        &self,
        site: &SiteId,
        agent: AgentId,
    ) -> Result<Option<Arc<AgentAccount>>, ApiError> {
        self.records.find_agent_account(site, agent).await
    }

    async fn list_possible_assignees(&self, site: &SiteId) -> Result<PossibleAssignees, ApiError> {
        Ok(self.store.list_possible_assignees(site).await?)
    }

    async fn find_customer_name(
        &self,
        site: &SiteId,
        visitor: VisitorId,
    ) -> Result<Option<String>, ApiError> {
        let record = self.store.find_customer(site, visitor).await?;
        Ok(record.map(|record| record.display_name().into()))
    }

    async fn report_bug(
        &self,
        site: &SiteId,
        conversation: Option<ConversationId>,
        now: Timestamp,
    ) -> Result<(), ApiError> {
        self.store.report_bug(site, conversation, now).await;
        Ok(())
    }

    async fn count_model_usage(&self, site: &SiteId, usage: ModelUsage) -> Result<(), ApiError> {
        Ok(crate::knowledge::models::count_usage(self, site, usage).await?)
    }

    async fn report_model_call(
        &self,
        site: &SiteId,
        job: ModelJob,
        failure: Option<String>,
        now: Timestamp,
    ) -> Result<(), ApiError> {
        self.store.report_attempt(&HealthSubject::of_model(site, job), failure, now).await;
        Ok(())
    }

    async fn count_help_outcome(
        &self,
        site: &SiteId,
        outcome: v1::HelpOutcome,
        subject: String,
        now: Timestamp,
    ) -> Result<(), ApiError> {
        Ok(self.help.store_help_outcome(site, outcome, subject, now).await?)
    }

    async fn find_image(&self, key: ImageKey) -> Result<Option<Vec<u8>>, ApiError> {
        Ok(self.store.find_image(key).await?)
    }

    async fn record_seen_origin(
        &self,
        site: &SiteId,
        origin: &str,
        seen_at: Timestamp,
    ) -> Result<(), ApiError> {
        let stored = self.store.put_seen_origin(site, origin.into(), seen_at, MAX_SEEN_ORIGINS);
        Ok(stored.await?)
    }

    async fn list_seen_origins(&self, site: &SiteId) -> Result<Vec<(String, Timestamp)>, ApiError> {
        Ok(self.store.list_seen_origins(site).await?)
    }

    async fn sign_in_without_site(
        &self,
        attempt: PasswordSignIn,
    ) -> Result<PasswordOutcome, ApiError> {
        self.sign_ins.find_site_and_sign_in(attempt).await
    }

    async fn create_requested_password_link(
        &self,
        site: &SiteId,
        email: &str,
        token_hash: LinkTokenHash,
        origin: SignInTimeAndAddress,
    ) -> Result<PasswordLinkWithAccount, ApiError> {
        Ok(self.accounts.store_requested_link(site, email, token_hash, &origin).await?)
    }

    async fn needs_private_link(&self, site: &SiteId, email: &str) -> Result<bool, ApiError> {
        Ok(self.sign_ins.needs_private_link(site, email).await?)
    }

    async fn list_site_accounts(&self, site: &SiteId) -> Result<Vec<AgentAccount>, ApiError> {
        Ok(self.list_accounts(site).await?)
    }

    async fn list_accounts_with_email(&self, email: &str) -> Result<Vec<AgentAccount>, ApiError> {
        self.sign_ins.list_tried_accounts(email).await
    }

    async fn create_conversation_link(
        &self,
        site: &SiteId,
        conversation: ConversationId,
        binding: &str,
        now: Timestamp,
    ) -> Result<String, ApiError> {
        Ok(store_conversation_link(self, site, conversation, binding, now).await?)
    }

    async fn read_conversation_link(
        &self,
        secret: &str,
        now: Timestamp,
    ) -> Result<ConversationLink, ApiError> {
        Ok(load_conversation_link(self, secret, now).await?)
    }

    async fn end_password_links(&self, hashes: Vec<LinkTokenHash>) -> Result<(), ApiError> {
        Ok(self.store.remove_password_links(&hashes).await?)
    }

    async fn end_conversation_links(&self, hashes: Vec<LinkTokenHash>) -> Result<(), ApiError> {
        Ok(self.store.remove_conversation_links(&hashes).await?)
    }

    async fn read_password_link(
        &self,
        token_hash: LinkTokenHash,
        now: Timestamp,
    ) -> Result<PasswordLinkWithAccount, ApiError> {
        Ok(self.accounts.load_usable_password_link(token_hash, now).await?)
    }

    async fn use_password_link(
        &self,
        link_use: PasswordLinkUse,
    ) -> Result<PasswordOutcome, ApiError> {
        Ok(self.sign_ins.set_password_by_link(link_use).await?)
    }

    async fn change_own_password(
        &self,
        site: &SiteId,
        password: &str,
        author: AuditAuthor,
    ) -> Result<AgentAccount, ApiError> {
        Ok(self.accounts.store_own_password(site, password, author).await?)
    }

    async fn add_kept_out_email(
        &self,
        site: &SiteId,
        email: v1::KeptOutEmail,
        sources: KeptOutSources,
        now: Timestamp,
    ) -> Result<(), ApiError> {
        let added = self.store.add_kept_out_email(site, &email, sources, now).await;
        Ok(added?)
    }

    async fn remove_kept_out_email(&self, site: &SiteId, id: &str) -> Result<(), ApiError> {
        Ok(self.store.remove_kept_out_email(site, id).await?)
    }

    async fn read_email_signature(
        &self,
        site: &SiteId,
        agent: AgentId,
    ) -> Result<String, ApiError> {
        Ok(self.store.read_email_signature(site, agent).await?)
    }

    async fn read_notification_state(
        &self,
        site: &SiteId,
        agent: AgentId,
        id: ConversationId,
    ) -> Result<NotificationState, ApiError> {
        Ok(self.store.read_notification_state(site, agent, id).await?)
    }

    async fn dismiss_notifications(
        &self,
        site: &SiteId,
        agent: AgentId,
        id: ConversationId,
        seq: Seq,
        now: Timestamp,
    ) -> Result<(), ApiError> {
        Ok(self.store.dismiss_notifications(site, agent, id, seq, now).await?)
    }

    async fn are_visitors_blocked(
        &self,
        attempts: Vec<WriteAttempt>,
        now: Timestamp,
    ) -> Result<Vec<bool>, ApiError> {
        Ok(self.store.are_visitors_blocked(&attempts, now).await?)
    }

    async fn list_token_revocations(
        &self,
        site: &SiteId,
    ) -> Result<Arc<BTreeMap<AgentId, TokenRevocations>>, ApiError> {
        Ok(self.cached.list_token_revocations(site).await?)
    }

    async fn sign_in_with_api_key(
        &self,
        key: SentApiKey,
        origin: SignInTimeAndAddress,
    ) -> Result<ApiKeyWithAccount, ApiError> {
        self.api_keys.check_api_key_and_sign_in(&key, &origin).await
    }

    async fn find_api_key(&self, key: SentApiKey) -> Result<ApiKeyWithAccount, ApiError> {
        self.api_keys.find_usable_api_key(&key).await?.ok_or_else(unknown_key_error)
    }

    async fn add_identity_secret(
        &self,
        site: &SiteId,
        secret: IdentitySecretRecord,
        others_expire_at: Option<Timestamp>,
        author: AuditAuthor,
    ) -> Result<(), ApiError> {
        Ok(store_identity_secret(self, site, &secret, others_expire_at, &author).await?)
    }

    async fn remove_identity_secret(
        &self,
        site: &SiteId,
        id: &str,
        author: AuditAuthor,
    ) -> Result<IdentitySecretRecord, ApiError> {
        Ok(delete_identity_secret(self, site, id, &author).await?)
    }

    async fn record_audit_entry(&self, entry: AuditEntry) -> Result<(), ApiError> {
        Ok(self.write_audit_entry(entry).await?)
    }

    async fn add_attachment_record(&self, record: AttachmentRecord) -> Result<(), ApiError> {
        add_checked_record(&self.store, with_masked_name(self, record).await?).await
    }

    async fn advance_attachment_record(
        &self,
        record: AttachmentRecord,
        previous_state: AttachmentState,
    ) -> Result<(), ApiError> {
        advance_checked_record(&self.store, with_masked_name(self, record).await?, previous_state)
            .await
    }

    async fn find_attachment_record(
        &self,
        site: &SiteId,
        id: AttachmentId,
    ) -> Result<Option<AttachmentRecord>, ApiError> {
        Ok(self.store.find_attachment_record(site, id).await?)
    }

    async fn find_checked_attachment(
        &self,
        site: &SiteId,
        id: AttachmentId,
    ) -> Result<Option<CheckedAttachment>, ApiError> {
        Ok(find_checked_attachment(&self.records, site, id).await?)
    }

    async fn list_attachment_records(
        &self,
        site: &SiteId,
        filter: AttachmentFilter,
    ) -> Result<Vec<AttachmentRecord>, ApiError> {
        Ok(self.store.list_attachment_records(site, filter.into()).await?)
    }

    async fn remove_attachment_records(
        &self,
        site: &SiteId,
        ids: Vec<AttachmentId>,
    ) -> Result<(), ApiError> {
        Ok(self.store.remove_attachment_records(site, &ids).await?)
    }

    async fn find_articles(
        &self,
        site: &SiteId,
        ids: Vec<ArticleId>,
    ) -> Result<Vec<Article>, ApiError> {
        let loaded = self.articles.load_site_articles(site).await?;
        let found = ids.iter().filter_map(|id| loaded.articles.iter().find(|one| one.id == *id));
        Ok(found.map(|article| Article::clone(article)).collect())
    }

    async fn find_passages_revision(&self, site: &SiteId) -> Result<u64, ApiError> {
        Ok(self.store.find_examples_revision(site).await?)
    }

    async fn load_passages(&self, site: &SiteId) -> Result<SitePassages, ApiError> {
        Ok(crate::knowledge::passages::collect_passages(&self.articles, site).await?)
    }

    async fn find_vectors(
        &self,
        site: &SiteId,
        keys: Vec<VectorKey>,
    ) -> Result<Vec<StoredVector>, ApiError> {
        Ok(self.store.find_vectors(site, &keys).await?)
    }

    async fn change_vectors(&self, site: &SiteId, change: VectorChange) -> Result<(), ApiError> {
        Ok(self.store.change_vectors(site, change).await?)
    }

    async fn reserve_model_call(
        &self,
        site: &SiteId,
        job: ModelJob,
        caller: ModelCaller,
        now: Timestamp,
    ) -> Result<ModelAccess, ApiError> {
        Ok(crate::knowledge::models::reserve_call(self, site, job, caller, now).await?)
    }

    async fn list_test_questions(
        &self,
        site: &SiteId,
    ) -> Result<Vec<(String, Option<AcceptedAnswer>)>, ApiError> {
        Ok(crate::knowledge::questions::list_test_questions(&self.store, &self.articles, site)
            .await?)
    }

    async fn list_push_subscriptions(
        &self,
        site: &SiteId,
        recipients: PushRecipients,
        now: Timestamp,
    ) -> Result<Vec<PushSubscription>, ApiError> {
        let found = self.store.find_push_subscriptions(site, recipients, now).await;
        Ok(found?)
    }

    async fn end_push_subscription(
        &self,
        site: &SiteId,
        endpoint: &str,
    ) -> Result<Option<AgentId>, ApiError> {
        Ok(self.store.mark_push_endpoint_gone(site, endpoint).await?)
    }
}
