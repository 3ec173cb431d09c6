//! A fake `desk` with one site, one agent and one supervisor.

use async_trait::async_trait;
use frontdesk_core::audit::{AuditEntry, AuditQuery};
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::identity::sign_in_settings::{ApiKeyId, ApiKeyRevocations, SignInSettings};
use frontdesk_core::ids::{AgentId, AttachmentId, SiteId, VisitorId};
use frontdesk_core::presence::AgentProfile;
use frontdesk_core::principal::UserRole;
use frontdesk_rpc::{
    AgentAccount, ApiError, AttachmentFilter, AttachmentRecord, AttachmentState, AuditPage, Desk,
    PasswordSignIn, ProviderSignIn, QueueConfig, SiteConfig, Statistics, VisitorData,
};
use std::collections::{BTreeMap, HashMap};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use uuid::Uuid;

pub(crate) const SITE_KEY: &str = "pk_0123456789abcdef01234567";
pub(crate) const AGENT_EMAIL: &str = "ana@example.com";
pub(crate) const PASSWORD: &str = "correct horse";

pub(crate) fn test_agent_id() -> AgentId {
    AgentId::from_uuid(Uuid::from_u128(0xA))
}

pub(crate) fn test_supervisor_id() -> AgentId {
    AgentId::from_uuid(Uuid::from_u128(0xB))
}

#[derive(Default)]
pub(crate) struct FakeDesk {
    pub(crate) accounts_disabled: AtomicBool,
    pub(crate) agent_is_bot: AtomicBool,
    /// All API keys up to this id are revoked.
    pub(crate) last_revoked_api_key: AtomicU32,
    /// The generation of every account.
    pub(crate) account_generation: AtomicU32,
    /// Whether the account is linked to another person at the provider.
    pub(crate) linked_to_other_person: AtomicBool,
    /// The people verified by a provider who have signed in.
    pub(crate) provider_sign_ins: Mutex<Vec<ProviderSignIn>>,
    pub(crate) attachments: Mutex<HashMap<AttachmentId, AttachmentRecord>>,
    /// Whether a change of a file's record takes effect without an answer.
    pub(crate) attachment_change_hangs: AtomicBool,
    /// 0: the site requires no proof of work.
    pub(crate) proof_of_work_bits: AtomicU32,
    /// Whether writing to the audit log fails.
    pub(crate) audit_log_fails: AtomicBool,
    audit_log: Mutex<Vec<AuditEntry>>,
    /// The result of every search for a visitor.
    pub(crate) visitor_conversations: Mutex<BTreeMap<VisitorId, Vec<ConversationSummary>>>,
}

impl FakeDesk {
    pub(crate) fn audit_entries(&self) -> Vec<AuditEntry> {
        self.audit_log.lock().unwrap().clone()
    }

    fn site_config(&self) -> Arc<SiteConfig> {
        let queue = "sales".parse().unwrap();
        Arc::new(SiteConfig {
            id: super::demo_site(),
            title: "Demo".into(),
            widget_key: SITE_KEY.into(),
            origins: vec!["https://shop.example".parse().unwrap()],
            default_queue: queue,
            queues: vec![QueueConfig::queue_with_defaults("sales".parse().unwrap())],
            proof_of_work_bits: Some(self.proof_of_work_bits.load(Ordering::SeqCst))
                .filter(|bits| *bits > 0),
            ..SiteConfig::default()
        })
    }

    fn agent_account(&self, id: AgentId) -> Option<AgentAccount> {
        let is_supervisor = id == test_supervisor_id();
        (is_supervisor || id == test_agent_id()).then(|| AgentAccount {
            id,
            site: super::demo_site(),
            email: AGENT_EMAIL.into(),
            role: if is_supervisor { UserRole::Supervisor } else { UserRole::Agent },
            profile: AgentProfile {
                name: "Ana".into(),
                capacity: 3,
                supervisor: is_supervisor,
                bot: !is_supervisor && self.agent_is_bot.load(Ordering::SeqCst),
                ..AgentProfile::default()
            },
            disabled: self.accounts_disabled.load(Ordering::SeqCst),
            token_generation: self.account_generation.load(Ordering::SeqCst),
        })
    }
}

#[async_trait]
impl Desk for FakeDesk {
    async fn find_site_by_widget_key(
        &self,
        key: &str,
    ) -> Result<Option<Arc<SiteConfig>>, ApiError> {
        Ok((key == SITE_KEY).then(|| self.site_config()))
    }

    async fn find_site_config(&self, site: &SiteId) -> Result<Option<Arc<SiteConfig>>, ApiError> {
        Ok((*site == super::demo_site()).then(|| self.site_config()))
    }

    async fn list_site_configs(&self) -> Result<Vec<Arc<SiteConfig>>, ApiError> {
        Ok(vec![self.site_config()])
    }

    async fn sign_in_with_password(
        &self,
        attempt: PasswordSignIn,
    ) -> Result<AgentAccount, ApiError> {
        let credentials = (&*attempt.site, &*attempt.email, &*attempt.password);
        let is_correct = credentials == ("demo", AGENT_EMAIL, PASSWORD);
        self.agent_account(test_agent_id())
            .filter(|_| is_correct)
            .ok_or_else(|| ApiError::Unauthenticated("wrong".into()))
    }

    async fn sign_in_with_provider(
        &self,
        identity: ProviderSignIn,
    ) -> Result<AgentAccount, ApiError> {
        let matching_account = self
            .agent_account(test_agent_id())
            .filter(|a| a.email == identity.email && a.site == identity.site);
        if self.linked_to_other_person.load(Ordering::SeqCst) {
            return Err(ApiError::Forbidden("linked to another person".into()));
        }
        self.provider_sign_ins.lock().unwrap().push(identity);
        match matching_account {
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
        Ok(self.agent_account(agent).filter(|a| a.site == *site).map(Arc::new))
    }

    async fn list_token_generations(
        &self,
        _: &SiteId,
    ) -> Result<Arc<BTreeMap<AgentId, u32>>, ApiError> {
        let generation = self.account_generation.load(Ordering::SeqCst);
        Ok(Arc::new([test_agent_id(), test_supervisor_id()].map(|id| (id, generation)).into()))
    }

    async fn list_api_key_revocations(
        &self,
        _: &SiteId,
    ) -> Result<Arc<ApiKeyRevocations>, ApiError> {
        let last_api_key_id = ApiKeyId(self.last_revoked_api_key.load(Ordering::SeqCst));
        Ok(Arc::new(SignInSettings { last_api_key_id, ..Default::default() }.api_key_revocations()))
    }

    async fn record_audit_entry(&self, entry: AuditEntry) -> Result<(), ApiError> {
        if self.audit_log_fails.load(Ordering::SeqCst) {
            return Err(ApiError::Unimplemented("no log".into()));
        }
        self.audit_log.lock().unwrap().push(entry);
        Ok(())
    }

    async fn read_audit_page(&self, query: AuditQuery) -> Result<AuditPage, ApiError> {
        let is_older = |e: &AuditEntry| query.before.is_none_or(|before| e.position() < before);
        let mut entries: Vec<_> = self.audit_entries().into_iter().filter(is_older).collect();
        entries.sort_by_key(|entry| std::cmp::Reverse(entry.position()));
        let has_more = entries.len() > query.limit as usize;
        entries.truncate(query.limit as usize);
        let next = entries.last().filter(|_| has_more).map(AuditEntry::position);
        Ok(AuditPage { entries, next_page: next })
    }

    async fn add_attachment_record(&self, record: AttachmentRecord) -> Result<(), ApiError> {
        self.attachments.lock().unwrap().insert(record.id, record);
        Ok(())
    }

    async fn advance_attachment_record(
        &self,
        record: AttachmentRecord,
        _: AttachmentState,
    ) -> Result<(), ApiError> {
        self.attachments.lock().unwrap().insert(record.id, record);
        if self.attachment_change_hangs.load(Ordering::SeqCst) {
            std::future::pending::<()>().await;
        }
        Ok(())
    }

    async fn remove_attachment_records(
        &self,
        _: &SiteId,
        ids: Vec<AttachmentId>,
    ) -> Result<(), ApiError> {
        self.attachments.lock().unwrap().retain(|id, _| !ids.contains(id));
        Ok(())
    }

    async fn find_attachment_record(
        &self,
        site: &SiteId,
        id: AttachmentId,
    ) -> Result<Option<AttachmentRecord>, ApiError> {
        let record = self.attachments.lock().unwrap().get(&id).cloned();
        Ok(record.filter(|r| r.site == *site))
    }

    async fn list_attachment_records(
        &self,
        site: &SiteId,
        filter: AttachmentFilter,
    ) -> Result<Vec<AttachmentRecord>, ApiError> {
        let is_selected = |file: &&AttachmentRecord| match filter {
            AttachmentFilter::InConversation(id) => file.conversation == id,
            AttachmentFilter::UploadedBefore(at) => file.created_at < at,
        };
        let files = self.attachments.lock().unwrap();
        Ok(files.values().filter(|file| file.site == *site).filter(is_selected).cloned().collect())
    }
}

impl Statistics for FakeDesk {}

#[async_trait]
impl VisitorData for FakeDesk {
    async fn find_visitor_conversations(
        &self,
        _: &SiteId,
        _: &str,
    ) -> Result<BTreeMap<VisitorId, Vec<ConversationSummary>>, ApiError> {
        Ok(self.visitor_conversations.lock().unwrap().clone())
    }
}
