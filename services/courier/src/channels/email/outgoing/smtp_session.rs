//! One session with an SMTP server. It sends each command itself, because the mail library's own
//! transport does not say which one was rejected, and that decides who is to blame.

use super::simulated_smtp::SimulatedSmtp;
use frontdesk_desk_core::channels::email::mailbox::is_this_machine;
use frontdesk_desk_core::channels::email::{SmtpFailure, SmtpStep};
use lettre::Message;
use lettre::transport::smtp;
use lettre::transport::smtp::authentication::{Credentials, Mechanism};
use lettre::transport::smtp::client::{AsyncSmtpConnection, Tls};
use lettre::transport::smtp::commands::{Data, Mail, Rcpt};
use lettre::transport::smtp::extension::{ClientId, Extension, MailBodyParameter, MailParameter};
use std::time::Duration;
use url::{Host, Url};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(8);
const GOODBYE_DEADLINE: Duration = Duration::from_secs(1);

pub(super) struct SmtpEndpoint {
    pub(super) host: String,
    pub(super) port: u16,
    pub(super) tls: Tls,
}

pub(super) struct SmtpLogin {
    pub(super) credentials: Credentials,
    pub(super) mechanisms: &'static [Mechanism],
}

pub(super) struct SmtpSession(AsyncSmtpConnection);

/// The name for `EHLO`. `None` if the URL names only this machine, as in `frontdesk dev`. Google's
/// relay ends a session that begins with such a name.
pub(super) fn greeting_of_public_url(public_url: &str) -> Option<ClientId> {
    match Url::parse(public_url).ok()?.host()? {
        Host::Domain(name) if !is_this_machine(name) => Some(ClientId::Domain(name.to_owned())),
        Host::Ipv4(address) if !address.is_loopback() => Some(ClientId::Ipv4(address)),
        Host::Ipv6(address) if !address.is_loopback() => Some(ClientId::Ipv6(address)),
        _ => None,
    }
}

fn failure_in(step: SmtpStep) -> impl Fn(smtp::Error) -> SmtpFailure {
    move |error| SmtpFailure { step, code: error.status().map(u16::from), words: error.to_string() }
}

impl SmtpSession {
    /// The caller sets the deadline.
    pub(super) async fn open(
        endpoint: &SmtpEndpoint,
        greeting: &ClientId,
        login: Option<SmtpLogin>,
    ) -> Result<Self, SmtpFailure> {
        let not_greeted = failure_in(SmtpStep::Greeting);
        if let Some(simulated) = SimulatedSmtp::connect() {
            let greeted =
                AsyncSmtpConnection::connect_with_transport(Box::new(simulated), greeting);
            return greeted.await.map(Self).map_err(not_greeted);
        }

        let wrapper = match &endpoint.tls {
            Tls::Wrapper(parameters) => Some(parameters.clone()),
            _ => None,
        };
        let address = (endpoint.host.as_str(), endpoint.port);
        let timeout = Some(CONNECT_TIMEOUT);
        let connecting =
            AsyncSmtpConnection::connect_tokio1(address, timeout, greeting, wrapper, None);
        let mut connection = connecting.await.map_err(&not_greeted)?;
        if let Tls::Required(parameters) = &endpoint.tls {
            connection.starttls(parameters.clone(), greeting).await.map_err(&not_greeted)?;
        }

        if let Some(SmtpLogin { credentials, mechanisms }) = login {
            connection.auth(mechanisms, &credentials).await.map_err(failure_in(SmtpStep::Login))?;
        }
        Ok(Self(connection))
    }

    pub(super) async fn send_email(&mut self, message: &Message) -> Result<(), SmtpFailure> {
        let envelope = message.envelope();
        let content = message.formatted();
        let mut options = Vec::new();
        if !envelope.to().iter().chain(envelope.from()).all(|address| address.user().is_ascii()) {
            self.require_extension(Extension::SmtpUtfEight)?;
            options.push(MailParameter::SmtpUtfEight);
        }
        // All texts are encoded, so only an address in the header can have other bytes.
        if !content.is_ascii() {
            self.require_extension(Extension::EightBitMime)?;
            options.push(MailParameter::Body(MailBodyParameter::EightBitMime));
        }

        let sender = Mail::new(envelope.from().cloned(), options);
        self.0.command(sender).await.map_err(failure_in(SmtpStep::Sender))?;
        for address in envelope.to() {
            let recipient = Rcpt::new(address.clone(), Vec::new());
            self.0.command(recipient).await.map_err(failure_in(SmtpStep::Recipient))?;
        }
        self.0.command(Data).await.map_err(failure_in(SmtpStep::Content))?;
        self.0.message(&content).await.map_err(failure_in(SmtpStep::Content))?;
        Ok(())
    }

    /// One address with an umlaut must not make the server look broken, so the recipient is blamed.
    fn require_extension(&self, extension: Extension) -> Result<(), SmtpFailure> {
        if self.0.server_info().supports_feature(extension) {
            return Ok(());
        }
        let words = format!("5.1.3 an address is not ASCII, and the server lacks {extension}");
        Err(SmtpFailure { step: SmtpStep::Recipient, code: Some(553), words })
    }

    /// The result of the session stands, whatever the server answers to `QUIT`.
    pub(super) async fn close(mut self) {
        let _may_stay_silent = tokio::time::timeout(GOODBYE_DEADLINE, self.0.abort()).await;
    }
}
