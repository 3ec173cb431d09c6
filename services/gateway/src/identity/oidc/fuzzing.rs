//! Entry points for fuzzing the data of providers and of browsers that return from them. See
//! `crate::fuzzing`.

use super::id_token::{self, ExpectedIdToken};
use super::provider::{DiscoveryDocument, ProviderKeySet};
use super::provider_http::ProviderEndpoint;
use super::sealed_cookies::CookieSealer;
use super::{OidcSettings, PendingSignIn, admission};
use crate::identity::fuzzing_keys::sample_token_keys;
use axum::http::Uri;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use frontdesk_conversation::MAX_NAME_CHARS;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::oidc_identity::OidcIdentity;
use jsonwebtoken::jwk::Jwk;
use ring::signature::{Ed25519KeyPair, KeyPair as _};
use serde_json::{Map, Value, json};
use std::net::IpAddr;

const NOW: Timestamp = Timestamp::from_millis(1_800_000_000_000);
const ISSUER: &str = "https://login.example";
const CLIENT_ID: &str = "frontdesk";
const NONCE: &str = "n-1";

fn provider_key_pair() -> Ed25519KeyPair {
    Ed25519KeyPair::from_seed_unchecked(&[9; 32]).expect("32 bytes")
}

/// The provider's only key.
fn sample_provider_keys() -> Vec<Jwk> {
    let x = URL_SAFE_NO_PAD.encode(provider_key_pair().public_key());
    let key = json!({ "kty": "OKP", "crv": "Ed25519", "kid": "k", "alg": "EdDSA", "x": x });
    vec![serde_json::from_value(key).expect("the sample key is valid")]
}

fn sign_id_token(claims: &[u8]) -> String {
    let head = URL_SAFE_NO_PAD.encode(r#"{"alg":"EdDSA","kid":"k"}"#);
    let signed_part = format!("{head}.{}", URL_SAFE_NO_PAD.encode(claims));
    let signature = URL_SAFE_NO_PAD.encode(provider_key_pair().sign(signed_part.as_bytes()));
    format!("{signed_part}.{signature}")
}

fn verify_token_for_sample_client(token: &str, keys: &[Jwk]) -> Option<Map<String, Value>> {
    let issuer = ISSUER;
    let client_id = CLIENT_ID;
    let nonce = NONCE;
    let expected = ExpectedIdToken { issuer, client_id, nonce, access_token: None };
    let subject = id_token::verify_id_token(token, keys, &expected, NOW).ok()?;
    assert!(!subject.id.is_empty(), "the person has no id");
    Some(subject.claims)
}

/// Checks an ID token. Only tokens signed by the provider may be accepted.
pub fn fuzz_id_token(bytes: &[u8]) -> bool {
    let Ok(token) = std::str::from_utf8(bytes) else { return false };
    let accepted = verify_token_for_sample_client(token, &sample_provider_keys()).is_some();
    if accepted {
        let claims = token.split('.').nth(1).and_then(|part| URL_SAFE_NO_PAD.decode(part).ok());
        assert_eq!(
            token,
            sign_id_token(&claims.expect("Base64")),
            "the provider did not sign this token"
        );
    }
    accepted
}

/// Checks a correctly signed ID token with these claims. An admitted person must have an email
/// address and a name to display.
pub fn fuzz_id_token_claims(bytes: &[u8]) -> bool {
    let Some(claims) =
        verify_token_for_sample_client(&sign_id_token(bytes), &sample_provider_keys())
    else {
        return false;
    };

    let settings: OidcSettings = serde_json::from_value(json!({
        "issuer": ISSUER, "client_id": CLIENT_ID, "public_address": "https://chat.example",
        "allowed_domains": ["shop.example"],
        "grants": [{ "site": "demo", "claim": "realm.roles", "values": ["support"] }],
    }))
    .expect("the settings are valid");

    let identity = OidcIdentity::new(ISSUER, "248289761001").expect("the subject is short enough");
    let admitted = admission::admit_person(&settings, (identity, &claims), None, None, (NOW, ""));
    let Ok(person) = admitted else { return true };
    assert!(person.email.ends_with("@shop.example"), "{:?}", person.email);
    assert!(person.name.chars().count() <= MAX_NAME_CHARS, "{:?}", person.name);
    assert!(!person.name.contains(char::is_control), "{:?}", person.name);
    true
}

/// Parses the provider's key set. No key in it may make an incomplete token valid.
pub fn fuzz_provider_key_set(bytes: &[u8]) -> bool {
    let Ok(set) = serde_json::from_slice::<ProviderKeySet>(bytes) else { return false };
    let keys = set.into_supported_keys();
    let token = sign_id_token(json!({ "iss": ISSUER }).to_string().as_bytes());
    let _ = id_token::has_signing_key(&token, &keys);
    assert!(
        verify_token_for_sample_client(&token, &keys).is_none(),
        "a token without claims was accepted"
    );
    !keys.is_empty()
}

/// Parses the provider's discovery document. No address in it may lead to plain HTTP on another
/// machine.
pub fn fuzz_discovery_document(bytes: &[u8]) -> bool {
    let Ok(document) = serde_json::from_slice::<DiscoveryDocument>(bytes) else { return false };
    let Ok(metadata) = document.validate(ISSUER) else {
        return false;
    };
    for endpoint in [
        Some(&metadata.authorization_endpoint),
        Some(&metadata.token_endpoint),
        metadata.userinfo_endpoint.as_ref(),
    ] {
        endpoint.into_iter().for_each(assert_endpoint_is_safe);
    }
    true
}

fn assert_endpoint_is_safe(endpoint: &ProviderEndpoint) {
    let origin: Uri = endpoint.origin().parse().expect("an origin is a valid address");
    let host = origin.host().unwrap_or_default().trim_matches(['[', ']']);
    let local = host == "localhost" || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback());
    assert!(endpoint.is_tls() || local, "{origin}");
}

/// Parses an address of the provider. With more parameters it must stay valid and keep its host.
pub fn fuzz_provider_endpoint(bytes: &[u8]) -> bool {
    let Ok(text) = std::str::from_utf8(bytes) else { return false };
    let Ok(endpoint) = ProviderEndpoint::parse_endpoint(text) else { return false };
    assert_endpoint_is_safe(&endpoint);
    let extended = ProviderEndpoint::parse_endpoint(&endpoint.with_query(&[("state", "a&b=c#d")]));
    assert_eq!(extended.map(|more| more.origin()), Ok(endpoint.origin()), "{text:?}");
    true
}

/// Opens a sealed cookie. Only a gateway can create a valid one.
pub fn fuzz_sealed_cookie(bytes: &[u8]) -> bool {
    let Ok(text) = std::str::from_utf8(bytes) else { return false };
    let opened = CookieSealer::new(&sample_token_keys()).open_sealed_value::<Value>("fuzz", text);
    assert_eq!(opened, None, "{text:?} was never sealed");
    CookieSealer::new(&sample_token_keys()).seal_value("fuzz", &text).is_some()
}

/// Parses the content of a sealed cookie.
pub fn fuzz_pending_sign_in(bytes: &[u8]) -> bool {
    let Ok(pending) = serde_json::from_slice::<PendingSignIn>(bytes) else { return false };
    let seals = CookieSealer::new(&sample_token_keys());
    let text = seals.seal_value("fuzz", &pending).expect("the sample key is valid");
    assert!(
        text.len() > 4 * 1024 || seals.open_sealed_value("fuzz", &text) == Some(pending),
        "{text}"
    );
    true
}

/// A valid ID token, and its claims.
pub fn sample_id_token() -> [Vec<u8>; 2] {
    let seconds = NOW.as_millis() / 1_000;
    let claims = json!({
        "iss": ISSUER, "sub": "u1", "aud": [CLIENT_ID], "exp": seconds + 300, "iat": seconds,
        "nonce": NONCE, "email": "ada@shop.example", "email_verified": true, "name": "Ada",
        "realm": { "roles": ["support"] },
    })
    .to_string();
    [sign_id_token(claims.as_bytes()).into_bytes(), claims.into_bytes()]
}

pub fn sample_key_set() -> Vec<u8> {
    json!({ "keys": sample_provider_keys() }).to_string().into_bytes()
}
