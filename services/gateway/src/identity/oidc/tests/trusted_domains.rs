//! Tests a provider that sends no `email_verified`, such as Microsoft Entra.

use super::browser::{Browser, oidc_settings, sign_in, start_gateway_with};
use super::provider::{EMAIL, HostileProvider};
use axum::http::{Method, StatusCode};
use frontdesk_desk_core::access::identity::oidc_identity::ProviderEmailTrust;
use frontdesk_fakes::test_agent_id;
use serde_json::json;

#[tokio::test]
async fn only_a_trusted_domain_needs_no_verification() {
    let provider = HostileProvider::start().await;
    let fixture =
        start_gateway_with(&provider, json!({ "trusted_domains": ["Example.com"] })).await;
    provider.behaviour().userinfo = json!({ "sub": "ana" });

    for (email, verified, result) in [
        (EMAIL, None, "ok"),
        (EMAIL, Some(false), "unverified"),
        ("ana@sub.example.com", None, "unverified"),
        ("ana@example.com@evil.example", None, "unverified"),
    ] {
        provider.behaviour().claims = json!({ "email": email, "email_verified": verified });
        assert_eq!(sign_in(&fixture, &provider).await, result, "{email}");
    }
    let trust = fixture.desk.provider_sign_ins.lock()[0].email_trust;
    assert_eq!(trust, ProviderEmailTrust::TrustedDomain(None));
}

#[tokio::test]
async fn new_sign_in_on_the_own_page_is_a_proof() {
    let provider = HostileProvider::start().await;
    let fixture =
        start_gateway_with(&provider, json!({ "trusted_domains": ["example.com"] })).await;
    let mut browser = Browser::default();
    browser.complete_sign_in(&fixture, &provider).await;
    let token = browser.fetch_token(&fixture).await.json();
    let bearer = format!("Bearer {}", token["token"].as_str().unwrap());
    let headers = [("authorization", bearer.as_str()), ("origin", "https://evil.example")];
    provider.behaviour().claims = json!({ "email_verified": null });
    provider.behaviour().userinfo = json!({ "sub": "ana" });

    let path = "/auth/oidc/link";
    let foreign = browser.send_request(&fixture, Method::POST, path, &headers).await;
    let own = browser.send_request(&fixture, Method::POST, path, &headers[..1]).await.json();
    browser.send_get(&fixture, &provider.sign_person_in(own["url"].as_str().unwrap())).await;

    assert_eq!(foreign.status, StatusCode::FORBIDDEN);
    let trust = fixture.desk.provider_sign_ins.lock()[1].email_trust;
    let ProviderEmailTrust::TrustedDomain(Some(proof)) = trust else { panic!("{trust:?}") };
    assert_eq!(proof.account, test_agent_id());
}

#[test]
fn trust_needs_one_tenant_and_plain_domains() {
    let tenant = "https://login.microsoftonline.com/3f1c/v2.0";
    let check = |issuer: &str, domain: &str| {
        let domains = json!({ "trusted_domains": [domain], "allowed_domains": ["shop.example"] });
        oidc_settings(issuer, domains).validate()
    };

    assert_eq!(check(tenant, "shop.example"), Ok(()));
    for (issuer, domain, problem) in [
        ("https://login.microsoftonline.com/Common/v2.0", "shop.example", "own tenant"),
        ("https://accounts.google.com", "shop.example", "own tenant"),
        (tenant, "*", "must look like"),
        (tenant, "", "must look like"),
        (tenant, "@shop.example", "must look like"),
        (tenant, "other.example", "allowed_domains"),
    ] {
        assert!(check(issuer, domain).unwrap_err().contains(problem), "{issuer} {domain}");
    }
}
