//! The limits of an incoming email, and the place up to which a mailbox was read.

mod mailbox_cursor;
mod obstacle;

pub use mailbox_cursor::MailboxCursor;
pub use obstacle::EmailObstacle;

use frontdesk_core::time::Millis;

/// Frontdesk reads only the beginning of a larger email.
pub const MAX_INCOMING_EMAIL_BYTES: usize = 25 * 1024 * 1024;
/// The beginning that is read of an email that is too large. It usually has the whole text.
pub const EMAIL_BEGINNING_BYTES: usize = 512 * 1024;
/// An email that arrives again within this time is recognised.
pub const EMAIL_MEMORY: Millis = Millis::from_mins(90 * 24 * 60);
