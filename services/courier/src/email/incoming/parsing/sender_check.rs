//! Reads the verdict of the receiving mail server about a sender (RFC 8601).
//!
//! A sender can write `Authentication-Results` too. Only the topmost field may therefore speak for
//! the sender, and only if the operator says that their server always adds one.

use super::email_headers::EmailHeaders;
use frontdesk_core::conversation::SenderCheck;

/// The field in lower case, without comments and quoted strings, and whether all of them end.
fn strip_comments(field: &str) -> (String, bool) {
    let mut plain = String::new();
    let mut comment_depth = 0_u32;
    let mut is_quoted = false;
    let mut characters = field.chars();
    while let Some(c) = characters.next() {
        match c {
            '\\' => drop(characters.next()),
            '"' if comment_depth == 0 => is_quoted = !is_quoted,
            '(' if !is_quoted => comment_depth += 1,
            ')' if !is_quoted => comment_depth = comment_depth.saturating_sub(1),
            _ if comment_depth == 0 && !is_quoted => plain.push(c.to_ascii_lowercase()),
            _ => {}
        }
    }
    (plain, comment_depth == 0 && !is_quoted)
}

/// Parsers disagree about the address in a field whose comment or quoted string never ends.
pub(crate) fn has_unclosed_from(headers: &EmailHeaders) -> bool {
    headers.values_of("from").map(strip_comments).any(|(_, is_closed)| !is_closed)
}

/// The results of one field, such as `dmarc=pass header.from=example.org`. Comments and quoted
/// strings are left out, because they repeat the sender's words.
fn split_results(field: &str) -> Vec<String> {
    let (plain, _) = strip_comments(field);
    plain.split(';').map(|result| result.trim().to_owned()).collect()
}

fn has_verdict(result: &str, verdict: &str) -> bool {
    result.split_whitespace().next() == Some(verdict)
}

/// `domain` is that of the `From` address, in lower case.
pub(crate) fn check_sender(
    headers: &EmailHeaders,
    domain: &str,
    trusts_server: bool,
) -> SenderCheck {
    // The server and Frontdesk might look at different ones.
    if headers.values_of("from").count() > 1 {
        return SenderCheck::Failed;
    }
    let fields: Vec<_> = headers.values_of("authentication-results").map(split_results).collect();
    let Some(topmost) = fields.first() else { return SenderCheck::Unverified };
    let of_same_server =
        || fields.iter().filter(|field| field.first() == topmost.first()).flatten();
    let is_reported = |verdict| of_same_server().any(|result| has_verdict(result, verdict));
    let is_about_sender = |result: &str| {
        let mut domains = result.split_whitespace().filter_map(|w| w.strip_prefix("header.from="));
        domains.all(|checked_domain| checked_domain == domain)
    };
    let passes_dmarc = topmost.iter().any(|r| has_verdict(r, "dmarc=pass") && is_about_sender(r));
    // Forwarding breaks SPF, but not a signature.
    let is_signed = passes_dmarc || topmost.iter().any(|result| has_verdict(result, "dkim=pass"));
    if is_reported("dmarc=fail") || is_reported("spf=fail") && !is_signed {
        SenderCheck::Failed
    } else if passes_dmarc && trusts_server {
        SenderCheck::Verified
    } else {
        SenderCheck::Unverified
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use SenderCheck::{Failed, Unverified, Verified};

    fn check_fields(fields: &[&str], trusts_server: bool) -> SenderCheck {
        let headers = fields.iter().map(|field| ("Authentication-Results", *field)).collect();
        check_sender(&headers, "customer.example", trusts_server)
    }

    #[test]
    fn topmost_verdict_decides() {
        for (fields, expected) in [
            (&[][..], Unverified),
            (&["mx; spf=pass; DMARC=Pass (p=NONE) header.from=customer.example"], Verified),
            (&["mx; dmarc=pass header.from=evil.example"], Unverified),
            (&["mx; spf=fail; dkim=pass; dmarc=pass"], Verified),
            (&["mx; spf=softfail"], Unverified),
            (&["mx; spf=fail smtp.mailfrom=x"], Failed),
            (&["mx; dkim=pass header.d=evil.example;\r\n dmarc=fail"], Failed),
            (&["mx; dmarc=fail", "mx; dmarc=pass"], Failed),
            (&["mx; dmarc=none", "mx; dmarc=pass"], Unverified),
            (&["mx; dkim=none", "mx; spf=fail", "mx; dkim=pass"], Failed),
            (&["mx; dmarc=pass", "forwarder; dmarc=fail"], Verified),
            (&["mx; spf=none (x; dmarc=pass ) smtp.mailfrom=\"a; dmarc=pass \"@x"], Unverified),
        ] {
            assert_eq!(check_fields(fields, true), expected, "{fields:?}");
        }
    }

    #[test]
    fn untrusted_field_can_only_speak_against_the_sender() {
        assert_eq!(check_fields(&["mx; dmarc=pass"], false), Unverified);
        assert_eq!(check_fields(&["mx; dmarc=fail"], false), Failed);
    }

    #[test]
    fn second_from_field_fails() {
        let headers = EmailHeaders::from_iter([("From", "a@x"), ("from", "b@y")]);
        assert_eq!(check_sender(&headers, "x", true), Failed);
    }
}
