//! Tests of certificate checks and of certificate renewal.

use super::{TlsError, TlsFiles, TlsIdentity, create_local_ca_and_certificate};
use crate::api::process::ProcessCalls as _;
use crate::{ApiError, ChannelPool, LocalRoles, ProcessClient};
use std::fs;
use std::net::SocketAddr;
use std::path::Path;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Server;

/// Starts a process without any role, behind TLS.
async fn start_tls_process(tls: TlsIdentity) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let (accepted, incoming) = mpsc::channel(8);
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            if let Ok(stream) = tls.handshake_as_server(stream).await {
                let _ = accepted.send(Ok::<_, std::io::Error>(stream)).await;
            }
        }
    });
    let server = Server::builder().add_routes(LocalRoles::default().into_routes());
    tokio::spawn(server.serve_with_incoming(ReceiverStream::new(incoming)));
    address
}

/// Whether a call reaches the process. It then answers that it has no such service.
async fn can_call_process(channels: &ChannelPool, address: SocketAddr) -> bool {
    let channel = channels.channel_to(&address.to_string()).unwrap();
    matches!(ProcessClient::new(channel).read_process_info().await, Err(ApiError::Unimplemented(_)))
}

fn create_certificates(folder: &Path) -> TlsFiles {
    create_local_ca_and_certificate(folder).unwrap()
}

#[tokio::test]
async fn only_processes_of_same_authority_can_connect() {
    let ours = tempfile::tempdir().unwrap();
    let theirs = tempfile::tempdir().unwrap();
    let tls = TlsIdentity::load_certificates(create_certificates(ours.path())).unwrap();
    let address = start_tls_process(tls.clone()).await;
    let trusted_pool = ChannelPool::new(Some(tls));
    assert!(can_call_process(&trusted_pool, address).await);
    let other_authority = ChannelPool::new(Some(
        TlsIdentity::load_certificates(create_certificates(theirs.path())).unwrap(),
    ));
    assert!(!can_call_process(&other_authority, address).await);
    assert!(!can_call_process(&ChannelPool::new(None), address).await, "without TLS");
}

#[tokio::test]
async fn new_certificates_are_used_for_new_connections() {
    let folder = tempfile::tempdir().unwrap();
    let tls = TlsIdentity::load_certificates(create_certificates(folder.path())).unwrap();
    let address = start_tls_process(tls.clone()).await;
    let before = ChannelPool::new(Some(tls.clone()));
    assert!(can_call_process(&before, address).await);
    assert!(!tls.reload_if_changed().unwrap(), "nothing has changed");
    // The new certificates have another authority. Open connections stay, new ones need the new
    // authority.
    create_certificates(folder.path());
    assert!(tls.reload_if_changed().unwrap());
    assert!(can_call_process(&before, address).await);
    assert!(can_call_process(&ChannelPool::new(Some(tls)), address).await);
}

#[tokio::test]
async fn invalid_files_keep_old_certificates() {
    let folder = tempfile::tempdir().unwrap();
    let other = tempfile::tempdir().unwrap();
    let files = create_certificates(folder.path());
    let tls = TlsIdentity::load_certificates(files.clone()).unwrap();
    let address = start_tls_process(tls.clone()).await;
    fs::copy(create_certificates(other.path()).key, &files.key).unwrap();
    assert!(matches!(tls.reload_if_changed(), Err(TlsError::UnusableCertificate(_))));
    fs::write(&files.cert, "no certificate").unwrap();
    assert!(matches!(tls.reload_if_changed(), Err(TlsError::InvalidContent { .. })));
    fs::remove_file(&files.cert).unwrap();
    assert!(matches!(tls.reload_if_changed(), Err(TlsError::FileAccess { .. })));
    assert!(can_call_process(&ChannelPool::new(Some(tls)), address).await);
}

#[tokio::test(start_paused = true)]
async fn silent_client_times_out_during_handshake() {
    let folder = tempfile::tempdir().unwrap();
    let tls = TlsIdentity::load_certificates(create_certificates(folder.path())).unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let _silent = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
    let (stream, _) = listener.accept().await.unwrap();
    let accepted = tls.handshake_as_server(stream).await;
    assert_eq!(accepted.err().map(|e| e.kind()), Some(std::io::ErrorKind::TimedOut));
}
