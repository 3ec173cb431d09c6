//! Tests what the server keeps of a web page's input, and what it tells the visitor.

use frontdesk_client::Transport;
use frontdesk_proto::v1::StartConversation;
use frontdesk_proto::v1::event::Body;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::{ServerOptions, TestServer};

const TRANSPORT: Transport = Transport::WebSocketJson;

#[tokio::test(flavor = "multi_thread")]
async fn chat_starts_despite_mistakes_and_stores_no_secret_of_the_address() {
    let options = ServerOptions::default().expect_log_event("gateway.page_input_corrected");
    let server = options.start_server().await;
    server.replace_document("page_parameters: [sku]\nqueues: [{ name: general }]\n");
    let mut visitor = server.connect_visitor(TRANSPORT).await;
    let start = StartConversation {
        queue: "sales".into(),
        attributes: [("cart".to_owned(), "x".repeat(1_100))].into(),
        page: "https://ada:SECRET@shop.example/?reset=SECRET&sku=7#access_token=SECRET".into(),
        ..Default::default()
    };
    let state = visitor.request_or_panic(start).await;
    assert_eq!(state.queue, "general");
    assert_eq!(
        state.warnings,
        [
            "the site has no queue \"sales\", so the queue was ignored",
            "the attribute \"cart\" was cut to 1,024 bytes"
        ]
    );

    let first = visitor.read_history(&state.conversation_id).await.swap_remove(0).event;
    let Some(Body::Started(started)) = first.and_then(|event| event.body) else {
        panic!("the first event is not Started")
    };
    assert_eq!(started.page, "https://shop.example/?sku=7");
    assert_eq!(started.attributes["cart"].len(), 1_024);
    wait_until("the operator's log line", || async {
        server.process().output_lines().into_iter().find(|line| line.contains("has no queue"))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn site_restricts_kinds_of_files_and_the_rejection_names_them() {
    let server = TestServer::start().await;
    let document = "file_extensions: [PDF, heic]\nqueues: [{ name: general }]\n";
    server.replace_document(document);
    let token = server.request_visitor_token().await.token;
    let (mut visitor, welcome) = server.connect_and_resume(TRANSPORT, &token, Vec::new()).await;
    assert_eq!(welcome.file_extensions, ["pdf", "heic"]);
    let id = visitor.start_conversation("Look").await.conversation_id;
    for (name, status) in [("photo.HEIC", 201), ("bill.pdf.exe", 415), ("pdf", 415)] {
        let bytes = b"\0\0\0\x18ftypheic\0\0\0\0mif1heic".as_slice();
        let answer = server.caller(&token).upload_file(&id, name, bytes).await;
        assert_eq!(answer.status, status, "{name}");
        assert_eq!(answer.body_text().contains("pdf, heic"), status == 415, "{name}");
    }
}
