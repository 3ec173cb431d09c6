//! Tests the format gate. The binary `next` knows a made-up data format with an event, a setting, a
//! Raft action and a table.

use super::{
    ACTIVATE, assert_old_binary_is_rejected, assert_prints, end_load_with_clean_audit,
    read_as_text, upgrade_roll_back_and_upgrade,
};
use crate::cluster::has_rows;
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::deadline::wait_until;
use std::fs;

pub(super) const NEW_SETTING: &str = "next_format: true";

#[tokio::test(flavor = "multi_thread")]
async fn new_format_is_written_only_after_its_activation() {
    let (cluster, load) = upgrade_roll_back_and_upgrade("current", "next").await;
    assert!(has_rows(&cluster, "pg_tables WHERE tablename = 'next_format'"));

    activate_new_format(&cluster).await;
    assert_old_binary_is_rejected(&cluster, "current", "next").await;

    end_load_with_clean_audit(load);
    cluster.stop();
}

async fn activate_new_format(cluster: &TestCluster) {
    let gateway = cluster.gateway(0);
    let file = cluster.data_folder().join("site.yaml");
    fs::write(&file, NEW_SETTING).expect("cannot write the file");
    let apply = || {
        gateway.try_ctl(&gateway.supervisor_account(), &["apply", "-f", &file.to_string_lossy()])
    };
    let rejection = apply().expect_err("the setting was accepted too early");
    assert!(rejection.contains("format activate"), "{rejection}");
    assert_prints(cluster, &["doctor"], "format activate");
    assert_eq!(list_new_data(cluster), [""; 0]);

    assert_prints(cluster, ACTIVATE, "is active");
    wait_until("the desk accepts the setting", || async { apply().ok() }).await;
    let is_written = || async { (list_new_data(cluster).len() == 3).then_some(()) };
    wait_until("the event, the setting and the Raft action are stored", is_written).await;
}

/// Searches the stored bytes themselves.
fn list_new_data(cluster: &TestCluster) -> Vec<&'static str> {
    let voter = cluster.data_folder().join("presence-1/presence");
    let has_action = |file: &&str| read_as_text(&voter.join(file)).contains("next_format");
    let found = [
        ("event", has_rows(cluster, "events WHERE records LIKE '%next_format%'")),
        (
            "setting",
            has_rows(cluster, r#"sites WHERE settings ~ '"next_format":true' AND format > 1"#),
        ),
        ("Raft action", ["raft.sqlite-wal", "raft.sqlite"].iter().any(has_action)),
    ];
    found.into_iter().filter(|(_, is_found)| *is_found).map(|(name, _)| name).collect()
}
