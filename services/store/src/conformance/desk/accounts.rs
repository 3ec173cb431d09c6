//! Accounts, each within its site.

use super::{
    DeskSubject, HARD_TO_ENCODE_TEXTS, add_account, add_sites, agent_id, sample_account, site_id,
};
use crate::desk::DeskStoreError;
use frontdesk_core::matching::skills::SkillLevel;
use frontdesk_core::presence::AgentProfile;
use frontdesk_core::principal::UserRole;
use frontdesk_core::site::AgentAccount;
use frontdesk_core::site::language::Language;
use futures::future::join_all;
use std::collections::BTreeMap;

const ACCOUNT_TAKEN: DeskStoreError = DeskStoreError::Taken("account");

/// An account of one site does not exist for another site.
pub async fn accounts_are_visible_only_in_their_site(subject: &mut dyn DeskSubject) {
    let desk = subject.desk_store();
    let first = sample_account("one", 1, "a@b");
    assert_eq!(add_account(&*desk, &first).await, Err(DeskStoreError::Missing("site")));
    add_sites(&*desk, &["one", "two"]).await;
    assert_eq!(add_account(&*desk, &first).await, Ok(()));
    assert_eq!(desk.find_account(&first.site, first.id).await, Ok(Some(first.clone())));
    assert_eq!(desk.find_account_by_email(&first.site, "a@b").await, Ok(Some(first.clone())));
    assert_eq!(desk.list_accounts(&first.site).await, Ok(vec![first.clone()]));
    let other_site = site_id("two");
    assert_eq!(desk.find_account(&other_site, first.id).await, Ok(None));
    assert_eq!(desk.find_account_by_email(&other_site, "a@b").await, Ok(None));
    assert_eq!(desk.list_accounts(&other_site).await, Ok(Vec::new()));
}

/// An id is unique everywhere; an address is unique within its site.
pub async fn email_is_unique_within_site(subject: &mut dyn DeskSubject) {
    let desk = subject.desk_store();
    add_sites(&*desk, &["one", "two"]).await;
    let first = sample_account("one", 1, "a@b");
    assert_eq!(add_account(&*desk, &first).await, Ok(()));
    assert_eq!(add_account(&*desk, &first).await, Err(ACCOUNT_TAKEN));
    assert_eq!(add_account(&*desk, &sample_account("one", 2, "a@b")).await, Err(ACCOUNT_TAKEN));
    assert_eq!(add_account(&*desk, &sample_account("two", 1, "c@d")).await, Err(ACCOUNT_TAKEN));
    assert_eq!(add_account(&*desk, &sample_account("two", 3, "a@b")).await, Ok(()));
    assert_eq!(add_account(&*desk, &sample_account("one", 4, "A@b")).await, Ok(()));
    assert_eq!(desk.find_account(&first.site, first.id).await, Ok(Some(first)));
}

/// The others get the error `Taken`.
pub async fn one_of_concurrent_accounts_gets_email(subject: &mut dyn DeskSubject) {
    let desk = subject.desk_store();
    add_sites(&*desk, &["one"]).await;
    let rivals: Vec<AgentAccount> = (1..9).map(|n| sample_account("one", n, "a@b")).collect();
    let outcomes = join_all(rivals.iter().map(|rival| add_account(&*desk, rival))).await;
    let winners: Vec<usize> = (0..rivals.len()).filter(|n| outcomes[*n] == Ok(())).collect();
    assert_eq!(winners.len(), 1, "{outcomes:?}");
    let refused_count = outcomes.iter().filter(|outcome| **outcome == Err(ACCOUNT_TAKEN)).count();
    assert_eq!(refused_count, rivals.len() - 1, "{outcomes:?}");
    assert_eq!(desk.list_accounts(&site_id("one")).await, Ok(vec![rivals[winners[0]].clone()]));
}

/// By the bytes of the address, whatever the order of a language is.
pub async fn accounts_are_sorted_by_email(subject: &mut dyn DeskSubject) {
    let desk = subject.desk_store();
    add_sites(&*desk, &["one", "two"]).await;
    let addresses = ["é@x", "b@x", "a.b@x", "a@x", "a-b@x", "a_b@x", "a1@x", "Z@x"];
    for (n, address) in (1..).zip(addresses) {
        assert_eq!(add_account(&*desk, &sample_account("one", n, address)).await, Ok(()));
    }
    assert_eq!(add_account(&*desk, &sample_account("two", 99, "a@x")).await, Ok(()));
    let stored = desk.list_accounts(&site_id("one")).await.expect("readable");
    let stored: Vec<&str> = stored.iter().map(|account| account.email.as_str()).collect();
    let mut sorted = addresses;
    sorted.sort_unstable();
    assert_eq!(stored, sorted);
}

/// Every field is kept, also after a crash.
pub async fn all_account_fields_survive_crash(subject: &mut dyn DeskSubject) {
    add_sites(&*subject.desk_store(), &["one"]).await;
    let accounts: Vec<AgentAccount> = (1_u8..)
        .zip(HARD_TO_ENCODE_TEXTS)
        .map(|(n, text)| AgentAccount {
            role: if n % 2 == 0 { UserRole::Agent } else { UserRole::Supervisor },
            profile: sample_profile(n, text),
            disabled: n % 2 == 0,
            ..sample_account("one", u128::MAX - u128::from(n), text)
        })
        .collect();
    let hash = |account: &AgentAccount| account.email.repeat(9);
    for account in &accounts {
        let added = subject.desk_store().add_account(account.clone(), hash(account)).await;
        assert_eq!(added, Ok(()));
    }
    for _ in 0..2 {
        subject.crash_and_reopen_store().await;
        let desk = subject.desk_store();
        for account in &accounts {
            assert_eq!(
                desk.find_account(&account.site, account.id).await,
                Ok(Some(account.clone()))
            );
            let found = desk.find_account_and_password_hash(&account.site, &account.email).await;
            assert_eq!(found, Ok(Some((account.clone(), hash(account)))));
        }
    }
}

fn sample_profile(n: u8, name: &str) -> AgentProfile {
    let queue = |n: u8| format!("queue-{n}").parse().expect("a queue");
    let skill = |n: u8| {
        let skill = format!("skill-{n}").parse().expect("a skill");
        (skill, SkillLevel::try_from(n % 5 + 1).expect("a level"))
    };
    let languages =
        (0..n % 3).filter_map(|n| Language::from_tag(["de", "gsw"][usize::from(n % 2)]));
    AgentProfile {
        name: name.into(),
        capacity: if n == 1 { u32::MAX } else { 0 },
        queues: (0..n % 3).map(queue).collect(),
        supervisor: n % 2 == 1,
        skills: (0..n % 4).map(skill).collect(),
        languages: languages.collect(),
        queue_limits: (0..n % 3).map(|n| (queue(n), u32::from(n) + 1)).collect(),
        bot: false,
    }
}

/// Changes this account of this site and nothing else.
pub async fn account_change_keeps_email_and_password(subject: &mut dyn DeskSubject) {
    let desk = subject.desk_store();
    add_sites(&*desk, &["one", "two"]).await;
    let (first, second) = (sample_account("one", 1, "a@b"), sample_account("one", 2, "c@d"));
    assert_eq!(add_account(&*desk, &first).await, Ok(()));
    assert_eq!(add_account(&*desk, &second).await, Ok(()));
    let changed =
        AgentAccount { profile: sample_profile(5, "Ö'Neil"), disabled: true, ..first.clone() };
    let missing = Err(DeskStoreError::Missing("account"));
    let on_other_site = AgentAccount { site: site_id("two"), ..changed.clone() };
    assert_eq!(desk.change_account(on_other_site).await, missing);
    assert_eq!(desk.change_account(sample_account("one", 3, "e@f")).await, missing);
    let with_other_email =
        AgentAccount { email: "x@y".into(), token_generation: 7, ..changed.clone() };
    for _ in 0..2 {
        assert_eq!(desk.change_account(with_other_email.clone()).await, Ok(()));
    }
    drop(desk);
    subject.crash_and_reopen_store().await;
    assert_eq!(
        subject.desk_store().list_accounts(&site_id("one")).await,
        Ok(vec![changed, second])
    );
}

/// Changes the password of this account and nothing else.
pub async fn password_change_affects_only_one_account(subject: &mut dyn DeskSubject) {
    let desk = subject.desk_store();
    add_sites(&*desk, &["one", "two"]).await;
    let (first, second) = (sample_account("one", 1, "a@b"), sample_account("one", 2, "c@d"));
    assert_eq!(add_account(&*desk, &first).await, Ok(()));
    assert_eq!(add_account(&*desk, &second).await, Ok(()));
    let missing = Err(DeskStoreError::Missing("account"));
    assert_eq!(desk.set_password_hash(&site_id("two"), first.id, "x".into()).await, missing);
    assert_eq!(desk.set_password_hash(&first.site, agent_id(3), "x".into()).await, missing);
    for _ in 0..2 {
        assert_eq!(desk.set_password_hash(&first.site, first.id, "x".into()).await, Ok(()));
    }
    drop(desk);
    subject.crash_and_reopen_store().await;
    let changed = AgentAccount { token_generation: 1, ..first };
    let desk = subject.desk_store();
    let found = desk.find_account_and_password_hash(&site_id("one"), "a@b").await;
    assert_eq!(found, Ok(Some((changed.clone(), "x".into()))));
    assert_eq!(desk.list_accounts(&site_id("one")).await, Ok(vec![changed, second]));
}

/// The generation rises with each new password or role, when the account is disabled, and on
/// request. It never falls, whatever an older copy of the account contains.
pub async fn token_generation_never_falls(subject: &mut dyn DeskSubject) {
    let desk = subject.desk_store();
    add_sites(&*desk, &["one", "two"]).await;
    let enabled = AgentAccount { disabled: false, ..sample_account("one", 1, "a@b") };
    let (site, id) = (enabled.site.clone(), enabled.id);
    assert_eq!(add_account(&*desk, &enabled).await, Ok(()));
    assert_eq!(add_account(&*desk, &sample_account("one", 2, "c@d")).await, Ok(()));
    let missing = Err(DeskStoreError::Missing("account"));
    assert_eq!(desk.revoke_account_tokens(&site_id("two"), id).await, missing);
    assert_eq!(desk.revoke_account_tokens(&site, agent_id(3)).await, missing);
    assert_eq!(desk.list_token_generations(&site).await, Ok(BTreeMap::new()));

    assert_eq!(desk.revoke_account_tokens(&site, id).await, Ok(1));
    assert_eq!(desk.revoke_account_tokens(&site, id).await, Ok(2));
    // A changed name does not affect the account's tokens.
    let named = AgentAccount { profile: sample_profile(5, "Ada"), ..enabled.clone() };
    assert_eq!(desk.change_account(named).await, Ok(()));
    assert_eq!(desk.list_token_generations(&site).await, Ok(BTreeMap::from([(id, 2)])));
    let disabled = AgentAccount { disabled: true, ..enabled.clone() };
    for (change, generation) in [
        (disabled.clone(), 3),
        (disabled, 3),
        (enabled.clone(), 3),
        (AgentAccount { role: UserRole::Agent, ..enabled.clone() }, 4),
        (enabled, 5),
    ] {
        assert_eq!(desk.change_account(change).await, Ok(()));
        assert_eq!(
            desk.list_token_generations(&site).await,
            Ok(BTreeMap::from([(id, generation)]))
        );
    }
    for generation in [6, 6] {
        assert_eq!(desk.set_password_hash(&site, id, "other".into()).await, Ok(()));
        assert_eq!(
            desk.list_token_generations(&site).await,
            Ok(BTreeMap::from([(id, generation)]))
        );
    }
    drop(desk);
    subject.crash_and_reopen_store().await;
    let desk = subject.desk_store();
    let stored = desk.find_account(&site, id).await.map(|found| found.map(|a| a.token_generation));
    assert_eq!(stored, Ok(Some(6)));
    assert_eq!(desk.list_token_generations(&site_id("two")).await, Ok(BTreeMap::new()));
}
