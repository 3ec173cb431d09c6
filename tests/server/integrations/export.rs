//! Exports a site with `frontdesk ctl`, imports it into an empty one, and compares their exports.

use frontdesk_tests::server::{ServerOptions, TestServer};
use serde_json::json;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

fn run_ctl(server: &TestServer, arguments: &[&str], path: &Path) {
    let path = path.to_string_lossy();
    let arguments = [arguments, &[&*path]].concat();
    server.try_ctl(&server.supervisor_account(), &arguments).expect("the command has failed");
}

fn export_site(server: &TestServer) -> PathBuf {
    let folder = server.data_folder().with_file_name("export");
    run_ctl(server, &["export"], &folder);
    folder
}

fn read_lines(folder: &Path) -> Vec<String> {
    let text = fs::read_to_string(folder.join("records.jsonl")).expect("no records");
    text.lines().map(String::from).collect()
}

fn read_files(folder: &Path) -> BTreeMap<std::ffi::OsString, Vec<u8>> {
    let entries = fs::read_dir(folder.join("files")).expect("no files").flatten();
    entries.map(|file| (file.file_name(), fs::read(file.path()).expect("unreadable"))).collect()
}

/// Adds what the sample week lacks.
async fn add_records_with_files(server: &TestServer, attachment: &[u8]) {
    let folder = server.data_folder().with_file_name("history");
    let supervisor = server.supervisor().await;
    let image =
        supervisor.call_json("UploadImage", json!({ "content": crate::server::PIXEL_PNG })).await;
    let body = format!("![Dot](/v1/images/{})", image["imageId"].as_str().expect("no id"));
    let ada = json!({ "email": "ada@customer.test", "name": "Ada" });
    let note = json!({
        "at": "2025-03-01T09:00:00Z", "text": "Private", "note": true, "agent": { "name": "Kim" },
        "files": [{ "name": "log.txt", "url": "files/log" }],
    });
    let long = json!({ "at": "2025-03-01T09:00:00Z", "text": "a".repeat(30_000) });
    let records = [
        json!({ "company": { "externalId": "7", "name": "Engines", "domains": ["engines.test"] } }),
        json!({ "customer": { "customer": ada, "phone": "123", "companyExternalId": "7" } }),
        json!({ "cannedReply": { "name": "Cheers", "text": "Cheers, {name}" } }),
        json!({ "article": {
            "externalId": "1", "oldPaths": ["/hc/en-us/articles/1-Dots"],
            "article": { "texts": [{ "language": "en", "title": "Dots", "body": body }] },
        } }),
        json!({ "conversation": { "externalId": "file", "customer": ada, "messages": [note] } }),
        json!({ "conversation": { "externalId": "long", "messages": vec![long; 20] } }),
    ];

    fs::create_dir_all(folder.join("files"))
        .and_then(|()| fs::write(folder.join("files/log"), attachment))
        .and_then(|()| {
            fs::write(folder.join("records.jsonl"), records.map(|one| one.to_string()).join("\n"))
        })
        .expect("cannot write the records");
    run_ctl(server, &["import", "-f"], &folder);
}

#[tokio::test(flavor = "multi_thread")]
async fn export_of_an_imported_export_has_the_same_data() {
    let original = ServerOptions::default().with_sample_week().start_server().await;
    let attachment = "More than one part. ".repeat(110_000).into_bytes();
    add_records_with_files(&original, &attachment).await;
    let email =
        json!({ "kind": 2, "customer": { "email": "bo@customer.test" }, "text": "Born here" });
    original.supervisor().await.call_json("CreateConversation", email).await;
    let copy = TestServer::start().await;

    let first = export_site(&original);
    run_ctl(&copy, &["apply", "-f"], &first.join("site.yaml"));
    run_ctl(&copy, &["import", "-f"], &first);
    let second = export_site(&copy);

    let lines = read_lines(&first);
    let copied = read_lines(&second);
    assert_eq!(lines.iter().zip(&copied).find(|(one, other)| one != other), None);
    assert_eq!(lines.len(), copied.len());
    for part in
        ["Engines", "Cheers, {name}", "1-Dots", r#""note":true,"text":"Private""#, "Born here"]
    {
        assert!(lines.iter().any(|line| line.contains(part)), "{part} is missing");
    }
    let files = read_files(&second);
    assert!(files == read_files(&first), "the files differ");
    assert!(files.len() >= 2 && files.values().any(|content| *content == attachment));
}

#[tokio::test(flavor = "multi_thread")]
async fn own_export_doubles_no_message() {
    let server = TestServer::start().await;
    let supervisor = server.supervisor().await;
    let old =
        json!({ "externalId": "1", "messages": [{ "at": "2025-03-01T09:00:00Z", "text": "Old" }] });
    let imported = supervisor
        .call_json("ImportRecords", json!({ "records": [{ "conversation": old }] }))
        .await;
    let note = json!({ "conversationId": imported["results"][0]["id"], "text": "New" });
    supervisor.call_json("CreateNote", note).await;

    let page =
        supervisor.call_json("ExportRecords", json!({ "kind": "RECORD_KIND_CONVERSATIONS" })).await;
    let again = supervisor.call_json("ImportRecords", json!({ "records": page["records"] })).await;

    assert_eq!(page["records"][0]["conversation"]["messages"][1]["text"], "New");
    assert_eq!(again["results"][0]["outcome"], "IMPORT_OUTCOME_EXISTS");
}

#[tokio::test(flavor = "multi_thread")]
async fn export_names_its_format_and_a_newer_one_is_rejected() {
    let server = TestServer::start().await;
    let folder = export_site(&server);
    let description = folder.join("export.json");
    let format = frontdesk_core::format::DataFormat::NEWEST.0;
    assert_eq!(
        fs::read_to_string(&description).unwrap().trim(),
        json!({ "format": format }).to_string()
    );

    fs::write(description, json!({ "format": format + 1 }).to_string()).unwrap();
    let import = ["import", "-f", folder.to_str().unwrap()];
    let of_command = server.try_ctl(&server.supervisor_account(), &import).unwrap_err();
    let request = json!({ "format": format + 1 });
    let of_server = server.supervisor().await.call_over_http("ImportRecords", request).await;

    assert!(of_command.contains("update Frontdesk"), "{of_command}");
    assert!(of_server.body_text().contains("update Frontdesk"), "{}", of_server.body_text());
}
