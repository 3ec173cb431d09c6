//! Reads a message as the wish for an action, without a chat model.
//!
//! The matcher compares words and meanings, so "Please do NOT cancel my order" and "Why did you
//! cancel my order?" are both much like "Please cancel my order". Such a clause *casts doubt*: it
//! negates, or it asks about the change instead of asking for it. A message with one must never
//! propose a write.
//!
//! Some wishes are negations themselves, such as "I don't want this order any more". The team
//! allows them through the action's examples: a doubtful clause passes if it says nothing but what
//! the doubtful clauses of the examples say. "I don't want to cancel" still fails, because of
//! "cancel".
//!
//! "Please confirm my order" is also much like "Please cancel my order", because all but one word is
//! the same. So any other message must name the change, with a word of the examples that says more
//! than which thing is meant.

use super::question_text::{
    is_topic_word, list_content_stems, names_topic, split_clauses, split_questions,
};
use super::{Transcript, TranscriptLine};
use crate::knowledge::actions::{ActionConfig, ActionKind, find_codes, find_long_codes};
use crate::knowledge::article_matcher::cut_matched_text;
use frontdesk_conversation::content::text::{fold_words, split_folded_words};
use std::collections::BTreeSet;
use std::sync::LazyLock;

/// A message with more parts is read as a whole.
const MAX_PARTS: usize = 3;

/// Spaces separate the entries, and a hyphen joins the words of one.
const DOUBTS: &str = "\
    no not t dont didnt doesnt wont cannot cant never nevermind nobody nothing without instead-of rather \
    keep leave undo uncancel revert reverse restore reinstate ignore disregard hold-off still-want \
    why what-if what-happens what-is what-s what-are what-address which-address when-can when-will when-is who whether if-i did how-long how-much is-there is-my was-my has-my have-you \
    policy fee fees charge cost might maybe future almost nearly hate-to talked was-going-to decided-against \
    considering thinking-of thinking-about about-cancelling about-canceling except \
    nicht kein keine keinen nie ohne behalten warum wieso wann wenn-ich was-passiert was-kostet wurde \
    sin nunca por-qué cuándo qué-pasa pas sans jamais pourquoi quand si-je non senza perché quando \
    niet geen nooit waarom wanneer não sem لا لم لن ليس لماذا متى ない ません なぜ いつ \
    不 别 別 没 沒 勿 甭 无需 保留 留着 本来 差点 考虑 除了 保持 恢复 照常 为什么 为啥 怎么被 什么时候 如果 假如 要是 万一 多久 是否 \
    了吗 被 政策 规则 费 以后 下次";

/// These contain a word of `DOUBTS`, but cast none.
const IDIOMS: [&str; 15] = [
    "不小心",
    "不好意思",
    "对不起",
    "能不能",
    "可不可以",
    "行不行",
    "别的",
    "没发",
    "没人",
    "t gone out",
    "t left",
    "not too late",
    "t shipped",
    "t been shipped",
    "if i can",
];

/// The things that most wishes mention, whatever they ask for.
const OBJECTS: &str = "\
    order parcel package purchase delivery item address bestellung paket lieferung adresse \
    pedido paquete dirección commande colis ordine pacco indirizzo bestelling adres encomenda endereço \
    طلب طلبي الطلب العنوان 注文 住所 订单 包裹 快递 货 地址";

static DOUBT_PHRASES: LazyLock<Vec<Vec<String>>> =
    LazyLock::new(|| DOUBTS.split_whitespace().map(split_folded_words).collect());

/// The parts of a message that may each be a wish or a question.
pub fn split_wishes(message: &str) -> Vec<String> {
    let parts = split_questions(message);
    if parts.len() > MAX_PARTS { vec![message.into()] } else { parts }
}

/// The text by which a wish is matched. A number selects an order, but says nothing about the wish.
pub fn remove_codes(text: &str) -> String {
    let text = cut_matched_text(text);
    let is_in_code = |c: &char| c.is_ascii_alphanumeric() || c.is_numeric() || "#-_".contains(*c);
    let letters = Vec::from_iter(text.chars());
    let runs = letters.chunk_by(|a, b| is_in_code(a) == is_in_code(b)).map(String::from_iter);

    let kept = String::from_iter(runs.filter(|run| find_codes(run).is_empty()));
    Vec::from_iter(kept.split_whitespace()).join(" ")
}

/// Whether a message that is like the action's examples may start it.
pub fn may_start_action(action: &ActionConfig, message: &str) -> bool {
    if action.kind == ActionKind::Read {
        return true;
    }

    let doubts = collect_doubts(message);
    if doubts.is_empty() {
        return names_change(action, message);
    }
    let allowed = action.examples.iter().flat_map(|example| collect_doubts(example));
    doubts.is_subset(&allowed.collect())
}

fn names_change(action: &ActionConfig, message: &str) -> bool {
    let of_examples = list_content_stems(&action.examples.join(" "));
    let of_change = &of_examples - &list_content_stems(OBJECTS);
    of_change.is_empty() || !of_change.is_disjoint(&list_content_stems(message))
}

/// The doubts of all clauses, each with its next word, and the topic words of those clauses.
fn collect_doubts(text: &str) -> BTreeSet<String> {
    let mut doubts = BTreeSet::new();
    for clause in split_clauses(text) {
        let plain = IDIOMS.iter().fold(fold_words(clause), |text, idiom| text.replace(idiom, " "));
        let mut words = split_folded_words(&plain);
        words.retain(|word| !word.contains(char::is_numeric));

        for start in 0..words.len() {
            let rest = &words[start..];
            if let Some(phrase) = DOUBT_PHRASES.iter().find(|phrase| rest.starts_with(phrase)) {
                let next = rest.get(phrase.len()).map_or("", String::as_str);
                doubts.insert(format!("{} {next}", phrase.join(" ")));
                doubts.extend(words.iter().filter(|word| is_topic_word(word)).cloned());
            }
        }
    }
    doubts
}

/// The look-up that a follow-up such as "And 10528?" asks for again.
pub fn find_repeated_look_up<'a>(
    actions: &'a [ActionConfig],
    transcript: &Transcript,
    message: &str,
) -> Option<&'a ActionConfig> {
    if find_long_codes(message).is_empty() || names_topic(&remove_codes(message)) {
        return None;
    }

    let last = transcript.lines.iter().rev().find_map(|line| match line {
        TranscriptLine::Action(ended) => Some(ended.action.as_str()),
        _ => None,
    })?;
    actions.iter().find(|one| one.name.as_str() == last && one.kind == ActionKind::Read)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn cancel_action() -> ActionConfig {
        let examples = ["Cancel my order", "I don't want this order any more", "这个订单不想要了"];
        serde_json::from_value(json!({ "name": "cancel", "webhook": "shop", "examples": examples }))
            .unwrap()
    }

    #[test]
    fn negation_or_question_about_a_change_starts_no_write() {
        for message in [
            "Please do NOT cancel order 10533",
            "I don’t want to cancel this order",
            "Cancel it. No wait, don't",
            "Why did you cancel my order?",
            "I changed my mind about cancelling 10533",
            "I almost cancelled order 10533",
            "Stornieren Sie die Bestellung bitte nicht",
            "别取消10533",
            "我不想取消这个订单",
        ] {
            assert!(!may_start_action(&cancel_action(), message), "{message}");
        }
    }

    #[test]
    fn other_wish_about_the_same_order_starts_no_write() {
        for message in [
            "Please confirm order 10533",
            "Speed up my order",
            "I really want this order",
            "这单我还要",
        ] {
            assert!(!may_start_action(&cancel_action(), message), "{message}");
        }
        assert!(may_start_action(&cancel_action(), "I would like a cancellation of order 10533"));
    }

    #[test]
    fn negation_of_an_example_is_a_wish() {
        for message in
            ["I don't want order 10533, cancel it", "10533这个订单我不想要了", "能不能取消订单"]
        {
            assert!(may_start_action(&cancel_action(), message), "{message}");
        }
    }

    #[test]
    fn numbers_do_not_count_for_matching() {
        assert_eq!(remove_codes("Cancel #A-10533 please"), "Cancel please");
        assert_eq!(remove_codes("取消１０５３３一单"), "取消一单");
    }
}
