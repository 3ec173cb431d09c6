//! Gives a process a wrong clock with libfaketime. The test can change the clock while the process
//! runs.

use std::path::PathBuf;
use std::process::Command;
use tempfile::TempDir;

#[derive(Debug)]
pub struct FakeClock {
    folder: TempDir,
}

impl FakeClock {
    /// A clock that is this many hours ahead; behind if the number is negative.
    pub fn with_error(hours: i32) -> Self {
        let clock = Self { folder: tempfile::tempdir().expect("cannot create a temporary folder") };
        clock.set_error(hours);
        clock
    }

    pub fn set_error(&self, hours: i32) {
        // A process must never read a file that is half written.
        let temporary = self.folder.path().join("new");
        std::fs::write(&temporary, format!("{hours:+}h\n")).expect("cannot write the file");
        std::fs::rename(temporary, self.error_file()).expect("cannot rename the file");
    }

    /// The environment for a process that uses this clock. As with a real clock that is set, only
    /// the time of day changes.
    pub fn env_variables(&self) -> Vec<(String, String)> {
        let mut faketime = Command::new("faketime");
        let output = faketime.args(["-m", "-f", "+0", "printenv", "LD_PRELOAD"]).output();
        let library = output.expect("cannot run faketime; `make test` installs it").stdout;
        let variables = [
            ("LD_PRELOAD", String::from_utf8_lossy(&library).trim().to_owned()),
            ("FAKETIME_TIMESTAMP_FILE", self.error_file().display().to_string()),
            ("FAKETIME_CACHE_DURATION", "1".to_owned()),
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1".to_owned()),
            ("NO_FAKE_STAT", "1".to_owned()),
        ];
        variables.map(|(name, value)| (name.to_owned(), value)).into()
    }

    fn error_file(&self) -> PathBuf {
        self.folder.path().join("error")
    }
}
