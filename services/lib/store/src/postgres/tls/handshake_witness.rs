//! Notes whether the driver begins a TLS handshake. With `sslmode=prefer` the server decides that,
//! and the driver does not tell. The view `pg_stat_ssl` does not either, because behind a pooler it
//! describes the pooler's connection.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio_postgres::Socket;
use tokio_postgres::tls::{MakeTlsConnect, TlsConnect};

/// Wraps a connector for one login. Clones share what they have seen.
#[derive(Clone)]
pub(crate) struct HandshakeWitness<T> {
    connector: T,
    has_seen_handshake: Arc<AtomicBool>,
}

impl<T> HandshakeWitness<T> {
    pub(crate) fn new(connector: T) -> Self {
        Self { connector, has_seen_handshake: Arc::default() }
    }

    pub(crate) fn has_seen_handshake(&self) -> bool {
        self.has_seen_handshake.load(Ordering::Relaxed)
    }
}

impl<T: MakeTlsConnect<Socket>> MakeTlsConnect<Socket> for HandshakeWitness<T> {
    type Stream = T::Stream;
    type TlsConnect = HandshakeWitness<T::TlsConnect>;
    type Error = T::Error;

    fn make_tls_connect(&mut self, domain: &str) -> Result<Self::TlsConnect, Self::Error> {
        let connector = self.connector.make_tls_connect(domain)?;
        Ok(HandshakeWitness { connector, has_seen_handshake: self.has_seen_handshake.clone() })
    }
}

impl<T: TlsConnect<Socket>> TlsConnect<Socket> for HandshakeWitness<T> {
    type Stream = T::Stream;
    type Error = T::Error;
    type Future = T::Future;

    fn connect(self, stream: Socket) -> Self::Future {
        self.has_seen_handshake.store(true, Ordering::Relaxed);
        self.connector.connect(stream)
    }
}
