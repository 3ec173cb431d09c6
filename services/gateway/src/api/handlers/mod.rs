//! The methods that the gateway answers itself: those that need its keys, its settings or its
//! counters, the streams, and those about live chats, which must work while no desk answers. All
//! other methods go to the desk.

mod action_approval;
mod auth;
mod calls;
mod conversation_changes;
mod conversation_links;
mod conversations;
mod help;
mod identity_secrets;
mod notes;
mod own_messages;
mod passwords;
mod platform_sign_in;
mod reply_readers;
mod routing;
mod rule_counts;
mod scheduled_replies;
mod setup;
mod table;
mod visitor_export;
mod widget;

use frontdesk_desk_rpc::api_methods::{ApiMethod, SchemaError};
use frontdesk_proto::v1::Callers;
use std::sync::LazyLock;
pub(super) use table::GatewayHandlers;

pub(super) static HANDLERS: LazyLock<GatewayHandlers> = LazyLock::new(|| {
    let mut handlers = GatewayHandlers::default();
    action_approval::add_handlers(&mut handlers);
    auth::add_handlers(&mut handlers);
    calls::add_handlers(&mut handlers);
    conversation_changes::add_handlers(&mut handlers);
    conversation_links::add_handlers(&mut handlers);
    conversations::add_handlers(&mut handlers);
    help::add_handlers(&mut handlers);
    identity_secrets::add_handlers(&mut handlers);
    own_messages::add_handlers(&mut handlers);
    passwords::add_handlers(&mut handlers);
    platform_sign_in::add_handlers(&mut handlers);
    reply_readers::add_handlers(&mut handlers);
    routing::add_handlers(&mut handlers);
    rule_counts::add_handlers(&mut handlers);
    notes::add_handlers(&mut handlers);
    scheduled_replies::add_handlers(&mut handlers);
    setup::add_handlers(&mut handlers);
    visitor_export::add_handlers(&mut handlers);
    widget::add_handlers(&mut handlers);
    handlers
});

/// Fails if a handler does not fit its method's rules, or if the desk would get a method that it
/// cannot answer.
pub(super) fn check_handlers(methods: &[ApiMethod]) -> Result<(), SchemaError> {
    for ApiMethod { descriptor, grpc_path: path, rules, .. } in methods {
        if HANDLERS.public.find_handler(path).is_some() != (rules.callers() == Callers::Anybody) {
            let problem = "needs both or neither of CALLERS_ANYBODY and a public handler";
            return Err(SchemaError(format!("{path} {problem}")));
        }
        if descriptor.is_server_streaming() && !HANDLERS.streams.contains_key(path.as_str()) {
            return Err(SchemaError(format!("{path} is a stream, so the gateway must answer it")));
        }
    }
    Ok(())
}
