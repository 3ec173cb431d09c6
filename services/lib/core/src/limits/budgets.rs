//! Counts how much of one resource each person, conversation, network, site and process has used.
//!
//! An untouched budget admits any one request, even a request that is larger than the budget.
//! Otherwise a small limit could reject a valid request for ever.

use super::requester::BudgetOwner;
use super::{Counting, Limit, LimitScope, Requester, ResourceRate, budgets_for_team};
use hashlink::LinkedHashMap;
use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::hash::RandomState;
use std::time::Duration;

/// Nobody knows when a held amount is given back, so the time to wait is a guess.
const HELD_RETRY_AFTER: Duration = Duration::from_secs(1);

/// All networks of one IPv6 /48 together get the budgets of so many networks. One person can get a
/// whole /48, with 65,536 networks.
pub(super) const NETWORKS_PER_IPV6_BLOCK: u64 = 4;

/// A rejection. The request has drawn on no budget.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("limit {} reached", limit.name)]
pub struct LimitExceeded {
    /// The narrowest limit that the request exceeds.
    pub limit: Limit,
    pub retry_after: Duration,
}

/// Pairs each limit that applies to the requester with the owner of its budget.
fn applicable_budgets<'a>(
    limits: &'a [Limit],
    requester: &'a Requester,
) -> impl Iterator<Item = (Limit, BudgetOwner)> + 'a {
    limits.iter().flat_map(move |limit| {
        let limit = requester
            .find_own_limit(*limit)
            .unwrap_or_else(|| grow_with_staff(*limit, limits, requester.staff_count(limit.scope)));
        let owner = find_budget_owner(limit, requester);
        let block = owner.as_ref().and_then(BudgetOwner::ipv6_block).map(|block| {
            let amount = limit.amount.saturating_mul(NETWORKS_PER_IPV6_BLOCK);
            (Limit { amount, ..limit }, block)
        });
        owner.map(|owner| (limit, owner)).into_iter().chain(block)
    })
}

/// Growth ends at half of the process's limit, so that one large team leaves room for others.
fn grow_with_staff(limit: Limit, limits_of_resource: &[Limit], staff: u32) -> Limit {
    let of_process = limits_of_resource.last().filter(|last| last.scope == LimitScope::Process);
    let ceiling = of_process.map_or(u64::MAX, |of_process| of_process.amount / 2);
    let grown = limit.amount.saturating_mul(budgets_for_team(staff).into());
    Limit { amount: limit.amount.max(grown.min(ceiling)), ..limit }
}

fn find_budget_owner(limit: Limit, requester: &Requester) -> Option<BudgetOwner> {
    Some(match requester.budget_owner(limit.scope)? {
        owner if !requester.is_staff() => owner,
        BudgetOwner::Network(network) => BudgetOwner::StaffOfNetwork(network),
        // With two held budgets, one site could take all places of the process.
        BudgetOwner::Site(site) if limit.resource.counting() != Counting::Held => {
            BudgetOwner::StaffOfSite(site)
        }
        owner => owner,
    })
}

/// Budgets for a resource that is held and given back, such as connections.
///
/// The table has entries only for owners who hold something, so the limits bound its size.
#[derive(Debug)]
pub struct HeldBudgets {
    limits: Vec<Limit>,
    held: HashMap<BudgetOwner, u64>,
}

impl HeldBudgets {
    /// `limits` are those of one resource, the narrowest scope first.
    pub fn new(limits: Vec<Limit>) -> Self {
        Self { limits, held: HashMap::new() }
    }

    pub fn hold(&mut self, requester: &Requester, amount: u64) -> Result<(), LimitExceeded> {
        for (limit, owner) in applicable_budgets(&self.limits, requester) {
            let fits = match self.held.get(&owner) {
                Some(held) => held.saturating_add(amount) <= limit.amount,
                None => limit.amount > 0,
            };
            if !fits {
                return Err(LimitExceeded { limit, retry_after: HELD_RETRY_AFTER });
            }
        }

        if amount > 0 {
            for (_, owner) in applicable_budgets(&self.limits, requester) {
                *self.held.entry(owner).or_default() += amount;
            }
        }
        Ok(())
    }

    /// Gives back what `hold` has granted to the same requester.
    pub fn give_back(&mut self, requester: &Requester, amount: u64) {
        for (_, owner) in applicable_budgets(&self.limits, requester) {
            if let Entry::Occupied(mut entry) = self.held.entry(owner) {
                match entry.get().saturating_sub(amount) {
                    0 => drop(entry.remove()),
                    rest => *entry.get_mut() = rest,
                }
            }
        }
    }

    #[cfg(test)]
    pub(super) fn entry_count(&self) -> usize {
        self.held.len()
    }
}

/// Budgets for a resource that is spent and refills over time, such as requests.
///
/// Each budget is a token bucket, stored as the time at which it is full again (the generic cell
/// rate algorithm, ITU-T I.371). Times come from a monotonic clock and count from any fixed point.
#[derive(Debug)]
pub struct RateBudgets {
    limits: Vec<Limit>,
    rate: ResourceRate,
    max_entries: usize,
    /// The least recently used entry comes first. Clients choose keys, so the hash has a secret.
    full_at: LinkedHashMap<BudgetOwner, Duration, RandomState>,
}

impl RateBudgets {
    /// `limits` are those of one resource, the narrowest scope first. A table with `max_entries`
    /// entries forgets its least recently used one, whose owner then has a full budget again.
    pub fn new(limits: Vec<Limit>, rate: ResourceRate, max_entries: usize) -> Self {
        Self { limits, rate, max_entries, full_at: LinkedHashMap::with_hasher(RandomState::new()) }
    }

    pub fn spend(
        &mut self,
        requester: &Requester,
        amount: u64,
        now: Duration,
    ) -> Result<(), LimitExceeded> {
        let burst_time = self.rate.period * self.rate.burst_periods;
        for (limit, owner) in applicable_budgets(&self.limits, requester) {
            let Some(cost) = refill_time(amount, limit.amount, self.rate.period) else {
                return Err(LimitExceeded { limit, retry_after: burst_time });
            };
            // A rejected request also counts as use, so the table remembers those who keep trying.
            let full_at = self.full_at.to_back(&owner).map_or(now, |full_at| *full_at);
            let until_full = full_at.saturating_sub(now);
            let retry_after = until_full.saturating_sub(burst_time.saturating_sub(cost));
            if !retry_after.is_zero() {
                return Err(LimitExceeded { limit, retry_after });
            }
        }
        self.add_spending(requester, amount, now);
        Ok(())
    }

    /// Spends an amount that is already used, even if this overdraws a budget. The error says when
    /// the budget has recovered.
    pub fn spend_afterwards(
        &mut self,
        requester: &Requester,
        amount: u64,
        now: Duration,
    ) -> Result<(), LimitExceeded> {
        self.add_spending(requester, amount, now);
        self.spend(requester, 0, now)
    }

    fn add_spending(&mut self, requester: &Requester, amount: u64, now: Duration) {
        for (limit, owner) in applicable_budgets(&self.limits, requester) {
            let cost = refill_time(amount, limit.amount, self.rate.period).unwrap_or_default();
            let full_at = self.full_at.entry(owner).or_insert(now);
            *full_at = now.max(*full_at).saturating_add(cost);
        }
        self.forget_oldest_entries(now);
    }

    /// Replaces an estimate that `spend` has granted by the true amount. A budget that this
    /// overdraws rejects requests until it has recovered.
    pub fn correct_spending(&mut self, requester: &Requester, estimate: u64, amount: u64) {
        for (limit, owner) in applicable_budgets(&self.limits, requester) {
            let cost_of =
                |amount| refill_time(amount, limit.amount, self.rate.period).unwrap_or_default();
            if let Some(full_at) = self.full_at.get_mut(&owner) {
                *full_at =
                    full_at.saturating_add(cost_of(amount)).saturating_sub(cost_of(estimate));
            }
        }
    }

    /// Removes entries that do not fit. Also removes some budgets that are full again, but never so
    /// many that one request takes long.
    fn forget_oldest_entries(&mut self, now: Duration) {
        while self.full_at.len() > self.max_entries {
            self.full_at.pop_front();
        }
        for _ in 0..=self.limits.len() {
            if self.full_at.front().is_none_or(|(_, full_at)| *full_at > now) {
                break;
            }
            self.full_at.pop_front();
        }
    }

    #[cfg(test)]
    pub(super) fn entry_count(&self) -> usize {
        self.full_at.len()
    }
}

/// The time in which a budget regains `amount`. `None` if it never does.
fn refill_time(amount: u64, amount_per_period: u64, period: Duration) -> Option<Duration> {
    let nanos = (u128::from(amount) * period.as_nanos()).checked_div(amount_per_period.into())?;
    Some(Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX)))
}
