//! Runs the router under its supervisor. After a panic it starts like a new process: it reads all
//! conversations and agents again, and repairs the operations that were cut off.

use super::{Router, RouterMessage, STOP_TIMEOUT};
use crate::deps::RoutingDeps;
use frontdesk_core::ids::SiteId;
use frontdesk_rpc::FairReceiver;
use frontdesk_runtime::{Blame, Restartable, Supervisor};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

struct RouterTask {
    router: Router,
    /// `None` after the stop.
    mailboxes: Option<(FairReceiver<RouterMessage>, mpsc::Receiver<RouterMessage>)>,
    stop: CancellationToken,
}

pub(crate) fn start_router(
    router: Router,
    mailbox: FairReceiver<RouterMessage>,
    control: mpsc::Receiver<RouterMessage>,
) -> Supervisor {
    // The router ends its own wait earlier, and logs that.
    let tasks = Supervisor::with_grace(STOP_TIMEOUT * 2);
    let mailboxes = Some((mailbox, control));
    tasks.spawn_restarting(
        "routing.router",
        RouterTask { router, mailboxes, stop: tasks.stop_token() },
    );
    tasks
}

impl Restartable for RouterTask {
    async fn run(&mut self) {
        let Some((mailbox, control)) = &mut self.mailboxes else { return };
        let deps = self.router.saga.deps().clone();
        let reports = report_set_aside_sites(&deps, self.router.quarantine.list_set_aside());
        tokio::join!(self.router.run_until_stopped(mailbox, control, &self.stop), reports);

        if self.stop.is_cancelled() {
            // Dropping them rejects the waiting requests.
            self.mailboxes = None;
            self.router.wait_for_operations().await;
        }
    }

    fn recover(&mut self) -> Blame {
        let quarantine = std::mem::take(&mut self.router.quarantine);
        let deps = self.router.saga.deps().clone();
        self.router = Router { quarantine, ..Router::new(deps, self.router.audit_interval) };
        self.router.quarantine.blame_panic()
    }
}

async fn report_set_aside_sites(deps: &RoutingDeps, sites: Vec<SiteId>) {
    for site in sites {
        let report = deps.sites.report_bug(&site, None, deps.clock.now());
        let _again_after_the_next_panic = report.await;
    }
}
