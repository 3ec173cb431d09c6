//! The engine's roles in memory, for the tests of one real role. The real state machines make their
//! decisions, so a fake refuses what the real role refuses.
//!
//! A test changes a fake through its inherent methods, which take effect at once. The role under
//! test calls the traits of `rpc`. These calls pass [`Calls`], which counts them and lets them fail.

#![allow(clippy::unwrap_used, reason = "only tests use this crate, and a panic fails the test")]

mod calls;
mod clock;
mod commit_log;
mod presence;
mod queueing;
mod routing;
mod samples;
mod sessions;
mod sessions_calls;
mod sites;
mod stored_samples;

pub use calls::{Calls, Fault};
pub use clock::TestClock;
pub use presence::FakePresence;
pub use queueing::FakeQueueing;
pub use routing::FakeRouting;
pub use samples::{
    agent_id, at_minute, at_second, conversation_id, demo_site, new_message, queue_id,
    start_request, test_agent_id, test_gateway_id, test_principal,
};
pub use sessions::FakeSessions;
pub use sites::{FakeSites, find_or_add_queue};
pub use stored_samples::{check_stored_samples, check_stored_samples_with};

use frontdesk_bus::LocalBus;
use frontdesk_runtime::clock::Clock;
use std::sync::Arc;

/// All fakes of the engine, connected to each other.
pub struct FakeEngine {
    pub calls: Arc<Calls>,
    pub bus: Arc<LocalBus>,
    pub sessions: Arc<FakeSessions>,
    pub presence: Arc<FakePresence>,
    pub queueing: Arc<FakeQueueing>,
    pub routing: Arc<FakeRouting>,
    pub sites: Arc<FakeSites>,
}

impl FakeEngine {
    pub fn new(clock: Arc<dyn Clock>) -> Self {
        let calls = Arc::<Calls>::default();
        let bus = Arc::new(LocalBus::new());
        let queueing = Arc::new(FakeQueueing::new(calls.clone()));
        let sessions =
            FakeSessions::new(calls.clone(), clock.clone(), bus.clone(), queueing.clone());
        let sessions = Arc::new(sessions);
        Self {
            presence: Arc::new(FakePresence::new(calls.clone(), clock)),
            routing: Arc::new(FakeRouting { calls: calls.clone(), sessions: sessions.clone() }),
            sites: Arc::new(FakeSites::new(calls.clone())),
            calls,
            bus,
            sessions,
            queueing,
        }
    }
}
