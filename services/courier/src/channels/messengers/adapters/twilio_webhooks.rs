//! The addresses and the forms of Twilio's webhooks, for both SMS and phone calls.

use crate::channels::messengers::{ChannelSetup, HookRequest};
use url::form_urlencoded;

/// The fragment asks Twilio for three more attempts after a timeout or a server error.
pub(super) fn callback_url(channel: &ChannelSetup, query: &[(&str, &str)]) -> String {
    let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(query).finish();
    format!("{}?{query}#rc=3&rp=ct,rt,5xx", channel.url)
}

/// Empty if the field is absent.
pub(super) fn form_value(request: &HookRequest, name: &str) -> String {
    let field = form_urlencoded::parse(&request.body).find(|(key, _)| key == name);
    field.map(|(_, value)| value.into()).unwrap_or_default()
}
