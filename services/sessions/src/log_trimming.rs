//! Deletes the rows of the commit log that are older than an hour.
//!
//! The rows have no time, so that no clock of the database matters. Instead this process notes the
//! end of the log once a minute, and an hour later deletes the rows before that end. The marked
//! rows themselves stay, so the position of a courier that has read everything stays valid however
//! long the desk is quiet.
//!
//! Every process of the role does this, because deleting twice is harmless. A process that starts
//! has no notes, so it deletes nothing in its first hour.

use crate::journal_calls::with_journal_timeout;
use frontdesk_core::commit_log::LogPosition;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::Job;
use frontdesk_store::journal::Journal;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const TRIM_INTERVAL: Duration = Duration::from_secs(60);
/// A courier that has been away for longer must scan the conversations.
const ROW_LIFETIME: Duration = Duration::from_secs(60 * 60);

struct LogTrimmer {
    journal: Arc<dyn Journal>,
    /// The ends of the log, oldest first, each with the time at which it was first seen.
    noted_ends: Mutex<VecDeque<(Instant, LogPosition)>>,
}

pub(crate) fn create_trimming_job(journal: Arc<dyn Journal>) -> Job {
    let trimmer = Arc::new(LogTrimmer { journal, noted_ends: Mutex::default() });
    let trim = move || {
        let trimmer = trimmer.clone();
        async move {
            if let Err(error) = trimmer.note_end_and_trim().await {
                tracing::warn!(
                    event = "sessions.log_trimming_failed",
                    %error,
                    "failed to delete old rows of the commit log, retrying in a minute"
                );
            }
        }
    };
    Job::every("sessions.log_trimming", TRIM_INTERVAL, trim).starting_after(TRIM_INTERVAL)
}

impl LogTrimmer {
    async fn note_end_and_trim(&self) -> Result<(), ApiError> {
        let end = with_journal_timeout(self.journal.read_commit_log_end()).await?;
        let Some(old_end) = self.note_end_and_find_old_one(end) else { return Ok(()) };

        for (track, mark) in old_end.0 {
            while with_journal_timeout(self.journal.trim_commit_log(track, mark)).await? {}
        }
        self.noted_ends.lock().pop_front();
        Ok(())
    }

    /// The newest end that is an hour old stays at the front, until its trimming has succeeded.
    fn note_end_and_find_old_one(&self, end: LogPosition) -> Option<LogPosition> {
        let mut noted_ends = self.noted_ends.lock();
        if noted_ends.back().is_none_or(|(_, latest)| *latest != end) {
            noted_ends.push_back((Instant::now(), end));
        }

        let old_count = noted_ends.partition_point(|(at, _)| at.elapsed() >= ROW_LIFETIME);
        noted_ends.drain(..old_count.checked_sub(1)?);
        noted_ends.front().map(|(_, old_end)| old_end.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{FakeJournal, conversation_id};
    use frontdesk_core::commit_log::LogCoverage;
    use frontdesk_runtime::Supervisor;
    use frontdesk_store::conformance::sample_data::single_record_append;
    use tokio::time::sleep;

    const MINUTE: Duration = Duration::from_secs(60);

    #[tokio::test(start_paused = true)]
    async fn rows_are_deleted_after_an_hour_but_the_last_ones_stay() {
        let journal = FakeJournal::start();
        let append_four_after = |head: u32| {
            let mut state = journal.lock_state();
            for head in head..head + 4 {
                state.content.append(&single_record_append(conversation_id(1), 0, head));
            }
            state.content.commit_log.read_end()
        };
        let coverage =
            |after: &LogPosition| journal.lock_state().content.commit_log.read_page(after).coverage;
        let tasks = Supervisor::new();
        tasks.spawn_job(create_trimming_job(journal.clone()));
        let early = append_four_after(0);
        sleep(MINUTE * 30).await;
        let late = append_four_after(4);

        sleep(MINUTE * 29).await;
        assert_eq!(coverage(&LogPosition::default()), LogCoverage::ReachesEnd);

        sleep(MINUTE * 4).await;
        assert_eq!(coverage(&LogPosition::default()), LogCoverage::Outside);
        assert_eq!(coverage(&early), LogCoverage::ReachesEnd);

        sleep(MINUTE * 200).await;
        assert_eq!(coverage(&early), LogCoverage::Outside);
        assert_eq!(coverage(&late), LogCoverage::ReachesEnd);
    }
}
