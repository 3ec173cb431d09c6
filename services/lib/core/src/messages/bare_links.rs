//! Makes links of the web addresses in a text. `services/web/src/ui/links.ts` has the same rules.

use crate::files::file_name::changes_text_direction;
use pulldown_cmark::{Event, LinkType, Tag, TagEnd, TextMergeStream};

/// Chinese and Japanese punctuation has no space after it.
const ADDRESS_ENDS: &str = "<>\"'`，。、；：！？（）【】《》「」『』“”…";
const SENTENCE_PUNCTUATION: [char; 8] = ['.', ',', ';', ':', '!', '?', ']', '}'];

/// Leaves code and the labels of links alone.
pub(super) fn link_bare_addresses<'a>(
    events: impl Iterator<Item = Event<'a>>,
) -> impl Iterator<Item = Event<'a>> {
    let mut depth = 0_usize;
    TextMergeStream::new(events).flat_map(move |event| {
        match &event {
            Event::Start(Tag::Link { .. } | Tag::CodeBlock(_)) => depth += 1,
            Event::End(TagEnd::Link | TagEnd::CodeBlock) => depth -= 1,
            Event::Text(text) if depth == 0 => return split_at_addresses(text),
            _ => {}
        }
        vec![event]
    })
}

fn split_at_addresses<'a>(text: &str) -> Vec<Event<'a>> {
    let is_end =
        |c: char| c.is_whitespace() || ADDRESS_ENDS.contains(c) || changes_text_direction(c);
    let to_event = |part: &str| Event::Text(part.to_owned().into());

    let mut events = Vec::new();
    for word in text.split_inclusive(is_end) {
        let Some((start, address, url)) = find_address(word.trim_end_matches(is_end)) else {
            events.push(to_event(word));
            continue;
        };
        let link = Tag::Link {
            link_type: LinkType::Autolink,
            dest_url: String::from(url).into(),
            title: "".into(),
            id: "".into(),
        };
        events.extend([
            to_event(&word[..start]),
            Event::Start(link),
            to_event(address),
            Event::End(TagEnd::Link),
            to_event(&word[start + address.len()..]),
        ]);
    }
    events
}

/// Its place in the word, its text and its target.
fn find_address(word: &str) -> Option<(usize, &str, url::Url)> {
    let lower = word.to_ascii_lowercase();
    let start =
        ["https://", "http://", "www."].into_iter().filter_map(|it| lower.find(it)).min()?;
    let (before, address) = word.split_at(start);
    let address = address.trim_end_matches(SENTENCE_PUNCTUATION);
    let address = address.strip_suffix(')').filter(|rest| !rest.contains('(')).unwrap_or(address);
    if before.ends_with(|c: char| c.is_ascii_alphanumeric()) {
        return None;
    }
    if lower[start..].starts_with("http") {
        return Some((start, address, address.parse().ok()?));
    }

    let host = address.split('/').next()?;
    if before.ends_with(['@', '.', '/', '-']) || host.contains('@') || host.matches('.').count() < 2
    {
        return None;
    }
    Some((start, address, format!("https://{address}").parse().ok()?))
}

#[cfg(test)]
mod tests {
    use crate::messages::markdown_to_html;

    #[test]
    fn link_has_the_address_without_its_sentence() {
        for (markdown, expected) in [
            ("请看https://shop.example/12，还没到", "https://shop.example/12"),
            ("See www.shop.example/help.", "https://www.shop.example/help"),
            ("(**http://a.example/b_c?d&e**)!", "http://a.example/b_c?d&amp;e"),
            (
                "(https://a.example/b) https://a.example/(c)",
                "https://a.example/b https://a.example/(c)",
            ),
            ("[https://a.example](https://b.example)", "https://b.example"),
            ("a@www.b.example www.a.example@b.example www.no https:// `https://a.example`", ""),
            ("```\nhttps://a.example\n```", ""),
        ] {
            let html = markdown_to_html(markdown);
            let targets = html.split("href=\"").skip(1).filter_map(|rest| rest.split('"').next());
            assert_eq!(Vec::from_iter(targets).join(" "), expected, "{html}");
        }
    }
}
