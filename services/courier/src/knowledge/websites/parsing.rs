//! Parses a stranger's HTML and sitemaps within limits of time, memory and depth.

use crate::shared::text_encoding::{CountryHint, choose_encoding};
use dom_query::{Document, NodeId};
use flate2::read::GzDecoder;
use frontdesk_core::shortened::Shortened;
use frontdesk_desk_core::knowledge::websites::{PageOutcome, WebResource};
use html5ever::TokenizerResult;
use html5ever::tokenizer::{BufferQueue, Token, TokenSink, TokenSinkResult, Tokenizer};
use html5ever::tree_builder::TreeBuilder;
use mime::Mime;
use quick_xml::events::Event;
use std::io::Read as _;
use std::time::{Duration, Instant};

pub(super) const MAX_SITEMAP_BYTES: usize = 16 * 1024 * 1024;
const GZIP_START: [u8; 2] = [0x1f, 0x8b];
/// A page names its encoding within this many bytes.
const HEAD_BYTES: usize = 1_024;
const CHUNK_BYTES: usize = 2_048;
/// The writer of Markdown is recursive, and the parser's time grows with the square of the depth.
const MAX_DEPTH: usize = 120;
const MAX_NODES: usize = 200_000;
const MAX_PARSE_TIME: Duration = Duration::from_secs(10);
const MAX_ATTRIBUTES_OF_TAG: usize = 20;
const MAX_ATTRIBUTE_BYTES: usize = 4 * 1024 * 1024;

/// The parser copies an unclosed link, with all its attributes, into each later paragraph.
struct AttributeLimiter(TreeBuilder<NodeId, Document>);

impl TokenSink for AttributeLimiter {
    type Handle = NodeId;

    fn process_token(&self, mut token: Token, line: u64) -> TokenSinkResult<NodeId> {
        if let Token::TagToken(tag) = &mut token {
            tag.attrs.truncate(MAX_ATTRIBUTES_OF_TAG);
        }
        self.0.process_token(token, line)
    }

    fn end(&self) {
        self.0.end();
    }

    fn adjusted_current_node_present_but_not_in_html_namespace(&self) -> bool {
        self.0.adjusted_current_node_present_but_not_in_html_namespace()
    }
}

pub(crate) fn parse_html(html: &str) -> Result<Document, PageOutcome> {
    if html.matches('\0').count() > html.len() / 1_000 {
        return Err(PageOutcome::Broken);
    }

    let started = Instant::now();
    let builder = TreeBuilder::new(Document::default(), Default::default());
    let parser = Tokenizer::new(AttributeLimiter(builder), Default::default());
    let input = BufferQueue::default();
    let mut rest = html;
    while !rest.is_empty() {
        let (chunk, later) = Shortened::to_bytes(rest, CHUNK_BYTES).split();
        input.push_back(chunk.into());
        // The parser pauses after each script.
        while !matches!(parser.feed(&input), TokenizerResult::Done) {}
        rest = later;

        let document = &parser.sink.0.sink;
        let mut open_nodes = std::iter::successors(Some(document.root()), |node| node.last_child());
        if open_nodes.nth(MAX_DEPTH).is_some() {
            return Err(PageOutcome::Broken);
        }
        if document.tree.len() > MAX_NODES || started.elapsed() > MAX_PARSE_TIME {
            return Err(PageOutcome::TooLarge);
        }
    }

    parser.end();
    let document = parser.sink.0.sink;
    if count_attribute_bytes(&document) > MAX_ATTRIBUTE_BYTES {
        return Err(PageOutcome::TooLarge);
    }
    if is_too_deep(&document) { Err(PageOutcome::Broken) } else { Ok(document) }
}

/// The parser's copies share their bytes, but the Markdown would repeat them.
fn count_attribute_bytes(document: &Document) -> usize {
    let nodes = document.root().descendants();
    let attributes = nodes.iter().flat_map(|node| node.attrs());
    attributes.map(|one| one.name.local.len() + one.value.len()).sum()
}

fn is_too_deep(document: &Document) -> bool {
    let mut level = vec![document.root()];
    for _ in 0..MAX_DEPTH {
        level = level.iter().flat_map(|node| node.children_it(false)).collect();
    }
    !level.is_empty()
}

/// The header `Content-Type` comes before a `meta` element, as in a browser.
pub(super) fn decode_page(body: &[u8], content_type: &str, host: &str) -> String {
    let media_type = content_type.parse::<Mime>().ok();
    let in_header = media_type.as_ref().and_then(|parsed| parsed.get_param(mime::CHARSET));
    let label = match in_header {
        Some(label) => label.to_string(),
        None => find_meta_charset(body).unwrap_or_default(),
    };
    choose_encoding(&label, body, CountryHint::from_domain(host)).decode(body).0.into_owned()
}

fn find_meta_charset(body: &[u8]) -> Option<String> {
    let head = String::from_utf8_lossy(&body[..body.len().min(HEAD_BYTES)]);
    let builder = TreeBuilder::new(Document::default(), Default::default());
    let parser = Tokenizer::new(AttributeLimiter(builder), Default::default());
    let input = BufferQueue::default();
    input.push_back((&*head).into());
    loop {
        match parser.feed(&input) {
            // A page in UTF-16 could not have been read so far, so that label is wrong.
            TokenizerResult::EncodingIndicator(label) => {
                let declared = encoding_rs::Encoding::for_label(label.as_bytes())?;
                return Some(declared.output_encoding().name().to_owned());
            }
            TokenizerResult::Script(_) => {}
            TokenizerResult::Done => return None,
        }
    }
}

/// Keeps the addresses before an error in the XML. Many servers send a page for a missing sitemap.
pub(super) fn parse_sitemap(body: &[u8]) -> Result<WebResource, PageOutcome> {
    let mut unpacked = Vec::new();
    if body.starts_with(&GZIP_START) {
        let mut decoder = GzDecoder::new(body).take(MAX_SITEMAP_BYTES as u64);
        decoder.read_to_end(&mut unpacked).or(Err(PageOutcome::Broken))?;
    }
    let xml = String::from_utf8_lossy(if unpacked.is_empty() { body } else { &unpacked });

    let mut reader = quick_xml::Reader::from_str(&xml);
    let mut pages = Vec::new();
    let mut sitemaps = Vec::new();
    let mut text = String::new();
    let mut location = None;
    loop {
        match reader.read_event() {
            Ok(Event::Start(_)) => text.clear(),
            Ok(Event::Text(part)) => text.push_str(&part),
            Ok(Event::CData(part)) => text.push_str(&part),
            Ok(Event::GeneralRef(name)) => {
                let entity = format!("&{};", &*name);
                text.push_str(&quick_xml::escape::unescape(&entity).unwrap_or_default());
            }
            Ok(Event::End(name)) => match &*name {
                "loc" => location = Some(text.trim().replace(' ', "%20")),
                "url" => pages.extend(location.take()),
                "sitemap" => sitemaps.extend(location.take()),
                _ => {}
            },
            Ok(Event::Eof) | Err(_) => return Ok(WebResource::Sitemap { pages, sitemaps }),
            Ok(_) => {}
        }
    }
}
