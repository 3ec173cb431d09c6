//! Crawls real manuals, which MkDocs, Sphinx and rustdoc have built.

use crate::server::knowledge::websites::{crawl, read_article, serve_on_loopback};
use axum::Router;
use axum::http::{StatusCode, Uri};
use axum::response::Html;
use frontdesk_tests::server::TestServer;
use serde_json::{Value, json};

const MANUALS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../target/tools/manuals/usr/share/doc");

#[tokio::test(flavor = "multi_thread")]
async fn real_manuals_keep_their_anchors_and_code() {
    let server = TestServer::start().await;
    let staff = server.supervisor().await;
    let read_file = |uri: Uri| async move {
        let content = tokio::fs::read(format!("{MANUALS}{}", uri.path())).await;
        content.map(Html).map_err(|_| StatusCode::NOT_FOUND)
    };
    let origin = serve_on_loopback(Router::new().fallback(read_file)).await;

    for (folder, title, heading, furniture) in [
        ("mkdocs/html", "Deploying your docs", "Custom Domains {#custom-domains}", "Keyboard"),
        ("patroni/html", "Patroni REST API", "Config endpoint {#config-endpoint}", "Sphinx"),
        ("cargo/doc/quote", "format_ident", "Panics {#panics}", "logo"),
    ] {
        let request = json!({ "url": format!("{origin}{folder}/index.html") });
        assert_eq!(crawl(&staff, request.clone()).await["failure"], Value::Null);

        let body = read_article(&staff, title).await["texts"][0]["body"].to_string();
        assert!(
            body.contains(heading) && body.contains("```") && !body.contains(furniture),
            "{body}"
        );
        staff.call_json("RemoveWebsite", request).await;
    }
}
