//! Describes the sender of a request. This decides which budgets the request draws on.

use super::catalog::{Limit, LimitScope, Resource};
use super::load_test_pass::LoadTestPass;
use super::site_limits::SiteLimits;
use crate::ids::{ConversationId, SiteId};
use core::net::{IpAddr, Ipv6Addr};
use std::fmt;
use uuid::Uuid;

/// An IPv4 address, or an IPv6 /64, because one subscriber has a whole /64.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Network(IpAddr);

impl From<IpAddr> for Network {
    fn from(address: IpAddr) -> Self {
        Self(match address.to_canonical() {
            IpAddr::V6(ipv6) => IpAddr::V6((ipv6.to_bits() >> 64 << 64).into()),
            ipv4 => ipv4,
        })
    }
}

/// The sender of a request. A request skips the budgets of the parts that are not known.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Requester {
    address: IpAddr,
    network: Option<Network>,
    /// The bot whose API key has vouched for the person.
    relay: Option<Uuid>,
    site: Option<SiteId>,
    person: Option<Uuid>,
    conversation: Option<ConversationId>,
    is_staff: bool,
    staff_counts: StaffCounts,
    pass: Option<LoadTestPass>,
    site_limits: Option<SiteLimits>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct StaffCounts {
    pub(super) of_network: u32,
    pub(super) of_site: u32,
}

impl Requester {
    pub fn from_address(address: IpAddr) -> Self {
        Self { network: Some(address.into()), ..Self::from_proxy(address) }
    }

    /// A trusted proxy speaks for many networks, so it draws on the budget of none.
    pub fn from_proxy(address: IpAddr) -> Self {
        Self {
            address,
            network: None,
            relay: None,
            site: None,
            person: None,
            conversation: None,
            is_staff: false,
            staff_counts: StaffCounts::default(),
            pass: None,
            site_limits: None,
        }
    }

    /// The sender of an email has no known network.
    pub fn of_email(site: SiteId) -> Self {
        Self::from_proxy(Ipv6Addr::UNSPECIFIED.into()).with_site(site)
    }

    pub fn with_site(self, site: SiteId) -> Self {
        Self { site: Some(site), ..self }
    }

    pub fn with_site_limits(self, limits: &SiteLimits) -> Self {
        Self { site_limits: Some(limits.clone()), ..self }
    }

    pub fn site(&self) -> Option<&SiteId> {
        self.site.as_ref()
    }

    /// The limit with the amount that the operator has given to this site, if there is one.
    pub(super) fn find_own_limit(&self, limit: Limit) -> Option<Limit> {
        self.site_limits.as_ref()?.replace_limit(limit)
    }

    /// Set only a person who has proved who they are. Otherwise a stranger uses up their budget.
    pub fn with_person(self, person: Uuid) -> Self {
        Self { person: Some(person), ..self }
    }

    /// Set only a conversation that the person may use.
    pub fn with_conversation(self, conversation: ConversationId) -> Self {
        Self { conversation: Some(conversation), ..self }
    }

    /// A relay speaks for many customers from one address, so its budgets replace the network's.
    /// Set only a bot whose key has been verified.
    pub fn with_relay(self, relay: Option<Uuid>) -> Self {
        Self { relay, network: self.network.filter(|_| relay.is_none()), ..self }
    }

    pub fn with_pass(self, pass: Option<LoadTestPass>) -> Self {
        Self { pass, ..self }
    }

    /// The requester's pass, if it lifts the limits of this resource. It may have expired.
    pub fn find_pass_for(&self, resource: Resource) -> Option<LoadTestPass> {
        self.pass.filter(|pass| pass.lifts_limits_of(resource, self.site.as_ref()))
    }

    /// The staff of a network or site has budgets that visitors cannot use up.
    pub fn into_staff(self) -> Self {
        Self { is_staff: true, ..self }
    }

    pub fn is_staff(&self) -> bool {
        self.is_staff
    }

    pub(super) fn with_staff_counts(self, staff_counts: StaffCounts) -> Self {
        Self { staff_counts, ..self }
    }

    pub(super) fn staff_count(&self, scope: LimitScope) -> u32 {
        match scope {
            LimitScope::Network => self.staff_counts.of_network,
            LimitScope::Site => self.staff_counts.of_site,
            LimitScope::Person
            | LimitScope::Conversation
            | LimitScope::Relay
            | LimitScope::Process => 0,
        }
    }

    pub fn address(&self) -> IpAddr {
        self.address
    }

    pub(super) fn budget_owner(&self, scope: LimitScope) -> Option<BudgetOwner> {
        match scope {
            LimitScope::Person => self.person.map(BudgetOwner::Person),
            LimitScope::Conversation => self.conversation.map(BudgetOwner::Conversation),
            LimitScope::Network => self.network.map(BudgetOwner::Network),
            LimitScope::Relay => self.relay.map(BudgetOwner::Relay),
            LimitScope::Site => self.site.clone().map(BudgetOwner::Site),
            LimitScope::Process => Some(BudgetOwner::Process),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum BudgetOwner {
    Person(Uuid),
    Conversation(ConversationId),
    Network(Network),
    /// An IPv6 /48.
    Ipv6Block(Ipv6Addr),
    StaffOfNetwork(Network),
    Relay(Uuid),
    Site(SiteId),
    StaffOfSite(SiteId),
    Process,
}

impl BudgetOwner {
    /// The block to which an IPv6 network belongs.
    pub(super) fn ipv6_block(&self) -> Option<Self> {
        let Self::Network(Network(IpAddr::V6(prefix))) = self else { return None };
        Some(Self::Ipv6Block((prefix.to_bits() >> 80 << 80).into()))
    }

    pub(super) fn scope(&self) -> LimitScope {
        match self {
            Self::Person(_) => LimitScope::Person,
            Self::Conversation(_) => LimitScope::Conversation,
            Self::Network(_) | Self::Ipv6Block(_) | Self::StaffOfNetwork(_) => LimitScope::Network,
            Self::Relay(_) => LimitScope::Relay,
            Self::Site(_) | Self::StaffOfSite(_) => LimitScope::Site,
            Self::Process => LimitScope::Process,
        }
    }
}

impl fmt::Display for BudgetOwner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Person(id) | Self::Relay(id) => id.fmt(f),
            Self::Conversation(id) => id.fmt(f),
            Self::Network(Network(IpAddr::V4(address))) => address.fmt(f),
            Self::Network(Network(IpAddr::V6(prefix))) => write!(f, "{prefix}/64"),
            Self::Ipv6Block(prefix) => write!(f, "{prefix}/48"),
            Self::StaffOfNetwork(network) => Self::Network(*network).fmt(f),
            Self::Site(site) | Self::StaffOfSite(site) => site.fmt(f),
            Self::Process => f.write_str("process"),
        }
    }
}
