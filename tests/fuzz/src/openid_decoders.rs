//! Decoders for answers of an OpenID provider and for browsers that return from it.

use crate::fuzz_target::{FuzzTarget, new_fuzz_target};
use frontdesk_gateway::fuzzing as gateway;

pub(crate) fn openid_fuzz_targets() -> Vec<FuzzTarget> {
    let [token, claims] = gateway::sample_id_token();
    let discovery = r#"{"issuer":"https://login.example","token_endpoint":"https://a.example/t",
        "authorization_endpoint":"https://a.example/a?x=1","jwks_uri":"https://a.example/k",
        "userinfo_endpoint":"http://127.0.0.1:80/u",
        "token_endpoint_auth_methods_supported":["client_secret_post"],
        "code_challenge_methods_supported":["S256"]}"#;

    let pending_sign_in = r#"{"state":"s","nonce":"n","verifier":"v","page":"supervisor",
        "site":"demo","expires_at":1800000000000}"#;
    vec![
        new_fuzz_target("id-token", [token], gateway::fuzz_id_token),
        new_fuzz_target("id-claims", [claims], gateway::fuzz_id_token_claims),
        new_fuzz_target("key-set", [gateway::sample_key_set()], gateway::fuzz_provider_key_set),
        new_fuzz_target("discovery", [discovery], gateway::fuzz_discovery_document),
        new_fuzz_target(
            "provider-endpoint",
            ["https://login.example/a?b=c", "http://[::1]:80", "https://[2001:db8::1]:8443/a"],
            gateway::fuzz_provider_endpoint,
        ),
        new_fuzz_target("sealed-cookie", ["AAAA"], gateway::fuzz_sealed_cookie),
        new_fuzz_target("pending-sign-in", [pending_sign_in], gateway::fuzz_pending_sign_in),
    ]
}
