//! A simulated desk: one site with its agents, shared by all simulated processes.

use async_trait::async_trait;
use frontdesk_core::ids::{AgentId, AttachmentId, SiteId};
use frontdesk_core::presence::AgentProfile;
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::Millis;
use frontdesk_rpc::{
    AgentAccount, ApiError, AttachmentRecord, Desk, PasswordSignIn, QueueConfig, SiteConfig,
    Statistics, VisitorData,
};
use std::sync::Arc;
use uuid::Uuid;

pub(crate) const SITE_ID: &str = "shop";
pub(crate) const SITE_KEY: &str = "pk_simulation_simulation_0001";
/// How long an offer stays open. Short, because simulations are short.
const OFFER_TIMEOUT: Millis = Millis::from_secs(5);

pub(crate) struct SimulatedDesk {
    site: Arc<SiteConfig>,
    agents: Vec<Arc<AgentAccount>>,
}

impl SimulatedDesk {
    /// A site with this many agents, each with this capacity.
    pub(crate) fn new(agents: usize, capacity: u32) -> Self {
        let id: SiteId = SITE_ID.parse().expect("invalid name");
        let queue = QueueConfig {
            offer_timeout: OFFER_TIMEOUT,
            ..QueueConfig::queue_with_defaults("general".parse().expect("invalid name"))
        };
        let site = SiteConfig {
            id: id.clone(),
            title: "Shop".into(),
            widget_key: SITE_KEY.into(),
            origins: vec!["*".parse().expect("invalid origin rule")],
            default_queue: queue.id.clone(),
            queues: vec![queue],
            ..SiteConfig::default()
        };
        let account = |n: usize| {
            let name: Arc<str> = Arc::from(format!("agent {n}"));
            Arc::new(AgentAccount {
                id: AgentId::from_uuid(Uuid::from_u128(0xa000 + n as u128)),
                site: id.clone(),
                email: agent_email(n),
                role: UserRole::Agent,
                profile: AgentProfile { name, capacity, ..AgentProfile::default() },
                disabled: false,
                token_generation: 0,
            })
        };
        Self { site: Arc::new(site), agents: (0..agents).map(account).collect() }
    }
}

/// The sign-in address of agent number `n`.
pub(crate) fn agent_email(n: usize) -> String {
    format!("agent{n}@shop.example")
}

#[async_trait]
impl Desk for SimulatedDesk {
    async fn find_site_by_widget_key(
        &self,
        key: &str,
    ) -> Result<Option<Arc<SiteConfig>>, ApiError> {
        Ok((key == SITE_KEY).then(|| self.site.clone()))
    }

    async fn find_site_config(&self, site: &SiteId) -> Result<Option<Arc<SiteConfig>>, ApiError> {
        Ok((self.site.id == *site).then(|| self.site.clone()))
    }

    async fn list_site_configs(&self) -> Result<Vec<Arc<SiteConfig>>, ApiError> {
        Ok(vec![self.site.clone()])
    }

    async fn sign_in_with_password(
        &self,
        attempt: PasswordSignIn,
    ) -> Result<AgentAccount, ApiError> {
        let account = self.agents.iter().find(|a| a.email == attempt.email);
        account.map(|a| AgentAccount::clone(a)).ok_or(ApiError::Unauthenticated(String::new()))
    }

    async fn find_agent_account(
        &self,
        _: &SiteId,
        agent: AgentId,
    ) -> Result<Option<Arc<AgentAccount>>, ApiError> {
        Ok(self.agents.iter().find(|a| a.id == agent).cloned())
    }

    async fn add_attachment_record(&self, _: AttachmentRecord) -> Result<(), ApiError> {
        Err(ApiError::Unimplemented("the simulated desk accepts no uploads".into()))
    }

    async fn find_attachment_record(
        &self,
        _: &SiteId,
        _: AttachmentId,
    ) -> Result<Option<AttachmentRecord>, ApiError> {
        Ok(None)
    }
}

/// The simulation does not use statistics.
impl Statistics for SimulatedDesk {}

/// The simulation does not use visitor data.
impl VisitorData for SimulatedDesk {}
