//! Decides when a connection is cut. A storm cuts a share of all connections at once; churn cuts
//! each one after a random time.

use super::action_schedule::{ActionSchedule, UserAction};
use super::session_factory::VirtualUserId;
use super::worker_context::WorkerContext;
use crate::load_plan::RunTimeRange;
use crate::random::ReproducibleRandom;

/// Schedules when a visitor who stays for this period leaves, and when the connection is cut.
pub(super) fn schedule_leaving_and_disconnects(
    schedule: &mut ActionSchedule,
    context: &WorkerContext,
    user_id: VirtualUserId,
    RunTimeRange { start: from, end }: RunTimeRange,
) {
    // At the end of the run visitors stay until the last messages have arrived.
    if end < context.plan.duration {
        schedule.add_action(end, UserAction::Leave);
    }

    let random_purpose = match user_id {
        VirtualUserId::Visitor(_) => "cut visitor",
        VirtualUserId::Idle(_) => "cut idle",
        VirtualUserId::Agent(_) | VirtualUserId::Supervisor(_) => return,
    };
    let mut random = ReproducibleRandom::for_purpose(
        context.scenario.seed,
        random_purpose,
        user_id.user_number(),
    );
    for disconnect in &context.plan.mass_disconnects {
        // Draw for every storm, so that earlier storms do not affect later random numbers.
        if random.draw_bool(disconnect.share) && disconnect.at > from {
            schedule.add_action(disconnect.at, UserAction::Disconnect);
        }
    }

    for churn in &context.plan.connection_churns {
        let mut at =
            churn.period.start + churn.mean_connection_lifetime.mul_f64(random.draw_exponential());
        while at < churn.period.end {
            if at > from {
                schedule.add_action(at, UserAction::Disconnect);
            }
            at += churn.mean_connection_lifetime.mul_f64(random.draw_exponential());
        }
    }
}
