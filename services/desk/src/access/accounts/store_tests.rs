//! Tests the tables of accounts and password links on both databases.

use crate::shared::store::{DeskStore, TestDeskStore};
use frontdesk_core::ids::AgentId;
use frontdesk_core::language::Language;
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::password_link::{LinkPurpose, PasswordLinkRecord};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_store::conformance::desk::{HARD_TO_ENCODE_TEXTS, add_sites};
use frontdesk_desk_store::desk::DeskStoreError::Missing;
use frontdesk_desk_store::desk::{DeskStoreError, StoreResult};
use frontdesk_presence_core::AgentProfile;
use frontdesk_presence_core::skills::SkillLevel;
use frontdesk_store::conformance::sample_data::site_id;
use futures::future::join_all;
use std::collections::BTreeMap;
use uuid::Uuid;

frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS;
    accounts_are_visible_only_in_their_site,
    email_is_unique_within_site,
    one_of_concurrent_accounts_gets_email,
    accounts_are_sorted_by_email,
    all_account_fields_survive_crash,
    account_change_keeps_email_and_password,
    password_change_affects_only_one_account,
    token_generation_never_falls,
    accounts_with_email_are_found_in_all_sites,
    name_change_undoes_no_other_change,
    password_link_works_once,
    password_link_ends_with_its_generation,
);

const EMAIL: &str = "zoe@example.com";
const ACCOUNT_TAKEN: DeskStoreError = DeskStoreError::Taken("account");

pub(crate) fn agent_id(n: u128) -> AgentId {
    AgentId::from_uuid(Uuid::from_u128(n))
}

pub(crate) fn sample_account(site: &str, n: u128, email: &str) -> AgentAccount {
    AgentAccount {
        id: agent_id(n),
        site: site_id(site),
        email: email.into(),
        role: UserRole::Supervisor,
        profile: AgentProfile {
            name: "Zoë".into(),
            capacity: 3,
            queues: vec!["general".parse().expect("a queue"), "sales".parse().expect("a queue")],
            supervisor: true,
            ..AgentProfile::default()
        },
        disabled: true,
        token_generation: 0,
        sign_ins: Default::default(),
    }
}

/// The password does not matter.
pub(crate) async fn add_account(desk: &DeskStore, account: &AgentAccount) -> StoreResult<()> {
    desk.add_account(account.clone(), "$argon2id$".into()).await
}

/// Adds the sites `one` and `two`. Both accounts belong to `one`.
pub(crate) async fn add_two_accounts(desk: &DeskStore) -> [AgentAccount; 2] {
    add_sites(desk, &["one", "two"]).await;
    let accounts = [sample_account("one", 1, "a@b"), sample_account("one", 2, "c@d")];
    for account in &accounts {
        assert_eq!(add_account(desk, account).await, Ok(()));
    }
    accounts
}

/// An account of one site does not exist for another site.
async fn accounts_are_visible_only_in_their_site(desk: &mut TestDeskStore) {
    let first = sample_account("one", 1, "a@b");
    assert_eq!(add_account(desk, &first).await, Err(Missing("site")));
    add_sites(desk, &["one", "two"]).await;
    assert_eq!(add_account(desk, &first).await, Ok(()));
    assert_eq!(desk.find_account(&first.site, first.id).await, Ok(Some(first.clone())));
    assert_eq!(desk.find_account_by_email(&first.site, "a@b").await, Ok(Some(first.clone())));
    assert_eq!(desk.list_accounts(&first.site).await, Ok(vec![first.clone()]));
    let other_site = site_id("two");
    assert_eq!(desk.find_account(&other_site, first.id).await, Ok(None));
    assert_eq!(desk.find_account_by_email(&other_site, "a@b").await, Ok(None));
    assert_eq!(desk.find_account_by_email(&first.site, "a@b\0").await, Ok(None));
    assert_eq!(desk.list_accounts(&other_site).await, Ok(Vec::new()));
}

/// An id is unique everywhere; an address is unique within its site.
async fn email_is_unique_within_site(desk: &mut TestDeskStore) {
    add_sites(desk, &["one", "two"]).await;
    let first = sample_account("one", 1, "a@b");
    assert_eq!(add_account(desk, &first).await, Ok(()));
    assert_eq!(add_account(desk, &first).await, Err(ACCOUNT_TAKEN));
    assert_eq!(add_account(desk, &sample_account("one", 2, "a@b")).await, Err(ACCOUNT_TAKEN));
    assert_eq!(add_account(desk, &sample_account("two", 1, "c@d")).await, Err(ACCOUNT_TAKEN));
    assert_eq!(add_account(desk, &sample_account("two", 3, "a@b")).await, Ok(()));
    assert_eq!(add_account(desk, &sample_account("one", 4, "A@b")).await, Ok(()));
    assert_eq!(desk.find_account(&first.site, first.id).await, Ok(Some(first)));
}

/// The others get the error `Taken`.
async fn one_of_concurrent_accounts_gets_email(desk: &mut TestDeskStore) {
    add_sites(desk, &["one"]).await;
    let rivals: Vec<AgentAccount> = (1..9).map(|n| sample_account("one", n, "a@b")).collect();
    let outcomes = join_all(rivals.iter().map(|rival| add_account(desk, rival))).await;
    let winners: Vec<usize> = (0..rivals.len()).filter(|n| outcomes[*n] == Ok(())).collect();
    assert_eq!(winners.len(), 1, "{outcomes:?}");
    let rejected_count = outcomes.iter().filter(|outcome| **outcome == Err(ACCOUNT_TAKEN)).count();
    assert_eq!(rejected_count, rivals.len() - 1, "{outcomes:?}");
    assert_eq!(desk.list_accounts(&site_id("one")).await, Ok(vec![rivals[winners[0]].clone()]));
}

/// By the bytes of the address, whatever the order of a language is.
async fn accounts_are_sorted_by_email(desk: &mut TestDeskStore) {
    add_sites(desk, &["one", "two"]).await;
    let addresses = ["é@x", "b@x", "a.b@x", "a@x", "a-b@x", "a_b@x", "a1@x", "Z@x"];
    for (n, address) in (1..).zip(addresses) {
        assert_eq!(add_account(desk, &sample_account("one", n, address)).await, Ok(()));
    }
    assert_eq!(add_account(desk, &sample_account("two", 99, "a@x")).await, Ok(()));
    let stored = desk.list_accounts(&site_id("one")).await.expect("readable");
    let stored: Vec<&str> = stored.iter().map(|account| account.email.as_str()).collect();
    let mut sorted = addresses;
    sorted.sort_unstable();
    assert_eq!(stored, sorted);
}

/// Every field is kept, also after a crash.
async fn all_account_fields_survive_crash(desk: &mut TestDeskStore) {
    add_sites(desk, &["one"]).await;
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
        let added = desk.add_account(account.clone(), hash(account)).await;
        assert_eq!(added, Ok(()));
    }

    for _ in 0..2 {
        desk.crash_and_reopen().await;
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
async fn account_change_keeps_email_and_password(desk: &mut TestDeskStore) {
    let [first, second] = add_two_accounts(desk).await;
    let changed =
        AgentAccount { profile: sample_profile(5, "Ö'Neil"), disabled: true, ..first.clone() };
    let missing = Err(Missing("account"));
    let on_other_site = AgentAccount { site: site_id("two"), ..changed.clone() };
    assert_eq!(desk.change_account(on_other_site).await, missing);
    assert_eq!(desk.change_account(sample_account("one", 3, "e@f")).await, missing);
    let with_other_email =
        AgentAccount { email: "x@y".into(), token_generation: 7, ..changed.clone() };
    for _ in 0..2 {
        assert_eq!(desk.change_account(with_other_email.clone()).await, Ok(()));
    }
    desk.crash_and_reopen().await;
    assert_eq!(desk.list_accounts(&site_id("one")).await, Ok(vec![changed, second]));
}

/// Changes the password of this account and nothing else.
async fn password_change_affects_only_one_account(desk: &mut TestDeskStore) {
    let [first, second] = add_two_accounts(desk).await;
    let missing = Err(Missing("account"));
    assert_eq!(desk.set_password_hash(&site_id("two"), first.id, "x".into()).await, missing);
    assert_eq!(desk.set_password_hash(&first.site, agent_id(3), "x".into()).await, missing);
    for _ in 0..2 {
        assert_eq!(desk.set_password_hash(&first.site, first.id, "x".into()).await, Ok(()));
    }
    desk.crash_and_reopen().await;
    let changed = AgentAccount { token_generation: 1, ..first };
    let found = desk.find_account_and_password_hash(&site_id("one"), "a@b").await;
    assert_eq!(found, Ok(Some((changed.clone(), "x".into()))));
    assert_eq!(desk.list_accounts(&site_id("one")).await, Ok(vec![changed, second]));
}

async fn list_generations(desk: &DeskStore, site: &str) -> StoreResult<BTreeMap<AgentId, u32>> {
    let revocations = desk.list_token_revocations(&site_id(site)).await?;
    Ok(revocations.into_iter().map(|(id, revoked)| (id, revoked.generation)).collect())
}

/// The generation rises with each new password or role, when the account is disabled, and on
/// request. It never falls, whatever an older copy of the account contains.
async fn token_generation_never_falls(desk: &mut TestDeskStore) {
    add_sites(desk, &["one", "two"]).await;
    let enabled = AgentAccount { disabled: false, ..sample_account("one", 1, "a@b") };
    let site = enabled.site.clone();
    let id = enabled.id;
    assert_eq!(add_account(desk, &enabled).await, Ok(()));
    assert_eq!(add_account(desk, &sample_account("one", 2, "c@d")).await, Ok(()));
    let missing = Err(Missing("account"));
    assert_eq!(desk.revoke_account_tokens(&site_id("two"), id).await, missing);
    assert_eq!(desk.revoke_account_tokens(&site, agent_id(3)).await, missing);
    assert_eq!(list_generations(desk, "one").await, Ok(BTreeMap::new()));

    assert_eq!(desk.revoke_account_tokens(&site, id).await, Ok(1));
    assert_eq!(desk.revoke_account_tokens(&site, id).await, Ok(2));
    // A changed name does not affect the account's tokens.
    let named = AgentAccount { profile: sample_profile(5, "Ada"), ..enabled.clone() };
    assert_eq!(desk.change_account(named).await, Ok(()));
    assert_eq!(list_generations(desk, "one").await, Ok(BTreeMap::from([(id, 2)])));
    let disabled = AgentAccount { disabled: true, ..enabled.clone() };
    for (change, generation) in [
        (disabled.clone(), 3),
        (disabled, 3),
        (enabled.clone(), 3),
        (AgentAccount { role: UserRole::Agent, ..enabled.clone() }, 4),
        (enabled, 5),
    ] {
        assert_eq!(desk.change_account(change).await, Ok(()));
        assert_eq!(list_generations(desk, "one").await, Ok(BTreeMap::from([(id, generation)])));
    }
    for generation in [6, 6] {
        assert_eq!(desk.set_password_hash(&site, id, "other".into()).await, Ok(()));
        assert_eq!(list_generations(desk, "one").await, Ok(BTreeMap::from([(id, generation)])));
    }
    desk.crash_and_reopen().await;
    let stored = desk.find_account(&site, id).await.map(|found| found.map(|a| a.token_generation));
    assert_eq!(stored, Ok(Some(6)));
    assert_eq!(list_generations(desk, "two").await, Ok(BTreeMap::new()));
}

fn sample_link(token: u8, purpose: LinkPurpose) -> PasswordLinkRecord {
    PasswordLinkRecord {
        site: site_id("one"),
        account: agent_id(1),
        token_hash: [token; 32],
        purpose,
        creator: Some(agent_id(2)),
        token_generation: 0,
        expires_at: Timestamp::from_millis(1_700_000_000_123),
    }
}

async fn accounts_with_email_are_found_in_all_sites(desk: &mut TestDeskStore) {
    add_sites(desk, &["one", "two"]).await;
    let newer = sample_account("one", 2, EMAIL);
    let older = sample_account("two", 1, EMAIL);
    for account in [&newer, &older, &sample_account("one", 3, "kim@example.com")] {
        assert_eq!(add_account(desk, account).await, Ok(()));
    }
    let expected = [older, newer].map(|account| (account, "$argon2id$".to_owned()));
    assert_eq!(desk.list_accounts_with_email(EMAIL, 9).await, Ok(expected.to_vec()));
    assert_eq!(desk.list_accounts_with_email(EMAIL, 1).await, Ok(expected[..1].to_vec()));
    assert_eq!(desk.list_accounts_with_email("a\0b", 9).await, Ok(Vec::new()));
}

async fn name_change_undoes_no_other_change(desk: &mut TestDeskStore) {
    add_sites(desk, &["one"]).await;
    let mut account = AgentAccount { disabled: false, ..sample_account("one", 1, EMAIL) };
    assert_eq!(add_account(desk, &account).await, Ok(()));
    account.profile.name = "Kim \"Ö\"".into();
    let mut outdated = account.clone();
    outdated.profile.capacity += 1;
    assert_eq!(desk.change_account_name(outdated).await, Ok(()));
    assert_eq!(desk.find_account(&account.site, account.id).await, Ok(Some(account.clone())));
    assert_eq!(desk.change_account(sample_account("one", 1, EMAIL)).await, Ok(()));
    assert_eq!(desk.change_account_name(account).await, Err(Missing("account")));
}

async fn password_link_works_once(desk: &mut TestDeskStore) {
    let one = site_id("one");
    add_sites(desk, &["one", "two"]).await;
    assert_eq!(add_account(desk, &sample_account("one", 1, EMAIL)).await, Ok(()));
    let first = sample_link(1, LinkPurpose::Reset);
    let second = sample_link(2, LinkPurpose::Invitation);
    let of_other_site = PasswordLinkRecord { site: site_id("two"), ..first.clone() };
    assert_eq!(desk.put_password_link(of_other_site).await, Err(Missing("account")));
    let requested = PasswordLinkRecord { creator: None, ..sample_link(3, LinkPurpose::Reset) };
    for link in [first, second.clone(), requested] {
        assert_eq!(desk.put_password_link(link.clone()).await, Ok(()));
        assert_eq!(desk.find_password_link(link.token_hash).await, Ok(Some(link)));
    }
    assert_eq!(desk.list_password_links(&one).await, Ok(vec![second]));
    assert_eq!(desk.list_password_links(&site_id("two")).await, Ok(Vec::new()));
    assert_eq!(
        desk.use_password_link(&one, [1; 32], "replaced".into()).await,
        Err(Missing("link"))
    );

    let use_link = || desk.use_password_link(&one, [2; 32], "new".into());
    let results: [_; 2] = tokio::join!(use_link(), use_link()).into();
    assert!(results.contains(&Ok(1)) && results.contains(&Err(Missing("link"))), "{results:?}");
    let stored = desk.find_account_and_password_hash(&one, EMAIL).await;
    assert_eq!(stored.map(|found| found.map(|(_, hash)| hash)), Ok(Some("new".into())));
    assert_eq!(desk.find_password_link([2; 32]).await, Ok(None));
}

async fn password_link_ends_with_its_generation(desk: &mut TestDeskStore) {
    add_sites(desk, &["one"]).await;
    assert_eq!(add_account(desk, &sample_account("one", 1, EMAIL)).await, Ok(()));
    assert_eq!(desk.put_password_link(sample_link(1, LinkPurpose::Reset)).await, Ok(()));
    assert_eq!(desk.revoke_account_tokens(&site_id("one"), agent_id(1)).await, Ok(1));
    assert_eq!(
        desk.use_password_link(&site_id("one"), [1; 32], "new".into()).await,
        Err(Missing("link"))
    );
}

#[tokio::test]
async fn lost_answer_counts_as_success_only_if_the_account_was_added() {
    let (desk, proxy) = TestDeskStore::on_postgres_behind_proxy(crate::DESK_SCHEMAS).await;
    add_sites(&desk, &["one"]).await;
    let add = async |id, n| add_account(&desk, &sample_account("one", id, &format!("{n}@x"))).await;
    assert_eq!(proxy.lose_third_answer(async |n| add(n.into(), n).await).await, Ok(()));
    let rejected = proxy.lose_third_answer(async |n| add(9, n).await).await;
    assert!(matches!(rejected, Err(DeskStoreError::Unavailable(_))), "{rejected:?}");
}
