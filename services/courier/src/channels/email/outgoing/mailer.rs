//! The one way out for all emails: it checks the limits and the suppression list, adds the layout,
//! and hands the email to the SMTP server or to the mailbox of `frontdesk dev`.

use super::dev_mailbox::DevMailbox;
use super::email_key::EmailKey;
use super::layout::{EmailContent, EmailLayout};
use super::limiter::EmailLimiter;
use super::mime::{AnswerParts, ComposedEmail, OutgoingAuthor};
use super::operator_server::{apply_domain_grants, find_ungranted_mailbox};
use super::server_turns::ServerTurns;
use super::site_servers::MailboxSenders;
use super::smtp::{NO_ANSWER, SmtpServer};
use super::texts::EmailTexts;
use crate::CourierContext;
use crate::channels::email::EMAIL_CHANNEL;
use crate::channels::email::status::EmailProblem;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::addresses::SenderCheck;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::SiteId;
use frontdesk_core::problem;
use frontdesk_desk_core::channels::email::mailbox::MailboxConnection;
use frontdesk_desk_core::channels::email::{EmailClass, EmailLimit, FailureBlame, SmtpFailure};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_desk_store::desk::{DeskStoreError, SentEmailRecord};
use frontdesk_rpc::ApiError;
use frontdesk_runtime::outbound::OutboundClient;
use frontdesk_telemetry::metric_catalog;
use std::time::Duration;
use tokio::sync::{OnceCell, OwnedSemaphorePermit};

/// Nobody waits for the email of a conversation, and some servers scan an email before they answer.
const BACKGROUND_DEADLINE: Duration = Duration::from_secs(60);
pub(super) const INTERACTIVE_DEADLINE: Duration = Duration::from_secs(10);
pub(super) const NO_SMTP_SERVER: &str =
    "no mailbox is connected, and the operator has set no SMTP server (courier.smtp_url)";

pub(super) enum EmailTransport {
    Smtp(Box<SmtpServer>),
    DevMailbox(DevMailbox),
    Missing,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum EmailFailure {
    #[error("{}", problem::site_without_sender())]
    NoSender,
    /// There is nothing to send, or nobody to send it to.
    #[error("the email cannot be sent: {}", <&str>::from(.0).replace('_', " "))]
    Impossible(EmailProblem),
    #[error("{0}")]
    LimitReached(EmailLimit),
    /// No email can leave now. A later attempt may succeed.
    #[error("{0}")]
    ServerAway(String),
    #[error("the SMTP server is busy with other emails")]
    ServerBusy,
    /// A later attempt may succeed, and other emails may leave now.
    #[error("{0}")]
    Deferred(String),
    #[error("{0}")]
    Rejected(String),
    /// Another role or the database has failed.
    #[error(transparent)]
    Api(#[from] ApiError),
}

impl From<DeskStoreError> for EmailFailure {
    fn from(error: DeskStoreError) -> Self {
        Self::Api(error.into())
    }
}

impl From<EmailFailure> for ApiError {
    fn from(failure: EmailFailure) -> Self {
        match failure {
            EmailFailure::Api(error) => error,
            EmailFailure::NoSender => Self::Conflict(problem::site_without_sender().into()),
            other => Self::Conflict(problem::other_server_failed(other).into()),
        }
    }
}

/// An email that the limits have counted. Only `Mailer::admit_email` makes one.
pub(super) struct AdmittedEmail {
    to: EmailAddress,
    record: SentEmailRecord,
}

pub(super) struct EmailDraft {
    pub(super) subject: String,
    pub(super) reply_to: Option<EmailAddress>,
    pub(super) references: Vec<String>,
    pub(super) author: OutgoingAuthor,
    pub(super) content: EmailContent,
    /// The site's address to which the customer has written.
    pub(super) addressed: Option<EmailAddress>,
    pub(super) answer: AnswerParts,
    /// The operator's server sends it if there is one, because the whole team can read the folder
    /// Sent of a connected mailbox.
    pub(super) is_about_account: bool,
}

impl EmailDraft {
    /// The heading repeats the subject.
    pub(super) fn automatic(texts: &'static EmailTexts, subject: String) -> Self {
        let content = EmailContent::with_heading(texts, subject.clone());
        Self {
            subject,
            reply_to: None,
            references: Vec::new(),
            author: OutgoingAuthor::Program,
            content,
            addressed: None,
            answer: AnswerParts::default(),
            is_about_account: false,
        }
    }
}

pub(super) struct Mailer {
    pub(super) context: CourierContext,
    pub(super) transport: EmailTransport,
    pub(super) mailbox_senders: MailboxSenders,
    turns: ServerTurns,
    key: OnceCell<EmailKey>,
    limiter: EmailLimiter,
}

impl Mailer {
    pub(super) fn new(
        context: CourierContext,
        transport: EmailTransport,
        client: OutboundClient,
    ) -> Self {
        let mailbox_senders = MailboxSenders::new(client);
        let limiter = EmailLimiter::new(context.clone());
        let turns = ServerTurns::new(context.settings.smtp_connections.get().into());
        Self { context, transport, mailbox_senders, turns, key: OnceCell::new(), limiter }
    }

    pub(super) async fn email_key(&self) -> Result<&EmailKey, ApiError> {
        self.key.get_or_try_init(|| EmailKey::load_from_store(&self.context.store)).await
    }

    /// A link to a page of the gateway. `path` does not begin with a slash.
    pub(super) fn public_link(&self, path: &str) -> Result<String, ApiError> {
        let url = self.context.settings.url_for_links();
        let url = url.ok_or_else(|| ApiError::unavailable("no public URL yet"))?;
        Ok(format!("{}/{path}", url.trim_end_matches('/')))
    }

    /// Counts an email against the limits. The same `message_id` counts only once.
    pub(super) async fn admit_email(
        &self,
        site: &SiteConfig,
        to: EmailAddress,
        class: EmailClass,
        message_id: String,
        conversation: Option<&ConversationSummary>,
    ) -> Result<AdmittedEmail, EmailFailure> {
        if let EmailTransport::Missing = self.transport
            && site.first_sending_mailbox().is_none()
        {
            if conversation.is_some() {
                self.report_missing_setting(&site.id, NO_SMTP_SERVER).await;
            }
            return Err(EmailFailure::ServerAway(NO_SMTP_SERVER.into()));
        }

        let store = &self.context.store;
        let site = site.id.clone();
        let key = self.email_key().await?;
        let mut address = key.hash_address(&site, &to);
        if class.allows_unsubscribing() && store.is_email_address_suppressed(&site, address).await?
        {
            return Err(EmailFailure::Impossible(EmailProblem::Unsubscribed));
        }

        if let Some(group) =
            conversation.and_then(|summary| weak_evidence_group(summary, &to, class))
        {
            address = key.hash_for_group(address, &group);
        }
        let conversation = conversation.map(|summary| summary.id);
        let at = self.context.clock.now();
        let record = SentEmailRecord { site, message_id, class, address, conversation, at };
        if let Some(limit) = self.limiter.count_unless_limited(&record).await? {
            return Err(EmailFailure::LimitReached(limit));
        }
        Ok(AdmittedEmail { to, record })
    }

    /// Reserves a connection to the server that sends for this mailbox.
    pub(super) async fn wait_for_server(
        &self,
        site: &SiteConfig,
        addressed: Option<&EmailAddress>,
    ) -> Result<OwnedSemaphorePermit, EmailFailure> {
        let mailbox = self.choose_own_server(site, choose_from_address(site, addressed)?);
        // Emails that wait for the site's only server hold up no others.
        if site.first_sending_mailbox().is_some() && self.turns.is_stalled(&site.id, mailbox) {
            return Err(EmailFailure::ServerAway(NO_ANSWER.into()));
        }
        self.turns.wait_for_turn(&site.id, mailbox).await.ok_or(EmailFailure::ServerBusy)
    }

    pub(super) async fn send_email(
        &self,
        site: &SiteConfig,
        email: AdmittedEmail,
        draft: EmailDraft,
    ) -> Result<(), EmailFailure> {
        let may_use_mailbox = !(draft.is_about_account && self.has_operator_server(site));
        let mut composed = self.compose_email(site, &email, draft).await?;
        let own_server = self.choose_own_server(site, &composed.from).filter(|_| may_use_mailbox);
        if own_server.is_none() && matches!(self.transport, EmailTransport::Smtp(_)) {
            self.check_domain_grants(site, &mut composed).await?;
        }

        let message = composed.to_mime_message().map_err(EmailFailure::Rejected)?;
        let SentEmailRecord { conversation, at, .. } = email.record;
        let deadline = conversation.map_or(INTERACTIVE_DEADLINE, |_| BACKGROUND_DEADLINE);
        let is_copy = composed.answer.copy_to.is_some();

        if let Some(mailbox) = own_server {
            // The email of a conversation has taken its turn before it was written.
            let _turn = match conversation {
                Some(_) => None,
                None => Some(self.wait_for_server(site, Some(&composed.from)).await?),
            };
            let result = match self.mailbox_senders.sender_for(&self.context, site, mailbox) {
                Ok(sender) => sender.send_email(message, deadline).await,
                Err(words) => Err(SmtpFailure::without_answer(words)),
            };
            let subject = mailbox.sending_health(&site.id);
            return self.judge_attempt(&site.id, subject, result, is_copy).await;
        }

        match &self.transport {
            EmailTransport::Smtp(server) => {
                let mut result = server.send_email(message, deadline).await;
                // Some servers accept no plus-address as sender. A bounce also has the Message-ID.
                if result.as_ref().is_err_and(SmtpFailure::may_reject_sender)
                    && composed.bounces_to.take().is_some_and(|sender| sender != composed.from)
                {
                    let message = composed.to_mime_message().map_err(EmailFailure::Rejected)?;
                    result = server.send_email(message, deadline).await;
                }
                self.judge_attempt(&site.id, mail_server_of(&site.id), result, is_copy).await
            }
            EmailTransport::DevMailbox(mailbox) => {
                self.context.store.report_working(&mail_server_of(&site.id), at).await;
                mailbox.add_email(site.id.clone(), conversation, at, composed);
                Ok(())
            }
            EmailTransport::Missing => Err(EmailFailure::ServerAway(NO_SMTP_SERVER.into())),
        }
    }

    /// The site's settings were checked when they were saved, but the operator may have withdrawn
    /// the grant since, or the address may have lost its own server. The email then waits.
    async fn check_domain_grants(
        &self,
        site: &SiteConfig,
        email: &mut ComposedEmail,
    ) -> Result<(), EmailFailure> {
        let grants = &self.context.settings.domain_grants;
        let Err(domain) = apply_domain_grants(site, grants, email) else { return Ok(()) };

        let words = problem::domain_not_granted(domain.as_str()).text;
        self.report_missing_setting(&site.id, &words).await;
        Err(EmailFailure::Deferred(words))
    }

    /// Whether the operator's server can send as the site's sender.
    pub(super) fn has_operator_server(&self, site: &SiteConfig) -> bool {
        let grants = &self.context.settings.domain_grants;
        let sender = site.email.sender_address.as_ref();
        !matches!(self.transport, EmailTransport::Missing)
            && sender.is_some_and(|from| site.may_use_domain(from.domain(), grants))
    }

    /// `None` for the operator's server.
    pub(super) fn choose_own_server<'s>(
        &self,
        site: &'s SiteConfig,
        from: &EmailAddress,
    ) -> Option<&'s MailboxConnection> {
        let lacks_default = matches!(self.transport, EmailTransport::Missing);
        site.find_sending_mailbox(from).or(site.first_sending_mailbox().filter(|_| lacks_default))
    }

    pub(super) async fn report_missing_setting(&self, site: &SiteId, words: &str) {
        let now = self.context.clock.now();
        self.context.store.report_broken(&mail_server_of(site), words, now).await;
    }

    /// Tells Health. Several rejections in a row mean a broken account, so the emails then wait.
    async fn judge_attempt(
        &self,
        site: &SiteId,
        subject: HealthSubject,
        result: Result<(), SmtpFailure>,
        is_copy: bool,
    ) -> Result<(), EmailFailure> {
        let store = &self.context.store;
        let now = self.context.clock.now();
        let Err(failure) = result else {
            if store.report_working(&subject, now).await {
                let _else_after_their_pause =
                    store.make_retries_due(site, EMAIL_CHANNEL, now).await;
            }
            return Ok(());
        };

        let is_broken = match failure.blame() {
            FailureBlame::Account => {
                store.report_broken(&subject, &failure.explain(), now).await;
                return Err(EmailFailure::ServerAway(failure.explain()));
            }
            FailureBlame::Server => {
                store.report_failure(&subject, &failure.words, now).await;
                return Err(EmailFailure::ServerAway(failure.words));
            }
            FailureBlame::Message => {
                !is_copy && store.report_failure(&subject, &failure.words, now).await
            }
            // Any visitor can type addresses that do not exist.
            FailureBlame::Recipient => false,
        };
        Err(match failure.is_permanent() && !is_broken {
            true => EmailFailure::Rejected(failure.words),
            false => EmailFailure::Deferred(failure.words),
        })
    }

    /// Chooses the address and the name in From, and fits the draft to that mailbox.
    fn apply_sender(
        &self,
        site: &SiteConfig,
        draft: &mut EmailDraft,
    ) -> Result<(EmailAddress, String), EmailFailure> {
        let grants = &self.context.settings.domain_grants;
        let ungranted = find_ungranted_mailbox(site, grants, draft.reply_to.as_ref());
        let from = choose_from_address(site, draft.addressed.as_ref().or(ungranted))?.clone();
        let listed = site.email.find_incoming_address(&from);
        if let Some(of_agent) = &mut draft.content.signature
            && let Some(of_mailbox) = listed.and_then(|listed| listed.signature.as_ref())
        {
            *of_agent = format!("{of_agent}\n\n{of_mailbox}");
        }

        draft.reply_to = draft.reply_to.take().map(|to| usable_reply_address(site, to));

        let name = listed.and_then(|listed| listed.sender_name.as_ref());
        Ok((from, name.or(site.email.sender_name.as_ref()).unwrap_or(&site.title).clone()))
    }

    pub(super) async fn compose_email(
        &self,
        site: &SiteConfig,
        email: &AdmittedEmail,
        mut draft: EmailDraft,
    ) -> Result<ComposedEmail, EmailFailure> {
        let mut unsubscribe_url = None;
        if email.record.class.allows_unsubscribing() {
            let token = self.email_key().await?.unsubscribe_token(&site.id, &email.to);
            let language = draft.content.texts.language;
            let path = format!("v1/unsubscribe/{}/{token}?language={language}", site.id);
            unsubscribe_url = Some(self.public_link(&path)?);
        }

        let (from, from_name) = self.apply_sender(site, &mut draft)?;
        let has_one_sender =
            site.email.only_sender_address || self.choose_own_server(site, &from).is_some();
        // This address becomes the sender of the envelope, so it needs a grant too.
        let grants = &self.context.settings.domain_grants;
        let may_send =
            |to: &EmailAddress| !has_one_sender && site.may_use_domain(to.domain(), grants);
        let bounces_to = draft.reply_to.clone().filter(may_send);

        let layout = EmailLayout {
            site,
            content: &draft.content,
            can_be_answered: draft.reply_to.is_some(),
            unsubscribe_url: unsubscribe_url.as_deref(),
        };
        let text = layout.to_plain_text();
        let html = Some(layout.to_html());
        Ok(ComposedEmail {
            from_name,
            from,
            to: email.to.clone(),
            bounces_to,
            reply_to: draft.reply_to,
            subject: draft.subject,
            message_id: email.record.message_id.clone(),
            references: draft.references,
            author: draft.author,
            unsubscribe_url,
            text,
            html,
            answer: draft.answer,
        })
    }
}

/// `None` if no stranger can have chosen this recipient.
fn weak_evidence_group(
    summary: &ConversationSummary,
    to: &EmailAddress,
    class: EmailClass,
) -> Option<String> {
    let own = summary.verified_email().filter(|own| own.as_str() == to.as_str());
    // One of these ends a loop with a robot, and the owner gets it also for a forged email.
    let is_once_for_address = matches!(class, EmailClass::AutoReply | EmailClass::Unrequested);
    match own.map_or(SenderCheck::Claimed, |own| own.sender_check()) {
        SenderCheck::Failed | SenderCheck::Claimed | SenderCheck::Relayed => Some("typed".into()),
        // The limit on a sender's new conversations bounds the sum of these groups.
        SenderCheck::Unverified if !is_once_for_address => Some(summary.id.to_string()),
        SenderCheck::Unverified => Some("unchecked".into()),
        SenderCheck::Verified => None,
    }
}

/// Many providers deliver no plus-addresses, so a connected mailbox relies on Message-IDs.
pub(super) fn usable_reply_address(site: &SiteConfig, tagged: EmailAddress) -> EmailAddress {
    site.find_mailbox(&tagged).map_or(tagged, |mailbox| mailbox.address.clone())
}

fn mail_server_of(site: &SiteId) -> HealthSubject {
    HealthSubject::of_site(site, HealthKind::MailServer, "")
}

pub(super) fn sender_address(site: &SiteConfig) -> Result<&EmailAddress, EmailFailure> {
    site.email.sender_address.as_ref().ok_or(EmailFailure::NoSender)
}

fn choose_from_address<'a>(
    site: &'a SiteConfig,
    addressed: Option<&'a EmailAddress>,
) -> Result<&'a EmailAddress, EmailFailure> {
    Ok(addressed.filter(|_| !site.email.only_sender_address).unwrap_or(sender_address(site)?))
}

pub(super) fn count_email(kind: &'static str, state: &'static str) {
    metric_catalog::COURIER_EMAILS.with_labels([kind, state]).increment(1);
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_conversation::Command;
    use frontdesk_core::addresses::CustomerAddress;
    use frontdesk_core::principal::{Origin, UserRole};
    use frontdesk_desk_fakes::FakeRoles;
    use frontdesk_fakes::{TestClock, at_second, conversation_id, start_request, test_principal};

    #[tokio::test]
    async fn replies_to_a_forger_use_up_no_replies_to_the_owner() {
        let to: EmailAddress = "ada@customer.test".parse().unwrap();
        let roles = FakeRoles::new(TestClock::stopped_at(at_second(0)));
        let visitor = Origin::Client(test_principal(UserRole::Visitor, uuid::Uuid::now_v7()));
        let start = Command::Start(Box::new(start_request("sales")));
        roles.sessions.apply_command(conversation_id(1), &visitor, &start).unwrap();
        let group = |number, check, class| {
            let mut summary = roles.sessions.summary(conversation_id(1));
            summary.id = conversation_id(number);
            summary.email_address = Some(to.as_str().into());
            summary.addresses = vec![CustomerAddress::of_sender("email", to.as_str(), check)];
            weak_evidence_group(&summary, &to, class)
        };

        for (other, own, class, is_shared) in [
            (SenderCheck::Relayed, SenderCheck::Verified, EmailClass::Answer, false),
            (SenderCheck::Unverified, SenderCheck::Unverified, EmailClass::Answer, false),
            (SenderCheck::Unverified, SenderCheck::Unverified, EmailClass::BotAnswer, false),
            (SenderCheck::Unverified, SenderCheck::Unverified, EmailClass::AutoReply, true),
        ] {
            assert_eq!(
                group(1, other, class) == group(2, own, class),
                is_shared,
                "{own:?} {class:?}"
            );
        }
    }
}
