//! Starts a Redis that stores nothing on disk.

use super::{ComparedSystemError, find_free_port};
use crate::server_process::ServerProcess;
use std::io;
use std::path::Path;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::process::Command;

/// Returns the process and its port.
pub(super) async fn start_redis(
    folder: &Path,
) -> Result<(ServerProcess, u16), ComparedSystemError> {
    let port = find_free_port()?;
    let mut command = Command::new("redis-server");
    command.args(["--bind", "127.0.0.1", "--port", &port.to_string()]);
    command.args(["--save", "", "--appendonly", "no", "--daemonize", "no"]);
    command.args(["--loglevel", "warning", "--dir"]).arg(folder);
    let mut process = ServerProcess::start_server("redis", command)?;
    process.wait_until_ready(async || redis_answers_ping(port).await).await?;
    Ok((process, port))
}

async fn redis_answers_ping(port: u16) -> bool {
    let ping = async {
        let mut redis = TcpStream::connect(("127.0.0.1", port)).await?;
        redis.write_all(b"PING\r\n").await?;
        let mut answer = [0; 5];
        redis.read_exact(&mut answer).await?;
        io::Result::Ok(answer)
    };
    ping.await.is_ok_and(|answer| &answer == b"+PONG")
}
