//! Tests tokens that are invalid, expired, forged or for another purpose.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use frontdesk_client::Transport;
use frontdesk_gateway::encode_jwt;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{ErrorCode, Hello};
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::new_uuid;
use jsonwebtoken::{EncodingKey, Header};
use serde_json::{Value, json};

const REJECTED_CLOSE_CODE: u32 = 4200;
const EXPIRED_CLOSE_CODE: u32 = 4201;

/// Everything needed to forge a token: the server's own key and a valid token.
pub(crate) struct TokenForge {
    header: Header,
    claims: Value,
    key: Vec<u8>,
}

impl TokenForge {
    pub(crate) async fn from_server(server: &TestServer) -> Self {
        let valid_token = server.request_visitor_token().await.token;
        let payload = valid_token.split('.').nth(1).expect("the token does not have three parts");
        let payload = URL_SAFE_NO_PAD.decode(payload).expect("the token's claims are not base64");
        Self {
            header: jsonwebtoken::decode_header(&valid_token)
                .expect("cannot decode the token's header"),
            claims: serde_json::from_slice(&payload).expect("the token's claims are not JSON"),
            key: std::fs::read(server.data_folder().join("token-key"))
                .expect("cannot read the token key"),
        }
    }

    /// A token with changed claims, signed with the server's key.
    pub(crate) fn token_with_claims(&self, changed_claims: Value) -> String {
        self.sign_token(&self.header, changed_claims, &self.key)
    }

    fn sign_token(&self, header: &Header, changed_claims: Value, key: &[u8]) -> String {
        let mut claims = self.claims.clone();
        for (name, value) in changed_claims.as_object().into_iter().flatten() {
            claims[name] = value.clone();
        }
        encode_jwt(header, &claims, &EncodingKey::from_secret(key).expect("the key is empty"))
            .expect("cannot sign the token")
    }

    fn issued_at(&self) -> u64 {
        self.claims["iat"].as_u64().expect("the token has no iat claim")
    }

    fn unsigned_token(&self) -> String {
        let kid = self.header.kid.clone();
        let header = json!({ "alg": "none", "typ": "JWT", "kid": kid }).to_string();
        let encode_part = |text: String| URL_SAFE_NO_PAD.encode(text);
        format!("{}.{}.", encode_part(header), encode_part(self.claims.to_string()))
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn bad_tokens_are_rejected_on_every_transport() {
    let server = TestServer::start().await;
    let token_forge = TokenForge::from_server(&server).await;
    let other_kid = Header { kid: Some("another".into()), ..token_forge.header.clone() };
    let no_kid = Header { kid: None, ..token_forge.header.clone() };
    let key = &token_forge.key;
    let rejected = [
        ("empty", String::new()),
        ("malformed", "a.b.c".into()),
        ("very long", "x".repeat(20_000)),
        ("unsigned", token_forge.unsigned_token()),
        ("another key", token_forge.sign_token(&token_forge.header, json!({}), &[7; 32])),
        ("unknown key id", token_forge.sign_token(&other_kid, json!({}), key)),
        ("no key id", token_forge.sign_token(&no_kid, json!({}), key)),
        ("wrong audience", token_forge.token_with_claims(json!({ "aud": "elsewhere" }))),
        ("unknown role", token_forge.token_with_claims(json!({ "role": "root" }))),
        (
            "unknown agent",
            token_forge.token_with_claims(json!({ "role": "agent", "sub": new_uuid() })),
        ),
    ];
    let expired = token_forge.token_with_claims(json!({ "exp": token_forge.issued_at() - 10 }));
    let mut cases = Vec::from(rejected.map(|(case, token)| (case, token, REJECTED_CLOSE_CODE)));
    cases.push(("expired", expired, EXPIRED_CLOSE_CODE));

    for (case, token, close_code) in cases {
        for transport in Transport::ALL {
            let mut connection = server.connect_without_hello(transport).await;
            let hello = Hello { token: token.clone(), ..Hello::default() };
            let error = connection.request_reply(Request::Hello(hello)).await.expect_err(case);
            assert_eq!(error.code(), ErrorCode::Unauthenticated, "{case}: {error:?}");
            assert!(!error.retryable, "{case}");
            assert_eq!(connection.wait_for_close().await, close_code, "{case} over {transport:?}");
        }
        let path = format!("/v1/conversations/{}/transcript?format=json", new_uuid());
        assert_eq!(server.http_client().get_with_token(&token, &path).await.status, 401, "{case}");
    }

    // An unchanged forged token works. So the tokens above were refused because of their contents.
    server
        .connect_with_token(Transport::WebSocketJson, &token_forge.token_with_claims(json!({})))
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn expired_visitor_token_is_renewed_for_same_visitor() {
    let server = TestServer::start().await;
    let token_forge = TokenForge::from_server(&server).await;
    let visitor_id =
        token_forge.claims["sub"].as_str().expect("the token has no subject").to_owned();
    let renew = async |previous_token: String| {
        let request = json!({ "siteKey": server.site_key, "previousToken": previous_token });
        server.stranger().call_over_http("IssueVisitorToken", request).await
    };
    let expired_token =
        token_forge.token_with_claims(json!({ "exp": token_forge.issued_at() - 3_600 }));
    let answer = renew(expired_token).await.expect_ok();
    assert_eq!(answer.parse_json_body::<Value>()["subject"]["id"], visitor_id.as_str());

    // Neither a forged token nor an agent's token gives access to the visitor's identity.
    let forged_token = token_forge.sign_token(&token_forge.header, json!({}), &[7; 32]);
    let agent_token = token_forge.token_with_claims(json!({ "role": "agent" }));
    for previous_token in [forged_token, agent_token] {
        let answer = renew(previous_token).await;
        if answer.status.is_success() {
            assert_ne!(answer.parse_json_body::<Value>()["subject"]["id"], visitor_id.as_str());
        }
    }
}
