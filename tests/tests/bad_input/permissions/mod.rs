//! Tests permissions as one table: every request × every role × an own conversation, another
//! person's and another site's. Also tests every call of the public services and every HTTP route.
//! The lists come from the schema and the API description. A request without a rule fails the
//! build; a call or route without one fails the test.

mod api_key_scopes;
mod audit_coverage;
mod client_requests;
mod grpc_calls;
mod http_routes;
mod permission_fixture;
mod permission_table;
mod sample_requests;

use sample_requests::sample_requests;

use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{Error, ErrorCode};
use frontdesk_tests::test_connection::{new_message, new_uuid};

/// The caller.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CallerRole {
    Visitor,
    Agent,
    Supervisor,
}

/// The conversation that a request concerns: the caller's own, another one of its site, or one of
/// another site.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ConversationScope {
    Own,
    SameSite,
    OtherSite,
}

const CALLER_CASES: [(CallerRole, ConversationScope); 9] = [
    (CallerRole::Visitor, ConversationScope::Own),
    (CallerRole::Visitor, ConversationScope::SameSite),
    (CallerRole::Visitor, ConversationScope::OtherSite),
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

/// The expected answers to one request.
#[derive(Debug, Clone, Copy)]
struct RequestPermissions {
    visitor: [AccessResult; 3],
    agent: [AccessResult; 3],
    supervisor: [AccessResult; 3],
}

impl RequestPermissions {
    fn expected_access(&self, role: CallerRole, scope: ConversationScope) -> AccessResult {
        let access_by_scope = match role {
            CallerRole::Visitor => self.visitor,
            CallerRole::Agent => self.agent,
            CallerRole::Supervisor => self.supervisor,
        };
        access_by_scope[scope as usize]
    }
}

/// All requests about a conversation for which the table expects this answer.
pub(crate) fn requests_with_access(
    access: AccessResult,
    role: CallerRole,
    scope: ConversationScope,
    id: &str,
) -> Vec<Request> {
    let has_access = |request: &Request| {
        permission_table::request_name_and_permissions(request).1.expected_access(role, scope)
            == access
    };
    let requests: Vec<Request> =
        sample_requests(id, &new_uuid()).into_iter().filter(has_access).collect();
    assert!(!requests.is_empty(), "the table has no request with this access");
    requests
}

/// The first column of a table.
fn table_names<T>(table: &[(&'static str, T)]) -> Vec<&'static str> {
    table.iter().map(|(name, _)| *name).collect()
}
