//! Applies timeouts of reservations and disconnected agents. On the leader it proposes an `Expire`
//! command at each deadline, and sleeps in between.

use crate::PresenceGroup;
use frontdesk_presence_core::{PresenceAction, RequestId};
use frontdesk_runtime::clock::Clock;
use std::sync::Arc;
use std::time::Duration;
use uuid::Uuid;

/// Pause after a proposal that failed or had no effect, which happens when the new leader's clock
/// is behind.
const RETRY_DELAY: Duration = Duration::from_millis(200);
/// Every command applies the due timeouts. After one this recent, the next is awaited as long.
const NEXT_COMMAND_WAIT: Duration = Duration::from_millis(250);
/// Interval of checking whether the clock was set back, or an outage has ended.
const CLOCK_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Runs until the group ends or the task is aborted.
pub(crate) async fn expire_agents_and_reservations(group: PresenceGroup, clock: Arc<dyn Clock>) {
    let mut leadership = group.subscribe_leadership();
    let mut deadline = group.subscribe_next_deadline();
    loop {
        if leadership.wait_for(|is_leader| *is_leader).await.is_err() {
            return;
        }

        let next_expiry = *deadline.borrow_and_update();
        let sleep = async {
            match next_expiry {
                Some(at) => clock.sleep_until(at).await,
                None => std::future::pending().await,
            }
            let last_command_at = group.read_local_state(|state| state.latest_time());
            if clock.now().since(last_command_at).to_duration() < NEXT_COMMAND_WAIT {
                tokio::time::sleep(NEXT_COMMAND_WAIT).await;
            }
        };

        tokio::select! {
            () = sleep => {}
            () = wait_until_deadlines_must_move(&group, &*clock) => {}
            changed = deadline.changed() => match changed {
                Ok(()) => continue,
                Err(_) => return,
            },
            changed = leadership.changed() => match changed {
                Ok(()) => continue,
                Err(_) => return,
            },
        }

        let request = RequestId::from_uuid(Uuid::now_v7());
        if let Err(error) = group.propose_action(request, PresenceAction::Expire).await {
            tracing::warn!(
                event = "presence.expiry_failed",
                %error,
                "failed to expire reservations and disconnected agents, retrying"
            );
        }
        if *deadline.borrow() == next_expiry {
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }
}

/// The deadlines follow a clock that was set back, or the end of an outage, only with the next
/// command, and on a quiet day none may come.
async fn wait_until_deadlines_must_move(group: &PresenceGroup, clock: &dyn Clock) {
    while !group.read_local_state(|state| state.latest_time().is_far_ahead_of(clock.now()))
        && !group.has_due_renewals()
    {
        tokio::time::sleep(CLOCK_CHECK_INTERVAL).await;
    }
}
