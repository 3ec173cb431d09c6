//! Converts the APIs of four other desks to the import format. An adapter neither checks nor
//! shortens a value. A message whose visibility it does not know becomes a note.

mod chatwoot;
mod help_scout;
mod intercom;
mod lenient_json;
mod paging;
mod records;
mod rich_text;
#[cfg(test)]
mod tests;
mod zendesk;

use super::adapter::OldDeskAdapter;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontdesk_desk_rpc::old_desks::OldDeskCredential;
use frontdesk_proto::v1::ImportSource;

pub(super) fn find_adapter(source: ImportSource) -> Option<&'static dyn OldDeskAdapter> {
    match source {
        ImportSource::Unspecified => None,
        ImportSource::Zendesk => Some(&zendesk::ZendeskAdapter),
        ImportSource::Intercom => Some(&intercom::IntercomAdapter),
        ImportSource::HelpScout => Some(&help_scout::HelpScoutAdapter),
        ImportSource::Chatwoot => Some(&chatwoot::ChatwootAdapter),
    }
}

fn header_credential(url: &str, header: &str, value: &str) -> OldDeskCredential {
    OldDeskCredential { url: url.into(), header: header.into(), value: value.into() }
}

fn bearer_credential(url: &str, token: &str) -> OldDeskCredential {
    header_credential(url, "authorization", &format!("Bearer {token}"))
}

fn basic_credential(url: &str, user: &str, password: &str) -> OldDeskCredential {
    let encoded = STANDARD.encode(format!("{user}:{password}"));
    header_credential(url, "authorization", &format!("Basic {encoded}"))
}
