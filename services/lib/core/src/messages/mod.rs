//! The texts of messages: Markdown for each channel, and card numbers that must not be stored.

mod cards;
mod markdown;
mod parser;

pub use cards::mask_card_numbers;
pub use markdown::{escape_markdown, markdown_to_html, markdown_to_text};
pub(crate) use parser::parse_within_limits;
