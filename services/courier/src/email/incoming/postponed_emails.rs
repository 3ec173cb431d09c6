//! Remembers the mails of the IMAP mailbox that a site's limit has held back. The cursor moves past
//! such a mail only after it is stored here, and a renumbering must not lose it.

use super::store::PostponedEmail;
use crate::store::CourierStore;
use frontdesk_core::email::incoming::MailboxCursor;
use frontdesk_core::time::Timestamp;
use frontdesk_store::desk::DeskStoreError;
use frontdesk_telemetry::LogLimit;

pub(super) async fn postpone_email(
    store: &CourierStore,
    mailbox: &str,
    email: PostponedEmail,
) -> Result<(), DeskStoreError> {
    static LOG_LIMIT: LogLimit = LogLimit::new();
    if let Some(skipped_lines) = LOG_LIMIT.admit_line() {
        tracing::warn!(
            event = "email.incoming_postponed",
            site = %email.site,
            uid = email.uid,
            skipped_lines,
            "the site has reached its limit, the mail waits in the mailbox"
        );
    }
    store.add_postponed_email(mailbox, email).await
}

/// The UIDs of postponed mails mean nothing after a renumbering. This moves the cursor's time back
/// before these mails, so that they count as new, and only then forgets them.
pub(super) async fn rewind_to_postponed_emails(
    store: &CourierStore,
    mailbox: &str,
    cursor: MailboxCursor,
) -> Result<MailboxCursor, DeskStoreError> {
    let first_emails = store.list_postponed_emails(mailbox, 1).await?;
    let times = first_emails.iter().map(|email| email.handled_until);
    let handled_until = times.fold(cursor.handled_until, Timestamp::min);
    let cursor = MailboxCursor { handled_until, ..cursor };
    store.put_mailbox_cursor(mailbox, cursor).await?;
    store.remove_postponed_emails(mailbox, 0..=u32::MAX).await?;
    Ok(cursor)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::TestStore;

    #[tokio::test]
    async fn postponed_email_counts_as_new_after_a_renumbering() {
        let store = &TestStore::on_sqlite(crate::COURIER_SCHEMAS).await;
        let at_day = |day: u64| Timestamp::from_millis(day * 86_400_000);
        let cursor = MailboxCursor::resume_reading(None, 7, 0, at_day(2));
        let site = "shop".parse().unwrap();
        let handled_until = cursor.handled_until;
        postpone_email(store, "inbox", PostponedEmail { uid: 1, site, handled_until })
            .await
            .unwrap();
        let cursor = cursor.after_email(2, at_day(9), at_day(9));

        // A crash may make the reader repeat this step with the stored cursor.
        rewind_to_postponed_emails(store, "inbox", cursor).await.unwrap();
        let stored = store.find_mailbox_cursor("inbox").await.unwrap().unwrap();
        let rewound = rewind_to_postponed_emails(store, "inbox", stored).await.unwrap();
        let renumbered = MailboxCursor::resume_reading(Some(rewound), 8, 5, at_day(10));
        assert_eq!([1, 3].map(|day| renumbered.is_old_email(1, at_day(day))), [true, false]);
        assert_eq!(store.list_postponed_emails("inbox", 1).await, Ok(vec![]));
    }
}
