//! Links between accounts and identities. Each identity has at most one account of a site. Each
//! account has at most one identity of a provider.

use super::{DeskSubject, add_sites, agent_id, sample_account, site_id};
use crate::desk::{DeskStore, DeskStoreError};
use frontdesk_core::identity::oidc_identity::OidcIdentity;
use frontdesk_core::site::AgentAccount;
use futures::future::join_all;

const IDENTITY_TAKEN: Result<(), DeskStoreError> = Err(DeskStoreError::Taken("identity"));

fn new_identity(issuer: &str, subject: &str) -> OidcIdentity {
    OidcIdentity { issuer: issuer.into(), subject: subject.into() }
}

async fn add_sample_account(
    desk: &dyn DeskStore,
    site: &str,
    n: u128,
    email: &str,
) -> AgentAccount {
    let added = sample_account(site, n, email);
    assert_eq!(super::add_account(desk, &added).await, Ok(()));
    added
}

/// The account is found by its identity, also after a crash. The same text in another case, or at
/// another site or provider, is another identity.
pub async fn account_is_found_by_bound_identity(subject: &mut dyn DeskSubject) {
    let desk = subject.desk_store();
    add_sites(&*desk, &["one", "two"]).await;
    let (site, ana) = (site_id("one"), new_identity("https://login", "Änä-1 '\"%"));
    assert_eq!(desk.find_account_by_identity(&site, &ana).await, Ok(None));
    let first = add_sample_account(&*desk, "one", 1, "a@b").await;
    let on_other_site = add_sample_account(&*desk, "two", 2, "a@b").await;
    for _ in 0..2 {
        assert_eq!(desk.bind_identity(&site, first.id, &ana).await, Ok(()));
    }
    assert_eq!(
        desk.bind_identity(&on_other_site.site, on_other_site.id, &ana).await,
        Ok(()),
        "each site has links of its own"
    );
    drop(desk);
    subject.crash_and_reopen_store().await;
    let desk = subject.desk_store();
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
pub async fn account_has_one_identity_per_provider(subject: &mut dyn DeskSubject) {
    let desk = subject.desk_store();
    add_sites(&*desk, &["one", "two"]).await;
    let site = site_id("one");
    let (first, second) = (
        add_sample_account(&*desk, "one", 1, "a@b").await,
        add_sample_account(&*desk, "one", 2, "c@d").await,
    );
    let (ana, bea) = (new_identity("https://login", "ana"), new_identity("https://login", "bea"));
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
pub async fn one_of_concurrent_identity_bindings_succeeds(subject: &mut dyn DeskSubject) {
    let desk = subject.desk_store();
    add_sites(&*desk, &["one"]).await;
    let first = add_sample_account(&*desk, "one", 1, "a@b").await;
    let rivals: Vec<OidcIdentity> =
        (0..8).map(|n| new_identity("https://login", &n.to_string())).collect();
    let bindings = rivals.iter().map(|rival| desk.bind_identity(&first.site, first.id, rival));
    let outcomes = join_all(bindings).await;
    let winners: Vec<usize> = (0..rivals.len()).filter(|n| outcomes[*n] == Ok(())).collect();
    assert_eq!(winners.len(), 1, "{outcomes:?}");
    let refused_count = outcomes.iter().filter(|outcome| **outcome == IDENTITY_TAKEN).count();
    assert_eq!(refused_count, rivals.len() - 1, "{outcomes:?}");
    let stored_identities = desk.list_account_identities(&first.site, first.id).await;
    assert_eq!(stored_identities, Ok(vec![rivals[winners[0]].clone()]));
}

/// Removes all links of one account, whose tokens are refused from then on. Other accounts keep
/// theirs.
pub async fn unbinding_removes_identities_and_revokes_tokens(subject: &mut dyn DeskSubject) {
    let desk = subject.desk_store();
    add_sites(&*desk, &["one", "two"]).await;
    let site = site_id("one");
    let (first, second) = (
        add_sample_account(&*desk, "one", 1, "a@b").await,
        add_sample_account(&*desk, "one", 2, "c@d").await,
    );
    let (ana, bea) = (new_identity("https://login", "ana"), new_identity("https://login", "bea"));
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
    drop(desk);
    subject.crash_and_reopen_store().await;
    let desk = subject.desk_store();
    let stored =
        desk.find_account(&site, first.id).await.map(|found| found.map(|a| a.token_generation));
    assert_eq!(stored, Ok(Some(2)));
    assert_eq!(desk.find_account_by_identity(&site, &ana).await, Ok(None));
}
