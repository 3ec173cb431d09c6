//! The mails that were read, and the position in the mailbox. Repeating a change is harmless.

use super::row_decoding::damaged_error;
use super::{PostgresDesk, map_constraint_violation};
use crate::desk::DeskStoreError;
use crate::incoming_mail::{
    IncomingMailRecord, IncomingMailStore, PostponedMail, oldest_remembered_millis,
};
use crate::postgres::connection_pool::QueryParams;
use async_trait::async_trait;
use frontdesk_core::ids::{ClientMsgId, ConversationId, SiteId};
use frontdesk_core::mail::incoming::MailboxCursor;
use frontdesk_core::time::Timestamp;
use std::ops::RangeInclusive;
use tokio_postgres::Row;

const RECORD_MAIL: &str = "INSERT INTO incoming_mails
    (site, mail, conversation, is_appended, received_at) VALUES ($1, $2, $3, $4, $5)
    ON CONFLICT (site, mail) DO UPDATE SET is_appended = incoming_mails.is_appended OR $4
    RETURNING conversation, is_appended";
const DELETE_OLD_MAILS: &str = "DELETE FROM incoming_mails WHERE site = $1 AND received_at < $2";
const SELECT_MAIL: &str =
    "SELECT conversation, is_appended FROM incoming_mails WHERE site = $1 AND mail = $2";
const PUT_CURSOR: &str = "INSERT INTO mailbox_cursors
    (mailbox, uid_validity, last_uid, renumbered_until_uid, handled_until)
    VALUES ($1, $2, $3, $4, $5) ON CONFLICT (mailbox) DO UPDATE
    SET uid_validity = $2, last_uid = $3, renumbered_until_uid = $4, handled_until = $5";
const SELECT_CURSOR: &str = "SELECT uid_validity, last_uid, renumbered_until_uid, handled_until
    FROM mailbox_cursors WHERE mailbox = $1";
const ADD_POSTPONED: &str = "INSERT INTO postponed_mails (mailbox, uid, site, handled_until)
    VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING";
const SELECT_POSTPONED: &str = "SELECT uid, site, handled_until FROM (
        SELECT uid, site, handled_until, row_number() OVER (PARTITION BY site ORDER BY uid) AS place
        FROM postponed_mails WHERE mailbox = $1
    ) numbered WHERE place <= $2 ORDER BY site, uid";
const DELETE_POSTPONED: &str =
    "DELETE FROM postponed_mails WHERE mailbox = $1 AND uid BETWEEN $2 AND $3";

#[async_trait]
impl IncomingMailStore for PostgresDesk {
    async fn record_incoming_mail(
        &self,
        site: &SiteId,
        mail: &ClientMsgId,
        record: IncomingMailRecord,
        now: Timestamp,
    ) -> Result<IncomingMailRecord, DeskStoreError> {
        let params: QueryParams<'_> = &[&site.as_str(), &oldest_remembered_millis(now)];
        self.query_rows(DELETE_OLD_MAILS, params).await?;
        let params: QueryParams<'_> = &[
            &site.as_str(),
            &mail.as_str(),
            &record.conversation.as_uuid(),
            &record.is_appended,
            &now.as_millis().cast_signed(),
        ];
        let stored = self.pool.query_row(RECORD_MAIL, params).await;
        let stored = stored.map_err(|failure| map_constraint_violation(failure, "mail"))?;
        stored.as_ref().map(record_from_row).ok_or(DeskStoreError::Missing("mail"))
    }

    async fn find_incoming_mail(
        &self,
        site: &SiteId,
        mail: &ClientMsgId,
    ) -> Result<Option<IncomingMailRecord>, DeskStoreError> {
        let params: QueryParams<'_> = &[&site.as_str(), &mail.as_str()];
        Ok(self.query_row(SELECT_MAIL, params).await?.as_ref().map(record_from_row))
    }

    async fn put_mailbox_cursor(
        &self,
        mailbox: &str,
        cursor: MailboxCursor,
    ) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> = &[
            &mailbox,
            &i64::from(cursor.uid_validity),
            &i64::from(cursor.last_uid),
            &i64::from(cursor.renumbered_until_uid),
            &cursor.handled_until.as_millis().cast_signed(),
        ];
        self.query_rows(PUT_CURSOR, params).await.map(drop)
    }

    async fn find_mailbox_cursor(
        &self,
        mailbox: &str,
    ) -> Result<Option<MailboxCursor>, DeskStoreError> {
        let params: QueryParams<'_> = &[&mailbox];
        self.query_row(SELECT_CURSOR, params).await?.as_ref().map(cursor_from_row).transpose()
    }

    async fn add_postponed_mail(
        &self,
        mailbox: &str,
        mail: PostponedMail,
    ) -> Result<(), DeskStoreError> {
        let (uid, until) = (i64::from(mail.uid), mail.handled_until.as_millis().cast_signed());
        let params: QueryParams<'_> = &[&mailbox, &uid, &mail.site.as_str(), &until];
        self.query_rows(ADD_POSTPONED, params).await.map(drop)
    }

    async fn list_postponed_mails(
        &self,
        mailbox: &str,
        limit_per_site: u32,
    ) -> Result<Vec<PostponedMail>, DeskStoreError> {
        let params: QueryParams<'_> = &[&mailbox, &i64::from(limit_per_site)];
        self.query_rows(SELECT_POSTPONED, params)
            .await?
            .iter()
            .map(postponed_mail_from_row)
            .collect()
    }

    async fn remove_postponed_mails(
        &self,
        mailbox: &str,
        uids: RangeInclusive<u32>,
    ) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> =
            &[&mailbox, &i64::from(*uids.start()), &i64::from(*uids.end())];
        self.query_rows(DELETE_POSTPONED, params).await.map(drop)
    }
}

fn record_from_row(row: &Row) -> IncomingMailRecord {
    let conversation = ConversationId::from_uuid(row.get(0));
    IncomingMailRecord { conversation, is_appended: row.get(1) }
}

fn cursor_from_row(row: &Row) -> Result<MailboxCursor, DeskStoreError> {
    let uid = |column: usize| u32::try_from(row.get::<_, i64>(column)).map_err(damaged_error);
    Ok(MailboxCursor {
        uid_validity: uid(0)?,
        last_uid: uid(1)?,
        renumbered_until_uid: uid(2)?,
        handled_until: Timestamp::from_millis(row.get::<_, i64>(3).cast_unsigned()),
    })
}

fn postponed_mail_from_row(row: &Row) -> Result<PostponedMail, DeskStoreError> {
    Ok(PostponedMail {
        uid: u32::try_from(row.get::<_, i64>(0)).map_err(damaged_error)?,
        site: row.get::<_, &str>(1).parse().map_err(damaged_error)?,
        handled_until: Timestamp::from_millis(row.get::<_, i64>(2).cast_unsigned()),
    })
}
