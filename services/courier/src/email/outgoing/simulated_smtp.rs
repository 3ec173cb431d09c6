//! Talks SMTP with a simulation's mail server, whose answers then pass the real classification.

use frontdesk_runtime::simulation::simulated_surroundings;
use lettre::Message;
use lettre::transport::smtp::Error;
use lettre::transport::smtp::client::{AsyncSmtpConnection, AsyncTokioStream};
use lettre::transport::smtp::extension::ClientId;
use lettre::transport::smtp::response::Response;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncWrite, DuplexStream, ReadBuf};

#[derive(Debug)]
pub(super) struct SimulatedSmtp(DuplexStream);

impl SimulatedSmtp {
    /// `None` in a real process.
    pub(super) fn connect() -> Option<Self> {
        simulated_surroundings().map(|surroundings| Self(surroundings.connect_smtp()))
    }

    pub(super) async fn send(self, message: Message) -> Result<Response, Error> {
        let mut connection = self.greet().await?;
        connection.send(message.envelope(), &message.formatted()).await
    }

    pub(super) async fn greet(self) -> Result<AsyncSmtpConnection, Error> {
        AsyncSmtpConnection::connect_with_transport(Box::new(self), &ClientId::default()).await
    }
}

impl AsyncTokioStream for SimulatedSmtp {
    fn peer_addr(&self) -> io::Result<SocketAddr> {
        Err(io::ErrorKind::Unsupported.into())
    }
}

impl AsyncRead for SimulatedSmtp {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_read(cx, buffer)
    }
}

impl AsyncWrite for SimulatedSmtp {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.0).poll_write(cx, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_shutdown(cx)
    }
}
