//! The limits of an incoming email, and the place up to which a mailbox was read.

mod mailbox_cursor;
mod obstacle;

pub use mailbox_cursor::MailboxCursor;
pub use obstacle::EmailObstacle;

use frontdesk_core::time::Millis;

/// With its encoding, which adds 37 % to each file. Gmail sends 25 MB of files and Outlook 35 MB.
/// A larger email is rejected over HTTP, and of one in a mailbox only the beginning is read.
///
/// In Base64 it must fit into a message between processes, and its original into an import.
pub const MAX_INCOMING_EMAIL_BYTES: usize = 50 * 1024 * 1024;
/// The beginning that is read of an email that is too large. It usually has the whole text.
pub const EMAIL_BEGINNING_BYTES: usize = 512 * 1024;
/// An email that arrives again within this time is recognised.
pub const EMAIL_MEMORY: Millis = Millis::from_mins(90 * 24 * 60);
