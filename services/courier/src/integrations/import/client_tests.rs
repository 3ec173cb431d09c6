//! Tests of the requests to an old desk, against servers on this machine.

use super::client::ImportSourceClient;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::integrations::import_jobs::ImportSourceFailure;
use frontdesk_desk_rpc::import_sources::{ImportSourceAccess, ImportSourceCredential};
use frontdesk_proto::v1;
use frontdesk_runtime::outbound::OutboundClient;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;

const TOKEN: &str = "secret-token";

/// Returns the server's address. Without a body, it answers with the text of the request.
async fn start_server(head: &str, body: Option<&'static str>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("http://{}", listener.local_addr().unwrap());
    let head = format!("HTTP/1.1 {head}\r\nconnection: close\r\n\r\n");
    frontdesk_runtime::tasks::spawn("test.import_source", async move {
        while let Ok((mut socket, _)) = listener.accept().await {
            let mut request = String::new();
            while !request.ends_with("\r\n\r\n") {
                request.push(socket.read_u8().await.unwrap().into());
            }
            let answer = format!("{head}{}", body.unwrap_or(&request));
            socket.write_all(answer.as_bytes()).await.unwrap();
        }
    });
    address
}

fn client_of(url: &str) -> ImportSourceClient {
    let http = OutboundClient::new(Vec::new(), None).unwrap().for_operator();
    let login = v1::ImportLogin { url: url.into(), ..Default::default() };
    let credential =
        ImportSourceCredential { url: url.into(), header: "key".into(), value: TOKEN.into() };
    ImportSourceClient::new(
        http,
        Default::default(),
        ImportSourceAccess { site: "demo".parse().unwrap(), login, credentials: vec![credential] },
    )
}

async fn file_gets_token(desk: &str, address: &str) -> bool {
    let client = client_of(desk);
    let url = client.resolve_address(address).unwrap();
    let request = client.get_file(url, &|url| url.path() == "/file", 1_000).await.unwrap();
    String::from_utf8(request).unwrap().contains(TOKEN)
}

#[tokio::test]
async fn import_token_reaches_only_the_files_of_its_own_origin() {
    let echo = start_server("200 OK", None).await;
    let redirecting = start_server(&format!("302 Found\r\nlocation: {echo}/file"), None).await;

    assert!(file_gets_token(&echo, "/file").await);
    assert!(!file_gets_token(&echo, "/users").await);
    assert!(!file_gets_token(&echo, &format!("{redirecting}/file")).await);
    assert!(!file_gets_token(&redirecting, "/file").await);
    assert!(!file_gets_token(&redirecting, &format!("{echo}/file")).await);
}

#[tokio::test]
async fn import_follows_no_link_of_the_api_to_another_origin() {
    let other = start_server("200 OK", Some("{}")).await;
    let desk = client_of(&start_server(&format!("302 Found\r\nlocation: {other}"), None).await);

    for address in ["/tickets", other.as_str()] {
        assert!(matches!(desk.get_json(address).await, Err(ImportSourceFailure::Unusable(_))));
    }
}

#[tokio::test]
async fn rate_limit_is_read_in_each_form() {
    for header in [
        "retry-after: 30",
        "retry-after: Thu, 01 Jan 1970 00:01:30 GMT",
        "x-ratelimit-retry-after: 30",
        "x-ratelimit-reset: 90",
    ] {
        let head = format!("429 Slow\r\ndate: Thu, 01 Jan 1970 00:01:00 GMT\r\n{header}");
        let answer = client_of(&start_server(&head, None).await).get_json("/").await;

        let retry_after = Some(Millis::from_secs(30));
        assert_eq!(answer, Err(ImportSourceFailure::Busy { retry_after }), "{header}");
    }
}

#[tokio::test]
async fn half_an_emoji_costs_no_page() {
    let desk = start_server("200 OK", Some(r#""\ud83d\ude00 \\ud83d \ud83d""#)).await;

    assert_eq!(client_of(&desk).get_json("/").await.unwrap(), "😀 \\ud83d \u{fffd}");
}
