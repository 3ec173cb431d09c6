//! A visitor who stays connected without a conversation.

use super::action_schedule::{ActionSchedule, UserAction};
use super::disconnect_times::schedule_leaving_and_disconnects;
use super::error::WorkerError;
use super::session_factory::{SessionFactory, VirtualUserId};
use super::worker_context::{GaugeGuard, RunStage, WorkerContext};
use crate::load_plan::RunTimeRange;
use frontdesk_client::SessionUpdate;
use std::sync::Arc;
use tokio::sync::watch;
use tokio::time::Instant;

/// Keeps the connection of one visitor open for its planned time.
pub(super) async fn keep_idle_visitor_connected(
    context: Arc<WorkerContext>,
    session_factory: Arc<SessionFactory>,
    mut stage: watch::Receiver<RunStage>,
    visitor_number: u32,
    period: RunTimeRange,
) -> Result<(), WorkerError> {
    let mut disconnected_since = Some(Instant::now());
    let mut connection_gauge = None;
    let user_id = VirtualUserId::Idle(visitor_number);
    let Some(mut session) = session_factory.open_visitor_session(&context, user_id, &stage).await?
    else {
        return Ok(());
    };

    let mut schedule = ActionSchedule::default();
    schedule_leaving_and_disconnects(&mut schedule, &context, user_id, period);
    while *stage.borrow_and_update() != RunStage::Ending {
        tokio::select! {
            biased;
            Ok(()) = stage.changed() => {}
            () = schedule.wait_until_action_due(&context) => {
                while let Some(action) = schedule.take_due_action(context.time_since_start()) {
                    match action {
                        UserAction::Leave => return Ok(()),
                        _ => session.drop_connection_and_reconnect(),
                    }
                }
            }
            incoming = session.next_update() => match incoming? {
                SessionUpdate::Connected(_) => {
                    connection_gauge = Some(GaugeGuard::new(&context.gauges.open_connections));
                    context.record_welcome(visitor_number, &session, disconnected_since.take());
                }
                SessionUpdate::Disconnected(reason) => {
                    context.report_lost_connection(&reason);
                    connection_gauge = None;
                    disconnected_since.get_or_insert_with(Instant::now);
                }
                _ => {}
            },
        }
    }
    drop(connection_gauge);
    Ok(())
}
