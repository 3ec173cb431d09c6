//! Converts consent texts and a visitor's consent to and from protobuf.

use super::{ConvertError, timestamp_from_proto, timestamp_to_proto};
use crate::v1;
use frontdesk_core::conversation::Consent;
use frontdesk_core::site::privacy::ConsentText;

/// To the wire.
pub fn consent_to_proto(consent: &Consent) -> v1::Consent {
    v1::Consent {
        version: consent.version.to_string(),
        accepted_at: Some(timestamp_to_proto(consent.at)),
    }
}

/// From the wire.
pub fn consent_from_proto(consent: &v1::Consent) -> Result<Consent, ConvertError> {
    let at = consent.accepted_at.as_ref().and_then(timestamp_from_proto);
    let at = at.ok_or(ConvertError::InvalidField("consent.accepted_at"))?;
    Ok(Consent { version: consent.version.as_str().into(), at })
}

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
