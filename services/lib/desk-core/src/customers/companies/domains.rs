//! The domains that a company may have. A public mail provider must never be one.

use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::problem;
use frontdesk_core::problem::Problem;
use url::Host;

/// `NAME.*` stands for the provider's domains in all countries.
const PUBLIC_DOMAINS: &str = include_str!("public_domains.txt");

/// Also takes `@example.com` and the address of a website. Returns lower-case ASCII.
pub fn parse_company_domain(given: &str) -> Result<String, Problem> {
    let text = given.trim().to_lowercase();
    let text = text.split_once("://").map_or(text.as_str(), |(_, rest)| rest);
    let text = text.trim_start_matches('@').trim_start_matches("www.").trim_end_matches(['/', '.']);

    match Host::parse(text) {
        Ok(Host::Domain(domain)) if is_public_domain(&domain) => {
            Err(problem::public_domain(domain))
        }
        Ok(Host::Domain(domain)) if format!("a@{domain}").parse::<EmailAddress>().is_ok() => {
            Ok(domain)
        }
        _ => Err(problem::invalid_company_domain(given)),
    }
}

pub(super) fn is_public_domain(domain: &str) -> bool {
    let is_country =
        |ending: &str| !ending.trim_start_matches("co.").trim_start_matches("com.").contains('.');
    PUBLIC_DOMAINS.split_ascii_whitespace().any(|public| match public.strip_suffix('*') {
        Some(provider) => domain.strip_prefix(provider).is_some_and(is_country),
        None => public == domain,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn domain_is_normalised() {
        for given in [" ACME.example. ", "@acme.example", "https://www.acme.example/"] {
            assert_eq!(parse_company_domain(given).unwrap(), "acme.example");
        }
        assert_eq!(parse_company_domain("bücher.example").unwrap(), "xn--bcher-kva.example");
        assert_eq!(parse_company_domain("live.acme.example").unwrap(), "live.acme.example");
    }

    #[test]
    fn public_and_invalid_domains_are_rejected() {
        for given in ["GMail.com.", "ｇmail.com", "yahoo.co.jp", "hotmail.com.br", "gmx.at"] {
            assert_eq!(parse_company_domain(given).unwrap_err().code, "public_domain");
        }
        for given in ["", "com", "*.acme.example", "kim@acme.example", "127.0.0.1"] {
            assert_eq!(parse_company_domain(given).unwrap_err().code, "invalid_company_domain");
        }
    }
}
