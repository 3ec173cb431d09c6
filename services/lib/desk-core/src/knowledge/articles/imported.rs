//! Adapts texts from a folder or a website, whose paths and addresses mean nothing here.

use frontdesk_core::shortened::Shortened;

const MAX_CATEGORY_BYTES: usize = 100;

/// The first folder of a relative path in words: `my-account/delete` gives "My account".
pub fn folder_category(path: &str) -> String {
    let folder = path.split_once('/').map_or("", |(folder, _)| folder);
    let words =
        Shortened::to_bytes(folder, MAX_CATEGORY_BYTES).with_ellipsis().replace(['-', '_'], " ");
    let mut letters = words.trim().chars();
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
}

/// Changes the target of links and pictures. A longer address that begins alike stays.
pub fn replace_address(markdown: &str, address: &str, replacement: &str) -> String {
    let mut text = format!("{markdown}\n");
    for written in [address, &address.replace('&', "&amp;")] {
        for (start, end) in [("](", ')'), ("](", ' '), ("](<", '>'), ("]: ", ' '), ("]: ", '\n')] {
            text = text
                .replace(&format!("{start}{written}{end}"), &format!("{start}{replacement}{end}"));
        }
    }
    text.pop();
    text
}

/// An address without its host, query and anchor.
pub fn address_path(url: &str) -> &str {
    let address = url.split(['?', '#']).next().unwrap_or(url);
    let after_scheme = address.split_once("://").map_or(address, |(_, rest)| rest);
    after_scheme.find('/').map_or("/", |start| &after_scheme[start..])
}
