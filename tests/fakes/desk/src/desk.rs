//! A fake `desk` with one site, its audit log and the records of its files.

use crate::site::{PASSWORD, TestSite};
use async_trait::async_trait;
use frontdesk_core::ids::{AgentId, AttachmentId, ConversationId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::audit::AuditEntry;
use frontdesk_desk_core::access::identity::open_sign_ins::SignInId;
use frontdesk_desk_core::conversations::inbox::{
    IndexedRow, ListChanges, ListCursor, ListedPhase, RowSlice,
};
use frontdesk_desk_core::conversations::virus_scans::FileVerdict;
use frontdesk_desk_core::knowledge::article_matcher::{
    SitePassages, StoredVector, VectorChange, VectorKey,
};
use frontdesk_desk_core::knowledge::models::{ModelAccess, ModelCaller, ModelJob};
use frontdesk_desk_core::sites::configuration::{
    AgentAccount, AttachmentRecord, AttachmentState, SiteConfig,
};
use frontdesk_desk_rpc::api_keys::{ApiKeyWithAccount, SentApiKey};
use frontdesk_desk_rpc::checked_attachments::CheckedAttachment;
use frontdesk_desk_rpc::desk::{AttachmentFilter, Desk};
use frontdesk_desk_rpc::desk_api::{DeskApi, ForwardedAnswer, ForwardedCall, ListEntry};
use frontdesk_desk_rpc::list_requests::micros_to_proto;
use frontdesk_desk_rpc::people::{PasswordOutcome, VerifiedAccount};
use frontdesk_desk_rpc::sign_in::{NewSignIn, PasswordSignIn, ProviderSignIn, TokenRevocations};
use frontdesk_desk_rpc::visitor_data::VisitorData;
use frontdesk_fakes::Calls;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::changes::{
    Change, ChangeFeed, ChangeLogTail, ChangeTopic, ChangeVersion, ChangedSites, HasChangeFeed,
};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Default)]
pub struct FakeDesk {
    calls: Arc<Calls>,
    /// A test may change it at any time. Roles that keep a copy notice it after `announce`.
    pub site: Mutex<TestSite>,
    /// The attempts to sign in that a provider has verified.
    pub provider_sign_ins: Mutex<Vec<ProviderSignIn>>,
    pub attachments: Mutex<BTreeMap<AttachmentId, AttachmentRecord>>,
    /// The verdict of every file. They are allowed without one.
    pub file_verdict: Mutex<Option<FileVerdict>>,
    /// The conversations of every export.
    pub exported_conversations: Mutex<Vec<ConversationId>>,
    /// Each of these calls of the public API has got an empty answer.
    pub forwarded_calls: Mutex<Vec<ForwardedCall>>,
    /// The stored rows of the lists, each with its content.
    pub list_rows: Mutex<BTreeMap<ConversationId, (IndexedRow, ListEntry)>>,
    pub passages: Mutex<SitePassages>,
    pub vectors: Mutex<BTreeMap<VectorKey, StoredVector>>,
    audit_log: Mutex<Vec<AuditEntry>>,
    feed: ChangeFeed,
}

impl FakeDesk {
    pub fn new(calls: Arc<Calls>, site: TestSite) -> Self {
        calls.add_names(<dyn Desk>::CALLS);
        calls.add_names(<dyn DeskApi>::CALLS);
        calls.add_names(<dyn VisitorData>::CALLS);
        Self { calls, site: Mutex::new(site), ..Self::default() }
    }

    pub fn site_config(&self) -> Arc<SiteConfig> {
        Arc::new(self.site.lock().config.clone())
    }

    pub fn change_config(&self, change: impl FnOnce(&mut SiteConfig)) {
        change(&mut self.site.lock().config);
    }

    pub fn change_accounts(&self, change: impl FnMut(&mut AgentAccount)) {
        self.site.lock().accounts.iter_mut().for_each(change);
    }

    /// Returns when the roles have applied the test's changes.
    pub async fn announce(&self, topic: ChangeTopic) {
        let site = self.site.lock().config.id.clone();
        self.feed.announce(&[Change { site, topic, version: ChangeVersion(0) }]).await;
    }

    pub fn audit_entries(&self) -> Vec<AuditEntry> {
        self.audit_log.lock().clone()
    }

    /// The time of the last change of `list_rows`.
    pub fn list_clock(&self) -> i64 {
        self.list_rows.lock().values().map(|(row, _)| row.changed_at).max().unwrap_or(0)
    }

    fn select_list_rows(
        &self,
        is_wanted: impl Fn(&IndexedRow) -> bool,
    ) -> Vec<(ConversationId, IndexedRow)> {
        let stored = self.list_rows.lock();
        let wanted = stored.iter().filter(|(_, (row, _))| is_wanted(row));
        wanted.map(|(id, (row, _))| (*id, row.clone())).collect()
    }

    fn find_account(&self, is_wanted: impl Fn(&AgentAccount) -> bool) -> Option<AgentAccount> {
        self.site.lock().accounts.iter().find(|account| is_wanted(account)).cloned()
    }

    async fn answer<T: Send>(
        &self,
        call: &'static str,
        effect: impl FnOnce() -> T,
    ) -> Result<T, ApiError> {
        self.calls.answer("desk", call, || Ok(effect())).await
    }
}

impl HasChangeFeed for FakeDesk {
    fn change_feed(&self) -> &ChangeFeed {
        &self.feed
    }
}

#[async_trait]
impl frontdesk_desk_rpc::desk::stand_in::Desk for FakeDesk {
    async fn find_site_by_widget_key(
        &self,
        key: &str,
    ) -> Result<Option<Arc<SiteConfig>>, ApiError> {
        let site = self.answer("find_site_by_widget_key", || self.site_config()).await?;
        Ok((site.widget_key == key).then_some(site))
    }

    async fn find_site_config(&self, id: &SiteId) -> Result<Option<Arc<SiteConfig>>, ApiError> {
        let site = self.answer("find_site_config", || self.site_config()).await?;
        Ok((site.id == *id).then_some(site))
    }

    async fn read_last_inbox_change(&self, _: &SiteId) -> Result<v1::InboxPush, ApiError> {
        let clock = self.answer("read_last_inbox_change", || self.list_clock()).await?;
        Ok(v1::InboxPush { changed_at: Some(micros_to_proto(clock)), ..Default::default() })
    }

    async fn find_passages_revision(&self, _: &SiteId) -> Result<u64, ApiError> {
        Ok(self.passages.lock().revision)
    }

    async fn load_passages(&self, _: &SiteId) -> Result<SitePassages, ApiError> {
        Ok(self.passages.lock().clone())
    }

    async fn find_vectors(
        &self,
        _: &SiteId,
        keys: Vec<VectorKey>,
    ) -> Result<Vec<StoredVector>, ApiError> {
        let stored = self.vectors.lock();
        Ok(keys.iter().filter_map(|key| stored.get(key).cloned()).collect())
    }

    async fn change_vectors(&self, _: &SiteId, change: VectorChange) -> Result<(), ApiError> {
        let mut stored = self.vectors.lock();
        match change {
            VectorChange::Add(vectors) => {
                stored.extend(vectors.into_iter().map(|one| (one.key, one)))
            }
            VectorChange::KeepOnly(keys) => {
                *stored = keys.iter().filter_map(|key| stored.remove_entry(key)).collect();
            }
        }
        Ok(())
    }

    async fn reserve_model_call(
        &self,
        _: &SiteId,
        job: ModelJob,
        _: ModelCaller,
        _: Timestamp,
    ) -> Result<ModelAccess, ApiError> {
        let endpoint = self.site.lock().config.models.endpoint_mut(job).clone().unwrap();
        Ok(ModelAccess { url: endpoint.url, model: endpoint.model, api_key: String::new() })
    }

    async fn list_site_configs(&self) -> Result<Vec<Arc<SiteConfig>>, ApiError> {
        self.answer("list_site_configs", || vec![self.site_config()]).await
    }

    async fn load_changed_sites(&self, _: &ChangedSites) -> Result<Vec<Arc<SiteConfig>>, ApiError> {
        self.answer("load_changed_sites", || vec![self.site_config()]).await
    }

    async fn read_change_log(&self, _: Option<ChangeVersion>) -> Result<ChangeLogTail, ApiError> {
        Ok(ChangeLogTail::Changes(Vec::new()))
    }

    async fn sign_in_with_password(
        &self,
        attempt: PasswordSignIn,
    ) -> Result<PasswordOutcome, ApiError> {
        let find =
            || self.find_account(|a| a.site.as_str() == attempt.site && a.email == attempt.email);
        let account = self.answer("sign_in_with_password", find).await?;
        account
            .filter(|_| attempt.password == PASSWORD)
            .map(|account| VerifiedAccount {
                account,
                recovery_codes: Vec::new(),
                password_expires_at: None,
            })
            .map(|verified| PasswordOutcome::SignedIn(verified.into()))
            .ok_or_else(|| ApiError::Unauthenticated("wrong".into()))
    }

    async fn add_sign_in(&self, _: NewSignIn) -> Result<SignInId, ApiError> {
        self.answer("add_sign_in", || SignInId(1)).await
    }

    async fn sign_in_with_provider(
        &self,
        person: ProviderSignIn,
    ) -> Result<AgentAccount, ApiError> {
        let account = self.find_account(|a| a.site == person.site && a.email == person.email);
        self.answer("sign_in_with_provider", || self.provider_sign_ins.lock().push(person)).await?;
        match account {
            None => Err(ApiError::NotFound("account".into())),
            Some(account) if account.disabled => Err(ApiError::Unauthenticated("disabled".into())),
            Some(account) => Ok(account),
        }
    }

    async fn find_agent_account(
        &self,
        site: &SiteId,
        agent: AgentId,
    ) -> Result<Option<Arc<AgentAccount>>, ApiError> {
        let find = || self.find_account(|a| a.site == *site && a.id == agent).map(Arc::new);
        self.answer("find_agent_account", find).await
    }

    async fn list_site_accounts(&self, _: &SiteId) -> Result<Vec<AgentAccount>, ApiError> {
        self.answer("list_site_accounts", || self.site.lock().accounts.clone()).await
    }

    async fn list_token_revocations(
        &self,
        _: &SiteId,
    ) -> Result<Arc<BTreeMap<AgentId, TokenRevocations>>, ApiError> {
        let of = |a: &AgentAccount| TokenRevocations {
            generation: a.token_generation,
            sign_ins: a.sign_ins.clone(),
        };
        let list = || self.site.lock().accounts.iter().map(|a| (a.id, of(a))).collect();
        self.answer("list_token_revocations", list).await.map(Arc::new)
    }

    async fn find_api_key(&self, sent: SentApiKey) -> Result<ApiKeyWithAccount, ApiError> {
        let site = self.answer("find_api_key", || self.site_config()).await?;
        let key =
            site.sign_in.api_keys.iter().find(|key| (key.id, key.key_hash) == (sent.id, sent.hash));
        let found = key.cloned().and_then(|key| {
            Some(ApiKeyWithAccount { account: self.find_account(|a| a.id == key.bot)?, key })
        });
        found.ok_or_else(|| ApiError::Unauthenticated("wrong".into()))
    }

    async fn record_audit_entry(&self, entry: AuditEntry) -> Result<(), ApiError> {
        self.answer("record_audit_entry", || self.audit_log.lock().push(entry)).await
    }

    async fn add_attachment_record(&self, record: AttachmentRecord) -> Result<(), ApiError> {
        let add = || drop(self.attachments.lock().insert(record.id, record));
        self.answer("add_attachment_record", add).await
    }

    async fn advance_attachment_record(
        &self,
        record: AttachmentRecord,
        _: AttachmentState,
    ) -> Result<(), ApiError> {
        let replace = || drop(self.attachments.lock().insert(record.id, record));
        self.answer("advance_attachment_record", replace).await
    }

    async fn remove_attachment_records(
        &self,
        _: &SiteId,
        ids: Vec<AttachmentId>,
    ) -> Result<(), ApiError> {
        let remove = || self.attachments.lock().retain(|id, _| !ids.contains(id));
        self.answer("remove_attachment_records", remove).await
    }

    async fn find_attachment_record(
        &self,
        site: &SiteId,
        id: AttachmentId,
    ) -> Result<Option<AttachmentRecord>, ApiError> {
        let find = || self.attachments.lock().get(&id).filter(|file| file.site == *site).cloned();
        self.answer("find_attachment_record", find).await
    }

    async fn find_checked_attachment(
        &self,
        site: &SiteId,
        id: AttachmentId,
    ) -> Result<Option<CheckedAttachment>, ApiError> {
        let find = || {
            let record = self.attachments.lock().get(&id).cloned();
            let record = record.filter(|file| file.site == *site && file.state.is_available())?;
            let verdict = self.file_verdict.lock().unwrap_or(FileVerdict::Allowed);
            Some(CheckedAttachment { record, verdict })
        };
        self.answer("find_checked_attachment", find).await
    }

    async fn list_attachment_records(
        &self,
        site: &SiteId,
        filter: AttachmentFilter,
    ) -> Result<Vec<AttachmentRecord>, ApiError> {
        let is_selected = |file: &AttachmentRecord| match filter {
            AttachmentFilter::InConversation(id) => file.conversation == id,
            AttachmentFilter::UploadedBefore(at) => file.created_at < at,
        };
        let files =
            self.answer("list_attachment_records", || self.attachments.lock().clone()).await?;
        Ok(files.into_values().filter(|file| file.site == *site && is_selected(file)).collect())
    }
}

#[async_trait]
impl frontdesk_desk_rpc::desk_api::stand_in::DeskApi for FakeDesk {
    async fn answer_forwarded_call(
        &self,
        call: ForwardedCall,
    ) -> Result<ForwardedAnswer, ApiError> {
        self.forwarded_calls.lock().push(call);
        Ok(ForwardedAnswer::Message(Vec::new()))
    }

    /// One slice has all unresolved rows.
    async fn read_list_changes(
        &self,
        _: &SiteId,
        cursor: ListCursor,
    ) -> Result<ListChanges, ApiError> {
        let changed_until = self.answer("read_list_changes", || self.list_clock()).await?;
        let after = cursor.changed_after.unwrap_or(changed_until);
        let rows = self.select_list_rows(|row| row.changed_at > after);

        let unresolved = self.select_list_rows(|row| row.flags & ListedPhase::Resolved.flag() == 0);
        let slice = cursor.slice_after.map(|_| RowSlice { rows: unresolved, until: None });
        Ok(ListChanges { rows, changed_until, has_more: false, slice })
    }

    async fn load_list_entries(
        &self,
        _: &SiteId,
        ids: Vec<ConversationId>,
    ) -> Result<Vec<ListEntry>, ApiError> {
        let stored = self.answer("load_list_entries", || self.list_rows.lock().clone()).await?;
        Ok(ids.iter().filter_map(|id| Some(stored.get(id)?.1.clone())).collect())
    }
}

impl frontdesk_desk_rpc::statistics::stand_in::Statistics for FakeDesk {}

#[async_trait]
impl frontdesk_desk_rpc::visitor_data::stand_in::VisitorData for FakeDesk {
    async fn begin_customer_export(
        &self,
        _: &SiteId,
        _: v1::ExportCustomerRequest,
    ) -> Result<(v1::ExportCustomerPage, Vec<ConversationId>), ApiError> {
        let export = || (Default::default(), self.exported_conversations.lock().clone());
        self.answer("begin_customer_export", export).await
    }
}
