//! Signs JWTs as a site's back end would, without any code of the server.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::hmac;
use ring::signature::Ed25519KeyPair;
use serde_json::{Value, json};

/// A token of the algorithm HS256.
pub fn sign_with_secret(secret: &str, claims: &Value) -> String {
    let key = hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes());
    build_token("HS256", claims, |message| hmac::sign(&key, message))
}

/// A token of the algorithm EdDSA. The key is in the format PKCS #8.
pub fn sign_with_private_key(private_key: &[u8], claims: &Value) -> String {
    let key = Ed25519KeyPair::from_pkcs8_maybe_unchecked(private_key).expect("the key is invalid");
    build_token("EdDSA", claims, |message| key.sign(message))
}

fn build_token<Signature: AsRef<[u8]>>(
    algorithm: &str,
    claims: &Value,
    sign: impl FnOnce(&[u8]) -> Signature,
) -> String {
    let header = json!({ "typ": "JWT", "alg": algorithm });
    let message = [&header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    format!("{message}.{}", URL_SAFE_NO_PAD.encode(sign(message.as_bytes())))
}
