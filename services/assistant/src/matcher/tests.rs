//! Tests the matcher on a small shop.

use super::*;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::knowledge::article_matcher::{
    MIN_OFFER_CONFIDENCE, PassageKind, SURE_CONFIDENCE, SitePassages,
};
use frontdesk_desk_core::knowledge::articles::{Article, ArticleText};
use std::sync::Arc;

pub(crate) fn article(number: u128) -> ArticleId {
    uuid::Uuid::from_u128(number).to_string().parse().unwrap()
}

pub(crate) fn example(number: u128, text: &str) -> Passage {
    let article = Some(article(number));
    Passage { article, kind: PassageKind::Example, text: text.into(), at: Timestamp::ZERO }
}

pub(crate) fn shop_examples() -> Vec<Passage> {
    let articles = [
        ["Refunds", "How do I get my money back?", "Rückerstattung", "如何申请退款"],
        ["Delivery", "When does my parcel arrive?", "Lieferzeit", "包裹什么时候到"],
        ["Your password", "How do I sign in?", "Passwort vergessen", "忘记密码"],
    ];
    (1..).zip(articles).flat_map(|(n, texts)| texts.map(|text| example(n, text))).collect()
}

#[test]
fn letters_survive_typing_errors_compounds_and_missing_spaces() {
    let matcher = Matcher::fit(shop_examples());
    for (question, expected) in [
        ("mony bak", 1),
        ("ERSTATTUNGSANTRAG", 1),
        ("我要退款", 1),
        ("my parcle", 2),
        ("pasword", 3),
    ] {
        let matches = matcher.find_articles(question, None);

        let (best, others) = matches.split_first().unwrap();
        assert_eq!(best.article, article(expected), "{question}");
        let is_clear = others.iter().all(|other| best.confidence > 2.0 * other.confidence);
        assert!(is_clear, "{question}: {matches:?}");
    }
}

#[test]
fn only_article_is_not_certain_for_every_question() {
    let matcher = Matcher::fit(shop_examples()[..2].to_vec());
    assert!(matcher.find_articles("how do i get my money back", None)[0].confidence > 0.9);
    assert!(
        matcher.find_articles("Which sizes are made?", None)[0].confidence < MIN_OFFER_CONFIDENCE
    );
    for question in ["", "?!", "👍", "Привет"] {
        assert_eq!(matcher.find_articles(question, None), []);
    }
    assert_eq!(Matcher::fit(Vec::new()).find_articles("Refunds", None), []);
}

#[test]
fn embeddings_decide_in_a_foreign_language() {
    let matcher = Matcher::fit(vec![example(1, "Refund"), example(2, "Gift")]);
    let meanings = Meanings::fit(&matcher, vec![Some([1.0, 0.0].into()), Some([0.0, 1.0].into())]);
    let best = matcher.find_articles("Верните деньги за gift", Some((&meanings, &[0.96, 0.28])))[0];
    assert_eq!(best.article, article(1));
    assert!(best.confidence > 0.5, "{best:?}");
}

fn payment_article(updated_at: Timestamp) -> Arc<Article> {
    let body = "We take PayPal.\n## Your card was declined\nAsk your bank.\n\
        ## Companies\nWe send an invoice with your VAT number.";
    let text = ArticleText::new("en".parse().unwrap(), "Payment", body);
    Arc::new(Article { updated_at, ..Article::new(article(4), "payment", vec![text]) })
}

#[test]
fn section_is_found_without_an_example_and_before_it_is_embedded() {
    let articles = [payment_article(Timestamp::ZERO)];
    let sections = SitePassages::collect(1, &articles, Vec::new()).public;
    let matcher = Matcher::fit([shop_examples(), sections].concat());
    let mut embeddings = vec![None; matcher.passages().len()];
    embeddings[0] = Some([1.0, 0.0].into());
    let meanings = Meanings::fit(&matcher, embeddings);

    for embedding in [None, Some((&meanings, &[0.0, 1.0][..]))] {
        for (question, anchor) in [
            ("my card is declined", "your-card-was-declined"),
            ("invoice with VAT", "companies"),
            ("Do you take PayPal?", ""),
        ] {
            let best = matcher.find_articles(question, embedding)[0];
            assert!(best.article == article(4) && best.confidence > MIN_OFFER_CONFIDENCE);
            assert_eq!(articles[0].public_section(best.section, "en").unwrap().1.anchor, anchor);
        }
    }
}

const ACCOUNT_BODY: &str = "Open Privacy, and choose Delete account.\n\nWe keep only your invoices.\n\
    ## Newsletter\nClick the link at its end.\n## Your data\nDownload a copy under Privacy.";

/// The text that a question gets from this article on a site with one other, and the confidence.
fn read_reply(text: &ArticleText, question: &str) -> (String, f32) {
    let account = Arc::new(Article::new(article(5), "account", vec![text.clone()]));
    let articles = [account.clone(), payment_article(Timestamp::ZERO)];
    let matcher = Matcher::fit(SitePassages::collect(1, &articles, Vec::new()).public);

    let best = matcher.find_articles(question, None)[0];

    assert_eq!(best.article, account.id, "{question}");
    (account.public_section(best.section, "en").unwrap().1.markdown, best.confidence)
}

#[test]
fn examples_and_a_short_answer_never_hide_the_passage() {
    let plain = ArticleText::new("en".parse().unwrap(), "Delete your account", ACCOUNT_BODY);
    let examples = ["How do I stop the newsletter?", "Close my account"].map(String::from).into();
    let taught =
        ArticleText { examples, short_answer: "Ask us to delete it.".into(), ..plain.clone() };

    for (question, passage) in [
        ("How do I stop the newsletter?", "Click the link"),
        ("Do you keep invoices after I delete my account?", "We keep only"),
    ] {
        let (before, confidence_before) = read_reply(&plain, question);
        let (after, confidence_after) = read_reply(&taught, question);

        assert!(before.contains(passage), "{question}: {before}");
        assert_eq!(after, before);
        assert!(confidence_after >= confidence_before - 0.01, "{question}");
    }
    assert_eq!(read_reply(&taught, "Delete your account").0, "Ask us to delete it.");
}

#[test]
fn doubt_about_the_section_sends_a_short_article_whole_and_lowers_a_long_one() {
    let body = "Plan ahead.\n## Norway\nParcels to Norway pay customs.\n\
        ## Iceland\nParcels to Iceland pay customs.";
    let short = ArticleText::new("en".parse().unwrap(), "Abroad", body);
    let long = ArticleText {
        body: format!("{body}\n## More\n{}", "Read on. ".repeat(130)),
        ..short.clone()
    };

    let (whole, whole_confidence) = read_reply(&short, "parcels abroad, pay customs?");
    let (part, part_confidence) = read_reply(&long, "parcels abroad, pay customs?");

    assert!(whole.contains("Norway") && whole.contains("Iceland"), "{whole}");
    assert!(whole_confidence >= SURE_CONFIDENCE, "{whole_confidence}");
    assert!(part.starts_with("Parcels to") && part_confidence < SURE_CONFIDENCE, "{part}");
}

#[test]
fn no_article_holds_until_the_team_writes_one() {
    let is_offered = |question: &str, written_at| {
        let text = "My loyalty card was declined".into();
        let kind = PassageKind::SortedQuestion;
        let sorted = Passage { article: None, kind, text, at: Timestamp::from_millis(2) };
        let articles = [payment_article(Timestamp::from_millis(written_at))];
        let matcher = Matcher::fit(SitePassages::collect(1, &articles, vec![sorted]).public);
        matcher.find_articles(question, None)[0].confidence >= MIN_OFFER_CONFIDENCE
    };

    assert!(!is_offered("My loyalty card was declined", 1));
    assert!(!is_offered("loyalty card declined, why?", 1));
    assert!(is_offered("Your card was declined", 1));
    assert!(is_offered("My loyalty card was declined", 3));
}
