//! Hands emails to an SMTP server. It never sends a password without TLS, except to this machine.

use super::smtp_session::{SmtpEndpoint, SmtpLogin, SmtpSession, greeting_of_public_url};
use crate::CourierSettings;
use crate::channels::email::mailboxes::SiteMailbox;
use crate::channels::email::oauth::EmailTokens;
use frontdesk_desk_core::channels::email::SmtpFailure;
use frontdesk_desk_core::channels::email::mailbox::is_this_machine;
use lettre::transport::smtp::authentication::{Credentials, DEFAULT_MECHANISMS, Mechanism};
use lettre::transport::smtp::client::{Certificate, Tls, TlsParameters};
use lettre::transport::smtp::extension::ClientId;
use lettre::transport::smtp::{SMTP_PORT, SUBMISSION_PORT, SUBMISSIONS_PORT};
use lettre::{Address, Message};
use percent_encoding::percent_decode_str;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};
use url::Url;

const CHECK_DEADLINE: Duration = Duration::from_secs(10);
pub(super) const NO_ANSWER: &str = "the SMTP server did not answer in time";

enum SmtpSecret {
    Password(String),
    Oauth(Arc<EmailTokens>),
}

pub(super) struct SmtpServer {
    endpoint: SmtpEndpoint,
    /// `None` without a public host.
    greeting: Option<ClientId>,
    user: String,
    /// `None` for a server that needs no login.
    secret: Option<SmtpSecret>,
}

impl SmtpServer {
    /// `None` if no server is set. An error never contains the URL, which may contain a password.
    pub(super) fn from_settings(settings: &CourierSettings) -> Result<Option<Self>, String> {
        if settings.smtp_url.is_empty() {
            return Ok(None);
        }

        let invalid = |reason: &dyn std::fmt::Display| format!("courier.smtp_url: {reason}");
        let url = Url::parse(&settings.smtp_url).map_err(|error| invalid(&error))?;
        let tls = choose_tls(&url, settings.smtp_ca_file.as_deref())?;
        let host = url.host_str().ok_or_else(|| invalid(&"the host is missing"))?;
        let port = url.port().unwrap_or(match tls {
            Tls::Wrapper(_) => SUBMISSIONS_PORT,
            Tls::Required(_) => SUBMISSION_PORT,
            _ => SMTP_PORT,
        });
        let endpoint = SmtpEndpoint { host: host.trim_matches(['[', ']']).to_owned(), port, tls };

        let decode = |text: &str| percent_decode_str(text).decode_utf8_lossy().into_owned();
        let user = decode(url.username());
        let secret = match url.password() {
            Some(password) => Some(SmtpSecret::Password(decode(password))),
            None if user.is_empty() => None,
            None => {
                let tokens = EmailTokens::from_settings(settings).map_err(|why| invalid(&why))?;
                Some(SmtpSecret::Oauth(Arc::new(tokens)))
            }
        };

        let greeting = match url.path().trim_matches('/') {
            "" => greeting_of_public_url(&settings.public_url),
            chosen => Some(ClientId::Domain(chosen.to_owned())),
        };
        Ok(Some(Self { endpoint, greeting, user, secret }))
    }

    /// `tls` checks the server's name, and `address` has passed the filter for private addresses.
    pub(super) fn of_site(mailbox: &SiteMailbox, address: SocketAddr, tls: Tls) -> Self {
        let secret = match &mailbox.tokens {
            Some(tokens) => SmtpSecret::Oauth(tokens.clone()),
            None => SmtpSecret::Password(mailbox.password.clone()),
        };
        let own_domain = ClientId::Domain(mailbox.connection.address.domain().to_owned());
        Self {
            endpoint: SmtpEndpoint { host: address.ip().to_string(), port: address.port(), tls },
            greeting: Some(greeting_of_public_url(&mailbox.public_url).unwrap_or(own_domain)),
            user: mailbox.connection.user.clone(),
            secret: Some(secret),
        }
    }

    pub(super) async fn send_email(
        &self,
        message: Message,
        deadline: Duration,
    ) -> Result<(), SmtpFailure> {
        self.run_session(Some(&message), deadline).await
    }

    /// Connects and signs in.
    pub(super) async fn check_connection(&self) -> Result<(), SmtpFailure> {
        self.run_session(None, CHECK_DEADLINE).await
    }

    /// Each email has a connection of its own, so one that was given up halfway affects no other.
    async fn run_session(
        &self,
        message: Option<&Message>,
        deadline: Duration,
    ) -> Result<(), SmtpFailure> {
        let login = self.prepare_login().await.map_err(SmtpFailure::without_answer)?;
        let greeting = self.choose_greeting(message);
        let deadline = Instant::now() + deadline;
        let silence = |_| SmtpFailure::without_answer(NO_ANSWER);

        let opening = timeout_at(deadline, SmtpSession::open(&self.endpoint, &greeting, login));
        let mut session = opening.await.map_err(silence)?.inspect_err(|_| self.forget_token())?;
        let mut result = Ok(());
        if let Some(message) = message {
            result = timeout_at(deadline, session.send_email(message)).await.map_err(silence)?;
        }

        session.close().await;
        result.inspect_err(|_| self.forget_token())
    }

    /// Without a public host, the domain of the sender or of the login stands in.
    fn choose_greeting(&self, message: Option<&Message>) -> ClientId {
        if let Some(greeting) = &self.greeting {
            return greeting.clone();
        }

        let of_sender = message.and_then(|message| message.envelope().from()).map(Address::domain);
        let of_login = self.user.split_once('@').map(|(_, domain)| domain);
        ClientId::Domain(of_sender.or(of_login).unwrap_or("localhost").to_owned())
    }

    async fn prepare_login(&self) -> Result<Option<SmtpLogin>, String> {
        let (secret, mechanisms): (String, &'static [Mechanism]) = match &self.secret {
            None => return Ok(None),
            Some(SmtpSecret::Password(password)) => (password.clone(), DEFAULT_MECHANISMS),
            Some(SmtpSecret::Oauth(tokens)) => {
                (tokens.access_token().await?, &[Mechanism::Xoauth2])
            }
        };
        Ok(Some(SmtpLogin { credentials: Credentials::new(self.user.clone(), secret), mechanisms }))
    }

    fn forget_token(&self) {
        if let Some(SmtpSecret::Oauth(tokens)) = &self.secret {
            tokens.forget_token();
        }
    }
}

/// Connects to the SMTP server and signs in. `None` if no server is set.
pub async fn check_smtp_server(settings: &CourierSettings) -> Option<Result<(), String>> {
    Some(match SmtpServer::from_settings(settings).transpose()? {
        Ok(server) => server.check_connection().await.map_err(|failure| failure.words),
        Err(reason) => Err(reason),
    })
}

fn choose_tls(url: &Url, ca_file: Option<&Path>) -> Result<Tls, String> {
    let host = url.host_str().unwrap_or_default();
    let parameters = || {
        let mut builder = TlsParameters::builder(host.to_owned());
        if let Some(path) = ca_file {
            let unreadable = |e: &dyn std::fmt::Display| {
                format!("courier.smtp_ca_file: {}: {e}", path.display())
            };
            let pem = frontdesk_runtime::text_file::read_text_file(path)
                .map_err(|error| unreadable(&error))?;
            let authority =
                Certificate::from_pem(pem.as_bytes()).map_err(|error| unreadable(&error))?;
            builder = builder.add_root_certificate(authority);
        }
        builder.build().map_err(|error| format!("courier.smtp_url: {error}"))
    };

    let is_local = is_this_machine(host);
    let mode = url.query_pairs().find(|(name, _)| name == "tls").map(|(_, mode)| mode);
    match (url.scheme(), mode.as_deref()) {
        ("smtps", None) => Ok(Tls::Wrapper(parameters()?)),
        ("smtp", Some("required")) => Ok(Tls::Required(parameters()?)),
        ("smtp", None) if is_local || url.username().is_empty() && url.password().is_none() => {
            Ok(Tls::None)
        }
        _ => Err("courier.smtp_url: use smtps://HOST or smtp://HOST?tls=required; \
                  only a URL without a user may be smtp://HOST"
            .into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_desk_core::channels::email::FailureBlame;
    use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
    use tokio::net::TcpListener;

    fn server_with_url(smtp_url: String) -> Result<Option<SmtpServer>, String> {
        let public_url = "https://help.shop.example".to_owned();
        SmtpServer::from_settings(&CourierSettings { smtp_url, public_url, ..Default::default() })
    }

    /// Sends an email to a server that rejects the line which begins with `command`. Like Google's
    /// relay, it ends a session without a proper greeting.
    async fn send_to_rejecting_server(
        query: &str,
        command: &str,
        rejection: &str,
    ) -> Result<(), SmtpFailure> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("smtp://shop:secret@{}{query}", listener.local_addr().unwrap());
        let server = server_with_url(url).unwrap().unwrap();
        let reject = async {
            let (reader, mut writer) = listener.accept().await.unwrap().0.into_split();
            let mut lines = BufReader::new(reader).lines();
            writer.write_all(b"220 hello\r\n").await.unwrap();
            while let Ok(Some(line)) = lines.next_line().await {
                let answer = match line.split(' ').next().unwrap() {
                    first_word if first_word == command => rejection,
                    "EHLO" if line == "EHLO help.shop.example" => "250-hello\r\n250 AUTH PLAIN",
                    "EHLO" => "421 4.7.0 Try again later, closing connection",
                    "AUTH" => "235 ok",
                    "DATA" => "354 go on",
                    "MAIL" | "RCPT" | "." | "QUIT" => "250 ok",
                    _ => continue,
                };
                writer.write_all(format!("{answer}\r\n").as_bytes()).await.unwrap();
            }
            std::future::pending().await
        };

        let address = || "ada@customer.example".parse().unwrap();
        let email = Message::builder().from(address()).to(address()).body(String::new()).unwrap();
        tokio::select! {
            result = server.send_email(email, Duration::from_secs(60)) => result,
            never = reject => never,
        }
    }

    #[tokio::test]
    async fn rejected_command_decides_who_is_blamed() {
        for (command, answer, blame) in [
            ("EHLO", "554 5.2.2 mailbox full", FailureBlame::Account),
            ("AUTH", "554 5.2.2 mailbox full", FailureBlame::Account),
            ("MAIL", "554 5.2.2 mailbox full", FailureBlame::Account),
            ("RCPT", "554 5.2.2 mailbox full", FailureBlame::Recipient),
            ("DATA", "554 5.2.2 mailbox full", FailureBlame::Account),
            (".", "554 5.2.2 mailbox full", FailureBlame::Account),
            ("RCPT", "550 5.1.1 no such user", FailureBlame::Recipient),
            ("RCPT", "451 later", FailureBlame::Message),
            ("RCPT", "530 sign in first", FailureBlame::Account),
        ] {
            let failure = send_to_rejecting_server("", command, answer).await.unwrap_err();

            assert_eq!(failure.blame(), blame, "{command} {answer}");
            assert_eq!(failure.is_permanent(), answer.starts_with('5'));
            assert!(failure.words.contains(&answer[4..]), "{failure:?}");
        }
    }

    #[tokio::test]
    async fn accepted_email_is_sent_whatever_follows() {
        assert_eq!(send_to_rejecting_server("", "QUIT", "421 gone").await, Ok(()));
    }

    #[tokio::test]
    async fn required_tls_is_never_skipped() {
        let rejected = send_to_rejecting_server("?tls=required", "RCPT", "550 no").await;
        assert!(
            matches!(rejected, Err(SmtpFailure { code: None, words, .. }) if words.contains("STARTTLS"))
        );
        for query in ["", "?tls=opportunistic"] {
            let rejection = server_with_url(format!("smtp://a:hunter2@mail.example{query}")).err();
            assert!(rejection.is_some_and(|text| !text.contains("hunter2")));
        }
    }
}
