//! Tests the language of an answer.

use super::*;
use frontdesk_core::ids::ArticleId;

#[test]
fn answer_has_the_language_of_the_question() {
    let texts = [("en", "Money back by PayPal"), ("de", "Geld zurück per PayPal"), ("zh", "退款")];
    let texts = texts.map(|(tag, title)| ArticleText::new(tag.parse().unwrap(), title, ""));
    let article = Article::new(ArticleId::from_uuid(uuid::Uuid::nil()), "refunds", texts.into());
    let choose = |question| choose_answer_language(&article, question, "en-GB");
    assert_eq!(["Mein Geld zurück!", "怎么退款", "PayPal?"].map(choose), ["de", "zh", "en-GB"]);
}
