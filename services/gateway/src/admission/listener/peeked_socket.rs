//! A client's socket after its first bytes, with or without TLS, for HTTP/1.1 or HTTP/2. The first
//! bytes are read to detect the version, and then passed on to the HTTP parser.

use crate::admission::busy_time::yield_after_large_reads;
use frontdesk_rpc::tls::{ServerStream, TlsIdentity};
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;

const HTTP2_PREFACE: &[u8; 24] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

/// A stream whose first bytes can be read again.
pub(crate) struct PeekedSocket<S = ServerStream> {
    stream: S,
    /// Those in `replayed_len..peeked_len` have not been passed on yet.
    first_bytes: [u8; HTTP2_PREFACE.len()],
    replayed_len: u8,
    peeked_len: u8,
}

impl PeekedSocket {
    /// Accepts the TLS session, if any, and reads the first bytes. The caller must set a time
    /// limit.
    pub(super) async fn accept_and_peek(
        stream: TcpStream,
        tls: Option<&TlsIdentity>,
    ) -> io::Result<Self> {
        let stream = match tls {
            Some(tls) => tls.handshake_as_server(stream).await?,
            None => ServerStream::Plain(stream),
        };
        Self::peek_http_version(stream).await
    }
}

impl<S: AsyncRead + Unpin> PeekedSocket<S> {
    /// Waits until the HTTP version is known. The parser itself would wait without a limit.
    async fn peek_http_version(mut stream: S) -> io::Result<Self> {
        let mut first_bytes = [0; HTTP2_PREFACE.len()];
        let mut peeked_len = 0;
        while peeked_len < first_bytes.len()
            && first_bytes[..peeked_len] == HTTP2_PREFACE[..peeked_len]
        {
            match stream.read(&mut first_bytes[peeked_len..]).await? {
                0 => return Err(io::ErrorKind::UnexpectedEof.into()),
                n => peeked_len += n,
            }
        }
        // At most 24.
        Ok(Self { stream, first_bytes, replayed_len: 0, peeked_len: peeked_len as u8 })
    }

    /// The inner stream. Call it only after a whole request was read, when no first bytes are left.
    pub(crate) fn into_inner_stream(self) -> S {
        debug_assert_eq!(
            self.replayed_len, self.peeked_len,
            "the first bytes must be read before the inner stream is taken"
        );
        self.stream
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for PeekedSocket<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.replayed_len == self.peeked_len {
            let filled_before = buf.filled().len();
            let outcome = Pin::new(&mut self.stream).poll_read(cx, buf);
            yield_after_large_reads(cx, buf.filled().len() - filled_before);
            return outcome;
        }
        let unread = &self.first_bytes[self.replayed_len.into()..self.peeked_len.into()];
        let copied_len = unread.len().min(buf.remaining());
        buf.put_slice(&unread[..copied_len]);
        self.replayed_len += copied_len as u8;
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for PeekedSocket<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, buf)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(cx, bufs)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt as _;
    use tokio::io::{AsyncWriteExt as _, DuplexStream};

    const REQUEST: &[u8] = b"GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n";

    /// Sends bytes in parts of this size, and returns what the parser reads.
    async fn read_in_chunks(server: DuplexStream, chunk_size: usize) -> Vec<u8> {
        let mut socket = PeekedSocket::peek_http_version(server).await.unwrap();
        let mut read = Vec::new();
        let mut chunk = vec![0; chunk_size];
        loop {
            match socket.read(&mut chunk).await.unwrap() {
                0 => return read,
                n => read.extend_from_slice(&chunk[..n]),
            }
        }
    }

    #[tokio::test]
    async fn peeked_bytes_are_read_exactly_once() {
        let http2 = [HTTP2_PREFACE.as_slice(), b"frames"].concat();
        for sent in [REQUEST, &http2, b"PRI * HTTP/3", b"x"] {
            for (buffer_size, chunk_size) in [(1, 64), (5, 7), (24, 24), (64, 1), (64, 64)] {
                let (mut client, server) = tokio::io::duplex(buffer_size);
                let sending = async {
                    client.write_all(sent).await.unwrap();
                    client.shutdown().await.unwrap();
                };
                assert_eq!(tokio::join!(sending, read_in_chunks(server, chunk_size)).1, sent);
            }
        }
    }

    #[tokio::test]
    async fn peeking_stops_when_http_version_is_known() {
        let (mut client, server) = tokio::io::duplex(64);
        client.write_all(b"G").await.unwrap();
        assert!(PeekedSocket::peek_http_version(server).now_or_never().is_some());

        let (mut client, server) = tokio::io::duplex(64);
        let mut peeking = std::pin::pin!(PeekedSocket::peek_http_version(server));
        assert!(peeking.as_mut().now_or_never().is_none());
        client.write_all(&HTTP2_PREFACE[..23]).await.unwrap();
        assert!(peeking.as_mut().now_or_never().is_none());
        client.write_all(&HTTP2_PREFACE[23..]).await.unwrap();
        assert!(peeking.now_or_never().is_some());
    }

    #[tokio::test]
    async fn early_disconnect_is_unexpected_eof() {
        for sent in [b"".as_slice(), &HTTP2_PREFACE[..10]] {
            let (mut client, server) = tokio::io::duplex(64);
            client.write_all(sent).await.unwrap();
            drop(client);
            let error = PeekedSocket::peek_http_version(server).await.err().map(|e| e.kind());
            assert_eq!(error, Some(io::ErrorKind::UnexpectedEof));
        }
    }
}
