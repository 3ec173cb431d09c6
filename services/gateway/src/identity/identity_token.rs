//! Verifies the JWT with which a site's back end names a customer.
//!
//! The algorithm in the header only selects among the site's keys of that algorithm, so a public key
//! is never used as a secret. No claim is read before the signature is verified.

use crate::admission::call_rejection::CallRejection;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::{
    MAX_ATTRIBUTE_KEY_BYTES, MAX_ATTRIBUTE_VALUE_BYTES, MAX_ATTRIBUTES, MAX_EMAIL_BYTES,
    MAX_NAME_CHARS, SignedCustomer, clean_visitor_name,
};
use frontdesk_core::addresses::Verification;
use frontdesk_core::ids::SiteId;
use frontdesk_core::shortened::Shortened;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_core::visitor_ids::{BUYER_ID_PREFIX, MAX_BUYER_ID_BYTES};
use frontdesk_rpc::ApiError;
use ring::{hmac, signature};
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::sync::Arc;

const MAX_JWT_BYTES: usize = 8 * 1024;
const MAX_CUSTOMER_ID_BYTES: usize = 255;
/// The visitor's token contains the attributes, and must stay below 8 KiB.
const MAX_ATTRIBUTES_JSON_BYTES: usize = 4 * 1024;
const MAX_JWT_LIFETIME: Millis = Millis::from_mins(60);
/// How far the back end's clock may be ahead.
const MAX_CLOCK_SKEW: Millis = Millis::from_mins(5);

type JsonObject = Map<String, Value>;

/// The keys with which one site signs.
pub(crate) struct IdentityKeys<'a> {
    pub(crate) site: &'a SiteId,
    pub(crate) secrets: &'a [String],
    pub(crate) public_keys: &'a [[u8; 32]],
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct VerifiedIdentity {
    pub(crate) customer: SignedCustomer,
    pub(crate) expires_at: Timestamp,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum IdentityTokenError {
    #[error("the identity token is not a JWT of at most 8 KiB")]
    Malformed,
    #[error("the identity token must be signed with HS256 or Ed25519")]
    Algorithm,
    #[error(
        "the site has no identity secret; create one with `frontdesk ctl identity create-secret`"
    )]
    NoSecret,
    #[error("the site has no Ed25519 key; add it to `identity.public_keys` in its configuration")]
    NoPublicKey,
    #[error("no secret or public key of this site has signed the identity token")]
    Signature,
    #[error("the identity token has expired")]
    Expired,
    #[error("the identity token is not valid yet (`nbf`)")]
    NotYetValid,
    #[error("the identity token must expire within an hour (`exp`, in seconds)")]
    Lifetime,
    #[error("the identity token is for another site; `aud` must be absent or the site's name")]
    Audience,
    #[error("the platform's identity token needs `aud`: `_platform`, or the site of `site_key`")]
    PlatformAudience,
    #[error("the identity token has an invalid claim: {0}")]
    Claims(&'static str),
}

impl From<base64::DecodeError> for IdentityTokenError {
    fn from(_: base64::DecodeError) -> Self {
        Self::Malformed
    }
}

impl From<serde_json::Error> for IdentityTokenError {
    fn from(_: serde_json::Error) -> Self {
        Self::Malformed
    }
}

impl From<IdentityTokenError> for CallRejection {
    fn from(error: IdentityTokenError) -> Self {
        let reason = match error {
            IdentityTokenError::Malformed => "identity_malformed",
            IdentityTokenError::Algorithm => "identity_algorithm",
            IdentityTokenError::NoSecret | IdentityTokenError::NoPublicKey => {
                "identity_not_configured"
            }
            IdentityTokenError::Signature => "identity_signature",
            IdentityTokenError::Expired => "identity_expired",
            IdentityTokenError::NotYetValid => "identity_not_yet_valid",
            IdentityTokenError::Lifetime => "identity_lifetime",
            IdentityTokenError::Audience | IdentityTokenError::PlatformAudience => {
                "identity_audience"
            }
            IdentityTokenError::Claims(_) => "identity_claims",
        };
        Self::with_reason(reason, ApiError::Unauthenticated(error.to_string()))
    }
}

pub(crate) fn verify_identity_token(
    jwt: &str,
    keys: &IdentityKeys<'_>,
    now: Timestamp,
) -> Result<VerifiedIdentity, IdentityTokenError> {
    // Templates and shells often add a line break.
    let claims = verify_jwt_signature(jwt.trim(), keys)?;
    let expires_at = check_validity_period(&claims, now)?;
    if find_claim(&claims, "aud").is_some() && !has_audience(&claims, keys.site) {
        return Err(IdentityTokenError::Audience);
    }
    let customer = read_customer(&claims).map_err(IdentityTokenError::Claims)?;
    Ok(VerifiedIdentity { customer, expires_at })
}

/// The sites on which a JWT of the platform is valid.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BuyerReach {
    OneSite,
    AllSites,
}

/// `None` unless the platform has signed it. Its `aud` is required, because a seller could take a JWT
/// without one from its own page, and read what the buyer has written to others.
pub(crate) fn verify_buyer_token(
    jwt: &str,
    platform_keys: &IdentityKeys<'_>,
    site: &SiteId,
    now: Timestamp,
) -> Result<Option<(VerifiedIdentity, BuyerReach)>, IdentityTokenError> {
    let Ok(claims) = verify_jwt_signature(jwt.trim(), platform_keys) else { return Ok(None) };
    let expires_at = check_validity_period(&claims, now)?;
    let reach = if has_audience(&claims, platform_keys.site) {
        BuyerReach::AllSites
    } else if has_audience(&claims, site) {
        BuyerReach::OneSite
    } else {
        return Err(IdentityTokenError::PlatformAudience);
    };

    let mut customer = read_customer(&claims).map_err(IdentityTokenError::Claims)?;
    if customer.id.len() > MAX_BUYER_ID_BYTES {
        return Err(IdentityTokenError::Claims("a buyer's `sub` has at most 245 bytes"));
    }
    customer.id = format!("{BUYER_ID_PREFIX}{}", customer.id).into();
    Ok(Some((VerifiedIdentity { customer, expires_at }, reach)))
}

fn has_audience(claims: &JsonObject, site: &SiteId) -> bool {
    let is_site = |audience: &Value| audience.as_str() == Some(site.as_str());
    match find_claim(claims, "aud") {
        Some(Value::Array(audiences)) => audiences.iter().any(is_site),
        audience => audience.is_some_and(is_site),
    }
}

/// Returns the claims.
fn verify_jwt_signature(
    jwt: &str,
    keys: &IdentityKeys<'_>,
) -> Result<JsonObject, IdentityTokenError> {
    let parts = jwt.rsplit_once('.').filter(|_| jwt.len() <= MAX_JWT_BYTES);
    let (signed, encoded_signature) = parts.ok_or(IdentityTokenError::Malformed)?;
    let (header, claims) = signed.split_once('.').ok_or(IdentityTokenError::Malformed)?;
    let header = decode_json_part(header)?;
    // RFC 7515 forbids ignoring the extensions that `crit` lists.
    if header.contains_key("crit") {
        return Err(IdentityTokenError::Malformed);
    }

    let tag = URL_SAFE_NO_PAD.decode(encoded_signature)?;
    let is_signed = match header.get("alg").and_then(Value::as_str) {
        Some("HS256") if keys.secrets.is_empty() => return Err(IdentityTokenError::NoSecret),
        Some("HS256") => keys.secrets.iter().any(|secret| {
            let key = hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes());
            hmac::verify(&key, signed.as_bytes(), &tag).is_ok()
        }),
        Some("EdDSA" | "Ed25519") if keys.public_keys.is_empty() => {
            return Err(IdentityTokenError::NoPublicKey);
        }
        Some("EdDSA" | "Ed25519") => keys.public_keys.iter().any(|key| {
            let key = signature::UnparsedPublicKey::new(&signature::ED25519, key);
            key.verify(signed.as_bytes(), &tag).is_ok()
        }),
        _ => return Err(IdentityTokenError::Algorithm),
    };
    if is_signed { decode_json_part(claims) } else { Err(IdentityTokenError::Signature) }
}

fn decode_json_part(part: &str) -> Result<JsonObject, IdentityTokenError> {
    let bytes = URL_SAFE_NO_PAD.decode(part)?;
    Ok(serde_json::from_slice(&bytes)?)
}

/// Back ends write `null` for what they do not know.
fn find_claim<'a>(claims: &'a JsonObject, name: &str) -> Option<&'a Value> {
    claims.get(name).filter(|value| !value.is_null())
}

/// Returns the expiry in whole seconds.
fn check_validity_period(
    claims: &JsonObject,
    now: Timestamp,
) -> Result<Timestamp, IdentityTokenError> {
    let read_time = |value: &Value| {
        let seconds = value.as_f64()? as u64;
        Some(Timestamp::from_millis(seconds.saturating_mul(1_000)))
    };
    let expires_at = find_claim(claims, "exp").and_then(read_time);
    let expires_at = expires_at.ok_or(IdentityTokenError::Claims("`exp` must be a number"))?;
    let not_before = find_claim(claims, "nbf").map_or(Some(now), read_time);
    let not_before = not_before.ok_or(IdentityTokenError::Claims("`nbf` must be a number"))?;
    if expires_at <= now {
        Err(IdentityTokenError::Expired)
    } else if expires_at > now + MAX_JWT_LIFETIME + MAX_CLOCK_SKEW {
        Err(IdentityTokenError::Lifetime)
    } else if not_before > now + MAX_CLOCK_SKEW {
        Err(IdentityTokenError::NotYetValid)
    } else {
        Ok(expires_at)
    }
}

pub(crate) fn read_customer(claims: &JsonObject) -> Result<SignedCustomer, &'static str> {
    let id = match find_claim(claims, "sub") {
        Some(Value::String(id)) if (1..=MAX_CUSTOMER_ID_BYTES).contains(&id.len()) => id.clone(),
        Some(Value::Number(id)) if !id.is_f64() => id.to_string(),
        _ => return Err("`sub` must be an integer or a string of 1 to 255 bytes"),
    };
    // A seller must not write in a buyer's name, even on its own site.
    if id.starts_with(BUYER_ID_PREFIX) {
        return Err("`sub` must not begin with `_platform:`");
    }

    let read_text = |name| find_claim(claims, name).map_or(Some(""), Value::as_str);
    // Customers choose their names, so a long one must not lock them out.
    let name = read_text("name").ok_or("`name` must be a string")?;
    let name = Shortened::to_chars(name.trim(), MAX_NAME_CHARS).with_ellipsis().into_owned();
    let email = read_text("email")
        .filter(|email| email.len() <= MAX_EMAIL_BYTES && !email.contains(char::is_control))
        .ok_or("`email` must be an address of at most 254 bytes")?;
    // An address with other characters may look exactly like that of another person.
    let is_plain = email.trim_ascii().parse::<EmailAddress>().is_ok();
    let is_vouched_for = claims.get("email_verified") == Some(&Value::Bool(true));
    let attributes = find_claim(claims, "attributes").map(read_attributes).transpose()?;
    Ok(SignedCustomer {
        id: id.into(),
        name: clean_visitor_name(&name),
        email: email.into(),
        email_verification: (is_vouched_for && is_plain).then_some(Verification::Jwt),
        attributes: attributes.unwrap_or_default(),
    })
}

fn read_attributes(claim: &Value) -> Result<BTreeMap<Arc<str>, Arc<str>>, &'static str> {
    let fields = match claim {
        Value::Object(fields) => fields,
        // PHP encodes an empty map as a list.
        Value::Array(list) if list.is_empty() => return Ok(BTreeMap::new()),
        _ => return Err("`attributes` must be an object"),
    };
    if fields.len() > MAX_ATTRIBUTES || claim.to_string().len() > MAX_ATTRIBUTES_JSON_BYTES {
        return Err("`attributes` may have at most 32 entries and 4 KiB");
    }

    let mut attributes = BTreeMap::new();
    for (key, value) in fields {
        let text = match value {
            Value::Null => continue,
            Value::String(text) => text.clone(),
            Value::Bool(_) | Value::Number(_) => value.to_string(),
            Value::Array(_) | Value::Object(_) => {
                return Err("an attribute must be a string, a number or a boolean");
            }
        };
        if !(1..=MAX_ATTRIBUTE_KEY_BYTES).contains(&key.len())
            || text.len() > MAX_ATTRIBUTE_VALUE_BYTES
        {
            return Err("an attribute's key must have 1 to 64 bytes, and its value at most 1,024");
        }
        attributes.insert(key.as_str().into(), text.into());
    }
    Ok(attributes)
}

#[cfg(test)]
#[path = "identity_token_tests.rs"]
mod tests;
