//! A test provider that can be told to misbehave.

use crate::identity::jwt_signatures::encode_jwt;
use crate::identity::oidc::provider_http::encode_form;
use axum::extract::{Query, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use ring::digest::{SHA256, digest};
use ring::rand::SystemRandom;
use ring::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair as _};
use serde_json::{Value, json};
use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;

pub(super) const CLIENT_ID: &str = "frontdesk";
pub(super) const CLIENT_SECRET: &str = "s3cret&more";
pub(super) const EMAIL: &str = frontdesk_desk_fakes::AGENT_EMAIL;

/// The signature of ID tokens.
#[derive(Debug, Clone, Copy, Default)]
pub(super) enum SigningMode {
    #[default]
    Valid,
    /// `alg: none`, without a signature.
    Unsigned,
    /// HMAC with the public key as the shared secret.
    SharedSecret,
    /// Another key with the name of the published one.
    OtherKey,
}

#[derive(Default)]
pub(super) struct ProviderBehaviour {
    pub(super) signing: SigningMode,
    /// Replaces claims of ID tokens.
    pub(super) claims: Value,
    /// Replaces fields of the discovery document.
    pub(super) discovery: Value,
    pub(super) userinfo: Value,
    /// The status of all responses, if set.
    pub(super) error_status: Option<StatusCode>,
    /// Accepts a code any number of times.
    pub(super) accepts_used_codes: bool,
    /// Sends a token of this size instead of a real one.
    pub(super) oversized_answer_bytes: usize,
    /// Each with the query that has asked for it.
    codes: HashMap<String, HashMap<String, String>>,
    key: ProviderKeyPair,
    pub(super) key_fetches: usize,
}

#[derive(Default)]
struct ProviderKeyPair {
    kid: String,
    pkcs8: Vec<u8>,
    public: Vec<u8>,
}

impl ProviderKeyPair {
    fn new(kid: &str) -> Self {
        let kind = &ECDSA_P256_SHA256_FIXED_SIGNING;
        let chance = SystemRandom::new();
        let pkcs8 = EcdsaKeyPair::generate_pkcs8(kind, &chance).unwrap().as_ref().to_vec();
        let pair = EcdsaKeyPair::from_pkcs8(kind, &pkcs8, &chance).unwrap();
        Self { kid: kid.into(), public: pair.public_key().as_ref().to_vec(), pkcs8 }
    }

    fn jwk(&self) -> Value {
        let part = |range| URL_SAFE_NO_PAD.encode(&self.public[range]);
        json!({
            "kty": "EC", "crv": "P-256", "alg": "ES256", "use": "sig", "kid": self.kid,
            "x": part(1..33), "y": part(33..65),
        })
    }
}

pub(super) struct HostileProvider {
    pub(super) issuer: String,
    behaviour: Arc<Mutex<ProviderBehaviour>>,
    server: JoinHandle<()>,
}

impl Drop for HostileProvider {
    fn drop(&mut self) {
        self.server.abort();
    }
}

type ProviderState = State<(String, Arc<Mutex<ProviderBehaviour>>)>;

impl HostileProvider {
    pub(super) async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let issuer = format!("http://{}", listener.local_addr().unwrap());
        let key = ProviderKeyPair::new("first");
        let behaviour = Arc::new(Mutex::new(ProviderBehaviour { key, ..Default::default() }));
        let router = Router::new()
            .route("/.well-known/openid-configuration", get(serve_discovery))
            .route("/keys", get(serve_keys))
            .route("/token", post(serve_token))
            .route("/me", get(serve_userinfo))
            .with_state((issuer.clone(), behaviour.clone()));
        let server = tokio::spawn(async move { axum::serve(listener, router).await.unwrap() });
        Self { issuer, behaviour, server }
    }

    pub(super) fn behaviour(&self) -> MutexGuard<'_, ProviderBehaviour> {
        self.behaviour.lock().unwrap()
    }

    pub(super) fn rotate_key(&self, kid: &str) {
        self.behaviour().key = ProviderKeyPair::new(kid);
    }

    /// Signs a person in. `url` is the address to which the browser was sent. Returns the
    /// path to which it is sent back.
    pub(super) fn sign_person_in(&self, url: &str) -> String {
        let (endpoint, query) = url.split_once('?').unwrap();
        assert_eq!(endpoint, format!("{}/authorize", self.issuer));
        let query = parse_query(query);
        assert_eq!(query["response_type"], "code");
        assert_eq!(query["client_id"], CLIENT_ID);
        assert_eq!(query["code_challenge_method"], "S256");
        // One test serves the gateway below this path.
        let callback = query["redirect_uri"].replace("/chat/", "/");
        assert_eq!(callback, "http://127.0.0.1:8080/auth/oidc/callback");
        let code = uuid::Uuid::now_v7().to_string();
        let back = encode_form(&[("code", code.as_str()), ("state", query["state"].as_str())]);
        self.behaviour().codes.insert(code, query);
        format!("/auth/oidc/callback?{back}")
    }
}

pub(super) fn parse_query(query: &str) -> HashMap<String, String> {
    Query::try_from_uri(&format!("/?{query}").parse().unwrap()).unwrap().0
}

/// `null` removes a field.
fn patch_fields(object: &mut Value, patch: &Value) {
    let fields = object.as_object_mut().unwrap();
    fields.extend(patch.as_object().cloned().unwrap_or_default());
    fields.retain(|_, value| !value.is_null());
}

async fn serve_discovery(State((issuer, behaviour)): ProviderState) -> Response {
    let behaviour = behaviour.lock().unwrap();
    if let Some(status) = behaviour.error_status {
        return status.into_response();
    }
    let mut document = json!({
        "issuer": issuer,
        "authorization_endpoint": format!("{issuer}/authorize"),
        "token_endpoint": format!("{issuer}/token"),
        "jwks_uri": format!("{issuer}/keys"),
        "userinfo_endpoint": format!("{issuer}/me"),
        "code_challenge_methods_supported": ["S256"],
    });
    patch_fields(&mut document, &behaviour.discovery);
    Json(document).into_response()
}

async fn serve_keys(State((_, behaviour)): ProviderState) -> Json<Value> {
    let mut behaviour = behaviour.lock().unwrap();
    behaviour.key_fetches += 1;
    // The set also contains a key of an unknown type and one with a shared secret.
    let others = [json!({ "kty": "new" }), json!({ "kty": "oct", "k": "AAAA", "kid": "first" })];
    let keys: Vec<Value> = others.into_iter().chain([behaviour.key.jwk()]).collect();
    Json(json!({ "keys": keys }))
}

async fn serve_userinfo(State((_, behaviour)): ProviderState, headers: HeaderMap) -> Response {
    if headers[header::AUTHORIZATION] != "Bearer access" {
        return StatusCode::UNAUTHORIZED.into_response();
    }
    Json(behaviour.lock().unwrap().userinfo.clone()).into_response()
}

async fn serve_token(
    State((issuer, behaviour)): ProviderState,
    headers: HeaderMap,
    form: String,
) -> Response {
    let form = parse_query(&form);
    let mut behaviour = behaviour.lock().unwrap();
    if let Some(status) = behaviour.error_status {
        return status.into_response();
    }
    if behaviour.oversized_answer_bytes > 0 {
        return "x".repeat(behaviour.oversized_answer_bytes).into_response();
    }

    // Both parts are form-encoded before they are joined.
    let login = STANDARD.encode(format!("{CLIENT_ID}:s3cret%26more"));
    let is_authenticated =
        headers.get(header::AUTHORIZATION).is_some_and(|h| *h == format!("Basic {login}"));
    let code = if behaviour.accepts_used_codes {
        behaviour.codes.get(&form["code"]).cloned()
    } else {
        behaviour.codes.remove(&form["code"])
    };
    let Some(code) = code.filter(|_| is_authenticated) else {
        return StatusCode::BAD_REQUEST.into_response();
    };
    let challenge = URL_SAFE_NO_PAD.encode(digest(&SHA256, form["code_verifier"].as_bytes()));
    if challenge != code["code_challenge"] {
        return StatusCode::BAD_REQUEST.into_response();
    }

    let seconds = crate::testing::system_time().as_millis() / 1_000;
    let mut claims = json!({
        "iss": issuer, "sub": "ana", "aud": CLIENT_ID, "nonce": code["nonce"],
        "iat": seconds, "exp": seconds + 300, "email": EMAIL, "email_verified": true,
        "name": "Ana",
    });
    patch_fields(&mut claims, &behaviour.claims);
    let signed = sign_claims(&behaviour, &claims);
    Json(json!({ "id_token": signed, "access_token": "access", "token_type": "Bearer" }))
        .into_response()
}

fn sign_claims(behaviour: &ProviderBehaviour, claims: &Value) -> String {
    let named =
        |algorithm| Header { kid: Some(behaviour.key.kid.clone()), ..Header::new(algorithm) };
    let sign_with = |key: &ProviderKeyPair| {
        let key = EncodingKey::from_ec_der(&key.pkcs8);
        encode_jwt(&named(Algorithm::ES256), claims, &key).unwrap()
    };
    match behaviour.signing {
        SigningMode::Valid => sign_with(&behaviour.key),
        SigningMode::OtherKey => sign_with(&ProviderKeyPair::new("other")),
        SigningMode::SharedSecret => {
            let key = EncodingKey::from_secret(&behaviour.key.public).unwrap();
            encode_jwt(&named(Algorithm::HS256), claims, &key).unwrap()
        }
        SigningMode::Unsigned => {
            let part = |value: &Value| URL_SAFE_NO_PAD.encode(value.to_string());
            let header = json!({ "alg": "none", "typ": "JWT", "kid": behaviour.key.kid });
            format!("{}.{}.", part(&header), part(claims))
        }
    }
}
