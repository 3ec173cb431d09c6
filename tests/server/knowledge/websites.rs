//! Crawls a small website with bad pages over HTTP, and follows its changes.

use axum::Router;
use axum::http::{StatusCode, Uri};
use axum::response::{Html, IntoResponse as _, Redirect, Response};
use frontdesk_tests::caller::TestCaller;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::TestServer;
use serde_json::{Value, json};
use tokio::sync::watch;

const PHOTO: &[u8] = include_bytes!("../../../services/desk/src/sites/images/samples/photo.png");
const START_PAGE: &str = "<main><h1>Help</h1><p>Welcome to our tea shop. <a href=refunds>Money</a>
    <a href=huge>1</a> <a href=away>2</a> <img src=box.png> <img src=away>";

/// Without a text about refunds, the website is closed.
fn answer_request(path: &str, refunds: &str) -> Response {
    match path {
        _ if refunds.is_empty() => StatusCode::FORBIDDEN.into_response(),
        "/" => Html(START_PAGE).into_response(),
        "/refunds" => Html(format!("<main><h1>Refunds</h1><p>{refunds}")).into_response(),
        "/huge" => Html("a".repeat(5 << 20)).into_response(),
        "/away" => Redirect::temporary("http://192.0.2.1/").into_response(),
        "/box.png" => PHOTO.into_response(),
        _ => StatusCode::NOT_FOUND.into_response(),
    }
}

pub(crate) async fn serve_on_loopback(router: Router) -> String {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("no port");
    let url = format!("http://{}/", listener.local_addr().expect("no address"));
    tokio::spawn(axum::serve(listener, router).into_future());
    url
}

async fn start_website() -> (String, watch::Sender<&'static str>) {
    let (sender, refunds) = watch::channel("We refund within five days.");
    let answer = move |uri: Uri| std::future::ready(answer_request(uri.path(), &refunds.borrow()));
    (serve_on_loopback(Router::new().fallback(answer)).await, sender)
}

pub(crate) async fn crawl(staff: &TestCaller, request: Value) -> Value {
    staff.call_json("CrawlWebsite", request).await;
    let ended = wait_until("the end of the crawl", || async {
        let website = staff.call_json("ListWebsites", json!({})).await["websites"][0].take();
        website["crawling"].is_null().then_some(website)
    });
    ended.await
}

pub(crate) async fn read_article(staff: &TestCaller, title: &str) -> Value {
    let list =
        staff.call_json("ListArticles", json!({ "query": title, "includeSources": true })).await;
    staff.call_json("GetArticle", json!({ "articleId": list["articles"][0]["articleId"] })).await
}

#[tokio::test(flavor = "multi_thread")]
async fn sources_follow_their_website_until_they_are_copied() {
    let server = TestServer::start().await;
    let staff = server.supervisor().await;
    let (url, refunds) = start_website().await;

    let website = crawl(&staff, json!({ "url": url })).await;
    let outcomes = website["report"].as_array().unwrap().iter().map(|group| &group["outcome"]);
    assert_eq!(Vec::from_iter(outcomes), ["read", "too_large", "outside"]);
    assert_eq!(staff.call_json("ListArticles", json!({})).await.get("articles"), None);

    refunds.send_replace("We refund within two days.");
    crawl(&staff, json!({ "url": url })).await;
    refunds.send_replace("");
    assert_eq!(crawl(&staff, json!({ "url": url })).await["failure"]["detail"], "HTTP 403");
    let source = read_article(&staff, "Refunds").await;
    assert_eq!(source["texts"][0]["body"], "We refund within two days.");
    assert_eq!(source["sourceUrl"], format!("{url}refunds"));
    assert_eq!(read_article(&staff, "Help").await["version"], 1);
    let deletion = json!({ "articleId": source["articleId"] });
    assert_ne!(staff.call_over_http("DeleteArticle", deletion).await.status, 200);

    for text in ["We refund on the same day.", "No crawl changes a copy."] {
        refunds.send_replace(text);
        crawl(&staff, json!({ "url": url, "copy": true })).await;
    }
    staff.call_json("RemoveWebsite", json!({ "url": url })).await;
    let start = read_article(&staff, "Help").await.to_string();
    assert!(start.contains("[Money](refunds)") && start.contains("](/v1/images/"), "{start}");
    assert_eq!(
        read_article(&staff, "Refunds").await["texts"][0]["body"],
        "We refund on the same day."
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn crawl_follows_no_redirect_to_a_private_address() {
    let server = TestServer::start().await;
    let (url, _refunds) = start_website().await;

    let website = crawl(&server.supervisor().await, json!({ "url": format!("{url}away") })).await;

    assert_eq!(website["failure"]["outcome"], "private_address");
}
