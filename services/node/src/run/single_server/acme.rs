//! Gets and renews the certificate of `frontdesk serve` by ACME (RFC 8555), with the challenge on
//! port 443. A failure never stops the server: it keeps the certificate that it has.

use super::acme_challenge::build_challenge;
use super::acme_http::AcmeHttpClient;
use crate::settings::serve_settings::ServeSettings;
use crate::shared::clock::now;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_rpc::api_keys::{encode_hex, hash_secret};
use frontdesk_rpc::tls::{TlsError, TlsFiles, TlsIdentity, read_validities_in_file};
use frontdesk_rpc::write_file_durably;
use frontdesk_runtime::{Backoff, WithPath as _};
use instant_acme::{
    Account, AuthorizationStatus, ChallengeType, Error, Identifier, NewAccount, NewOrder, Order,
    OrderStatus, RetryPolicy,
};
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};
use std::{fs, io};

/// A link in the data folder to the certificate in use, for `frontdesk doctor`.
pub(crate) const CERTIFICATE_LINK: &str = "acme/current.pem";
const ORDER_DEADLINE: Duration = Duration::from_secs(120);
/// Let's Encrypt allows five failures an hour.
const RETRY_BACKOFF: Backoff =
    Backoff::doubling(Duration::from_secs(120), LONGEST_PAUSE).with_jitter(1.0..1.2);
/// Also bounds the wait for a renewal, because the machine may sleep or its clock may be corrected.
const LONGEST_PAUSE: Duration = Duration::from_secs(3_600);

#[derive(Debug, thiserror::Error)]
enum RenewalError {
    #[error(transparent)]
    Authority(#[from] Error),
    #[error(transparent)]
    File(#[from] io::Error),
    #[error(transparent)]
    Certificate(#[from] TlsError),
    #[error("the new certificate seems old already")]
    WrongClock,
}

pub(super) struct AcmeClient {
    settings: ServeSettings,
    /// Has the key and the chain, so that one rename replaces both.
    certificate_file: PathBuf,
    failures_in_a_row: u32,
}

/// Each authority has its own folder, so a certificate of a test authority does not stay in use.
fn acme_certificate_file(data: &Path, settings: &ServeSettings) -> PathBuf {
    let authority = encode_hex(&hash_secret(&settings.acme_directory)[..4]);
    data.join("acme").join(authority).join(format!("{}.pem", settings.domain))
}

impl AcmeClient {
    /// The gateway must listen before the first certificate exists, so it gets an expired one.
    pub(super) fn prepare(data: &Path, settings: &ServeSettings) -> io::Result<(Self, TlsFiles)> {
        let file = acme_certificate_file(data, settings);
        let files = TlsFiles { cert: file.clone(), key: file.clone(), ca: None };
        if TlsIdentity::load_certificates(files.clone()).is_err() {
            let folder = file.with_file_name("");
            fs::create_dir_all(&folder).with_path(&folder)?;
            let placeholder = expired_certificate(&settings.domain).map_err(io::Error::other)?;
            write_file_durably(&file, placeholder.as_bytes())?;
        }
        let link = data.join(CERTIFICATE_LINK);
        std::os::unix::fs::symlink(file.canonicalize().with_path(&file)?, &link)
            .with_path(&link)?;
        let settings = settings.clone();
        Ok((Self { settings, certificate_file: file, failures_in_a_row: 0 }, files))
    }

    /// Returns the pause until the next call.
    pub(super) async fn renew_if_due(&mut self, tls: &TlsIdentity) -> Duration {
        if self.time_until_renewal().is_zero() {
            let renewed = tokio::time::timeout(ORDER_DEADLINE, self.renew(tls)).await;
            tls.set_challenge(None);
            if let Err(error) = renewed.unwrap_or(Err(Error::Timeout(None).into())) {
                let pause = RETRY_BACKOFF.pause(self.failures_in_a_row);
                self.failures_in_a_row += 1;
                tracing::error!(
                    event = "acme.order_failed",
                    %error,
                    retry_in_seconds = pause.as_secs(),
                    "cannot get a certificate for {}: {}",
                    self.settings.domain,
                    error.advice()
                );
                return pause;
            }
            tracing::info!(domain = %self.settings.domain, "got a new certificate");
            self.failures_in_a_row = 0;
        }
        self.time_until_renewal().min(LONGEST_PAUSE)
    }

    /// A certificate is renewed after two thirds of its lifetime.
    fn time_until_renewal(&self) -> Duration {
        let chain = read_validities_in_file(&self.certificate_file).unwrap_or_default();
        let (from, until) = chain
            .first()
            .map_or((Timestamp::ZERO, Timestamp::ZERO), |own| (own.valid_from, own.valid_until));
        (until - Millis::new(until.since(from).get() / 3)).since(now()).to_duration()
    }

    async fn renew(&self, tls: &TlsIdentity) -> Result<(), RenewalError> {
        let account_file = self.certificate_file.with_file_name("account.json");
        let account = self.load_or_create_account(&account_file).await?;
        let ordered = self.order_certificate(&account, tls).await;
        if ordered.as_ref().err().and_then(problem_type) == Some("accountDoesNotExist") {
            // The next attempt creates an account, or reports why it cannot write this file.
            let _ = fs::remove_file(account_file);
        }
        write_file_durably(&self.certificate_file, ordered?.as_bytes())?;
        tls.reload_if_changed()?;
        if self.time_until_renewal().is_zero() { Err(RenewalError::WrongClock) } else { Ok(()) }
    }

    async fn load_or_create_account(&self, file: &Path) -> Result<Account, RenewalError> {
        let ServeSettings { acme_directory, acme_email, acme_ca_file, .. } = &self.settings;
        let builder =
            Account::builder_with_http(Box::new(AcmeHttpClient::new(acme_ca_file.as_deref())?));
        let stored = fs::read_to_string(file).unwrap_or_default();
        if let Ok(credentials) = serde_json::from_str(&stored) {
            // On a full disk this fails before the authority issues one of its few certificates.
            write_file_durably(file, stored.as_bytes())?;
            return Ok(builder.from_credentials(credentials).await?);
        }

        let contact = acme_email.as_ref().map(|address| format!("mailto:{address}"));
        let contact = &Vec::from_iter(contact.as_deref());
        let new =
            NewAccount { contact, terms_of_service_agreed: true, only_return_existing: false };
        let (account, credentials) = builder.create(&new, acme_directory.clone(), None).await?;
        write_file_durably(file, &serde_json::to_vec(&credentials).map_err(Error::Json)?)?;
        Ok(account)
    }

    /// Returns the key and the chain as PEM.
    async fn order_certificate(
        &self,
        account: &Account,
        tls: &TlsIdentity,
    ) -> Result<String, Error> {
        let domain = &self.settings.domain;
        let polling = RetryPolicy::new().timeout(ORDER_DEADLINE);
        let mut order =
            account.new_order(&NewOrder::new(&[Identifier::Dns(domain.clone())])).await?;
        let mut authorizations = order.authorizations();
        let mut authorization = authorizations.next().await.ok_or("an authorization")??;
        if authorization.status == AuthorizationStatus::Pending {
            let mut challenge = authorization
                .challenge(ChallengeType::TlsAlpn01)
                .ok_or(Error::Unsupported("tls-alpn-01"))?;
            let proof = build_challenge(domain, challenge.key_authorization().digest().as_ref());
            tls.set_challenge(Some(proof.map_err(Error::Other)?));
            challenge.set_ready().await?;
        }
        if order.poll_ready(&polling).await? != OrderStatus::Ready {
            return Err(find_challenge_error(&mut order).await.unwrap_or("a valid order".into()));
        }
        Ok(order.finalize().await? + &order.poll_certificate(&polling).await?)
    }
}

/// Some authorities give the reason only in the challenge, and not in the order.
async fn find_challenge_error(order: &mut Order) -> Option<Error> {
    let mut authorizations = order.authorizations();
    let mut authorization = authorizations.next().await?.ok()?;
    let challenges = &authorization.refresh().await.ok()?.challenges;
    challenges.iter().find_map(|challenge| challenge.error.clone()).map(Error::Api)
}

/// One of the types in RFC 8555 §6.7, without its prefix.
fn problem_type(error: &Error) -> Option<&str> {
    let Error::Api(problem) = error else { return None };
    problem.r#type.as_deref()?.rsplit(':').next()
}

impl RenewalError {
    fn advice(&self) -> &'static str {
        let error = match self {
            Self::Authority(error) => error,
            Self::File(_) | Self::Certificate(_) => {
                return "make room in the data folder, and let this user write to it";
            }
            Self::WrongClock => return "correct this machine's clock",
        };
        match problem_type(error) {
            Some("connection" | "tls" | "unauthorized" | "incorrectResponse") => {
                "open port 443 and point the domain at this machine, \
                 or use --behind-proxy if a proxy has that port"
            }
            Some("caa") => "allow the certificate authority in the domain's CAA record",
            Some("rateLimited" | "serverInternal" | "badNonce" | "accountDoesNotExist") => {
                "wait for the next attempt"
            }
            Some("invalidContact" | "unsupportedContact") => "correct serve.acme_email",
            Some(_) => {
                "check the spelling of the domain, and give it an A or AAAA record with this machine's public address"
            }
            None => {
                "check that this machine reaches and trusts the authority in serve.acme_directory"
            }
        }
    }
}

fn expired_certificate(domain: &str) -> Result<String, rcgen::Error> {
    let key = rcgen::KeyPair::generate()?;
    let mut params = rcgen::CertificateParams::new([domain.to_owned()])?;
    (params.not_before, params.not_after) = (UNIX_EPOCH.into(), UNIX_EPOCH.into());
    Ok(key.serialize_pem() + &params.self_signed(&key)?.pem())
}
