//! The mails that were read, and the position in the mailbox.

use super::{SqliteDesk, map_constraint_violation};
use crate::desk::DeskStoreError;
use crate::incoming_mail::{
    IncomingMailRecord, IncomingMailStore, PostponedMail, oldest_remembered_millis,
};
use crate::sqlite::error::invalid_column_error;
use async_trait::async_trait;
use frontdesk_core::ids::{ClientMsgId, ConversationId, InvalidId, SiteId};
use frontdesk_core::mail::incoming::MailboxCursor;
use frontdesk_core::time::Timestamp;
use rusqlite::{OptionalExtension as _, Row, params};
use std::ops::RangeInclusive;
use uuid::Uuid;

const RECORD_MAIL: &str = "INSERT INTO incoming_mails
    (site, mail, conversation, is_appended, received_at) VALUES (?1, ?2, ?3, ?4, ?5)
    ON CONFLICT (site, mail) DO UPDATE SET is_appended = is_appended OR excluded.is_appended
    RETURNING conversation, is_appended";
const DELETE_OLD_MAILS: &str = "DELETE FROM incoming_mails WHERE site = ?1 AND received_at < ?2";
const SELECT_MAIL: &str =
    "SELECT conversation, is_appended FROM incoming_mails WHERE site = ?1 AND mail = ?2";
const PUT_CURSOR: &str = "INSERT OR REPLACE INTO mailbox_cursors
    (mailbox, uid_validity, last_uid, renumbered_until_uid, handled_until)
    VALUES (?1, ?2, ?3, ?4, ?5)";
const SELECT_CURSOR: &str = "SELECT uid_validity, last_uid, renumbered_until_uid, handled_until
    FROM mailbox_cursors WHERE mailbox = ?1";
const ADD_POSTPONED: &str = "INSERT INTO postponed_mails (mailbox, uid, site, handled_until)
    VALUES (?1, ?2, ?3, ?4) ON CONFLICT DO NOTHING";
const SELECT_POSTPONED: &str = "SELECT uid, site, handled_until FROM (
        SELECT uid, site, handled_until, row_number() OVER (PARTITION BY site ORDER BY uid) AS place
        FROM postponed_mails WHERE mailbox = ?1
    ) numbered WHERE place <= ?2 ORDER BY site, uid";
const DELETE_POSTPONED: &str =
    "DELETE FROM postponed_mails WHERE mailbox = ?1 AND uid BETWEEN ?2 AND ?3";

#[async_trait]
impl IncomingMailStore for SqliteDesk {
    async fn record_incoming_mail(
        &self,
        site: &SiteId,
        mail: &ClientMsgId,
        record: IncomingMailRecord,
        now: Timestamp,
    ) -> Result<IncomingMailRecord, DeskStoreError> {
        let (site, mail) = (site.clone(), mail.clone());
        self.run_change_on_thread(move |connection| {
            let transaction = connection.transaction()?;
            let (site, at) = (site.as_str(), now.as_millis().cast_signed());
            let oldest = oldest_remembered_millis(now);
            transaction.prepare_cached(DELETE_OLD_MAILS)?.execute(params![site, oldest])?;
            let conversation = record.conversation.as_bytes();
            let params = params![site, mail.as_str(), conversation, record.is_appended, at];
            let stored =
                transaction.prepare_cached(RECORD_MAIL)?.query_row(params, record_from_row);
            let stored = map_constraint_violation(stored, "mail", "site")?;
            transaction.commit().map(|()| stored)
        })
        .await
    }

    async fn find_incoming_mail(
        &self,
        site: &SiteId,
        mail: &ClientMsgId,
    ) -> Result<Option<IncomingMailRecord>, DeskStoreError> {
        let (site, mail) = (site.clone(), mail.clone());
        self.run_query_on_thread(move |connection| {
            let params = params![site.as_str(), mail.as_str()];
            connection.prepare_cached(SELECT_MAIL)?.query_row(params, record_from_row).optional()
        })
        .await
    }

    async fn put_mailbox_cursor(
        &self,
        mailbox: &str,
        cursor: MailboxCursor,
    ) -> Result<(), DeskStoreError> {
        let mailbox = mailbox.to_owned();
        self.run_change_on_thread(move |connection| {
            let params = params![
                mailbox,
                cursor.uid_validity,
                cursor.last_uid,
                cursor.renumbered_until_uid,
                cursor.handled_until.as_millis().cast_signed(),
            ];
            connection.prepare_cached(PUT_CURSOR)?.execute(params).map(|_| Ok(()))
        })
        .await
    }

    async fn find_mailbox_cursor(
        &self,
        mailbox: &str,
    ) -> Result<Option<MailboxCursor>, DeskStoreError> {
        let mailbox = mailbox.to_owned();
        self.run_query_on_thread(move |connection| {
            let params = params![mailbox];
            connection.prepare_cached(SELECT_CURSOR)?.query_row(params, cursor_from_row).optional()
        })
        .await
    }

    async fn add_postponed_mail(
        &self,
        mailbox: &str,
        mail: PostponedMail,
    ) -> Result<(), DeskStoreError> {
        let mailbox = mailbox.to_owned();
        self.run_change_on_thread(move |connection| {
            let handled_until = mail.handled_until.as_millis().cast_signed();
            let params = params![mailbox, mail.uid, mail.site.as_str(), handled_until];
            connection.prepare_cached(ADD_POSTPONED)?.execute(params).map(|_| Ok(()))
        })
        .await
    }

    async fn list_postponed_mails(
        &self,
        mailbox: &str,
        limit_per_site: u32,
    ) -> Result<Vec<PostponedMail>, DeskStoreError> {
        let mailbox = mailbox.to_owned();
        self.run_query_on_thread(move |connection| {
            let mut statement = connection.prepare_cached(SELECT_POSTPONED)?;
            statement
                .query_map(params![mailbox, limit_per_site], postponed_mail_from_row)?
                .collect()
        })
        .await
    }

    async fn remove_postponed_mails(
        &self,
        mailbox: &str,
        uids: RangeInclusive<u32>,
    ) -> Result<(), DeskStoreError> {
        let mailbox = mailbox.to_owned();
        self.run_change_on_thread(move |connection| {
            let params = params![mailbox, uids.start(), uids.end()];
            connection.prepare_cached(DELETE_POSTPONED)?.execute(params).map(|_| Ok(()))
        })
        .await
    }
}

fn record_from_row(row: &Row<'_>) -> rusqlite::Result<IncomingMailRecord> {
    let conversation = ConversationId::from_uuid(Uuid::from_bytes(row.get(0)?));
    Ok(IncomingMailRecord { conversation, is_appended: row.get(1)? })
}

fn cursor_from_row(row: &Row<'_>) -> rusqlite::Result<MailboxCursor> {
    Ok(MailboxCursor {
        uid_validity: row.get(0)?,
        last_uid: row.get(1)?,
        renumbered_until_uid: row.get(2)?,
        handled_until: Timestamp::from_millis(row.get::<_, i64>(3)?.cast_unsigned()),
    })
}

fn postponed_mail_from_row(row: &Row<'_>) -> rusqlite::Result<PostponedMail> {
    let site: String = row.get(1)?;
    Ok(PostponedMail {
        uid: row.get(0)?,
        site: site.parse().map_err(|e: InvalidId| invalid_column_error(1, e))?,
        handled_until: Timestamp::from_millis(row.get::<_, i64>(2)?.cast_unsigned()),
    })
}
