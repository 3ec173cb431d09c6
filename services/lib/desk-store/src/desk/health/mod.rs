//! The list behind the page Health, by which a failure reaches an administrator (guarantee P13 in
//! the handbook).
//!
//! A mailbox or a webhook can stop working while everything else looks fine. So each feature
//! reports every attempt to this one table, and three failures in a row mean "broken". A success
//! costs one read. The page, the banner and `frontdesk doctor` all read the table, and once a
//! minute one courier sets the metric and sends the notices (`services/courier/src/team/health`).
//!
//! Work that has stopped altogether cannot report its failure. So a backup, and each check of a
//! site's courier, stores when its next success is due, and every reader counts an overdue entry as
//! broken.
//!
//! A token or a certificate works until its last day, so it gets a warning with that date instead.
//! Such an entry exists only while there is something to warn of.
//!
//! A report never fails the work that it describes: it is dropped while the database is away, and
//! the next one replaces it.

use super::database::DeskDatabase;
use super::error::{DeskStoreError, StoreResult};
use super::{FeatureTables, Row, as_name};
use crate::sql;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::team::expiry::Expiry;
use frontdesk_desk_core::team::health::{
    FAILURES_UNTIL_BROKEN, HealthEntry, HealthSubject, ScheduledSuccess, clean_health_words,
    describe_bug,
};

pub(super) const TABLES: FeatureTables = FeatureTables {
    schema: Some(frontdesk_store::schema!("health")),
    personal_data: &[crate::searched_texts!(
        "health",
        "SELECT kind, words, NULL::uuid, '[]' FROM health_entries WHERE scope IN ($1, '')"
    )],
};

const FLOOD_REPORT_INTERVAL: Millis = Millis::from_mins(1);
const COLUMNS: &str = "scope, kind, name, failures, since, reported_at, words";
const SCHEDULE: &str = "succeeded_at, next_due_at";
const EXPIRY: &str = "expires_at, notice_at";
const IS_SUBJECT: &str = "scope = $1 AND kind = $2 AND name = $3";

impl DeskDatabase {
    /// For a failure that will not pass by itself. `words` must hold no secret.
    pub async fn report_broken(&self, subject: &HealthSubject, words: &str, now: Timestamp) {
        self.add_failures(subject, FAILURES_UNTIL_BROKEN, words, now).await;
    }

    /// For a failure that may pass. Returns whether the subject is broken now, after several in a row.
    pub async fn report_failure(
        &self,
        subject: &HealthSubject,
        words: &str,
        now: Timestamp,
    ) -> bool {
        self.add_failures(subject, 1, words, now).await
    }

    /// Costs one read while nothing changes, so every success may call it. Returns whether an outage
    /// has ended.
    pub async fn report_working(&self, subject: &HealthSubject, now: Timestamp) -> bool {
        let known = self.find_health_entry(subject).await.ok().flatten();
        if known.as_ref().is_some_and(|entry| entry.failures == 0) {
            return false;
        }

        let upsert = sql!(
            "INSERT INTO health_entries ({COLUMNS}) VALUES ($1, $2, $3, 0, $4, $4, '')
            ON CONFLICT (scope, kind, name)
            DO UPDATE SET failures = 0, since = $4, reported_at = $4, words = ''",
            scope_of(subject),
            as_name(&subject.kind),
            subject.name,
            now,
        );
        self.execute(upsert).await.unwrap_or_else(|error| log_lost_report(&error));
        known.is_some_and(|entry| entry.is_broken())
    }

    pub async fn report_scheduled_success(
        &self,
        subject: &HealthSubject,
        success: ScheduledSuccess,
    ) {
        let upsert = sql!(
            "INSERT INTO health_entries AS known ({COLUMNS}, {SCHEDULE})
            VALUES ($1, $2, $3, 0, $4, $4, '', $4, $5)
            ON CONFLICT (scope, kind, name) DO UPDATE SET
                since = CASE WHEN known.failures = 0 AND known.next_due_at >= $4
                    THEN known.since ELSE $4 END,
                failures = 0, reported_at = $4, words = '', succeeded_at = $4, next_due_at = $5",
            scope_of(subject),
            as_name(&subject.kind),
            subject.name,
            success.at,
            success.next_due_at,
        );
        self.execute(upsert).await.unwrap_or_else(|error| log_lost_report(&error));
    }

    /// Adds a warning, or replaces its date. `words` say why a renewal has failed, if one has.
    pub async fn report_expiry(
        &self,
        subject: &HealthSubject,
        expiry: Expiry,
        words: &str,
        now: Timestamp,
    ) {
        let upsert = sql!(
            "INSERT INTO health_entries ({COLUMNS}, {EXPIRY})
            VALUES ($1, $2, $3, 0, $4, $4, $5, $6, $7)
            ON CONFLICT (scope, kind, name)
            DO UPDATE SET reported_at = $4, words = $5, expires_at = $6, notice_at = $7",
            scope_of(subject),
            as_name(&subject.kind),
            subject.name,
            now,
            clean_health_words(words),
            expiry.at,
            expiry.notice_at,
        );
        self.execute(upsert).await.unwrap_or_else(|error| log_lost_report(&error));
    }

    /// Warns if the expiry is near. Otherwise it ends an earlier warning.
    pub async fn report_validity(
        &self,
        subject: &HealthSubject,
        expiry: Option<Expiry>,
        now: Timestamp,
    ) {
        if let Some(expiry) = expiry.filter(|expiry| expiry.is_near(now)) {
            self.report_expiry(subject, expiry, "", now).await;
        } else if matches!(self.find_health_entry(subject).await, Ok(Some(_))) {
            self.remove_health_entry(subject).await.unwrap_or_else(|error| log_lost_report(&error));
        }
    }

    pub async fn report_bug(
        &self,
        site: &SiteId,
        conversation: Option<ConversationId>,
        now: Timestamp,
    ) {
        let subject = HealthSubject::of_site(site, HealthKind::Bug, "");
        self.report_broken(&subject, &describe_bug(conversation), now).await;
    }

    /// Reports one call, whose `failure` may pass.
    pub async fn report_attempt(
        &self,
        subject: &HealthSubject,
        failure: Option<String>,
        now: Timestamp,
    ) {
        if let Some(words) = failure {
            self.report_failure(subject, &words, now).await;
        } else {
            self.report_working(subject, now).await;
        }
    }

    /// Writes once a minute, so each input over the `limit` may call it.
    pub async fn report_flood(&self, site: &SiteId, limit: &str, words: &str, now: Timestamp) {
        let subject = HealthSubject::of_site(site, HealthKind::Flood, limit);
        let known = self.find_health_entry(&subject).await.ok().flatten();
        if known.is_none_or(|entry| entry.reported_at + FLOOD_REPORT_INTERVAL <= now) {
            self.report_broken(&subject, words, now).await;
        }
    }

    async fn add_failures(
        &self,
        subject: &HealthSubject,
        failures: u32,
        words: &str,
        now: Timestamp,
    ) -> bool {
        let upsert = sql!(
            "INSERT INTO health_entries AS known ({COLUMNS}) VALUES ($1, $2, $3, $4, $5, $5, $6)
            ON CONFLICT (scope, kind, name) DO UPDATE SET
                failures = least(known.failures + $4, {FAILURES_UNTIL_BROKEN}),
                since = CASE WHEN known.failures = 0 THEN $5 ELSE known.since END,
                reported_at = $5,
                words = $6
            RETURNING {COLUMNS}, {SCHEDULE}, {EXPIRY}",
            scope_of(subject),
            as_name(&subject.kind),
            subject.name,
            failures,
            now,
            clean_health_words(words),
        );
        let stored = self.fetch_one(upsert, read_health_entry).await;
        stored.inspect_err(log_lost_report).is_ok_and(|entry| entry.is_broken())
    }

    /// For a subject that was removed, or whose settings are new.
    pub async fn remove_health_entry(&self, subject: &HealthSubject) -> StoreResult<()> {
        let delete = sql!(
            "DELETE FROM health_entries WHERE {IS_SUBJECT}",
            scope_of(subject),
            as_name(&subject.kind),
            subject.name,
        );
        self.execute(delete).await
    }

    /// In all sites.
    pub async fn remove_health_of_kind(&self, kind: HealthKind) -> StoreResult<()> {
        self.execute(sql!("DELETE FROM health_entries WHERE kind = $1", as_name(&kind))).await
    }

    pub async fn find_health_entry(
        &self,
        subject: &HealthSubject,
    ) -> StoreResult<Option<HealthEntry>> {
        let select = sql!(
            "SELECT {COLUMNS}, {SCHEDULE}, {EXPIRY} FROM health_entries WHERE {IS_SUBJECT}",
            scope_of(subject),
            as_name(&subject.kind),
            subject.name,
        );
        self.fetch_optional(select, read_health_entry).await
    }

    /// The site's own entries and the shared ones.
    pub async fn list_health_entries(&self, site: &SiteId) -> StoreResult<Vec<HealthEntry>> {
        let select = sql!(
            "SELECT {COLUMNS}, {SCHEDULE}, {EXPIRY} FROM health_entries WHERE scope IN ($1, '')
            ORDER BY kind, name, scope",
            site,
        );
        self.fetch_all(select, read_health_entry).await
    }

    pub async fn list_health_of_all_sites(&self) -> StoreResult<Vec<HealthEntry>> {
        let select = sql!(
            "SELECT {COLUMNS}, {SCHEDULE}, {EXPIRY} FROM health_entries
            ORDER BY scope, kind, name"
        );
        self.fetch_all(select, read_health_entry).await
    }

    /// Also has the entries of the installation itself.
    pub async fn list_health_of_sites<'a>(
        &self,
        sites: impl Iterator<Item = &'a SiteId>,
    ) -> StoreResult<Vec<HealthEntry>> {
        let select = sql!(
            "SELECT {COLUMNS}, {SCHEDULE}, {EXPIRY} FROM health_entries WHERE scope = ANY($1)
            ORDER BY scope, kind, name",
            super::as_list(sites.map(SiteId::as_str).chain([""]))
        );
        self.fetch_all(select, read_health_entry).await
    }

    /// The entries that fail, or that may come to need attention without a further report.
    pub async fn list_troubled_health(&self) -> StoreResult<Vec<HealthEntry>> {
        let select = sql!(
            "SELECT {COLUMNS}, {SCHEDULE}, {EXPIRY} FROM health_entries
            WHERE failures > 0 OR next_due_at IS NOT NULL OR expires_at IS NOT NULL"
        );
        self.fetch_all(select, read_health_entry).await
    }
}

fn scope_of(subject: &HealthSubject) -> &str {
    subject.site.as_ref().map_or("", SiteId::as_str)
}

fn read_health_entry(row: &mut Row) -> StoreResult<HealthEntry> {
    let site = row.read::<String>()?.parse().ok();
    Ok(HealthEntry {
        subject: HealthSubject { site, kind: row.read_name()?, name: row.read()? },
        failures: row.read()?,
        since: row.read()?,
        reported_at: row.read()?,
        words: row.read()?,
        last_success: read_scheduled_success(row)?,
        expiry: read_expiry(row)?,
    })
}

fn read_scheduled_success(row: &mut Row) -> StoreResult<Option<ScheduledSuccess>> {
    let at: Option<Timestamp> = row.read()?;
    let next_due_at: Option<Timestamp> = row.read()?;
    Ok(at.zip(next_due_at).map(|(at, next_due_at)| ScheduledSuccess { at, next_due_at }))
}

fn read_expiry(row: &mut Row) -> StoreResult<Option<Expiry>> {
    let at: Option<Timestamp> = row.read()?;
    let notice_at: Option<Timestamp> = row.read()?;
    Ok(at.zip(notice_at).map(|(at, notice_at)| Expiry { at, notice_at }))
}

fn log_lost_report(error: &DeskStoreError) {
    tracing::debug!(%error, "failed to store a health report, waiting for the next");
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conformance::desk::TestDatabase;
    use frontdesk_store::conformance::sample_data::site_id;

    crate::test_on_both_databases!(&[];
        only_failures_in_a_row_break_a_connection,
        failure_keeps_the_last_scheduled_success,
        warning_lasts_while_its_date_is_near,
        site_sees_its_own_and_the_shared_entries
    );

    async fn only_failures_in_a_row_break_a_connection(desk: &mut TestDatabase<DeskDatabase>) {
        let model = HealthSubject::of_site(&site_id("one"), HealthKind::Model, "chat");
        let at = Timestamp::from_millis;

        assert!(!desk.report_failure(&model, "slow", at(1)).await);
        desk.report_working(&model, at(2)).await;
        assert!(!desk.report_failure(&model, "slow", at(3)).await);
        assert!(!desk.report_failure(&model, "slow", at(4)).await);
        assert!(desk.report_failure(&model, "no credit", at(5)).await);

        let entry = desk.find_health_entry(&model).await.unwrap().unwrap();
        assert_eq!((entry.since, entry.words.as_str()), (at(3), "no credit"));
        assert_eq!(desk.list_health_of_all_sites().await, Ok(vec![entry]));

        assert!(desk.report_working(&model, at(6)).await);
        assert!(!desk.find_health_entry(&model).await.unwrap().unwrap().is_broken());
    }

    async fn warning_lasts_while_its_date_is_near(desk: &mut TestDatabase<DeskDatabase>) {
        let token = HealthSubject::of_site(&site_id("one"), HealthKind::ChannelToken, "shop");
        let at_day = |day: u64| Timestamp::ZERO + Millis::from_mins(day * 24 * 60);
        let [near, far] = [30, 90].map(|day| Some(Expiry::new(at_day(day))));

        desk.report_validity(&token, near, at_day(20)).await;
        desk.report_validity(&token, near, at_day(21)).await;
        let entry = desk.find_health_entry(&token).await.unwrap().unwrap();
        assert_eq!((entry.since, entry.expiry), (at_day(20), near));

        desk.report_validity(&token, far, at_day(22)).await;
        assert_eq!(desk.find_health_entry(&token).await, Ok(None));
    }

    async fn site_sees_its_own_and_the_shared_entries(desk: &mut TestDatabase<DeskDatabase>) {
        let shared = HealthSubject::of_server(HealthKind::Backup);
        let [own, foreign] = ["one", "two"]
            .map(|site| HealthSubject::of_site(&site_id(site), HealthKind::Webhook, "crm"));

        for subject in [&shared, &own, &foreign] {
            desk.report_broken(subject, "no", Timestamp::ZERO).await;
        }

        let entries = desk.list_health_entries(&site_id("one")).await.unwrap();
        assert_eq!(Vec::from_iter(entries.into_iter().map(|entry| entry.subject)), [shared, own]);
    }

    async fn failure_keeps_the_last_scheduled_success(desk: &mut TestDatabase<DeskDatabase>) {
        let backup = HealthSubject::of_server(HealthKind::Backup);
        let at = Timestamp::from_millis;
        let success = |time| ScheduledSuccess { at: at(time), next_due_at: at(time + 5) };

        for (time, works_since) in [(1, 1), (2, 1), (9, 9)] {
            desk.report_scheduled_success(&backup, success(time)).await;
            assert_eq!(
                desk.find_health_entry(&backup).await.unwrap().unwrap().since,
                at(works_since)
            );
        }
        desk.report_broken(&backup, "full", at(10)).await;

        let entry = desk.find_health_entry(&backup).await.unwrap().unwrap();
        assert_eq!(entry.last_success, Some(success(9)));
    }
}
