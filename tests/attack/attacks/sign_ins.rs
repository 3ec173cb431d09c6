//! Attacks with wrong passwords. They aim at the sign-ins of others.

use crate::clients::Refusal;
use crate::suite::{Attacker, Pace};
use frontdesk_proto::v1::SignInRequest;
use http::StatusCode;

/// Signs in with a new address each time, to fill the tables of the throttles.
pub(super) async fn invent_accounts(attacker: &Attacker) -> Result<(), Refusal> {
    let guess = async |number| guess_password(attacker, format!("{number}@attack.example")).await;
    attacker.repeat(Pace { at_once: 100, per_second: 2_500 }, guess).await
}

/// Guesses the passwords of the bystanders who sign in, so that their accounts always have to wait.
pub(super) async fn lock_out_colleagues(attacker: &Attacker) -> Result<(), Refusal> {
    let victims = &attacker.site.colleagues;
    let guess = async |number: usize| {
        guess_password(attacker, victims[number % victims.len()].email.clone()).await
    };
    attacker.repeat(Pace { at_once: 4, per_second: 200 }, guess).await
}

/// Succeeds if the server has checked the password.
async fn guess_password(attacker: &Attacker, email: String) -> Result<(), Refusal> {
    let guess = SignInRequest {
        site: attacker.site.name.clone(),
        email,
        password: "wrong".into(),
        ..SignInRequest::default()
    };
    match attacker.client.sign_in(&guess).await {
        Err(Refusal::Http(StatusCode::UNAUTHORIZED, _)) => {}
        Err(refusal) => return Err(refusal),
        Ok(_) => attacker.report_breach("a wrong password was accepted".into()),
    }
    Ok(())
}
