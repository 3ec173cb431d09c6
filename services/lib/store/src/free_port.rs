//! Finds a port for a server that starts a little later, such as one of a local cluster.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};

/// A closed connection remains on the port for a minute. During that time the kernel gives the port
/// to nobody who asks for any free one, but a server with `SO_REUSEADDR` can listen on it.
pub fn reserve_free_port() -> io::Result<SocketAddr> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let _client = TcpStream::connect(listener.local_addr()?)?;
    drop(listener.accept()?);
    listener.local_addr()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::HashSet;

    #[test]
    fn reserved_port_is_given_out_once_and_can_be_bound() {
        let addresses: HashSet<_> = (0..300).map(|_| reserve_free_port().unwrap()).collect();
        assert_eq!(addresses.len(), 300);
        addresses.iter().for_each(|address| drop(TcpListener::bind(address).unwrap()));
    }
}
