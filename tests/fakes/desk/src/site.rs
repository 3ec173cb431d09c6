//! Builds a site for a test: its configuration, queues and accounts.

use frontdesk_conversation::queue_config::QueueConfig;
use frontdesk_core::ids::AgentId;
use frontdesk_core::principal::UserRole;
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_fakes::{agent_id, demo_site, queue_id, test_agent_id};
use frontdesk_presence_core::AgentProfile;

pub const SITE_KEY: &str = "pk_0123456789abcdef01234567";
/// The address of the account `test_agent_id()`.
pub const AGENT_EMAIL: &str = "ana@example.com";
/// The password of every account.
pub const PASSWORD: &str = "correct horse";

pub fn test_supervisor_id() -> AgentId {
    agent_id(0xB)
}

pub struct TestSite {
    pub config: SiteConfig,
    pub accounts: Vec<AgentAccount>,
}

impl Default for TestSite {
    /// The site `demo` at `https://shop.example`, with the queue `sales`, the agent Ana and the
    /// supervisor Sam.
    fn default() -> Self {
        let config = SiteConfig {
            id: demo_site(),
            title: "Demo".into(),
            widget_key: SITE_KEY.into(),
            origins: vec!["https://shop.example".parse().unwrap()],
            default_queue: queue_id("sales"),
            queues: Vec::new(),
            ..SiteConfig::default()
        };
        let mut site = Self { config, accounts: Vec::new() };
        site.queue("sales");
        site.add_account(test_agent_id(), "Ana", UserRole::Agent);
        site.add_account(test_supervisor_id(), "Sam", UserRole::Administrator);
        site
    }
}

impl TestSite {
    /// Adds the queue if the site lacks it.
    pub fn queue(&mut self, name: &str) -> &mut QueueConfig {
        frontdesk_fakes::find_or_add_queue(&mut self.config.queues, name)
    }

    /// Its address is the name in lower case, at `example.com`.
    pub fn add_account(&mut self, id: AgentId, name: &str, role: UserRole) -> &mut AgentAccount {
        let supervisor = role.may_supervise();
        self.accounts.push_mut(AgentAccount {
            id,
            site: self.config.id.clone(),
            email: format!("{}@example.com", name.to_lowercase()),
            role,
            profile: AgentProfile {
                name: name.into(),
                capacity: 3,
                supervisor,
                ..Default::default()
            },
            disabled: false,
            token_generation: 0,
            sign_ins: Default::default(),
        })
    }
}
