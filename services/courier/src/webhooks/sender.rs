//! Sends one signed request. It follows no redirect, and connects only to public addresses and to
//! the networks that the operator allows.

use super::name_lookups::NameLookups;
use super::request::{WebhookRequest, sign_request};
use frontdesk_core::time::Timestamp;
use frontdesk_core::webhooks::{
    MAX_WEBHOOK_CONCURRENCY, WebhookConfig, WebhookUrlError, is_public_address, parse_webhook_url,
};
use frontdesk_rpc::tls::outbound_client_config;
use frontdesk_rpc::{Clock, NetworkRange};
use frontdesk_store::desk::{DeskDatabase, UnreadableSecret};
use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use reqwest::redirect::Policy;
use reqwest::{Client, Proxy, RequestBuilder, Response};
use std::error::Error;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use url::{Host, Url};

/// From the DNS lookup to the last byte.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// Many servers close an idle connection after 5 s. A request at that moment would fail.
const IDLE_TIMEOUT: Duration = Duration::from_secs(4);
const MAX_ANSWER_BYTES: usize = 64 * 1024;
const MAX_CAUSE_CHARS: usize = 200;

/// The admin pages recognise these texts, to translate them.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum DeliveryError {
    #[error("the receiver answered with status {0}")]
    Status(u16),
    #[error("the receiver did not answer within {REQUEST_TIMEOUT:?}")]
    TimedOut,
    #[error("the address is not public, and courier.webhook_allowed_networks does not allow it")]
    RefusedAddress,
    #[error("cannot reach the receiver: {0}")]
    Unreachable(String),
    #[error("cannot encode the event: {0}")]
    Encoding(String),
    #[error("cannot read the customer from the database")]
    CustomerUnavailable,
    #[error(transparent)]
    Url(#[from] WebhookUrlError),
    #[error(transparent)]
    Secret(#[from] UnreadableSecret),
}

impl From<reqwest::Error> for DeliveryError {
    fn from(error: reqwest::Error) -> Self {
        if error.is_timeout() {
            return Self::TimedOut;
        }
        let error = error.without_url();
        let mut cause: &(dyn Error + 'static) = &error;
        while let Some(deeper) = cause.source() {
            cause = deeper;
        }
        let describe = || cause.to_string().chars().take(MAX_CAUSE_CHARS).collect();
        cause.downcast_ref::<Self>().cloned().unwrap_or_else(|| Self::Unreachable(describe()))
    }
}

#[derive(Clone)]
struct AddressFilter {
    allowed_networks: Arc<[NetworkRange]>,
    lookups: NameLookups,
}

impl AddressFilter {
    fn allows(&self, address: IpAddr) -> bool {
        is_public_address(address) || self.allowed_networks.iter().any(|n| n.contains(address))
    }

    /// An address in the URL never reaches the resolver. `resolve` checks names.
    fn allows_host_of(&self, url: &Url) -> bool {
        match url.host() {
            Some(Host::Ipv4(address)) => self.allows(address.into()),
            Some(Host::Ipv6(address)) => self.allows(address.into()),
            Some(Host::Domain(_)) | None => true,
        }
    }
}

/// The client connects to exactly these addresses, so a second DNS answer cannot replace them.
impl Resolve for AddressFilter {
    fn resolve(&self, name: Name) -> Resolving {
        let filter = self.clone();
        Box::pin(async move {
            let found = filter.lookups.look_up(name.as_str()).await?.into_iter();
            let allowed: Vec<_> = found.filter(|address| filter.allows(address.ip())).collect();
            if allowed.is_empty() {
                return Err(DeliveryError::RefusedAddress.into());
            }
            Ok(Box::new(allowed.into_iter()) as Addrs)
        })
    }
}

pub(crate) struct WebhookSender {
    client: Client,
    filter: AddressFilter,
    pub(super) database: DeskDatabase,
    clock: Arc<dyn Clock>,
}

impl WebhookSender {
    /// A proxy resolves the names of receivers, so it must refuse private addresses itself.
    pub(super) fn new(
        allowed_networks: Vec<NetworkRange>,
        proxy_url: Option<&str>,
        database: DeskDatabase,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, String> {
        let filter = AddressFilter {
            allowed_networks: allowed_networks.into(),
            lookups: NameLookups::default(),
        };
        let tls = outbound_client_config(None).map_err(|e| e.to_string())?;
        let builder = Client::builder()
            .tls_backend_preconfigured(Arc::unwrap_or_clone(tls))
            .user_agent("Frontdesk")
            .redirect(Policy::none())
            .no_proxy()
            .timeout(REQUEST_TIMEOUT)
            .pool_idle_timeout(IDLE_TIMEOUT)
            .pool_max_idle_per_host(MAX_WEBHOOK_CONCURRENCY);
        let builder = match proxy_url {
            Some(url) => builder.proxy(parse_proxy(url)?),
            None => builder.dns_resolver(Arc::new(filter.clone())),
        };
        Ok(Self { client: builder.build().map_err(|e| e.to_string())?, filter, database, clock })
    }

    pub(super) fn now(&self) -> Timestamp {
        self.clock.now()
    }

    pub(crate) fn start_request(&self, url: Url) -> Result<RequestBuilder, DeliveryError> {
        if !self.filter.allows_host_of(&url) {
            return Err(DeliveryError::RefusedAddress);
        }
        Ok(self.client.post(url))
    }

    pub(super) async fn send(
        &self,
        webhook: &WebhookConfig,
        WebhookRequest { id, payload }: WebhookRequest,
    ) -> Result<(), DeliveryError> {
        let request = self.start_request(parse_webhook_url(&webhook.url)?)?;
        let body =
            serde_json::to_vec(&payload).map_err(|e| DeliveryError::Encoding(e.to_string()))?;
        let now = self.now();
        let unix_seconds = now.as_millis() / 1_000;
        let context = webhook.encryption_context();
        let signatures: Vec<String> = (webhook.secrets.valid_at(now))
            .filter_map(|secret| self.database.decrypt_secret(&context, &secret.key.0).ok())
            .map(|key| sign_request(&key, &id, unix_seconds, &body))
            .collect();
        if signatures.is_empty() {
            return Err(UnreadableSecret.into());
        }
        let mut request = request
            .header("content-type", "application/json")
            .header("webhook-id", id)
            .header("webhook-timestamp", unix_seconds)
            .header("webhook-signature", signatures.join(" "));
        for (name, value) in &webhook.headers {
            let context = webhook.header_encryption_context();
            request = request.header(name, self.database.decrypt_secret(&context, &value.0)?);
        }
        send_request(request.body(body)).await
    }
}

pub(crate) async fn send_request(request: RequestBuilder) -> Result<(), DeliveryError> {
    let answer = request.send().await?;
    let status = answer.status();
    discard_body(answer).await;
    if status.is_success() { Ok(()) } else { Err(DeliveryError::Status(status.as_u16())) }
}

/// The client would ignore a proxy of another kind, and connect without the address filter.
pub(super) fn parse_proxy(text: &str) -> Result<Proxy, String> {
    let url = Url::parse(text).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
    let proxy = url.and_then(|url| Proxy::all(url).ok());
    proxy.ok_or_else(|| "courier.webhook_proxy_url must look like http://proxy:3128".into())
}

/// Only the status counts. A short body is read, so that the connection can be used again.
async fn discard_body(mut answer: Response) {
    let mut bytes = 0;
    while bytes <= MAX_ANSWER_BYTES
        && let Ok(Some(chunk)) = answer.chunk().await
    {
        bytes += chunk.len();
    }
}
