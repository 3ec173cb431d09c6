//! Deletes the rows of the commit log that are older than an hour.
//!
//! Each row has the time of its commit by the database's clock, so this process remembers nothing,
//! and a restart does not delay the trimming. The newest old row of each track stays, so the
//! position of a courier that has read everything stays valid however long the desk is quiet.
//! A clock that jumps may delete rows too early, which only makes a courier scan the conversations.
//!
//! Every process of the role does this, because deleting twice is harmless.

use crate::journal_calls::with_journal_timeout;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::Job;
use frontdesk_store::journal::Journal;
use std::sync::Arc;
use std::time::Duration;

const TRIM_INTERVAL: Duration = Duration::from_secs(60);
/// A courier that has been away for longer must scan the conversations.
const ROW_LIFETIME: Duration = Duration::from_secs(60 * 60);

pub(crate) fn create_trimming_job(journal: Arc<dyn Journal>) -> Job {
    let trim = move || {
        let journal = journal.clone();
        async move {
            if let Err(error) = delete_old_rows(&*journal).await {
                tracing::warn!(
                    event = "sessions.log_trimming_failed",
                    %error,
                    "failed to delete old rows of the commit log, retrying in a minute"
                );
            }
        }
    };
    // After a long stop of all roles, the couriers need a moment to read the rest of the log.
    Job::every("sessions.log_trimming", TRIM_INTERVAL, trim).starting_after(TRIM_INTERVAL)
}

async fn delete_old_rows(journal: &dyn Journal) -> Result<(), ApiError> {
    while with_journal_timeout(journal.trim_commit_log(ROW_LIFETIME)).await? {}
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::FakeJournal;
    use frontdesk_runtime::Supervisor;
    use tokio::time::sleep;

    #[tokio::test(start_paused = true)]
    async fn all_old_rows_are_deleted_in_the_round_after_a_failure() {
        let journal = FakeJournal::start();
        journal.lock_state().old_log_rows = 3;
        journal.lock_state().trims_to_fail = 1;
        let tasks = Supervisor::new();
        tasks.spawn_job(create_trimming_job(journal.clone()));

        sleep(TRIM_INTERVAL * 3 / 2).await;
        assert_eq!(journal.lock_state().trims_to_fail, 0);
        assert_eq!(journal.lock_state().old_log_rows, 3);

        sleep(TRIM_INTERVAL).await;
        assert_eq!(journal.lock_state().old_log_rows, 0);
    }
}
