//! A connection to an IMAP mailbox. It opens the mailbox read-only, so it cannot mark or delete an
//! email. Every step has a deadline.
//!
//! The library reports a rejected or interrupted FETCH as an empty answer. A missing answer
//! therefore never means that an email is gone.

use super::imap_account::ImapAccount;
use super::imap_text::{encode_folder_name, read_words_of_server};
use crate::channels::email::oauth::EmailTokens;
use async_imap::error::Error as ImapLibraryError;
use async_imap::extensions::idle::IdleResponse;
use async_imap::types::{Fetch, Flag, UnsolicitedResponse};
use async_imap::{Authenticator, Client, Session};
use frontdesk_core::shortened::Shortened;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::channels::email::incoming::MAX_INCOMING_EMAIL_BYTES;
use frontdesk_desk_core::channels::email::mailbox::MailEncryption;
use frontdesk_runtime::address_lists::{connect_to_any_address, connect_to_host};
use frontdesk_runtime::outbound::trusted_certificates::load_trusted_roots;
use frontdesk_runtime::simulation::simulated_surroundings;
use frontdesk_runtime::tasks::spawn_blocking;
use futures::TryStreamExt as _;
use futures::future::OptionFuture;
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use std::collections::BTreeMap;
use std::fmt::{Debug, Display};
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};
use tokio_rustls::TlsConnector;

const STEP_DEADLINE: Duration = Duration::from_secs(30);
const FETCH_DEADLINE: Duration = Duration::from_secs(180);
/// Also finds a dead connection, and stays below the idle limits of firewalls.
const IDLE_TIME: Duration = Duration::from_secs(180);
/// The library keeps a whole answer in memory, and a site may name a hostile server. The connection
/// to a site's server therefore ends after so many bytes, and the reader connects again.
const MAX_BYTES_FROM_SITE_SERVER: u64 = 3 * MAX_INCOMING_EMAIL_BYTES as u64;
const SECONDS_PER_DAY: u64 = 86_400;

pub(crate) const SIGN_IN: &str = "sign in";
pub(crate) const OPEN_FOLDER: &str = "open the folder";

trait ImapTransport: AsyncRead + AsyncWrite + Unpin + Send + Sync + Debug {}
impl<T: AsyncRead + AsyncWrite + Unpin + Send + Sync + Debug> ImapTransport for T {}

#[derive(Debug, thiserror::Error)]
#[error("cannot {step}: {reason}")]
pub(crate) struct ImapError {
    pub(crate) step: &'static str,
    reason: String,
}

impl ImapError {
    pub(crate) fn new(step: &'static str, reason: impl Display) -> Self {
        Self {
            step,
            reason: Shortened::to_chars(&reason.to_string(), 300).with_ellipsis().into_owned(),
        }
    }
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct ListedEmail {
    pub(crate) size_bytes: usize,
    pub(crate) arrived_at: Timestamp,
}

pub(crate) struct ImapConnection {
    session: Session<Box<dyn ImapTransport>>,
    pub(crate) has_idle: bool,
    pub(crate) uid_validity: u32,
    /// When the mailbox was opened.
    pub(crate) newest_uid: u32,
}

async fn run_step<T>(
    step: &'static str,
    deadline: Duration,
    work: impl Future<Output = Result<T, ImapLibraryError>>,
) -> Result<T, ImapError> {
    match timeout(deadline, work).await {
        Ok(Ok(value)) => Ok(value),
        // These errors repeat the bytes that were read, which may be a visitor's words.
        Ok(Err(ImapLibraryError::Parse(_))) => Err(ImapError::new(step, "unreadable answer")),
        Ok(Err(ImapLibraryError::Io(error))) if error.kind() == io::ErrorKind::Other => {
            Err(ImapError::new(step, "unreadable answer"))
        }
        Ok(Err(ImapLibraryError::No(answer) | ImapLibraryError::Bad(answer))) => {
            Err(ImapError::new(step, read_words_of_server(&answer)))
        }
        Ok(Err(ImapLibraryError::Io(error))) => Err(ImapError::new(step, error)),
        Ok(Err(error)) => Err(ImapError::new(step, error)),
        Err(_) => Err(ImapError::new(step, "no answer in time")),
    }
}

fn to_uid_set(uids: &[u32]) -> String {
    uids.iter().map(u32::to_string).collect::<Vec<_>>().join(",")
}

async fn start_tls(
    account: &ImapAccount,
    socket: Box<dyn ImapTransport>,
) -> Result<Box<dyn ImapTransport>, ImapError> {
    let failure = |reason: &dyn Display| ImapError::new("start TLS", reason);
    let ca_file = account.ca_file.clone();
    let roots = spawn_blocking(move || load_trusted_roots(ca_file.as_deref())).await;
    let roots = roots.map_err(|e| failure(&e))?.map_err(|e| failure(&e))?;
    let provider = frontdesk_runtime::tls_provider();
    let config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .map_err(|e| failure(&e))?
        .with_root_certificates(roots)
        .with_no_client_auth();
    let name = ServerName::try_from(account.host.clone()).map_err(|e| failure(&e))?;
    let handshake = async { Ok(TlsConnector::from(Arc::new(config)).connect(name, socket).await?) };
    Ok(Box::new(run_step("start TLS", STEP_DEADLINE, handshake).await?))
}

async fn connect_socket(account: &ImapAccount) -> Result<Box<dyn ImapTransport>, ImapError> {
    let host = account.host.as_str();
    let Some(own) = &account.of_site else {
        let connecting = async { Ok(connect_to_host(host, account.port).await?) };
        return Ok(Box::new(run_step("connect", STEP_DEADLINE, connecting).await?));
    };

    let addresses = own.client.resolve_allowed(host, account.port).await;
    let addresses = addresses.map_err(|error| ImapError::new("connect", error))?;
    let connecting = async { Ok(connect_to_any_address(addresses).await?) };
    let socket: TcpStream = run_step("connect", STEP_DEADLINE, connecting).await?;
    let (reader, writer) = socket.into_split();
    Ok(Box::new(tokio::io::join(reader.take(MAX_BYTES_FROM_SITE_SERVER), writer)))
}

async fn connect_transport(account: &ImapAccount) -> Result<Box<dyn ImapTransport>, ImapError> {
    if let Some(surroundings) = simulated_surroundings() {
        return Ok(Box::new(surroundings.connect_imap()));
    }

    let socket = connect_socket(account).await?;
    match account.encryption {
        MailEncryption::Plain => Ok(socket),
        MailEncryption::Tls => start_tls(account, socket).await,
        MailEncryption::StartTls => {
            let mut client = Client::new(socket);
            let asking = async {
                client.read_response().await?;
                client.run_command_and_check_ok("STARTTLS", None).await
            };
            run_step("start TLS", STEP_DEADLINE, asking).await?;
            start_tls(account, client.into_inner()).await
        }
    }
}

/// A rejecting server sends a second challenge, whose answer must be empty.
struct Xoauth2(String);

impl Authenticator for Xoauth2 {
    type Response = String;

    fn process(&mut self, _challenge: &[u8]) -> String {
        std::mem::take(&mut self.0)
    }
}

async fn sign_in(account: &ImapAccount) -> Result<Session<Box<dyn ImapTransport>>, ImapError> {
    let token = OptionFuture::from(account.tokens.as_deref().map(EmailTokens::access_token)).await;
    let token = token.transpose().map_err(|reason| ImapError::new(SIGN_IN, reason))?;
    let mut client = Client::new(connect_transport(account).await?);
    let signing_in = async {
        // After STARTTLS the server does not greet again.
        if account.encryption != MailEncryption::StartTls {
            client.read_response().await?;
        }
        let session = match token {
            Some(token) => {
                let proof = format!("user={}\x01auth=Bearer {token}\x01\x01", account.user);
                client.authenticate("XOAUTH2", Xoauth2(proof)).await
            }
            None => client.login(&account.user, &account.password).await,
        };
        session.map_err(|(error, _)| error)
    };
    let session = run_step(SIGN_IN, STEP_DEADLINE, signing_in).await;
    session.inspect_err(|_| account.tokens.iter().for_each(|tokens| tokens.forget_token()))
}

impl ImapConnection {
    pub(crate) async fn open_mailbox(account: &ImapAccount) -> Result<Self, ImapError> {
        let mut session = sign_in(account).await?;
        let opening = async {
            let capabilities = session.capabilities().await?;
            let has_idle = capabilities.has_str("IDLE");
            // NetEase (163.com, 126.com) rejects a client as "Unsafe Login" until it has named itself.
            if capabilities.has_str("ID") {
                let version = env!("CARGO_PKG_VERSION");
                session.id([("name", Some("Frontdesk")), ("version", Some(version))]).await?;
            }

            let mailbox = session.examine(encode_folder_name(&account.folder)).await?;
            let newest_uid = match mailbox.uid_next {
                Some(next) => Some(next.saturating_sub(1)),
                None if mailbox.exists == 0 => Some(0),
                None => session.uid_search("UID *").await?.into_iter().max(),
            };
            Ok((has_idle, mailbox.uid_validity.zip(newest_uid)))
        };

        let (has_idle, uids) = run_step(OPEN_FOLDER, STEP_DEADLINE, opening).await?;
        let (uid_validity, newest_uid) =
            uids.ok_or_else(|| ImapError::new(OPEN_FOLDER, "the server names no UIDs"))?;
        Ok(Self { session, has_idle, uid_validity, newest_uid })
    }

    /// No email that has arrived since this time has a lower UID.
    pub(crate) async fn find_first_uid_since(
        &mut self,
        since: Timestamp,
    ) -> Result<u32, ImapError> {
        // The server compares dates in its own time zone.
        let day_before = (since.as_millis() / 1_000).saturating_sub(SECONDS_PER_DAY);
        let day_before = jiff::Timestamp::from_second(day_before as i64).unwrap_or_default();
        // `*` matches the newest email. Without any match, the server may have rejected the search.
        let query = format!("OR SINCE {} UID *", day_before.strftime("%d-%b-%Y"));

        let searching = self.session.uid_search(query);
        let found = run_step("search for old emails", STEP_DEADLINE, searching).await?;
        Ok(found.into_iter().min().unwrap_or(0))
    }

    /// In ascending order.
    pub(crate) async fn list_uids_after(&mut self, last_uid: u32) -> Result<Vec<u32>, ImapError> {
        let searching = async {
            self.session.noop().await?;
            // The search finds every email that was announced so far.
            while self.session.unsolicited_responses.try_recv().is_ok() {}
            self.session.uid_search(format!("UID {}:*", last_uid.saturating_add(1))).await
        };
        let found = run_step("search for new emails", STEP_DEADLINE, searching).await?;
        // `*` matches the newest email, even if its UID is lower.
        let mut uids: Vec<u32> = found.into_iter().filter(|uid| *uid > last_uid).collect();
        uids.sort_unstable();
        Ok(uids)
    }

    /// Those of `uids` that somebody has deleted or moved.
    pub(crate) async fn find_removed_uids(&mut self, uids: &[u32]) -> Result<Vec<u32>, ImapError> {
        let searching = self.session.uid_search(format!("UID {},*", to_uid_set(uids)));
        let found = run_step("search for postponed emails", STEP_DEADLINE, searching).await?;
        // `*` matches the newest email. Without any match, the server may have rejected the search.
        let is_removed = |uid: &u32| !found.is_empty() && !found.contains(uid);
        Ok(uids.iter().copied().filter(is_removed).collect())
    }

    async fn fetch_items(&mut self, uids: &str, items: &str) -> Result<Vec<Fetch>, ImapError> {
        let fetching = async { self.session.uid_fetch(uids, items).await?.try_collect().await };
        run_step("fetch an email", FETCH_DEADLINE, fetching).await
    }

    pub(crate) async fn describe_emails(
        &mut self,
        uids: &[u32],
    ) -> Result<BTreeMap<u32, ListedEmail>, ImapError> {
        let answers = self.fetch_items(&to_uid_set(uids), "(UID RFC822.SIZE INTERNALDATE)").await?;
        let describe = |answer: &Fetch| {
            let millis = answer.internal_date()?.timestamp_millis();
            let arrived_at = Timestamp::from_millis(u64::try_from(millis).unwrap_or(0));
            Some((answer.uid?, ListedEmail { size_bytes: answer.size? as usize, arrived_at }))
        };
        Ok(answers.iter().filter_map(describe).collect())
    }

    /// The first `max_bytes` of an email. `None` for a draft, and for an email that somebody has
    /// deleted. Many clients only set a flag for that, and remove the email much later.
    pub(crate) async fn fetch_email(
        &mut self,
        uid: u32,
        max_bytes: usize,
    ) -> Result<Option<Vec<u8>>, ImapError> {
        let items = format!("(UID FLAGS BODY.PEEK[]<0.{max_bytes}>)");
        let answers = self.fetch_items(&uid.to_string(), &items).await?;
        let mut answers = answers.iter().filter(|answer| answer.uid == Some(uid));
        if answers
            .clone()
            .flat_map(Fetch::flags)
            .any(|flag| matches!(flag, Flag::Deleted | Flag::Draft))
        {
            return Ok(None);
        }

        let body = answers.find_map(Fetch::body);
        Ok(Some(body.ok_or_else(|| ImapError::new("fetch an email", "no content"))?.to_vec()))
    }

    /// Returns when the mailbox may have a new email.
    pub(crate) async fn wait_for_email(self, poll_time: Duration) -> Result<Self, ImapError> {
        if !self.has_idle {
            sleep(poll_time).await;
            return Ok(self);
        }

        let announcements = self.session.unsolicited_responses.clone();
        let mut idle = self.session.idle();
        run_step("wait for email", STEP_DEADLINE, idle.init()).await?;
        let mut earlier = std::iter::from_fn(|| announcements.try_recv().ok());
        if !earlier.any(|response| matches!(response, UnsolicitedResponse::Exists(_))) {
            // Dropping the second value would end the wait. The library's own time limit begins
            // again with each keepalive of the server.
            let (waiting, _interrupt) = idle.wait();
            let waited =
                async { timeout(IDLE_TIME, waiting).await.unwrap_or(Ok(IdleResponse::Timeout)) };
            run_step("wait for email", IDLE_TIME + STEP_DEADLINE, waited).await?;
        }
        let session = run_step("wait for email", STEP_DEADLINE, idle.done()).await?;
        Ok(Self { session, ..self })
    }
}
