//! The permissions for all requests of the client protocol.

use super::AccessResult::{Allowed, Denied, NotFound};
use super::{AccessResult, RequestPermissions};
use frontdesk_proto::v1::client_frame::Request;

const ALLOWED_IN_EVERY_SCOPE: [AccessResult; 3] = [Allowed, Allowed, Allowed];
const DENIED_IN_EVERY_SCOPE: [AccessResult; 3] = [Denied, Denied, Denied];
/// Only own conversations. All others appear not to exist.
const ONLY_OWN_OTHERS_NOT_FOUND: [AccessResult; 3] = [Allowed, NotFound, NotFound];
/// Only own conversations. The caller may know that others of the site exist.
const ONLY_OWN_OTHERS_DENIED: [AccessResult; 3] = [Allowed, Denied, NotFound];
const ALLOWED_IN_OWN_SITE: [AccessResult; 3] = [Allowed, Allowed, NotFound];

/// For requests that do not concern a conversation.
const FOR_ANYBODY: RequestPermissions = RequestPermissions {
    visitor: ALLOWED_IN_EVERY_SCOPE,
    agent: ALLOWED_IN_EVERY_SCOPE,
    supervisor: ALLOWED_IN_EVERY_SCOPE,
};
const FOR_STAFF: RequestPermissions = RequestPermissions {
    visitor: DENIED_IN_EVERY_SCOPE,
    agent: ALLOWED_IN_EVERY_SCOPE,
    supervisor: ALLOWED_IN_EVERY_SCOPE,
};
const FOR_SUPERVISORS: RequestPermissions = RequestPermissions {
    visitor: DENIED_IN_EVERY_SCOPE,
    agent: DENIED_IN_EVERY_SCOPE,
    supervisor: ALLOWED_IN_EVERY_SCOPE,
};
/// For requests about a conversation.
const FOR_PARTICIPANTS: RequestPermissions = RequestPermissions {
    visitor: ONLY_OWN_OTHERS_NOT_FOUND,
    agent: ONLY_OWN_OTHERS_NOT_FOUND,
    supervisor: ONLY_OWN_OTHERS_DENIED,
};
const FOR_READERS: RequestPermissions = RequestPermissions {
    visitor: ONLY_OWN_OTHERS_NOT_FOUND,
    agent: ONLY_OWN_OTHERS_NOT_FOUND,
    supervisor: ALLOWED_IN_OWN_SITE,
};
const FOR_VISITOR: RequestPermissions = RequestPermissions {
    visitor: ONLY_OWN_OTHERS_NOT_FOUND,
    agent: DENIED_IN_EVERY_SCOPE,
    supervisor: DENIED_IN_EVERY_SCOPE,
};
const FOR_ASSIGNED_AGENT: RequestPermissions = RequestPermissions {
    visitor: DENIED_IN_EVERY_SCOPE,
    agent: ONLY_OWN_OTHERS_NOT_FOUND,
    supervisor: ONLY_OWN_OTHERS_DENIED,
};
const FOR_CONVERSATION_STAFF: RequestPermissions = RequestPermissions {
    visitor: DENIED_IN_EVERY_SCOPE,
    agent: ONLY_OWN_OTHERS_NOT_FOUND,
    supervisor: ALLOWED_IN_OWN_SITE,
};
const FOR_CONVERSATION_SUPERVISORS: RequestPermissions = RequestPermissions {
    visitor: DENIED_IN_EVERY_SCOPE,
    agent: DENIED_IN_EVERY_SCOPE,
    supervisor: ALLOWED_IN_OWN_SITE,
};

/// The request's name in the schema and its rule. There is no wildcard, so that a new request needs
/// a line here and in `sample_requests`.
pub(super) fn request_name_and_permissions(
    request: &Request,
) -> (&'static str, RequestPermissions) {
    match request {
        Request::Hello(_) => ("hello", FOR_ANYBODY),
        Request::RefreshToken(_) => ("refresh_token", FOR_ANYBODY),
        Request::Pong(_) => ("pong", FOR_ANYBODY),
        Request::Start(_) => ("start", FOR_VISITOR),
        Request::Rate(_) => ("rate", FOR_VISITOR),
        Request::Reopen(_) => ("reopen", FOR_VISITOR),
        Request::ProvideContact(_) => ("provide_contact", FOR_VISITOR),
        Request::Send(_) => ("send", FOR_PARTICIPANTS),
        Request::Typing(_) => ("typing", FOR_PARTICIPANTS),
        Request::MarkRead(_) => ("mark_read", FOR_PARTICIPANTS),
        Request::Close(_) => ("close", FOR_READERS),
        Request::MailTranscript(_) => ("mail_transcript", FOR_READERS),
        Request::Subscribe(_) => ("subscribe", FOR_READERS),
        Request::Unsubscribe(_) => ("unsubscribe", FOR_ANYBODY),
        Request::GetHistory(_) => ("get_history", FOR_READERS),
        Request::ListConversations(_) => ("list_conversations", FOR_ANYBODY),
        Request::SetStatus(_) => ("set_status", FOR_STAFF),
        Request::AcceptOffer(_) => ("accept_offer", FOR_CONVERSATION_STAFF),
        Request::DeclineOffer(_) => ("decline_offer", FOR_CONVERSATION_STAFF),
        Request::AddNote(_) => ("add_note", FOR_CONVERSATION_STAFF),
        Request::Transfer(_) => ("transfer", FOR_ASSIGNED_AGENT),
        Request::SetTags(_) => ("set_tags", FOR_CONVERSATION_STAFF),
        Request::Park(_) => ("park", FOR_CONVERSATION_STAFF),
        Request::Wake(_) => ("wake", FOR_CONVERSATION_STAFF),
        Request::SetFields(_) => ("set_fields", FOR_CONVERSATION_STAFF),
        Request::ListTickets(_) => ("list_tickets", FOR_STAFF),
        Request::ListTeam(_) => ("list_team", FOR_STAFF),
        Request::ListMacros(_) => ("list_macros", FOR_CONVERSATION_STAFF),
        Request::RunMacro(_) => ("run_macro", FOR_ASSIGNED_AGENT),
        Request::Invite(_) => ("invite", FOR_CONVERSATION_STAFF),
        Request::Join(_) => ("join", FOR_CONVERSATION_STAFF),
        Request::Leave(_) => ("leave", FOR_CONVERSATION_STAFF),
        Request::Whisper(_) => ("whisper", FOR_CONVERSATION_SUPERVISORS),
        Request::TakeOver(_) => ("take_over", FOR_CONVERSATION_SUPERVISORS),
        Request::ForceRelease(_) => ("force_release", FOR_CONVERSATION_SUPERVISORS),
        Request::SetPriority(_) => ("set_priority", FOR_CONVERSATION_STAFF),
        Request::WatchBoard(_) => ("watch_board", FOR_SUPERVISORS),
    }
}

/// Whether the request may change or remove the conversation's agent.
pub(super) fn may_change_assigned_agent(request: &Request) -> bool {
    matches!(
        request,
        Request::Close(_)
            | Request::Reopen(_)
            | Request::Transfer(_)
            | Request::Park(_)
            | Request::Leave(_)
            | Request::TakeOver(_)
            | Request::ForceRelease(_)
    )
}
