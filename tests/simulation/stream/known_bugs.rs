//! Bugs that the checks must find. The product has no switches for them, so each is imitated from
//! outside: in the pages of the log, by a trigger in the desk's database, or at the webhook.

use frontdesk_conversation::commit_log::{LogCoverage, LogPage};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StreamBug {
    LogSkipsAnEntry,
    DatabaseRunNeverChanges,
    PositionIsNeverOutside,
    PositionIsNotStored,
    LaggingPositionsAreNotStored,
    WaitingRowsAreNotStored,
    FinishedRowsStay,
    FailureHoldsUpOthers,
}

impl StreamBug {
    pub(crate) fn damage_of_log_pages(self) -> Option<fn(&mut LogPage)> {
        match self {
            Self::LogSkipsAnEntry => Some(skip_last_entry),
            Self::DatabaseRunNeverChanges => Some(hide_database_run),
            Self::PositionIsNeverOutside => Some(hide_position_outside),
            _ => None,
        }
    }

    pub(crate) fn database_trigger(self) -> Option<&'static str> {
        match self {
            Self::PositionIsNotStored => Some(
                "CREATE TRIGGER bug AFTER UPDATE OF read_at ON stream_positions
                BEGIN UPDATE stream_positions SET log_position = NULL; END",
            ),
            Self::LaggingPositionsAreNotStored => Some(
                "CREATE TRIGGER bug AFTER UPDATE OF read_at ON stream_positions
                BEGIN UPDATE stream_positions SET lagging_positions = NULL; END",
            ),
            Self::WaitingRowsAreNotStored => {
                Some("CREATE TRIGGER bug BEFORE INSERT ON cursors BEGIN SELECT RAISE(IGNORE); END")
            }
            // Each row that stays is called once a second, so only those of one webhook do.
            Self::FinishedRowsStay => Some(
                "CREATE TRIGGER bug BEFORE DELETE ON cursors WHEN old.subscriber = 'webhook:crm'
                BEGIN SELECT RAISE(IGNORE); END",
            ),
            _ => None,
        }
    }
}

fn skip_last_entry(page: &mut LogPage) {
    page.entries.pop();
}

fn hide_database_run(page: &mut LogPage) {
    page.database_run = 0;
}

fn hide_position_outside(page: &mut LogPage) {
    if page.coverage == LogCoverage::Outside {
        page.coverage = LogCoverage::ReachesEnd;
    }
}
