//! A proxy to PostgreSQL that can lose an answer together with its connection.

use frontdesk_runtime::tasks;
use frontdesk_store::postgres::PostgresSettings;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

/// `ReadyForQuery` after a successful statement in an open transaction.
const IN_TRANSACTION: &[u8] = b"Z\0\0\0\x05T";

/// It ends with the test's runtime.
pub struct LossyProxy {
    drops_next_answer: Arc<AtomicBool>,
}

impl LossyProxy {
    /// Also returns the settings that lead through the proxy.
    pub(super) async fn start(settings: PostgresSettings) -> (Self, PostgresSettings) {
        let config: tokio_postgres::Config = settings.url.parse().expect("a URL");
        let server = SocketAddr::from((Ipv4Addr::LOCALHOST, config.get_ports()[0]));
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.expect("a port");
        let address = listener.local_addr().expect("an address");
        let drops_next_answer = Arc::new(AtomicBool::new(false));
        let drop_flag = drops_next_answer.clone();
        tasks::spawn("proxy.listener", async move {
            while let Ok((client, _)) = listener.accept().await {
                tasks::spawn("proxy.traffic", forward_traffic(client, server, drop_flag.clone()));
            }
        });
        let url = settings.url.replace(&server.to_string(), &address.to_string());
        (Self { drops_next_answer }, PostgresSettings { url, ..settings })
    }

    /// Makes the calls 1, 2 and 3, loses the first answer to the last one, and returns its result.
    /// The first two prepare the statement, so the server executes the third.
    /// A transaction loses the answer that decides it: its error or its commit.
    pub async fn lose_third_answer<T>(&self, call: impl AsyncFn(u64) -> T) -> T {
        call(1).await;
        call(2).await;
        self.drops_next_answer.store(true, Ordering::SeqCst);
        let result = call(3).await;
        assert!(!self.drops_next_answer.load(Ordering::SeqCst), "no answer was lost");
        result
    }
}

async fn forward_traffic(
    mut client: TcpStream,
    server: SocketAddr,
    drop_flag: Arc<AtomicBool>,
) -> io::Result<()> {
    let mut server = TcpStream::connect(server).await?;
    let mut request_buffer = [0; 8 * 1024];
    let mut answer_buffer = [0; 8 * 1024];
    // A request takes the flag, because the end of an earlier answer may still be on its way:
    // PostgreSQL sends an error at once, and `ReadyForQuery` after it.
    let mut drops_answer = false;
    loop {
        tokio::select! {
            read = client.read(&mut request_buffer) => match read? {
                0 => return Ok(()),
                count => {
                    drops_answer |= drop_flag.swap(false, Ordering::SeqCst);
                    server.write_all(&request_buffer[..count]).await?;
                }
            },
            read = server.read(&mut answer_buffer) => match read? {
                count @ 1.. if !drops_answer || answer_buffer[..count].ends_with(IN_TRANSACTION) => {
                    client.write_all(&answer_buffer[..count]).await?;
                }
                _ => return Ok(()),
            },
        }
    }
}
