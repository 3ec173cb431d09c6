//! Checks that a guide or a preset for somebody else's product says how far it can be trusted.
//!
//! Such a product changes without telling us: Zendesk stopped issuing the token that our guide began
//! with. So a page names each product in a paragraph that begins with `**Checked on YYYY-MM-DD:**`
//! and says what was compared with which of the maker's documents, or with `**Not checked:**`.
//! A Chinese page writes `**未核对**` for the latter.

use crate::{assert_no_violations, read_files_with_endings, read_repository_file};

const GUIDE_FOLDERS: [&str; 2] = ["services/docs/", "proto/clients/recipes/"];

/// A page describes one of these if a heading names it.
const PRODUCTS: &str = "Chatwoot, Discord, Freshdesk, Gmail, Google, Help Scout, HubSpot, Instagram,
    Intercom, Keycloak, Mailchimp, Messenger, Microsoft, Okta, OpenAI, QQ, Salesforce, Shopify, Slack,
    Stripe, Telegram, Twilio, WeChat, WeCom, Weebly, Weibo, WhatsApp, Wix, WooCommerce, WordPress,
    Zendesk";

/// These pages describe a product that none of their headings names.
const FURTHER_PAGES: [(&str, &str); 4] = [
    ("channels/twilio.md", "Twilio"),
    ("channels/voice.md", "OpenAI"),
    ("guides/verify-email-senders.md", "Fastmail"),
    ("operate/kubernetes/configure.md", "AWS"),
];

/// Each page, with the file of its presets and the code that precedes a preset's name.
const PRESETS: [(&str, &str, &str); 2] = [
    ("start/connect-a-mailbox.md", "channels/mailboxes/providers.ts", "rovider(\""),
    ("assistant/models.md", "knowledge/models/presets.ts", "name: \""),
];

fn is_mark(paragraph: &str) -> bool {
    let is_date = |date: &str| date.replace(|c: char| c.is_ascii_digit(), "0") == "0000-00-00";
    let dated = paragraph.strip_prefix("**Checked on ").and_then(|rest| rest.split_once(":**"));
    let is_unchecked = ["**Not checked:**", "**未核对**"].iter().any(|m| paragraph.starts_with(m));
    is_unchecked || dated.is_some_and(|(date, _)| is_date(date))
}

/// "Messengers" does not name Messenger.
fn names_product(text: &str, product: &str) -> bool {
    let ends_word = |at: usize| !text[at + product.len()..].starts_with(char::is_alphabetic);
    text.match_indices(product).any(|(at, _)| ends_word(at))
}

/// `further` are the products that the page describes beside those in its headings.
fn find_unmarked_products(page: &str, further: Vec<String>) -> Vec<String> {
    let marks = page.split("\n\n").filter(|paragraph| is_mark(paragraph));
    let marks = Vec::from_iter(marks).join(" ").replace('\n', " ");
    let headings = Vec::from_iter(page.lines().filter(|line| line.starts_with('#'))).join(" ");

    let known = PRODUCTS.split(',').map(str::trim);
    let described = known.filter(|product| names_product(&headings, product)).map(String::from);
    described.chain(further).filter(|product| !names_product(&marks, product)).collect()
}

fn list_further_products(path: &str) -> Vec<String> {
    let named = FURTHER_PAGES.iter().filter(|(page, _)| path.ends_with(page));
    let mut products = Vec::from_iter(named.map(|(_, product)| (*product).to_owned()));

    for (_, file, prefix) in PRESETS.iter().filter(|(page, ..)| path.ends_with(page)) {
        let source = read_repository_file(&format!("services/web/src/workspace/settings/{file}"));
        let source = source.expect("a file of presets has moved").text;
        let names = source.split(*prefix).skip(1).filter_map(|rest| rest.split('"').next());
        products.extend(names.filter(|name| !name.is_empty()).map(String::from));
    }
    products
}

#[test]
fn guides_for_other_products_say_when_they_were_checked() {
    let mut violations = Vec::new();
    for file in read_files_with_endings(&[".md"]) {
        if GUIDE_FOLDERS.iter().any(|folder| file.path.starts_with(folder)) {
            let unmarked = find_unmarked_products(&file.text, list_further_products(&file.path));
            violations.extend(unmarked.iter().map(|product| format!("{}: {product}", file.path)));
        }
    }
    assert_no_violations("add `**Checked on YYYY-MM-DD:**` or `**Not checked:**` for", violations);
}

#[test]
fn mark_needs_a_date_and_the_name_of_its_product() {
    for (mark, is_enough) in [
        ("**Checked on 2027-01-03:** the steps, against Help\nScout's guide.", true),
        ("**Not checked:** Help Scout's menus.", true),
        ("**Checked on Monday:** Help Scout's menus.", false),
        ("**Not checked:** Zendesk's menus.", false),
    ] {
        let page = format!("# Move from Help Scout\n\n{mark}\n");
        assert_eq!(find_unmarked_products(&page, Vec::new()).is_empty(), is_enough, "{mark}");
    }
}
