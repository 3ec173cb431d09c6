//! Applies the nested budgets of `frontdesk_core::limits` to this gateway's clients, and counts
//! rejections. Every limit by person, network or site goes through here.

use crate::settings::GatewaySettings;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::limits::{
    ActiveStaff, BusyRequester, Counting, HeldBudgets, LIMITS, LimitExceeded, LimitScope,
    RateBudgets, RecentActivity, RequestCounts, Requester, Resource, SiteLimits,
};
use frontdesk_runtime::clock::Clock;
use frontdesk_runtime::outbound::NetworkRange;
use frontdesk_telemetry::busiest_sites::{BUSIEST_SITE_COUNT, replace_busiest_sites};
use frontdesk_telemetry::metric_catalog;
use parking_lot::{Mutex, RwLock};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::time::Instant;

/// Entries in the table of one rate. An entry takes about 80 bytes, so a full table takes 4 MB.
const MAX_RATE_ENTRIES: usize = 50_000;
const COST_OF_SIGNED_REQUEST: [(Resource, u64); 3] =
    [(Resource::NewSockets, 1), (Resource::HttpRequests, 1), (Resource::BusyTime, 500)];

pub(crate) struct Limiter {
    started_at: Instant,
    /// Tells when the pass of a load test has expired.
    clock: Arc<dyn Clock>,
    unlimited_networks: Vec<NetworkRange>,
    rates: BTreeMap<Resource, Mutex<RateBudgets>>,
    held: BTreeMap<Resource, Arc<Mutex<HeldBudgets>>>,
    activity: Mutex<RecentActivity>,
    active_staff: Mutex<ActiveStaff>,
    /// Only the sites that have limits of their own, and that somebody has called since the start.
    site_limits: RwLock<BTreeMap<SiteId, SiteLimits>>,
}

/// Gives a held amount back when it is dropped.
#[must_use = "dropping the permit gives the amount back"]
pub(crate) struct LimitPermit {
    budgets: Arc<Mutex<HeldBudgets>>,
    /// `None` for a client in an unlimited network, or with the pass of a load test.
    requester: Option<Requester>,
    amount: u64,
}

impl Limiter {
    pub(crate) fn new(settings: &GatewaySettings, clock: Arc<dyn Clock>) -> Self {
        let mut rates = BTreeMap::new();
        let mut held = BTreeMap::new();
        for resource in LIMITS.iter().map(|limit| limit.resource).collect::<BTreeSet<_>>() {
            let limits = settings.limits.resource_limits(resource);
            match resource.counting() {
                Counting::Rate(rate) => {
                    let budgets = RateBudgets::new(limits, rate, MAX_RATE_ENTRIES);
                    rates.insert(resource, Mutex::new(budgets));
                }
                Counting::Held => {
                    held.insert(resource, Arc::new(Mutex::new(HeldBudgets::new(limits))));
                }
            }
        }

        let unlimited_networks = settings.unlimited_networks.clone();
        Self {
            started_at: Instant::now(),
            clock,
            unlimited_networks,
            rates,
            held,
            activity: Mutex::default(),
            active_staff: Mutex::default(),
            site_limits: RwLock::default(),
        }
    }

    pub(crate) fn set_site_limits(&self, site: &SiteId, limits: &SiteLimits) {
        let wanted = if limits.amounts().is_empty() { None } else { Some(limits) };
        if self.site_limits.read().get(site) == wanted {
            return;
        }

        let mut by_site = self.site_limits.write();
        by_site.remove(site);
        by_site.extend(wanted.map(|limits| (site.clone(), limits.clone())));
    }

    /// Spends an amount of a resource that is counted as a rate.
    pub(crate) fn spend(
        &self,
        resource: Resource,
        requester: &Requester,
        amount: u64,
    ) -> Result<(), LimitExceeded> {
        let now = self.started_at.elapsed();
        if resource == Resource::Requests {
            self.count_as_active(requester);
        }
        if let Some(limited) = self.limited_requester(resource, requester) {
            let answer = self.rates[&resource].lock().spend(&limited, amount, now);
            answer.inspect_err(|rejection| self.count_rejection(requester, rejection))?;
        }
        if resource == Resource::Requests {
            let counts = RequestCounts { accepted: amount, rejected: 0 };
            self.activity.lock().count_requests(requester, counts, now);
        }
        Ok(())
    }

    /// Spends an amount of both resources, or of none. The first must have no limit for a site or
    /// the process, because a rejection by the second takes it back only afterwards.
    pub(crate) fn spend_both(
        &self,
        [first, second]: [Resource; 2],
        requester: &Requester,
        amount: u64,
    ) -> Result<(), LimitExceeded> {
        self.spend(first, requester, amount)?;
        let answer = self.spend(second, requester, amount);
        answer.inspect_err(|_| self.correct_spending(first, requester, amount, 0))
    }

    /// Spends an amount that is already used. The error says when the budget has recovered.
    pub(crate) fn spend_afterwards(
        &self,
        resource: Resource,
        requester: &Requester,
        amount: u64,
    ) -> Result<(), LimitExceeded> {
        let Some(limited) = self.limited_requester(resource, requester) else { return Ok(()) };
        let now = self.started_at.elapsed();
        let answer = self.rates[&resource].lock().spend_afterwards(&limited, amount, now);
        answer.inspect_err(|rejection| self.count_rejection(requester, rejection))
    }

    /// Replaces an estimate that `spend` has granted by the true amount.
    pub(crate) fn correct_spending(
        &self,
        resource: Resource,
        requester: &Requester,
        estimate: u64,
        amount: u64,
    ) {
        if let Some(limited) = self.limited_requester(resource, requester) {
            self.rates[&resource].lock().correct_spending(&limited, estimate, amount);
        }
    }

    /// A platform sends for all customers from one address, so it has a larger budget of its own.
    pub(crate) fn refund_signed_request(&self, requester: &Requester) {
        if self.spend(Resource::SignedRequests, requester, 1).is_ok() {
            for (resource, amount) in COST_OF_SIGNED_REQUEST {
                self.correct_spending(resource, requester, amount, 0);
            }
        }
    }

    /// Holds an amount of a resource that is counted as held, until the permit is dropped.
    pub(crate) fn hold(
        &self,
        resource: Resource,
        requester: &Requester,
        amount: u64,
    ) -> Result<LimitPermit, LimitExceeded> {
        let budgets = self.held[&resource].clone();
        let requester = self.limited_requester(resource, requester).map(Cow::into_owned);
        if let Some(requester) = &requester {
            let answer = budgets.lock().hold(requester, amount);
            answer.inspect_err(|rejection| self.count_rejection(requester, rejection))?;
        }
        Ok(LimitPermit { budgets, requester, amount })
    }

    /// Returns whether this is a member of the staff who was not active before.
    pub(crate) fn count_as_active(&self, requester: &Requester) -> bool {
        requester.is_staff()
            && self.active_staff.lock().record_request(requester, self.started_at.elapsed())
    }

    /// Counts a message for the list of the busiest conversations.
    pub(crate) fn count_message(&self, conversation: ConversationId) {
        let now = self.started_at.elapsed();
        self.activity.lock().count_message(conversation, now);
    }

    pub(crate) fn busiest_requesters(&self, limit: usize) -> Vec<BusyRequester> {
        // Sorts a copy, so that requests do not wait meanwhile.
        let activity = self.activity.lock().clone();
        activity.busiest_requesters(limit, self.started_at.elapsed())
    }

    pub(crate) fn publish_busiest_sites(&self) {
        let busiest = self.busiest_requesters(BUSIEST_SITE_COUNT).into_iter();
        let sites = busiest.filter(|busy| busy.scope == LimitScope::Site);
        let mut requests = Vec::from_iter(sites.map(|site| (site.id, site.counts.total())));
        // Without any series, a quiet minute would look like a broken panel.
        if requests.is_empty() {
            requests.push(("(none)".to_owned(), 0));
        }
        replace_busiest_sites(requests);
    }

    fn count_rejection(&self, requester: &Requester, rejection: &LimitExceeded) {
        metric_catalog::REJECTED.with_labels([rejection.limit.name]).increment(1);
        let counts = RequestCounts { accepted: 0, rejected: 1 };
        let now = self.started_at.elapsed();
        self.activity.lock().count_requests(requester, counts, now);
    }

    /// `None` for a client in an unlimited network, or with the pass of a load test.
    fn limited_requester<'a>(
        &self,
        resource: Resource,
        requester: &'a Requester,
    ) -> Option<Cow<'a, Requester>> {
        if self.unlimited_networks.iter().any(|network| network.contains(requester.address())) {
            return None;
        }
        // A connection may outlast its pass.
        if requester.find_pass_for(resource).is_some_and(|pass| pass.is_valid_at(self.clock.now()))
        {
            return None;
        }

        let mut requester = Cow::Borrowed(requester);
        if resource.grows_with_staff(&requester) {
            let now = self.started_at.elapsed();
            requester = Cow::Owned(self.active_staff.lock().with_grown_budgets(&requester, now));
        }
        if let Some(site) = requester.site()
            && let Some(limits) = self.site_limits.read().get(site)
        {
            requester = Cow::Owned(requester.into_owned().with_site_limits(limits));
        }
        Some(requester)
    }
}

impl Drop for LimitPermit {
    fn drop(&mut self) {
        if let Some(requester) = &self.requester {
            self.budgets.lock().give_back(requester, self.amount);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_core::limits::LoadTestPass;
    use frontdesk_core::time::Millis;
    use frontdesk_runtime::clock::SystemClock;
    use std::num::NonZeroU32;
    use std::time::Duration;

    fn limiter_with(limit: &str, amount: u64) -> Limiter {
        let mut settings = GatewaySettings::default();
        settings.limits.set_limit(limit, amount).unwrap();
        settings.unlimited_networks = vec!["10.0.0.0/8".parse().unwrap()];
        Limiter::new(&settings, Arc::new(SystemClock))
    }

    #[test]
    fn dropped_permit_frees_its_place() {
        let limiter = limiter_with("network_sockets", 1);
        let client = Requester::from_address([192, 0, 2, 1].into());
        let permit = limiter.hold(Resource::Sockets, &client, 1).unwrap();
        assert!(limiter.hold(Resource::Sockets, &client, 1).is_err());
        drop(permit);
        assert!(limiter.hold(Resource::Sockets, &client, 1).is_ok());
    }

    #[tokio::test(start_paused = true)]
    async fn rate_refills_over_time() {
        let limiter = limiter_with("network_chat_starts_per_minute", 1);
        let client = Requester::from_address([192, 0, 2, 1].into());
        assert!(limiter.spend(Resource::ChatStarts, &client, 1).is_ok());
        let rejection = limiter.spend(Resource::ChatStarts, &client, 1).unwrap_err();
        assert_eq!(rejection.retry_after, Duration::from_secs(60));
        tokio::time::advance(rejection.retry_after).await;
        assert!(limiter.spend(Resource::ChatStarts, &client, 1).is_ok());
    }

    #[tokio::test(start_paused = true)]
    async fn rejection_by_one_resource_costs_nothing_of_the_other() {
        let limiter = limiter_with("network_chat_starts_per_minute", 10);
        let client = Requester::from_address([192, 0, 2, 1].into());
        let resources = [Resource::HourlyChatStarts, Resource::ChatStarts];
        let mut starts_per_minute = Vec::new();
        for _ in 0..15 {
            let attempts = (0..200).filter(|_| limiter.spend_both(resources, &client, 1).is_ok());
            starts_per_minute.push(attempts.count());
            tokio::time::advance(Duration::from_secs(60)).await;
        }
        assert_eq!(starts_per_minute[..10], [10; 10]);
        assert!(starts_per_minute[14] <= 2, "{starts_per_minute:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn defaults_admit_500_signed_requests_a_second_but_not_any_number() {
        let client = Requester::from_address([192, 0, 2, 1].into());
        for (per_second, fits) in [(500, true), (2_000, false)] {
            let limiter = Limiter::new(&GatewaySettings::default(), Arc::new(SystemClock));
            let mut is_admitted = true;
            for _ in 0..per_second * 20 {
                for (resource, amount) in COST_OF_SIGNED_REQUEST {
                    is_admitted &= limiter.spend(resource, &client, amount).is_ok();
                }
                limiter.refund_signed_request(&client);
                tokio::time::advance(Duration::from_secs(1) / per_second).await;
            }
            assert_eq!(is_admitted, fits);
        }
    }

    #[test]
    fn unlimited_network_uses_no_budget() {
        let limiter = limiter_with("process_sockets", 1);
        let load_generator = Requester::from_address([10, 1, 2, 3].into());
        let _permits = [1, 2].map(|n| limiter.hold(Resource::Sockets, &load_generator, n).unwrap());
        let client = Requester::from_address([192, 0, 2, 1].into());
        assert!(limiter.hold(Resource::Sockets, &client, 1).is_ok());
    }

    #[test]
    fn pass_lifts_the_limits_until_it_expires() {
        let limiter = limiter_with("network_chat_starts_per_minute", 0);
        let start_chat = |expires_at| {
            let pass = LoadTestPass::new(NonZeroU32::MIN, expires_at);
            let visitor = office().with_pass(Some(pass)).with_site(pass.site());
            limiter.spend(Resource::ChatStarts, &visitor, 1)
        };

        assert!(start_chat(SystemClock.now() + Millis::from_mins(60)).is_ok());
        assert!(start_chat(SystemClock.now()).is_err());
    }

    fn office() -> Requester {
        Requester::from_address([192, 0, 2, 1].into())
    }

    fn person_in_office(number: u128) -> Requester {
        office().with_site("shop".parse().unwrap()).with_person(uuid::Uuid::from_u128(number))
    }

    #[tokio::test(start_paused = true)]
    async fn defaults_admit_5000_agents_of_one_office_within_20_seconds() {
        let limiter = Limiter::new(&GatewaySettings::default(), Arc::new(SystemClock));
        let mut permits = Vec::new();

        for number in 0..5_000 {
            limiter.spend(Resource::SignInAttempts, &office(), 1).unwrap();
            limiter.spend(Resource::NewConnections, &office(), 1).unwrap();
            limiter.spend(Resource::HttpRequests, &office(), 10).unwrap();
            permits.push(limiter.hold(Resource::Connections, &office(), 1).unwrap());
            limiter.spend(Resource::Requests, &person_in_office(number).into_staff(), 10).unwrap();
            tokio::time::advance(Duration::from_millis(4)).await;
        }

        let search =
            |n| limiter.hold(Resource::ExpensiveQueries, &person_in_office(n).into_staff(), 1);
        permits.extend((0..1_000).flat_map(search));
        assert_eq!(permits.len(), 5_000 + 404);
        let checks = (0..99).flat_map(|_| limiter.hold(Resource::PasswordChecks, &office(), 1));
        permits.extend(checks);
        assert_eq!(permits.len(), 5_000 + 404 + 32, "half of the process's limit");
        let tokens = (0..999).flat_map(|_| limiter.spend(Resource::VisitorTokens, &office(), 1));
        assert_eq!(tokens.count(), 120, "visitors get no more");
    }

    #[tokio::test(start_paused = true)]
    async fn visitors_cannot_use_up_the_requests_of_the_staff() {
        for limit in ["network_requests_per_second", "site_requests_per_second"] {
            let limiter = limiter_with(limit, 1);

            limiter.spend(Resource::Requests, &person_in_office(1), 2).unwrap();

            assert!(limiter.spend(Resource::Requests, &person_in_office(2), 1).is_err());
            assert!(
                limiter.spend(Resource::Requests, &person_in_office(3).into_staff(), 1).is_ok()
            );
        }
    }
}
