//! A simulated desk: one site with its agents, shared by all simulated processes.

use frontdesk_core::principal::UserRole;
use frontdesk_core::time::Millis;
use frontdesk_desk_fakes::{FakeDesk, TestSite};
use frontdesk_desk_rpc::desk::Desk;
use frontdesk_desk_rpc::desk_api::DeskApi;
use frontdesk_desk_rpc::statistics::Statistics;
use frontdesk_desk_rpc::visitor_data::VisitorData;
use frontdesk_fakes::agent_id;
use std::sync::Arc;

/// How long an offer stays open. Short, because simulations are short.
const OFFER_TIMEOUT: Millis = Millis::from_secs(5);

/// A site with this many agents, each with this capacity.
pub(crate) fn build_desk(agents: usize, capacity: u32) -> Arc<FakeDesk> {
    let mut site = TestSite::default();
    site.queue("sales").offer_timeout = OFFER_TIMEOUT;
    Arc::make_mut(&mut site.queue("sales").rules).wait_for_assignee = Millis::from_secs(2);
    for n in 0..agents {
        let account =
            site.add_account(agent_id(0xa000 + n as u128), &format!("agent {n}"), UserRole::Agent);
        (account.email, account.profile.capacity) = (agent_email(n), capacity);
    }
    Arc::new(FakeDesk::new(Arc::default(), site))
}

/// The sign-in address of agent number `n`.
pub(crate) fn agent_email(n: usize) -> String {
    format!("agent{n}@shop.example")
}

pub(crate) fn set_fake_desk(peers: &mut frontdesk_wiring::Peers, desk: &Arc<FakeDesk>) {
    peers.desk = Some(<dyn Desk>::from_stand_in(desk.clone()));
    peers.desk_api = Some(<dyn DeskApi>::from_stand_in(desk.clone()));
    peers.statistics = Some(<dyn Statistics>::from_stand_in(desk.clone()));
    peers.visitor_data = Some(<dyn VisitorData>::from_stand_in(desk.clone()));
}
