//! The site that attackers and bystanders share: its queues, rules and accounts.

use crate::attack::clients::NetworkClient;
use crate::gateway::TestGateway;
use frontdesk_conversation::automation::queue_routes::MAX_ROUTES;
use frontdesk_proto::v1::{ApplyConfigurationRequest, SignInRequest};
use serde_json::json;
use std::net::{Ipv4Addr, SocketAddr};

/// The attackers' chats wait here. The bystanders' agents do not serve this queue, so they need not
/// tell the chats apart.
pub(crate) const ATTACKER_QUEUE: &str = "unattended";
/// The last rule of the site sends chats of this channel to [`ATTACKER_QUEUE`].
pub(crate) const ATTACKER_CHANNEL: &str = "app";
/// Nobody but the assistant serves it.
pub(crate) const ASSISTANT_QUEUE: &str = "assisted";
const BYSTANDER_QUEUE: &str = "general";

pub(crate) struct AttackedSite {
    gateway: SocketAddr,
    pub(crate) name: String,
    pub(crate) key: String,
    /// They answer the bystanders' chats.
    pub(super) agents: Vec<SignInRequest>,
    /// Bystanders who only sign in.
    pub(crate) colleagues: Vec<SignInRequest>,
    /// Accounts in the hands of an attacker.
    pub(crate) stolen_agent: SignInRequest,
    pub(crate) stolen_supervisor: SignInRequest,
    /// A supervisor for the attack that uses up the budget of an hour.
    pub(crate) stolen_writer: SignInRequest,
}

impl AttackedSite {
    pub(super) async fn set_up(target: &TestGateway) -> Self {
        let gateway = target.listen_address();
        let name = &target.site;
        let key = &target.site_key;
        let credentials = |email: &str, password: &str| SignInRequest {
            site: name.to_owned(),
            email: email.to_owned(),
            password: password.to_owned(),
            ..SignInRequest::default()
        };
        let request = ApplyConfigurationRequest { document: site_document(), ..Default::default() };
        let applied = target.supervisor().await.call(request).await;
        let mut logins = Vec::new();
        for account in &applied.created_accounts {
            let first_login = credentials(&account.email, &account.password);
            logins.push(replace_generated_password(target, first_login).await);
        }

        let accounts_named = |prefix: &str| -> Vec<SignInRequest> {
            logins.iter().filter(|login| login.email.starts_with(prefix)).cloned().collect()
        };
        Self {
            gateway,
            name: name.to_owned(),
            key: key.to_owned(),
            agents: accounts_named("answering"),
            colleagues: accounts_named("colleague"),
            stolen_writer: accounts_named("stolen-writer").remove(0),
            stolen_agent: accounts_named("stolen-agent").remove(0),
            stolen_supervisor: accounts_named("stolen-supervisor").remove(0),
        }
    }

    pub(crate) fn client_from(&self, source: Ipv4Addr) -> NetworkClient {
        NetworkClient::new(self.gateway, source)
    }
}

/// A generated password opens nothing else.
async fn replace_generated_password(target: &TestGateway, login: SignInRequest) -> SignInRequest {
    let password = "plum orchard in the rain".to_owned();
    let token = target.stranger().call(login.clone()).await.token;
    let change = json!({ "oldPassword": login.password, "newPassword": password });
    target.caller(&token).call_json("ChangeOwnPassword", change).await;
    SignInRequest { password, ..login }
}

/// JSON is also YAML. The site has as many text rules as it may have.
fn site_document() -> String {
    let account = |name: &str, role: &str, queue: &str| {
        let email = format!("{name}@attack.example");
        json!({ "email": email, "name": name, "role": role, "capacity": 100, "queues": [queue] })
    };
    let mut accounts = vec![
        account("stolen-agent", "agent", ATTACKER_QUEUE),
        account("stolen-writer", "supervisor", ATTACKER_QUEUE),
        account("stolen-supervisor", "administrator", ATTACKER_QUEUE),
    ];
    accounts.extend((0..2).map(|n| account(&format!("answering-{n}"), "agent", BYSTANDER_QUEUE)));
    accounts.extend((0..4).map(|n| account(&format!("colleague-{n}"), "agent", BYSTANDER_QUEUE)));

    let text_rule = |n| {
        let word = format!("word{n}");
        json!({ "name": word, "when": { "text": [word] }, "queue": ATTACKER_QUEUE })
    };
    let mut routes: Vec<_> = (1..MAX_ROUTES).map(text_rule).collect();
    let condition = json!({ "channel": [ATTACKER_CHANNEL] });
    routes.push(json!({ "name": "attackers", "when": condition, "queue": ATTACKER_QUEUE }));

    let queues =
        [BYSTANDER_QUEUE, ATTACKER_QUEUE, ASSISTANT_QUEUE].map(|name| json!({ "name": name }));
    let assistant = json!({ "enabled": true, "queues": [ASSISTANT_QUEUE] });
    json!({ "queues": queues, "routes": routes, "agents": accounts, "assistant": assistant })
        .to_string()
}
