//! Checks which actions appear in the audit log. Each request of the protocol, each call, route and
//! desk request, and each `frontdesk ctl` command needs an entry here. A missing entry fails the
//! build or the test. The test also performs the supervisors' actions on other people's
//! conversations.

use super::permission_fixture::PermissionFixture;
use super::{
    AccessResult, CallerRole, ConversationScope, grpc_calls, http_routes, permission_table,
    sample_requests, table_names,
};
use frontdesk_proto::v1::admin_service_client::AdminServiceClient;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{AgentStatus, LeaveConversation, ListAuditEntriesRequest};
use frontdesk_rpc::Desk;
use frontdesk_tests::program_paths;
use frontdesk_tests::test_connection::new_uuid;
use serde_json::Value;
use std::process::Command;
use tonic::transport::Channel;

/// Whether an action must be logged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum AuditRequirement {
    /// Logged under this name, unless it concerns only the caller's own conversation.
    LoggedAs(&'static str),
    /// Not logged, for this reason.
    NotLogged(&'static str),
}

use AuditRequirement::{LoggedAs, NotLogged};

const NOT_LOGGED_OVERVIEW: AuditRequirement =
    NotLogged("shows only counts, names and states, no messages");
const NOT_LOGGED_OWN_WORK: AuditRequirement =
    NotLogged("an agent's own work, which the conversation records");
const NOT_LOGGED_VISITOR_ACTION: AuditRequirement = NotLogged("done by a visitor");
const NOT_LOGGED_NO_EFFECT: AuditRequirement =
    NotLogged("changes nothing and shows no personal data");
const NOT_LOGGED_SEARCH: AuditRequirement =
    NotLogged("searched names could never be erased from the log; opening a result is logged");
/// To take part, a supervisor must join or take over, and both are logged.
const NOT_LOGGED_PARTICIPANTS_ONLY: AuditRequirement =
    NotLogged("only participants of the conversation can do this");

fn request_audit_requirement(request: &Request) -> AuditRequirement {
    match request {
        Request::Hello(_) | Request::RefreshToken(_) | Request::Pong(_) => NOT_LOGGED_NO_EFFECT,
        Request::Start(_) | Request::Rate(_) | Request::Reopen(_) | Request::ProvideContact(_) => {
            NOT_LOGGED_VISITOR_ACTION
        }
        Request::Send(_) | Request::Typing(_) | Request::MarkRead(_) | Request::Transfer(_) => {
            NOT_LOGGED_PARTICIPANTS_ONLY
        }
        Request::Close(_) => LoggedAs("close"),
        Request::MailTranscript(_) => LoggedAs("mail_transcript"),
        Request::Subscribe(_) => LoggedAs("watch"),
        Request::GetHistory(_) => LoggedAs("read_conversation"),
        Request::Unsubscribe(_) => NOT_LOGGED_NO_EFFECT,
        Request::ListConversations(_) | Request::SetStatus(_) => NOT_LOGGED_OWN_WORK,
        Request::AcceptOffer(_) | Request::DeclineOffer(_) => NOT_LOGGED_OWN_WORK,
        Request::AddNote(_) => LoggedAs("add_note"),
        Request::SetTags(_) => LoggedAs("set_tags"),
        Request::Park(_) => LoggedAs("park"),
        Request::Wake(_) => LoggedAs("wake"),
        Request::SetFields(_) => LoggedAs("set_fields"),
        Request::ListTickets(_) => NotLogged("an overview, with only the visitors' first words"),
        Request::ListTeam(_) | Request::WatchBoard(_) => NOT_LOGGED_OVERVIEW,
        Request::ListMacros(_) => NOT_LOGGED_OVERVIEW,
        Request::RunMacro(_) => NOT_LOGGED_PARTICIPANTS_ONLY,
        Request::Invite(_) => LoggedAs("invite"),
        Request::Join(_) => LoggedAs("join"),
        Request::Leave(_) => LoggedAs("dismiss_guest"),
        Request::Whisper(_) => LoggedAs("whisper"),
        Request::TakeOver(_) => LoggedAs("take_over"),
        Request::ForceRelease(_) => LoggedAs("force_release"),
        Request::SetPriority(_) => LoggedAs("set_priority"),
    }
}

const GRPC_CALL_AUDITS: &[(&str, AuditRequirement)] = &[
    ("AdminService/ApplyConfiguration", LoggedAs("apply_configuration")),
    ("AdminService/BlockVisitor", LoggedAs("block_visitor")),
    ("AdminService/CreateApiKey", LoggedAs("create_api_key")),
    ("AdminService/CreateIdentitySecret", LoggedAs("create_identity_secret")),
    ("AdminService/CreatePasswordLink", LoggedAs("create_password_link")),
    ("AdminService/CreateWebhookSecret", LoggedAs("create_webhook_secret")),
    ("AdminService/EraseVisitor", LoggedAs("erase_visitor")),
    ("AdminService/ExplainAssignment", NOT_LOGGED_OVERVIEW),
    ("AdminService/ExplainQueueChoice", NOT_LOGGED_NO_EFFECT),
    ("AdminService/ExportVisitor", LoggedAs("export_visitor")),
    ("AdminService/FollowConversation", LoggedAs("watch")),
    ("AdminService/GetConfiguration", NOT_LOGGED_OVERVIEW),
    ("AdminService/GetConfigurationVersion", NOT_LOGGED_OVERVIEW),
    ("AdminService/GetConversation", LoggedAs("read_conversation")),
    ("AdminService/GetCustomer", NOT_LOGGED_SEARCH),
    ("AdminService/GetMailServerStatus", NOT_LOGGED_NO_EFFECT),
    ("AdminService/GetRuleCounts", NOT_LOGGED_OVERVIEW),
    ("AdminService/GetSetupStatus", NOT_LOGGED_OVERVIEW),
    ("AdminService/GetStatistics", NOT_LOGGED_OVERVIEW),
    ("AdminService/LiftVisitorBlock", LoggedAs("lift_visitor_block")),
    ("AdminService/ListAgents", NOT_LOGGED_OVERVIEW),
    ("AdminService/ListApiKeys", NOT_LOGGED_OVERVIEW),
    ("AdminService/ListAuditEntries", NotLogged("entries about reading the log would fill it")),
    ("AdminService/ListConfigurationVersions", NOT_LOGGED_OVERVIEW),
    ("AdminService/ListConversations", NOT_LOGGED_OVERVIEW),
    ("AdminService/ListCustomers", NOT_LOGGED_SEARCH),
    ("AdminService/ListIdentitySecrets", NOT_LOGGED_OVERVIEW),
    ("AdminService/ListPasswordLinks", NOT_LOGGED_OVERVIEW),
    ("AdminService/ListQueues", NOT_LOGGED_OVERVIEW),
    ("AdminService/ListRecordedArrivals", LoggedAs("read_arrivals")),
    ("AdminService/ListVisitorBlocks", NOT_LOGGED_OVERVIEW),
    ("AdminService/ListWebhooks", NOT_LOGGED_OVERVIEW),
    (
        "AdminService/MailPasswordLink",
        NotLogged("the link is logged, and goes only to its account"),
    ),
    ("AdminService/RebuildSearchIndex", NOT_LOGGED_NO_EFFECT),
    ("AdminService/RemoveIdentitySecret", LoggedAs("remove_identity_secret")),
    ("AdminService/ReplayWebhook", LoggedAs("replay_webhook")),
    ("AdminService/RetryWebhook", LoggedAs("retry_webhook")),
    ("AdminService/RevokeApiKey", LoggedAs("revoke_api_key")),
    ("AdminService/SearchConversations", NOT_LOGGED_SEARCH),
    ("AdminService/SendTestMail", NotLogged("sends only a fixed text")),
    ("AdminService/SignOutAccount", LoggedAs("sign_out_account")),
    ("AdminService/SkipWebhook", LoggedAs("skip_webhook")),
    ("AdminService/TestWebhook", LoggedAs("test_webhook")),
    ("AdminService/TryRules", NOT_LOGGED_OVERVIEW),
    ("AdminService/UnlinkProvider", LoggedAs("unlink_provider")),
    ("AdminService/UploadImage", NotLogged("an image has no effect until a document names it")),
    ("AuthService/IssueVisitorChallenge", NOT_LOGGED_NO_EFFECT),
    ("AuthService/IssueVisitorToken", NOT_LOGGED_VISITOR_ACTION),
    ("AuthService/SignIn", LoggedAs("sign_in")),
    ("ChatService/Chat", NotLogged("each request on the connection has its own entry")),
];

const HTTP_ROUTE_AUDITS: &[(&str, AuditRequirement)] = &[
    ("GET /", NOT_LOGGED_NO_EFFECT),
    ("GET /admin/", NOT_LOGGED_NO_EFFECT),
    ("GET /admin/{path}", NOT_LOGGED_NO_EFFECT),
    ("GET /auth/methods", NOT_LOGGED_NO_EFFECT),
    ("GET /auth/oidc/callback", LoggedAs("sign_in")),
    ("GET /auth/oidc/start", NOT_LOGGED_NO_EFFECT),
    ("GET /console/", NOT_LOGGED_NO_EFFECT),
    ("GET /console/{path}", NOT_LOGGED_NO_EFFECT),
    ("GET /demo/", NOT_LOGGED_NO_EFFECT),
    ("GET /demo/config.json", NOT_LOGGED_NO_EFFECT),
    ("GET /demo/{path}", NOT_LOGGED_NO_EFFECT),
    ("GET /livez", NOT_LOGGED_NO_EFFECT),
    ("GET /mailbox/", NotLogged("only the operator of this machine has its key")),
    ("GET /openapi.json", NOT_LOGGED_NO_EFFECT),
    ("GET /portal/", NOT_LOGGED_NO_EFFECT),
    ("GET /portal/{path}", NOT_LOGGED_NO_EFFECT),
    ("GET /readyz", NOT_LOGGED_NO_EFFECT),
    ("GET /supervisor/", NOT_LOGGED_NO_EFFECT),
    ("GET /supervisor/{path}", NOT_LOGGED_NO_EFFECT),
    ("GET /v1/agent/waiting", NOT_LOGGED_OVERVIEW),
    ("GET /v1/attachments/{id}", LoggedAs("read_conversation")),
    ("GET /v1/canned-replies/uses", NOT_LOGGED_OVERVIEW),
    ("GET /v1/conversations/{id}/transcript", LoggedAs("read_conversation")),
    ("GET /v1/images/{image}", NOT_LOGGED_NO_EFFECT),
    ("GET /v1/sites/{site}/agents/{agent}/picture", NOT_LOGGED_NO_EFFECT),
    ("GET /v1/unsubscribe/{site}/{token}", NOT_LOGGED_NO_EFFECT),
    ("GET /v1/widget/{key}", NOT_LOGGED_NO_EFFECT),
    ("GET /v1/ws", NotLogged("each request on the connection has its own entry")),
    ("GET /widget/{path}", NOT_LOGGED_NO_EFFECT),
    ("POST /auth/oidc/token", NotLogged("the sign-in is logged at the callback")),
    ("POST /mailbox/", NotLogged("only the operator of this machine has its key")),
    ("POST /v1/admin/{method}", NotLogged("each method has its own entry")),
    ("POST /v1/agent/password", LoggedAs("change_password")),
    ("POST /v1/agent/profile", LoggedAs("change_profile")),
    ("POST /v1/agent/sign-in", LoggedAs("sign_in")),
    ("POST /v1/canned-replies/uses", NotLogged("only adds to an anonymous count")),
    ("POST /v1/conversation-link", NotLogged("visitors read their own conversation")),
    ("POST /v1/conversations/{id}/attachments", NOT_LOGGED_PARTICIPANTS_ONLY),
    ("POST /v1/conversations/{id}/block", LoggedAs("block_visitor")),
    ("POST /v1/frames", NotLogged("each request in the body has its own entry")),
    ("POST /v1/mail", NotLogged("adds a message, and shows nothing of a conversation")),
    ("POST /v1/password-link", NotLogged("shows only the account of the link")),
    ("POST /v1/password-link/request", LoggedAs("create_password_link")),
    ("POST /v1/password-link/use", LoggedAs("change_password")),
    ("POST /v1/unsubscribe/{site}/{token}", NOT_LOGGED_VISITOR_ACTION),
    ("POST /v1/visitor/challenge", NOT_LOGGED_NO_EFFECT),
    ("POST /v1/visitor/token", NOT_LOGGED_VISITOR_ACTION),
    ("POST /v1/widget/{key}/counts", NOT_LOGGED_VISITOR_ACTION),
];

/// The commands of operators and supervisors, as typed.
const CTL_COMMAND_AUDITS: &[(&str, AuditRequirement)] = &[
    ("agents", NOT_LOGGED_OVERVIEW),
    ("agents invite", LoggedAs("create_password_link")),
    ("agents reset-password", LoggedAs("create_password_link")),
    ("agents sign-out", LoggedAs("sign_out_account")),
    ("agents unlink-provider", LoggedAs("unlink_provider")),
    ("apply", LoggedAs("apply_configuration")),
    ("audit", NotLogged("entries about reading the log would fill it")),
    ("audit export", NotLogged("entries about reading the log would fill it")),
    ("backup", NotLogged("only the operator of this machine can run it")),
    ("blocks add", LoggedAs("block_visitor")),
    ("blocks lift", LoggedAs("lift_visitor_block")),
    ("blocks list", NOT_LOGGED_OVERVIEW),
    ("bots create", LoggedAs("create_api_key")),
    ("bots keys", NOT_LOGGED_OVERVIEW),
    ("bots revoke", LoggedAs("revoke_api_key")),
    ("config get", NOT_LOGGED_OVERVIEW),
    ("config history", NOT_LOGGED_OVERVIEW),
    ("conversation show", NOT_LOGGED_OVERVIEW),
    ("conversations", NOT_LOGGED_SEARCH),
    ("debug", NOT_LOGGED_OVERVIEW),
    ("drain", LoggedAs("drain")),
    ("explain", NOT_LOGGED_OVERVIEW),
    ("follow", LoggedAs("watch")),
    ("identity create-secret", LoggedAs("create_identity_secret")),
    ("identity remove-secret", LoggedAs("remove_identity_secret")),
    ("identity secrets", NOT_LOGGED_OVERVIEW),
    ("log-level", NotLogged("affects no site; the process logs the change itself")),
    ("move", LoggedAs("move_shards")),
    ("nodes", NOT_LOGGED_OVERVIEW),
    ("placement", NOT_LOGGED_OVERVIEW),
    ("queues", NOT_LOGGED_OVERVIEW),
    ("raft add", LoggedAs("change_voters")),
    ("raft promote", LoggedAs("change_voters")),
    ("raft remove", LoggedAs("change_voters")),
    ("raft set-voters", LoggedAs("change_voters")),
    ("raft status", NOT_LOGGED_OVERVIEW),
    ("raft transfer", LoggedAs("change_voters")),
    ("rebuild search", NOT_LOGGED_NO_EFFECT),
    ("replay", LoggedAs("read_arrivals")),
    ("reservations", NOT_LOGGED_OVERVIEW),
    ("restore", NotLogged("only creates a new data folder from a backup")),
    ("rules try", NOT_LOGGED_OVERVIEW),
    ("show", LoggedAs("read_conversation")),
    ("staffing", NOT_LOGGED_OVERVIEW),
    ("statistics", NOT_LOGGED_OVERVIEW),
    ("test-routing", NOT_LOGGED_NO_EFFECT),
    ("top", NOT_LOGGED_OVERVIEW),
    ("visitor erase", LoggedAs("erase_visitor")),
    ("visitor export", LoggedAs("export_visitor")),
    ("webhooks create-secret", LoggedAs("create_webhook_secret")),
    ("webhooks list", NOT_LOGGED_OVERVIEW),
    ("webhooks replay", LoggedAs("replay_webhook")),
    ("webhooks retry", LoggedAs("retry_webhook")),
    ("webhooks skip", LoggedAs("skip_webhook")),
    ("webhooks test", LoggedAs("test_webhook")),
];

/// The requests that gateways send to the desk.
const DESK_CALL_AUDITS: &[(&str, AuditRequirement)] = &[
    ("find_site_by_widget_key", NOT_LOGGED_NO_EFFECT),
    ("find_site_config", NOT_LOGGED_NO_EFFECT),
    ("list_site_configs", NOT_LOGGED_NO_EFFECT),
    ("list_site_rules", NOT_LOGGED_NO_EFFECT),
    ("sign_in_with_password", LoggedAs("sign_in")),
    ("sign_in_with_provider", LoggedAs("sign_in")),
    ("find_agent_account", NOT_LOGGED_NO_EFFECT),
    ("apply_site_config", LoggedAs("apply_configuration")),
    ("export_site_document", NOT_LOGGED_OVERVIEW),
    ("export_site_document_version", NOT_LOGGED_OVERVIEW),
    ("list_site_document_versions", NOT_LOGGED_OVERVIEW),
    ("add_site_image", NotLogged("an image has no effect until a document names it")),
    ("set_agent_picture", NotLogged("agents change only their own picture")),
    ("find_image", NOT_LOGGED_NO_EFFECT),
    ("record_seen_origin", NOT_LOGGED_VISITOR_ACTION),
    ("list_seen_origins", NOT_LOGGED_OVERVIEW),
    ("revoke_account_tokens", LoggedAs("sign_out_account")),
    ("unbind_provider_identities", LoggedAs("unlink_provider")),
    ("sign_in_without_site", LoggedAs("sign_in")),
    ("create_password_link", LoggedAs("create_password_link")),
    ("list_accounts_with_email", NOT_LOGGED_NO_EFFECT),
    ("list_password_links", NOT_LOGGED_OVERVIEW),
    ("create_conversation_link", NotLogged("the mail is an event of the conversation")),
    ("read_conversation_link", NotLogged("visitors read their own conversation")),
    ("read_password_link", NotLogged("shows only the account of the link")),
    ("use_password_link", LoggedAs("change_password")),
    ("change_own_password", LoggedAs("change_password")),
    ("change_own_name", LoggedAs("change_profile")),
    ("block_visitor", LoggedAs("block_visitor")),
    ("is_visitor_blocked", NOT_LOGGED_NO_EFFECT),
    ("list_visitor_blocks", NOT_LOGGED_OVERVIEW),
    ("lift_visitor_block", LoggedAs("lift_visitor_block")),
    ("list_token_generations", NOT_LOGGED_NO_EFFECT),
    ("sign_in_with_api_key", LoggedAs("sign_in")),
    ("create_api_key", LoggedAs("create_api_key")),
    ("list_api_keys", NOT_LOGGED_OVERVIEW),
    ("revoke_api_key", LoggedAs("revoke_api_key")),
    ("list_api_key_revocations", NOT_LOGGED_NO_EFFECT),
    ("add_identity_secret", LoggedAs("create_identity_secret")),
    ("remove_identity_secret", LoggedAs("remove_identity_secret")),
    ("add_webhook_secret", LoggedAs("create_webhook_secret")),
    ("record_audit_entry", NotLogged("accesses the audit log itself")),
    ("read_audit_page", NotLogged("accesses the audit log itself")),
    ("add_attachment_record", NotLogged("the gateway logs the request that needs it")),
    ("advance_attachment_record", NotLogged("the gateway logs the request that needs it")),
    ("find_attachment_record", NotLogged("the gateway logs the request that needs it")),
    ("list_attachment_records", NotLogged("the gateway logs the request that needs it")),
    ("remove_attachment_records", NotLogged("the gateway logs the request that needs it")),
];

fn sort_names(names: impl IntoIterator<Item = String>) -> Vec<String> {
    let mut names: Vec<String> = names.into_iter().collect();
    names.sort();
    names
}

#[test]
fn every_call_and_command_has_an_audit_requirement() {
    assert_eq!(sort_names(grpc_calls::list_schema_calls()), table_names(GRPC_CALL_AUDITS));
    assert_eq!(sort_names(list_ctl_commands("")), table_names(CTL_COMMAND_AUDITS));
    assert_eq!(<dyn Desk>::CALLS, table_names(DESK_CALL_AUDITS));
    for audit in GRPC_CALL_AUDITS
        .iter()
        .chain(DESK_CALL_AUDITS)
        .chain(HTTP_ROUTE_AUDITS)
        .chain(CTL_COMMAND_AUDITS)
        .map(|(_, audit)| audit)
    {
        let (LoggedAs(text) | NotLogged(text)) = audit;
        assert!(!text.is_empty());
    }
}

/// The subcommands that a command's help lists. Contains the command itself when it can run without
/// one.
fn list_ctl_commands(parent_command: &str) -> Vec<String> {
    let mut command = Command::new(program_paths::frontdesk_program_path());
    let help = command.arg("ctl").args(parent_command.split_whitespace()).arg("--help").output();
    let help = String::from_utf8(help.expect("cannot run the program").stdout)
        .expect("the output is not UTF-8");
    let command_section = help.split_once("\nCommands:\n").map_or("", |(_, rest)| rest);
    let lines = command_section.lines().take_while(|line| !line.is_empty());
    // Continuation lines of an explanation are indented further.
    let command_lines = lines.filter(|line| line.starts_with("  ") && !line.starts_with("   "));
    let names = command_lines.filter_map(|line| line.split_whitespace().next());
    let subcommands: Vec<String> = names
        .filter(|name| *name != "help")
        .flat_map(|name| list_ctl_commands(format!("{parent_command} {name}").trim()))
        .collect();
    let runs_without_subcommand =
        help.lines().any(|line| line.starts_with("Usage:") && line.contains("[COMMAND]"));
    if subcommands.is_empty() || runs_without_subcommand {
        return [vec![parent_command.to_owned()], subcommands].concat();
    }
    subcommands
}

/// Reads the entries that were added to a site's log.
struct LoggedActionReader {
    admin_client: AdminServiceClient<Channel>,
    token: String,
    known_ids: Vec<String>,
}

impl LoggedActionReader {
    async fn open_audit_log(fixture: &PermissionFixture) -> Self {
        let url = fixture.server.base_url().to_owned();
        let admin_client =
            AdminServiceClient::connect(url).await.expect("cannot connect to the admin service");
        let token =
            fixture.caller_token(CallerRole::Supervisor, ConversationScope::SameSite).to_owned();
        let mut reader = Self { admin_client, token, known_ids: Vec::new() };
        reader.read_new_actions().await;
        reader
    }

    async fn read_new_actions(&mut self) -> Vec<String> {
        let request =
            grpc_calls::request_with_token(&self.token, ListAuditEntriesRequest::default());
        let answer = self
            .admin_client
            .list_audit_entries(request)
            .await
            .expect("the supervisor cannot read the audit log");
        let records = answer.into_inner().entries;
        let new_records = records.iter().filter(|record| !self.known_ids.contains(&record.id));
        let actions = new_records.map(|record| record.action.clone()).rev().collect();
        self.known_ids = records.into_iter().map(|record| record.id).collect();
        actions
    }
}

fn expected_actions(audit: AuditRequirement) -> Vec<&'static str> {
    match audit {
        LoggedAs(action) => vec![action],
        NotLogged(_) => vec![],
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn supervisors_actions_on_others_conversations_are_logged() {
    let (role, scope) = (CallerRole::Supervisor, ConversationScope::SameSite);
    let mut fixture = PermissionFixture::start().await;
    // Only available agents can be invited.
    fixture
        .caller_connection(CallerRole::Agent, ConversationScope::SameSite)
        .await
        .set_status(AgentStatus::Busy)
        .await;
    let mut audit_log = LoggedActionReader::open_audit_log(&fixture).await;
    let mut mismatches = Vec::new();
    let mut check = |action_name: &str, logged_actions: Vec<String>, audit: AuditRequirement| {
        if logged_actions != expected_actions(audit) {
            mismatches
                .push(format!("{action_name}: logged {logged_actions:?}, expected {audit:?}"));
        }
    };
    for n in 0..sample_requests("", "").len() {
        let id = fixture.caller_conversation(role, scope).await;
        let mut request = sample_requests(&id, &fixture.colleague_id)[n].clone();
        if let Request::Leave(leave) = &mut request {
            // Leaving a conversation oneself is not logged.
            *leave = LeaveConversation { agent_id: new_uuid(), ..leave.clone() };
        }
        if let Request::Pong(_) = request {
            continue;
        }
        let (request_name, permissions) = permission_table::request_name_and_permissions(&request);
        let audit = match permissions.expected_access(role, scope) {
            AccessResult::Allowed => request_audit_requirement(&request),
            AccessResult::Denied | AccessResult::NotFound => NOT_LOGGED_NO_EFFECT,
        };
        audit_log.read_new_actions().await;
        // It does not matter here whether the request was refused for another reason.
        let _ = fixture.caller_connection(role, scope).await.request_reply(request.clone()).await;
        check(request_name, audit_log.read_new_actions().await, audit);
        if permission_table::may_change_assigned_agent(&request) {
            fixture.discard_conversation(role, scope);
        }
    }
    let id = fixture.caller_conversation(role, scope).await;
    let token = fixture.caller_token(role, scope).to_owned();
    let mut admin_client = audit_log.admin_client.clone();
    for &(name, audit) in GRPC_CALL_AUDITS {
        // Requests about people who do not exist have no effect, so they are not logged.
        if !name.starts_with("AdminService/") || grpc_calls::is_about_people(name) {
            continue;
        }
        // This test only validates a configuration and does not apply it.
        let audit = if name.ends_with("ApplyConfiguration") { NOT_LOGGED_NO_EFFECT } else { audit };
        let answer = grpc_calls::call_by_name(&mut admin_client, name, &token, &id).await;
        check(name, audit_log.read_new_actions().await, audit);
        drop(answer);
    }
    let api_description: Value =
        fixture.server.http_client().get("/openapi.json").await.expect_ok().parse_json_body();
    assert_eq!(
        http_routes::list_described_routes(&api_description),
        table_names(HTTP_ROUTE_AUDITS)
    );
    let attachment_id = http_routes::upload_file(&mut fixture, role, scope).await;
    audit_log.read_new_actions().await;
    for &(route, audit) in HTTP_ROUTE_AUDITS {
        // A block would end the conversation, so the test of blocks checks its entry.
        if !route.contains("{id}") || route.ends_with("/block") {
            continue;
        }
        let subject_id = if route.contains("/v1/attachments/") { &attachment_id } else { &id };
        http_routes::call_route(&fixture, route, &token, subject_id).await;
        check(route, audit_log.read_new_actions().await, audit);
    }
    assert!(
        mismatches.is_empty(),
        "{} mismatches:\n  {}",
        mismatches.len(),
        mismatches.join("\n  ")
    );
}
