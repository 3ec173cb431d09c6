//! Tests of sign-ins over the gateway's own routes. The provider misbehaves in every way that a
//! real one does not. Sign-ins with a real provider are tested in a real browser.

mod browser;
mod limits;
mod provider;
mod trusted_domains;

use crate::admission::peer_address::PeerAddress;
use crate::identity::auth::authenticate_bearer;
use crate::identity::sign_in::verify_password;
use crate::identity::tokens::TokenUse;
use crate::testing::{GatewayFixture, agent_sign_in_request};
use axum::http::{Method, StatusCode};
use browser::{
    Browser, ORIGIN, oidc_settings, sign_in, start_gateway, start_gateway_with,
    start_provider_and_gateway,
};
use frontdesk_desk_fakes::AGENT_EMAIL;
use frontdesk_desk_rpc::sign_in::TwoFactorStep::Check;
use frontdesk_fakes::test_agent_id;
use frontdesk_rpc::ApiError;
use provider::{CLIENT_ID, CLIENT_SECRET, EMAIL, HostileProvider, SigningMode, parse_query};
use serde_json::{Value, json};

#[tokio::test]
async fn sign_in_works_across_gateways() {
    let provider = HostileProvider::start().await;
    let one = start_gateway(&provider).await;
    let two = start_gateway(&provider).await;
    let mut browser = Browser::default();
    let start = browser.send_get(&one, "/auth/oidc/start?site=demo").await;
    let back = provider.sign_person_in(start.location());
    let page = browser.send_get(&two, &back).await;
    assert_eq!(page.location(), "http://127.0.0.1:8080/#sign-in=ok");
    assert_eq!(browser.cookies.len(), 1, "only the ticket is left");

    let token = browser.fetch_token(&one).await;
    assert_eq!(token.status, StatusCode::OK);
    assert_eq!(token.json()["subject"]["id"], test_agent_id().to_string());
    assert_eq!(token.headers["cache-control"], "no-store");
    assert!(browser.cookies.is_empty(), "the ticket was used");

    let bearer = token.json()["token"].as_str().unwrap().to_owned();
    let authenticated =
        authenticate_bearer(&two.gateway.shared, Default::default(), &bearer, TokenUse::Ordinary);
    assert_eq!(authenticated.await.unwrap().principal.id, test_agent_id().as_uuid());
    assert_eq!(browser.fetch_token(&one).await.status, StatusCode::UNAUTHORIZED);
}

#[tokio::test]
async fn foreign_or_completed_sign_in_is_rejected() {
    let (provider, fixture) = start_provider_and_gateway().await;
    provider.behaviour().accepts_used_codes = true;
    let mut browser = Browser::default();
    let back = browser.sign_in_at_provider(&fixture, &provider).await;
    // An attacker lets the victim open the address. The victim has no cookie, or that of another
    // sign-in.
    let mut victim = Browser::default();
    assert_eq!(victim.send_get(&fixture, &back).await.sign_in_result(), "expired");
    victim.sign_in_at_provider(&fixture, &provider).await;
    assert_eq!(victim.send_get(&fixture, &back).await.sign_in_result(), "expired");

    // A second use with the same cookie fails, although this provider would accept the code again.
    let mut thief = browser.clone();
    assert_eq!(browser.send_get(&fixture, &back).await.sign_in_result(), "ok");
    assert_eq!(thief.send_get(&fixture, &back).await.sign_in_result(), "expired");
    let mut copy = browser.clone();
    assert_eq!(browser.fetch_token(&fixture).await.status, StatusCode::OK);
    assert_eq!(copy.fetch_token(&fixture).await.status, StatusCode::UNAUTHORIZED);

    for odd in ["", "?state=a&state=b", "?code=x", "?error=access_denied"] {
        let path = format!("/auth/oidc/callback{odd}");
        let answer = Browser::default().send_get(&fixture, &path).await;
        assert_eq!(answer.sign_in_result(), "expired", "{odd}");
    }
}

#[tokio::test]
async fn used_or_invented_code_is_rejected() {
    let provider = HostileProvider::start().await;
    let one = start_gateway(&provider).await;
    let two = start_gateway(&provider).await;
    let mut browser = Browser::default();
    let back = browser.sign_in_at_provider(&one, &provider).await;
    let mut thief = browser.clone();
    assert_eq!(browser.send_get(&one, &back).await.sign_in_result(), "ok");
    // Another gateway does not know about the first use, so the provider must refuse the code.
    assert_eq!(thief.send_get(&two, &back).await.sign_in_result(), "rejected");

    let made_up = browser.sign_in_at_provider(&one, &provider).await.replace("code=", "code=x");
    assert_eq!(browser.send_get(&one, &made_up).await.sign_in_result(), "rejected");
}

#[tokio::test]
async fn id_tokens_of_other_sign_ins_are_rejected() {
    let (provider, fixture) = start_provider_and_gateway().await;
    let seconds = crate::testing::system_time().as_millis() / 1_000;
    let wrong_values = [
        json!({ "nonce": "another" }),
        json!({ "nonce": null }),
        json!({ "aud": "another" }),
        json!({ "aud": ["another"] }),
        json!({ "aud": [CLIENT_ID, "another"] }),
        json!({ "aud": [CLIENT_ID, "another"], "azp": "another" }),
        json!({ "azp": "another" }),
        json!({ "iss": "https://another.example" }),
        json!({ "iss": format!("{}/", provider.issuer) }),
        json!({ "exp": seconds - 120 }),
        json!({ "exp": null }),
        json!({ "nbf": seconds + 120 }),
        json!({ "iat": seconds + 120 }),
        json!({ "iat": seconds - 3_600 }),
        json!({ "sub": "" }),
        json!({ "at_hash": "another" }),
    ];

    for wrong_value in wrong_values {
        provider.behaviour().claims = wrong_value.clone();
        assert_eq!(sign_in(&fixture, &provider).await, "rejected", "{wrong_value}");
    }

    let good = [
        json!({ "aud": [CLIENT_ID, "another"], "azp": CLIENT_ID }),
        json!({ "nbf": seconds + 5, "iat": seconds + 5 }),
        // The left half of SHA-256 of "access".
        json!({ "at_hash": "oFYf1knNtrqnhAVfBRuteQ" }),
    ];
    for overrides in good {
        provider.behaviour().claims = overrides.clone();
        assert_eq!(sign_in(&fixture, &provider).await, "ok", "{overrides}");
    }
}

#[tokio::test]
async fn forged_signatures_are_rejected() {
    let (provider, fixture) = start_provider_and_gateway().await;
    for signing in [SigningMode::Unsigned, SigningMode::SharedSecret, SigningMode::OtherKey] {
        provider.behaviour().signing = signing;
        assert_eq!(sign_in(&fixture, &provider).await, "rejected", "{signing:?}");
    }
    provider.behaviour().signing = SigningMode::Valid;
    assert_eq!(sign_in(&fixture, &provider).await, "ok");
}

#[tokio::test]
async fn unknown_keys_are_fetched_at_a_limited_rate() {
    let (provider, fixture) = start_provider_and_gateway().await;
    assert_eq!(sign_in(&fixture, &provider).await, "ok");
    assert_eq!(sign_in(&fixture, &provider).await, "ok");
    assert_eq!(provider.behaviour().key_fetches, 1);
    provider.rotate_key("second");
    assert_eq!(sign_in(&fixture, &provider).await, "ok");
    assert_eq!(provider.behaviour().key_fetches, 2);
    // Each token names a new key, but the number of requests stays limited.
    for n in 0..10 {
        provider.rotate_key(&format!("made up {n}"));
        sign_in(&fixture, &provider).await;
    }
    assert!(provider.behaviour().key_fetches <= 5, "{}", provider.behaviour().key_fetches);
}

#[tokio::test]
async fn unverified_or_unknown_person_is_rejected() {
    let provider = HostileProvider::start().await;
    let fixture =
        start_gateway_with(&provider, json!({ "allowed_domains": ["example.com"] })).await;
    for (overrides, result) in [
        (json!({ "email_verified": false }), "unverified"),
        (json!({ "email": "ana@evil.example" }), "not-allowed"),
        (json!({ "email": "stranger@example.com" }), "no-account"),
        (json!({}), "ok"),
    ] {
        provider.behaviour().claims = overrides;
        assert_eq!(sign_in(&fixture, &provider).await, result);
    }
    fixture.desk.change_accounts(|account| account.disabled = true);
    assert_eq!(sign_in(&fixture, &provider).await, "disabled");

    // An account that is disabled just before the page asks gets no token either.
    fixture.desk.change_accounts(|account| account.disabled = false);
    let mut browser = Browser::default();
    assert_eq!(browser.complete_sign_in(&fixture, &provider).await, "ok");
    fixture.desk.change_accounts(|account| account.disabled = true);
    assert_eq!(browser.fetch_token(&fixture).await.status, StatusCode::UNAUTHORIZED);
}

#[tokio::test]
async fn identity_reaches_desk_and_foreign_account_is_rejected() {
    let (provider, fixture) = start_provider_and_gateway().await;
    assert_eq!(sign_in(&fixture, &provider).await, "ok");
    let identity = fixture.desk.provider_sign_ins.lock().remove(0).identity;
    assert_eq!((identity.issuer, &*identity.subject), (provider.issuer.clone(), "ana"));
    for odd in ["x".repeat(256), "a\u{0}b".to_owned()] {
        provider.behaviour().claims = json!({ "sub": odd });
        assert_eq!(sign_in(&fixture, &provider).await, "rejected");
    }
    provider.behaviour().claims = json!({});
    fixture.reject_call("sign_in_with_provider", ApiError::Forbidden("linked".into()));
    assert_eq!(sign_in(&fixture, &provider).await, "not-allowed");
}

#[tokio::test]
async fn missing_claims_are_read_from_userinfo() {
    let (provider, fixture) = start_provider_and_gateway().await;
    provider.behaviour().claims = json!({ "email": null, "email_verified": null });
    let mut userinfo = json!({ "sub": "ana", "email": EMAIL, "email_verified": true });
    provider.behaviour().userinfo = userinfo.clone();
    assert_eq!(sign_in(&fixture, &provider).await, "ok");
    userinfo["sub"] = json!("somebody else");
    provider.behaviour().userinfo = userinfo;
    assert_eq!(sign_in(&fixture, &provider).await, "rejected");
    provider.behaviour().userinfo = json!({ "sub": "ana", "email": EMAIL });
    assert_eq!(sign_in(&fixture, &provider).await, "unverified");
}

#[tokio::test]
async fn failing_provider_is_reported_as_unavailable() {
    let (provider, fixture) = start_provider_and_gateway().await;
    provider.behaviour().error_status = Some(StatusCode::BAD_GATEWAY);
    let start = Browser::default().send_get(&fixture, "/auth/oidc/start").await;
    assert_eq!(start.location(), "http://127.0.0.1:8080/#sign-in=unavailable");

    let (provider, fixture) = start_provider_and_gateway().await;
    let mut browser = Browser::default();
    let back = browser.sign_in_at_provider(&fixture, &provider).await;
    provider.behaviour().oversized_answer_bytes = 300 * 1024;
    assert_eq!(browser.send_get(&fixture, &back).await.sign_in_result(), "unavailable");

    provider.behaviour().oversized_answer_bytes = 0;
    let back = browser.sign_in_at_provider(&fixture, &provider).await;
    provider.behaviour().error_status = Some(StatusCode::INTERNAL_SERVER_ERROR);
    assert_eq!(browser.send_get(&fixture, &back).await.sign_in_result(), "unavailable");
    provider.behaviour().error_status = None;
    let back = browser.sign_in_at_provider(&fixture, &provider).await;
    drop(provider);
    assert_eq!(browser.send_get(&fixture, &back).await.sign_in_result(), "unavailable");
}

#[tokio::test]
async fn untrusted_discovery_is_rejected() {
    for wrong_value in [
        json!({ "issuer": "https://another.example" }),
        json!({ "token_endpoint": "http://another.example/token" }),
        json!({ "authorization_endpoint": "javascript:alert(1)" }),
        json!({ "code_challenge_methods_supported": ["plain"] }),
    ] {
        let (provider, fixture) = start_provider_and_gateway().await;
        provider.behaviour().discovery = wrong_value.clone();
        let start = Browser::default().send_get(&fixture, "/auth/oidc/start").await;
        assert_eq!(start.location(), format!("{ORIGIN}/#sign-in=rejected"), "{wrong_value}");
    }
}

#[tokio::test]
async fn foreign_issuer_and_denial_give_different_results() {
    let (provider, fixture) = start_provider_and_gateway().await;
    for (name, value, result) in [
        ("iss", "https://another.example", "rejected"),
        ("error", "access_denied", "denied"),
        ("error", "temporarily_unavailable", "unavailable"),
        ("iss", provider.issuer.as_str(), "ok"),
    ] {
        let mut browser = Browser::default();
        let back = browser.sign_in_at_provider(&fixture, &provider).await;
        let back = format!("{back}&{name}={}", super::percent_encode(value));
        let answer = browser.send_get(&fixture, &back).await;
        assert_eq!(answer.sign_in_result(), result, "{name}={value}");
    }

    provider.behaviour().discovery =
        json!({ "authorization_response_iss_parameter_supported": true });
    let fixture = start_gateway(&provider).await;
    assert_eq!(sign_in(&fixture, &provider).await, "rejected");
}

#[tokio::test]
async fn requests_cannot_choose_redirects_or_steal_tokens() {
    let (provider, fixture) = start_provider_and_gateway().await;
    let mut browser = Browser::default();
    for odd in ["site=https://evil.example", "site=%2F%2Fevil"] {
        let answer = browser.send_get(&fixture, &format!("/auth/oidc/start?{odd}")).await;
        assert_eq!(answer.status, StatusCode::BAD_REQUEST, "{odd}");
    }

    let path = "/auth/oidc/start?next=https://evil.example&redirect_uri=https://evil.example";
    let start =
        browser.send_request(&fixture, Method::GET, path, &[("host", "evil.example")]).await;
    let query = start.location().split_once('?').unwrap().1.to_owned();
    assert!(start.location().starts_with(&provider.issuer) && !query.contains("evil"));
    assert_eq!(parse_query(&query)["scope"], "openid email profile");
    assert_eq!(browser.complete_sign_in(&fixture, &provider).await, "ok");

    let evil = [("origin", "https://evil.example"), ("host", "127.0.0.1:8080")];
    let answer = browser.send_request(&fixture, Method::POST, "/auth/oidc/token", &evil).await;
    assert_eq!(answer.status, StatusCode::FORBIDDEN);
    let own = [("origin", ORIGIN), ("host", "10.0.0.1")];
    let answer = browser.send_request(&fixture, Method::POST, "/auth/oidc/token", &own).await;
    assert_eq!(answer.status, StatusCode::OK);
    assert!(!answer.headers.contains_key("access-control-allow-origin"));
}

#[tokio::test]
async fn sign_in_methods_follow_the_settings() {
    let plain = GatewayFixture::start().await;
    let methods = Browser::default().send_get(&plain, "/auth/methods").await.json();
    assert_eq!(methods, json!({ "password": true, "oidc": null }));
    for path in ["/auth/oidc/start", "/auth/oidc/callback"] {
        assert_eq!(Browser::default().send_get(&plain, path).await.status, StatusCode::NOT_FOUND);
    }

    let provider = HostileProvider::start().await;
    let available_methods = async |password_emails: Value| {
        let overrides = json!({ "label": "Acme", "password_sign_in_emails": password_emails });
        let fixture = start_gateway_with(&provider, overrides).await;
        let methods = Browser::default().send_get(&fixture, "/auth/methods").await.json();
        assert_eq!(methods["oidc"]["start"], "http://127.0.0.1:8080/auth/oidc/start");
        let request = agent_sign_in_request();
        let shared = &fixture.gateway.shared;
        let signed_in = verify_password(shared, PeerAddress::default(), &request, Check).await;
        (methods["password"].as_bool().unwrap(), signed_in.is_ok())
    };
    assert_eq!(available_methods(json!(null)).await, (true, true));
    assert_eq!(available_methods(json!(["root@example.com"])).await, (true, false));
    assert_eq!(available_methods(json!([AGENT_EMAIL.to_uppercase()])).await, (true, true));
    assert_eq!(available_methods(json!([])).await, (false, false));
}

#[tokio::test]
async fn sign_in_works_below_a_path() {
    let provider = HostileProvider::start().await;
    let public_address = format!("{ORIGIN}/chat");
    let fixture = start_gateway_with(&provider, json!({ "public_address": public_address })).await;
    let mut browser = Browser::default();
    let start = browser.send_get(&fixture, "/auth/oidc/start").await;
    assert!(start.location().contains("%2Fchat%2Fauth%2Foidc%2Fcallback"), "{}", start.location());
    let back = provider.sign_person_in(start.location());
    let answer = browser.send_get(&fixture, &back).await;
    assert_eq!(answer.location(), format!("{public_address}/#sign-in=ok"));
    let own = [("origin", ORIGIN), ("host", "10.0.0.1")];
    let answer = browser.send_request(&fixture, Method::POST, "/auth/oidc/token", &own).await;
    assert_eq!(answer.status, StatusCode::OK);
}

#[test]
fn invalid_settings_are_reported_in_one_line() {
    for (overrides, expected) in [
        (json!({ "issuer": "http://login.example" }), "issuer: http:// is allowed only"),
        (
            json!({ "public_address": "https://a.example/x/" }),
            "public_address: write \"https://a.example/x\"",
        ),
        (
            json!({ "public_address": "http://a.example" }),
            "public_address: http:// is allowed only",
        ),
        (json!({ "scopes": ["email"] }), "`openid` is missing"),
        (json!({ "grants": [] }), "grants: at least one"),
        (json!({ "grants": [{ "site": "a", "claim": "groups" }] }), "a claim needs values"),
        (json!({ "client_secret_file": "/none" }), "both set"),
        (
            json!({ "client_secret": null, "client_secret_file": "/none" }),
            "client_secret_file: /none",
        ),
        (json!({ "ca": "/none.pem" }), "/none.pem"),
    ] {
        let settings = oidc_settings("https://login.example", overrides);
        let error =
            super::OidcClient::new(settings, &[crate::testing::test_token_key()]).err().unwrap();
        assert!(error.contains(expected) && !error.contains('\n'), "{error}");
    }
    let good = oidc_settings("https://login.example", json!({}));
    assert!(!format!("{good:?}").contains(CLIENT_SECRET));
    assert!(super::OidcClient::new(good, &[crate::testing::test_token_key()]).is_ok());
}
