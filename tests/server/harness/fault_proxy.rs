//! A proxy in front of a real server that causes exactly one fault. It reads only WebSockets with
//! Protobuf, and forwards all other traffic unchanged.

use crate::server::harness::fault_injector::{FaultInjector, ProxiedClient, ProxyFault};
use frontdesk_client::GatewayAddress;
use frontdesk_proto::v1::{ClientBatch, ServerBatch};
use futures::{SinkExt as _, StreamExt as _};
use http::HeaderValue;
use http::header::SEC_WEBSOCKET_PROTOCOL;
use parking_lot::Mutex;
use prost::Message as _;
use std::io::Cursor;
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio_websockets::{ClientBuilder, Message, ServerBuilder, WebSocketStream};

const PROTOBUF_SUBPROTOCOL: &str = "frontdesk.v1.proto";

/// Its tasks end with the test's runtime.
pub(crate) struct FaultProxy {
    pub(crate) address: GatewayAddress,
    pub(crate) injector: Arc<Mutex<FaultInjector>>,
}

impl FaultProxy {
    pub(crate) async fn start(server: SocketAddr, fault: ProxyFault) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("cannot bind a free port");
        let url = format!("http://{}", listener.local_addr().expect("the socket has no address"));
        let injector = Arc::new(Mutex::new(FaultInjector::new(fault)));
        let proxy = Self { address: url.parse().expect("invalid URL"), injector: injector.clone() };
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(relay_connection(client, server, injector.clone()));
            }
        });
        proxy
    }
}

/// Ends when either side is gone.
async fn relay_connection(
    mut client: TcpStream,
    address: SocketAddr,
    injector: Arc<Mutex<FaultInjector>>,
) -> Option<()> {
    // The preface of HTTP/2 also contains an empty line.
    let mut head: Vec<u8> = Vec::new();
    while !head.windows(4).any(|bytes| bytes == b"\r\n\r\n") {
        client.read_buf(&mut head).await.ok().filter(|count| *count > 0)?;
    }

    let mut server = TcpStream::connect(address).await.ok()?;
    client.set_nodelay(true).and(server.set_nodelay(true)).ok()?;
    let is_readable = String::from_utf8_lossy(&head).contains(PROTOBUF_SUBPROTOCOL);
    let (read, write) = client.into_split();
    let mut client = tokio::io::join(Cursor::new(head).chain(read), write);
    if !is_readable {
        return tokio::io::copy_bidirectional(&mut client, &mut server).await.ok().map(drop);
    }

    let protocol = HeaderValue::from_static(PROTOBUF_SUBPROTOCOL);
    let dialler = ClientBuilder::new().uri(&format!("ws://{address}/v1/ws")).ok()?;
    let dialler = dialler.add_header(SEC_WEBSOCKET_PROTOCOL, protocol.clone()).ok()?;
    let (server, _) = dialler.connect_on(server).await.ok()?;
    let acceptor = ServerBuilder::new().add_header(SEC_WEBSOCKET_PROTOCOL, protocol).ok()?;
    let (_, client) = acceptor.accept(client).await.ok()?;
    relay_batches(client, server, &injector).await
}

async fn relay_batches(
    mut client: WebSocketStream<impl AsyncRead + AsyncWrite + Unpin>,
    mut server: WebSocketStream<TcpStream>,
    injector: &Mutex<FaultInjector>,
) -> Option<()> {
    let fault = injector.lock().fault;
    let mut peer = ProxiedClient::default();
    loop {
        let frames = tokio::select! {
            message = client.next() => {
                let bytes = message?.ok().filter(Message::is_binary)?.into_payload();
                let mut batch = ClientBatch::decode(&bytes[..]).ok()?;
                let reply = injector.lock().intercept_request(&peer, &mut batch);
                server.send(Message::binary(batch.encode_to_vec())).await.ok()?;
                let Some(reply) = reply else { continue };
                vec![reply]
            }
            message = server.next() => {
                let bytes = message?.ok().filter(Message::is_binary)?.into_payload();
                let frames = ServerBatch::decode(&bytes[..]).ok()?.frames.into_iter();
                frames.flat_map(|frame| injector.lock().change_frame(&mut peer, frame)).collect()
            }
        };

        if let ProxyFault::DelayFrames(delay) = fault {
            tokio::time::sleep(delay).await;
        }
        client.send(Message::binary(ServerBatch { frames }.encode_to_vec())).await.ok()?;
    }
}
