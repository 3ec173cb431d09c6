//! Reads the HTML of emails and articles with the tokenizer of the HTML standard. It builds no tree,
//! so no nesting can make it slow or overflow the stack.

mod plain_text;

pub use plain_text::html_to_text;
pub(crate) use plain_text::{STRUCK_MARK, tokens_to_text};

use html5gum::{DefaultEmitter, Token, Tokenizer};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

const HIDDEN_ELEMENTS: &str = "iframe noembed noscript script style template title";
const BLOCK_ELEMENTS: &str = "address article aside blockquote caption center dd details div dl \
    dt fieldset figcaption figure footer h1 h2 h3 h4 h5 h6 header hr li main nav ol p pre section \
    summary table tbody td tfoot th thead tr ul";
const INLINE_ELEMENTS: &str = "a abbr b big br cite code col colgroup del em font i img ins kbd \
    mark q s small span strike strong sub sup tt u wbr";

pub enum HtmlToken {
    /// Its character references are decoded.
    Text(String),
    Tag(HtmlTag),
}

pub struct HtmlTag {
    /// In lower case, like the names of the attributes.
    pub name: String,
    pub is_closing: bool,
    pub attributes: BTreeMap<String, String>,
    pub(crate) source_range: Range<usize>,
}

impl HtmlTag {
    /// `names` has spaces between the names.
    pub fn is_one_of(&self, names: &str) -> bool {
        names.split(' ').any(|name| name == self.name)
    }

    /// Empty if it is absent.
    pub fn attribute(&self, name: &str) -> &str {
        self.attributes.get(name).map_or("", |value| value.trim())
    }

    pub fn is_text_element(&self) -> bool {
        text_elements().any(|name| name == self.name)
    }

    /// Whether it is a text element without a closing tag.
    pub fn is_void(&self) -> bool {
        self.is_one_of("br col hr img wbr")
    }

    pub(crate) fn is_block(&self) -> bool {
        self.is_one_of(BLOCK_ELEMENTS)
            || self.attribute("style").replace(' ', "").contains("display:block")
    }

    pub(crate) fn is_strike_element(&self) -> bool {
        self.is_one_of("del s strike")
    }

    pub(crate) fn web_target(&self) -> Option<String> {
        let target = self.attribute("href");
        target.get(..4)?.eq_ignore_ascii_case("http").then(|| target.to_owned())
    }
}

/// The elements that only arrange or format text and pictures.
pub fn text_elements() -> impl Iterator<Item = &'static str> {
    BLOCK_ELEMENTS.split(' ').chain(INLINE_ELEMENTS.split(' '))
}

/// Leaves out comments, and the elements whose content a browser does not show. Only one effect of
/// style sheets remains, because it changes the meaning: a class that strikes out.
pub fn read_visible_tokens(html: &str) -> impl Iterator<Item = HtmlToken> {
    let mut hidden_by = None::<String>;
    let mut striking_classes = BTreeSet::<String>::new();
    read_tokens(html).filter_map(move |token| {
        match token {
            HtmlToken::Text(text) if hidden_by.is_none() => return Some(HtmlToken::Text(text)),
            HtmlToken::Text(hidden) => striking_classes.extend(find_striking_classes(&hidden)),
            HtmlToken::Tag(tag) if hidden_by.is_some() => {
                hidden_by.take_if(|name| tag.is_closing && *name == tag.name);
            }
            HtmlToken::Tag(tag) if !tag.is_closing && tag.is_one_of(HIDDEN_ELEMENTS) => {
                hidden_by = Some(tag.name)
            }
            HtmlToken::Tag(mut tag) => {
                if tag.attribute("class").split(' ').any(|class| striking_classes.contains(class)) {
                    let style = tag.attributes.entry("style".into()).or_default();
                    style.insert_str(0, "text-decoration:line-through;");
                }
                return Some(HtmlToken::Tag(tag));
            }
        }
        None
    })
}

/// Reads only selectors such as `.old` and `td.old`.
fn find_striking_classes(style_sheet: &str) -> impl Iterator<Item = String> {
    let rules = style_sheet.split('}').filter_map(|rule| rule.split_once('{'));
    let striking = rules.filter(|(_, declarations)| declarations.contains("line-through"));
    striking.flat_map(|(selectors, _)| selectors.split(',')).filter_map(|selector| {
        let (element, class) = selector.trim().split_once('.')?;
        (!class.is_empty() && element.chars().all(char::is_alphanumeric)).then(|| class.to_owned())
    })
}

/// Leaves out comments.
pub(crate) fn read_tokens(html: &str) -> impl Iterator<Item = HtmlToken> {
    let mut emitter = DefaultEmitter::<usize>::new_with_span();
    emitter.naively_switch_states(true);

    Tokenizer::new_with_emitter(html, emitter).flatten().filter_map(|token| {
        let (name, is_closing, attributes, span) = match token {
            Token::String(text) => return Some(HtmlToken::Text(decode_utf8(&text.value))),
            Token::StartTag(tag) => (tag.name, false, tag.attributes, tag.span),
            Token::EndTag(tag) => (tag.name, true, BTreeMap::new(), tag.span),
            _ => return None,
        };
        let attributes =
            attributes.iter().map(|(key, text)| (decode_utf8(key), decode_utf8(&text.value)));
        Some(HtmlToken::Tag(HtmlTag {
            name: decode_utf8(&name),
            is_closing,
            attributes: attributes.collect(),
            source_range: span.start..span.end,
        }))
    })
}

fn decode_utf8(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}
