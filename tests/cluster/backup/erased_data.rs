//! Erases a visitor's data and searches for it in everything that the clusters store.

use super::cluster_access::download_transcript;
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::documented_commands::{find_documented_command, run_in_shell};
use frontdesk_tests::gateway::TestGateway;
use frontdesk_tests::second_cluster::{SecondCluster, read_setting};
use serde_json::json;
use std::path::Path;
use std::process::Command;

/// Appears in all data of one visitor and nowhere else.
pub(super) const ERASED_DATA_MARK: &str = "Mcluster7Qx";

/// The visitor's data is not in the tables, the voters' disks or the broker. After VACUUM FULL, as
/// the handbook describes, it is in no file of the database either.
pub(super) async fn check_erased_visitor_is_nowhere(
    cluster: &TestCluster,
    restored: &SecondCluster,
    access: &TestGateway,
    conversation_id: &str,
    (url, folder): (&str, &Path),
) {
    let dump_tables = |name: &str| {
        let path = folder.join(name);
        let line = format!("pg_dump --data-only --file={name} \"$URL\"");
        run_in_shell(&line, folder, &[("URL", url)]);
        path
    };
    let request = json!({ "conversationId": conversation_id }).to_string();
    let conversation = access.run_ctl_json(&["call", "GetConversation", &request]);
    let visitor =
        conversation["conversation"]["visitor"]["id"].as_str().expect("the id is missing");
    assert_eq!(files_with_mark(&dump_tables("before.sql")).len(), 1);
    run_in_shell("psql \"$URL\" --command ANALYZE", folder, &[("URL", url)]);
    let erased = access.run_ctl(&["customer", "erase", visitor]);
    assert!(erased.contains("1 conversation and 1 file"), "{erased}");
    assert!(erased.contains("VACUUM FULL"), "the output does not mention VACUUM FULL: {erased}");
    assert_eq!(
        files_with_mark(&dump_tables("after.sql")),
        [""; 0],
        "data of the erased visitor in a table"
    );
    let (events, _) =
        download_transcript(access, &access.supervisor().await.token, conversation_id).await;
    assert!(events.last().is_some_and(|last| !last["event"]["erased"].is_null()), "{events:?}");

    let old_voters = (1..=3).map(|n| cluster.data_folder().join(format!("presence-{n}")));
    for disk in restored.voter_data_folders().into_iter().chain(old_voters) {
        // The search must find data that exists.
        assert!(!files_containing(&disk, &["sessions-1"]).is_empty(), "{}", disk.display());
        assert_eq!(files_with_mark(&disk), [""; 0], "data of the erased visitor on a voter's disk");
    }
    assert_eq!(
        files_with_mark(restored.data_folder()),
        [""; 0],
        "data of the erased visitor in a process's files"
    );
    for settings in
        [&cluster.ready_message().settings, &restored.data_folder().join("cluster.toml")]
    {
        let port = read_setting(settings, "port");
        let line = "redis-cli -p \"$PORT\" --no-auth-warning -a \"$PASSWORD\" DBSIZE";
        let password = read_setting(settings, "password");
        let key_count = run_in_shell(line, folder, &[("PORT", &port), ("PASSWORD", &password)]);
        assert_eq!(key_count.trim(), "0", "Redis must not store any keys");
    }

    let line = find_documented_command("guides/privacy.md", "psql \"$URL\" --command 'VACUUM FULL");
    run_in_shell(&line, folder, &[("URL", url)]);
    let oid = run_in_shell(
        "psql \"$URL\" -Atc CHECKPOINT -c 'SELECT oid FROM pg_database WHERE datname = current_database()' | tail -1",
        folder,
        &[("URL", url)],
    );
    let files = cluster.data_folder().join("postgres/base").join(oid.trim());
    assert!(
        !files_containing(&files, &["on it goes"]).is_empty(),
        "the search does not find data that was not erased"
    );
    assert_eq!(files_with_mark(&files), [""; 0], "data of the erased visitor in a database file");
}

/// Files that contain the mark as text or in hexadecimal.
fn files_with_mark(path: &Path) -> Vec<String> {
    files_containing(
        path,
        &[ERASED_DATA_MARK, &ERASED_DATA_MARK.to_lowercase(), &text_in_hex(ERASED_DATA_MARK)],
    )
}

pub(super) fn text_in_hex(text: &str) -> String {
    text.bytes().map(|byte| format!("{byte:02x}")).collect()
}

fn files_containing(path: &Path, texts: &[&str]) -> Vec<String> {
    let mut grep = Command::new("grep");
    grep.args(["--recursive", "--text", "--files-with-matches", "--fixed-strings"]);
    grep.args(texts.iter().flat_map(|word| ["-e", word])).arg(path);
    let output = grep.output().expect("cannot run grep");
    String::from_utf8_lossy(&output.stdout).lines().map(str::to_owned).collect()
}
