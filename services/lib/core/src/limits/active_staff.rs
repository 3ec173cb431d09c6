//! Counts the staff of each network and site, so that their budgets grow with the team. Only a
//! verified account counts, so a stranger cannot enlarge a budget.

use super::requester::{BudgetOwner, StaffCounts};
use super::{LimitScope, Requester, Resource};
use hashlink::LinkedHashMap;
use std::collections::BTreeMap;
use std::hash::RandomState;
use std::time::Duration;

/// A default budget serves about three times as many people.
const STAFF_PER_BUDGET: u32 = 50;
/// Outlasts an outage of an office's network, after which everybody reconnects at once.
const ACTIVE_TIME: Duration = Duration::from_secs(3_600);
/// The most agents of a cluster. An entry takes about 150 bytes.
const MAX_ACTIVE_STAFF: usize = 100_000;

/// How many budgets a team of this size gets.
pub const fn budgets_for_team(staff: u32) -> u32 {
    1 + staff / STAFF_PER_BUDGET
}

/// Times come from a monotonic clock and count from any fixed point.
#[derive(Debug, Default)]
pub struct ActiveStaff {
    /// The latest request of each person, the oldest first.
    latest_requests: LinkedHashMap<BudgetOwner, (Requester, Duration), RandomState>,
    /// By network and by site. Never contains a zero.
    counts: BTreeMap<BudgetOwner, u32>,
}

impl ActiveStaff {
    /// Returns whether this is a member of the staff who was not active before.
    pub fn record_request(&mut self, requester: &Requester, now: Duration) -> bool {
        let person = requester.budget_owner(LimitScope::Person).filter(|_| requester.is_staff());
        let Some(person) = person else { return false };

        self.forget_inactive_people(now);
        let was_active = self.forget_person(&person);
        self.latest_requests.insert(person, (requester.clone(), now));
        network_and_site(requester).for_each(|owner| *self.counts.entry(owner).or_default() += 1);
        !was_active
    }

    /// The same requester, with budgets that fit the staff of their network and site.
    pub fn with_grown_budgets(&mut self, requester: &Requester, now: Duration) -> Requester {
        self.forget_inactive_people(now);
        let count = |scope| {
            let owner = requester.budget_owner(scope);
            owner.and_then(|owner| self.counts.get(&owner).copied()).unwrap_or(0)
        };
        let counts = StaffCounts {
            of_network: count(LimitScope::Network),
            of_site: count(LimitScope::Site),
        };
        requester.clone().with_staff_counts(counts)
    }

    fn forget_inactive_people(&mut self, now: Duration) {
        while let Some((person, (_, at))) = self.latest_requests.front()
            && (*at + ACTIVE_TIME < now || self.latest_requests.len() > MAX_ACTIVE_STAFF)
        {
            let person = person.clone();
            self.forget_person(&person);
        }
    }

    /// Returns whether the person was known.
    fn forget_person(&mut self, person: &BudgetOwner) -> bool {
        let Some((requester, _)) = self.latest_requests.remove(person) else { return false };
        for owner in network_and_site(&requester) {
            if let Some(count @ 2..) = self.counts.remove(&owner) {
                self.counts.insert(owner, count - 1);
            }
        }
        true
    }
}

fn network_and_site(requester: &Requester) -> impl Iterator<Item = BudgetOwner> {
    let scopes = [LimitScope::Network, LimitScope::Site];
    scopes.map(|scope| requester.budget_owner(scope)).into_iter().flatten()
}

impl Resource {
    pub fn grows_with_staff(self, requester: &Requester) -> bool {
        match self {
            // A site's limit is its share of the process's connections.
            Self::SignedInConnections => false,
            // An office uses these before the gateway knows who is asking.
            Self::NewSockets
            | Self::Sockets
            | Self::TlsHandshakes
            | Self::HttpRequests
            | Self::OpenHttpRequests
            | Self::IncomingBytes
            | Self::BusyTime
            | Self::NewConnections
            | Self::Connections
            | Self::Requests
            | Self::SignInAttempts
            | Self::PasswordChecks
            | Self::ProviderSignInSteps => {
                requester.is_staff() || requester.budget_owner(LimitScope::Person).is_none()
            }
            _ => requester.is_staff(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::requester;
    use super::*;

    #[test]
    fn person_counts_once_at_the_latest_network_and_for_an_hour() {
        let mut staff = ActiveStaff::default();
        let agent_at = |network| requester(1, network, 1).into_staff();

        assert!(staff.record_request(&agent_at(1), Duration::ZERO));
        assert!(!staff.record_request(&agent_at(2), Duration::ZERO));
        assert!(!staff.record_request(&requester(2, 2, 1), Duration::ZERO));

        let expected: BTreeMap<_, _> = network_and_site(&agent_at(2)).zip([1, 1]).collect();
        assert_eq!(staff.counts, expected);
        staff.forget_inactive_people(2 * ACTIVE_TIME);
        assert!(staff.counts.is_empty());
    }
}
