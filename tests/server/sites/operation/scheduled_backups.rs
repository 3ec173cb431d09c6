//! Tests scheduled backups to a folder and to a bucket.

use super::lost_data::rejection_of_start;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_store::s3::BackupBucket;
use frontdesk_desk_store::s3::test_server::TestS3Server;
use frontdesk_desk_store::sqlite::backup::BackupTarget;
use frontdesk_proto::v1::GetHealthRequest;
use frontdesk_tests::binary_paths::frontdesk_command;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::process::expect_success;
use frontdesk_tests::server::{ServerOptions, TestServer};
use std::fs;

const LAST_BACKUP_METRIC: &str = "frontdesk_backup_last_success_timestamp_seconds";

#[tokio::test(flavor = "multi_thread")]
async fn schedule_survives_restart_and_removes_only_its_own_old_backups() {
    // Only an installation that has its data starts beside earlier backups.
    let mut installed = TestServer::start().await;
    installed.terminate();
    let data = installed.data_folder();
    let folder = data.join("backups");
    let day = |n| format!("frontdesk-2020-01-0{n}T00-00-00Z");
    for name in ["by-hand".into(), day(1), day(2), day(3) + ".partial"] {
        fs::create_dir_all(folder.join(&name)).unwrap();
        fs::write(folder.join(name).join("manifest.json"), "").unwrap();
    }
    fs::create_dir(folder.join(day(4))).unwrap();
    let options = ServerOptions::default().with_data_folder(data).with_setting("backup.keep", 2);
    let mut server = options.with_setting("backup.folder", folder.display()).start_server().await;
    let line = server.wait_for_backup_verdict("ok").await;
    expect_success(server.run_on_data(&["doctor"]));

    server.kill_and_restart().await;
    let token = server.sign_in(&installed.supervisor_account()).await.token;
    let status = server.caller(&token).call(GetHealthRequest {}).await.entries.remove(0);
    assert_eq!([status.kind, status.state], ["backup", "working"]);
    assert!(status.last_success_at.is_some());
    wait_until("the metrics show the backup from before the restart", || async {
        let metrics = server.operator_http_client().get("/metrics").await.body_text();
        let time = metrics.lines().find_map(|line| line.strip_prefix(LAST_BACKUP_METRIC))?;
        (time.trim() != "0" && metrics.contains("frontdesk_backup_overdue 0")).then_some(())
    })
    .await;
    server.terminate();
    assert!(server.doctor_line("server").starts_with("FAIL"));
    assert_eq!(server.doctor_line("backup"), line);
    assert_eq!(fs::read_dir(&folder).unwrap().count(), 3);
    assert!(folder.join("by-hand").exists() && folder.join(day(2)).exists());
}

#[tokio::test(flavor = "multi_thread")]
async fn backup_reaches_the_bucket_after_an_outage_and_is_restored() {
    let mut store = TestS3Server::start().unwrap();
    let s3 = store.settings("shop/backups");
    let s3_setting = serde_json::to_string(&s3).unwrap().replace("\":", "\"=");
    // A new installation would not start without a look into the bucket.
    let mut installed = TestServer::start().await;
    installed.terminate();
    let options = ServerOptions::default()
        .with_data_folder(installed.data_folder())
        .with_setting("backup.s3", &s3_setting)
        .with_setting("backup.keep", 1);
    store.kill_server();
    // The erasure log is in that bucket too.
    let options = options.expect_log_event("desk.removals_not_checked");
    let mut server = options.expect_log_event("backup.failed").start_server().await;
    assert!(server.wait_for_backup_verdict("FAIL").await.contains("backup.s3"));
    assert!(server.doctor_line("health").contains("New data has no backup"));
    let data = server.data_folder().to_owned();
    assert!(!data.join("backup-upload").exists());

    store.restart_server().unwrap();
    let bucket = BackupTarget::Bucket(BackupBucket::open(&s3).unwrap().into());
    bucket.add_backup(&data, "frontdesk-2020-01-01T00-00-00Z", Timestamp::ZERO).await.unwrap();
    let file = "attachments/files/large";
    let two_parts = vec![7; 17 << 20];
    fs::write(data.join(file), &two_parts).unwrap();
    server.kill_and_restart().await;
    let line = server.wait_for_backup_verdict("ok").await;
    let name = line.split(' ').find(|word| word.starts_with("frontdesk-")).unwrap();
    assert!(store.read_objects("shop").unwrap().iter().all(|(key, _)| key.contains(name)));

    let mut restore = frontdesk_command();
    let restored = data.with_file_name("restored");
    restore.args(["ctl", "restore", name, "--from-bucket", "--data"]).arg(&restored);
    expect_success(restore.env("FRONTDESK_BACKUP__S3", s3_setting).output().unwrap());
    assert!(fs::read(restored.join(file)).unwrap() == two_parts);
    assert!(rejection_of_start(&restored, &[]).contains("--key-is-lost"));
    let mut recover = frontdesk_command();
    recover.args(["recover", "secrets", "--key-is-lost", "--data"]).arg(&restored);
    expect_success(recover.output().unwrap());
    let without_key = ServerOptions::default().with_data_folder(&restored).start_server().await;
    without_key.sign_in(&installed.supervisor_account()).await;
}
