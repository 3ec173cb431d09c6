//! A server with two sites and a caller for each column of the table.

use super::{CALLER_CASES, CallerRole, ConversationScope};
use frontdesk_client::Transport;
use frontdesk_core::ids::{QueueId, SiteId};
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk::{DeskSettings, NewAgent, PasswordCost, StandaloneDesk};
use frontdesk_desk_core::access::identity::oidc_identity::{OidcIdentity, ProviderEmailTrust};
use frontdesk_desk_rpc::desk::Desk as _;
use frontdesk_desk_rpc::sign_in::ProviderSignIn;
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_presence_core::AgentProfile;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{
    AgentStatus, ApiKeyScope, CreateApiKeyRequest, ListAuditEntriesRequest, SignInRequest,
    TakeOver, Token,
};
use frontdesk_store::sqlite::{DataFolder, SqliteJournal};
use frontdesk_tests::caller::TestCaller;
use frontdesk_tests::gateway::TestGateway;
use frontdesk_tests::ready_message::StaffAccount;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{TestConnection, new_uuid};
use frontdesk_wiring::schemas_of_roles;
use serde_json::json;
use std::collections::BTreeMap;
use std::path::Path;
use tempfile::TempDir;

const COLLEAGUE: &str = "other@x.example";
pub(super) const STAFF_PASSWORD: &str = "a long enough password";

pub(super) struct PermissionFixture {
    pub(super) server: TestServer,
    /// An agent of the first site without conversations.
    pub(super) colleague_id: String,
    /// An administrator of the first site who prepares things and reads the audit log.
    pub(super) auditor: TestCaller,
    newest_audit_entry: String,
    caller_tokens: BTreeMap<(CallerRole, ConversationScope), String>,
    account_ids: BTreeMap<CallerRole, String>,
    connections: BTreeMap<(CallerRole, ConversationScope), TestConnection>,
    caller_conversations: BTreeMap<(CallerRole, ConversationScope), String>,
    first_site: TestGateway,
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
        let server = ServerOptions::default()
            .expect_log_event("assistant.built_in_model_failed")
            .with_data_folder(&data_folder)
            .with_setting("desk.domain_grants", r#"[{site="first",domain="first.example"}]"#)
            .start_server()
            .await;
        let [first_site, second_site] = site_keys.map(|(site, site_key)| TestGateway {
            url: server.url.clone(),
            site,
            site_key,
            accounts: Vec::new(),
        });

        let mut caller_tokens = BTreeMap::new();
        let mut account_ids = BTreeMap::new();
        let mut colleague_id = String::new();
        let administrators = [ConversationScope::Own, ConversationScope::OtherSite]
            .map(|scope| (CallerRole::Administrator, scope));
        for (role, scope) in CALLER_CASES.into_iter().chain(administrators) {
            let site =
                if scope == ConversationScope::OtherSite { &second_site } else { &first_site };
            let token = match (role, scope) {
                (CallerRole::Visitor, _) => site.request_visitor_token().await,
                (CallerRole::Agent, ConversationScope::SameSite) => {
                    let token = sign_in(site, COLLEAGUE).await;
                    colleague_id = token.subject.clone().expect("the token has no subject").id;
                    token
                }
                (CallerRole::Collaborator, _) => sign_in(site, "collaborator@x.example").await,
                (CallerRole::RestrictedAgent, _) => sign_in(site, "restricted@x.example").await,
                (CallerRole::Agent, _) => sign_in(site, "agent@x.example").await,
                (CallerRole::Supervisor, _) => sign_in(site, "supervisor@x.example").await,
                (CallerRole::Administrator, _) => sign_in(site, "admin@x.example").await,
            };
            if scope == ConversationScope::Own {
                account_ids.insert(role, token.subject.unwrap_or_default().id);
            }
            caller_tokens.insert((role, scope), token.token);
        }

        Self {
            auditor: server.caller(&sign_in(&first_site, "auditor@x.example").await.token),
            newest_audit_entry: String::new(),
            server,
            colleague_id,
            caller_tokens,
            account_ids,
            connections: BTreeMap::new(),
            caller_conversations: BTreeMap::new(),
            first_site,
            visitor_tokens: BTreeMap::new(),
            _folder: folder,
        }
    }

    /// A key of a bot of the first site, which has no conversations.
    pub(super) async fn create_key(&self, scope: ApiKeyScope) -> String {
        let bot = "Bot".into();
        let scopes = vec![scope.into()];
        let queues = vec!["sales".into()];
        let request = CreateApiKeyRequest { bot, scopes, queues, ..Default::default() };
        self.auditor.call(request).await.api_key
    }

    /// The token that a bot needs for a live connection.
    pub(super) async fn sign_in_with_key(&self, api_key: &str) -> String {
        let request = SignInRequest { api_key: api_key.to_owned(), ..SignInRequest::default() };
        self.server.stranger().call(request).await.token
    }

    /// The actions that the first site has logged since the previous call, newest first.
    pub(super) async fn read_new_audit_actions(&mut self) -> Vec<String> {
        let entries = self.auditor.call(ListAuditEntriesRequest::default()).await.entries;
        let known = std::mem::replace(&mut self.newest_audit_entry, entries[0].id.clone());
        let actions = entries.into_iter().take_while(|entry| entry.id != known).map(|e| e.action);
        // Any method may be denied, whatever its audit rule says.
        actions.filter(|action| action != "denied_call").collect()
    }

    /// A new visitor's conversation with the agent.
    pub(super) async fn start_assigned_conversation(&mut self) -> String {
        self.discard_conversation(CallerRole::Agent, ConversationScope::Own);
        self.caller_conversation(CallerRole::Agent, ConversationScope::Own).await
    }

    pub(super) fn visitor_token_for(&self, conversation_id: &str) -> &str {
        &self.visitor_tokens[conversation_id]
    }

    /// In the first site.
    pub(super) fn account_id(&self, role: CallerRole) -> &str {
        &self.account_ids[&role]
    }

    pub(super) async fn assign_to(&self, role: CallerRole, id: &str) {
        let request = json!({ "conversationId": id, "agentId": self.account_id(role) });
        self.auditor.call_json("AssignConversation", request).await;
    }

    pub(super) async fn mention_in_note(&self, role: CallerRole, id: &str) {
        let mentions = [self.account_id(role)];
        let note = json!({ "conversationId": id, "text": "Look", "mentionAgentIds": mentions });
        self.auditor.call_json("CreateNote", note).await;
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
            let mut connection = self.server.connect_with_token(Transport::Grpc, &token).await;
            if scope == ConversationScope::Own && role > CallerRole::Collaborator {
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
            let token = self.first_site.request_visitor_token().await.token;
            let mut visitor = self.server.connect_with_token(Transport::Grpc, &token).await;
            let id = visitor.start_conversation("hello").await.conversation_id;
            self.visitor_tokens.insert(id.clone(), token);
            id
        };

        self.caller_connection(CallerRole::Agent, ConversationScope::Own)
            .await
            .wait_for_offer_and_accept(&id)
            .await;
        if scope == ConversationScope::Own {
            self.make_conversation_own(role, &id).await;
        }
        self.caller_conversations.insert((role, scope), id.clone());
        id
    }

    async fn make_conversation_own(&mut self, role: CallerRole, id: &str) {
        let connection = self.caller_connection(role, ConversationScope::Own).await;
        match role {
            CallerRole::Supervisor => {
                let take_over = Request::TakeOver(TakeOver { conversation_id: id.into() });
                connection.request_reply(take_over).await.expect("the supervisor cannot take over");
            }
            CallerRole::RestrictedAgent => self.assign_to(role, id).await,
            CallerRole::Collaborator => self.mention_in_note(role, id).await,
            _ => {}
        }
    }

    /// The caller's next request will use a new conversation.
    pub(super) fn discard_conversation(&mut self, role: CallerRole, scope: ConversationScope) {
        self.caller_conversations.remove(&(role, scope));
    }
}

async fn sign_in(site: &TestGateway, email: &str) -> Token {
    let password = Some(STAFF_PASSWORD.to_owned());
    site.sign_in(&StaffAccount { role: String::new(), email: email.to_owned(), password }).await
}

/// Creates two sites with accounts. Returns their names and public keys.
async fn create_sites_with_accounts(data: &Path) -> [(String, String); 2] {
    let folder = DataFolder::lock(data).expect("cannot lock the data folder");
    let store =
        DeskDatabase::open_sqlite(&folder, &schemas_of_roles()).expect("cannot create the tables");
    // A server rejects a folder that has sites but no journal.
    SqliteJournal::open(&folder).expect("cannot create the journal").close();
    let settings = DeskSettings {
        password_cost: PasswordCost { memory_kib: 64, passes: 1 },
        ..DeskSettings::default()
    };
    let desk = StandaloneDesk::new(store.clone(), &settings).await.expect("cannot start the desk");
    let mut site_keys = Vec::new();
    for name in ["first", "second"] {
        let id: SiteId = name.parse().expect("invalid name");
        let created_site =
            desk.setup.ensure_example_site(&id, &[]).await.expect("cannot create the site");
        site_keys.push((name.to_owned(), created_site.site.widget_key.clone()));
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
            (COLLEAGUE, UserRole::Agent, "sales"),
            ("collaborator@x.example", UserRole::Collaborator, "sales"),
            ("restricted@x.example", UserRole::RestrictedAgent, "sales"),
            ("supervisor@x.example", UserRole::Supervisor, "sales"),
            ("admin@x.example", UserRole::Administrator, "sales"),
            ("auditor@x.example", UserRole::Administrator, "sales"),
        ] {
            let account =
                desk.accounts.create_agent(new_agent_account(&id, email, role, queue)).await;
            let account = account.expect("cannot create the account");
            // Without an identity, `UnlinkProvider` would have no effect.
            let identity =
                OidcIdentity { issuer: "https://id.example".into(), subject: email.into() };
            let sign_in = ProviderSignIn {
                site: id.clone(),
                identity,
                email: account.account.email,
                email_trust: ProviderEmailTrust::Verified,
                name: String::new(),
                role: None,
                create_account: false,
                at: Timestamp::ZERO,
                client_address: String::new(),
            };
            desk.sign_in_with_provider(sign_in).await.expect("cannot link the identity");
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
