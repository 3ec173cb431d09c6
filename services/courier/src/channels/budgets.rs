//! Applies the limits of `frontdesk_core::limits` to the messages that this courier receives.

use frontdesk_core::limits::{
    Counting, LimitExceeded, LimitSettings, RateBudgets, Requester, Resource,
};
use frontdesk_telemetry::metric_catalog;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use tokio::time::Instant;

const RESOURCES: [Resource; 5] = [
    Resource::ChannelMessages,
    Resource::DailyMailStarts,
    Resource::MailReplies,
    Resource::MailRefusalNotices,
    Resource::UploadBytes,
];
/// For one resource. A full table takes 4 MB.
const MAX_RATE_ENTRIES: usize = 50_000;

pub(crate) struct ChannelBudgets {
    started_at: Instant,
    rates: Mutex<BTreeMap<Resource, RateBudgets>>,
}

impl ChannelBudgets {
    pub(crate) fn new(limits: &LimitSettings) -> Self {
        let rates = RESOURCES.into_iter().filter_map(|resource| {
            let Counting::Rate(rate) = resource.counting() else { return None };
            let limits = limits.resource_limits(resource);
            Some((resource, RateBudgets::new(limits, rate, MAX_RATE_ENTRIES)))
        });
        Self { started_at: Instant::now(), rates: Mutex::new(rates.collect()) }
    }

    pub(crate) fn spend_budget(
        &self,
        resource: Resource,
        requester: &Requester,
        amount: u64,
    ) -> Result<(), LimitExceeded> {
        let mut rates = self.rates.lock();
        let Some(budgets) = rates.get_mut(&resource) else { return Ok(()) };
        budgets.spend(requester, amount, self.started_at.elapsed()).inspect_err(|refusal| {
            metric_catalog::REFUSED.with_labels([refusal.limit.name]).increment(1);
        })
    }

    /// May overdraw the budget, which then refuses the next request.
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
