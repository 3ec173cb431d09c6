//! Runs each attack for some seconds while bystanders use the same server with its default limits.
//! The tests assert no times. `ATTACKS="slow-readers long-lines"` selects attacks by name.

use frontdesk_tests::attack::{AttackPlan, AttackTable, Deployment, run_attacks, select_attacks};
use std::time::Duration;

async fn assert_attacks_fail(deployment: Deployment) {
    let names = std::env::var("ATTACKS").unwrap_or_default();
    let names: Vec<String> = names.split_whitespace().map(str::to_owned).collect();
    let attacks = select_attacks(&names).unwrap_or_else(|error| panic!("{error}"));
    let plan = AttackPlan {
        deployment,
        quiet_time: Duration::from_secs(1),
        attack_time: Duration::from_millis(1_500),
        proof_timeout: Duration::from_secs(60),
        // A debug build that shares two cores with other tests is about this much slower.
        pace_divisor: 10,
        attacker_core: None,
    };
    let table = AttackTable(run_attacks(&plan, &attacks).await);
    println!("{table}");
    assert!(table.is_harmless(), "an attack succeeded or did not take place, see the table");
}

#[tokio::test(flavor = "multi_thread")]
async fn attacks_do_not_harm_bystanders_of_one_process() {
    assert_attacks_fail(Deployment::OneProcess).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn attacks_do_not_harm_bystanders_of_a_cluster() {
    assert_attacks_fail(Deployment::Cluster).await;
}
