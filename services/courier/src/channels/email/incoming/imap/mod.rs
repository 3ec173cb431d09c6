//! Connects to IMAP mailboxes, and passes their new emails to the receiver.

pub(super) mod imap_account;
pub(super) mod imap_connection;
mod imap_text;
pub(super) mod mailbox_connection;
pub(super) mod mailbox_reader;
pub(super) mod postponed_emails;
pub(super) mod site_mailboxes;
