//! Connects from a chosen local IP address. Several source addresses allow more connections to one
//! gateway than a single address has ports.

use std::io;
use std::net::{IpAddr, SocketAddr};
use tokio::net::{TcpSocket, TcpStream, lookup_host};

/// Connects to `HOST:PORT`, from `source_ip` if given.
pub(crate) async fn connect_from_source_ip(
    authority: &str,
    source_ip: Option<IpAddr>,
) -> io::Result<TcpStream> {
    let Some(source) = source_ip else { return TcpStream::connect(authority).await };
    let is_same_family = |target: &SocketAddr| target.is_ipv4() == source.is_ipv4();
    let target = lookup_host(authority).await?.find(is_same_family).ok_or_else(|| {
        let reason = format!("{authority} cannot be reached from {source}");
        io::Error::new(io::ErrorKind::AddrNotAvailable, reason)
    })?;
    let socket = if source.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    #[cfg(target_os = "linux")]
    defer_port_choice(&socket)?;
    socket.bind(SocketAddr::new(source, 0))?;
    socket.connect(target).await
}

/// Defers the choice of the local port to `connect`, which knows the target. Otherwise `bind` would
/// reserve a port that no other connection from this address could share.
#[cfg(target_os = "linux")]
fn defer_port_choice(socket: &TcpSocket) -> io::Result<()> {
    use std::os::fd::AsRawFd as _;
    let on: libc::c_int = 1;
    // SAFETY: the descriptor is open while `socket` lives, and the option's value
    // is a c_int whose address and size are given.
    let result = unsafe {
        libc::setsockopt(
            socket.as_raw_fd(),
            libc::IPPROTO_IP,
            libc::IP_BIND_ADDRESS_NO_PORT,
            (&raw const on).cast(),
            size_of::<libc::c_int>() as libc::socklen_t,
        )
    };
    if result == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::net::TcpListener;

    #[tokio::test]
    async fn connections_come_from_the_chosen_address() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let authority = listener.local_addr().unwrap().to_string();
        for source in ["127.0.7.1", "127.0.7.2"] {
            let source: IpAddr = source.parse().unwrap();
            let stream = connect_from_source_ip(&authority, Some(source)).await.unwrap();
            let (_, peer) = listener.accept().await.unwrap();
            assert_eq!((peer.ip(), stream.local_addr().unwrap()), (source, peer));
        }
        assert!(connect_from_source_ip(&authority, None).await.is_ok());
        assert!(connect_from_source_ip(&authority, Some("::1".parse().unwrap())).await.is_err());
    }
}
