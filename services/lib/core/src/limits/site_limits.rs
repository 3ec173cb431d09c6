//! The limits that the operator has given to one site, in place of those of the installation.

use super::catalog::{LIMITS, Limit, LimitScope, LimitSettings};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Amounts by the name of a limit. A name that this version does not know has no effect.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(transparent)]
pub struct SiteLimits(Arc<BTreeMap<String, u64>>);

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("`{0}` is no limit of a site; their names begin with `site_`, see `frontdesk docs limits`")]
pub struct NoSiteLimit(String);

impl SiteLimits {
    pub fn new(amounts: BTreeMap<String, u64>) -> Result<Self, NoSiteLimit> {
        for name in amounts.keys() {
            if !LIMITS.iter().any(|limit| limit.name == name && limit.scope == LimitScope::Site) {
                return Err(NoSiteLimit(name.clone()));
            }
        }
        Ok(Self(Arc::new(amounts)))
    }

    pub fn amounts(&self) -> &BTreeMap<String, u64> {
        &self.0
    }

    pub fn apply_to(&self, installation: &LimitSettings) -> LimitSettings {
        let mut settings = installation.clone();
        for (name, amount) in self.0.iter() {
            let _unknown_limit = settings.set_limit(name, *amount);
        }
        settings
    }

    /// `None` if the site has the installation's amount.
    pub(super) fn replace_limit(&self, limit: Limit) -> Option<Limit> {
        if limit.scope != LimitScope::Site {
            return None;
        }
        self.0.get(limit.name).map(|&amount| Limit { amount, ..limit })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits::{Counting, HeldBudgets, RateBudgets, Requester};
    use std::time::Duration;

    #[test]
    fn each_limit_of_a_site_can_be_replaced_for_one_site_alone() {
        for limit in LIMITS {
            let own = SiteLimits::new([(limit.name.to_owned(), 0)].into());
            assert_eq!(own.is_ok(), limit.scope == LimitScope::Site, "{}", limit.name);
            let Ok(own) = own else { continue };

            let other = Requester::of_email("other".parse().unwrap());
            let limited = Requester::of_email("shop".parse().unwrap()).with_site_limits(&own);
            let is_admitted = |requester: Requester| match limit.resource.counting() {
                Counting::Held => HeldBudgets::new(vec![*limit]).hold(&requester, 1).is_ok(),
                Counting::Rate(rate) => RateBudgets::new(vec![*limit], rate, 9)
                    .spend(&requester, 1, Duration::ZERO)
                    .is_ok(),
            };

            assert_eq!([limited, other].map(is_admitted), [false, true], "{}", limit.name);
        }
    }
}
