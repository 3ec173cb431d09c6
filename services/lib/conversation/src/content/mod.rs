//! The content of messages: Markdown, words, files, email addresses and card numbers.

pub mod email_address;
pub mod files;
pub(crate) mod json_text;
pub mod localized_text;
pub mod messages;
pub mod payment_cards;
pub mod text;
pub mod words;
