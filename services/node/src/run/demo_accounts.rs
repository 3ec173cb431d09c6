//! Creates the demo accounts that `frontdesk dev`, `frontdesk cluster up` and `cluster demo` print.

use crate::run::announcement::DemoAccount;
use crate::shared::operator_identity::current_operator;
use frontdesk_core::principal::UserRole;
use frontdesk_desk::{DeskError, DevAccount, NewAgent, Password, StandaloneDesk};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_presence_core::AgentProfile;

/// Capacity of an extra agent. Large enough for a load test with few agents.
const EXTRA_AGENT_CAPACITY: u32 = 100;

/// Creates the first agent and administrator, and the requested extra agents.
pub(crate) async fn prepare_demo_accounts(
    desk: &StandaloneDesk,
    site_accounts: Vec<DevAccount>,
    reset_passwords: bool,
    extra_agents: u32,
) -> Result<Vec<DemoAccount>, DeskError> {
    let mut accounts = Vec::new();
    let Some(site) = site_accounts.first().map(|a| a.account.site.clone()) else {
        return Ok(accounts);
    };

    for DevAccount { account, mut password } in site_accounts {
        if reset_passwords && password.is_none() {
            password = Some(
                desk.accounts
                    .reset_demo_password(&site, &account.email, current_operator())
                    .await?,
            );
        }
        accounts.push(agent_to_demo_account(&account, password));
    }

    let existing_accounts = desk.list_accounts(&site).await?;
    for n in 1..=extra_agents {
        let email = format!("agent-{n}@{site}.example");
        if let Some(account) = existing_accounts.iter().find(|a| a.email == email) {
            let password = if reset_passwords {
                Some(desk.accounts.reset_demo_password(&site, &email, current_operator()).await?)
            } else {
                None
            };
            accounts.push(agent_to_demo_account(account, password));
            continue;
        }

        let created = desk
            .accounts
            .create_agent(NewAgent {
                site: site.clone(),
                email,
                role: UserRole::Agent,
                profile: AgentProfile {
                    name: format!("Agent {n}").into(),
                    capacity: EXTRA_AGENT_CAPACITY,
                    ..AgentProfile::default()
                },
                password: None,
            })
            .await?;
        accounts.push(agent_to_demo_account(&created.account, Some(created.password)));
    }
    Ok(accounts)
}

fn agent_to_demo_account(account: &AgentAccount, password: Option<Password>) -> DemoAccount {
    DemoAccount {
        role: account.role.as_str(),
        email: account.email.clone(),
        password: password.map(|p| p.reveal().to_owned()),
    }
}
