//! Small inputs that become huge when a server unpacks them.

use crate::attack::clients::{Rejection, grpc_message};
use crate::attack::suite::{Attacker, Pace};
use flate2::{Compress, Compression, FlushCompress};
use frontdesk_client::{GatewayConnection, Transport};
use frontdesk_proto::v1::ApplyConfigurationRequest;
use http::HeaderValue;
use prost::Message as _;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

const GZIP_HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff];

/// Sends each kind of bomb in turn. Only the uploaded file may be accepted: it is never unpacked.
pub(super) async fn send_bombs(attacker: &Attacker) -> Result<(), Rejection> {
    let chat = attacker.start_chat().await?;
    let client = &attacker.client;
    let supervisor = client.sign_in(&attacker.site.stolen_supervisor).await?;
    let mebibyte = deflate_one_mebibyte();
    // Each is nearly as large as its place allows.
    let gzip_of = |mebibytes| [&GZIP_HEADER[..], &mebibyte.repeat(mebibytes)].concat();
    let zip_file = [&b"PK\x03\x04\x14\0\0\0\x08\0"[..], &[0; 20], &mebibyte.repeat(1_024)].concat();
    let send_all_kinds = async |_| {
        let gzip_request =
            |path| client.build_json_request(path).header("content-encoding", "gzip");
        let upload = client.build_upload_request(&chat.id, &chat.token);
        let upload = upload.header("content-encoding", "deflate");
        // Counted at once: the rounds whose upload was rejected get ahead in the slow line for YAML.
        attacker.count(client.call(upload, zip_file.clone()).await.map(drop));

        let results = vec![
            client.call(gzip_request("/v1/auth:issueVisitorToken"), gzip_of(30)).await.map(drop),
            client.call(gzip_request("/v1/auth:signIn"), gzip_of(30)).await.map(drop),
            send_compressed_grpc_message(attacker, &gzip_of(1_024)).await,
            send_compressed_websocket_frame(attacker, &mebibyte.repeat(60)).await,
            send_repeated_headers(attacker).await,
            send_empty_frames(attacker).await,
            send_yaml_aliases(attacker, &supervisor).await,
        ];
        attacker.count_all(results)
    };
    attacker.repeat(Pace { at_once: 8, per_second: 30 }, send_all_kinds).await
}

/// About 1 KiB of Deflate that may be repeated. It stands for spaces, which JSON allows anywhere.
fn deflate_one_mebibyte() -> Vec<u8> {
    let mut block = Vec::with_capacity(64 * 1024);
    Compress::new(Compression::default(), false)
        .compress_vec(&vec![b' '; 1024 * 1024], &mut block, FlushCompress::Full)
        .expect("cannot compress");
    block
}

async fn send_compressed_grpc_message(attacker: &Attacker, gzip: &[u8]) -> Result<(), Rejection> {
    let mut message = grpc_message(gzip);
    message[0] = 1;
    let request = attacker.client.build_grpc_request("AuthService/SignIn", "");
    attacker.client.call(request.header("grpc-encoding", "gzip"), message).await.map(drop)
}

async fn send_compressed_websocket_frame(
    attacker: &Attacker,
    deflated: &[u8],
) -> Result<(), Rejection> {
    // A compressed text frame with a 16-bit length and a mask of zeros.
    let length = (deflated.len() as u16).to_be_bytes();
    let frame = [&[0xc1, 0xfe][..], &length, &[0; 4], deflated].concat();
    let mut socket = attacker.client.open_raw_websocket().await?;
    socket.write_all(&frame).await?;
    while socket.read(&mut [0; 1_024]).await? > 0 {}
    Err(Rejection::other("WebSocket closed"))
}

/// HTTP/2 sends a repeated header as one byte, so these 3 MB take 4 KB.
async fn send_repeated_headers(attacker: &Attacker) -> Result<(), Rejection> {
    // On a connection of its own, because the server may close it.
    let client = attacker.client.with_closed_window();
    let value = HeaderValue::from_str(&"a".repeat(3_000)).map_err(Rejection::other)?;
    let request = client.build_json_request("/v1/auth:issueVisitorToken");
    let request = (0..1_000).fold(request, |request, _| request.header("x-bomb", value.clone()));
    let response = client.send_request(request, "").await?.await?;
    Err(Rejection::Http(response.status(), String::new()))
}

/// An empty frame takes two bytes in Protobuf, and hundreds in memory.
async fn send_empty_frames(attacker: &Attacker) -> Result<(), Rejection> {
    let address = attacker.client.gateway_address();
    let batch = [0x0a, 0].repeat(32_000);
    let opening = GatewayConnection::open_with_first_batch(
        Transport::WebSocketProtobuf,
        &address,
        batch.into(),
    );
    let mut connection = opening.await.map_err(Rejection::other)?;
    loop {
        connection.receiver.receive_batch().await?;
    }
}

/// Nine lists that each name the one before ten times make a billion entries.
async fn send_yaml_aliases(attacker: &Attacker, supervisor: &str) -> Result<(), Rejection> {
    let mut document = "queues: [{ name: general }]\nroutes:\n- name: bomb\n  queue: general\n  \
        when:\n    attributes:\n      a0: &a0 [a]\n"
        .to_owned();
    for level in 1..=9 {
        let aliases = vec![format!("*a{}", level - 1); 10].join(", ");
        document += &format!("      a{level}: &a{level} [{aliases}]\n");
    }
    let apply = ApplyConfigurationRequest { document, dry_run: true, ..Default::default() };
    let request =
        attacker.client.build_grpc_request("ConfigurationService/ApplyConfiguration", supervisor);
    attacker.client.call(request, grpc_message(&apply.encode_to_vec())).await.map(drop)
}
