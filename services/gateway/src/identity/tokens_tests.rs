//! Tests of valid and invalid tokens.

use super::*;
use crate::testing::{hmac_key, test_principal};

const HOUR: Millis = Millis::from_mins(60);
const NOW: Timestamp = Timestamp::from_millis(1_763_877_600_000);
/// The example key of RFC 8410.
const ED_PRIVATE: &str = "MC4CAQAwBQYDK2VwBCIEINTuctv5E1hK1bbY8fdp+K06/nwoy/HU++CXqI9EdVhC";
const ED_PUBLIC: &str = "Gb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE=";

fn ed25519_key(kid: &str) -> TokenKey {
    let secret = ED_PRIVATE.into();
    let public_key = ED_PUBLIC.into();
    TokenKey { kid: kid.into(), algorithm: TokenAlgorithm::EdDsa, secret, public_key }
}

fn test_visitor() -> Principal {
    Principal { name: "Vi".into(), ..test_principal(UserRole::Visitor, Uuid::from_u128(7)) }
}

fn issue_test_token(tokens: &TokenIssuer) -> String {
    let grant =
        TokenContent { principal: &test_visitor(), basis: &SessionBasis::Ordinary, generation: 0 };
    tokens.issue(grant, NOW, HOUR).unwrap().token
}

/// A supervisor's token that is valid except for its key or its audience.
fn sign_with_secret(kid: &str, secret: &[u8], audience: &str) -> String {
    let header = Header { kid: Some(kid.into()), ..Header::new(Algorithm::HS256) };
    let claims = serde_json::json!({
        "aud": audience, "exp": 9_999_999_999_u64, "iat": 0, "sub": Uuid::from_u128(1),
        "site": "demo", "role": "supervisor", "name": "",
    });
    encode_jwt(&header, &claims, &EncodingKey::from_secret(secret).unwrap()).unwrap()
}

#[test]
fn issued_token_verifies_unchanged() {
    for key in [hmac_key("a", 1), ed25519_key("e")] {
        let tokens = TokenIssuer::new(&[key]).unwrap();
        let basis = SessionBasis::Customer(Arc::default());
        let grant = TokenContent { principal: &test_visitor(), basis: &basis, generation: 7 };
        let IssuedToken { token, expires_at: ends, kid } = tokens.issue(grant, NOW, HOUR).unwrap();
        let verified = tokens.verify(&token, NOW).unwrap();
        assert_eq!((verified.generation, &verified.kid), (7, &kid));
        assert_eq!(verified.principal, test_visitor());
        assert_eq!(verified.expires_at, ends);
        assert_eq!(verified.basis, basis);
    }
}

#[test]
fn token_keys_rotate_without_a_restart() {
    let tokens = TokenIssuer::new(&[hmac_key("old", 1)]).unwrap();
    let early = issue_test_token(&tokens);
    // The steps of a rotation: all gateways learn to verify the new key, then it signs, then the
    // old key is removed.
    tokens.replace_keys(&[hmac_key("old", 1), ed25519_key("new")]).unwrap();
    assert_eq!(*tokens.verify(&issue_test_token(&tokens), NOW).unwrap().kid, *"old");
    tokens.replace_keys(&[ed25519_key("new"), hmac_key("old", 1)]).unwrap();
    let late = issue_test_token(&tokens);
    assert_eq!(*tokens.verify(&late, NOW).unwrap().kid, *"new");
    assert!(tokens.verify(&early, NOW).is_ok());
    tokens.replace_keys(&[ed25519_key("new")]).unwrap();
    assert_eq!(tokens.verify(&early, NOW), Err(ClientTokenError::UnknownKey));
    assert!(tokens.verify(&late, NOW).is_ok());
    assert!(tokens.accepts_key("new") && !tokens.accepts_key("old"));
}

#[test]
fn invalid_keys_are_rejected_and_replace_nothing() {
    let tokens = TokenIssuer::new(&[hmac_key("a", 1)]).unwrap();
    let token = issue_test_token(&tokens);
    let weak = TokenKey { secret: STANDARD.encode([1; 31]), ..hmac_key("b", 1) };
    for (keys, error) in [
        (vec![], TokenKeyError::NoKeys),
        (vec![hmac_key("c", 2), weak], TokenKeyError::Malformed("b".into())),
        (vec![hmac_key("c", 1), hmac_key("c", 2)], TokenKeyError::Duplicate("c".into())),
    ] {
        assert_eq!(check_token_keys(&keys), Err(error.clone()));
        assert_eq!(tokens.replace_keys(&keys), Err(error));
    }
    assert!(tokens.verify(&token, NOW).is_ok() && !tokens.accepts_key("c"));
}

#[test]
fn token_of_another_key_or_audience_is_rejected() {
    let ours = TokenIssuer::new(&[hmac_key("a", 1), ed25519_key("e")]).unwrap();
    let public_key = STANDARD.decode(ED_PUBLIC).unwrap();
    for (token, error) in [
        (sign_with_secret("a", &[1; 32], AUDIENCE), None),
        (sign_with_secret("a", &[2; 32], AUDIENCE), Some(ClientTokenError::Untrusted)),
        (sign_with_secret("b", &[1; 32], AUDIENCE), Some(ClientTokenError::UnknownKey)),
        (sign_with_secret("a", &[1; 32], "elsewhere"), Some(ClientTokenError::Untrusted)),
        (sign_with_secret("e", &public_key, AUDIENCE), Some(ClientTokenError::Untrusted)),
    ] {
        assert_eq!(ours.verify(&token, NOW).err(), error, "{token}");
    }
}

#[test]
fn an_unsigned_token_is_rejected() {
    let ours = TokenIssuer::new(&[hmac_key("a", 1)]).unwrap();
    let url = base64::engine::general_purpose::URL_SAFE_NO_PAD;
    let header = url.encode(br#"{"alg":"none","typ":"JWT","kid":"a"}"#);
    let token = issue_test_token(&ours);
    let claims = token.split('.').nth(1).unwrap();
    assert!(ours.verify(&format!("{header}.{claims}."), NOW).is_err());
}

#[test]
fn expiry_is_exact_and_grace_is_bounded() {
    let tokens = TokenIssuer::new(&[hmac_key("a", 1)]).unwrap();
    let token = issue_test_token(&tokens);
    let end = NOW + HOUR;
    assert!(tokens.verify(&token, end - Millis::new(1)).is_ok());
    assert_eq!(tokens.verify(&token, end), Err(ClientTokenError::Expired));
    assert!(tokens.verify_with_grace(&token, end, HOUR).is_ok());
    assert_eq!(tokens.verify_with_grace(&token, end + HOUR, HOUR), Err(ClientTokenError::Expired));
}

#[test]
fn debug_output_hides_the_secret() {
    let key = hmac_key("a", 1);
    assert!(!format!("{key:?}").contains(&key.secret));
}

proptest::proptest! {
    #[test]
    fn random_text_is_rejected_without_a_panic(token in "\\PC{0,200}") {
        let tokens = TokenIssuer::new(&[hmac_key("a", 1)]).unwrap();
        proptest::prop_assert!(tokens.verify(&token, NOW).is_err());
    }
}
