//! Tests of the history of configurations, images and seen origins.

use super::{
    DeskSubject, add_account, add_sites, agent_id, sample_account, sample_site, site_id,
    site_version_conflict,
};
use crate::desk::{DeskStore, DeskStoreError, Versioned};
use crate::site_setup::{ConfigChange, StoredConfigVersion};
use frontdesk_core::principal::UserRole;
use frontdesk_core::site::history::ConfigVersion;
use frontdesk_core::site::images::{ImageId, ImageKey};
use frontdesk_core::site::{AgentAccount, SiteConfig};
use frontdesk_core::time::Timestamp;

/// Change `number` of the site `one`. Its document has 10 bytes.
fn sample_change(number: u32) -> ConfigChange {
    let value = SiteConfig { title: format!("Title {number}"), ..sample_site("one", "pk_one") };
    let version = ConfigVersion {
        number,
        created_at: Timestamp::from_millis(5),
        author: Some((&sample_account("one", 1, "a@b")).into()),
        change_lines: vec!["~ title: \0 -> 🪑".into()],
    };
    ConfigChange {
        site: Versioned { version: number.into(), value },
        changed_accounts: Vec::new(),
        new_accounts: Vec::new(),
        history_entry: StoredConfigVersion { version, document: "\"größer\"".into() },
    }
}

async fn version_numbers(desk: &dyn DeskStore, before: u32, limit: u32) -> Vec<u32> {
    let versions = desk.list_config_versions(&site_id("one"), before, limit).await;
    versions.expect("a list").iter().map(|version| version.number).collect()
}

pub async fn config_change_is_stored_whole_or_not_at_all(subject: &mut dyn DeskSubject) {
    let (desk, one) = (subject.desk_store(), site_id("one"));
    add_sites(&*desk, &["one", "two"]).await;
    let (old, new) = (sample_account("one", 1, "a@b"), sample_account("one", 2, "c@d"));
    assert_eq!(add_account(&*desk, &old).await, Ok(()));
    let demoted = AgentAccount { role: UserRole::Agent, ..old.clone() };
    let change = |number, new: &AgentAccount| ConfigChange {
        changed_accounts: vec![demoted.clone()],
        new_accounts: vec![(new.clone(), "hash".into())],
        ..sample_change(number)
    };

    assert_eq!(desk.commit_config_change(change(2, &new)).await, Err(site_version_conflict(1)));
    let refused = desk.commit_config_change(change(1, &sample_account("one", 2, "a@b"))).await;
    assert!(matches!(refused, Err(DeskStoreError::Taken(_))), "{refused:?}");
    assert_eq!(desk.list_accounts(&one).await, Ok(vec![old]));
    assert_eq!(desk.find_config_version(&one, None).await, Ok(None));

    assert_eq!(desk.commit_config_change(change(1, &new)).await, Ok(()));
    drop(desk);
    subject.crash_and_reopen_store().await;
    let desk = subject.desk_store();
    let ConfigChange { site, history_entry, .. } = sample_change(1);
    assert_eq!(desk.find_site(&one).await, Ok(Some(Versioned { version: 2, ..site })));
    let demoted = AgentAccount { token_generation: 1, ..demoted };
    assert_eq!(desk.list_accounts(&one).await, Ok(vec![demoted, new.clone()]));
    let with_hash = desk.find_account_and_password_hash(&one, "c@d").await;
    assert_eq!(with_hash, Ok(Some((new, "hash".into()))));
    assert_eq!(desk.find_config_version(&one, Some(1)).await, Ok(Some(history_entry)));
    assert_eq!(desk.find_config_version(&site_id("two"), Some(1)).await, Ok(None));
}

pub async fn config_history_is_limited_by_count_and_bytes(subject: &mut dyn DeskSubject) {
    let (desk, one) = (subject.desk_store(), site_id("one"));
    add_sites(&*desk, &["one"]).await;
    for number in 1..=5 {
        assert_eq!(desk.commit_config_change(sample_change(number)).await, Ok(()));
    }
    assert_eq!(version_numbers(&*desk, 4, 2).await, [3, 2]);
    for (count, bytes, kept) in [(4, 100, vec![5, 4, 3, 2]), (4, 29, vec![5, 4]), (4, 1, vec![5])] {
        assert_eq!(desk.remove_old_config_versions(&one, count, bytes).await, Ok(()));
        assert_eq!(version_numbers(&*desk, u32::MAX, 10).await, kept);
    }
    assert_eq!(desk.find_config_version(&one, Some(4)).await, Ok(None));
    let newest = desk.find_config_version(&one, None).await;
    assert_eq!(newest, Ok(Some(sample_change(5).history_entry)));
}

pub async fn image_is_kept_while_any_site_has_it(subject: &mut dyn DeskSubject) {
    let (desk, one, two) = (subject.desk_store(), site_id("one"), site_id("two"));
    add_sites(&*desk, &["one", "two"]).await;
    let (at, picture) = (Timestamp::from_millis, ImageKey::AgentPicture(agent_id(1)));
    let [first, second] = [1, 2].map(|n| ImageKey::Uploaded(ImageId(n)));
    for (site, key, byte) in [
        (&one, first, 1),
        (&two, first, 1),
        (&one, second, 2),
        (&one, picture, 3),
        (&one, picture, 4),
    ] {
        assert_eq!(desk.put_image(site, key, vec![0, byte], at(byte.into())).await, Ok(()));
    }
    assert_eq!(desk.find_image(picture).await, Ok(Some(vec![0, 4])));
    assert_eq!(desk.mark_image_used(&one, ImageId(1), at(9)).await, Ok(()));
    let listed = desk.list_uploaded_images(&one).await;
    assert_eq!(listed, Ok(vec![(ImageId(1), at(9)), (ImageId(2), at(2))]));
    for (site, found) in [(&one, Some(vec![0, 1])), (&two, None)] {
        assert_eq!(desk.remove_image(site, first).await, Ok(()));
        assert_eq!(desk.find_image(first).await, Ok(found));
    }
}

pub async fn only_latest_seen_origins_are_kept(subject: &mut dyn DeskSubject) {
    let (desk, one, two) = (subject.desk_store(), site_id("one"), site_id("two"));
    add_sites(&*desk, &["one", "two"]).await;
    let at = Timestamp::from_millis;
    for (site, origin, time) in
        [(&two, "z", 1), (&one, "a", 2), (&one, "b", 3), (&one, "a", 4), (&one, "c", 5)]
    {
        assert_eq!(desk.put_seen_origin(site, origin.into(), at(time), 2).await, Ok(()));
    }
    assert_eq!(
        desk.list_seen_origins(&one).await,
        Ok(vec![("c".into(), at(5)), ("a".into(), at(4))])
    );
    assert_eq!(desk.list_seen_origins(&two).await, Ok(vec![("z".into(), at(1))]));
}
