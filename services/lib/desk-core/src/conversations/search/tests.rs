//! Tests which searches find which texts, and their excerpts.

use super::*;
use frontdesk_core::ids::{AgentId, ConversationId, SiteId};
use frontdesk_core::time::Timestamp;
use proptest::prelude::*;
use uuid::Uuid;

fn site() -> SiteId {
    "shop".parse().unwrap()
}

fn entry_with(stored: &[Term], add: impl FnOnce(&mut EntryTerms<'_>)) -> IndexEntry {
    let site = site();
    let mut terms = EntryTerms::from_stored_terms(&site, stored);
    add(&mut terms);
    terms.into_entry(ConversationId::from_uuid(Uuid::from_u128(7)), Timestamp::from_millis(5))
}

fn is_found(entry: &IndexEntry, filter: SearchFilter) -> bool {
    let matches = |filter| IndexQuery::from_filter(&site(), filter).matches_entry(entry);
    filter.list_spellings().iter().any(matches)
}

fn text_filter(text: &str) -> SearchFilter {
    SearchFilter { text: text.into(), ..SearchFilter::default() }
}

fn finds_text(search: &str, text: &str) -> bool {
    is_found(&entry_with(&[], |terms| terms.add_text(text)), text_filter(search))
}

fn marked_excerpt(search: &str, texts: &[&str]) -> String {
    let mut finder = ExcerptFinder::new(search);
    texts.iter().for_each(|text| finder.consider_text(text));
    let mark = |p: ExcerptPart| if p.is_match { format!("[{}]", p.text) } else { p.text };
    finder.into_excerpt("first words").into_iter().map(mark).collect()
}

#[test]
fn last_word_of_a_long_search_counts() {
    let words = String::from_iter((0..60).map(|number| format!("w{number} ")));
    assert!(finds_text(&format!("{words} lamp"), &format!("lamp {words}")));
    assert!(!finds_text(&format!("{words} lamp"), &words));
}

#[test]
fn searches_find_other_spellings_and_parts() {
    for (search, text) in [
        ("CREME brulee", "Crème brûlée!"),
        ("strasse", "STRAẞE"),
        ("lodz", "Łódź"),
        ("ΟΔΟΣ", "οδός"),
        ("abc", "ＡＢＣ"),
        ("refund", "It was refunded."),
        ("退款", "我想要退款吗"),
        ("款", "我想要退款吗"),
        ("iphone 退款", "iPhone退款"),
        ("キャンセル", "注文をｷｬﾝｾﾙしたい"),
        ("Ada@Example.com", "Write to <ada@example.com>."),
        ("example", "ada@example.com"),
        ("A-1234-5678", "order #A-1234-5678,"),
        ("a12345678", "order #A-1234-5678,"),
        ("12345", "ORD12345"),
        ("Rückerstattung", "Ihre Rückerstattungsbestätigung"),
        ("Mueller", "Frau Müller"),
        ("rueckerstattung", "Rückerstattungen"),
        ("Götz", "Herr Goetz"),
        ("+491715556677", "0171 / 555 66 77"),
        ("4211", "Bestellung 004211"),
        ("01711234567", "Call 0171 123 45 67, please"),
        ("+49301234567", "+49 (0)30 1234 567"),
        ("0301234567", "+49 30 1234-567"),
        ("030 1234567", "+49 30 1234-567"),
        ("+49 171 555 6677", "01715556677"),
        ("(555) 123-4567", "+1.555.123.4567"),
        ("0171 1234567", "I called 0171 1234567 2 times"),
        ("１３８００１３８０００", "电话138-0013-8000"),
        ("A-1234-5678", "A12345678"),
        ("AB-1234", "ab1234"),
        ("004211", "order 4211"),
        ("1299", "It cost $1,299.00"),
        ("1,299", "1299"),
        ("refunds", "a refund"),
        ("refunded", "two refunds"),
        ("deliveries", "the delivery"),
        ("shipping", "It has shipped"),
        ("boxes", "a box"),
        ("fee", "hidden fees"),
        ("pres", "pressure"),
        ("Rechnungen", "Ihre Rechnung"),
        ("devoluciones", "una devolución"),
        ("obrien", "Mr O’Brien"),
        ("O'Brien", "Mr OBrien"),
        ("annemarie", "Anne-Marie"),
        ("Soeren Aaberg", "Søren Åberg"),
        ("Åberg", "Aaberg"),
    ] {
        assert!(finds_text(search, text), "{search} in {text}");
    }
}

#[test]
fn code_is_found_in_every_grouping_by_every_grouping() {
    for groups in [
        "DE89 3704 0044 0532 0130 00",
        "NL91 ABNA 0417 1643 00",
        "GB29 NWBK 6016 1331 9268 19",
        "FR14 2004 1010 0505 0001 3M02 606",
        "MT84 MALT 0110 0001 2345 MTLC AST0 01S",
        "1Z 999 AA1 01 2345 6784",
        "RR 1234 5678 9 DE",
        "0034 0434 1610 9404 2557",
        "ORD 2027 10533",
        "105 33",
        "0171 555 66 77",
        "SW1A 1AA",
    ] {
        let mut spellings = Vec::from(["", " ", "-", "\u{a0}"].map(|gap| groups.replace(' ', gap)));
        spellings.push(groups.to_lowercase());
        for written in &spellings {
            let text = format!("Please refund it to {written} for me, 2 times");
            for search in &spellings {
                for search in
                    [search.clone(), format!("refund {search}"), format!("{search} refund")]
                {
                    assert!(finds_text(&search, &text), "{search} in {text}");
                    assert!(marked_excerpt(&search, &[&text]).contains('['), "{search} in {text}");
                }
            }
        }
    }
    assert!(finds_text("iban DE89 3704 0044 0532 0130 00", "IBAN: DE89370400440532013000"));
    assert!(!finds_text("DE89370400440532013001", "DE89 3704 0044 0532 0130 00"));
}

#[test]
fn emoji_is_a_word() {
    for (search, text) in
        [("🥕", "my🥕broke"), ("👍", "👍🏽"), ("❤", "I ❤️ it"), ("🇪🇸 order", "order 🇪🇸")]
    {
        assert!(finds_text(search, text), "{search} in {text}");
    }
    for (search, text) in [("🥕", "🥔"), ("order 🥕", "order"), ("🇸🇪", "🇪🇸")] {
        assert!(!finds_text(search, text), "{search} in {text}");
    }
    assert_eq!(marked_excerpt("🥕", &["my 🥕 broke"]), "my [🥕] broke");
}

#[test]
fn searches_do_not_find_other_words() {
    for (search, text) in [
        ("tax", "taxi"),
        ("refund parcel", "refund"),
        ("plates", "platform"),
        ("status", "statue"),
        ("0171 1234567", "0171 7654321"),
        ("1234", "12345"),
        ("退款", "款退"),
        ("ada@example.com", "ada and bob@example.com"),
        ("???", "why???"),
        ("???", "000"),
        ("a OR b", "a"),
    ] {
        assert!(!finds_text(search, text), "{search} in {text}");
    }
}

#[test]
fn name_and_address_filters_ignore_messages() {
    let entry = entry_with(&[], |terms| {
        terms.add_name("Zoë Müller");
        terms.add_address("ZM@Example.com");
        terms.add_text("Ask Bob at bob@other.org");
    });
    let by_name = |name: &str| SearchFilter { name: name.into(), ..SearchFilter::default() };
    let by_address = |a: &str| SearchFilter { address: a.into(), ..SearchFilter::default() };
    assert!(is_found(&entry, by_name("zoe mu")) && !is_found(&entry, by_name("bob")));
    assert!(is_found(&entry, by_address(" zm@example.COM")));
    assert!(is_found(&entry, by_address("example.com")));
    assert!(!is_found(&entry, by_address("bob@other.org")));
    assert!(is_found(&entry, text_filter("zoe bob")));
}

#[test]
fn name_is_found_with_and_without_its_spaces() {
    for (search, name) in
        [("xiaoming", "Wang Xiao Ming"), ("张伟", "张 伟"), ("McDon", "Mc Donald")]
    {
        assert!(name_matches_query(name, search), "{search} in {name}");
    }
    assert!(!name_matches_query("Hannah", "Hans"));
}

#[test]
fn update_keeps_words_and_agents_but_replaces_facts() {
    let agent = AgentId::from_uuid(Uuid::from_u128(3));
    let first = entry_with(&[], |terms| {
        terms.add_text("parcel");
        terms.add_agent(agent);
        terms.add_tag("Late");
        terms.add_state(SearchedState::Assigned);
    });
    let second = entry_with(&first.terms, |terms| terms.add_state(SearchedState::Resolved));
    let tagged = SearchFilter { tag: "late".into(), ..SearchFilter::default() };
    let open = SearchFilter { state: Some(SearchedState::Open), ..SearchFilter::default() };
    for filter in [tagged, open] {
        assert!(is_found(&first, filter.clone()) && !is_found(&second, filter));
    }
    assert!(is_found(&second, SearchFilter { agent: Some(agent), ..text_filter("parcel") }));
}

#[test]
fn full_entry_takes_addresses_but_no_words() {
    let text: String = (0..2 * MAX_WORD_TERMS).map(|n| format!("{n} ")).collect();
    let full = entry_with(&[], |terms| terms.add_text(&text));
    assert_eq!(full.terms.len(), MAX_WORD_TERMS);
    let entry = entry_with(&full.terms, |terms| {
        terms.add_text("late");
        terms.add_address("ada@example.com");
    });
    assert!(!is_found(&entry, text_filter("late")));
    assert!(is_found(&entry, text_filter("17 ada@example.com")));
}

#[test]
fn excerpt_marks_words_in_best_text() {
    let texts = ["A parcel", "Where is my Päckchen, my parcel?", "parcel päckchen"];
    assert_eq!(marked_excerpt("parcel pack", &texts), "Where is my [Päckchen], my [parcel]?");
    assert_eq!(marked_excerpt("要退款", &["我想要退款吗"]), "我想[要退款]吗");
    assert_eq!(marked_excerpt("missing", &texts), "first words");
    let long = marked_excerpt("needle", &[&format!("{0}needle {0}", "hay ".repeat(100))]);
    assert!(
        long.starts_with("…hay ") && long.ends_with('…') && long.contains("[needle]"),
        "{long}"
    );
}

proptest! {
    #[test]
    fn every_text_with_a_word_finds_itself(text in "\\PC{0,20}[ @.-]?\\PC{0,20}") {
        let text = format!("{text} word");
        prop_assert!(finds_text(&text, &text));
        prop_assert!(marked_excerpt(&text, &[&text]).contains('['));
    }

    #[test]
    fn every_mix_of_numbers_and_names_finds_itself(text in "[0-9a-eosxü' +()/.,@-]{0,40}") {
        let text = format!("{text} word");
        prop_assert!(finds_text(&text, &text));
    }
}
