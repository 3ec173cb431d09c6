//! A server with two sites and a caller for each column of the table.

use super::{CALLER_CASES, CallerRole, ConversationScope};
use frontdesk_client::Transport;
use frontdesk_core::ids::{QueueId, SiteId};
use frontdesk_core::presence::AgentProfile;
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::Millis;
use frontdesk_desk::{DESK_SCHEMAS, DeskService, DeskSettings, NewAgent, PasswordCost};
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{AgentStatus, TakeOver, Token};
use frontdesk_store::desk::DeskDatabase;
use frontdesk_store::sqlite::DataFolder;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{TestConnection, new_uuid};
use serde_json::json;
use std::collections::BTreeMap;
use std::path::Path;
use tempfile::TempDir;

const FIRST_SITE: &str = "first";
const SECOND_SITE: &str = "second";
const STAFF_PASSWORD: &str = "a long enough password";

pub(super) struct PermissionFixture {
    pub(super) server: TestServer,
    /// An agent of the first site without conversations.
    pub(super) colleague_id: String,
    caller_tokens: BTreeMap<(CallerRole, ConversationScope), String>,
    connections: BTreeMap<(CallerRole, ConversationScope), TestConnection>,
    caller_conversations: BTreeMap<(CallerRole, ConversationScope), String>,
    /// Public key of the first site.
    site_key: String,
    /// The visitor's token for each conversation.
    visitor_tokens: BTreeMap<String, String>,
    _folder: TempDir,
}

impl PermissionFixture {
    pub(super) async fn start() -> Self {
        let folder = tempfile::tempdir().expect("cannot create a temporary folder");
        let data_folder = folder.path().join("data");
        std::fs::create_dir(&data_folder).expect("cannot create the folder");
        let site_keys = create_sites_with_accounts(&data_folder).await;
        let options = ServerOptions::default().with_data_folder(&data_folder);
        let server = options.start_server().await;
        let mut fixture = Self {
            server,
            colleague_id: String::new(),
            caller_tokens: BTreeMap::new(),
            connections: BTreeMap::new(),
            caller_conversations: BTreeMap::new(),
            site_key: site_keys[0].clone(),
            visitor_tokens: BTreeMap::new(),
            _folder: folder,
        };
        for (role, scope) in CALLER_CASES {
            let token = fixture.issue_caller_token(role, scope, &site_keys).await;
            if (role, scope) == (CallerRole::Agent, ConversationScope::SameSite) {
                fixture.colleague_id = token.subject.expect("the token has no subject").id;
            }
            fixture.caller_tokens.insert((role, scope), token.token);
        }
        fixture
    }

    async fn issue_caller_token(
        &self,
        role: CallerRole,
        scope: ConversationScope,
        site_keys: &[String; 2],
    ) -> Token {
        let is_other_site = scope == ConversationScope::OtherSite;
        let email = match (role, scope) {
            (CallerRole::Visitor, _) => {
                return self.issue_visitor_token(&site_keys[usize::from(is_other_site)]).await;
            }
            (CallerRole::Agent, ConversationScope::SameSite) => "other@x.example",
            (CallerRole::Agent, _) => "agent@x.example",
            (CallerRole::Supervisor, _) => "supervisor@x.example",
        };
        let site = if is_other_site { SECOND_SITE } else { FIRST_SITE };
        let credentials = json!({ "site": site, "email": email, "password": STAFF_PASSWORD });
        self.server
            .http_client()
            .post_json("/v1/agent/sign-in", &credentials)
            .await
            .expect_ok()
            .parse_json_body()
    }

    async fn issue_visitor_token(&self, site_key: &str) -> Token {
        let token_request = json!({ "siteKey": site_key });
        self.server
            .http_client()
            .post_json("/v1/visitor/token", &token_request)
            .await
            .expect_ok()
            .parse_json_body()
    }

    pub(super) fn visitor_token_for(&self, conversation_id: &str) -> &str {
        &self.visitor_tokens[conversation_id]
    }

    pub(super) fn caller_token(&self, role: CallerRole, scope: ConversationScope) -> &str {
        &self.caller_tokens[&(role, scope)]
    }

    /// The caller's connection.
    pub(super) async fn caller_connection(
        &mut self,
        role: CallerRole,
        scope: ConversationScope,
    ) -> &mut TestConnection {
        if !self.connections.contains_key(&(role, scope)) {
            let token = self.caller_token(role, scope).to_owned();
            let (mut connection, _) =
                TestConnection::connect_with_token(&self.server, Transport::Grpc, &token).await;
            if scope == ConversationScope::Own && role != CallerRole::Visitor {
                connection.set_status(AgentStatus::Online).await;
            }
            self.connections.insert((role, scope), connection);
        }
        self.connections.get_mut(&(role, scope)).expect("the connection is missing")
    }

    /// The conversation that this caller asks about.
    pub(super) async fn caller_conversation(
        &mut self,
        role: CallerRole,
        scope: ConversationScope,
    ) -> String {
        if let Some(id) = self.caller_conversations.get(&(role, scope)) {
            return id.clone();
        }
        let id = if (role, scope) == (CallerRole::Visitor, ConversationScope::Own) {
            let id = self
                .caller_connection(role, scope)
                .await
                .start_conversation("hello")
                .await
                .conversation_id;
            self.visitor_tokens.insert(id.clone(), self.caller_token(role, scope).to_owned());
            id
        } else {
            // Uses a new visitor, because each may have only a few open conversations.
            let token = self.issue_visitor_token(&self.site_key).await.token;
            let (mut visitor, _) =
                TestConnection::connect_with_token(&self.server, Transport::Grpc, &token).await;
            let id = visitor.start_conversation("hello").await.conversation_id;
            self.visitor_tokens.insert(id.clone(), token);
            id
        };
        self.caller_connection(CallerRole::Agent, ConversationScope::Own)
            .await
            .wait_for_offer_and_accept(&id)
            .await;
        if (role, scope) == (CallerRole::Supervisor, ConversationScope::Own) {
            let take_over = Request::TakeOver(TakeOver { conversation_id: id.clone() });
            let reply = self.caller_connection(role, scope).await.request_reply(take_over).await;
            reply.expect("the supervisor cannot take over");
        }
        self.caller_conversations.insert((role, scope), id.clone());
        id
    }

    /// The caller's next request will use a new conversation.
    pub(super) fn discard_conversation(&mut self, role: CallerRole, scope: ConversationScope) {
        self.caller_conversations.remove(&(role, scope));
    }
}

/// Creates two sites with accounts and returns their public keys.
async fn create_sites_with_accounts(data: &Path) -> [String; 2] {
    let folder = DataFolder::lock(data).expect("cannot lock the data folder");
    let store = DeskDatabase::open_sqlite(&folder, DESK_SCHEMAS).expect("cannot create the tables");
    let settings = DeskSettings {
        password_cost: PasswordCost { memory_kib: 64, passes: 1 },
        ..DeskSettings::default()
    };
    let desk = DeskService::new(store.clone(), &settings).await.expect("cannot start the desk");
    let mut site_keys = Vec::new();
    for name in [FIRST_SITE, SECOND_SITE] {
        let id: SiteId = name.parse().expect("invalid name");
        let created_site =
            desk.ensure_example_site(&id, &[]).await.expect("cannot create the site");
        site_keys.push(created_site.site.widget_key.clone());
        let mut site = store
            .find_site(&id)
            .await
            .expect("cannot read the site")
            .expect("the site was not created");
        // Without wrap-up time, agents have a free slot at once after each conversation.
        site.value.queues.iter_mut().for_each(|queue| queue.wrap_up = Millis::ZERO);
        store.put_site_if_unchanged(site.value, site.version).await.expect("cannot save the site");
        for (email, role, queue) in [
            ("agent@x.example", UserRole::Agent, "general"),
            // This agent is in another queue. Otherwise it would receive offers for the first
            // agent.
            ("other@x.example", UserRole::Agent, "sales"),
            ("supervisor@x.example", UserRole::Supervisor, "sales"),
        ] {
            desk.create_agent(new_agent_account(&id, email, role, queue))
                .await
                .expect("cannot create the account");
        }
    }
    site_keys.try_into().expect("there are not two sites")
}

fn new_agent_account(site: &SiteId, email: &str, role: UserRole, queue: &str) -> NewAgent {
    let queue: QueueId = queue.parse().expect("invalid name");
    NewAgent {
        site: site.clone(),
        email: email.into(),
        role,
        profile: AgentProfile {
            name: new_uuid().into(),
            capacity: 100,
            queues: vec![queue],
            ..AgentProfile::default()
        },
        password: Some(STAFF_PASSWORD.into()),
    }
}
