//! Tests second factors on both databases.

use super::*;
use crate::StandaloneDesk;
use crate::shared::store::TestDeskStore;
use crate::tests::{
    cheap_hash_settings, demo_site_id, operator_author, password_sign_in, sample_new_agent,
    sign_in_origin,
};
use TwoFactorRejection::{Missing, Setup, Unreadable, Wrong};
use frontdesk_core::ids::AgentId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_rpc::desk::Desk as _;
use frontdesk_desk_rpc::people::{PasswordLinkUse, PasswordOutcome};
use frontdesk_desk_rpc::sign_in::PasswordSignIn;
use futures::future::join_all;

frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS;
    stored_form_stays,
    each_code_works_once,
    guesses_are_delayed_on_all_desks,
    password_link_needs_the_two_factor,
    only_two_factor_protects_a_link_from_colleagues,
    unreadable_secret_fails_closed_until_reset,
);

const EMAIL: &str = "kim@demo.example";

async fn start_desk(store: &TestDeskStore, key: &str) -> StandaloneDesk {
    let database = (***store).clone().with_encryption_secret(key);
    StandaloneDesk::new(database, &cheap_hash_settings()).await.unwrap()
}

fn attempt(code: impl ToString, second: u64) -> PasswordSignIn {
    let mut attempt = password_sign_in("demo", EMAIL, "correct horse");
    attempt.two_factor.code = code.to_string();
    attempt.origin.at = Timestamp::from_millis(second * 1_000);
    attempt
}

fn verdict_of(outcome: Result<PasswordOutcome, ApiError>) -> TwoFactorVerdict {
    match outcome {
        Ok(PasswordOutcome::SignedIn(verified)) => Ok(verified.recovery_codes),
        Ok(PasswordOutcome::TwoFactorNeeded(rejection)) => Err(rejection),
        other => panic!("{other:?}"),
    }
}

async fn sign_in(desk: &StandaloneDesk, code: impl ToString, second: u64) -> TwoFactorVerdict {
    verdict_of(desk.sign_in_with_password(attempt(code, second)).await)
}

/// The site requires a second factor, and Kim sets it up in second 60.
async fn set_up(store: &TestDeskStore) -> (StandaloneDesk, Totp, Vec<String>) {
    let desk = start_desk(store, "key").await;
    desk.setup.ensure_dev_site().await.unwrap();
    desk.accounts.create_agent(sample_new_agent(EMAIL)).await.unwrap();
    let site = demo_site_id();
    let author = Some(operator_author());
    desk.documents
        .apply_site_config(&site, "require_two_factor: true", Default::default(), author)
        .await
        .unwrap();
    let first = sign_in(&desk, "123456", 60).await;
    let second = sign_in(&desk, "", 60).await;
    assert!(first.is_err() && first != second);

    let Err(Setup { uri, .. }) = second else { panic!("no secret was offered") };
    let app = Totp::from_url(uri).unwrap();
    let call = attempt(app.generate(60), 60);
    let codes = verdict_of(desk.sign_in_with_password(call.clone()).await).unwrap();
    assert_eq!(verdict_of(desk.sign_in_with_password(call).await).unwrap(), codes, "repeated");
    (desk, app, codes)
}

async fn stored_form_stays(store: &mut TestDeskStore) {
    let (desk, ..) = set_up(store).await;
    let select = frontdesk_desk_store::sql!("SELECT account, secret FROM two_factors");
    let found = store.fetch_one(select, |row| Ok((row.read()?, row.read()?))).await;
    let (id, sealed): (AgentId, Vec<u8>) = found.unwrap();
    let secret = desk.store.decrypt_secret(&format!("second factor {id}"), &sealed).unwrap();
    assert_eq!(secret.len(), SECRET_BYTES);
    assert!(hash_code("AB-12").starts_with("59d937723564937c"));
}

async fn each_code_works_once(store: &mut TestDeskStore) {
    let (desk, app, codes) = set_up(store).await;
    assert_eq!(sign_in(&desk, "", 60).await, Err(Missing));
    assert_eq!(sign_in(&desk, app.generate(60), 61).await, Err(Wrong));
    assert_eq!(sign_in(&desk, app.generate(90), 150).await, Err(Wrong), "too old");
    assert_eq!(sign_in(&desk, codes[9].to_uppercase(), 150).await, Ok(vec![]));
    assert_eq!(sign_in(&desk, &codes[9], 150).await, Err(Wrong));
    let calls = (0..4).map(|_| desk.sign_in_with_password(attempt(app.generate(150), 150)));
    let outcomes = join_all(calls).await.into_iter().flatten();
    assert_eq!(outcomes.filter(|o| matches!(o, PasswordOutcome::SignedIn(_))).count(), 1);

    frontdesk_desk_store::conformance::desk::add_sites(store, &["other"]).await;
    let without_site = PasswordSignIn { site: String::new(), ..attempt("", 150) };
    assert_eq!(verdict_of(desk.sign_in_without_site(without_site).await), Err(Missing));
}

async fn guesses_are_delayed_on_all_desks(store: &mut TestDeskStore) {
    let (desk, app, codes) = set_up(store).await;
    let other = start_desk(store, "key").await;
    for (second, guesses, delay) in [(90, 5, 30), (120, 1, 60)] {
        for _ in 0..guesses {
            assert_eq!(sign_in(&desk, "wrong", second).await, Err(Wrong));
        }
        let rejected = other.sign_in_with_password(attempt(app.generate(second), second)).await;
        assert_eq!(rejected.unwrap_err().retry_after().unwrap().as_secs(), delay);
    }
    assert_eq!(sign_in(&other, &codes[0], 120).await, Ok(vec![]));
}

async fn password_link_needs_the_two_factor(store: &mut TestDeskStore) {
    let (desk, _, codes) = set_up(store).await;
    let site = demo_site_id();
    let use_link = async |email: &str, code: &str| {
        let token_hash = hash_secret(email);
        let origin = sign_in_origin();
        desk.create_requested_password_link(&site, email, token_hash, origin.clone())
            .await
            .unwrap();
        let password = "battery staple".into();
        let two_factor = attempt(code, 0).two_factor;
        let link_use = PasswordLinkUse { token_hash, password, name: None, two_factor, origin };
        verdict_of(desk.use_password_link(link_use).await)
    };
    assert!(matches!(use_link("agent@demo.example", "").await, Err(Setup { .. })));
    assert_eq!(use_link(EMAIL, "").await, Err(Missing));
    assert_eq!(sign_in(&desk, &codes[0], 90).await, Ok(vec![]), "the password has stayed");
    assert_eq!(use_link(EMAIL, &codes[1]).await, Ok(vec![]));
}

async fn only_two_factor_protects_a_link_from_colleagues(store: &mut TestDeskStore) {
    let (desk, _, _) = set_up(store).await;
    let site = demo_site_id();
    let kim = desk.store.find_account_by_email(&site, EMAIL).await.unwrap().unwrap();
    let role = frontdesk_core::principal::UserRole::Administrator;
    desk.store.change_account(AgentAccount { role, ..kim }).await.unwrap();

    for (email, is_needed) in
        [("supervisor@demo.example", true), ("agent@demo.example", true), (EMAIL, false)]
    {
        assert_eq!(desk.needs_private_link(&site, email).await, Ok(is_needed), "{email}");
    }
}

async fn unreadable_secret_fails_closed_until_reset(store: &mut TestDeskStore) {
    let (desk, app, codes) = set_up(store).await;
    assert_eq!(desk.sign_ins.reset_unreadable_two_factors(operator_author()).await, Ok(vec![]));
    let desk = start_desk(store, "another key").await;
    assert_eq!(sign_in(&desk, "", 90).await, Err(Missing));
    assert_eq!(sign_in(&desk, app.generate(90), 90).await, Err(Unreadable));
    assert_eq!(sign_in(&desk, &codes[0], 90).await, Ok(vec![]));
    assert_eq!(
        desk.sign_ins.reset_unreadable_two_factors(operator_author()).await.unwrap().len(),
        1
    );
    assert!(matches!(sign_in(&desk, &codes[1], 90).await, Err(Setup { .. })));
}
