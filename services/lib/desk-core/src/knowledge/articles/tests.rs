//! Tests the choice of texts and the renderer.

use super::*;

fn refunds() -> Article {
    let body = "# Money\n\n![A coin](coin.png)\n\nWe **pay**.\n\n- a\n  - b";
    let texts = ["en", "de"].map(|code| ArticleText::new(code.parse().unwrap(), code, body));
    Article::new(ArticleId::from_uuid(uuid::Uuid::nil()), "refunds", texts.into())
}

#[test]
fn customers_get_no_draft_and_no_article_for_staff() {
    let mut article = refunds();
    assert_eq!(article.public_text("de-AT").unwrap().title, "de");
    article.texts[1].draft = true;
    assert_eq!(article.public_text("de-AT").unwrap().title, "en");
    article.staff_only = true;
    assert!(article.public_text("en").is_none() && !article.is_public());
}

#[test]
fn patterns_match_the_path_or_the_address() {
    let article = Article { pages: vec!["/cart".into(), "https://b.*".into()], ..refunds() };
    assert!(article.suits_page("https://a.example/cart?x") && article.suits_page("https://b.de"));
    assert!(!article.suits_page("https://a.example/old/cart"));
}

#[test]
fn answer_includes_the_list_that_it_announces() {
    for (body, answer) in [
        ("Pay by:\n\n- card\n- cash\n\nThanks.", "Pay by:\n\n- card\n- cash"),
        ("Pay by:\n\n- card <!-- secret -->", "Pay by:"),
    ] {
        assert_eq!(ArticleText::new("en".parse().unwrap(), "Pay", body).chat_answer(), answer);
    }
}

#[test]
fn body_gives_an_answer_and_plain_text() {
    let text = &refunds().texts[0];
    assert_eq!(text.chat_answer(), "We **pay**.");
    assert_eq!(article_plain_text(&text.body), "Money\nA coin\nWe pay.\na\nb");
    assert_eq!(article_plain_text("In 5 days. ~~It is **free**.~~"), "In 5 days.");
}

#[test]
fn html_keeps_its_lines_and_links() {
    let body = "<h5 title=\"a > b\">Order 12</h5><h5>34 items</h5>\n\n\
        Ask <A HREF=\"https://a.example\">us</A>, <your name>.";
    let text = "Order 12\n34 items\nAsk us <https://a.example>, <your name>.";
    assert_eq!(article_plain_text(body), text);
}

#[test]
fn short_table_cannot_become_a_huge_page() {
    let render = |size| {
        let table = ["|a", "|-", "a\n"].map(|part| part.repeat(size)).join("\n");
        render_article(&table, str::to_owned)
    };
    assert!(render(20).starts_with("<table") && render(300).len() < 10_000);
}

#[test]
fn rendered_markdown_runs_nothing_and_loads_nothing_foreign() {
    for (markdown, html) in [
        ("<script>a()</script>", "<p>&lt;script&gt;a()&lt;/script&gt;</p>"),
        ("a <iframe src=b>", "<p>a &lt;iframe src=b&gt;</p>"),
        ("<div onclick=a()><!-- b\n> -->c</div>", "<p>c</p>"),
        ("[a](JavaScript:b) [c](java&#9;script:d) ![e](data:image/png,f)", "<p>a c e</p>"),
        ("<javascript://relative.invalid/>", "<p>javascript://relative.invalid/</p>"),
        ("![a](//evil.example/b)", "<p><a href=\"//evil.example/b\">a</a></p>"),
        ("# A {#b .c onclick=d}\n# B", "<h2 id=\"b\">A</h2>\n<h2 id=\"b-1\">B</h2>"),
        ("[![a](b)](c)", "<p><a href=\"/help/c\"><img src=\"/help/b\" alt=\"a\" /></a></p>"),
    ] {
        assert_eq!(render_article(markdown, |address| format!("/help/{address}")).trim(), html);
    }
}
