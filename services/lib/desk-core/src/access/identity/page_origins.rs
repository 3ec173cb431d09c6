//! Checks which web pages may show a site's widget, by the `Origin` header of the browser.

use derive_more::Display;
use frontdesk_core::problem;
use frontdesk_core::problem::Problem;
use frontdesk_core::setting_schema::Format;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::str::FromStr;
use url::{Host, Position, Url};

/// Browsers send this for a page without an origin, such as a file or a sandboxed frame.
const NO_ORIGIN: &str = "null";
/// A DNS name has at most 253 bytes.
const MAX_ORIGIN_BYTES: usize = 300;

/// The origin of a calling page: scheme, host and port as browsers write them, or `null`.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Display)]
pub struct PageOrigin(String);

impl PageOrigin {
    /// Parses an `Origin` header. An invalid value counts as `null`.
    pub fn from_header(header: &str) -> Self {
        let origin =
            Some(header).filter(|header| header.len() <= MAX_ORIGIN_BYTES).and_then(parse_origin);
        Self(origin.unwrap_or_else(|| NO_ORIGIN.to_owned()))
    }

    /// Whether the page comes from the same server that was called as `host`. The scheme is not
    /// compared, because a proxy may end TLS.
    pub fn is_served_by(&self, host: &str) -> bool {
        let scheme = self.0.split_once("://").map(|(scheme, _)| scheme);
        scheme
            .filter(|scheme| is_web_scheme(scheme))
            .is_some_and(|scheme| Self::from_header(&format!("{scheme}://{host}")) == *self)
    }

    /// Whether the page has no origin that a site could allow by name.
    pub fn is_opaque(&self) -> bool {
        self.0 == NO_ORIGIN
    }

    /// Whether the page comes from the machine on which the browser runs.
    pub fn is_loopback(&self) -> bool {
        let url = Url::parse(&self.0).ok();
        url.as_ref().and_then(Url::host).is_some_and(|host| match host {
            Host::Domain(name) => name == "localhost" || name.ends_with(".localhost"),
            Host::Ipv4(address) => address.is_loopback(),
            Host::Ipv6(address) => address.is_loopback(),
        })
    }

    /// Instructions for an operator who wants to allow the page.
    pub fn how_to_allow(&self) -> String {
        match self.0.as_str() {
            NO_ORIGIN => "serve the page from a web server: a file has no origin".into(),
            origin => format!("add to the site's document: origins: [{origin:?}]"),
        }
    }
}

/// An entry of a site's `origins`. It is an origin, or all hosts below a domain
/// (`https://*.example.com`, without `https://example.com`), or `*` for every page.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(try_from = "String", into = "String")]
#[schemars(transform = Format::Origin)]
pub struct OriginRule(String);

impl OriginRule {
    pub fn allows_page(&self, page: &PageOrigin) -> bool {
        let Some((start, end)) = self.0.split_once('*') else { return self.0 == page.0 };
        let subdomain = page.0.strip_prefix(start).and_then(|rest| rest.strip_suffix(end));
        subdomain.is_some_and(|subdomain| !subdomain.is_empty())
    }
}

impl FromStr for OriginRule {
    type Err = Problem;

    /// Accepts upper case, a final slash, a default port and letters beyond ASCII, and converts
    /// them to the form of browsers.
    fn from_str(text: &str) -> Result<Self, Problem> {
        let text = text.trim();
        if text == "*" {
            return Ok(Self(text.to_owned()));
        }
        let Some(url) = parse_page_url(text) else {
            let host = text.rsplit("://").next().unwrap_or_default();
            return match parse_page_url(&format!("https://{host}")) {
                Some(url) if text != NO_ORIGIN => {
                    Err(problem::origin_without_scheme(text, url_origin(&url)))
                }
                _ => Err(problem::invalid_origin(text, "https://shop.example")),
            };
        };

        let origin = url_origin(&url);
        let host = url.host_str().unwrap_or_default();
        if host.strip_prefix("*.").unwrap_or(host).contains('*') {
            return Err(problem::misplaced_wildcard(text, "https://*.example.com"));
        }
        if !has_only_origin(&url) {
            return Err(problem::more_than_origin(text, origin));
        }
        Ok(Self(origin))
    }
}

impl TryFrom<String> for OriginRule {
    type Error = Problem;

    fn try_from(text: String) -> Result<Self, Problem> {
        text.parse()
    }
}

impl From<OriginRule> for String {
    fn from(rule: OriginRule) -> Self {
        rule.0
    }
}

/// A page of a website, or of an app with its own scheme, such as `capacitor://localhost`.
pub(crate) fn parse_page_url(text: &str) -> Option<Url> {
    Url::parse(text).ok().filter(|url| is_web_scheme(url.scheme()) || is_page_of_app(url))
}

fn is_web_scheme(scheme: &str) -> bool {
    matches!(scheme, "https" | "http")
}

/// Each app chooses its scheme, so no list could name them all.
fn is_page_of_app(url: &Url) -> bool {
    let is_mistyped_https = url.scheme().chars().all(|letter| "https".contains(letter));
    let is_script = matches!(url.scheme(), "javascript" | "data");
    url.has_host() && !url.is_special() && !is_mistyped_https && !is_script
}

fn parse_origin(text: &str) -> Option<String> {
    parse_page_url(text).filter(has_only_origin).map(|url| url_origin(&url))
}

/// `Url::origin` has none for an app's scheme, although web views send one.
fn url_origin(url: &Url) -> String {
    let host_and_port = &url[Position::BeforeHost..Position::AfterPort];
    format!("{}://{}", url.scheme(), host_and_port.to_ascii_lowercase())
}

/// Whether the URL contains nothing but an origin.
fn has_only_origin(url: &Url) -> bool {
    url.as_str().trim_end_matches('/').eq_ignore_ascii_case(&url_origin(url))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn rule(text: &str) -> OriginRule {
        text.parse().unwrap_or_else(|error| panic!("{error}"))
    }

    fn allows(text: &str, page: &str) -> bool {
        rule(text).allows_page(&PageOrigin::from_header(page))
    }

    #[test]
    fn origin_rule_ignores_spelling_differences() {
        for (written, page) in [
            ("https://shop.example", "https://shop.example"),
            (" HTTPS://Shop.Example/ ", "https://shop.example"),
            ("https://shop.example:443", "https://shop.example"),
            ("http://shop.example:80", "http://shop.example"),
            ("http://shop.example:8080", "http://shop.example:8080"),
            ("https://bücher.example", "https://xn--bcher-kva.example"),
            ("http://[0:0:0:0:0:0:0:1]:3000", "http://[::1]:3000"),
            ("http://192.0.2.7", "http://192.0.2.7"),
            ("capacitor://localhost", "capacitor://localhost"),
            ("Ionic://LocalHost/", "ionic://localhost"),
            ("my-shop://app.example:8100", "my-shop://app.example:8100"),
        ] {
            assert_eq!(String::from(rule(written)), page, "{written}");
            assert!(allows(written, page), "{written}");
        }
        let long = format!("https://{}.example", "a.".repeat(150));
        assert_eq!(PageOrigin::from_header(&long).to_string(), "null");

        for other in [
            "http://shop.example",
            "https://shop.example:8443",
            "https://www.shop.example",
            "https://shop.example.evil.example",
            "null",
            "",
        ] {
            assert!(!allows("https://shop.example", other), "{other}");
        }
    }

    #[test]
    fn star_matches_subdomains_or_every_page() {
        let below = "https://*.Bücher.example:8443";
        assert!(allows(below, "https://shop.xn--bcher-kva.example:8443"));
        assert!(allows(below, "https://a.b.xn--bcher-kva.example:8443"));

        for other in [
            "https://xn--bcher-kva.example:8443",
            "https://.xn--bcher-kva.example:8443",
            "https://shop.xn--bcher-kva.example",
            "http://shop.xn--bcher-kva.example:8443",
            "https://evilxn--bcher-kva.example:8443",
            "null",
        ] {
            assert!(!allows(below, other), "{other}");
        }
        for page in ["https://shop.example", "http://[::1]:1", "null", "file://"] {
            assert!(allows("*", page), "{page}");
        }
    }

    #[test]
    fn invalid_origin_error_suggests_a_valid_one() {
        for (written, right) in [
            ("https://shop.example/chat", "https://shop.example"),
            ("https://shop.example/?a=b", "https://shop.example"),
            ("https://me@shop.example", "https://shop.example"),
            ("https://*.shop.example/x", "https://*.shop.example"),
            ("shop.example", "https://shop.example"),
            ("*.shop.example", "https://*.shop.example"),
            ("shop.example:8443/chat", "https://shop.example:8443"),
            ("ftp://shop.example", "https://shop.example"),
            ("htps://shop.example", "https://shop.example"),
            ("javascript://shop.example", "https://shop.example"),
            ("capacitor://localhost/index.html", "capacitor://localhost"),
            ("capacitor://", "https://shop.example"),
            ("https://*", "https://*.example.com"),
            ("https://shop*.example", "https://*.example.com"),
            ("https://*.*.example", "https://*.example.com"),
            ("null", "https://shop.example"),
            ("", "https://shop.example"),
            ("https://", "https://shop.example"),
            ("https://a b", "https://shop.example"),
        ] {
            let rejected = written.parse::<OriginRule>().expect_err(written).to_string();
            assert!(rejected.ends_with(&format!("write {right:?}")), "{rejected}");
        }
    }

    #[test]
    fn page_matches_its_server_by_host_and_port() {
        let served = |page: &str, host: &str| PageOrigin::from_header(page).is_served_by(host);
        assert!(served("https://chat.example", "chat.example"));
        assert!(served("https://chat.example", "Chat.Example:443"));
        assert!(served("http://[::1]:8080", "[::1]:8080"));
        assert!(!served("https://chat.example", "chat.example:80"));
        assert!(!served("https://chat.example", "shop.example"));
        assert!(!served("https://chat.example", ""));
        assert!(!served("null", "null") && !served("null", ""));
    }

    #[test]
    fn app_is_neither_a_website_nor_another_app() {
        for other in ["https://localhost", "ionic://localhost", "capacitor://other", "null"] {
            assert!(!allows("capacitor://localhost", other), "{other}");
        }
        assert!(!PageOrigin::from_header("app://chat.example").is_served_by("chat.example"));
    }

    #[test]
    fn loopback_pages_are_recognised() {
        for page in [
            "http://localhost:3000",
            "https://shop.localhost",
            "http://127.0.0.1",
            "http://127.9.9.9:1",
            "http://[::1]:80",
        ] {
            assert!(PageOrigin::from_header(page).is_loopback(), "{page}");
        }
        for page in ["http://localhost.example", "http://127.0.0.1.example", "null", "http://[::2]"]
        {
            assert!(!PageOrigin::from_header(page).is_loopback(), "{page}");
        }
    }

    proptest! {
        #[test]
        fn stored_rule_round_trips(text in "(https?://|app://)?(\\*\\.)?[a-zA-Zäß0-9.-]{1,12}(:[0-9]{1,4})?/?") {
            if let Ok(rule) = text.parse::<OriginRule>() {
                let stored = String::from(rule.clone());
                prop_assert_eq!(stored.parse(), Ok(rule));
            }
        }

        #[test]
        fn suggested_rule_allows_the_page(host in "[a-z0-9]{1,8}(\\.[a-z]{1,8}){0,2}", port: u16) {
            let page = PageOrigin::from_header(&format!("https://{host}:{port}"));
            if let Some((_, list)) = page.how_to_allow().split_once("origins: ") {
                let rules: Vec<OriginRule> = serde_json::from_str(list).unwrap();
                prop_assert!(rules[0].allows_page(&page));
            }
        }
    }
}
