//! Tests the export and the erasure of a visitor's data, and the consent of visitors.

use frontdesk_client::Transport;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::{
    AgentStatus, Attachment, ErrorCode, Event, EventPush, ProvideContact, RateConversation,
    SetTags, StartConversation,
};
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{TestConnection, new_message, new_note, new_uuid};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use std::process::Command;

/// Each marker is entered in one place and must not appear anywhere else.
const NAME_MARKER: &str = "Mname7Qx";
const EMAIL_MARKER: &str = "mmail7qx@shop.example";
const PHONE_MARKER: &str = "+49 3070715521";
const CONTACT_TEXT_MARKER: &str = "Mcontact7Qx";
const MESSAGE_MARKER: &str = "Mtext7Qx";
const REPLY_MARKER: &str = "Manswer7Qx";
const NOTE_MARKER: &str = "Mnote7Qx";
const TAG_MARKER: &str = "mtag7qx";
const ATTRIBUTE_MARKER: &str = "Mattribute7Qx";
const PAGE_MARKER: &str = "Mpage7Qx";
const FILE_NAME_MARKER: &str = "Mfile7Qx";
const FILE_CONTENT_MARKER: &str = "Mbytes7Qx";
const COMMENT_MARKER: &str = "Mcomment7Qx";
const ALL_DATA_MARKERS: [&str; 13] = [
    NAME_MARKER,
    EMAIL_MARKER,
    PHONE_MARKER,
    CONTACT_TEXT_MARKER,
    MESSAGE_MARKER,
    REPLY_MARKER,
    NOTE_MARKER,
    TAG_MARKER,
    ATTRIBUTE_MARKER,
    PAGE_MARKER,
    FILE_NAME_MARKER,
    FILE_CONTENT_MARKER,
    COMMENT_MARKER,
];

/// All markers in the raw bytes of the data folder, with the files that contain them.
fn find_markers_in_data_folder(data: &Path) -> Vec<String> {
    let mut grep = Command::new("grep");
    grep.args(["--recursive", "--text", "--only-matching", "--fixed-strings"]);
    grep.args(ALL_DATA_MARKERS.iter().flat_map(|marker| ["-e", marker]));
    let output = grep.arg(data).output().expect("cannot run grep");
    let mut markers: Vec<String> =
        String::from_utf8_lossy(&output.stdout).lines().map(str::to_owned).collect();
    markers.sort();
    markers.dedup();
    markers
}

fn new_start_request(text: &str) -> StartConversation {
    StartConversation {
        conversation_id: new_uuid(),
        visitor_name: NAME_MARKER.into(),
        page: format!("https://shop.example/{PAGE_MARKER}"),
        attributes: [("plan".to_owned(), ATTRIBUTE_MARKER.to_owned())].into(),
        first_message: Some(new_message("", text)),
        ..StartConversation::default()
    }
}

/// Creates a resolved and rated conversation with all kinds of events.
async fn create_resolved_conversation(
    server: &TestServer,
    visitor: &mut TestConnection,
    token: &str,
    agent: &mut TestConnection,
) -> String {
    let id = visitor.request_or_panic(new_start_request(MESSAGE_MARKER)).await.conversation_id;
    let contact = ProvideContact {
        conversation_id: id.clone(),
        email: EMAIL_MARKER.into(),
        phone: PHONE_MARKER.into(),
        text: CONTACT_TEXT_MARKER.into(),
    };
    visitor.request_or_panic(contact).await;
    agent.set_status(AgentStatus::Online).await;
    agent.wait_for_offer_and_accept(&id).await;

    let files = server.caller(token);
    let name = format!("{FILE_NAME_MARKER}.txt");
    let answer = files.upload_file(&id, &name, FILE_CONTENT_MARKER.as_bytes()).await;
    let mut message_with_file = new_message(&id, "");
    message_with_file.attachment_ids = vec![answer.expect_ok().parse_json_body::<Attachment>().id];
    visitor.request_or_panic(message_with_file).await;
    agent.send_message(&id, &format!("{REPLY_MARKER}, dear {NAME_MARKER}")).await;
    agent.request_or_panic(new_note(&id, NOTE_MARKER)).await;
    agent
        .request_or_panic(SetTags {
            conversation_id: id.clone(),
            tags: vec![TAG_MARKER.into()],
            seen_seq: 0,
        })
        .await;

    let conversation_id = id.clone();
    let comment = COMMENT_MARKER.to_owned();
    visitor.request_or_panic(RateConversation { conversation_id, score: 2, comment }).await;
    agent.resolve_conversation(&id).await;
    id
}

fn is_erased_event(event: &Event) -> bool {
    matches!(event.body, Some(Body::Erased(_)))
}

fn event_seqs(events: &[EventPush]) -> Vec<u32> {
    events.iter().filter_map(|push| push.event.as_ref()).map(|event| event.seq).collect()
}

fn check_exported_files(folder: &Path) {
    let read_file = |path: PathBuf| std::fs::read_to_string(path).expect("cannot read the file");
    let text = read_file(folder.join("customer.json"));
    for marker in ALL_DATA_MARKERS
        .into_iter()
        .filter(|m| ![NOTE_MARKER, TAG_MARKER, FILE_CONTENT_MARKER].contains(m))
    {
        assert!(text.contains(marker), "the export lacks {marker}: {text}");
    }
    assert!(
        !text.contains(NOTE_MARKER) && !text.contains(TAG_MARKER),
        "the export must not contain notes or tags"
    );

    let export: Value = serde_json::from_str(&text).expect("customer.json is not JSON");
    let conversations = &export["conversations"];
    assert_eq!(export["customer"]["name"], NAME_MARKER);
    assert_eq!(conversations.as_array().map(Vec::len), Some(2));
    let file = &conversations[0]["files"][0];
    let file = if file.is_null() { &conversations[1]["files"][0] } else { file };
    let path = folder.join("files").join(file["id"].as_str().expect("the id is missing"));
    assert_eq!(read_file(path), FILE_CONTENT_MARKER);
}

#[tokio::test(flavor = "multi_thread")]
async fn visitor_data_is_exported_and_erased_completely() {
    let options = ServerOptions::default().with_setting("sessions.snapshot_events", 3);
    let mut server = options.start_server().await;
    let issued = server.request_visitor_token().await;
    let token = issued.token;
    let mut visitor = server.connect_with_token(Transport::WebSocketProtobuf, &token).await;
    let mut agent = server.connect_staff(Transport::Grpc, &server.agent_account(0)).await;
    let resolved_id = create_resolved_conversation(&server, &mut visitor, &token, &mut agent).await;
    let open_id = visitor
        .request_or_panic(new_start_request(&format!("{MESSAGE_MARKER} again")))
        .await
        .conversation_id;
    agent.wait_for_offer_and_accept(&open_id).await;
    visitor.send_message(&open_id, &format!("{MESSAGE_MARKER} and again")).await;
    let (_other_visitor, other_id) =
        server.start_chat(Transport::WebSocketJson, "not to be forgotten").await;
    let history_before = agent.read_history(&resolved_id).await;
    let markers_before = find_markers_in_data_folder(server.data_folder());
    for marker in ALL_DATA_MARKERS {
        assert!(
            markers_before.iter().any(|at| at.ends_with(marker)),
            "the data folder does not contain {marker}: {markers_before:?}"
        );
    }

    let note = json!({ "customerId": issued.subject.expect("no subject").id, "note": NOTE_MARKER });
    server.supervisor().await.call_json("UpdateCustomer", note).await;
    let found = server.run_ctl_json(&["customer", "list", NAME_MARKER]);
    let visitor_id = found["customers"][0]["customerId"].as_str().expect("nobody was found");
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    let export_folder = folder.path().join("export");
    server.run_ctl(&[
        "customer",
        "export",
        visitor_id,
        "--output-folder",
        &export_folder.display().to_string(),
    ]);
    check_exported_files(&export_folder);
    let dry_run = server.run_ctl_json(&["customer", "erase", visitor_id, "--dry-run"]);
    assert_eq!(
        (&dry_run["conversationCount"], &dry_run["attachmentCount"]),
        (&2.into(), &1.into())
    );
    assert_eq!(
        agent.read_history(&resolved_id).await,
        history_before,
        "a dry run must change nothing"
    );
    let rejected = server.try_ctl(&server.agent_account(0), &["customer", "erase", visitor_id]);
    rejected.expect_err("an agent must not erase data");

    let erasure = server.run_ctl_json(&["customer", "erase", visitor_id]);
    assert_eq!(
        (&erasure["conversationCount"], &erasure["attachmentCount"]),
        (&2.into(), &1.into())
    );
    assert_eq!(
        find_markers_in_data_folder(server.data_folder()),
        [""; 0],
        "data left while the server runs"
    );
    agent
        .wait_for_event("the open conversation is erased", |e| {
            e.conversation_id == open_id && is_erased_event(e)
        })
        .await;
    let history_after = agent.read_history(&resolved_id).await;
    let last_seq = history_before.len() as u32 + 1;
    assert_eq!(event_seqs(&history_after), (1..=last_seq).collect::<Vec<_>>());
    assert!(history_after.last().and_then(|p| p.event.as_ref()).is_some_and(is_erased_event));
    let late_message = new_message(&open_id, "still there?");
    assert_eq!(visitor.request_rejection(late_message).await, ErrorCode::FailedPrecondition);

    let repeated_erasure = server.run_ctl_json(&["customer", "erase", visitor_id]);
    assert!(
        repeated_erasure["conversationCount"].is_null()
            && repeated_erasure["attachmentCount"].is_null(),
        "{repeated_erasure}"
    );
    let audit_log = server.run_ctl(&["-o", "json", "audit", "--action", "erase_customer"]);
    assert!(audit_log.contains(visitor_id) && !audit_log.contains(EMAIL_MARKER));
    server.terminate();
    assert_eq!(
        find_markers_in_data_folder(server.data_folder()),
        [""; 0],
        "data left after the server stopped"
    );
    server.start_again().await;
    let mut supervisor = server.connect_supervisor(Transport::Grpc).await;
    assert_eq!(
        event_seqs(&supervisor.read_history(&resolved_id).await),
        event_seqs(&history_after)
    );
    supervisor.subscribe_to_conversation(&other_id).await;
    supervisor.wait_for_message("not to be forgotten").await;
    assert_eq!(find_markers_in_data_folder(server.data_folder()), [""; 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn start_requires_consent_to_the_current_version() {
    let server = TestServer::start().await;
    let document = "consent: { version: '2', text: { en: May we keep what you write? } }\n\
        queues: [{ name: general }]\n";
    server.replace_document(document);
    let token = server.request_visitor_token().await.token;
    let (mut visitor, welcome) =
        server.connect_and_resume(Transport::WebSocketJson, &token, Vec::new()).await;
    let consent_request = welcome.consent.expect("Welcome does not ask for consent");
    assert_eq!(
        (consent_request.version.as_str(), &*consent_request.text["en"]),
        ("2", "May we keep what you write?")
    );

    for version in ["", "1"] {
        let start =
            StartConversation { consent_version: version.into(), ..new_start_request("Hello") };
        let rejected = visitor
            .request_reply(Request::Start(start))
            .await
            .expect_err("the conversation started without consent");
        assert_eq!(rejected.code(), ErrorCode::FailedPrecondition, "{version:?}");
        assert!(rejected.message.contains("version 2"), "{}", rejected.message);
    }

    let start_with_consent =
        StartConversation { consent_version: "2".into(), ..new_start_request("Hello") };
    let id = visitor.request_or_panic(start_with_consent).await.conversation_id;
    let events = visitor.read_history(&id).await;
    let Some(Body::Started(started)) = events[0].event.as_ref().and_then(|e| e.body.clone()) else {
        panic!("the first event is not the start: {events:?}");
    };

    let consent = started.consent.expect("the start event has no consent");
    assert_eq!(consent.accepted_at, events[0].event.as_ref().expect("the push has no event").at);
    let conversation = server.run_ctl_call("GetConversation", json!({ "conversationId": id }));
    assert_eq!(conversation["conversation"]["consent"]["version"], "2");
}
