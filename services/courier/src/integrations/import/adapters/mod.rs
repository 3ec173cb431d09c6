//! Converts the APIs of four other desks to the import format. An adapter neither checks nor
//! shortens a value. A message whose visibility it does not know becomes a note.

mod chatwoot;
mod credentials;
mod help_scout;
mod intercom;
mod lenient_json;
mod paging;
mod records;
mod rich_text;
#[cfg(test)]
mod tests;
mod zendesk;

use super::adapter::ImportSourceAdapter;
use frontdesk_proto::v1::ImportSource;

pub(super) fn find_adapter(source: ImportSource) -> Option<&'static dyn ImportSourceAdapter> {
    match source {
        ImportSource::Unspecified => None,
        ImportSource::Zendesk => Some(&zendesk::ZendeskAdapter),
        ImportSource::Intercom => Some(&intercom::IntercomAdapter),
        ImportSource::HelpScout => Some(&help_scout::HelpScoutAdapter),
        ImportSource::Chatwoot => Some(&chatwoot::ChatwootAdapter),
    }
}
