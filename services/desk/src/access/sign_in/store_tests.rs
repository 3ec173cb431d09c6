//! Tests the links between accounts and identities, and the open sign-ins, on both databases.

use super::open_sign_ins::MAX_OPEN_SIGN_INS;
use crate::access::account_store::end_password_only_sign_ins_statement;
use crate::access::accounts::store_tests::{
    add_account, add_two_accounts, agent_id, sample_account,
};
use crate::shared::store::{DeskStore, TestDeskStore};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::oidc_identity::OidcIdentity;
use frontdesk_desk_core::access::identity::open_sign_ins::SignInId;
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_rpc::sign_in::NewSignIn;
use frontdesk_desk_store::conformance::desk::add_sites;
use frontdesk_desk_store::desk::DeskStoreError;
use frontdesk_store::conformance::sample_data::site_id;
use futures::future::join_all;

frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS;
    account_is_found_by_bound_identity,
    account_has_one_identity_per_provider,
    one_of_concurrent_identity_bindings_succeeds,
    unbinding_removes_identities_and_revokes_tokens,
    sign_ins_end_by_number_age_and_requirement,
    start_ends_unknown_sign_ins_and_keeps_open_ones,
);

const IDENTITY_TAKEN: Result<(), DeskStoreError> = Err(DeskStoreError::Taken("identity"));

fn new_identity(issuer: &str, subject: &str) -> OidcIdentity {
    OidcIdentity { issuer: issuer.into(), subject: subject.into() }
}

async fn add_sample_account(desk: &DeskStore, site: &str, n: u128, email: &str) -> AgentAccount {
    let added = sample_account(site, n, email);
    assert_eq!(add_account(desk, &added).await, Ok(()));
    added
}

/// The account is found by its identity, also after a crash. The same text in another case, or at
/// another site or provider, is another identity.
async fn account_is_found_by_bound_identity(desk: &mut TestDeskStore) {
    add_sites(desk, &["one", "two"]).await;
    let site = site_id("one");
    let ana = new_identity("https://login", "Änä-1 '\"%");
    assert_eq!(desk.find_account_by_identity(&site, &ana).await, Ok(None));

    let first = add_sample_account(desk, "one", 1, "a@b").await;
    let on_other_site = add_sample_account(desk, "two", 2, "a@b").await;
    for _ in 0..2 {
        assert_eq!(desk.bind_identity(&site, first.id, &ana).await, Ok(()));
    }
    assert_eq!(
        desk.bind_identity(&on_other_site.site, on_other_site.id, &ana).await,
        Ok(()),
        "each site has links of its own"
    );

    desk.crash_and_reopen().await;
    assert_eq!(desk.find_account_by_identity(&site, &ana).await, Ok(Some(first.clone())));
    assert_eq!(
        desk.find_account_by_identity(&on_other_site.site, &ana).await,
        Ok(Some(on_other_site))
    );
    assert_eq!(desk.list_account_identities(&site, first.id).await, Ok(vec![ana]));

    for other in [
        new_identity("https://login", "änä-1 '\"%"),
        new_identity("https://login", "Änä-1 '\"% "),
        new_identity("https://login/", "Änä-1 '\"%"),
        new_identity("https://login", "a\0"),
        new_identity("", ""),
    ] {
        assert_eq!(desk.find_account_by_identity(&site, &other).await, Ok(None), "{other:?}");
    }
}

/// At most one identity of each provider.
async fn account_has_one_identity_per_provider(desk: &mut TestDeskStore) {
    let site = site_id("one");
    let [first, second] = add_two_accounts(desk).await;
    let ana = new_identity("https://login", "ana");
    let bea = new_identity("https://login", "bea");
    assert_eq!(desk.bind_identity(&site, first.id, &ana).await, Ok(()));
    assert_eq!(desk.bind_identity(&site, first.id, &bea).await, IDENTITY_TAKEN, "first has ana");
    assert_eq!(desk.bind_identity(&site, second.id, &ana).await, IDENTITY_TAKEN, "ana is linked");
    assert_eq!(desk.bind_identity(&site, second.id, &bea).await, Ok(()));
    let at_other_provider = new_identity("https://a-new-login", "ana");
    assert_eq!(desk.bind_identity(&site, first.id, &at_other_provider).await, Ok(()));
    let identities = vec![at_other_provider.clone(), ana.clone()];
    assert_eq!(desk.list_account_identities(&site, first.id).await, Ok(identities), "by provider");

    let missing = Err(DeskStoreError::Missing("account"));
    let new = new_identity("https://login", "new");
    assert_eq!(desk.bind_identity(&site_id("two"), first.id, &new).await, missing);
    assert_eq!(desk.bind_identity(&site, agent_id(9), &new).await, missing);
    assert_eq!(desk.bind_identity(&site_id("none"), agent_id(9), &new).await, missing);
    assert_eq!(desk.list_account_identities(&site_id("two"), first.id).await, Ok(vec![]));
    assert_eq!(desk.find_account_by_identity(&site, &at_other_provider).await, Ok(Some(first)));
}

/// The others get the error `Taken`.
async fn one_of_concurrent_identity_bindings_succeeds(desk: &mut TestDeskStore) {
    add_sites(desk, &["one"]).await;
    let first = add_sample_account(desk, "one", 1, "a@b").await;
    let rivals: Vec<OidcIdentity> =
        (0..8).map(|n| new_identity("https://login", &n.to_string())).collect();
    let bindings = rivals.iter().map(|rival| desk.bind_identity(&first.site, first.id, rival));
    let outcomes = join_all(bindings).await;
    let winners: Vec<usize> = (0..rivals.len()).filter(|n| outcomes[*n] == Ok(())).collect();
    assert_eq!(winners.len(), 1, "{outcomes:?}");
    let rejected_count = outcomes.iter().filter(|outcome| **outcome == IDENTITY_TAKEN).count();
    assert_eq!(rejected_count, rivals.len() - 1, "{outcomes:?}");
    let stored_identities = desk.list_account_identities(&first.site, first.id).await;
    assert_eq!(stored_identities, Ok(vec![rivals[winners[0]].clone()]));
}

/// Removes all links of one account, whose tokens are refused from then on. Other accounts keep
/// theirs.
async fn unbinding_removes_identities_and_revokes_tokens(desk: &mut TestDeskStore) {
    let site = site_id("one");
    let [first, second] = add_two_accounts(desk).await;
    let ana = new_identity("https://login", "ana");
    let bea = new_identity("https://login", "bea");
    for (account, identity) in
        [(&first, &ana), (&first, &new_identity("https://other", "x")), (&second, &bea)]
    {
        assert_eq!(desk.bind_identity(&site, account.id, identity).await, Ok(()));
    }

    let missing = Err(DeskStoreError::Missing("account"));
    assert_eq!(desk.unbind_identities_and_revoke_tokens(&site_id("two"), first.id).await, missing);
    assert_eq!(desk.unbind_identities_and_revoke_tokens(&site, agent_id(9)).await, missing);
    assert_eq!(
        desk.list_account_identities(&site, first.id).await.map(|all| all.len()),
        Ok(2),
        "refused calls remove nothing"
    );
    for generation in 1..=2 {
        assert_eq!(desk.unbind_identities_and_revoke_tokens(&site, first.id).await, Ok(generation));
        assert_eq!(desk.list_account_identities(&site, first.id).await, Ok(vec![]));
    }
    assert_eq!(desk.find_account_by_identity(&site, &ana).await, Ok(None));
    assert_eq!(desk.list_account_identities(&site, second.id).await, Ok(vec![bea]));
    assert_eq!(desk.bind_identity(&site, second.id, &ana).await, IDENTITY_TAKEN);
    assert_eq!(
        desk.bind_identity(&site, first.id, &new_identity("https://login", "another")).await,
        Ok(())
    );

    desk.crash_and_reopen().await;
    let stored =
        desk.find_account(&site, first.id).await.map(|found| found.map(|a| a.token_generation));
    assert_eq!(stored, Ok(Some(2)));
    assert_eq!(desk.find_account_by_identity(&site, &ana).await, Ok(None));
}

#[tokio::test]
async fn binding_with_lost_answer_succeeds() {
    let (desk, proxy) = TestDeskStore::on_postgres_behind_proxy(crate::DESK_SCHEMAS).await;
    add_sites(&desk, &["one"]).await;
    let account = add_sample_account(&desk, "one", 1, "a@b").await;
    let bind = async |n: u64| {
        desk.bind_identity(&account.site, account.id, &new_identity(&n.to_string(), "ana")).await
    };
    assert_eq!(proxy.lose_third_answer(bind).await, Ok(()));
}

async fn sign_ins_end_by_number_age_and_requirement(desk: &mut TestDeskStore) {
    add_sites(desk, &["one"]).await;
    let AgentAccount { site, id: account, .. } = add_sample_account(desk, "one", 1, "a@b").await;
    let add = async |with_provider, expiry| {
        let new = NewSignIn {
            site: site.clone(),
            account,
            token_generation: 0,
            with_provider,
            origin: crate::tests::sign_in_origin(),
            user_agent: String::new(),
            expires_at: Timestamp::from_millis(expiry),
        };
        desk.add_sign_in(&new).await.unwrap()
    };
    let load =
        async || desk.list_token_revocations(&site).await.unwrap()[&account].sign_ins.clone();
    let expired = add(false, 1).await;
    let oldest = add(false, 99).await;
    let cached = load().await;
    let by_provider = add(true, 99).await;
    assert_eq!([expired, oldest, by_provider].map(|id| cached.has_ended(id)), [true, false, false]);

    join_all((1..MAX_OPEN_SIGN_INS).map(|_| add(false, 99))).await;
    assert!(load().await.has_ended(oldest));
    desk.execute(end_password_only_sign_ins_statement(&site)).await.unwrap();
    let listed = desk.list_sign_ins(&site, account, Some(by_provider), Timestamp::ZERO).await;
    assert!(matches!(&listed.unwrap()[..], [only] if only.current));
}

async fn start_ends_unknown_sign_ins_and_keeps_open_ones(desk: &mut TestDeskStore) {
    add_sites(desk, &["one"]).await;
    let AgentAccount { site, id: account, .. } = add_sample_account(desk, "one", 1, "a@b").await;
    let new = NewSignIn {
        site: site.clone(),
        account,
        token_generation: 0,
        with_provider: false,
        origin: crate::tests::sign_in_origin(),
        user_agent: String::new(),
        expires_at: Timestamp::from_millis(99),
    };
    let kept = desk.add_sign_in(&new).await.unwrap();
    let lost = SignInId(kept.0 + 1);

    desk.end_lost_sign_ins(Timestamp::from_millis(60_000)).await.unwrap();
    let cached = desk.find_account(&site, account).await.unwrap().unwrap().sign_ins;
    let later = desk.add_sign_in(&new).await.unwrap();

    assert_eq!([kept, lost, later].map(|id| cached.has_ended(id)), [false, true, false]);
}
