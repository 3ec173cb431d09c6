//! A test browser that visits the gateway.

use super::provider::{CLIENT_ID, CLIENT_SECRET, HostileProvider};
use crate::identity::oidc::OidcSettings;
use crate::testing::{GatewayFixture, HttpAnswer, override_fields, send_request};
use axum::http::{Method, StatusCode};
use serde_json::{Value, json};
use std::collections::HashMap;

pub(super) const ORIGIN: &str = "http://127.0.0.1:8080";

pub(super) fn oidc_settings(issuer: &str, overrides: Value) -> OidcSettings {
    let mut all = json!({
        "issuer": issuer, "client_id": CLIENT_ID, "client_secret": CLIENT_SECRET,
        "public_address": ORIGIN, "grants": [{ "site": "demo" }],
    });
    override_fields(&mut all, &overrides);
    serde_json::from_value(all).unwrap()
}

pub(super) async fn start_gateway(provider: &HostileProvider) -> GatewayFixture {
    start_gateway_with(provider, json!({})).await
}

pub(super) async fn start_provider_and_gateway() -> (HostileProvider, GatewayFixture) {
    let provider = HostileProvider::start().await;
    let fixture = start_gateway(&provider).await;
    (provider, fixture)
}

/// Completes a whole sign-in in a new browser. Returns the result for the page.
pub(super) async fn sign_in(fixture: &GatewayFixture, provider: &HostileProvider) -> String {
    Browser::default().complete_sign_in(fixture, provider).await
}

pub(super) async fn start_gateway_with(
    provider: &HostileProvider,
    overrides: Value,
) -> GatewayFixture {
    let settings = oidc_settings(&provider.issuer, overrides);
    GatewayFixture::start_with_settings(|s| s.oidc = Some(settings)).await
}

/// A browser that keeps cookies but follows no redirects by itself.
#[derive(Default, Clone)]
pub(super) struct Browser {
    pub(super) cookies: HashMap<String, String>,
}

impl HttpAnswer {
    pub(super) fn location(&self) -> &str {
        assert_eq!(self.status, StatusCode::SEE_OTHER);
        self.headers["location"].to_str().unwrap()
    }

    /// The result of the sign-in, as the page receives it.
    pub(super) fn sign_in_result(&self) -> &str {
        assert_eq!(self.headers["cache-control"], "no-store");
        self.location().split_once("#sign-in=").unwrap().1
    }
}

impl Browser {
    pub(super) async fn send_request(
        &mut self,
        fixture: &GatewayFixture,
        method: Method,
        path: &str,
        headers: &[(&str, &str)],
    ) -> HttpAnswer {
        let cookies: Vec<_> = self.cookies.iter().map(|(k, v)| format!("{k}={v}")).collect();
        let cookies = cookies.join("; ");
        let headers = [&[("cookie", cookies.as_str())], headers].concat();
        let answer = send_request(fixture, method, path, &headers, "").await;
        for line in answer.headers.get_all("set-cookie") {
            let line = line.to_str().unwrap();
            assert!(line.contains("; HttpOnly") && line.contains("; SameSite="), "{line}");
            let (name, rest) = line.split_once('=').unwrap();
            let (value, _) = rest.split_once(';').unwrap();
            if line.contains("Max-Age=0;") {
                self.cookies.remove(name);
            } else {
                self.cookies.insert(name.into(), value.into());
            }
        }
        answer
    }

    pub(super) async fn send_get(&mut self, fixture: &GatewayFixture, path: &str) -> HttpAnswer {
        self.send_request(fixture, Method::GET, path, &[]).await
    }

    /// Signs in at the provider. Returns the address to which the provider sends the browser back.
    pub(super) async fn sign_in_at_provider(
        &mut self,
        fixture: &GatewayFixture,
        provider: &HostileProvider,
    ) -> String {
        provider.sign_person_in(self.send_get(fixture, "/auth/oidc/start").await.location())
    }

    /// Completes a whole sign-in. Returns the result for the page.
    pub(super) async fn complete_sign_in(
        &mut self,
        fixture: &GatewayFixture,
        provider: &HostileProvider,
    ) -> String {
        let back = self.sign_in_at_provider(fixture, provider).await;
        self.send_get(fixture, &back).await.sign_in_result().to_owned()
    }

    pub(super) async fn fetch_token(&mut self, fixture: &GatewayFixture) -> HttpAnswer {
        self.send_request(fixture, Method::POST, "/auth/oidc/token", &[]).await
    }
}
