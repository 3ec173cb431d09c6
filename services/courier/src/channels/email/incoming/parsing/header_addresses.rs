//! Reads the addresses in From, Reply-To, To and Cc.

use crate::channels::quoted_text::clean_email_line;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::{MAX_NAME_CHARS, clean_visitor_name};
use frontdesk_core::shortened::Shortened;
use frontdesk_rpc::is_format_active;
use mail_parser::{AddressList, Mailbox, Message};

/// `None` also for an address that cannot be stored before an upgrade is finished.
pub(super) fn parse_received_address(text: &str) -> Option<EmailAddress> {
    // Outlook puts an address into single quotes.
    let text = text.trim().trim_matches(['<', '>']).trim_end_matches('.');
    let unwrapped =
        ['\'', '"'].iter().find_map(|&sign| text.strip_prefix(sign)?.strip_suffix(sign));
    let address = EmailAddress::from_received_header(unwrapped.unwrap_or(text))?;
    is_format_active(address.needed_format()).then_some(address)
}

/// The address and the name. A lone word is a name.
fn read_entry(entry: Mailbox<'_>) -> (Option<EmailAddress>, Option<&str>) {
    let Some(address) = entry.address() else { return (None, entry.name()) };
    let lone_word = if address.contains('@') { None } else { Some(address) };
    (parse_received_address(address), entry.name().or(lone_word))
}

/// The first usable address of a field, with its name. `Falk, Jonas <…>` is parsed as a name and an
/// address.
pub(super) fn read_mailbox(field: AddressList<'_>) -> Option<(EmailAddress, String)> {
    let mut names = Vec::new();
    let address = field.mailboxes().find_map(|entry| {
        let (address, name) = read_entry(entry);
        names.extend(name);
        address
    })?;

    let name = clean_email_line(&names.join(", "), 4 * MAX_NAME_CHARS);
    let name = Some(clean_visitor_name(&name).to_string());
    let name = name.filter(|name| !name.is_empty()).unwrap_or_else(|| address.to_string());
    Some((address, Shortened::to_chars(&name, MAX_NAME_CHARS).with_ellipsis().into_owned()))
}

/// The usable addresses in To and Cc.
pub(super) fn list_named_recipients(header: &Message<'_>) -> Vec<EmailAddress> {
    let entries = header.all_to().chain(header.all_cc()).flat_map(|field| field.mailboxes());
    entries.filter_map(|entry| read_entry(entry).0).collect()
}
