//! The position up to which an IMAP mailbox was read. It must neither skip a new email nor import
//! the emails that were there before Frontdesk, unless the site asks for them.

use frontdesk_core::time::{Millis, Timestamp};

/// Emails are not stored exactly in the order of their arrival times, and clocks differ.
const ARRIVAL_TOLERANCE: Millis = Millis::from_mins(60);
/// The former mailbox may have been idle for months, in which people have answered the new one.
const MAX_CHANGE_DELAY: Millis = Millis::from_mins(7 * 24 * 60);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MailboxCursor {
    pub uid_validity: u32,
    /// All emails up to this UID are handled.
    pub last_uid: u32,
    /// After the server has renumbered its emails, those up to this UID are old or new.
    pub renumbered_until_uid: u32,
    /// A renumbered email that arrived before this time is old.
    pub handled_until: Timestamp,
}

impl MailboxCursor {
    /// The time from which to read a mailbox that replaces another one. Emails reach the new
    /// mailbox before somebody changes the settings, such as after a move to another provider.
    pub fn start_after_change(former_unread_since: Timestamp, now: Timestamp) -> Timestamp {
        former_unread_since.clamp(now - MAX_CHANGE_DELAY, now)
    }

    /// The cursor for a mailbox whose highest UID is `newest_uid`.
    pub fn resume_reading(
        stored: Option<Self>,
        uid_validity: u32,
        newest_uid: u32,
        now: Timestamp,
    ) -> Self {
        match stored {
            Some(stored) if stored.uid_validity == uid_validity => stored,
            Some(stored) => {
                Self { uid_validity, last_uid: 0, renumbered_until_uid: newest_uid, ..stored }
            }
            None => {
                let last_uid = newest_uid;
                let handled_until = now;
                Self { uid_validity, last_uid, renumbered_until_uid: 0, handled_until }
            }
        }
    }

    /// Makes a new cursor also read the present emails since this time. None of them has a UID
    /// below `first_uid`.
    #[must_use]
    pub fn including_emails_since(self, since: Timestamp, first_uid: u32) -> Self {
        Self {
            last_uid: first_uid.saturating_sub(1).min(self.last_uid),
            renumbered_until_uid: self.last_uid,
            handled_until: since,
            ..self
        }
    }

    pub fn is_old_email(&self, uid: u32, arrived_at: Timestamp) -> bool {
        // The server's times have whole seconds.
        uid <= self.renumbered_until_uid && self.handled_until.since(arrived_at).get() >= 1_000
    }

    #[must_use]
    pub fn after_email(self, uid: u32, arrived_at: Timestamp, now: Timestamp) -> Self {
        let mut handled_until = self.handled_until;
        // Renumbered emails may come in any order.
        if uid > self.renumbered_until_uid {
            let arrival = arrived_at.min(now).as_millis().saturating_sub(ARRIVAL_TOLERANCE.get());
            handled_until = handled_until.max(Timestamp::from_millis(arrival));
        }
        Self { last_uid: uid, handled_until, ..self }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at_hour(hour: u64) -> Timestamp {
        Timestamp::from_millis(hour * 3_600_000)
    }

    #[test]
    fn first_start_skips_the_present_emails_and_a_restart_skips_none() {
        let cursor = MailboxCursor::resume_reading(None, 7, 500, at_hour(100));
        assert_eq!(cursor.last_uid, 500);
        assert_eq!(MailboxCursor::resume_reading(Some(cursor), 7, 600, at_hour(200)), cursor);
        assert!(!cursor.is_old_email(501, at_hour(1)), "a mail that is moved in is new");
    }

    #[test]
    fn renumbered_emails_are_told_apart_by_their_arrival() {
        let first = MailboxCursor::resume_reading(None, 7, 500, at_hour(100));
        let read = first.after_email(501, at_hour(150), at_hour(150));
        let cursor = MailboxCursor::resume_reading(Some(read), 8, 30, at_hour(200));
        assert_eq!(cursor.last_uid, 0);
        let cursor = cursor.after_email(1, at_hour(199), at_hour(200));
        let is_old = |hour| cursor.is_old_email(2, at_hour(hour));
        assert_eq!([99, 148, 149, 160].map(is_old), [true, true, false, false]);
        assert!(!cursor.is_old_email(31, at_hour(1)));
    }
}
