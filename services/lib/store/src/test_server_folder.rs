//! A temporary folder for the server of a test. The server and the folder are removed even if the
//! test process dies. A shell process waits for that.

use std::io;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

/// Run by a shell process. Its input ends together with the test process. Then it stops the server
/// and removes the folder.
const CLEANUP_SCRIPT: &str = r#"cat >/dev/null
read -r pid <"$0/$1" 2>/dev/null && kill "$2" "$pid" 2>/dev/null
rm -rf "$0""#;

pub struct TestServerFolder {
    path: PathBuf,
    cleanup_process: Child,
}

impl TestServerFolder {
    /// Creates the folder. While the server runs, `pid_file` in it contains its process id.
    /// `stop_signal` ends the server.
    pub fn new(pid_file: &str, stop_signal: &str) -> io::Result<Self> {
        let path = tempfile::tempdir()?.keep();
        let cleanup_process = Command::new("sh")
            .args(["-c", CLEANUP_SCRIPT])
            .arg(&path)
            .args([pid_file, stop_signal])
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            // Interrupting a test ends its whole process group, which must not include this
            // process.
            .process_group(0)
            .spawn()?;
        Ok(Self { path, cleanup_process })
    }

    pub fn path(&self) -> &Path {
        &self.path
    }
}

impl Drop for TestServerFolder {
    fn drop(&mut self) {
        // The shell process removes the folder.
        drop(self.cleanup_process.stdin.take());
        let _ = self.cleanup_process.wait();
    }
}
