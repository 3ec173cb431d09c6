//! The health of everything that can fail without anybody watching: connections to the outside,
//! and work in the background. An entry must never name a customer.

use crate::knowledge::models::ModelJob;
use crate::team::expiry::Expiry;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::shortened::Shortened;
use frontdesk_core::time::{Millis, Timestamp};

/// So many failures in a row mean that a connection is broken, whatever their reason.
pub const FAILURES_UNTIL_BROKEN: u32 = 3;
/// A connection that breaks again and again causes one notice in this time.
pub const NOTICE_PAUSE: Millis = Millis::from_mins(6 * 60);
const OVERDUE_WORDS: &str = "the work is overdue";
/// Tells a `DiskLossRisk` from a folder of the same name.
const RISK_PREFIX: &str = "disk_loss.";
const MAX_WORDS_BYTES: usize = 500;
/// Error codes and ports are shorter.
const MIN_PHONE_DIGITS: usize = 9;

/// The thing that works or fails.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HealthSubject {
    /// `None` if all sites share it.
    pub site: Option<SiteId>,
    pub kind: HealthKind,
    /// Empty for the only one of its kind. It must come from a bounded set, such as the settings.
    pub name: String,
}

impl HealthSubject {
    pub fn of_site(site: &SiteId, kind: HealthKind, name: &str) -> Self {
        Self { site: Some(site.clone()), kind, name: name.into() }
    }

    pub fn of_server(kind: HealthKind) -> Self {
        Self { site: None, kind, name: String::new() }
    }

    pub fn of_model(site: &SiteId, job: ModelJob) -> Self {
        let name = match job {
            ModelJob::Chat => "chat",
            ModelJob::Embeddings => "embeddings",
            ModelJob::Speech => "speech",
        };
        Self::of_site(site, HealthKind::Model, name)
    }

    pub fn title(&self) -> String {
        let kind = self.kind.to_string().replace('_', " ");
        format!("{kind} {}", self.name).trim_end().to_owned()
    }
}

/// Something that a restore needs, and that one machine would lose together with the disk of its
/// data. Each is an entry of the kind `Backup` for as long as it applies. The names are stored, and
/// appear in the API.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::Display, strum::EnumString, strum::EnumIter)]
#[strum(serialize_all = "snake_case")]
pub enum DiskLossRisk {
    Backups,
    EncryptionKey,
    ErasureLog,
}

impl DiskLossRisk {
    pub fn subject(self) -> HealthSubject {
        HealthSubject {
            name: format!("{RISK_PREFIX}{self}"),
            ..HealthSubject::of_server(HealthKind::Backup)
        }
    }

    /// `None` for all other subjects, such as the target of the backups.
    pub fn of_subject(subject: &HealthSubject) -> Option<Self> {
        if subject.kind != HealthKind::Backup {
            return None;
        }
        subject.name.strip_prefix(RISK_PREFIX)?.parse().ok()
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HealthEntry {
    pub subject: HealthSubject,
    /// In a row. 0 while it works.
    pub failures: u32,
    /// The first of these failures, the first warning, or the time since which it works.
    pub since: Timestamp,
    /// The last report that was written.
    pub reported_at: Timestamp,
    /// The other side's words about the last failure.
    pub words: String,
    /// Only work with a schedule has it.
    pub last_success: Option<ScheduledSuccess>,
    /// An entry that has it is a warning: the subject works, but only until then.
    pub expiry: Option<Expiry>,
}

/// Work that has stopped cannot report that, so each success promises the next one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ScheduledSuccess {
    pub at: Timestamp,
    pub next_due_at: Timestamp,
}

impl HealthEntry {
    pub fn is_broken(&self) -> bool {
        self.failures >= FAILURES_UNTIL_BROKEN
    }

    pub fn needs_attention(&self) -> bool {
        self.is_broken() || self.expiry.is_some()
    }

    /// The words, after the date of an expiry.
    pub fn describe_problem(&self) -> String {
        let Some(expiry) = self.expiry else { return self.words.clone() };
        let date = format!("valid until {}", expiry.format_date());
        if self.words.is_empty() { date } else { format!("{date}: {}", self.words) }
    }

    /// The stored entry as it stands at `now`: broken if it is overdue, and `None` if it has ended.
    pub fn into_current(mut self, now: Timestamp) -> Option<Self> {
        if self.expiry.is_some_and(|expiry| expiry.at <= now) {
            // A key was meant to end, and a mailbox or a messenger now reports its own failure.
            if self.subject.kind != HealthKind::Certificate {
                return None;
            }
            self.failures = FAILURES_UNTIL_BROKEN;
        }

        if let Some(success) = self.last_success.filter(|success| success.next_due_at < now) {
            if self.failures == 0 {
                self.since = success.next_due_at;
                self.words = OVERDUE_WORDS.into();
            }
            self.failures = FAILURES_UNTIL_BROKEN;
        }

        let lifetime = self.subject.kind.lifetime();
        lifetime.is_none_or(|lifetime| now < self.reported_at + lifetime).then_some(self)
    }

    pub fn needs_notice(&self, last_notice_at: Option<Timestamp>, now: Timestamp) -> bool {
        let needs_reminder = |at: Timestamp| {
            self.expiry.is_some_and(|expiry| expiry.is_last_day(now) && !expiry.is_last_day(at))
        };
        let is_news =
            |at: Timestamp| (at < self.since || needs_reminder(at)) && at + NOTICE_PAUSE <= now;
        let is_due = self.is_broken() || self.expiry.is_some_and(|expiry| expiry.notice_at <= now);
        is_due && last_notice_at.is_none_or(is_news)
    }
}

/// Without a conversation, the bug concerns the whole site.
pub fn describe_bug(conversation: Option<ConversationId>) -> String {
    match conversation {
        Some(id) => format!("cannot process the conversation {id}"),
        None => "cannot offer live chats to agents".into(),
    }
}

/// Makes one short line. Servers quote their recipient, so addresses and phone numbers are hidden.
pub fn clean_health_words(words: &str) -> String {
    let line =
        Shortened::to_bytes(words, 2 * MAX_WORDS_BYTES).sample().replace(char::is_control, " ");
    let hidden: Vec<_> = line.split_whitespace().map(hide_recipient).collect();
    Shortened::to_bytes(&hidden.join(" "), MAX_WORDS_BYTES).with_ellipsis().into_owned()
}

fn hide_recipient(word: &str) -> &str {
    let mut digit_runs = word.split(|letter: char| !letter.is_ascii_digit());
    if word.contains('@') {
        "[address]"
    } else if digit_runs.any(|digits| digits.len() >= MIN_PHONE_DIGITS)
        && word.parse::<ConversationId>().is_err()
    {
        "[number]"
    } else {
        word
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at_hour(hour: u64) -> Timestamp {
        Timestamp::ZERO + Millis::from_mins(hour * 60)
    }

    fn failing_entry(kind: HealthKind, failures: u32) -> HealthEntry {
        let subject = HealthSubject::of_server(kind);
        let since = at_hour(10);
        HealthEntry {
            subject,
            failures,
            since,
            reported_at: since,
            words: "no".into(),
            last_success: None,
            expiry: None,
        }
    }

    #[test]
    fn outage_causes_one_notice_and_flapping_causes_few() {
        let broken = failing_entry(HealthKind::Mailbox, FAILURES_UNTIL_BROKEN);

        assert!(!failing_entry(HealthKind::Mailbox, 1).needs_notice(None, at_hour(11)));
        assert!(broken.needs_notice(None, at_hour(10)));
        assert!(!broken.needs_notice(Some(at_hour(10)), at_hour(99)));
        assert!(!broken.needs_notice(Some(at_hour(9)), at_hour(11)));
        assert!(broken.needs_notice(Some(at_hour(9)), at_hour(15)));
    }

    fn expiring_entry(kind: HealthKind) -> HealthEntry {
        let expiry = Some(Expiry { at: at_hour(100), notice_at: at_hour(20) });
        HealthEntry { expiry, reported_at: at_hour(100), ..failing_entry(kind, 0) }
    }

    #[test]
    fn expiry_causes_one_notice_and_one_reminder() {
        let entry = expiring_entry(HealthKind::ApiKey);
        let mut notices = Vec::new();

        for hour in 10..100 {
            if entry.needs_notice(notices.last().copied(), at_hour(hour)) {
                notices.push(at_hour(hour));
            }
        }

        assert_eq!(notices, [at_hour(20), at_hour(76)]);
        assert_eq!(entry.describe_problem(), "valid until 1970-01-05 04:00 UTC: no");
    }

    #[test]
    fn only_a_certificate_is_broken_after_its_date() {
        let is_broken = |kind, hour| {
            expiring_entry(kind).into_current(at_hour(hour)).map(|entry| entry.is_broken())
        };

        assert_eq!(is_broken(HealthKind::Certificate, 99), Some(false));
        assert_eq!(is_broken(HealthKind::Certificate, 100), Some(true));
        assert_eq!(is_broken(HealthKind::ApiKey, 100), None);
    }

    #[test]
    fn flood_ends_by_itself_and_an_outage_does_not() {
        let lasts_until = |kind, hour| failing_entry(kind, 3).into_current(at_hour(hour)).is_some();

        assert!(lasts_until(HealthKind::Flood, 10));
        assert!(!lasts_until(HealthKind::Flood, 11));
        assert!(lasts_until(HealthKind::Mailbox, 9_999));
    }

    #[test]
    fn work_that_stops_reporting_becomes_broken() {
        let last_success = Some(ScheduledSuccess { at: at_hour(10), next_due_at: at_hour(12) });
        let working = HealthEntry { last_success, ..failing_entry(HealthKind::Backup, 0) };

        let overdue = working.clone().into_current(at_hour(13)).unwrap();

        assert_eq!(working.clone().into_current(at_hour(12)), Some(working));
        assert!(overdue.is_broken() && overdue.since == at_hour(12));
    }

    #[test]
    fn words_keep_codes_and_lose_recipients() {
        let words =
            clean_health_words("550 5.7.1 <ada@example.org>:\r\n131042\0for +4915112345678");

        assert_eq!(words, "550 5.7.1 [address] 131042 for [number]");
        assert!(clean_health_words(&"@ ".repeat(9_999)).len() <= MAX_WORDS_BYTES);
    }
}
