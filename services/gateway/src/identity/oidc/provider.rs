//! The provider's endpoints and public keys. They are fetched at first use, cached, and fetched
//! again when they are old. The keys are also fetched again when a token names an unknown key, but
//! only at a limited rate, so that invented key names cause no flood of requests.

use super::provider_http::{ProviderEndpoint, ProviderHttpClient, ProviderHttpError};
use super::rejection::{SignInProblem, SignInRejection};
use jsonwebtoken::jwk::Jwk;
use serde::Deserialize;
use serde_json::Value;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::Instant;

/// Cached data is fetched again after this time.
const CACHE_LIFETIME: Duration = Duration::from_secs(3_600);
/// The pause after a failed request, for all sign-ins together.
const RETRY_PAUSE: Duration = Duration::from_secs(2);
/// Maximum number of keys that are read.
const MAX_PROVIDER_KEYS: usize = 50;
/// The keys are fetched again because of an unknown key at most three times in a minute.
const MAX_UNKNOWN_KEY_FETCHES: usize = 3;
const UNKNOWN_KEY_FETCH_PERIOD: Duration = Duration::from_secs(60);

/// The provider's discovery document.
#[derive(Debug, Deserialize)]
pub(super) struct DiscoveryDocument {
    issuer: String,
    authorization_endpoint: String,
    token_endpoint: String,
    jwks_uri: String,
    userinfo_endpoint: Option<String>,
    token_endpoint_auth_methods_supported: Option<Vec<String>>,
    code_challenge_methods_supported: Option<Vec<String>>,
    #[serde(default)]
    authorization_response_iss_parameter_supported: bool,
}

/// The validated discovery document.
#[derive(Debug)]
pub(super) struct ProviderMetadata {
    pub(super) authorization_endpoint: ProviderEndpoint,
    pub(super) token_endpoint: ProviderEndpoint,
    keys_endpoint: ProviderEndpoint,
    pub(super) userinfo_endpoint: Option<ProviderEndpoint>,
    /// Whether the client secret is sent in the form instead of a header.
    pub(super) secret_in_form: bool,
    /// Whether the provider's responses name their issuer.
    pub(super) answers_name_issuer: bool,
}

/// The provider's public keys.
pub(super) type ProviderKeys = Arc<Vec<Jwk>>;

pub(super) struct OidcProvider {
    issuer: String,
    pub(super) http: ProviderHttpClient,
    // Held during a request, so that simultaneous sign-ins share one request.
    cache: Mutex<ProviderCache>,
}

#[derive(Default)]
struct ProviderCache {
    metadata: Option<(Instant, Arc<ProviderMetadata>)>,
    keys: Option<(Instant, ProviderKeys)>,
    last_failure: Option<(Instant, SignInRejection)>,
    unknown_key_fetch_times: Vec<Instant>,
}

impl OidcProvider {
    pub(super) fn new(issuer: String, http: ProviderHttpClient) -> Self {
        Self { issuer, http, cache: Mutex::default() }
    }

    /// The endpoints of the provider.
    pub(super) async fn get_or_fetch_metadata(
        &self,
    ) -> Result<Arc<ProviderMetadata>, SignInRejection> {
        let mut cache = self.cache.lock().await;
        if let Some((at, metadata)) = &cache.metadata
            && at.elapsed() < CACHE_LIFETIME
        {
            return Ok(metadata.clone());
        }
        cache.check_retry_pause()?;
        let fetched = self.fetch_metadata().await;
        let metadata = Arc::new(fetched.map_err(|rejection| cache.remember_failure(rejection))?);
        cache.metadata = Some((Instant::now(), metadata.clone()));
        Ok(metadata)
    }

    /// The keys. They are fetched again when they are old, or when the `wanted` key is missing and
    /// the rate limit allows it.
    pub(super) async fn get_or_fetch_keys(
        &self,
        metadata: &ProviderMetadata,
        has_wanted_key: impl Fn(&[Jwk]) -> bool,
    ) -> Result<ProviderKeys, SignInRejection> {
        let mut cache = self.cache.lock().await;
        let now = Instant::now();
        if let Some((at, keys)) = cache.keys.clone()
            && at.elapsed() < CACHE_LIFETIME
            && (has_wanted_key(&keys) || !cache.admit_unknown_key_fetch(now))
        {
            return Ok(keys);
        }

        cache.check_retry_pause()?;
        match self.http.get_json::<ProviderKeySet>(&metadata.keys_endpoint, None).await {
            Ok(key_set) => {
                let keys = Arc::new(key_set.into_supported_keys());
                cache.keys = Some((Instant::now(), keys.clone()));
                Ok(keys)
            }
            Err(error) => {
                Err(cache.remember_failure(provider_unavailable_rejection("keys", &error)))
            }
        }
    }

    async fn fetch_metadata(&self) -> Result<ProviderMetadata, SignInRejection> {
        let issuer = self.issuer.trim_end_matches('/');
        let endpoint =
            ProviderEndpoint::parse_endpoint(&format!("{issuer}/.well-known/openid-configuration"));
        let endpoint =
            endpoint.map_err(|e| SignInRejection::untrusted_answer(format!("issuer: {e}")))?;
        let document = self.http.get_json::<DiscoveryDocument>(&endpoint, None).await;
        document
            .map_err(|e| provider_unavailable_rejection("discovery", &e))?
            .validate(&self.issuer)
    }
}

impl DiscoveryDocument {
    pub(super) fn validate(self, issuer: &str) -> Result<ProviderMetadata, SignInRejection> {
        let rejection =
            |reason: String| SignInRejection::untrusted_answer(format!("discovery: {reason}"));
        if self.issuer != issuer {
            return Err(rejection(
                "the provider's issuer differs from the setting `issuer`".into(),
            ));
        }
        let challenges = self.code_challenge_methods_supported;
        if challenges.is_some_and(|methods| !methods.iter().any(|method| method == "S256")) {
            return Err(rejection("the provider does not support PKCE with S256".into()));
        }

        let parse = |name: &str, text: &str| {
            ProviderEndpoint::parse_endpoint(text)
                .map_err(|error| rejection(format!("{name}: {error}")))
        };
        let userinfo = self.userinfo_endpoint.as_deref();
        // Without this entry, the standard defines Basic authentication.
        let auth_methods = self.token_endpoint_auth_methods_supported.unwrap_or_default();
        let supports =
            |auth_method: &str| auth_methods.iter().any(|supported| supported == auth_method);
        Ok(ProviderMetadata {
            authorization_endpoint: parse("authorization_endpoint", &self.authorization_endpoint)?,
            token_endpoint: parse("token_endpoint", &self.token_endpoint)?,
            keys_endpoint: parse("jwks_uri", &self.jwks_uri)?,
            userinfo_endpoint: userinfo.map(|text| parse("userinfo_endpoint", text)).transpose()?,
            secret_in_form: !supports("client_secret_basic") && supports("client_secret_post"),
            answers_name_issuer: self.authorization_response_iss_parameter_supported,
        })
    }
}

impl ProviderCache {
    fn admit_unknown_key_fetch(&mut self, now: Instant) -> bool {
        let times = &mut self.unknown_key_fetch_times;
        times.retain(|at| now < *at + UNKNOWN_KEY_FETCH_PERIOD);
        let is_admitted = times.len() < MAX_UNKNOWN_KEY_FETCHES;
        times.extend(is_admitted.then_some(now));
        is_admitted
    }

    fn check_retry_pause(&self) -> Result<(), SignInRejection> {
        match &self.last_failure {
            Some((at, rejection)) if at.elapsed() < RETRY_PAUSE => Err(rejection.clone()),
            _ => Ok(()),
        }
    }

    fn remember_failure(&mut self, rejection: SignInRejection) -> SignInRejection {
        self.last_failure = Some((Instant::now(), rejection.clone()));
        rejection
    }
}

/// The provider's published key set.
#[derive(Deserialize)]
pub(super) struct ProviderKeySet {
    keys: Vec<Value>,
}

impl ProviderKeySet {
    /// Drops keys of unknown types; they are meant for other clients.
    pub(super) fn into_supported_keys(self) -> Vec<Jwk> {
        let parsed_keys = self.keys.into_iter().filter_map(|key| serde_json::from_value(key).ok());
        parsed_keys.take(MAX_PROVIDER_KEYS).collect()
    }
}

pub(super) fn provider_unavailable_rejection(
    request: &'static str,
    error: &ProviderHttpError,
) -> SignInRejection {
    SignInRejection::new(SignInProblem::Unavailable, format!("{request}: {error}"))
}
