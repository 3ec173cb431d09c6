//! Applies the limits of `frontdesk_core::limits` to what this courier receives and sends.

use frontdesk_core::limits::{
    Counting, LIMITS, LimitExceeded, LimitSettings, RateBudgets, Requester, Resource,
};
use frontdesk_telemetry::metric_catalog;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use tokio::time::Instant;

/// For one resource. A full table takes 4 MB.
const MAX_RATE_ENTRIES: usize = 50_000;

pub(crate) struct CourierBudgets {
    limits: LimitSettings,
    started_at: Instant,
    rates: Mutex<BTreeMap<Resource, RateBudgets>>,
}

impl CourierBudgets {
    pub(crate) fn new(limits: &LimitSettings) -> Self {
        let rates = LIMITS.iter().map(|limit| limit.resource).filter_map(|resource| {
            let Counting::Rate(rate) = resource.counting() else { return None };
            let limits = limits.resource_limits(resource);
            Some((resource, RateBudgets::new(limits, rate, MAX_RATE_ENTRIES)))
        });
        Self {
            limits: limits.clone(),
            started_at: Instant::now(),
            rates: Mutex::new(rates.collect()),
        }
    }

    pub(crate) fn limits(&self) -> &LimitSettings {
        &self.limits
    }

    pub(crate) fn spend_budget(
        &self,
        resource: Resource,
        requester: &Requester,
        amount: u64,
    ) -> Result<(), LimitExceeded> {
        let mut rates = self.rates.lock();
        let Some(budgets) = rates.get_mut(&resource) else { return Ok(()) };
        budgets.spend(requester, amount, self.started_at.elapsed()).inspect_err(|rejection| {
            metric_catalog::REJECTED.with_labels([rejection.limit.name]).increment(1);
        })
    }

    pub(crate) fn refund_budget(&self, resource: Resource, requester: &Requester, amount: u64) {
        if let Some(budgets) = self.rates.lock().get_mut(&resource) {
            budgets.correct_spending(requester, amount, 0);
        }
    }

    /// May overdraw the budget, which then rejects the next request.
    pub(crate) fn spend_budget_afterwards(
        &self,
        resource: Resource,
        requester: &Requester,
        amount: u64,
    ) {
        if let Some(budgets) = self.rates.lock().get_mut(&resource) {
            let _overdrawn = budgets.spend_afterwards(requester, amount, self.started_at.elapsed());
        }
    }
}
