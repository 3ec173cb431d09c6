//! Tests the history of configurations on both databases.

use super::store::{ConfigChange, StoredConfigVersion};
use crate::access::accounts::store_tests::{add_account, sample_account};
use crate::shared::store::{DeskStore, TestDeskStore};
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::history::ConfigVersion;
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_desk_store::conformance::desk::{add_sites, sample_site};
use frontdesk_desk_store::desk::{DeskStoreError, Versioned};
use frontdesk_store::conformance::sample_data::site_id;

frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS;
    config_change_is_stored_whole_or_not_at_all,
    config_change_stores_each_of_many_accounts,
    config_history_is_limited_by_count_and_bytes,
);

/// Change `number` of the site `one`. Its document has 10 bytes.
fn sample_change(number: u32) -> ConfigChange {
    let value = SiteConfig { title: format!("Title {number}"), ..sample_site("one", "pk_one") };
    let version = ConfigVersion {
        is_restore: false,
        number,
        created_at: Timestamp::from_millis(5),
        author: Some((&sample_account("one", 1, "a@b")).into()),
        change_lines: vec!["~ title: \0 -> 🪑".into()],
    };
    ConfigChange {
        site: Versioned { version: number.into(), value },
        changed_accounts: Vec::new(),
        with_changed_queues: Vec::new(),
        new_accounts: Vec::new(),
        history_entry: StoredConfigVersion { version, document: "\"größer\"".into() },
    }
}

async fn version_numbers(desk: &DeskStore, before: u32, limit: u32) -> Vec<u32> {
    let versions = desk.list_config_versions(&site_id("one"), before, limit).await;
    versions.expect("a list").iter().map(|version| version.number).collect()
}

async fn config_change_is_stored_whole_or_not_at_all(desk: &mut TestDeskStore) {
    let one = site_id("one");
    add_sites(desk, &["one", "two"]).await;
    let old = sample_account("one", 1, "a@b");
    let new = sample_account("one", 2, "c@d");
    assert_eq!(add_account(desk, &old).await, Ok(()));
    let demoted = AgentAccount { role: UserRole::Agent, ..old.clone() };
    let change = |number, new: &AgentAccount| ConfigChange {
        changed_accounts: vec![demoted.clone()],
        new_accounts: vec![(new.clone(), "hash".into())],
        ..sample_change(number)
    };

    let conflict = DeskStoreError::VersionConflict { entity: "site", stored_version: 1 };
    assert_eq!(desk.commit_config_change(change(2, &new)).await, Err(conflict));
    let rejected = desk.commit_config_change(change(1, &sample_account("one", 2, "a@b"))).await;
    assert!(matches!(rejected, Err(DeskStoreError::Taken(_))), "{rejected:?}");
    assert_eq!(desk.list_accounts(&one).await, Ok(vec![old]));
    assert_eq!(desk.find_config_version(&one, None).await, Ok(None));

    assert_eq!(desk.commit_config_change(change(1, &new)).await, Ok(()));
    desk.crash_and_reopen().await;
    let ConfigChange { site, history_entry, .. } = sample_change(1);
    assert_eq!(desk.find_site(&one).await, Ok(Some(Versioned { version: 2, ..site })));
    let demoted = AgentAccount { token_generation: 1, ..demoted };
    assert_eq!(desk.list_accounts(&one).await, Ok(vec![demoted, new.clone()]));
    let with_hash = desk.find_account_and_password_hash(&one, "c@d").await;
    assert_eq!(with_hash, Ok(Some((new, "hash".into()))));
    assert_eq!(desk.find_config_version(&one, Some(1)).await, Ok(Some(history_entry)));
    assert_eq!(desk.find_config_version(&site_id("two"), Some(1)).await, Ok(None));
}

async fn config_change_stores_each_of_many_accounts(desk: &mut TestDeskStore) {
    add_sites(desk, &["one"]).await;
    let mut accounts =
        [(1, "a@b"), (2, "c@d"), (3, "e@f")].map(|(n, at)| sample_account("one", n, at));
    let new_accounts = accounts.iter().map(|account| (account.clone(), "hash".into())).collect();
    let added = desk.commit_config_change(ConfigChange { new_accounts, ..sample_change(1) }).await;
    accounts[0].profile.name = "Renamed".into();
    accounts[1].disabled = false;
    let change = ConfigChange {
        changed_accounts: accounts[..2].to_vec(),
        with_changed_queues: vec![accounts[1].id],
        ..sample_change(2)
    };
    assert_eq!((added, desk.commit_config_change(change).await), (Ok(()), Ok(())));
    assert_eq!(desk.list_accounts(&site_id("one")).await, Ok(accounts.to_vec()));

    let assignees = desk.list_possible_assignees(&site_id("one")).await.expect("a list");
    assert_eq!(assignees[&accounts[1].id].queues_changed_at, Timestamp::from_millis(5));
}

async fn config_history_is_limited_by_count_and_bytes(desk: &mut TestDeskStore) {
    let one = site_id("one");
    add_sites(desk, &["one"]).await;
    for number in 1..=5 {
        assert_eq!(desk.commit_config_change(sample_change(number)).await, Ok(()));
    }
    assert_eq!(version_numbers(desk, 4, 2).await, [3, 2]);
    for (count, bytes, kept) in [(4, 100, vec![5, 4, 3, 2]), (4, 29, vec![5, 4]), (4, 1, vec![5])] {
        assert_eq!(desk.remove_old_config_versions(&one, count, bytes).await, Ok(()));
        assert_eq!(version_numbers(desk, u32::MAX, 10).await, kept);
    }
    assert_eq!(desk.find_config_version(&one, Some(4)).await, Ok(None));
    let newest = desk.find_config_version(&one, None).await;
    assert_eq!(newest, Ok(Some(sample_change(5).history_entry)));
}
