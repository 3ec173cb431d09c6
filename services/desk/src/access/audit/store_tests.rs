//! Tests the audit log on both databases: order, pages, and the refusal of every change.

use crate::access::accounts::store_tests::agent_id;
use crate::shared::store::{DeskStore, TestDeskStore};
use frontdesk_core::ids::AuditId;
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::audit::{
    AuditAction, AuditActorFilter, AuditAuthor, AuditEntry, AuditQuery,
};
use frontdesk_desk_store::conformance::desk::{HARD_TO_ENCODE_TEXTS, add_sites};
use frontdesk_desk_store::desk::DeskStoreError;
use frontdesk_store::conformance::sample_data::site_id;
use uuid::Uuid;

frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS;
    repeated_audit_entry_is_stored_once,
    audit_entries_are_paged_newest_first,
    audit_entries_are_filtered_by_each_condition,
    all_audit_entry_fields_survive_crash,
    audit_log_rejects_updates_and_deletions,
);

pub(super) fn sample_audit_entry(site: &str, n: u128, at_ms: u64) -> AuditEntry {
    let author = AuditAuthor {
        at: Timestamp::from_millis(at_ms),
        id: agent_id(n % 2 + 1),
        name: format!("Supervisor {}", n % 2 + 1).into(),
        role: UserRole::Supervisor,
        network_address: "192.0.2.7".into(),
    };
    AuditEntry {
        id: AuditId::from_uuid(Uuid::from_u128(n)),
        site: site_id(site),
        author,
        action: AuditAction::WATCH,
        subject: format!("conversation {n}"),
        details: r#"{"why":"ä"}"#.into(),
    }
}

async fn read_entries_of_site_one(desk: &DeskStore) -> Vec<AuditEntry> {
    desk.list_audit_entries(AuditQuery::query_for_site(site_id("one"))).await.expect("readable")
}

/// An entry may be added repeatedly. Another entry with the same id is refused.
async fn repeated_audit_entry_is_stored_once(desk: &mut TestDeskStore) {
    let first = sample_audit_entry("one", 1, 1);
    add_sites(desk, &["one", "two"]).await;
    for _ in 0..3 {
        assert_eq!(desk.add_audit_entry(first.clone()).await, Ok(()));
    }
    let taken = Err(DeskStoreError::Taken("audit id"));
    let other = AuditEntry { action: AuditAction::READ_CONVERSATION, ..first.clone() };
    assert_eq!(desk.add_audit_entry(other).await, taken);
    assert_eq!(desk.add_audit_entry(sample_audit_entry("two", 1, 1)).await, taken);
    assert_eq!(read_entries_of_site_one(desk).await, [first]);
    assert_eq!(
        desk.list_audit_entries(AuditQuery::query_for_site(site_id("two"))).await,
        Ok(Vec::new())
    );
}

/// By time, then by id. Pages leave nothing out and repeat nothing.
async fn audit_entries_are_paged_newest_first(desk: &mut TestDeskStore) {
    add_sites(desk, &["one", "two"]).await;
    let mut added: Vec<AuditEntry> = [(1, 30), (2, 10), (3, 20), (4, 20), (5, 20), (6, 40)]
        .map(|(n, at)| sample_audit_entry("one", n, at))
        .into();
    for entry in &added {
        assert_eq!(desk.add_audit_entry(entry.clone()).await, Ok(()));
    }
    assert_eq!(desk.add_audit_entry(sample_audit_entry("two", 7, 25)).await, Ok(()));
    added.sort_by_key(|entry| std::cmp::Reverse(entry.position()));
    assert_eq!(read_entries_of_site_one(desk).await, added);

    let mut paged = Vec::new();
    loop {
        let before = paged.last().map(AuditEntry::position);
        let query = AuditQuery { before, limit: 2, ..AuditQuery::query_for_site(site_id("one")) };
        let page = desk.list_audit_entries(query).await.expect("readable");
        assert!(page.len() <= 2);
        if page.is_empty() {
            break;
        }
        paged.extend(page);
    }
    assert_eq!(paged, added);
}

/// Each condition alone, and all together.
async fn audit_entries_are_filtered_by_each_condition(desk: &mut TestDeskStore) {
    add_sites(desk, &["one"]).await;
    for n in 1..=6_u64 {
        let entry = sample_audit_entry("one", n.into(), n * 10);
        let action = if n <= 3 { AuditAction::WATCH } else { AuditAction::ASSIGN };
        assert_eq!(desk.add_audit_entry(AuditEntry { action, ..entry }).await, Ok(()));
    }

    let check = async |query: AuditQuery, numbers: &[u128]| {
        let entries = desk.list_audit_entries(query).await.expect("readable");
        let found: Vec<_> = entries.iter().map(|entry| entry.id.as_uuid().as_u128()).collect();
        assert_eq!(found, numbers);
    };
    let all = || AuditQuery::query_for_site(site_id("one"));
    let at = |millis| Some(Timestamp::from_millis(millis));
    let by_name = |name: &str| Some(AuditActorFilter::ByName(name.into()));
    let actor = Some(AuditActorFilter::ById(agent_id(2)));
    let action = Some(AuditAction::ASSIGN);
    check(AuditQuery { from: at(20), to: at(50), ..all() }, &[4, 3, 2]).await;
    check(AuditQuery { actor: actor.clone(), ..all() }, &[5, 3, 1]).await;
    check(AuditQuery { actor: by_name("Supervisor 1"), ..all() }, &[6, 4, 2]).await;
    check(AuditQuery { action: action.clone(), ..all() }, &[6, 5, 4]).await;
    check(AuditQuery { subject: Some("conversation 2".into()), ..all() }, &[2]).await;
    check(AuditQuery { actor, action, to: at(60), ..all() }, &[5]).await;

    for unknown_text in ["", "a\0b", "' OR ''='"] {
        check(AuditQuery { actor: by_name(unknown_text), ..all() }, &[]).await;
        check(AuditQuery { subject: Some(unknown_text.into()), ..all() }, &[]).await;
    }
}

/// Every field is kept, also after a crash.
async fn all_audit_entry_fields_survive_crash(desk: &mut TestDeskStore) {
    add_sites(desk, &["one"]).await;
    let mut entries: Vec<AuditEntry> = (1_u8..)
        .zip(HARD_TO_ENCODE_TEXTS)
        .map(|(n, text)| {
            let entry = sample_audit_entry("one", u128::MAX - u128::from(n), 0);
            let at = if n == 1 { i64::MAX as u64 - 1 } else { n.into() };
            let role = if n == 1 { UserRole::Agent } else { UserRole::Supervisor };
            let at = Timestamp::from_millis(at);
            let name = text.into();
            let network_address = text.into();
            let author = AuditAuthor { at, name, role, network_address, ..entry.author };
            AuditEntry { author, subject: text.into(), details: text.into(), ..entry }
        })
        .collect();
    for entry in &entries {
        assert_eq!(desk.add_audit_entry(entry.clone()).await, Ok(()));
    }

    entries.sort_by_key(|entry| std::cmp::Reverse(entry.position()));
    for _ in 0..2 {
        desk.crash_and_reopen().await;
        assert_eq!(read_entries_of_site_one(desk).await, entries);
    }
}

/// Adds two entries, and checks that these statements are refused even with direct access.
async fn assert_log_rejects(desk: &TestDeskStore, statements: &[&str]) {
    add_sites(desk, &["one"]).await;
    let entries = [sample_audit_entry("one", 2, 2), sample_audit_entry("one", 1, 1)];
    for entry in &entries {
        assert_eq!(desk.add_audit_entry(entry.clone()).await, Ok(()));
    }
    for sql in statements {
        let rejection = desk.execute_sql(sql).await.expect_err(sql);
        assert!(rejection.contains("audit log entries cannot be changed"), "{sql}: {rejection}");
    }
    assert_eq!(read_entries_of_site_one(desk).await, entries);
}

async fn audit_log_rejects_updates_and_deletions(desk: &mut TestDeskStore) {
    let update = "UPDATE audit SET details = '{}' WHERE at = 1";
    assert_log_rejects(desk, &[update, "DELETE FROM audit", "DELETE FROM audit WHERE at = 2"])
        .await;
}

#[tokio::test]
async fn sqlite_rejects_to_replace_entries() {
    let desk = TestDeskStore::on_sqlite(crate::DESK_SCHEMAS).await;
    assert_log_rejects(&desk, &["REPLACE INTO audit SELECT * FROM audit"]).await;
}

/// Follows the handbook: the protection is in force again after the removal.
#[tokio::test]
async fn on_postgres_only_the_owner_of_the_table_can_remove_entries() {
    let desk = TestDeskStore::on_postgres(crate::DESK_SCHEMAS).await;
    let as_replica = "SET session_replication_role = replica; DELETE FROM audit";
    let upsert = "INSERT INTO audit SELECT * FROM audit ON CONFLICT (id) DO UPDATE SET at = 9";
    assert_log_rejects(&desk, &["TRUNCATE audit", as_replica, upsert]).await;
    assert_eq!(desk.execute_sql("TRUNCATE sites CASCADE").await, Ok(()), "the log outlives sites");
    let removal = "BEGIN; ALTER TABLE audit DISABLE TRIGGER audit_entries_are_immutable;
        DELETE FROM audit WHERE at < 2;
        ALTER TABLE audit ENABLE ALWAYS TRIGGER audit_entries_are_immutable; COMMIT";
    assert_eq!(desk.execute_sql(removal).await, Ok(()));
    assert!(desk.execute_sql(as_replica).await.is_err());
    assert_eq!(read_entries_of_site_one(&desk).await, [sample_audit_entry("one", 2, 2)]);
}

#[tokio::test]
async fn entry_with_lost_answer_is_stored_once() {
    let (desk, proxy) = TestDeskStore::on_postgres_behind_proxy(crate::DESK_SCHEMAS).await;
    add_sites(&desk, &["one"]).await;
    let add = async |n: u64| desk.add_audit_entry(sample_audit_entry("one", n.into(), n)).await;
    assert_eq!(proxy.lose_third_answer(add).await, Ok(()));
    assert_eq!(read_entries_of_site_one(&desk).await.len(), 3);
}
