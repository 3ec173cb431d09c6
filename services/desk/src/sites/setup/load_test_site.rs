//! Creates the site of a load test. One transaction stores the site, its accounts and the task that
//! deletes them when the pass expires, so no crash can leave a site that stays for ever.

use super::{SiteSetup, new_administrator};
use crate::access::account_store::add_accounts_statement;
use crate::access::audit::load_test_author;
use crate::access::passwords::PasswordQueueFull;
use crate::shared::error::DeskError;
use crate::shared::site_records::site_change_audit_entry;
use crate::shared::validate;
use crate::sites::configuration::new_site::new_site_config;
use crate::sites::deletion::schedule_site_expiry;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::limits::LoadTestPass;
use frontdesk_core::principal::UserRole;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_desk_rpc::sign_in::SignInTimeAndAddress;
use frontdesk_presence_core::AgentProfile;
use frontdesk_proto::v1;
use serde_json::json;
use uuid::Uuid;

const MAX_TEST_ACCOUNTS: u32 = 20_000;
/// Large enough for a scenario that has many chats and few agents.
const TEST_AGENT_CAPACITY: u32 = 100;

impl SiteSetup {
    pub(crate) async fn create_load_test_site(
        &self,
        pass: LoadTestPass,
        request: &v1::CreateLoadTestSiteRequest,
        origin: &SignInTimeAndAddress,
    ) -> Result<v1::CreateLoadTestSiteResponse, DeskError> {
        let site = match self.store.find_site(&pass.site()).await? {
            Some(stored) => {
                self.check_is_repeated_call(&stored.value.id, &request.password).await?;
                stored.value
            }
            None => self.store_load_test_site(pass, request, origin).await?,
        };

        let accounts = self.store.list_accounts(&site.id).await?.into_iter();
        let roles = accounts.map(|account| (account.email, account.role.as_str().to_owned()));
        Ok(v1::CreateLoadTestSiteResponse {
            site: site.id.to_string(),
            site_key: site.widget_key,
            account_roles: roles.collect(),
        })
    }

    /// Each run makes up its own password. A second run with the same pass must not get the site,
    /// because it could not sign in there, and would then delete the site under the first run.
    async fn check_is_repeated_call(&self, site: &SiteId, password: &str) -> Result<(), DeskError> {
        let accounts = self.store.list_accounts_with_email(&administrator_email(site), 1).await?;
        let hash = accounts.into_iter().next().map(|(_, hash)| hash);
        match self.password_checker.check_password(password, hash).await? {
            Ok(true) => Ok(()),
            Ok(false) => {
                Err(DeskError::Invalid("another run uses this pass: make a new one".into()))
            }
            Err(PasswordQueueFull) => Err(DeskError::Unavailable("too many sign-ins".into())),
        }
    }

    async fn store_load_test_site(
        &self,
        pass: LoadTestPass,
        request: &v1::CreateLoadTestSiteRequest,
        origin: &SignInTimeAndAddress,
    ) -> Result<SiteConfig, DeskError> {
        let site = new_site_config(pass.site())?;
        if self.store.is_site_deleted(&site.id).await? {
            return Err(DeskError::Invalid("this pass has had its site: make a new one".into()));
        }

        // All accounts share one hash, because thousands of hashes would take minutes.
        let accounts = plan_test_accounts(&site.id, request)?;
        let password = validate::check_new_password(&request.password, &accounts[0].email).await?;
        let hash = self.password_checker.hash_password(&password).await?;
        let accounts = Vec::from_iter(accounts.into_iter().map(|account| (account, hash.clone())));

        let expiry = schedule_site_expiry(&site.id, pass.expires_at);
        let changes = vec![expiry, add_accounts_statement(&accounts)];
        self.store.put_site_together_with(&site, 0, changes).await?;

        let author = load_test_author(origin);
        let details = json!({ "accounts": accounts.len() });
        let entry = site_change_audit_entry(&site.id, AuditAction::SET_UP_SITE, author, &details);
        self.write_audit_entry(entry).await?;
        Ok(site)
    }
}

fn administrator_email(site: &SiteId) -> String {
    format!("administrator@{site}.example")
}

/// The administrator comes first.
fn plan_test_accounts(
    site: &SiteId,
    request: &v1::CreateLoadTestSiteRequest,
) -> Result<Vec<AgentAccount>, DeskError> {
    if request.agent_count.saturating_add(request.supervisor_count) > MAX_TEST_ACCOUNTS {
        let reason = format!("a load test has at most {MAX_TEST_ACCOUNTS} agents and supervisors");
        return Err(DeskError::Invalid(reason));
    }

    let new_id = || AgentId::from_uuid(Uuid::now_v7());
    let email = administrator_email(site);
    let administrator = new_administrator(new_id(), site.clone(), &email, "Administrator")?;
    let mut accounts = vec![administrator.clone()];
    for (role, count) in
        [(UserRole::Agent, request.agent_count), (UserRole::Supervisor, request.supervisor_count)]
    {
        accounts.extend((1..=count).map(|number| AgentAccount {
            id: new_id(),
            email: format!("{}-{number}@{site}.example", role.as_str()),
            role,
            profile: AgentProfile {
                name: format!("{} {number}", role.as_str()).into(),
                capacity: TEST_AGENT_CAPACITY,
                supervisor: role.may_supervise(),
                ..AgentProfile::default()
            },
            ..administrator.clone()
        }));
    }
    Ok(accounts)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::{operator_author, sign_in_origin, start_desk};
    use frontdesk_core::time::Timestamp;
    use std::num::NonZeroU32;

    fn request_for(agent_count: u32) -> v1::CreateLoadTestSiteRequest {
        let password = "kettle marmot violin".into();
        v1::CreateLoadTestSiteRequest { agent_count, supervisor_count: 1, password }
    }

    #[tokio::test]
    async fn pass_creates_one_site_once() {
        let folder = tempfile::tempdir().unwrap();
        let desk = start_desk(folder.path()).await;
        let pass = LoadTestPass::new(NonZeroU32::MIN, Timestamp::from_millis(1));
        let site = pass.site();
        let origin = sign_in_origin();
        let create = async |agent_count: u32| {
            desk.setup.create_load_test_site(pass, &request_for(agent_count), &origin).await
        };

        assert!(create(MAX_TEST_ACCOUNTS).await.is_err());
        let created = create(2).await.unwrap();
        assert_eq!(created.account_roles.len(), 4);
        assert_eq!(create(2).await, Ok(created), "a gateway may repeat its call");
        let second_run = v1::CreateLoadTestSiteRequest {
            password: "otter lantern plum".into(),
            ..request_for(2)
        };
        let rejection = desk.setup.create_load_test_site(pass, &second_run, &origin).await;
        assert!(matches!(rejection, Err(DeskError::Invalid(_))), "{rejection:?}");
        assert_eq!(desk.setup.is_set_up().await, Ok(false), "the set-up link still works");

        desk.end_load_test(&site, &origin).await.unwrap();
        desk.end_load_test(&site, &origin).await.unwrap();
        assert!(matches!(create(2).await, Err(DeskError::Invalid(_))));
    }

    #[tokio::test]
    async fn ordinary_site_cannot_have_the_name_of_a_load_test() {
        let folder = tempfile::tempdir().unwrap();
        let desk = start_desk(folder.path()).await;
        let name = "load-test-5f3a09c1".parse().unwrap();

        let created = desk.setup.create_site(&name, "Shop", "kim@shop.example", operator_author());

        assert!(matches!(created.await, Err(DeskError::Taken(_))));
    }
}
