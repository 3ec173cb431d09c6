//! Tells all administrators of a site about sensitive calls, such as the creation of an API key. The
//! caller is told too, because somebody else may have used their account.
//!
//! One task, such as inviting a team, takes many calls, so they gather for a minute and share one
//! email. An intruder could use that minute to disable the other administrators or to remove the
//! site's sender. We therefore note both before the first call is carried out. The notices wait in
//! memory, so a restart loses them, and then only the audit log shows these calls.

use super::layout::ShownMessage;
use super::mailer::{EmailDraft, EmailFailure, Mailer};
use super::texts::{fill_in_site, texts_for_language};
use frontdesk_core::email_address::EmailAddress;
use frontdesk_core::ids::SiteId;
use frontdesk_core::principal::UserRole;
use frontdesk_core::text::cut_to_bytes;
use frontdesk_desk_core::email::EmailClass;
use frontdesk_desk_core::site::SiteConfig;
use frontdesk_desk_rpc::outgoing_email::SensitiveCall;
use frontdesk_rpc::ApiError;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until};

/// For each kind of action, so that many calls of one kind cannot hide a call of another.
const MAX_CALLS_OF_ACTION: usize = 10;
const MAX_SUBJECT_BYTES: usize = 1_000;

struct WaitingNotice {
    due_at: Instant,
    site: Arc<SiteConfig>,
    recipients: Vec<EmailAddress>,
    calls: Vec<SensitiveCall>,
}

#[derive(Default)]
pub(super) struct SecurityNotices {
    /// At most one for each site. All wait equally long, so the first is due first.
    waiting: Mutex<VecDeque<WaitingNotice>>,
    notice_added: Notify,
}

impl SecurityNotices {
    /// Does nothing for a site that sends no email.
    pub(super) async fn add_call(
        &self,
        mailer: &Mailer,
        site: &SiteId,
        call: SensitiveCall,
    ) -> Result<(), ApiError> {
        let site = mailer.load_site(site).await?;
        let has_server =
            mailer.has_operator_server(&site) || site.first_sending_mailbox().is_some();
        if !has_server || site.email.sender_address.is_none() {
            return Ok(());
        }

        let accounts = mailer.context.desk.list_site_accounts(&site.id).await?;
        let recipients: Vec<EmailAddress> = accounts
            .iter()
            .filter(|account| account.role == UserRole::Administrator && !account.disabled)
            .filter_map(|account| account.email.parse().ok())
            .collect();
        let delay = Duration::from_secs(mailer.context.settings.security_notice_secs.into());
        let due_at = Instant::now() + delay;
        let subject = cut_to_bytes(&call.subject, MAX_SUBJECT_BYTES).to_owned();
        let call = SensitiveCall { subject, ..call };

        let mut waiting = self.waiting.lock();
        if let Some(notice) = waiting.iter_mut().find(|notice| notice.site.id == site.id) {
            let similar = notice.calls.iter().filter(|other| other.action == call.action).count();
            if similar < MAX_CALLS_OF_ACTION && !notice.calls.contains(&call) {
                notice.calls.push(call);
            }
        } else {
            waiting.push_back(WaitingNotice { due_at, site, recipients, calls: vec![call] });
            self.notice_added.notify_one();
        }
        Ok(())
    }

    pub(super) async fn send_when_due(&self, mailer: &Mailer) {
        loop {
            self.send_next_notice(mailer).await;
        }
    }

    /// If no notice waits, this only waits for one to be added.
    pub(super) async fn send_next_notice(&self, mailer: &Mailer) {
        let next_due = self.waiting.lock().front().map(|notice| notice.due_at);
        let Some(due_at) = next_due else { return self.notice_added.notified().await };

        sleep_until(due_at).await;
        let due = self.waiting.lock().pop_front();
        if let Some(notice) = due {
            notice.send_to_all(mailer).await;
        }
    }
}

impl WaitingNotice {
    async fn send_to_all(&self, mailer: &Mailer) {
        for to in &self.recipients {
            if let Err(error) = self.send_to_one(mailer, to.clone()).await {
                tracing::warn!(
                    event = "email.security_notice_failed",
                    site = %self.site.id,
                    %error,
                    "failed to email an administrator about sensitive calls, see the audit log"
                );
            }
        }
    }

    async fn send_to_one(&self, mailer: &Mailer, to: EmailAddress) -> Result<(), EmailFailure> {
        // One of the calls may have given the mailbox its new password.
        let site = if mailer.has_operator_server(&self.site) {
            self.site.clone()
        } else {
            mailer.load_site(&self.site.id).await?
        };
        let email = mailer.admit_staff_email(&site, to, EmailClass::SecurityNotice).await?;

        let texts = texts_for_language(site.languages.first().map_or("", |first| first.as_str()));
        let subject = fill_in_site(texts.security_subject, &site.title);
        let mut draft = EmailDraft::automatic(texts, subject);
        draft.content.introduction = texts.security_text.into();
        draft.content.messages = self.calls.iter().map(show_call).collect();
        draft.is_about_account = true;
        mailer.send_staff_email(&site, email, draft).await
    }
}

fn show_call(SensitiveCall { author, action, subject }: &SensitiveCall) -> ShownMessage {
    let millis = i64::try_from(author.at.as_millis()).unwrap_or_default();
    let time = jiff::Timestamp::from_millisecond(millis).unwrap_or_default();
    ShownMessage {
        author: format!("{} ({})", author.name, author.network_address),
        time: time.strftime("%Y-%m-%d %H:%M UTC").to_string(),
        text: if subject.is_empty() { action.to_string() } else { format!("{action}: {subject}") },
        file_names: Vec::new(),
        // Shows plain text, because an intruder's words must not become a link.
        is_by_recipient: true,
    }
}
