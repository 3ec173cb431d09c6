//! Tells all administrators of a site about sensitive calls, such as the creation of an API key. The
//! caller is told too, because somebody else may have used their account.
//!
//! One task, such as inviting a team, takes many calls, so they gather for a minute and share one
//! email. An intruder could use that minute to disable the other administrators, to remove the
//! site's sender, or to connect a mail server of their own. So before the first call is carried out,
//! we store the notice with its recipients and its route, and later changes affect neither. For
//! example, the notice about a new mail server leaves through the old one.
//!
//! A notice stays in the database until it has left, so it outlasts a restart and an outage of the
//! mail server. After a crash, an administrator may get it twice.

mod notice;
mod route;
mod store;
#[cfg(test)]
mod tests;

use super::layout::ShownMessage;
use super::mailer::{EmailDraft, EmailFailure, Mailer};
use super::texts::{fill_in_site, texts_for_language};
use crate::shared::conversations::hash_fields;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::SiteId;
use frontdesk_core::principal::UserRole;
use frontdesk_core::shortened::Shortened;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::channels::email::EmailClass;
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_rpc::outgoing_email::SensitiveCall;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::WorkCause;
use notice::{NoticeRoute, ReportedCall, WaitingNotice};
use std::time::Duration;
use tokio::sync::{Mutex, Notify};
use tokio::time::{Instant, timeout, timeout_at};
use uuid::Uuid;

/// For each kind of action, so that many calls of one kind cannot hide a call of another.
const MAX_CALLS_OF_ACTION: usize = 10;
const MAX_SUBJECT_BYTES: usize = 1_000;
/// The pause doubles from one minute, so the last attempt comes after about 17 hours.
const MAX_ATTEMPTS: u32 = 11;
/// For all recipients together, so that one site's slow server cannot hold up the other sites.
const ATTEMPT_DEADLINE: Duration = Duration::from_secs(60);
/// A new notice wakes the sender, unless the previous courier has stored it during a handover.
const LONGEST_PAUSE: Duration = Duration::from_secs(600);
const PAUSE_AFTER_ERROR: Duration = Duration::from_secs(10);

#[derive(Default)]
pub(super) struct SecurityNotices {
    /// Keeps a call from joining a notice that the sender has already read.
    turn: Mutex<()>,
    notice_added: Notify,
}

impl SecurityNotices {
    /// Does nothing for a site that has no way to send email.
    pub(super) async fn add_call(
        &self,
        mailer: &Mailer,
        site: &SiteId,
        call: SensitiveCall,
    ) -> Result<(), ApiError> {
        let context = &mailer.context;
        let config = mailer.load_site(site).await?;
        let route = NoticeRoute::choose(mailer, &config).await?;
        let accounts = context.desk.list_site_accounts(site).await?;
        let call = ReportedCall::new(call, &accounts);

        let _turn = self.turn.lock().await;
        let now = context.clock.now();
        let waiting = context.store.list_upcoming_notices(site, now).await?;
        let gathering = waiting.into_iter().find(|notice| notice.attempts == 0);
        let mut notice = match (gathering, route) {
            (Some(notice), _) => notice,
            (None, Some(route)) => WaitingNotice {
                id: Uuid::now_v7(),
                site: site.clone(),
                due_at: now + Millis::from_secs(context.settings.security_notice_secs.into()),
                attempts: 0,
                route,
                recipients: list_administrators(&accounts),
                calls: Vec::new(),
                omitted_calls: 0,
            },
            (None, None) => return Ok(()),
        };

        notice.list_or_count_call(call);
        context.store.put_security_notice(&notice).await?;
        self.notice_added.notify_one();
        Ok(())
    }

    pub(super) async fn send_when_due(&self, mailer: &Mailer) {
        loop {
            let round = WorkCause::Periodic.apply_to(self.send_due_notices(mailer));
            let pause = round.await.unwrap_or_else(|error| {
                tracing::debug!(%error, "failed to read or update security notices, retrying");
                PAUSE_AFTER_ERROR
            });
            let _woken_or_due = timeout(pause, self.notice_added.notified()).await;
        }
    }

    /// Returns the time until the next round.
    async fn send_due_notices(&self, mailer: &Mailer) -> Result<Duration, ApiError> {
        let turn = self.turn.lock().await;
        let now = mailer.context.clock.now();
        let mut notices = mailer.context.store.list_next_notices().await?;
        drop(turn);

        let Some(first) = notices.first() else { return Ok(LONGEST_PAUSE) };
        let pause = first.due_at.since(now).to_duration().min(LONGEST_PAUSE);
        notices.retain(|notice| notice.due_at <= now);
        let attempts = notices.into_iter().map(|notice| notice.attempt_to_send(mailer));
        for result in futures::future::join_all(attempts).await {
            result?;
        }
        Ok(pause)
    }
}

fn list_administrators(accounts: &[AgentAccount]) -> Vec<EmailAddress> {
    accounts
        .iter()
        .filter(|account| account.role == UserRole::Administrator && !account.disabled)
        .filter_map(|account| account.email.parse().ok())
        .collect()
}

impl WaitingNotice {
    /// A repetition gets no line of its own, so that it cannot push another call out.
    fn list_or_count_call(&mut self, call: ReportedCall) {
        let similar = Vec::from_iter(self.calls.iter().filter(|other| other.action == call.action));
        if similar.iter().any(|other| other.author == call.author && other.subject == call.subject)
        {
            return;
        }

        if similar.len() < MAX_CALLS_OF_ACTION {
            self.calls.push(call);
        } else {
            self.omitted_calls = self.omitted_calls.saturating_add(1);
        }
    }

    async fn attempt_to_send(mut self, mailer: &Mailer) -> Result<(), ApiError> {
        let deadline = Instant::now() + ATTEMPT_DEADLINE;
        self.attempts += 1;
        for to in std::mem::take(&mut self.recipients) {
            let sent = timeout_at(deadline, self.send_to_one(mailer, to.clone())).await;
            let Err(error) = sent.unwrap_or(Err(EmailFailure::ServerBusy)) else { continue };

            if self.attempts < MAX_ATTEMPTS && !matches!(error, EmailFailure::Rejected(_)) {
                self.recipients.push(to);
            } else {
                tracing::warn!(
                    event = "email.security_notice_failed",
                    site = %self.site,
                    %error,
                    "failed to email an administrator about sensitive calls, see the audit log"
                );
            }
        }

        let store = &mailer.context.store;
        if self.recipients.is_empty() {
            return Ok(store.delete_security_notice(&self).await?);
        }
        self.due_at = mailer.context.clock.now() + Millis::from_mins(1 << (self.attempts - 1));
        Ok(store.put_security_notice(&self).await?)
    }

    async fn send_to_one(&self, mailer: &Mailer, to: EmailAddress) -> Result<(), EmailFailure> {
        let current = mailer.load_site(&self.site).await?;
        let site = self.route.apply_to_site(&current);
        // Each attempt has the same id, so an outage does not use up the limit for notices.
        let name = hash_fields(&[format!("{} {to}", self.id).as_bytes()]);
        let message_id = format!("{name}@{}", self.route.sender.domain());
        let class = EmailClass::SecurityNotice;
        let email = mailer.admit_email(&site, to, class, message_id, None).await?;

        let texts = texts_for_language(site.languages.first().map_or("", |first| first.as_str()));
        let subject = fill_in_site(texts.security_subject, &site.title);
        let mut draft = EmailDraft::automatic(texts, subject);
        draft.content.introduction = texts.security_text.into();
        if self.omitted_calls > 0 {
            let more = texts.security_omitted.replace("{count}", &self.omitted_calls.to_string());
            draft.content.introduction = format!("{} {more}", texts.security_text);
        }
        draft.content.messages = self.calls.iter().map(ReportedCall::to_shown_message).collect();
        draft.is_about_account = true;
        self.route.send_notice(mailer, &site, email, draft).await
    }
}

impl ReportedCall {
    fn new(call: SensitiveCall, accounts: &[AgentAccount]) -> Self {
        let SensitiveCall { author, action, subject } = call;
        let account = accounts.iter().find(|account| account.id == author.id);
        let address = account.map_or_else(|| author.id.to_string(), |own| own.email.clone());
        Self {
            at: author.at,
            // The name comes last, because an intruder can change it to anything.
            author: format!("{address}, {} ({})", author.network_address, author.name),
            action,
            subject: Shortened::to_bytes(&subject, MAX_SUBJECT_BYTES).with_ellipsis().into_owned(),
        }
    }

    fn to_shown_message(&self) -> ShownMessage {
        let Self { at, author, action, subject } = self;
        let millis = i64::try_from(at.as_millis()).unwrap_or_default();
        let time = jiff::Timestamp::from_millisecond(millis).unwrap_or_default();
        ShownMessage {
            author: author.clone(),
            time: time.strftime("%Y-%m-%d %H:%M UTC").to_string(),
            text: if subject.is_empty() {
                action.to_string()
            } else {
                format!("{action}: {subject}")
            },
            file_names: Vec::new(),
            // Shows plain text, because an intruder's words must not become a link.
            is_by_recipient: true,
        }
    }
}
