//! Tests who may do what. The rules for the API's methods come from the schema. Those for the requests
//! of a live connection are a table: every request × every role × an own conversation, another
//! person's and another site's.
//!
//! These tests are a package of their own because their fixture links the desk. The other tests of
//! the server therefore need not be compiled again when a role changes.

mod client_requests;
mod forbidden_requests;
mod generated_passwords;
mod grpc_only_methods;
mod http_routes;
mod invalid_tokens;
mod limited_roles;
mod method_requests;
mod method_rules;
mod methods;
mod permission_fixture;
mod permission_table;

use frontdesk_proto::v1::{ApiKeyScope, Error, ErrorCode};
use frontdesk_tests::rejection::expect_rejection;
use frontdesk_tests::test_connection::{TestConnection, new_uuid};

/// The caller.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CallerRole {
    Visitor,
    Collaborator,
    RestrictedAgent,
    Agent,
    Supervisor,
    Administrator,
}

/// The conversation that a request concerns: the caller's own, another one of its site, or one of
/// another site. A collaborator's own conversation is one that mentions them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ConversationScope {
    Own,
    SameSite,
    OtherSite,
}

const CALLER_CASES: [(CallerRole, ConversationScope); 15] = [
    (CallerRole::Visitor, ConversationScope::Own),
    (CallerRole::Visitor, ConversationScope::SameSite),
    (CallerRole::Visitor, ConversationScope::OtherSite),
    (CallerRole::Collaborator, ConversationScope::Own),
    (CallerRole::Collaborator, ConversationScope::SameSite),
    (CallerRole::Collaborator, ConversationScope::OtherSite),
    (CallerRole::RestrictedAgent, ConversationScope::Own),
    (CallerRole::RestrictedAgent, ConversationScope::SameSite),
    (CallerRole::RestrictedAgent, ConversationScope::OtherSite),
    (CallerRole::Agent, ConversationScope::Own),
    (CallerRole::Agent, ConversationScope::SameSite),
    (CallerRole::Agent, ConversationScope::OtherSite),
    (CallerRole::Supervisor, ConversationScope::Own),
    (CallerRole::Supervisor, ConversationScope::SameSite),
    (CallerRole::Supervisor, ConversationScope::OtherSite),
];

/// The expected answer, as far as permissions are concerned.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AccessResult {
    /// The request is executed, or refused for a reason other than permissions.
    Allowed,
    /// The caller's role does not allow the request.
    Denied,
    /// The answer is the same as for a conversation that does not exist.
    NotFound,
}

impl AccessResult {
    fn from_error(error: Option<&Error>) -> Self {
        match error.map(Error::code) {
            None | Some(ErrorCode::InvalidArgument | ErrorCode::FailedPrecondition) => {
                Self::Allowed
            }
            Some(ErrorCode::PermissionDenied) => Self::Denied,
            Some(ErrorCode::NotFound) => Self::NotFound,
            Some(_) => panic!("unexpected error: {error:?}"),
        }
    }
}

/// Sends every request about a conversation for which the table expects this refusal.
pub(crate) async fn expect_rejections(
    connection: &mut TestConnection,
    (role, scope): (CallerRole, ConversationScope),
    access: AccessResult,
    id: &str,
) {
    let code = if access == AccessResult::Denied {
        ErrorCode::PermissionDenied
    } else {
        ErrorCode::NotFound
    };
    let rules: Vec<_> = permission_table::request_rules()
        .filter(|rule| rule.expected_access(role, scope) == access)
        .collect();
    assert!(!rules.is_empty(), "the table has no request with this access");
    for rule in rules {
        expect_rejection(connection, rule.sample_request(id, &new_uuid()), code).await;
    }
}

fn all_key_scopes() -> impl Iterator<Item = ApiKeyScope> {
    (1..).map_while(|number| ApiKeyScope::try_from(number).ok())
}
