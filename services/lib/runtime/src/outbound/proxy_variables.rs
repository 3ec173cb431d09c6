//! Reads `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`. An error must never repeat a proxy's address,
//! which may contain a password.

use super::setup_error::ClientSetupError;
use reqwest::{NoProxy, Proxy};
use url::Url;

/// This machine and the metadata services of clouds. A proxy would reach its own instead.
const ALWAYS_DIRECT: &str = "localhost,127.0.0.0/8,::1,169.254.0.0/16,fd00:ec2::/32";

#[derive(Default)]
pub(super) struct ProxyVariables {
    https: Option<Url>,
    http: Option<Url>,
    direct_hosts: Option<NoProxy>,
}

impl ProxyVariables {
    pub(super) fn from_environment() -> Result<Self, ClientSetupError> {
        Self::parse(|name| std::env::var(name).ok())
    }

    fn parse(read: impl Fn(&str) -> Option<String>) -> Result<Self, ClientSetupError> {
        let read_any_case = |name: &str| {
            let values = [read(name), read(&name.to_lowercase())];
            values.into_iter().flatten().find(|value| !value.trim().is_empty())
        };
        let read_url = |name: &'static str| {
            read_any_case(name).map(|text| parse_proxy_url(name, &text)).transpose()
        };

        let direct = read_any_case("NO_PROXY").unwrap_or_default();
        if direct.trim() == "*" {
            return Ok(Self::default());
        }
        Ok(Self {
            https: read_url("HTTPS_PROXY")?,
            http: read_url("HTTP_PROXY")?,
            direct_hosts: NoProxy::from_string(&format!("{ALWAYS_DIRECT},{direct}")),
        })
    }

    pub(super) fn https_proxy(&self) -> Option<Proxy> {
        Some(Proxy::https(self.https.clone()?).ok()?.no_proxy(self.direct_hosts.clone()))
    }

    pub(super) fn http_proxy(&self) -> Option<Proxy> {
        Some(Proxy::http(self.http.clone()?).ok()?.no_proxy(self.direct_hosts.clone()))
    }

    pub(super) fn https_proxy_host(&self) -> Option<&str> {
        self.https.as_ref()?.host_str()
    }
}

/// The client would ignore a proxy of another kind in silence.
pub(super) fn parse_proxy_url(setting: &'static str, text: &str) -> Result<Url, ClientSetupError> {
    let scheme = if text.contains("://") { "" } else { "http://" };
    let url = Url::parse(&format!("{scheme}{}", text.trim())).ok();
    url.filter(|url| matches!(url.scheme(), "http" | "https"))
        .ok_or(ClientSetupError::InvalidProxy(setting))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn find_proxy_host(variables: &[(&str, &str)]) -> Result<Option<String>, String> {
        let read = |name: &str| Some(variables.iter().find(|set| set.0 == name)?.1.to_owned());
        let parsed = ProxyVariables::parse(read).map_err(|error| error.to_string())?;
        Ok(parsed.https_proxy_host().map(str::to_owned))
    }

    #[test]
    fn variables_have_their_usual_spellings() {
        let lower_case = [("HTTPS_PROXY", ""), ("https_proxy", "squid:3128")];
        assert_eq!(find_proxy_host(&lower_case), Ok(Some("squid".into())));
        assert_eq!(find_proxy_host(&[("HTTPS_PROXY", "squid"), ("no_proxy", "*")]), Ok(None));
    }

    #[test]
    fn unusable_proxy_is_rejected_without_its_password() {
        let error = find_proxy_host(&[("HTTPS_PROXY", "socks5://me:secret@squid")]).unwrap_err();
        assert_eq!(error, "HTTPS_PROXY must look like http://proxy:3128");
    }
}
