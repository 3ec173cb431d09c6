//! Tokens: signed statements about the identity of a client.
//!
//! The `kid` in the header selects the key, and only the key decides the algorithm. The algorithm
//! named in the token can only lead to a rejection.

use crate::admission::call_rejection::GENERATED_PASSWORD_PROBLEM;
use crate::identity::jwt_signatures::{decode_jwt, encode_jwt};
use crate::identity::session_basis::SessionBasis;
use crate::settings::{TokenAlgorithm, TokenKey};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontdesk_core::ids::SiteId;
use frontdesk_core::principal::{Principal, ReadableQueues, UserRole};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_rpc::ApiError;
use jsonwebtoken::{Algorithm, DecodingKey, EncodingKey, Header, Validation};
use parking_lot::RwLock;
use ring::hmac;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use uuid::Uuid;

const AUDIENCE: &str = "frontdesk";

/// The longest token that is checked, in bytes.
const MAX_TOKEN_BYTES: usize = 8 * 1024;

/// The shortest HMAC secret in bytes: the length of the hash.
const MIN_SECRET_BYTES: usize = 32;

const ED25519_PUBLIC_BYTES: usize = 32;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TokenKeyError {
    /// No key was given.
    #[error("no token key is set; set gateway.token_keys or gateway.token_keys_file")]
    NoKeys,
    /// Two keys have the same name.
    #[error("two token keys have the name {0:?}; give each key its own `kid`")]
    Duplicate(String),
    /// Not Base64, or of the wrong length.
    #[error("token key {0:?} is not valid Base64 or has the wrong length")]
    Malformed(String),
}

/// Checks that these keys can sign and verify: names are unique, and all keys are well-formed and
/// long enough.
///
/// # Errors
/// Describes the first invalid key.
pub fn check_token_keys(keys: &[TokenKey]) -> Result<(), TokenKeyError> {
    TokenIssuer::new(keys).map(drop)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ClientTokenError {
    #[error("the token has expired")]
    Expired,
    #[error("the token is malformed")]
    Malformed,
    #[error("the token was signed with an unknown key")]
    UnknownKey,
    #[error("the token's signature or audience is wrong")]
    Untrusted,
    #[error("{GENERATED_PASSWORD_PROBLEM}")]
    GeneratedPassword,
}

impl From<ClientTokenError> for ApiError {
    fn from(error: ClientTokenError) -> Self {
        match error {
            // Signing in again would not help.
            ClientTokenError::GeneratedPassword => Self::Forbidden(error.to_string()),
            _ => Self::Unauthenticated(error.to_string()),
        }
    }
}

/// The purpose for which a client shows its token.
///
/// A generated password was printed and passed on, so its sign-in does not prove who the caller is.
/// Such a token can only replace that password. Every transport gets its caller from
/// `TokenIssuer::verify` or `authenticate_bearer`, and both ask `check_basis`, so a new route or
/// request is closed to it without any code of its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TokenUse {
    Ordinary,
    /// A method with the rule `generated_password`.
    ReplacePassword,
}

impl TokenUse {
    pub(crate) fn check_basis(self, basis: &SessionBasis) -> Result<(), ClientTokenError> {
        if self == Self::Ordinary && matches!(basis, SessionBasis::GeneratedPassword(_)) {
            return Err(ClientTokenError::GeneratedPassword);
        }
        Ok(())
    }
}

#[derive(Debug, Serialize, Deserialize)]
struct TokenClaims {
    aud: String,
    /// Seconds since the Unix epoch.
    exp: u64,
    iat: u64,
    /// When the person signed in, if that was before `iat`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    auth_time: Option<u64>,
    sub: Uuid,
    site: SiteId,
    role: UserRole,
    name: String,
    #[serde(default, skip_serializing_if = "SessionBasis::is_ordinary")]
    basis: SessionBasis,
    /// The generation of the account when the token was issued.
    #[serde(default, rename = "gen", skip_serializing_if = "is_first_generation")]
    generation: u32,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde's signature")]
fn is_first_generation(generation: &u32) -> bool {
    *generation == 0
}

/// The content of a new token, except its lifetime.
#[derive(Debug, Clone, Copy)]
pub(crate) struct TokenContent<'a> {
    pub(crate) principal: &'a Principal,
    pub(crate) basis: &'a SessionBasis,
    /// The generation of the account; 0 for a visitor.
    pub(crate) generation: u32,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct IssuedToken {
    pub(crate) token: String,
    /// Rounded to whole seconds.
    pub(crate) expires_at: Timestamp,
    /// The name of the key that signed the token.
    pub(crate) kid: Arc<str>,
}

/// The content of a valid token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct VerifiedToken {
    pub(crate) principal: Principal,
    pub(crate) expires_at: Timestamp,
    /// Renewing a token does not change this.
    pub(crate) signed_in_at: Timestamp,
    pub(crate) basis: SessionBasis,
    /// The generation of the account when the token was issued.
    pub(crate) generation: u32,
    /// The name of the key that signed the token.
    pub(crate) kid: Arc<str>,
}

struct LoadedTokenKey {
    kid: Arc<str>,
    algorithm: Algorithm,
    signing_key: EncodingKey,
    verifying_key: DecodingKey,
    /// Differs from the signing key, so that no derived secret is a valid signature.
    derivation_key: hmac::Key,
}

/// Issues and verifies tokens. The first key signs, and all keys verify. The keys can be replaced
/// at any time.
pub(crate) struct TokenIssuer {
    keys: RwLock<Arc<[LoadedTokenKey]>>,
}

impl TokenIssuer {
    pub(crate) fn new(settings: &[TokenKey]) -> Result<Self, TokenKeyError> {
        Ok(Self { keys: RwLock::new(decode_token_keys(settings)?) })
    }

    /// Replaces all keys. On an error the previous keys stay in use.
    pub(crate) fn replace_keys(&self, settings: &[TokenKey]) -> Result<(), TokenKeyError> {
        let keys = decode_token_keys(settings)?;
        *self.keys.write() = keys;
        Ok(())
    }

    /// Whether tokens of this key are still accepted.
    pub(crate) fn accepts_key(&self, kid: &str) -> bool {
        self.keys().iter().any(|key| *key.kid == *kid)
    }

    /// The `kid` of the key that signs new tokens.
    pub(crate) fn signing_key_name(&self) -> Option<Arc<str>> {
        self.keys().first().map(|key| key.kid.clone())
    }

    /// A secret that all gateways with this key can compute. It reveals nothing about the key.
    pub(crate) fn derive_secret(&self, kid: &str, purpose: &str) -> Option<hmac::Tag> {
        let keys = self.keys();
        let key = keys.iter().find(|key| *key.kid == *kid)?;
        Some(hmac::sign(&key.derivation_key, purpose.as_bytes()))
    }

    fn keys(&self) -> Arc<[LoadedTokenKey]> {
        self.keys.read().clone()
    }

    /// Issues the first token of a session.
    pub(crate) fn issue(
        &self,
        grant: TokenContent<'_>,
        now: Timestamp,
        lifetime: Millis,
    ) -> Result<IssuedToken, ApiError> {
        self.issue_in_session(grant, now, now, lifetime)
    }

    /// Issues a token for a session that began at `signed_in_at`.
    pub(crate) fn issue_in_session(
        &self,
        grant: TokenContent<'_>,
        signed_in_at: Timestamp,
        now: Timestamp,
        lifetime: Millis,
    ) -> Result<IssuedToken, ApiError> {
        let TokenContent { principal, basis, generation } = grant;
        let exp = (now + lifetime).as_millis() / 1_000;
        let claims = TokenClaims {
            aud: AUDIENCE.to_owned(),
            exp,
            iat: now.as_millis() / 1_000,
            auth_time: (signed_in_at < now).then(|| signed_in_at.as_millis() / 1_000),
            sub: principal.id,
            site: principal.site.clone(),
            role: principal.role,
            name: principal.name.to_string(),
            basis: basis.clone(),
            generation,
        };
        let (token, kid) = self.sign_claims(&claims)?;
        Ok(IssuedToken { token, expires_at: Timestamp::from_millis(exp * 1_000), kid })
    }

    /// Returns the token and the name of the key that signed it.
    pub(crate) fn sign_claims(
        &self,
        claims: &impl Serialize,
    ) -> Result<(String, Arc<str>), ApiError> {
        let keys = self.keys();
        let key = keys.first().ok_or_else(|| ApiError::Internal("no token key is set".into()))?;
        let mut header = Header::new(key.algorithm);
        header.kid = Some(key.kid.to_string());
        let token = encode_jwt(&header, claims, &key.signing_key)
            .map_err(|error| ApiError::Internal(format!("cannot sign a token: {error}")))?;
        Ok((token, key.kid.clone()))
    }

    /// Verifies a token that must not have expired, for `TokenUse::Ordinary`.
    pub(crate) fn verify(
        &self,
        token: &str,
        now: Timestamp,
    ) -> Result<VerifiedToken, ClientTokenError> {
        let verified = self.verify_with_grace(token, now, Millis::ZERO)?;
        TokenUse::Ordinary.check_basis(&verified.basis)?;
        Ok(verified)
    }

    /// Verifies a token that may have expired up to `grace` ago. The caller must check its basis.
    pub(crate) fn verify_with_grace(
        &self,
        token: &str,
        now: Timestamp,
        grace: Millis,
    ) -> Result<VerifiedToken, ClientTokenError> {
        let (claims, kid): (TokenClaims, _) = self.verify_signature(token, AUDIENCE)?;
        let expires_at = Timestamp::from_millis(claims.exp.saturating_mul(1_000));
        if now >= expires_at + grace {
            return Err(ClientTokenError::Expired);
        }

        let principal = Principal {
            site: claims.site,
            role: claims.role,
            id: claims.sub,
            name: claims.name.into(),
            is_bot: claims.basis.api_key_id().is_some(),
            queues: ReadableQueues::narrowest_for(claims.role),
        };

        let basis = claims.basis;
        let generation = claims.generation;
        let signed_in_at =
            Timestamp::from_millis(claims.auth_time.unwrap_or(claims.iat).saturating_mul(1_000));
        Ok(VerifiedToken { principal, expires_at, signed_in_at, basis, generation, kid })
    }

    /// Returns the claims and the name of the key. The caller must check the expiry.
    pub(crate) fn verify_signature<Claims: DeserializeOwned>(
        &self,
        token: &str,
        audience: &str,
    ) -> Result<(Claims, Arc<str>), ClientTokenError> {
        if token.is_empty() || token.len() > MAX_TOKEN_BYTES {
            return Err(ClientTokenError::Malformed);
        }
        let header = jsonwebtoken::decode_header(token).map_err(|_| ClientTokenError::Malformed)?;
        let kid = header.kid.ok_or(ClientTokenError::UnknownKey)?;
        let keys = self.keys();
        let key = keys.iter().find(|key| *key.kid == *kid).ok_or(ClientTokenError::UnknownKey)?;

        let mut rules = Validation::new(key.algorithm);
        rules.set_audience(&[audience]);
        rules.set_required_spec_claims(&["exp", "aud", "sub"]);
        rules.validate_exp = false;
        let claims = decode_jwt(token, &key.verifying_key, &rules)
            .map_err(|_| ClientTokenError::Untrusted)?;
        Ok((claims, key.kid.clone()))
    }
}

fn decode_token_keys(settings: &[TokenKey]) -> Result<Arc<[LoadedTokenKey]>, TokenKeyError> {
    let mut keys: Vec<LoadedTokenKey> = Vec::with_capacity(settings.len());
    for setting in settings {
        if keys.iter().any(|key| *key.kid == setting.kid) {
            return Err(TokenKeyError::Duplicate(setting.kid.clone()));
        }
        keys.push(
            decode_token_key(setting)
                .ok_or_else(|| TokenKeyError::Malformed(setting.kid.clone()))?,
        );
    }
    if keys.is_empty() { Err(TokenKeyError::NoKeys) } else { Ok(keys.into()) }
}

fn decode_token_key(setting: &TokenKey) -> Option<LoadedTokenKey> {
    let secret = STANDARD.decode(&setting.secret).ok()?;
    let (algorithm, signing_key, verifying_key) = match setting.algorithm {
        TokenAlgorithm::Hs256 => {
            if secret.len() < MIN_SECRET_BYTES {
                return None;
            }
            let verifying_key = DecodingKey::from_secret(&secret).ok()?;
            (Algorithm::HS256, EncodingKey::from_secret(&secret).ok()?, verifying_key)
        }
        TokenAlgorithm::EdDsa => {
            let public = STANDARD.decode(&setting.public_key).ok()?;
            if public.len() != ED25519_PUBLIC_BYTES {
                return None;
            }
            let verifying_key = DecodingKey::from_ed_der(&public);
            (Algorithm::EdDSA, EncodingKey::from_ed_der(&secret), verifying_key)
        }
    };

    let salt = hmac::Key::new(hmac::HMAC_SHA256, b"frontdesk derived secrets");
    let derivation_key = hmac::Key::new(hmac::HMAC_SHA256, hmac::sign(&salt, &secret).as_ref());
    (!setting.kid.is_empty()).then(|| LoadedTokenKey {
        kid: setting.kid.as_str().into(),
        algorithm,
        signing_key,
        verifying_key,
        derivation_key,
    })
}

#[cfg(test)]
#[path = "tokens_tests.rs"]
mod tests;

#[cfg(test)]
frontdesk_fakes::test_stored_samples!(token_claims: TokenClaims);
