//! Nested budgets: the one way in which Frontdesk limits what a client may use.
//!
//! A request draws on the budget of its person, conversation, network, site and process, in this
//! order. It draws on all of them or on none. A client who is over their own budget therefore never
//! uses up a budget that they share with others.
//!
//! This is our own code, because no library combines the limits of all these levels in one
//! decision.

mod active_staff;
mod activity;
mod budgets;
mod catalog;
pub mod failure_throttle;
pub mod fair_queue;
pub mod fair_slots;
mod load_test_pass;
pub mod offer_pace;
#[cfg(test)]
mod proptests;
pub mod repeat_filter;
mod requester;
mod site_limits;
pub mod start_throttle;
#[cfg(test)]
mod tests;
pub mod visitor_block;

pub use active_staff::{ActiveStaff, budgets_for_team};
pub use activity::{BusyRequester, RecentActivity, RequestCounts};
pub use budgets::{HeldBudgets, LimitExceeded, RateBudgets};
pub use catalog::{
    Counting, LIMIT_NAMES, LIMITS, Limit, LimitScope, LimitSettings, Resource, ResourceRate,
    UnknownLimit,
};
pub use load_test_pass::{LoadTestPass, is_load_test_site};
pub use requester::{Network, Requester};
pub use site_limits::{NoSiteLimit, SiteLimits};
