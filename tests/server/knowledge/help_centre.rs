//! Tests what strangers get from a help centre.

use frontdesk_tests::server::TestServer;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn strangers_reach_only_public_articles() {
    let server = TestServer::start().await;
    let staff = server.supervisor().await;
    let http = server.http_client();
    server.apply_document("help_centre: { domain: Help.Shop.example }");

    for slug in ["open", "secret-staff", "secret-draft"] {
        let text = json!({
            "language": "de", "title": format!("Rückgabe <b>{slug}"), "category": "<b>",
            "body": "<script>x</script>\n\n[a](javascript:x)", "draft": slug.ends_with("draft"),
        });
        let article =
            json!({ "slug": slug, "staffOnly": slug.ends_with("staff"), "texts": [text] });
        staff.call_json("CreateArticle", json!({ "article": article })).await;
    }
    assert_eq!(http.get("/help/?q=a").await.header("location"), "./demo/?q=a");
    assert_eq!(http.get("/help/demo/").await.header("location"), "./de/");

    for path in ["de/", "de/?q=%22%3E%3Cb%3Eruck", "de/?category=%3Cb%3E", "fr/open", "sitemap.xml"]
    {
        let page = http.get(&format!("/help/demo/{path}")).await.expect_ok().body_text();
        assert!(page.contains("/open"), "{page}");
        for unwanted in ["secret", "<b>", "<script>", "javascript:"] {
            assert!(!page.contains(unwanted), "{unwanted} in {page}");
        }
    }

    for (path, home) in [("xx/", "./../de/"), ("deutsch", "./de/"), ("de/a/b", "./../../de/")] {
        let page = http.get(&format!("/help/demo/{path}")).await;
        assert_eq!(page.status, 404);
        assert!(page.body_text().contains(&format!("href=\"{home}\"")), "{}", page.body_text());
    }
    assert_eq!(http.get("/help/demo/de-AT/open").await.header("location"), "./../de/open");

    let sitemap = http.get("/help/demo/sitemap.xml").await;
    assert_eq!(sitemap.header("content-type"), "application/xml; charset=utf-8");
    assert!(sitemap.body_text().contains("<loc>https://help.shop.example/help/demo/de/open</loc>"));
    for slug in ["secret-staff", "secret-draft"] {
        assert_eq!(http.get(&format!("/help/demo/de/{slug}")).await.status, 404);
        let request = json!({ "siteKey": server.ready_message().site_key, "slug": slug });
        assert_eq!(http.post_json("/v1/help:read", &request).await.status, 404);
    }
    let hits = &staff.call_json("SearchArticles", json!({ "query": "secret" })).await["hits"];
    assert_eq!(
        json!([hits[0]["slug"], hits[0]["url"], hits[1]]),
        json!(["secret-staff", null, null])
    );
}
