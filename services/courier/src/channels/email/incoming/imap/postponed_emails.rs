//! Remembers the emails of the IMAP mailbox that cannot become messages yet. The cursor moves past
//! such an email only after it is stored here, and a renumbering must not lose it.

use crate::channels::email::received::store::PostponedEmail;
use crate::shared::store::CourierStore;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::channels::email::incoming::{EmailObstacle, MailboxCursor};
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_desk_store::desk::DeskStoreError;
use frontdesk_telemetry::LogLimit;

/// Is broken while an email cannot be read. It may belong to any site.
pub(crate) fn stuck_emails_subject() -> HealthSubject {
    HealthSubject { name: "stuck_emails".into(), ..HealthSubject::of_server(HealthKind::Mailbox) }
}

impl PostponedEmail {
    pub(crate) fn before_first_retry(uid: u32, cursor: MailboxCursor, now: Timestamp) -> Self {
        Self {
            uid,
            site: None,
            handled_until: cursor.handled_until,
            waits_since: now,
            retry_at: now,
        }
    }
}

/// Stores the time of the next attempt, or ends the attempts.
pub(crate) async fn postpone_email(
    store: &CourierStore,
    mailbox: &str,
    unreadable: &HealthSubject,
    email: &PostponedEmail,
    obstacle: &EmailObstacle,
    now: Timestamp,
) -> Result<(), DeskStoreError> {
    static LOG_LIMIT: LogLimit = LogLimit::new();
    let uid = email.uid;
    let Some(pause) = obstacle.pause_before_retry(now.since(email.waits_since)) else {
        return store.remove_postponed_emails(mailbox, uid..=uid).await;
    };

    if let Some(skipped_lines) = LOG_LIMIT.admit_line() {
        tracing::warn!(
            event = "email.incoming_postponed",
            uid,
            ?obstacle,
            skipped_lines,
            "cannot take an email yet, it waits in the mailbox"
        );
    }
    report_stuck_email(store, unreadable, uid, obstacle, now).await;

    let site = obstacle.addressed_site().cloned();
    store
        .put_postponed_email(mailbox, PostponedEmail { site, retry_at: now + pause, ..*email })
        .await
}

async fn report_stuck_email(
    store: &CourierStore,
    unreadable: &HealthSubject,
    uid: u32,
    obstacle: &EmailObstacle,
    now: Timestamp,
) {
    let (reason, subject, sites) = match obstacle {
        EmailObstacle::Unreadable(reason) => (reason, unreadable.clone(), &[][..]),
        EmailObstacle::NoSite { reason, likely_sites } => {
            (reason, HealthSubject::of_server(HealthKind::UnplacedEmail), likely_sites.as_slice())
        }
        EmailObstacle::SiteLimit(_) | EmailObstacle::SenderLimit { .. } => return,
    };

    let words = format!("the email with the UID {uid} waits: {reason}");
    store.report_broken(&subject, &words, now).await;
    for site in sites {
        store.report_broken(&HealthSubject::of_site(site, subject.kind, ""), &words, now).await;
    }
}

pub(crate) async fn clear_health_unless_stuck(
    store: &CourierStore,
    mailbox: &str,
    unreadable: &HealthSubject,
) -> Result<(), DeskStoreError> {
    let is_shared = unreadable.site.is_none();
    let unplaced = HealthSubject::of_server(HealthKind::UnplacedEmail);
    let is_reported = store.find_health_entry(unreadable).await?.is_some()
        || is_shared && store.find_health_entry(&unplaced).await?.is_some();

    if is_reported && store.count_postponed_emails(mailbox, None).await? == 0 {
        store.remove_health_entry(unreadable).await?;
        if is_shared {
            store.remove_health_of_kind(unplaced.kind).await?;
        }
    }
    Ok(())
}

/// The UIDs of postponed emails mean nothing after a renumbering. This moves the cursor's time back
/// before these emails, so that they count as new, and only then forgets them.
pub(crate) async fn rewind_to_postponed_emails(
    store: &CourierStore,
    mailbox: &str,
    cursor: MailboxCursor,
) -> Result<MailboxCursor, DeskStoreError> {
    let earliest = store.find_earliest_postponed_time(mailbox).await?;
    let handled_until = earliest.into_iter().fold(cursor.handled_until, Timestamp::min);
    let cursor = MailboxCursor { handled_until, ..cursor };
    store.put_mailbox_cursor(mailbox, cursor).await?;
    store.remove_postponed_emails(mailbox, 0..=u32::MAX).await?;
    Ok(cursor)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::store::CourierTestStore;
    use frontdesk_desk_core::sites::configuration::SiteConfig;
    use frontdesk_desk_fakes::TestSite;

    #[tokio::test]
    async fn postponed_email_counts_as_new_after_a_renumbering() {
        let store = &CourierTestStore::on_sqlite(crate::COURIER_SCHEMAS).await;
        let at_day = |day: u64| Timestamp::from_millis(day * 86_400_000);
        let cursor = MailboxCursor::resume_reading(None, 7, 0, at_day(2));
        let email = PostponedEmail::before_first_retry(1, cursor, at_day(3));
        let obstacle = EmailObstacle::SiteLimit("shop".parse().unwrap());
        postpone_email(store, "inbox", &stuck_emails_subject(), &email, &obstacle, at_day(3))
            .await
            .unwrap();
        let cursor = cursor.after_email(2, at_day(9), at_day(9));

        // A crash may make the reader repeat this step with the stored cursor.
        rewind_to_postponed_emails(store, "inbox", cursor).await.unwrap();
        let stored = store.find_mailbox_cursor("inbox").await.unwrap().unwrap();
        let rewound = rewind_to_postponed_emails(store, "inbox", stored).await.unwrap();
        let renumbered = MailboxCursor::resume_reading(Some(rewound), 8, 5, at_day(10));
        assert_eq!([1, 3].map(|day| renumbered.is_old_email(1, at_day(day))), [true, false]);
        assert_eq!(store.list_due_emails("inbox", 1, at_day(10)).await, Ok(vec![]));
    }

    #[tokio::test]
    async fn unplaced_email_alarms_only_the_likely_site_until_it_is_gone() {
        let store = &CourierTestStore::on_sqlite(crate::COURIER_SCHEMAS).await;
        let now = Timestamp::ZERO;
        let sites = ["likely", "other"]
            .map(|id| SiteConfig { id: id.parse().unwrap(), ..TestSite::default().config });
        let cursor = MailboxCursor::resume_reading(None, 7, 0, now);
        let email = PostponedEmail::before_first_retry(1, cursor, now);
        let obstacle =
            EmailObstacle::NoSite { reason: "no".into(), likely_sites: vec![sites[0].id.clone()] };

        postpone_email(store, "inbox", &stuck_emails_subject(), &email, &obstacle, now)
            .await
            .unwrap();

        let entries = store.list_health_of_all_sites().await.unwrap();
        let alarms = sites
            .map(|site| entries.iter().filter(|it| site.has_health_subject(&it.subject)).count());
        assert_eq!(alarms, [1, 0]);

        store.remove_postponed_emails("inbox", 1..=1).await.unwrap();
        clear_health_unless_stuck(store, "inbox", &stuck_emails_subject()).await.unwrap();
        assert_eq!(store.list_health_of_all_sites().await, Ok(vec![]));
    }
}
