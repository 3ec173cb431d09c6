//! Decides what the receiving mail server's verdict says about the `From` of an email.
//!
//! Only the field of a `TrustedServer` may speak for the sender. The topmost server's fields may
//! speak against the sender even if nobody trusts it, because a forger gains nothing by them.

use super::authentication_results::{AuthenticationResults, RESULTS_FIELD};
use super::email_headers::EmailHeaders;
use super::trusted_server::TrustedServer;
use frontdesk_conversation::SenderCheck;

/// `domain` is that of the `From` address, in lower case.
pub(crate) fn check_sender(
    headers: &EmailHeaders,
    domain: &str,
    server: Option<&TrustedServer>,
) -> SenderCheck {
    // The server and Frontdesk might look at different ones.
    if headers.values_of("from").count() > 1 {
        return SenderCheck::Failed;
    }

    let fields = Vec::from_iter(headers.values_of(RESULTS_FIELD).map(AuthenticationResults::parse));
    let trusted = server.and_then(|server| server.find_own_field(headers));
    let Some(deciding) = trusted.as_ref().or(fields.first()) else {
        return SenderCheck::Unverified;
    };

    let is_reported = |verdict: &str| {
        fields.iter().any(|field| field.server == deciding.server && field.has_verdict(verdict))
    };
    let is_confirmed = deciding.confirms_domain(domain);
    // Forwarding breaks SPF, but not a signature.
    let is_signed = is_confirmed || deciding.has_verdict("dkim=pass");
    if is_reported("dmarc=fail") || is_reported("spf=fail") && !is_signed {
        SenderCheck::Failed
    } else if is_confirmed && trusted.is_some() {
        SenderCheck::Verified
    } else {
        SenderCheck::Unverified
    }
}
