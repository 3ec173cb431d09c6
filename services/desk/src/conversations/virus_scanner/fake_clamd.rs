//! A stand-in for `clamd` in tests. Its answers are those of ClamAV 1.4, which the suite
//! `slow/virus_scanner` runs.

#![expect(clippy::disallowed_methods, reason = "tasks of tests need no names")]

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

pub(crate) const VIRUS: &str = "the virus of this test";
pub(crate) const MAX_STREAM_BYTES: usize = 100_000;

#[derive(Default)]
pub(crate) struct FakeClamd {
    pub(crate) address: String,
    /// It then hangs up without an answer, as the real one does without its temporary folder.
    pub(crate) is_broken: AtomicBool,
    /// It then finds a virus in every file.
    pub(crate) has_wrong_signature: AtomicBool,
    pub(crate) scanned_files: AtomicUsize,
}

impl FakeClamd {
    /// It runs until the test ends.
    pub(crate) async fn start() -> Arc<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let clamd = Arc::new(Self { address, ..Self::default() });
        let serving = clamd.clone();
        tokio::spawn(async move {
            while let Ok((mut socket, _)) = listener.accept().await {
                if let Ok(answer) = serving.read_file(&mut socket).await {
                    let _client_may_have_left = socket.write_all(answer.as_bytes()).await;
                }
            }
        });
        clamd
    }

    /// Returns the answer.
    async fn read_file(&self, socket: &mut TcpStream) -> io::Result<&'static str> {
        let mut command = [0_u8; 10];
        socket.read_exact(&mut command).await?;
        if &command != b"zINSTREAM\0" {
            return Ok("UNKNOWN COMMAND\0");
        }
        if self.is_broken.load(Ordering::SeqCst) {
            return Ok("");
        }

        let mut content: Vec<u8> = Vec::new();
        loop {
            let length = socket.read_u32().await? as usize;
            if length == 0 {
                break;
            }
            let start = content.len();
            if start + length > MAX_STREAM_BYTES {
                return Ok("INSTREAM size limit exceeded. ERROR\0");
            }
            content.resize(start + length, 0);
            socket.read_exact(&mut content[start..]).await?;
        }

        // The only archive of these tests is the deeply nested one of `limit_check`.
        if content.starts_with(b"PK") {
            return Ok("stream: Heuristics.Limits.Exceeded.MaxRecursion FOUND\0");
        }

        self.scanned_files.fetch_add(1, Ordering::SeqCst);
        let is_infected = self.has_wrong_signature.load(Ordering::SeqCst)
            || String::from_utf8_lossy(&content).contains(VIRUS);
        Ok(if is_infected { "stream: Shop.Test.UNOFFICIAL FOUND\0" } else { "stream: OK\0" })
    }
}
