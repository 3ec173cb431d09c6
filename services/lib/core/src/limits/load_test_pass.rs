//! Lets the traffic of one load test through the limits, until a fixed time.
//!
//! A load generator does the work of thousands of people from a few addresses, so the limits would
//! reject most of it. Exempting these addresses is a poor remedy: behind a load balancer, real
//! clients may share them, and somebody has to remember to undo it. A load test therefore shows a
//! pass with each request. The operator signs it with the token keys (`frontdesk load-test-pass`),
//! so no account of any site can make a pass or extend one.
//!
//! A pass belongs to one site, whose name follows from the pass, such as `load-test-5f3a09c1`. Its
//! holder may create that site and delete it again. The desk schedules the deletion for the end of
//! the pass when it creates the site, so a generator that is killed leaves nothing behind.
//!
//! The pass lifts every limit of a request for its own site. Some limits act before the site is
//! known, and there it lifts only those on sockets and connections, which every request passes.
//! It is thus of no use for guessing the passwords of another site, for example.

use super::catalog::Resource;
use crate::ids::SiteId;
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::num::NonZeroU32;

const SITE_PREFIX: &str = "load-test-";
const SITE_DIGITS: usize = 8;

/// A pass whose signature has been verified. Every connection has room for one, so it is small.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct LoadTestPass {
    number: NonZeroU32,
    pub expires_at: Timestamp,
}

impl LoadTestPass {
    /// `number` must be random, so that each pass has a site of its own.
    pub fn new(number: NonZeroU32, expires_at: Timestamp) -> Self {
        Self { number, expires_at }
    }

    /// `None` if the site's name is not that of a load test.
    pub fn for_site(site: &SiteId, expires_at: Timestamp) -> Option<Self> {
        Some(Self::new(parse_site_number(site)?, expires_at))
    }

    pub fn site(self) -> SiteId {
        let name = format!("{SITE_PREFIX}{:0SITE_DIGITS$x}", self.number);
        name.parse().expect("letters, digits and hyphens form an id")
    }

    pub fn covers_site(self, site: &SiteId) -> bool {
        parse_site_number(site) == Some(self.number)
    }

    pub fn is_valid_at(self, now: Timestamp) -> bool {
        now < self.expires_at
    }

    /// `site` is absent as long as the gateway does not know it.
    pub(super) fn lifts_limits_of(self, resource: Resource, site: Option<&SiteId>) -> bool {
        site.map_or_else(|| is_cost_of_transport(resource), |site| self.covers_site(site))
    }
}

/// No other site can get such a name.
pub fn is_load_test_site(site: &SiteId) -> bool {
    parse_site_number(site).is_some()
}

fn parse_site_number(site: &SiteId) -> Option<NonZeroU32> {
    let digits =
        site.as_str().strip_prefix(SITE_PREFIX).filter(|rest| rest.len() == SITE_DIGITS)?;
    NonZeroU32::new(u32::from_str_radix(digits, 16).ok()?)
}

fn is_cost_of_transport(resource: Resource) -> bool {
    matches!(
        resource,
        Resource::HttpRequests
            | Resource::OpenHttpRequests
            | Resource::IncomingBytes
            | Resource::BusyTime
            | Resource::NewConnections
            | Resource::Connections
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    const PASS: LoadTestPass =
        LoadTestPass { number: NonZeroU32::MIN, expires_at: Timestamp::ZERO };

    #[test]
    fn pass_lifts_only_the_limits_of_its_own_site() {
        let other_test = LoadTestPass::new(NonZeroU32::MAX, Timestamp::ZERO).site();
        let shop = "shop".parse().unwrap();

        assert!(PASS.lifts_limits_of(Resource::ChatStarts, Some(&PASS.site())));
        assert!(!PASS.lifts_limits_of(Resource::ChatStarts, Some(&other_test)));
        assert!(!PASS.lifts_limits_of(Resource::Connections, Some(&shop)));
        assert!(PASS.lifts_limits_of(Resource::Connections, None));
        assert!(!PASS.lifts_limits_of(Resource::SignInAttempts, None));
    }

    #[test]
    fn similar_names_are_ordinary_sites() {
        assert_eq!(PASS.site().as_str(), "load-test-00000001");
        assert!(is_load_test_site(&PASS.site()));
        for name in ["load-test", "load-test-1", "load-test-platform", "load-test-00000001-2"] {
            assert!(!is_load_test_site(&name.parse().unwrap()), "{name}");
        }
    }
}
