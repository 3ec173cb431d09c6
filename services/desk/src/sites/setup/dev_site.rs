//! Creates the demo site of `frontdesk dev`, and similar sites for testing a cluster.
//!
//! Every step is safe to repeat, so that the next start completes an interrupted one.

use super::SiteSetup;
use crate::access::accounts::NewAgent;
use crate::access::passwords::Password;
use crate::shared::error::DeskError;
use crate::sites::configuration::new_site::new_site_config;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::queue_config::QueueConfig;
use frontdesk_core::ids::SiteId;
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::access::identity::page_origins::OriginRule;
use frontdesk_desk_core::channels::email::{EmailSettings, IncomingAddress};
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_presence_core::AgentProfile;
use std::sync::Arc;

const DEV_SITE_ID: &str = "demo";
/// The slots of each account.
const DEV_ACCOUNT_CAPACITY: u32 = 4;

/// The part of the email address before `@`, the name and the role.
const DEV_ACCOUNTS: [(&str, &str, UserRole); 2] =
    [("agent", "Alex", UserRole::Agent), ("supervisor", "Sam", UserRole::Administrator)];

/// The site and the accounts to sign in with.
#[derive(Debug, Clone)]
pub struct DevSite {
    pub site: Arc<SiteConfig>,
    /// The first agent, then the administrator.
    pub accounts: Vec<DevAccount>,
}

#[derive(Debug, Clone)]
pub struct DevAccount {
    pub account: AgentAccount,
    /// Set only if the account was just created. The password must be shown then, because only its
    /// hash is stored.
    pub password: Option<Password>,
}

impl SiteSetup {
    /// Creates the site and its accounts if they are missing.
    ///
    /// # Errors
    /// Those of the store.
    pub async fn ensure_dev_site(&self) -> Result<DevSite, DeskError> {
        self.ensure_example_site(&DEV_SITE_ID.parse()?, &[]).await
    }

    /// Creates a similar site with another name. Its accounts have addresses at `NAME.example`.
    /// `origins` are added to the allowed ones.
    ///
    /// # Errors
    /// Those of the store.
    pub async fn ensure_example_site(
        &self,
        site: &SiteId,
        origins: &[OriginRule],
    ) -> Result<DevSite, DeskError> {
        let site = self.ensure_site_with_origins(site, origins).await?;
        let mut accounts = Vec::with_capacity(DEV_ACCOUNTS.len());
        for (email_user, name, role) in DEV_ACCOUNTS {
            let email = format!("{email_user}@{}.example", site.id);
            accounts.push(self.ensure_account(&site.id, &email, name, role).await?);
        }
        Ok(DevSite { site: Arc::new(site), accounts })
    }

    async fn ensure_site_with_origins(
        &self,
        id: &SiteId,
        origins: &[OriginRule],
    ) -> Result<SiteConfig, DeskError> {
        let (mut site, version) = match self.store.find_site(id).await? {
            Some(stored) => (stored.value, stored.version),
            None => (new_dev_site_config(id.clone())?, 0),
        };
        let missing: Vec<_> =
            origins.iter().filter(|o| !site.origins.contains(o)).cloned().collect();
        if version > 0 && missing.is_empty() {
            return Ok(site);
        }
        site.origins.extend(missing);
        self.store.put_site_if_unchanged(site.clone(), version).await?;
        Ok(site)
    }

    async fn ensure_account(
        &self,
        site: &SiteId,
        email: &str,
        name: &str,
        role: UserRole,
    ) -> Result<DevAccount, DeskError> {
        if let Some(stored) = self.store.find_account_by_email(site, email).await? {
            return Ok(DevAccount { account: stored, password: None });
        }

        let created = self
            .accounts
            .create_agent(NewAgent {
                site: site.clone(),
                email: email.into(),
                role,
                profile: AgentProfile {
                    name: name.into(),
                    capacity: DEV_ACCOUNT_CAPACITY,
                    ..AgentProfile::default()
                },
                password: None,
            })
            .await?;
        Ok(DevAccount { account: created.account, password: Some(created.password) })
    }
}

fn new_dev_site_config(id: SiteId) -> Result<SiteConfig, DeskError> {
    let mut site = new_site_config(id)?;
    site.queues.push(QueueConfig { id: "sales".parse()?, ..QueueConfig::default() });
    // Another site must not send email under a name that it has not chosen.
    if site.id.as_str() == DEV_SITE_ID {
        site.title = "Demo shop".into();
        site.email = Arc::new(demo_email_settings());
    }
    Ok(site)
}

fn demo_email_settings() -> EmailSettings {
    let address = "support@demo.example".parse::<EmailAddress>().ok();
    let incoming = address.clone().map(IncomingAddress::from);
    EmailSettings {
        // Nobody who tries the demo wants to wait ten minutes.
        unread_after: Millis::from_secs(30),
        sender_address: address,
        addresses: incoming.into_iter().collect(),
        ..EmailSettings::default()
    }
}
