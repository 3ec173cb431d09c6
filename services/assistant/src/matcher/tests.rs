//! Tests the matcher on a small shop.

use super::*;
use frontdesk_core::article_matcher::MIN_OFFER_CONFIDENCE;

pub(crate) fn article(number: u128) -> ArticleId {
    uuid::Uuid::from_u128(number).to_string().parse().unwrap()
}

pub(crate) fn shop_examples() -> Vec<(ArticleId, String)> {
    let articles = [
        ["Refunds", "How do I get my money back?", "Rückerstattung", "如何申请退款"],
        ["Delivery", "When does my parcel arrive?", "Lieferzeit", "包裹什么时候到"],
        ["Your password", "How do I sign in?", "Passwort vergessen", "忘记密码"],
    ];
    (1..).zip(articles).flat_map(|(n, texts)| texts.map(|text| (article(n), text.into()))).collect()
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
        let best = matcher.find_articles(question, None)[0];
        assert_eq!(best.article, article(expected), "{question}");
        assert!(best.confidence > MIN_OFFER_CONFIDENCE, "{question}: {best:?}");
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
    let matcher = Matcher::fit(vec![(article(1), "Refund".into()), (article(2), "Gift".into())]);
    let classifier =
        matcher.fit_embeddings(|text| if text == "Refund" { &[1.0, 0.0] } else { &[0.0, 1.0] });
    let best = matcher.find_articles("Верните деньги за gift", Some((&classifier, &[0.8, 0.6])))[0];
    assert_eq!(best.article, article(1));
    assert!(best.confidence > 0.5, "{best:?}");
}
