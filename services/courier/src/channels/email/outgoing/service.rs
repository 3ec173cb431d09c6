//! Starts outgoing email from the settings, and answers the gateway's calls about it.

use super::dev_mailbox::DevMailbox;
use super::mailer::{EmailFailure, EmailTransport, Mailer};
use super::notifications::NotificationSubscriber;
use super::security_notices::SecurityNotices;
use super::smtp::SmtpServer;
use super::staff_emails::PasswordResetRequest;
use super::subscriber::EmailSubscriber;
use crate::follow::{CourierJob, Subscriber};
use crate::{CourierContext, CourierSettings, CourierStartError};
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::SiteId;
use frontdesk_core::rejection;
use frontdesk_desk_core::channels::email::EmailAddressHash;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::sites::configuration::site_marks::SiteMark;
use frontdesk_desk_core::team::health::HealthEntry;
use frontdesk_desk_rpc::desk::list_sites_including;
use frontdesk_desk_rpc::outgoing_email::{
    DevEmail, DevEmailDraft, OutgoingEmail, PasswordLinkEmail, SensitiveCall,
};
use frontdesk_desk_rpc::sign_in::SignInTimeAndAddress;
use frontdesk_macros::async_impl;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::outbound::OutboundClient;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;
use url::Url;

const MAX_WAITING_RESETS: usize = 256;

pub(crate) struct OutgoingEmailService {
    mailer: Arc<Mailer>,
    /// A restart loses these requests. The caller must not wait for the email, because the delay
    /// would reveal whether an account exists.
    waiting_resets: Mutex<VecDeque<PasswordResetRequest>>,
    reset_added: Notify,
    security_notices: SecurityNotices,
}

impl CourierSettings {
    pub fn check_public_url(&self) -> Result<(), CourierStartError> {
        let needs_url = !self.smtp_url.is_empty() && self.dev_url.is_none();
        if is_page_url(&self.public_url) || self.public_url.is_empty() && !needs_url {
            return Ok(());
        }
        Err(CourierStartError::InvalidSetting(
            "courier.public_url: links in emails need an address such as https://chat.example.com"
                .into(),
        ))
    }
}

impl OutgoingEmailService {
    pub(crate) fn new(
        context: &CourierContext,
        client: OutboundClient,
    ) -> Result<Self, CourierStartError> {
        let settings = &context.settings;
        let is_dev = context.settings.dev_url.is_some();
        let server =
            SmtpServer::from_settings(settings).map_err(CourierStartError::InvalidSetting)?;
        settings.check_public_url()?;
        let transport = match server {
            Some(server) => EmailTransport::Smtp(Box::new(server)),
            None if is_dev => EmailTransport::DevMailbox(DevMailbox::default()),
            None => EmailTransport::Missing,
        };
        let mailer = Arc::new(Mailer::new(context.clone(), transport, client));
        Ok(Self {
            mailer,
            waiting_resets: Mutex::default(),
            reset_added: Notify::new(),
            security_notices: SecurityNotices::default(),
        })
    }

    /// Returns whether the notice is done: it was sent, or another attempt cannot help.
    pub(crate) async fn email_health_notice(
        &self,
        site: &SiteConfig,
        to: &str,
        entries: &[HealthEntry],
        page: &str,
    ) -> bool {
        let Ok(to) = to.parse() else { return true };
        let sent = self.mailer.send_health_notice(site, to, entries, page).await;
        matches!(sent, Ok(()) | Err(EmailFailure::NoSender | EmailFailure::Rejected(_)))
    }

    /// Tries once. The workspace also tells the agent, at the next visit.
    pub(crate) async fn email_off_call_notice(&self, site: &SiteConfig, to: &str) {
        let Ok(to) = to.parse() else { return };
        if let Err(error) = self.mailer.send_off_call_notice(site, to).await {
            tracing::debug!(%error, "failed to email an agent who is no longer on call");
        }
    }

    fn dev_mailbox(&self) -> Result<&DevMailbox, ApiError> {
        match &self.mailer.transport {
            EmailTransport::DevMailbox(mailbox) => Ok(mailbox),
            _ => Err(ApiError::NotFound("mailbox".into())),
        }
    }

    async fn address_of_token(
        &self,
        site: &SiteId,
        token: &str,
    ) -> Result<EmailAddressHash, ApiError> {
        let address = self.mailer.email_key().await?.parse_unsubscribe_token(site, token);
        address.ok_or_else(|| ApiError::NotFound("link".into()))
    }

    async fn can_send_for_any_site(&self) -> Result<bool, ApiError> {
        let server = self.check_mail_server().await?;
        if server.uses_dev_mailbox || server.has_smtp_server && server.smtp_error.is_empty() {
            return Ok(true);
        }

        let desk = &*self.mailer.context.desk;
        let sites = list_sites_including(desk, vec![SiteMark::SendingMailbox]).await?;
        Ok(sites.iter().any(|site| site.first_sending_mailbox().is_some()))
    }

    async fn send_waiting_resets(&self) {
        loop {
            let next_request = self.waiting_resets.lock().pop_front();
            match next_request {
                Some(request) => self.mailer.send_password_resets(request).await,
                None => self.reset_added.notified().await,
            }
        }
    }
}

fn is_page_url(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_graphic())
        && Url::parse(text).is_ok_and(|url| {
            matches!(url.scheme(), "http" | "https")
                && url.query().is_none()
                && url.fragment().is_none()
        })
}

#[async_impl]
impl CourierJob for OutgoingEmailService {
    /// Also without a sender address, because a reply that cannot leave must come back.
    fn subscribers_of_site(&self, site: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        let mut all: Vec<Arc<dyn Subscriber>> =
            vec![Arc::new(EmailSubscriber(self.mailer.clone()))];
        if site.email.sends_email() {
            all.push(Arc::new(NotificationSubscriber(self.mailer.clone())));
        }
        all
    }

    async fn run_singleton(&self, stop: CancellationToken) {
        let notices = self.security_notices.send_when_due(&self.mailer);
        stop.run_until_cancelled(futures::future::join(self.send_waiting_resets(), notices)).await;
    }
}

#[async_impl]
impl OutgoingEmail for OutgoingEmailService {
    async fn check_mail_server(&self) -> Result<v1::GetMailServerStatusResponse, ApiError> {
        let mut status = v1::GetMailServerStatusResponse::default();
        match &self.mailer.transport {
            EmailTransport::Smtp(server) => {
                status.has_smtp_server = true;
                let failure = server.check_connection().await.err();
                status.smtp_error = failure.map(|failure| failure.words).unwrap_or_default();
            }
            EmailTransport::DevMailbox(_) => status.uses_dev_mailbox = true,
            EmailTransport::Missing => {}
        }
        Ok(status)
    }

    async fn has_email_transport(&self) -> Result<bool, ApiError> {
        Ok(!matches!(self.mailer.transport, EmailTransport::Missing))
    }

    async fn send_test_email(
        &self,
        site: &SiteId,
        to: EmailAddress,
        language: &str,
    ) -> Result<(), ApiError> {
        Ok(self.mailer.send_test_email(site, to, language).await?)
    }

    async fn test_mailbox(
        &self,
        site: &SiteId,
        address: EmailAddress,
        language: &str,
    ) -> Result<v1::TestMailboxResponse, ApiError> {
        Ok(self.mailer.test_round_trip(site, &address, language).await?)
    }

    async fn email_password_link(
        &self,
        site: &SiteId,
        email: PasswordLinkEmail,
    ) -> Result<(), ApiError> {
        Ok(self.mailer.send_password_link(site, email).await?)
    }

    async fn request_password_reset(
        &self,
        to: EmailAddress,
        language: &str,
        origin: SignInTimeAndAddress,
    ) -> Result<(), ApiError> {
        let can_send = self.can_send_for_any_site().await?;
        let mut waiting = self.waiting_resets.lock();
        if !can_send || waiting.len() >= MAX_WAITING_RESETS {
            return Err(ApiError::InvalidState(rejection::EMAIL_UNAVAILABLE.into()));
        }
        waiting.push_back(PasswordResetRequest { to, language: language.to_owned(), origin });
        self.reset_added.notify_one();
        Ok(())
    }

    async fn notify_administrators(
        &self,
        site: &SiteId,
        call: SensitiveCall,
    ) -> Result<(), ApiError> {
        self.security_notices.add_call(&self.mailer, site, call).await
    }

    async fn check_unsubscribe_token(&self, site: &SiteId, token: &str) -> Result<(), ApiError> {
        self.address_of_token(site, token).await.map(drop)
    }

    async fn unsubscribe_email_address(&self, site: &SiteId, token: &str) -> Result<(), ApiError> {
        let address = self.address_of_token(site, token).await?;
        Ok(self.mailer.context.store.suppress_email_address(site, address).await?)
    }

    async fn list_dev_emails(&self) -> Result<Vec<DevEmail>, ApiError> {
        let mailbox = self.dev_mailbox()?;
        let sessions = &self.mailer.context.sessions;
        // The subscriber may not have seen an erasure yet.
        for conversation in mailbox.conversation_ids() {
            if sessions
                .read_conversation_summary(conversation, SystemRight::Delivery.into())
                .await?
                .erased
            {
                mailbox.remove_conversation_emails(conversation);
            }
        }
        Ok(mailbox.list_emails())
    }

    async fn encode_dev_email(&self, draft: DevEmailDraft) -> Result<(SiteId, Vec<u8>), ApiError> {
        let sites = self.mailer.context.desk.list_site_configs().await?;
        self.dev_mailbox()?.encode_draft(draft, &sites)
    }
}
