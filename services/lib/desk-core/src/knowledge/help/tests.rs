//! Tests what visitors and the staff find in a library.

use super::*;
use crate::knowledge::article_matcher::ArticleMatch;
use frontdesk_core::ids::ArticleId;
use std::sync::Arc;

fn article(slug: &str, titles: &[(&str, &str)]) -> Arc<Article> {
    let texts = titles.iter().map(|(tag, title)| ArticleText::new(tag.parse().unwrap(), title, ""));
    let article = Article::new(ArticleId::from_uuid(uuid::Uuid::nil()), slug, texts.collect());
    Arc::new(Article { pages: vec!["/cart".into()], ..article })
}

fn list_slugs(library: &ArticleLibrary, query: &HelpQuery) -> Vec<String> {
    library.answer_visitor(query, "en-GB").links().map(|link| link.slug.clone()).collect()
}

#[test]
fn old_paths_and_links_lead_only_to_public_articles() {
    let articles = [("open", 12), ("staff", 13)].map(|(slug, number)| {
        let mut moved = Arc::unwrap_or_clone(article(slug, &[("en", "Refunds")]));
        moved.old_paths.insert(format!("/articles/{number}-Refunds"));
        moved.staff_only = slug == "staff";
        moved.texts[0].body = "[a](https://old.test/articles/12) [b](/articles/13)".into();
        Arc::new(moved)
    });
    let mut library = ArticleLibrary::default();
    library.replace_articles(&articles);

    let found = [
        "/articles/12-Refunds",
        "/articles/12-Other/",
        "/articles/12",
        "/articles/120",
        "/articles/13",
    ]
    .map(|path| list_slugs(&library, &HelpQuery::OldPath(path.into())).concat());
    let page = library.answer_visitor(&HelpQuery::Article("open".into()), "en");

    assert_eq!(found, ["open", "open", "open", "", ""]);
    assert_eq!(page.article.unwrap().1, "[a](open) [b](/articles/13)");
}

#[test]
fn search_finds_other_forms_and_languages_and_drops_common_words() {
    let mut articles =
        Vec::from_iter((0..9).map(|n| article(&n.to_string(), &[("en", "The shop")])));
    let titles =
        [("en", "Refunds: money back"), ("de", "Rückerstattungen"), ("zh", "如何申请退款")];
    articles.push(article("refunds", &titles));

    let mut library = ArticleLibrary::default();
    library.replace_articles(&articles);
    let search = |text: &str| list_slugs(&library, &HelpQuery::Search(text.into()));
    for text in ["退款", "退", "RUCKERSTATTUNG", "is the money back?", "refunded yet", "mo"] {
        assert_eq!(search(text), ["refunds"], "{text}");
    }
    assert_eq!(
        ["the shop", "the zebra", "mo zebra", "?"].map(|text| search(text).len()),
        [9, 0, 0, 0]
    );
}

#[test]
fn visitors_lose_an_article_that_becomes_a_draft_or_for_staff() {
    let mut articles = ["draft", "open", "staff"].map(|slug| article(slug, &[("en", "Refunds")]));
    let mut library = ArticleLibrary::default();
    library.replace_articles(&articles);

    // Enough changes to make the library build its index again.
    for _ in 0..6 {
        Arc::make_mut(&mut articles[0]).texts[0].draft = true;
        Arc::make_mut(&mut articles[2]).staff_only = true;
        library.replace_articles(&articles);

        for query in [
            HelpQuery::Overview,
            HelpQuery::Category { name: String::new(), page: 0 },
            HelpQuery::Search("refund".into()),
            HelpQuery::ForPage("https://shop.example/cart".into()),
            HelpQuery::Article("open".into()),
            HelpQuery::Sitemap,
        ] {
            assert_eq!(list_slugs(&library, &query), ["open"], "{query:?}");
        }
        assert_eq!(library.answer_visitor(&HelpQuery::Article("staff".into()), "en").article, None);
        assert_eq!(library.search_for_staff("refund", "en"), [&*articles[1], &*articles[2]]);
    }
    library.replace_articles(&articles[1..]);
    assert_eq!(list_slugs(&library, &HelpQuery::Search("refund".into())), ["open"]);
}

#[test]
fn excerpt_comes_only_from_the_beginning_of_an_article() {
    let long = article("long", &[("en", "Refunds")]);
    let mut text = long.texts[0].clone();
    for (headings, is_found) in [(10, true), (1_500, false), (20_000, false)] {
        text.body = format!("{}We refund.", "# a\n".repeat(headings));
        assert_eq!(ArticleLink::with_excerpt(&long, &text).excerpt == "We refund.", is_found);
    }
}

#[test]
fn matched_section_comes_first_unless_it_is_for_staff() {
    let mut articles = [article("pay", &[("en", "Payment")]), article("gift", &[("en", "Cards")])];
    Arc::make_mut(&mut articles[0]).texts[0].body = "Pay.\n## Declined\nAsk your bank.".into();
    let section = articles[0].texts[0].sections()[1].key;
    let found =
        ArticleMatch { article: articles[0].id, section, confidence: 0.5, uses_embeddings: true };

    for (staff_only, expected) in [(false, vec!["pay#declined", "gift"]), (true, vec!["gift"])] {
        Arc::make_mut(&mut articles[0]).staff_only = staff_only;
        let mut library = ArticleLibrary::default();
        library.replace_articles(&articles);

        let mut content = library.answer_visitor(&HelpQuery::Search("card".into()), "en");
        library.put_matches_first(&mut content, &[found], "en");

        let targets = content.links().map(|link| link.slug.clone() + &link.fragment());
        assert_eq!(Vec::from_iter(targets), expected);
    }
}

#[test]
fn overview_follows_the_positions_of_articles() {
    let placed = [("a", "A", 0), ("b", "Z", 0), ("c", "Z", 3), ("d", "M", 2), ("e", "Z", 1)];
    let articles = placed.map(|(slug, category, position)| {
        let mut article = Arc::unwrap_or_clone(article(slug, &[("en", "Refunds")]));
        article.texts[0].category = category.into();
        Arc::new(Article { position, ..article })
    });

    let mut library = ArticleLibrary::default();
    library.replace_articles(&articles);

    assert_eq!(list_slugs(&library, &HelpQuery::Overview), ["e", "c", "b", "d", "a"]);
}
