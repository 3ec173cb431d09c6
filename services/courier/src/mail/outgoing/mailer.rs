//! The one way out for all mails: it checks the limits and the suppression list, adds the layout,
//! and hands the mail to the SMTP server or to the mailbox of `frontdesk dev`.

use super::dev_mailbox::DevMailbox;
use super::layout::{MailContent, MailLayout};
use super::mail_key::MailKey;
use super::mime::{AnswerParts, ComposedMail, MailAuthor};
use super::smtp::SmtpServer;
use super::texts::MailTexts;
use crate::CourierContext;
use crate::mail::status::MailProblem;
use crate::store::store_error_to_api_error;
use frontdesk_core::email_address::MailAddress;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::mail::{MailClass, MailLimit};
use frontdesk_core::problem;
use frontdesk_core::site::SiteConfig;
use frontdesk_rpc::ApiError;
use frontdesk_store::desk::{DeskStoreError, SentMailRecord};
use frontdesk_telemetry::metric_catalog;
use std::time::Duration;
use tokio::sync::{OnceCell, Semaphore};

/// Nobody waits for the mail of a conversation, and some servers scan a mail before they answer.
const BACKGROUND_DEADLINE: Duration = Duration::from_secs(60);
const INTERACTIVE_DEADLINE: Duration = Duration::from_secs(10);
pub(super) const NO_SMTP_SERVER: &str = "the operator has set no SMTP server (courier.smtp_url)";

pub(super) enum MailTransport {
    Smtp(Box<SmtpServer>),
    DevMailbox(DevMailbox),
    Missing,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum MailFailure {
    #[error("{}", problem::site_without_sender())]
    NoSender,
    /// There is nothing to send, or nobody to send it to.
    #[error("the mail cannot be sent: {0:?}")]
    Impossible(MailProblem),
    #[error("{0}")]
    LimitReached(MailLimit),
    /// A later attempt may succeed.
    #[error("{0}")]
    ServerAway(String),
    #[error("{0}")]
    Rejected(String),
    /// Another role or the database has failed.
    #[error(transparent)]
    Api(#[from] ApiError),
}

impl From<DeskStoreError> for MailFailure {
    fn from(error: DeskStoreError) -> Self {
        Self::Api(store_error_to_api_error(error))
    }
}

/// A mail that the limits have counted. Only `Mailer::admit_mail` makes one.
pub(super) struct AdmittedMail {
    to: MailAddress,
    record: SentMailRecord,
}

pub(super) struct MailDraft {
    pub(super) subject: String,
    pub(super) reply_to: Option<MailAddress>,
    pub(super) references: Vec<String>,
    pub(super) author: MailAuthor,
    pub(super) content: MailContent,
    /// The site's address to which the customer has written.
    pub(super) addressed: Option<MailAddress>,
    pub(super) answer: AnswerParts,
}

impl MailDraft {
    /// The heading repeats the subject.
    pub(super) fn from_program(texts: &'static MailTexts, subject: String) -> Self {
        let content = MailContent::with_heading(texts, subject.clone());
        Self {
            subject,
            reply_to: None,
            references: Vec::new(),
            author: MailAuthor::Program,
            content,
            addressed: None,
            answer: AnswerParts::default(),
        }
    }
}

pub(super) struct Mailer {
    pub(super) context: CourierContext,
    pub(super) transport: MailTransport,
    key: OnceCell<MailKey>,
    /// Two mails must not both take the last place below a limit.
    admission_turn: Semaphore,
}

impl Mailer {
    pub(super) fn new(context: CourierContext, transport: MailTransport) -> Self {
        Self { context, transport, key: OnceCell::new(), admission_turn: Semaphore::new(1) }
    }

    pub(super) async fn mail_key(&self) -> Result<&MailKey, ApiError> {
        self.key.get_or_try_init(|| MailKey::load_from_store(&self.context.store)).await
    }

    /// A link to a page of the gateway. `path` does not begin with a slash.
    pub(super) fn public_link(&self, path: &str) -> Result<String, ApiError> {
        let url = self.context.settings.url_for_links();
        let url = url.ok_or_else(|| ApiError::unavailable("no public URL yet"))?;
        Ok(format!("{}/{path}", url.trim_end_matches('/')))
    }

    /// Counts a mail against the limits. The same `message_id` counts only once.
    pub(super) async fn admit_mail(
        &self,
        site: &SiteConfig,
        to: MailAddress,
        class: MailClass,
        message_id: String,
        conversation: Option<ConversationId>,
    ) -> Result<AdmittedMail, MailFailure> {
        if let MailTransport::Missing = self.transport {
            return Err(MailFailure::ServerAway(NO_SMTP_SERVER.into()));
        }

        let store = &self.context.store;
        let site = site.id.clone();
        let address = self.mail_key().await?.hash_address(&site, &to);
        if class.allows_unsubscribing() && store.is_mail_address_suppressed(&site, address).await? {
            return Err(MailFailure::Impossible(MailProblem::Unsubscribed));
        }

        let at = self.context.clock.now();
        let record = SentMailRecord { site, message_id, class, address, conversation, at };
        let _turn = self.admission_turn.acquire().await;
        let counts = store.count_sent_mails(&record).await?;
        if let Some(limit) = class.find_reached_limit(counts) {
            return Err(MailFailure::LimitReached(limit));
        }
        store.add_sent_mail(&record).await?;
        Ok(AdmittedMail { to, record })
    }

    pub(super) async fn send_mail(
        &self,
        site: &SiteConfig,
        mail: AdmittedMail,
        draft: MailDraft,
    ) -> Result<(), MailFailure> {
        let composed = self.compose_mail(site, &mail, draft).await?;
        let message = composed.to_mime_message().map_err(MailFailure::Rejected)?;
        let SentMailRecord { site, conversation, at, .. } = mail.record;
        match &self.transport {
            MailTransport::Smtp(server) => {
                let deadline = conversation.map_or(INTERACTIVE_DEADLINE, |_| BACKGROUND_DEADLINE);
                server.send_mail(message, deadline).await
            }
            MailTransport::DevMailbox(mailbox) => {
                mailbox.add_mail(site, conversation, at, composed);
                Ok(())
            }
            MailTransport::Missing => Err(MailFailure::ServerAway(NO_SMTP_SERVER.into())),
        }
    }

    async fn compose_mail(
        &self,
        site: &SiteConfig,
        mail: &AdmittedMail,
        draft: MailDraft,
    ) -> Result<ComposedMail, MailFailure> {
        let mut unsubscribe_url = None;
        if mail.record.class.allows_unsubscribing() {
            let token = self.mail_key().await?.unsubscribe_token(&site.id, &mail.to);
            let language = draft.content.texts.language;
            let path = format!("v1/unsubscribe/{}/{token}?language={language}", site.id);
            unsubscribe_url = Some(self.public_link(&path)?);
        }

        let layout = MailLayout {
            site,
            content: &draft.content,
            can_be_answered: draft.reply_to.is_some(),
            unsubscribe_url: unsubscribe_url.as_deref(),
        };
        let text = layout.to_plain_text();
        let html = Some(layout.to_html());
        let addressed = draft.addressed.as_ref().filter(|_| !site.mail.only_sender_address);
        Ok(ComposedMail {
            from_name: site.mail.sender_name.clone().unwrap_or_else(|| site.title.clone()),
            from: addressed.unwrap_or(sender_address(site)?).clone(),
            to: mail.to.clone(),
            bounces_to: draft.reply_to.clone().filter(|_| !site.mail.only_sender_address),
            reply_to: draft.reply_to,
            subject: draft.subject,
            message_id: mail.record.message_id.clone(),
            references: draft.references,
            author: draft.author,
            unsubscribe_url,
            text,
            html,
            answer: draft.answer,
        })
    }
}

pub(super) fn sender_address(site: &SiteConfig) -> Result<&MailAddress, MailFailure> {
    site.mail.sender_address.as_ref().ok_or(MailFailure::NoSender)
}

pub(super) fn count_mail(kind: &'static str, state: &'static str) {
    metric_catalog::COURIER_MAILS.with_labels([kind, state]).increment(1);
}
