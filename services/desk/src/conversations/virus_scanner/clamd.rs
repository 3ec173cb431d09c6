//! Sends one file to `clamd` with the command `INSTREAM`, and reads the verdict. It must never
//! allow a file of which the scanner has got only a part.

use bytes::Bytes;
use frontdesk_desk_core::conversations::virus_scans::FileVerdict;
use frontdesk_runtime::address_lists::connect_to_host;
use futures::TryStreamExt as _;
use futures::stream::BoxStream;
use std::io;
use std::path::PathBuf;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _};
use tokio::io::{AsyncWrite, AsyncWriteExt as _, BufReader};
use tokio::net::UnixStream;
use tokio::time::timeout;

/// With the prefix `z`, the command and the answer both end with a NUL.
const COMMAND: &[u8] = b"zINSTREAM\0";
const MAX_FRAME_BYTES: usize = 64 * 1024;
const MAX_ANSWER_BYTES: u64 = 1_024;
const CONNECT_DEADLINE: Duration = Duration::from_secs(5);

pub(crate) type ScannedChunks = BoxStream<'static, io::Result<Bytes>>;

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum ClamdAddress {
    Tcp { host: String, port: u16 },
    UnixSocket(PathBuf),
}

#[derive(Debug)]
pub(crate) struct ClamdAnswer {
    pub(crate) verdict: FileVerdict,
    /// As the scanner wrote it, with the name of the virus.
    pub(crate) text: String,
}

/// The administrators of every site read these texts in Health, so none names the address.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ScanError {
    /// The scanner is not at fault.
    #[error("cannot read the file: {0}")]
    UnreadableFile(io::Error),
    #[error("cannot reach the scanner: {0}")]
    Connection(#[from] io::Error),
    #[error("the scanner has not answered in time")]
    TimedOut,
    /// `clamd` does so when it cannot write its temporary file.
    #[error("the scanner has closed the connection without an answer")]
    NoAnswer,
    #[error("the scanner has answered {0:?}")]
    UnusableAnswer(String),
    #[error(
        "the scanner calls a file clean that exceeds its limits; set AlertExceedsMax yes in clamd.conf"
    )]
    HidesLimits,
}

impl ClamdAddress {
    pub(crate) fn from_setting(text: &str) -> Result<Self, String> {
        if text.starts_with('/') {
            return Ok(Self::UnixSocket(text.into()));
        }

        let address = text.rsplit_once(':').and_then(|(host, port)| {
            let host = host.trim_start_matches('[').trim_end_matches(']');
            let port: u16 = port.parse().ok()?;
            let is_valid = port > 0 && !host.is_empty() && !host.contains(['/', '@', ' ']);
            is_valid.then(|| Self::Tcp { host: host.to_owned(), port })
        });
        address.ok_or_else(|| {
            "desk.virus_scanner must be HOST:PORT, or the absolute path of a socket".to_owned()
        })
    }

    /// The caller sets the deadline of the whole scan.
    pub(super) async fn scan(&self, chunks: ScannedChunks) -> Result<ClamdAnswer, ScanError> {
        match self {
            Self::Tcp { host, port } => {
                let connected = timeout(CONNECT_DEADLINE, connect_to_host(host, *port)).await;
                let socket = connected.map_err(|_| ScanError::TimedOut)??;
                socket.set_nodelay(true)?;
                exchange(socket, chunks).await
            }
            Self::UnixSocket(path) => {
                let socket = UnixStream::connect(path).await?;
                exchange(socket, chunks).await
            }
        }
    }
}

async fn exchange(
    mut socket: impl AsyncRead + AsyncWrite + Unpin,
    chunks: ScannedChunks,
) -> Result<ClamdAnswer, ScanError> {
    // `clamd` answers and hangs up in the middle of a file that is too large. So an answer may wait
    // for us although a write has failed.
    let is_sent = match send_file(&mut socket, chunks).await {
        Ok(()) => true,
        Err(ScanError::Connection(_)) => false,
        Err(error) => return Err(error),
    };

    let mut line = Vec::new();
    let mut reader = BufReader::new(socket.take(MAX_ANSWER_BYTES));
    reader.read_until(0, &mut line).await?;
    if line.is_empty() {
        return Err(ScanError::NoAnswer);
    }

    let text = String::from_utf8_lossy(&line).trim_end_matches('\0').to_owned();
    let verdict = FileVerdict::from_clamd_answer(&text);
    match verdict.filter(|verdict| is_sent || *verdict != FileVerdict::Allowed) {
        Some(verdict) => Ok(ClamdAnswer { verdict, text }),
        None => Err(ScanError::UnusableAnswer(text)),
    }
}

/// Each frame begins with its length, and the length 0 ends the file. An empty chunk must therefore
/// not become a frame, and a file that cannot be read to its end gets no last frame.
async fn send_file(
    socket: &mut (impl AsyncWrite + Unpin),
    mut chunks: ScannedChunks,
) -> Result<(), ScanError> {
    socket.write_all(COMMAND).await?;
    while let Some(mut chunk) = chunks.try_next().await.map_err(ScanError::UnreadableFile)? {
        while !chunk.is_empty() {
            let frame = chunk.split_to(chunk.len().min(MAX_FRAME_BYTES));
            socket.write_u32(frame.len() as u32).await?;
            socket.write_all(&frame).await?;
        }
    }
    socket.write_u32(0).await?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conversations::virus_scanner::fake_clamd::{FakeClamd, MAX_STREAM_BYTES, VIRUS};
    use futures::{StreamExt as _, stream};

    async fn scan_chunks(chunks: Vec<io::Result<Bytes>>) -> Result<FileVerdict, ScanError> {
        let clamd = FakeClamd::start().await;
        let address = ClamdAddress::from_setting(&clamd.address).unwrap();
        let answer = address.scan(stream::iter(chunks).boxed()).await?;
        Ok(answer.verdict)
    }

    #[test]
    fn address_is_a_host_with_its_port_or_a_socket() {
        let tcp = |host: &str| ClamdAddress::Tcp { host: host.to_owned(), port: 3310 };
        let socket = ClamdAddress::UnixSocket("/run/clamd.ctl".into());

        assert_eq!(ClamdAddress::from_setting("clamav:3310"), Ok(tcp("clamav")));
        assert_eq!(ClamdAddress::from_setting("[::1]:3310"), Ok(tcp("::1")));
        assert_eq!(ClamdAddress::from_setting("/run/clamd.ctl"), Ok(socket));
        for wrong in ["", "clamav", ":3310", "clamav:0", "tcp://clamav:3310", "clamd.ctl"] {
            assert!(ClamdAddress::from_setting(wrong).is_err(), "{wrong}");
        }
    }

    #[tokio::test]
    async fn empty_chunk_does_not_end_the_file() {
        let chunks = vec![Ok(Bytes::from("a")), Ok(Bytes::new()), Ok(Bytes::from(VIRUS))];

        assert_eq!(scan_chunks(chunks).await.unwrap(), FileVerdict::Infected);
    }

    #[tokio::test]
    async fn answer_is_read_after_the_scanner_has_hung_up() {
        let chunks = vec![Ok(Bytes::from(vec![0_u8; 100 * MAX_STREAM_BYTES]))];

        assert_eq!(scan_chunks(chunks).await.unwrap(), FileVerdict::Unscannable);
    }

    #[tokio::test]
    async fn half_a_file_gets_no_verdict() {
        let chunks = vec![Ok(Bytes::from("harmless")), Err(io::Error::other("the disk is gone"))];

        assert!(matches!(scan_chunks(chunks).await, Err(ScanError::UnreadableFile(_))));
    }

    #[tokio::test]
    async fn ok_before_the_end_of_the_file_allows_nothing() {
        let (socket, mut scanner) = tokio::io::duplex(64);
        scanner.write_all(b"stream: OK\0").await.unwrap();
        drop(scanner);

        let answer = exchange(socket, stream::iter([Ok(Bytes::from(VIRUS))]).boxed()).await;

        assert!(matches!(answer, Err(ScanError::UnusableAnswer(_))));
    }
}
