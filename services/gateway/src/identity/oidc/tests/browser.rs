//! A test browser that visits the gateway.

use super::provider::{CLIENT_ID, CLIENT_SECRET, HostileProvider};
use crate::admission::peer_address::PeerAddress;
use crate::identity::oidc::OidcSettings;
use crate::testing::GatewayFixture;
use axum::body::Body;
use axum::http::{HeaderMap, Method, Request, StatusCode};
use serde_json::{Value, json};
use std::collections::HashMap;
use tonic::codegen::Service as _;

pub(super) const ORIGIN: &str = "http://127.0.0.1:8080";

pub(super) fn oidc_settings(issuer: &str, overrides: Value) -> OidcSettings {
    let mut all = json!({
        "issuer": issuer, "client_id": CLIENT_ID, "client_secret": CLIENT_SECRET,
        "public_address": ORIGIN, "grants": [{ "site": "demo" }],
    });
    all.as_object_mut().unwrap().extend(overrides.as_object().unwrap().clone());
    serde_json::from_value(all).unwrap()
}

pub(super) async fn start_gateway(provider: &HostileProvider) -> GatewayFixture {
    start_gateway_with(provider, json!({})).await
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

pub(super) struct BrowserAnswer {
    pub(super) status: StatusCode,
    pub(super) headers: HeaderMap,
    pub(super) body: Value,
}

impl BrowserAnswer {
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
    ) -> BrowserAnswer {
        let cookies: Vec<_> = self.cookies.iter().map(|(k, v)| format!("{k}={v}")).collect();
        let mut request =
            Request::builder().method(method).uri(path).extension(PeerAddress::default());
        request = request.header("cookie", cookies.join("; "));
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let request = request.body(Body::empty()).unwrap();
        let router = &mut fixture.http_router();
        let (parts, body) = router.call(request).await.unwrap().into_parts();
        for line in parts.headers.get_all("set-cookie") {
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
        let body = axum::body::to_bytes(body, 1 << 20).await.unwrap();
        let body = serde_json::from_slice(&body).unwrap_or_default();
        BrowserAnswer { status: parts.status, headers: parts.headers, body }
    }

    pub(super) async fn send_get(&mut self, fixture: &GatewayFixture, path: &str) -> BrowserAnswer {
        self.send_request(fixture, Method::GET, path, &[]).await
    }

    /// Signs in at the provider. Returns the address to which the provider sends the browser back.
    pub(super) async fn sign_in_at_provider(
        &mut self,
        fixture: &GatewayFixture,
        provider: &HostileProvider,
    ) -> String {
        let url = self.send_get(fixture, "/auth/oidc/start").await.location().to_owned();
        callback_path(&provider.sign_person_in(&url))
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

    pub(super) async fn fetch_token(&mut self, fixture: &GatewayFixture) -> BrowserAnswer {
        self.send_request(fixture, Method::POST, "/auth/oidc/token", &[]).await
    }
}

pub(super) fn callback_path(parameters: &HashMap<String, String>) -> String {
    let pairs = parameters.iter().map(|(name, value)| {
        format!("{name}={}", crate::identity::oidc::provider_http::percent_encode(value))
    });
    format!("/auth/oidc/callback?{}", pairs.collect::<Vec<_>>().join("&"))
}
