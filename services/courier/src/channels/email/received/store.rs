//! The tables that let the courier read each email once. Repeating a change is harmless.
//!
//! A record has only hashes and a conversation's id, as the erased journal has. It outlasts an
//! erasure, because an email that is read again would otherwise bring the erased words back.

use crate::shared::store::CourierStore;
use frontdesk_conversation::MAX_UNANSWERED_MESSAGES;
use frontdesk_core::ids::{ClientMsgId, ConversationId, SiteId, VisitorId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::channels::email::incoming::{EMAIL_MEMORY, MailboxCursor};
use frontdesk_desk_store::desk::{
    CustomerExport, DataErasure, DeskDatabase, ErasureTarget, FeatureTables, PersonalData, Row,
    StoreResult,
};
use frontdesk_desk_store::{searched_texts, sql};
use std::ops::RangeInclusive;

pub(crate) const TABLES: FeatureTables = FeatureTables {
    schema: Some(frontdesk_store::schema!("email/incoming")),
    personal_data: &[
        PersonalData::Kept {
            tables: &["incoming_emails"],
            reason: "the hashes keep an email that is read again from bringing erased words back",
        },
        PersonalData::Erased {
            tables: &[],
            export: CustomerExport::Omitted { reason: "the desk exports the filtered emails" },
            erase: |database, erasure| Box::pin(drop_waiting_emails(database, erasure)),
        },
        searched_texts!(
            "mailbox",
            "SELECT '', NULL::text, NULL::uuid, '[]' FROM sites
            WHERE id = $1 AND EXISTS (SELECT 1 FROM mailbox_cursors)"
        ),
    ],
};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct IncomingEmailRecord {
    pub(crate) conversation: ConversationId,
    /// Whether the conversation is known to have the email.
    pub(crate) is_appended: bool,
}

/// An email that the cursor has passed. It waits in the mailbox for another attempt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PostponedEmail {
    pub(crate) uid: u32,
    /// `None` if the email cannot be read, or belongs to no site.
    pub(crate) site: Option<SiteId>,
    /// The cursor's time before this email. After a renumbering, reading resumes from this time.
    pub(crate) handled_until: Timestamp,
    pub(crate) waits_since: Timestamp,
    pub(crate) retry_at: Timestamp,
}

impl CourierStore {
    /// Returns the stored record: the first conversation stays, and `is_appended` never becomes
    /// false again. Also removes the site's records that are older than `EMAIL_MEMORY`.
    pub(crate) async fn record_incoming_email(
        &self,
        site: &SiteId,
        email: &ClientMsgId,
        record: IncomingEmailRecord,
        now: Timestamp,
    ) -> StoreResult<IncomingEmailRecord> {
        let oldest = now - EMAIL_MEMORY;
        let delete =
            sql!("DELETE FROM incoming_emails WHERE site = $1 AND received_at < $2", site, oldest);
        self.execute(delete).await?;

        let insert = sql!(
            "INSERT INTO incoming_emails (site, email, conversation, is_appended, received_at)
            VALUES ($1, $2, $3, $4, $5)
            ON CONFLICT (site, email) DO UPDATE SET is_appended = incoming_emails.is_appended OR $4
            RETURNING conversation, is_appended",
            site,
            email.as_str(),
            record.conversation,
            record.is_appended,
            now,
        );
        self.fetch_one(insert, read_record).await
    }

    pub(crate) async fn find_incoming_email(
        &self,
        site: &SiteId,
        email: &ClientMsgId,
    ) -> StoreResult<Option<IncomingEmailRecord>> {
        let select = sql!(
            "SELECT conversation, is_appended FROM incoming_emails WHERE site = $1 AND email = $2",
            site,
            email.as_str(),
        );
        self.fetch_optional(select, read_record).await
    }

    pub(in crate::channels::email) async fn mark_as_claimed_start(
        &self,
        site: &SiteId,
        email: &ClientMsgId,
        claimant: VisitorId,
    ) -> StoreResult<()> {
        let update = sql!(
            "UPDATE incoming_emails SET claimant = $3 WHERE site = $1 AND email = $2",
            site,
            email.as_str(),
            claimant,
        );
        self.execute(update).await
    }

    /// Newest first, and enough to recognise a robot.
    pub(in crate::channels::email) async fn list_claimed_starts(
        &self,
        site: &SiteId,
        claimant: VisitorId,
    ) -> StoreResult<Vec<ConversationId>> {
        let select = sql!(
            "SELECT conversation FROM incoming_emails WHERE site = $1 AND claimant = $2
            ORDER BY received_at DESC, email LIMIT $3",
            site,
            claimant,
            u32::from(MAX_UNANSWERED_MESSAGES),
        );
        self.fetch_all(select, Row::read).await
    }

    pub(crate) async fn put_mailbox_cursor(
        &self,
        mailbox: &str,
        cursor: MailboxCursor,
    ) -> StoreResult<()> {
        let insert = sql!(
            "INSERT INTO mailbox_cursors
                (mailbox, uid_validity, last_uid, renumbered_until_uid, handled_until)
            VALUES ($1, $2, $3, $4, $5) ON CONFLICT (mailbox) DO UPDATE
            SET uid_validity = $2, last_uid = $3, renumbered_until_uid = $4, handled_until = $5",
            mailbox,
            cursor.uid_validity,
            cursor.last_uid,
            cursor.renumbered_until_uid,
            cursor.handled_until,
        );
        self.execute(insert).await
    }

    pub(crate) async fn find_mailbox_cursor(
        &self,
        mailbox: &str,
    ) -> StoreResult<Option<MailboxCursor>> {
        let select = sql!(
            "SELECT uid_validity, last_uid, renumbered_until_uid, handled_until
            FROM mailbox_cursors WHERE mailbox = $1",
            mailbox,
        );
        self.fetch_optional(select, read_cursor).await
    }

    /// All emails that have arrived before this time are handled. `None` if it was never read.
    pub(crate) async fn find_unread_time(&self, mailbox: &str) -> StoreResult<Option<Timestamp>> {
        let Some(cursor) = self.find_mailbox_cursor(mailbox).await? else { return Ok(None) };
        let postponed = self.find_earliest_postponed_time(mailbox).await?;
        Ok(Some(postponed.into_iter().fold(cursor.handled_until, Timestamp::min)))
    }

    /// The name of a site's own mailbox begins with the site's id and a space.
    pub(crate) async fn find_last_operators_mailbox(&self) -> StoreResult<Option<String>> {
        let select = sql!(
            "SELECT mailbox FROM mailbox_cursors
            WHERE NOT EXISTS (SELECT 1 FROM sites WHERE mailbox LIKE (sites.id || ' %'))
            ORDER BY handled_until DESC LIMIT 1"
        );
        self.fetch_optional(select, Row::read).await
    }

    pub(in crate::channels::email) async fn forget_mailbox(
        &self,
        mailbox: &str,
    ) -> StoreResult<()> {
        self.remove_postponed_emails(mailbox, 0..=u32::MAX).await?;
        self.execute(sql!("DELETE FROM mailbox_cursors WHERE mailbox = $1", mailbox)).await
    }

    pub(crate) async fn put_postponed_email(
        &self,
        mailbox: &str,
        email: PostponedEmail,
    ) -> StoreResult<()> {
        let upsert = sql!(
            "INSERT INTO postponed_emails (mailbox, uid, site, handled_until, waits_since, retry_at)
            VALUES ($1, $2, $3, $4, $5, $6)
            ON CONFLICT (mailbox, uid) DO UPDATE SET site = $3, retry_at = $6",
            mailbox,
            email.uid,
            email.site.as_ref().map_or("", SiteId::as_str),
            email.handled_until,
            email.waits_since,
            email.retry_at,
        );
        self.execute(upsert).await
    }

    pub(crate) async fn count_postponed_emails(
        &self,
        mailbox: &str,
        site: Option<&SiteId>,
    ) -> StoreResult<u32> {
        let count = sql!(
            "SELECT count(*) FROM postponed_emails WHERE mailbox = $1 AND site = $2",
            mailbox,
            site.map_or("", SiteId::as_str),
        );
        self.fetch_one(count, Row::read).await
    }

    pub(crate) async fn find_earliest_postponed_time(
        &self,
        mailbox: &str,
    ) -> StoreResult<Option<Timestamp>> {
        let select =
            sql!("SELECT min(handled_until) FROM postponed_emails WHERE mailbox = $1", mailbox);
        self.fetch_one(select, Row::read).await
    }

    /// The emails of each site that have been due the longest. Those without a site come last.
    pub(crate) async fn list_due_emails(
        &self,
        mailbox: &str,
        limit_per_site: u32,
        now: Timestamp,
    ) -> StoreResult<Vec<PostponedEmail>> {
        let select = sql!(
            "SELECT uid, site, handled_until, waits_since, retry_at FROM (
                SELECT *, row_number() OVER (PARTITION BY site ORDER BY retry_at, uid) AS place
                FROM postponed_emails WHERE mailbox = $1 AND retry_at <= $3
            ) AS numbered WHERE place <= $2 ORDER BY site = '', site, place",
            mailbox,
            limit_per_site,
            now,
        );
        self.fetch_all(select, read_postponed_email).await
    }

    pub(crate) async fn remove_postponed_emails(
        &self,
        mailbox: &str,
        uids: RangeInclusive<u32>,
    ) -> StoreResult<()> {
        let delete = sql!(
            "DELETE FROM postponed_emails WHERE mailbox = $1 AND uid BETWEEN $2 AND $3",
            mailbox,
            uids.start(),
            uids.end(),
        );
        self.execute(delete).await
    }
}

/// An email over its sender's limit waits on the mail server, and the desk lists it. From now on it
/// counts as received. The courier's tables are erased first, so the list still has it.
async fn drop_waiting_emails(database: DeskDatabase, erasure: DataErasure<'_>) -> StoreResult<()> {
    let ErasureTarget::Visitor(visitor) = erasure.target else { return Ok(()) };
    let insert = sql!(
        "INSERT INTO incoming_emails (site, email, conversation, is_appended, received_at)
        SELECT site, id, $3::uuid, true, received_at FROM kept_out_emails
        WHERE site = $1 AND named_sender = $2
        ON CONFLICT (site, email) DO UPDATE SET is_appended = true",
        erasure.site,
        visitor,
        uuid::Uuid::nil(),
    );
    database.execute(insert).await
}

fn read_record(row: &mut Row) -> StoreResult<IncomingEmailRecord> {
    Ok(IncomingEmailRecord { conversation: row.read()?, is_appended: row.read()? })
}

fn read_cursor(row: &mut Row) -> StoreResult<MailboxCursor> {
    Ok(MailboxCursor {
        uid_validity: row.read()?,
        last_uid: row.read()?,
        renumbered_until_uid: row.read()?,
        handled_until: row.read()?,
    })
}

fn read_postponed_email(row: &mut Row) -> StoreResult<PostponedEmail> {
    Ok(PostponedEmail {
        uid: row.read()?,
        site: row.read::<String>()?.parse().ok(),
        handled_until: row.read()?,
        waits_since: row.read()?,
        retry_at: row.read()?,
    })
}
