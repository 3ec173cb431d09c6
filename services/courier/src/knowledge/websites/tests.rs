//! Reads pages as generators write them, and as an attacker would.

use super::*;
use frontdesk_desk_core::knowledge::articles::render_article;
use frontdesk_desk_core::knowledge::websites::CrawledPage;

const TEXT: &str = "We refund you within two working days.";

fn read_html(html: impl AsRef<[u8]>) -> Result<CrawledPage, PageOutcome> {
    let url = "https://shop.example/help/returns".parse().unwrap();
    let document = parsing::parse_html(&parsing::decode_page(html.as_ref(), "text/html", ""))?;
    match main_content::read_page(document, &url, "") {
        WebResource::Page { content, .. } => content,
        _ => Err(PageOutcome::Redirected),
    }
}

#[test]
fn content_keeps_its_structure_with_and_without_a_landmark() {
    for element in ["main", "div"] {
        let page = read_html(format!(
            "<html lang=de-AT><title>Shop</title><nav><a href=/>Menu</a></nav><{element}>
            <h1>Returns<a href=#top>¶</a></h1><p>{TEXT} <a href=costs>Costs</a> <img src=box.png alt=Box>
            <h2 id=Own_id>Steps</h2><ol><li>Pack<li>Send</ol><pre>one<br>  two</pre>
            <section id=fees><h2>Prices</h2><table><tr><th>Land<th>Fee<tr><td>Spain<td>4</table></section>
            <details id=gifts><summary>And gifts?</summary>The same.</details></{element}><footer>Menu</footer>"
        ))
        .unwrap();

        assert_eq!((page.title.as_str(), page.language), ("Returns", "de".parse().ok()));
        assert_eq!(page.pictures, ["https://shop.example/help/box.png"]);
        assert!(!page.markdown.contains("Menu"));
        for part in [
            "[Costs](https://shop.example/help/costs)",
            "## Steps {#Own_id}",
            "1. Pack\n",
            "```\none\n  two\n```",
            "## Prices {#fees}",
            "| Spain | 4 |",
            "### And gifts? {#gifts}",
        ] {
            assert!(page.markdown.contains(part), "{element} lacks {part}: {}", page.markdown);
        }
    }
}

#[test]
fn unusable_page_names_its_reason() {
    for (html, outcome) in [
        (
            "<div id=app>Loading…</div><script src=app.js></script>".into(),
            PageOutcome::NeedsJavascript,
        ),
        (format!("<meta name=ROBOTS content=noindex>{TEXT}"), PageOutcome::Disallowed),
        ("<meta http-equiv=Refresh content='0; URL=new'>".into(), PageOutcome::Redirected),
        (format!("<main><a href=a>{TEXT}</a></main>"), PageOutcome::NoText),
        (
            format!("<p><a href={}>{}", "a".repeat(50_000), "<p>x".repeat(100)),
            PageOutcome::TooLarge,
        ),
        ("<blockquote>".repeat(100_000), PageOutcome::Broken),
        ("\0\u{1}".repeat(100), PageOutcome::Broken),
    ] {
        assert_eq!(read_html(&html), Err(outcome), "{html:.80}");
    }
}

#[test]
fn long_page_is_shortened_and_old_encoding_is_read() {
    let long = read_html(format!("<main>{}", format!("<p>{}", TEXT.repeat(30)).repeat(100)));
    let old = read_html(b"<meta charset='iso-8859-1'><main>Sie bekommen Ihr Geld zur\xfcck.");

    assert!(long.unwrap().is_shortened);
    assert_eq!(old.unwrap().markdown, "Sie bekommen Ihr Geld zurück.");
}

#[test]
fn page_is_read_in_its_declared_or_detected_encoding() {
    let text = "Twoja przesyłka się spóźnia, więc zwrócimy pieniądze.";
    let pragma = "<META HTTP-EQUIV=Content-Type CONTENT='text/html; charset=ISO-8859-2'>";
    for (encoding, content_type, head) in [
        (encoding_rs::WINDOWS_1250, "text/html", ""),
        (encoding_rs::ISO_8859_2, "text/html", pragma),
        (encoding_rs::ISO_8859_13, "text/html", "<script></script><meta charset = iso-8859-13>"),
        (encoding_rs::ISO_8859_13, "text/html; charset=\"iso-8859-13\"", pragma),
        (encoding_rs::WINDOWS_1250, "", "<!-- charset=koi8-r -->"),
        (encoding_rs::UTF_8, "text/html; charset=iso-8859-1", ""),
        (encoding_rs::UTF_8, "text/html", "<meta charset=utf-16>"),
    ] {
        let page = format!("{head}<p>{text}");
        let decoded = parsing::decode_page(&encoding.encode(&page).0, content_type, "shop.example");
        assert_eq!(decoded, page, "{content_type}");
    }
}

#[test]
fn crawled_page_brings_no_script_and_no_foreign_picture() {
    let page = read_html(format!(
        "<main><p>{TEXT} &lt;script> <a href='javascript:evil()'>Go</a><img src=//ads.example/a.png>
        <h2 id='a) [evil](b'>More</h2><p hidden>evil<script>evil()</script>"
    ));

    let html = render_article(&page.unwrap().markdown, str::to_owned);

    assert!(["evil", "<script", "<img"].iter().all(|part| !html.contains(part)), "{html}");
}

#[test]
fn copies_of_an_unclosed_tag_have_few_attributes() {
    let names = String::from_iter((0..500).map(|number| format!(" a{number}")));

    let document = parsing::parse_html(&format!("<p><b{names}>x<p>y")).unwrap();

    assert_eq!(document.select("b").last().attrs().len(), 20);
}

#[test]
fn price_keeps_its_meaning() {
    let page = read_html("<main>A box of tea costs <del>10</del><s>7</s>4<sup>99</sup> EUR");
    assert_eq!(page.unwrap().markdown, "A box of tea costs 4⁹⁹ EUR");
}

#[test]
fn rule_for_another_crawler_is_ignored() {
    let url = "https://shop.example/help".parse().unwrap();
    for (header, is_read) in [
        ("googlebot: nofollow, noindex", true),
        ("googlebot: nofollow, Frontdesk: noindex", false),
        ("max-snippet: 5, noindex", false),
    ] {
        let document = parsing::parse_html(&format!("<main>{TEXT}")).unwrap();
        let page = main_content::read_page(document, &url, header);
        assert_eq!(matches!(page, WebResource::Page { content: Ok(_), .. }), is_read, "{header}");
    }
}

#[test]
fn sitemap_lists_pages_and_sitemaps() {
    let xml =
        b"<url><loc> a?b&amp;c </loc><lastmod>1</lastmod></url><sitemap><loc>d</loc></sitemap><";

    let expected = WebResource::Sitemap { pages: vec!["a?b&c".into()], sitemaps: vec!["d".into()] };
    assert_eq!(parsing::parse_sitemap(xml), Ok(expected));
}
