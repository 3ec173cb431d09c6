//! Reads the new emails of an IMAP mailbox, one after another. The cursor moves only behind an
//! email that is handled or postponed. An outage makes the emails wait, but no single email or site
//! may hold up the others.

use super::imap_account::ImapAccount;
use super::imap_connection::{ImapConnection, ImapError};
use super::postponed_emails::{
    clear_health_unless_stuck, postpone_email, rewind_to_postponed_emails, stuck_emails_subject,
};
use crate::channels::email::incoming::parsing::parsed_email::MailboxArrival;
use crate::channels::email::incoming::receive_error::ReceiveError;
use crate::channels::email::incoming::receiver_state::EmailReceiver;
use crate::channels::email::received::store::PostponedEmail;
use crate::shared::files::FileNeed;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::channels::email::incoming::{
    EMAIL_BEGINNING_BYTES, EmailObstacle, MAX_INCOMING_EMAIL_BYTES, MailboxCursor,
};
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_desk_rpc::incoming_email::{EmailReceipt, RawEmail};
use frontdesk_desk_store::desk::DeskStoreError;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::Backoff;
use frontdesk_telemetry::{LogLimit, metric_catalog};
use parking_lot::Mutex;
use std::collections::{BTreeMap, HashMap};
use std::convert::Infallible;
use std::fmt::Display;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const ALARM_AFTER: Duration = Duration::from_secs(15 * 60);
/// After a connection of this age, the next attempt comes at once.
const STABLE_CONNECTION_AGE: Duration = Duration::from_secs(30);
const RECONNECT_BACKOFF: Backoff =
    Backoff::doubling(Duration::from_secs(1), Duration::from_secs(60)).with_jitter(0.5..1.0);
const DESCRIBED_AT_ONCE: usize = 200;
/// For one site in one round, so that new emails get their turn.
const RETRIED_AT_ONCE: u32 = 200;
/// The shortest time between two retries of postponed emails. Each retry downloads one email per
/// site, even if the site is still at its limit.
const RETRY_INTERVAL: Duration = Duration::from_secs(60);
/// After so many failures that only this email explains, the later emails go first.
const FAULTS_BEFORE_POSTPONING: u32 = 3;
/// Only the beginning is read of an email that has been stuck this long.
const SHORTEN_AFTER: Millis = Millis::from_mins(3 * 24 * 60);
/// About a quarter of an hour.
const OUTAGES_BEFORE_LEAVING_FILES: u32 = 25;

#[derive(Debug, thiserror::Error)]
enum MailboxError {
    #[error(transparent)]
    Imap(#[from] ImapError),
    #[error("cannot keep the position in the mailbox: {0}")]
    Cursor(#[from] DeskStoreError),
    #[error("cannot append an email: {0}")]
    Append(ApiError),
    #[error("{0}")]
    UnreadableEmail(String),
}

/// The failed attempts at one email.
#[derive(Debug, Clone, Copy, Default)]
struct EmailAttempts {
    /// The server does not hand the email over, or it meets a defect.
    faults: u32,
    /// A part of Frontdesk is away.
    outages: u32,
}

pub(crate) struct MailboxReader<'a> {
    receiver: &'a EmailReceiver,
    account: &'a ImapAccount,
    read_at: &'a Mutex<Option<Timestamp>>,
    health: HealthSubject,
    stuck_health: HealthSubject,
    /// By UID, until the email is handled or postponed.
    attempts: HashMap<u32, EmailAttempts>,
    next_retry_at: Instant,
    /// The first failure since all emails were last read.
    away_since: Option<Instant>,
    has_raised_alarm: bool,
}

pub(crate) fn mailbox_subject() -> HealthSubject {
    HealthSubject::of_server(HealthKind::Mailbox)
}

pub(crate) fn report_mailbox_away_time(time: Duration) {
    metric_catalog::COURIER_MAILBOX_AWAY_SECONDS.set(time.as_secs_f64());
}

/// The UID lets the operator find the email, which stays in the mailbox.
fn log_rejected_email(uid: u32, reason: &dyn Display) {
    static LOG_LIMIT: LogLimit = LogLimit::new();
    if let Some(skipped_lines) = LOG_LIMIT.admit_line() {
        tracing::warn!(
            event = "email.incoming_rejected",
            uid,
            %reason,
            skipped_lines,
            "rejected an email, it stays in the mailbox"
        );
    }
}

impl<'a> MailboxReader<'a> {
    pub(crate) fn new(
        receiver: &'a EmailReceiver,
        account: &'a ImapAccount,
        read_at: &'a Mutex<Option<Timestamp>>,
    ) -> Self {
        let attempts = HashMap::new();
        let next_retry_at = Instant::now();
        let own = account.of_site.as_ref();
        Self {
            receiver,
            account,
            read_at,
            health: own
                .map_or_else(mailbox_subject, |own| own.connection.receiving_health(&own.site)),
            stuck_health: own.map_or_else(stuck_emails_subject, |own| {
                own.connection.stuck_emails_health(&own.site)
            }),
            attempts,
            next_retry_at,
            away_since: None,
            has_raised_alarm: false,
        }
    }

    /// Runs until it is dropped, which is safe at any point.
    pub(crate) async fn keep_reading(mut self) {
        let mut failures = 0_u32;
        loop {
            let connected_at = Instant::now();
            let Err(error) = self.read_until_failure().await;
            let was_stable =
                self.away_since.is_none() && connected_at.elapsed() > STABLE_CONNECTION_AGE;
            failures = if was_stable { 1 } else { failures.saturating_add(1) };
            self.report_failure(&error, failures).await;
            sleep(RECONNECT_BACKOFF.pause(failures - 1)).await;
        }
    }

    async fn report_failure(&mut self, error: &MailboxError, failures: u32) {
        let away_time = self.away_since.get_or_insert_with(Instant::now).elapsed();
        if failures > 1 {
            let context = &self.receiver.context;
            context
                .store
                .report_failure(&self.health, &error.to_string(), context.clock.now())
                .await;
        }
        // The operator cannot repair a site's mailbox.
        if self.account.of_site.is_some() {
            return;
        }

        report_mailbox_away_time(away_time);
        if away_time >= ALARM_AFTER && !self.has_raised_alarm {
            self.has_raised_alarm = true;
            tracing::error!(
                event = "email.mailbox_alarm",
                %error,
                "no email was read for 15 minutes, new emails wait in the mailbox"
            );
        } else if failures == 2 {
            // Servers end connections now and then, so the first failure is no news.
            tracing::warn!(event = "email.mailbox_away", %error, "cannot read the mailbox, retrying");
        }
    }

    async fn read_until_failure(&mut self) -> Result<Infallible, MailboxError> {
        let mut connection = ImapConnection::open_mailbox(self.account).await?;
        let mut cursor = self.load_cursor(&mut connection).await?;
        let poll_time = Duration::from_secs(self.receiver.context.settings.imap_poll_secs);
        loop {
            if Instant::now() >= self.next_retry_at {
                // Set first, so that a failing round does not hold up new emails.
                self.next_retry_at = Instant::now() + RETRY_INTERVAL;
                self.retry_postponed_emails(&mut connection).await?;
            }
            let uids = connection.list_uids_after(cursor.last_uid).await?;
            for uids in uids.chunks(DESCRIBED_AT_ONCE) {
                cursor = self.read_emails(&mut connection, uids, cursor).await?;
            }
            if uids.is_empty() {
                self.report_progress().await;
                metric_catalog::COURIER_MAILBOX_CHECKS.increment(1);
                connection = connection.wait_for_email(poll_time).await?;
            }
        }
    }

    async fn load_cursor(
        &mut self,
        connection: &mut ImapConnection,
    ) -> Result<MailboxCursor, MailboxError> {
        let receiver = self.receiver;
        let context = &receiver.context;
        let name = self.account.mailbox_name();
        let validity = connection.uid_validity;
        let newest_uid = connection.newest_uid;
        let mut stored = context.store.find_mailbox_cursor(&name).await?;
        if let Some(outdated) = stored.filter(|cursor| cursor.uid_validity != validity) {
            stored = Some(rewind_to_postponed_emails(&context.store, &name, outdated).await?);
            self.attempts.clear();
        }

        let mut cursor =
            MailboxCursor::resume_reading(stored, validity, newest_uid, context.clock.now());
        if stored.is_none()
            && let Some(since) = self.find_start_time().await?
        {
            let first_uid = connection.find_first_uid_since(since).await?;
            cursor = cursor.including_emails_since(since, first_uid);
        }
        if stored != Some(cursor) {
            context.store.put_mailbox_cursor(&name, cursor).await?;
            tracing::info!(after_uid = cursor.last_uid, "the mailbox is new or was renumbered");
        }
        Ok(cursor)
    }

    /// For a mailbox that was never read. `None` for the operator's first one, which starts now.
    async fn find_start_time(&self) -> Result<Option<Timestamp>, DeskStoreError> {
        if let Some(own) = &self.account.of_site {
            return Ok(Some(own.connection.read_since));
        }

        let context = &self.receiver.context;
        let Some(former) = context.store.find_last_operators_mailbox().await? else {
            return Ok(None);
        };
        let unread_since = context.store.find_unread_time(&former).await?;
        Ok(unread_since.map(|since| MailboxCursor::start_after_change(since, context.clock.now())))
    }

    async fn retry_postponed_emails(
        &mut self,
        connection: &mut ImapConnection,
    ) -> Result<(), MailboxError> {
        let receiver = self.receiver;
        let context = &receiver.context;
        let name = self.account.mailbox_name();
        let due =
            context.store.list_due_emails(&name, RETRIED_AT_ONCE, context.clock.now()).await?;

        let by_site = Vec::from_iter(due.chunk_by(|one, next| one.site == next.site));
        for emails in by_site {
            self.retry_emails_of_site(connection, emails).await?;
        }
        Ok(clear_health_unless_stuck(&context.store, &name, &self.stuck_health).await?)
    }

    /// Ends when the site has reached its limit again.
    async fn retry_emails_of_site(
        &mut self,
        connection: &mut ImapConnection,
        emails: &[PostponedEmail],
    ) -> Result<(), MailboxError> {
        let receiver = self.receiver;
        let store = &receiver.context.store;
        let name = self.account.mailbox_name();
        let uids = Vec::from_iter(emails.iter().map(|email| email.uid));
        let removed_uids = connection.find_removed_uids(&uids).await?;
        let listed_emails = match self.account.of_site {
            Some(_) => connection.describe_emails(&uids).await?,
            None => BTreeMap::new(),
        };

        for email in emails {
            let uid = email.uid;
            let now = receiver.context.clock.now();
            let is_read_whole = email.site.is_some() || now < email.waits_since + SHORTEN_AFTER;
            let arrived_at = listed_emails.get(&uid).map_or(now, |listed| listed.arrived_at);
            let obstacle = match removed_uids.contains(&uid) {
                true => None,
                false => self.read_email(connection, uid, arrived_at, is_read_whole).await?,
            };
            self.attempts.remove(&uid);

            match &obstacle {
                None => store.remove_postponed_emails(&name, uid..=uid).await?,
                // It keeps its place at the front.
                Some(EmailObstacle::SiteLimit(_)) if email.site.is_some() => break,
                Some(obstacle) => {
                    postpone_email(store, &name, &self.stuck_health, email, obstacle, now).await?
                }
            }
            // Some servers end the connection over such an email.
            if let Some(EmailObstacle::Unreadable(reason)) = obstacle {
                return Err(MailboxError::UnreadableEmail(reason));
            }
        }
        Ok(())
    }

    async fn report_progress(&mut self) {
        (self.away_since, self.has_raised_alarm) = (None, false);
        if self.account.of_site.is_none() {
            report_mailbox_away_time(Duration::ZERO);
        }

        let context = &self.receiver.context;
        let now = context.clock.now();
        context.store.report_working(&self.health, now).await;
        *self.read_at.lock() = Some(now);
    }

    async fn read_emails(
        &mut self,
        connection: &mut ImapConnection,
        uids: &[u32],
        mut cursor: MailboxCursor,
    ) -> Result<MailboxCursor, MailboxError> {
        let receiver = self.receiver;
        let context = &receiver.context;
        let name = self.account.mailbox_name();
        let listed_emails = connection.describe_emails(uids).await?;
        for &uid in uids {
            let listed = listed_emails.get(&uid);
            let now = context.clock.now();
            let arrived_at = listed.map_or(now, |listed| listed.arrived_at);
            let is_old = cursor.is_old_email(uid, arrived_at);
            if !is_old {
                let fits =
                    listed.is_none_or(|listed| listed.size_bytes <= MAX_INCOMING_EMAIL_BYTES);
                if let Some(obstacle) = self.read_email(connection, uid, arrived_at, fits).await? {
                    self.reconnect_after_first_faults(uid, &obstacle)?;
                    let email = PostponedEmail::before_first_retry(uid, cursor, now);
                    postpone_email(
                        &context.store,
                        &name,
                        &self.stuck_health,
                        &email,
                        &obstacle,
                        now,
                    )
                    .await?;
                }
                self.attempts.remove(&uid);
                self.report_progress().await;
            }

            cursor = cursor.after_email(uid, arrived_at, now);
            if !is_old || uids.last() == Some(&uid) {
                context.store.put_mailbox_cursor(&name, cursor).await?;
            }
        }
        Ok(cursor)
    }

    /// A lost connection looks like an unreadable email, and should not change the order of emails.
    fn reconnect_after_first_faults(
        &mut self,
        uid: u32,
        obstacle: &EmailObstacle,
    ) -> Result<(), MailboxError> {
        let EmailObstacle::Unreadable(reason) = obstacle else { return Ok(()) };
        let attempts = self.attempts.entry(uid).or_default();
        attempts.faults += 1;

        if attempts.faults < FAULTS_BEFORE_POSTPONING {
            return Err(MailboxError::UnreadableEmail(reason.clone()));
        }
        Ok(())
    }

    /// `None` if the email is handled. An error makes all emails wait.
    async fn read_email(
        &mut self,
        connection: &mut ImapConnection,
        uid: u32,
        arrived_at: Timestamp,
        is_read_whole: bool,
    ) -> Result<Option<EmailObstacle>, MailboxError> {
        let max_bytes =
            if is_read_whole { MAX_INCOMING_EMAIL_BYTES } else { EMAIL_BEGINNING_BYTES };
        // One byte more shows whether the email goes on, whatever size the server has named.
        let raw = match connection.fetch_email(uid, max_bytes + 1).await {
            Ok(None) => return Ok(None),
            Ok(Some(bytes)) if bytes.len() > max_bytes => RawEmail::from_beginning(bytes),
            Ok(Some(bytes)) => RawEmail::from_bytes(bytes),
            Err(error) => return Ok(Some(EmailObstacle::Unreadable(error.to_string()))),
        };

        let own = self.account.of_site.as_ref();
        let site = own.map(|own| &own.site);
        let arrival =
            own.map(|own| MailboxArrival { connection: own.connection.clone(), arrived_at });
        let server = match own {
            Some(own) => {
                let found = self.receiver.find_trusted_server(&own.site, &own.connection).await;
                let found = found.map_err(MailboxError::Append)?;
                found.filter(|(_, since)| *since <= arrived_at).map(|(server, _)| server)
            }
            None => self.receiver.choose_operators_server(Some(self.account.host.as_str())),
        };

        let attempts = self.attempts.entry(uid).or_default();
        let has_waited = attempts.outages >= OUTAGES_BEFORE_LEAVING_FILES;
        let file_need = if has_waited { FileNeed::Optional } else { FileNeed::Required };
        match self.receiver.receive_raw_email(site, arrival, server.as_ref(), raw, file_need).await
        {
            Ok(EmailReceipt::Rejected(reason)) => log_rejected_email(uid, &reason),
            Ok(EmailReceipt::Robot) => tracing::info!(uid, "skipped the email of a robot"),
            Ok(_) => {}
            Err(error) => {
                return to_obstacle(error).map(Some).inspect_err(|_| attempts.outages += 1);
            }
        }
        Ok(None)
    }
}

/// An error if a part of Frontdesk is away.
fn to_obstacle(error: ReceiveError) -> Result<EmailObstacle, MailboxError> {
    match error {
        ReceiveError::SiteLimit(site, _) => Ok(EmailObstacle::SiteLimit(site)),
        ReceiveError::SenderLimit(site, exceeded) => {
            Ok(EmailObstacle::SenderLimit { site, retry_after: exceeded.retry_after.into() })
        }
        ReceiveError::NoSite(reason, likely_sites) => {
            Ok(EmailObstacle::NoSite { reason: reason.into(), likely_sites })
        }
        ReceiveError::Other(
            error @ (ApiError::Unavailable { .. }
            | ApiError::OwnedByOtherNode
            | ApiError::RateLimited { .. }),
        ) => Err(MailboxError::Append(error)),
        ReceiveError::Other(error) => Ok(EmailObstacle::Unreadable(error.to_string())),
    }
}
