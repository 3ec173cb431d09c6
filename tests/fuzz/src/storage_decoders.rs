//! Decoders for data in the journal, the desk's tables and backups.

use crate::fuzz_target::{FuzzTarget, new_fuzz_target};
use crate::round_trip::fuzz_json;
use frontdesk_conversation::{Command, Conversation, StartRequest};
use frontdesk_conversation_proto::{decode_event, encode_event};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::{Origin, Principal, ReadableQueues, UserRole};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_presence_core::AgentProfile;
use frontdesk_proto::v1::Event;
use frontdesk_store::sqlite::fuzzing as store;
use prost::Message as _;
use uuid::Uuid;

pub(crate) fn storage_fuzz_targets() -> Vec<FuzzTarget> {
    let (conversation, _) = sample_conversation();
    let snapshot = serde_json::to_vec(&conversation).expect("cannot encode the sample as JSON");
    let summary = frontdesk_conversation_proto::encode_summary(&conversation.summary());
    let [group, segment] = store::sample_group_and_segment();
    let site = r#"{"id":"demo","title":"Demo","widget_key":"k","origins":["*"],
        "widget":{"texts":{},"show_typing_text":false},
        "default_queue":"general","queues":[{"name":"general","wrap_up":"10s"}],
        "calendars":[{"name":"office","zone":"UTC","week":{"mon":["09:00-17:00"]}}]}"#;

    let profile = r#"{"name":"Ana","capacity":3,"queues":["general"],"supervisor":false}"#;
    let manifest = r#"{"format":1,"frontdesk_version":"0.1.0","created_at":1,"journal_format":1,
        "desk_format":1,"contents":{"conversations":1,"events":2,"sites":3,"accounts":4,
        "attachments":5,"audit_entries":6},"files":[{"path":"a","size_bytes":1,"sha256":"00"}]}"#;
    vec![
        new_fuzz_target("events", sample_events(), fuzz_event),
        new_fuzz_target("snapshots", [snapshot], fuzz_conversation_snapshot),
        new_fuzz_target("summaries", [summary], store::fuzz_summary),
        new_fuzz_target("packed-group", [group], store::fuzz_packed_group),
        new_fuzz_target("packed-segment", [segment], store::fuzz_packed_segment),
        new_fuzz_target("log-row", [store::sample_log_row()], store::fuzz_log_row),
        new_fuzz_target("stored-site", [site], fuzz_json::<SiteConfig>),
        new_fuzz_target("account-profile", [profile], fuzz_json::<AgentProfile>),
        new_fuzz_target("manifest", [manifest], frontdesk_desk_store::sqlite::fuzz_manifest),
    ]
}

/// The first events of a conversation, encoded.
pub(crate) fn sample_events() -> Vec<Vec<u8>> {
    sample_conversation().1
}

/// Encoding and decoding an event again must give the same event, also as JSON.
fn fuzz_event(bytes: &[u8]) -> bool {
    let Ok(event) = decode_event(bytes, Seq::ZERO) else { return false };
    let encoded = encode_event(&event);
    let decoded_again = decode_event(&encoded, Seq::ZERO).expect("cannot decode the encoded value");
    assert_eq!(decoded_again, event);

    let proto = Event::decode(&*encoded).expect("cannot decode the encoded event");
    if let Ok(json) = serde_json::to_vec(&proto) {
        let proto_again: Event =
            serde_json::from_slice(&json).expect("cannot decode the encoded value");
        assert_eq!(proto_again, proto);
    }
    if let Some(state) = Conversation::from_started_event(&event) {
        let _ = state.summary();
    }
    let _ = encode_event(&event.with_content_erased());
    true
}

/// Encoding and decoding a snapshot again must give the same state, which must answer queries.
fn fuzz_conversation_snapshot(bytes: &[u8]) -> bool {
    let Ok(state) = serde_json::from_slice::<Conversation>(bytes) else { return false };
    let summary = state.summary();
    assert_eq!(summary.id, state.id());
    fuzz_json::<Conversation>(bytes)
}

fn sample_conversation() -> (Conversation, Vec<Vec<u8>>) {
    let principal = Principal {
        site: "demo".parse().expect("invalid name"),
        role: UserRole::Visitor,
        id: Uuid::from_u128(0x0192_f0c0_0000_7000_8000_0000_0000_0002),
        name: "Vi".into(),
        is_bot: false,
        queues: ReadableQueues::All,
    };

    let start = StartRequest {
        attributes: [("plan".into(), "gold".into())].into(),
        page: "https://shop.example/cart".into(),
        language: "de-AT".into(),
        channel: Some("web".into()),
        first_message: Some(("m1".parse().expect("the id is missing"), "grüße".into())),
        ..StartRequest::for_queue("general".parse().expect("invalid name"))
    };

    let id = Uuid::from_u128(0x0192_f0c0_0000_7000_8000_0000_0000_0001);
    let id = ConversationId::from_uuid(id);
    let at = Timestamp::from_millis(1);
    let opened = Conversation::start_conversation(
        id,
        &Origin::Client(principal),
        &Command::Start(Box::new(start)),
        at,
    );
    let (conversation, applied) = opened.expect("the visitor cannot start the conversation");
    let events = applied.events.iter().map(|event| encode_event(event).to_vec()).collect();
    (conversation, events)
}
