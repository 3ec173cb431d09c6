//! Reads the bytes of an email, and says what follows from them alone: its text and files, its
//! author and its ids. Nothing here reads a conversation or stores anything.

mod authentication_results;
pub(super) mod automatic_email;
mod base64_body;
mod delivery_report;
#[cfg(test)]
mod delivery_report_tests;
mod email_files;
mod email_headers;
pub(super) mod email_identity;
#[cfg(test)]
mod encoding_tests;
#[cfg(test)]
mod file_tests;
mod header_addresses;
pub(super) mod kept_sources;
mod lines;
mod mime_parts;
pub(super) mod parsed_email;
mod returned_secrets;
mod safe_html;
pub(super) mod sender_check;
#[cfg(test)]
mod sender_check_tests;
#[cfg(test)]
mod tests;
mod tnef;
pub(super) mod trusted_server;
mod uuencoding;
