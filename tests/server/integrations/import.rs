//! Tests `frontdesk ctl import` beside rules, mail and a webhook, and the sample week of `dev`.

use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{message_text, new_uuid};
use frontdesk_tests::webhook_receiver::{WebhookReceiver, add_webhook};
use serde_json::{Value, json};
use std::time::{Duration, UNIX_EPOCH};

const DOCUMENT: &str = "rules: [{ name: seen, on: started, do: [{ tag: by-rule }] }]\n\
                        queues: [{ name: sales, resolve_within: 1h }]";

#[tokio::test(flavor = "multi_thread")]
async fn import_is_silent_and_the_next_reply_is_not() {
    let server = TestServer::start().await;
    let receiver = WebhookReceiver::start(Duration::ZERO).await;
    server.apply_document(DOCUMENT);
    add_webhook(&server, "crm", &format!("url: '{}', audience: internal", receiver.url()));
    // A webhook leaves out events from before its creation anyway.
    let now = UNIX_EPOCH.elapsed().expect("the clock is before 1970").as_secs().cast_signed();
    let at = ProtoTimestamp { seconds: now + 1, nanos: 0 };
    let kim = json!({ "name": "Kim" });
    let open = json!({
        "externalId": "open", "queue": "sales", "assignee": kim, "tags": ["billing"],
        "customer": { "email": "ada@customer.test" },
        "messages": [
            { "at": at, "text": "My card is 4111111111111111" },
            { "at": at, "text": "Old reply", "agent": kim },
        ],
    });
    let old = json!({ "at": "2025-03-01T09:00:00Z", "text": "Hello ".repeat(9), "agent": kim });
    let long = json!({ "externalId": "long", "messages": vec![old; 5_000] });
    let file = server.data_folder().with_file_name("history.jsonl");
    let [open_line, long] = [&open, &long].map(|one| json!({ "conversation": one }));
    let lines = format!("{open_line}\n{{\"tgas\": []}}\n\n{open_line}\n{{}}\n{long}");
    std::fs::write(&file, lines).expect("cannot write the file");
    let arguments = ["import", "-f", &file.to_string_lossy()];
    let errors = server.try_ctl(&server.supervisor_account(), &arguments).expect_err("no refusal");
    assert_eq!(Vec::from_iter(errors.split(".jsonl:").skip(1).map(|rest| &rest[..1])), ["2", "5"]);

    let supervisor = server.supervisor().await;
    let listed = json!(supervisor.wait_for_list(json!({}), 2).await.conversations);
    assert_eq!((&listed[0]["tags"], &listed[0]["assignee"]), (&open["tags"], &Value::Null));
    assert_eq!(listed[1]["lastEventAt"], "2025-03-01T09:00:00Z");
    let id = listed[0]["conversationId"].as_str().expect("the row has no id");
    let imported = supervisor.read_journal(id).await;
    assert_eq!(message_text(&imported[1]), Some("My card is XXXXXXXXXXXX1111"));

    let reply = json!({ "conversationId": id, "text": "New reply", "requestId": new_uuid() });
    supervisor.call_json("CreateMessage", reply).await;
    let is_emailed = || async {
        let events = json!(receiver.accepted_events(id)).to_string();
        events.contains("\"DELIVERY_STATE_SENT\"").then_some(events)
    };
    assert!(wait_until("the reply is mailed", is_emailed).await.contains("dueTimesChanged"));
    assert_eq!(receiver.accepted_events(id)[0].seq as usize, imported.len() + 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn each_figure_of_the_sample_week_lists_its_conversations() {
    let server = ServerOptions::default().with_sample_week().start_server().await;
    let supervisor = server.supervisor().await;
    let from = "2020-01-01T00:00:00Z";
    for (figure, filter) in [
        ("missed", "channel=web"),
        ("answers_in_time", "tag=delivery"),
        ("promoters", "queue=general"),
        ("new", "weekday=2"),
    ] {
        // The courier may still be counting.
        wait_until(format!("the list of {figure} is as long as the figure"), || async {
            let mut request = json!({ "from": from, "filters": filter });
            let report = supervisor.call_json("GetStatistics", request.clone()).await;
            (request["figure"], request["pageToken"]) = (figure.into(), "".into());
            let mut listed = 0;
            while request["pageToken"].is_string() {
                let page = supervisor.call_json("ListCountedConversations", request.clone()).await;
                listed += page["conversations"].as_array()?.len();
                request["pageToken"] = page["nextPageToken"].clone();
            }
            let is_filtered = report["conversationCount"] != listed;
            (is_filtered && report["rows"][0]["counts"][figure] == listed).then_some(())
        })
        .await;
    }
}
