//! Tests of the queue: its statements on both databases, and its worker.

use super::{QueuedTaskKind, TaskLease, TaskOutcome, create_task_worker, run_with_lease};
use crate::shared::error::DeskError;
use crate::shared::feature_deps::FeatureDeps;
use crate::shared::store::{DeskStore, TestDeskStore};
use crate::shared::test_api::TestApi;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_store::conformance::desk::add_sites;
use frontdesk_desk_store::desk::DeskStoreError::Missing;
use frontdesk_desk_store::desk::Row;
use frontdesk_desk_store::sql;
use frontdesk_fakes::at_minute;
use frontdesk_proto::v1;
use frontdesk_runtime::Supervisor;
use frontdesk_store::conformance::sample_data::site_id;
use std::future::{pending, ready};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::timeout;

const CHORES: QueuedTaskKind = QueuedTaskKind {
    name: "test.chores",
    lease: Millis::from_mins(1),
    poll_interval: Duration::from_secs(3_600),
    runs_per_desk: 2,
    runs_per_site: 2,
    outlasts_site: false,
    health: Some(HealthKind::Import),
};
const FAREWELLS: QueuedTaskKind =
    QueuedTaskKind { name: "test.farewells", outlasts_site: true, ..CHORES };
const PATIENCE: Duration = Duration::from_secs(60);

frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS;
    lease_passes_to_another_desk_unless_it_is_renewed,
    scheduling_again_ends_the_lease,
    failures_count_until_a_run_succeeds,
    busy_site_does_not_hold_up_another,
    deletion_of_a_site_ends_only_the_tasks_that_need_it
);

async fn schedule(store: &DeskStore, kind: QueuedTaskKind, site: &str, name: &str, minute: u64) {
    store.execute(kind.schedule(&site_id(site), name, Some(at_minute(minute)))).await.unwrap();
}

async fn claim_chore(store: &DeskStore, minute: u64) -> Option<TaskLease> {
    store.claim_task_due_at(CHORES, at_minute(minute)).await
}

async fn lease_passes_to_another_desk_unless_it_is_renewed(desk: &mut TestDeskStore) {
    schedule(desk, CHORES, "one", "a", 1).await;
    assert!(claim_chore(desk, 0).await.is_none());
    assert!(desk.claim_task_due_at(FAREWELLS, at_minute(1)).await.is_none());

    let seen_by_slow_desk = desk.find_next_task(CHORES, at_minute(1)).await.unwrap().unwrap();
    let first = claim_chore(desk, 1).await.unwrap();
    assert!(desk.claim_task(CHORES, seen_by_slow_desk, at_minute(1)).await.unwrap().is_none());

    desk.execute(first.renewal(at_minute(2))).await.unwrap();
    assert!(claim_chore(desk, 2).await.is_none());

    let second = claim_chore(desk, 3).await.unwrap();
    assert_eq!(desk.execute(first.guard()).await, Err(Missing("lease")));
    assert!(desk.transaction(first.release_after_success(None)).await.is_err());
    assert_eq!(desk.execute(second.guard()).await, Ok(()));
}

async fn scheduling_again_ends_the_lease(desk: &mut TestDeskStore) {
    schedule(desk, CHORES, "one", "a", 1).await;
    let replaced = claim_chore(desk, 1).await.unwrap();

    schedule(desk, CHORES, "one", "a", 1).await;
    assert_eq!(desk.execute(replaced.guard()).await, Err(Missing("lease")));
    let removed = claim_chore(desk, 1).await.unwrap();

    desk.execute(CHORES.schedule(&site_id("one"), "a", None)).await.unwrap();
    assert_eq!(desk.execute(removed.guard()).await, Err(Missing("lease")));
    assert!(claim_chore(desk, 99).await.is_none());
}

async fn failures_count_until_a_run_succeeds(desk: &mut TestDeskStore) {
    schedule(desk, CHORES, "one", "a", 1).await;
    let first = claim_chore(desk, 1).await.unwrap();

    desk.transaction(first.release_after_failure("odd\0", at_minute(5))).await.unwrap();
    assert!(claim_chore(desk, 4).await.is_none());
    let second = claim_chore(desk, 5).await.unwrap();
    assert_eq!(second.earlier_failures, 1);

    desk.transaction(second.release_after_success(Some(at_minute(9)))).await.unwrap();
    assert!(claim_chore(desk, 8).await.is_none());
    let third = claim_chore(desk, 9).await.unwrap();
    assert_eq!(third.earlier_failures, 0);

    desk.transaction(third.release_after_success(None)).await.unwrap();
    assert!(claim_chore(desk, 99).await.is_none());
}

async fn busy_site_does_not_hold_up_another(desk: &mut TestDeskStore) {
    for name in ["a", "b", "c"] {
        schedule(desk, CHORES, "busy", name, 1).await;
    }
    schedule(desk, CHORES, "other", "d", 2).await;

    let mut leases = Vec::new();
    while let Some(lease) = claim_chore(desk, 2).await {
        leases.push(lease);
    }
    assert_eq!(Vec::from_iter(leases.iter().map(|lease| lease.name.as_str())), ["a", "b", "d"]);

    desk.transaction(leases[0].release_after_success(None)).await.unwrap();
    assert_eq!(claim_chore(desk, 2).await.unwrap().name, "c");
}

async fn deletion_of_a_site_ends_only_the_tasks_that_need_it(desk: &mut TestDeskStore) {
    add_sites(desk, &["one"]).await;
    let site = site_id("one");
    schedule(desk, CHORES, "one", "a", 1).await;
    schedule(desk, FAREWELLS, "one", "a", 1).await;
    let chore = claim_chore(desk, 1).await.unwrap();

    desk.execute(sql!("INSERT INTO deleted_sites (id) VALUES ($1)", site)).await.unwrap();
    assert_eq!(desk.execute(chore.guard()).await, Err(Missing("lease")));
    assert!(claim_chore(desk, 99).await.is_none());

    let farewell = desk.claim_task_due_at(FAREWELLS, at_minute(1)).await.unwrap();
    desk.delete_site_rows(&site).await.unwrap();
    let kinds = desk.fetch_all(sql!("SELECT kind FROM queued_tasks"), Row::read::<String>);
    assert_eq!(kinds.await.unwrap(), [FAREWELLS.name]);
    assert_eq!(desk.execute(farewell.guard()).await, Ok(()));
}

#[tokio::test]
async fn failing_task_waits_longer_each_time_and_reaches_health() {
    let api = TestApi::start().await;
    let store = &api.context.desk.store;
    schedule(store, CHORES, "demo", "a", 1).await;

    let mut due_at = at_minute(1);
    for minutes in [1, 2, 4, 4] {
        let lease = store.claim_task_due_at(CHORES, due_at).await.unwrap();
        let pause = Millis::from_mins(minutes);
        let earliest = api.context.clock.now() + pause;
        run_with_lease(&api.context, lease, ready(Err(DeskError::Internal("odd".into())))).await;

        due_at = store.find_next_task(CHORES, due_at).await.unwrap().unwrap().due_at;
        assert!((earliest..=api.context.clock.now() + pause).contains(&due_at));
    }

    let health = api.call(v1::GetHealthRequest {}).await.unwrap();
    assert_eq!(health.entries[0].kind, "import");
}

#[tokio::test]
async fn run_that_has_lost_its_lease_is_dropped_and_reports_nothing() {
    let api = TestApi::start().await;
    let store = &api.context.desk.store;
    let kind = QueuedTaskKind { lease: Millis::new(50), ..CHORES };
    schedule(store, kind, "demo", "a", 1).await;
    let lease = store.claim_task_due_at(kind, at_minute(1)).await.unwrap();
    schedule(store, kind, "demo", "a", 1).await;

    timeout(PATIENCE, run_with_lease(&api.context, lease.clone(), pending())).await.unwrap();
    run_with_lease(&api.context, lease, ready(Err(DeskError::Internal("odd".into())))).await;

    let entries = sql!("SELECT count(*) FROM health_entries WHERE kind = 'import'");
    assert_eq!(store.fetch_one(entries, Row::read::<u32>).await, Ok(0));
    assert_eq!(store.claim_task_due_at(kind, at_minute(1)).await.unwrap().earlier_failures, 0);
}

#[tokio::test]
async fn woken_worker_runs_a_new_task_without_waiting_for_its_poll() {
    async fn run(_: FeatureDeps, ran: Arc<Notify>, _: TaskLease) -> Result<TaskOutcome, DeskError> {
        ran.notify_one();
        Ok(TaskOutcome::default())
    }
    let api = TestApi::start().await;
    let ran = Arc::new(Notify::new());
    let supervisor = Supervisor::new();
    supervisor.spawn_job(create_task_worker(CHORES, api.context.clone(), ran.clone(), run));

    for name in ["a", "b"] {
        let task = CHORES.schedule(&site_id("demo"), name, Some(Timestamp::ZERO));
        api.context.desk.store.execute(task).await.unwrap();
        api.context.wake_task_workers();
        timeout(PATIENCE, ran.notified()).await.unwrap();
    }
    supervisor.stop().await;
}
