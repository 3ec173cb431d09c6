//! Decides in which domains a site may use the operator's servers.
//!
//! The operator's mail servers send and receive for all sites, and they cannot tell which site an
//! email is from. A site that could choose any address would send as `security@bank.example`, with
//! the operator's reputation. So the operator grants domains to each site, in the settings or
//! through the operator's API.
//!
//! The first site of an installation is the operator's own, and needs no grant. That spares a desk
//! with one site a step, and its email does not stop when a second site is created.

use super::SiteConfig;
use frontdesk_core::ids::SiteId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Lets one site use one domain. Several sites may get the same domain.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DomainGrant {
    /// The site's name, as `frontdesk sites list` shows it.
    pub site: SiteId,
    /// A domain such as `tea.example`. The grant includes its subdomains.
    pub domain: String,
}

fn is_within_domain(domain: &str, granted: &str) -> bool {
    let domain = domain.to_ascii_lowercase();
    let rest = domain.strip_suffix(granted.to_ascii_lowercase().as_str());
    rest.is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DomainRight {
    Granted,
    /// No grant names the site or the domain, and the site is the installation's first.
    OfFirstSite,
    Denied,
}

impl SiteConfig {
    pub fn right_to_domain(&self, domain: &str, grants: &[DomainGrant]) -> DomainRight {
        let covers = |granted: &String| is_within_domain(domain, granted);
        if self.terms.granted_domains.iter().any(covers)
            || grants.iter().any(|grant| grant.site == self.id && covers(&grant.domain))
        {
            DomainRight::Granted
        } else if self.is_further_site
            || grants.iter().any(|grant| grant.site == self.id || covers(&grant.domain))
        {
            DomainRight::Denied
        } else {
            DomainRight::OfFirstSite
        }
    }

    pub fn may_use_domain(&self, domain: &str, grants: &[DomainGrant]) -> bool {
        self.right_to_domain(domain, grants) != DomainRight::Denied
    }
}

#[cfg(test)]
mod tests {
    use super::DomainRight::{Denied, Granted, OfFirstSite};
    use super::*;

    #[test]
    fn grant_covers_one_site_and_the_subdomains() {
        let grants = [DomainGrant { site: "tea".parse().unwrap(), domain: "Tea.co.uk".into() }];
        for (id, is_further_site, domain, expected) in [
            ("tea", true, "tea.co.uk", Granted),
            ("tea", true, "mail.tea.co.uk", Granted),
            ("tea", true, "co.uk", Denied),
            ("tea", true, "greentea.co.uk", Denied),
            ("tea", false, "bank.example", Denied),
            ("outlet", true, "bank.example", Denied),
            ("outlet", true, "tea.co.uk", Denied),
            ("shop", false, "tea.co.uk", Denied),
            ("shop", false, "shop.co.uk", OfFirstSite),
        ] {
            let site =
                SiteConfig { id: id.parse().unwrap(), is_further_site, ..SiteConfig::default() };
            assert_eq!(site.right_to_domain(domain, &grants), expected, "{id} at {domain}");
        }
    }
}
