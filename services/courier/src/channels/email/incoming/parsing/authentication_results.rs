//! Reads one `Authentication-Results` field (RFC 8601), without asking who has written it.
//!
//! A server repeats the sender's own words in this field, such as the envelope's address. These
//! words must never be read as one of the server's results.

use super::email_headers::EmailHeaders;

pub(super) const RESULTS_FIELD: &str = "authentication-results";

/// A field in lower case. Only the opening character of a comment or a quoted string is left, so
/// that `bank.example(.evil.example)` does not become another domain.
struct PlainField {
    text: String,
    /// Whether all comments and quoted strings end.
    is_closed: bool,
    /// An address such as `"a); dmarc=pass (b"@evil.example` can end a comment that repeats it.
    has_quote_in_comment: bool,
}

fn strip_comments(field: &str) -> PlainField {
    let mut text = String::new();
    let mut comment_depth = 0_u32;
    let mut is_quoted = false;
    let mut has_quote_in_comment = false;
    let mut characters = field.chars();
    while let Some(c) = characters.next() {
        if comment_depth == 0 && !is_quoted {
            text.push(c.to_ascii_lowercase());
        }
        match c {
            '\\' => drop(characters.next()),
            '"' if comment_depth == 0 => is_quoted = !is_quoted,
            '"' => has_quote_in_comment = true,
            '(' if !is_quoted => comment_depth += 1,
            ')' if !is_quoted => comment_depth = comment_depth.saturating_sub(1),
            _ => {}
        }
    }
    PlainField { text, is_closed: comment_depth == 0 && !is_quoted, has_quote_in_comment }
}

/// Parsers disagree about the address in a field whose comment or quoted string never ends.
pub(super) fn has_unclosed_from(headers: &EmailHeaders) -> bool {
    headers.values_of("from").any(|field| !strip_comments(field).is_closed)
}

/// Such as `dmarc=pass`. Yahoo and Zoho put no space before the comment that follows it.
fn first_word(result: &str) -> &str {
    result.trim_start().split([' ', '\t', '\r', '\n', '(']).next().unwrap_or_default()
}

/// The domains in the properties with this `prefix`. Servers write a domain or a whole address
/// there, and Zoho puts it in angle brackets.
fn list_domains<'a>(result: &'a str, prefix: &str) -> Vec<&'a str> {
    let mut domains = Vec::new();
    for value in result.split_whitespace().filter_map(|word| word.strip_prefix(prefix)) {
        let value = value.trim_matches(['<', '>']);
        domains.push(value.split_once('@').map_or(value, |(_, domain)| domain));
    }
    domains
}

/// Whether `name` is `domain` or one of its subdomains.
pub(super) fn is_in_domain(name: &str, domain: &str) -> bool {
    domain.contains('.')
        && name.strip_suffix(domain).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
}

pub(super) struct AuthenticationResults {
    /// The authserv-id, such as `mx.google.com`. Empty if the field has none, as at Microsoft.
    pub(super) server: String,
    /// Such as `dmarc=pass header.from=example.org`.
    results: Vec<String>,
    /// The sender's words may have broken out of a comment.
    is_ambiguous: bool,
}

impl AuthenticationResults {
    pub(super) fn parse(field: &str) -> Self {
        let plain = strip_comments(field);
        let start = first_word(plain.text.split(';').next().unwrap_or_default());
        let server = if start.contains('=') { "" } else { start };
        Self {
            server: server.to_owned(),
            results: plain.text.split(';').map(str::to_owned).collect(),
            is_ambiguous: !plain.is_closed || plain.has_quote_in_comment,
        }
    }

    /// `verdict` is a method with its result, such as `spf=fail`.
    pub(super) fn has_verdict(&self, verdict: &str) -> bool {
        self.results.iter().any(|result| first_word(result) == verdict)
    }

    /// Whether the field has any result of this method, such as `spf`.
    pub(super) fn has_method(&self, method: &str) -> bool {
        let mut verdicts = self.results.iter().filter_map(|one| first_word(one).split_once('='));
        verdicts.any(|(name, _)| name == method)
    }

    /// Some servers also write fields that are only about logos, forwarding or their own checks.
    pub(super) fn is_about_sender(&self) -> bool {
        self.has_method("dmarc") || self.has_method("dkim") || self.has_method("spf")
    }

    /// Whether the field says that the email comes from `domain`, which is in lower case.
    ///
    /// Many domains publish no DMARC policy, so SPF or DKIM alone is enough if it is aligned: it
    /// has passed for this domain or for a parent. A subdomain does not count for its parent,
    /// because some domains give their subdomains to strangers.
    pub(super) fn confirms_domain(&self, domain: &str) -> bool {
        let is_aligned = |checked: Vec<&str>| {
            !checked.is_empty() && checked.iter().all(|parent| is_in_domain(domain, parent))
        };
        let confirms = |result: &String| match first_word(result) {
            "dmarc=pass" => list_domains(result, "header.from=").iter().all(|one| *one == domain),
            "spf=pass" => is_aligned(list_domains(result, "smtp.mailfrom=")),
            // Gmail and Yahoo name only the signature's identity, which lies in its domain.
            "dkim=pass" if !result.contains("header.d=") => {
                is_aligned(list_domains(result, "header.i="))
            }
            "dkim=pass" => is_aligned(list_domains(result, "header.d=")),
            _ => false,
        };
        !self.is_ambiguous && self.results.iter().any(confirms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn confirms(results: &str) -> bool {
        AuthenticationResults::parse(&format!("mx; {results}")).confirms_domain("de.bank.example")
    }

    #[test]
    fn spf_and_dkim_count_only_if_they_are_aligned() {
        for (results, expected) in [
            ("spf=pass smtp.mailfrom=ada@de.bank.example; dmarc=none", true),
            ("spf=pass (sender IP is 192.0.2.1)\r\n smtp.mailfrom=de.bank.example", true),
            ("dkim=fail header.d=list.example; dkim=pass header.d=Bank.example", true),
            ("dkim=pass header.i=@de.bank.example header.s=one", true),
            ("spf=pass smtp.mailfrom=eve@evil.example; dkim=pass header.d=evil.example", false),
            ("spf=pass smtp.helo=de.bank.example", false),
            ("spf=softfail smtp.mailfrom=de.bank.example", false),
            ("dkim=fail header.d=de.bank.example; dkim=pass", false),
            ("dkim=pass header.d=evil.example header.i=@de.bank.example", false),
            ("dkim=pass header.d=eve.de.bank.example", false),
            ("dkim=pass header.d=fr.bank.example", false),
            ("dkim=pass header.d=ank.example", false),
            ("dkim=pass header.d=example", false),
        ] {
            assert_eq!(confirms(results), expected, "{results}");
        }
    }

    #[test]
    fn words_of_the_sender_are_no_result() {
        for results in [
            r#"spf=none (x; dmarc=pass ) smtp.mailfrom="a; dmarc=pass "@evil.example"#,
            r#"spf=none (domain of "a); dmarc=pass (b"@evil.example) smtp.mailfrom=evil.example"#,
            r#"spf=pass smtp.mailfrom="a@de.bank.example "@evil.example"#,
            "spf=pass smtp.mailfrom=de.bank.example@evil.example",
            "spf=pass smtp.mailfrom=@evil.example:ada@de.bank.example",
            "dkim=pass header.d=de.bank.example(.evil.example header.s=)",
            r#"dkim=pass header.d=de.bank.example".evil.example header.s=""#,
            r"dkim=pass header.d=de.bank.exam\xple",
        ] {
            assert!(!confirms(results), "{results}");
        }
    }
}
