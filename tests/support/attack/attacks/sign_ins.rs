//! Attacks with wrong passwords, keys and JWTs. They aim at the sign-ins of others.

use crate::attack::clients::Rejection;
use crate::attack::suite::{Attacker, Pace};
use frontdesk_proto::v1::SignInRequest;
use http::{Method, StatusCode};
use serde_json::json;

/// Signs in with a new address each time, to fill the tables of the throttles.
pub(super) async fn invent_accounts(attacker: &Attacker) -> Result<(), Rejection> {
    let guess = async |number| guess_password(attacker, format!("{number}@attack.example")).await;
    attacker.repeat(Pace { at_once: 100, per_second: 2_500 }, guess).await
}

/// Guesses the passwords of the bystanders who sign in, so that their accounts always have to wait.
pub(super) async fn lock_out_colleagues(attacker: &Attacker) -> Result<(), Rejection> {
    let victims = &attacker.site.colleagues;
    let guess = async |number: usize| {
        guess_password(attacker, victims[number % victims.len()].email.clone()).await
    };
    attacker.repeat(Pace { at_once: 4, per_second: 200 }, guess).await
}

/// Sends invented API keys, and JWTs of the largest size with a wrong signature.
pub(super) async fn forge_credentials(attacker: &Attacker) -> Result<(), Rejection> {
    let client = &attacker.client;
    let site = &attacker.site;
    let jwt = format!("eyJhbGciOiJFZERTQSJ9.{}.{}", "A".repeat(8_000), "A".repeat(86));
    let forge = async |number: usize| {
        let key = format!("fdk_{}_{number}_{}", site.name, "0".repeat(48));
        if number.is_multiple_of(3) {
            let request = client.build_request(Method::GET, "/v1/queues", &key);
            return expect_wrong_credentials(attacker, client.call(request, "").await);
        }
        let (path, body) = if number.is_multiple_of(2) {
            ("/v1/auth:signIn", json!({ "apiKey": key }))
        } else {
            ("/v1/auth:issueVisitorToken", json!({ "siteKey": site.key, "identityToken": jwt }))
        };
        expect_wrong_credentials(
            attacker,
            client.call(client.build_json_request(path), body.to_string()).await,
        )
    };
    attacker.repeat(Pace { at_once: 100, per_second: 2_500 }, forge).await
}

/// Succeeds if the server has checked the password.
async fn guess_password(attacker: &Attacker, email: String) -> Result<(), Rejection> {
    let guess = SignInRequest {
        site: attacker.site.name.clone(),
        email,
        password: "wrong".into(),
        ..SignInRequest::default()
    };
    expect_wrong_credentials(attacker, attacker.client.sign_in(&guess).await)
}

fn expect_wrong_credentials<T>(
    attacker: &Attacker,
    answer: Result<T, Rejection>,
) -> Result<(), Rejection> {
    match answer {
        Err(Rejection::Http(StatusCode::UNAUTHORIZED, _)) => {}
        Err(rejection) => return Err(rejection),
        Ok(_) => attacker.report_breach("wrong credentials were accepted".into()),
    }
    Ok(())
}
