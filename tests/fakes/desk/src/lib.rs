//! The desk in memory beside the engine of `frontdesk-fakes`, for the tests of the desk's roles and of
//! the gateway.

#![allow(clippy::unwrap_used, reason = "only tests use this crate, and a panic fails the test")]

mod desk;
mod scripted_model;
mod site;

pub use desk::FakeDesk;
pub use scripted_model::ScriptedModel;
pub use site::{AGENT_EMAIL, PASSWORD, SITE_KEY, TestSite, test_supervisor_id};

use frontdesk_fakes::FakeEngine;
use frontdesk_runtime::clock::Clock;
use std::sync::Arc;

/// All fakes, connected to each other.
#[derive(derive_more::Deref)]
pub struct FakeRoles {
    #[deref]
    pub engine: FakeEngine,
    pub desk: Arc<FakeDesk>,
}

impl FakeRoles {
    /// The desk has the default [`TestSite`].
    pub fn new(clock: Arc<dyn Clock>) -> Self {
        let engine = FakeEngine::new(clock);
        let desk = Arc::new(FakeDesk::new(engine.calls.clone(), TestSite::default()));
        Self { engine, desk }
    }
}
