//! Converts the text to which a site asks its visitors to consent.

use frontdesk_desk_core::sites::configuration::privacy::ConsentText;
use frontdesk_proto::v1;

/// Converts the text that visitors are asked to accept to protobuf.
pub fn consent_text_to_proto(consent: &ConsentText) -> v1::ConsentText {
    v1::ConsentText {
        version: consent.version.to_string(),
        text: consent
            .text
            .iter_translations()
            .map(|(tag, text)| (tag.to_owned(), text.to_owned()))
            .collect(),
        link: consent.link.to_string(),
    }
}
