//! Checks that the visitor and the staff can read exactly the messages that were sent.

use super::{ReplayState, ReplayedDialogue};
use crate::server::TestServer;
use crate::test_connection::message_text;
use frontdesk_client::Transport;
use frontdesk_proto::v1::{Audience, Event, EventPush, ParticipantKind};
use serde::Deserialize;

#[derive(Deserialize)]
struct ReplayTranscript {
    events: Vec<EventPush>,
}

/// Reads every dialogue over HTTP and over the live protocol, as its visitor and as a supervisor.
/// Panics at the first difference.
pub async fn verify_dialogues(
    server: &TestServer,
    state: &ReplayState,
    replayed: &[ReplayedDialogue],
) {
    let mut staff = server.connect_supervisor(Transport::Grpc).await;
    let mut full_histories = Vec::new();
    for replayed in replayed {
        let lines = &state.dialogues[replayed.dialogue_index].lines;
        let path = format!("/v1/conversations/{}/transcript?format=json", replayed.conversation_id);
        let transcript =
            server.http_client().get_with_token(&replayed.visitor_token, &path).await.expect_ok();
        let transcript: ReplayTranscript = transcript.parse_json_body();
        let mut visitor =
            server.connect_with_token(Transport::WebSocketProtobuf, &replayed.visitor_token).await;
        let history = visitor.read_history(&replayed.conversation_id).await;
        assert!(
            transcript.events == history,
            "the transcript differs from the history: {replayed:?}"
        );
        let full_history = staff.read_history(&replayed.conversation_id).await;

        check_messages_equal_lines(&history, lines);
        check_messages_equal_lines(&full_history, lines);
        check_events_have_no_gaps(&history);
        check_events_have_no_gaps(&full_history);
        assert!(
            pushed_events(&history).all(|e| e.audience() == Audience::Public),
            "the visitor can read internal events: {replayed:?}"
        );
        assert!(
            pushed_events(&full_history).any(|e| e.audience() == Audience::Internal),
            "the staff cannot read internal events: {replayed:?}"
        );
        let is_gapless =
            pushed_events(&full_history).map(|e| e.seq).eq(1..=full_history.len() as u32);
        assert!(is_gapless, "seq has gaps: {replayed:?}");
        full_histories.push(full_history);
    }
    check_acknowledged_positions(state, replayed, &full_histories);
}

fn pushed_events(pushes: &[EventPush]) -> impl Iterator<Item = &Event> {
    pushes.iter().filter_map(|push| push.event.as_ref())
}

/// Checks that every line exists once, unchanged, in order and from the right side.
fn check_messages_equal_lines(pushes: &[EventPush], lines: &[String]) {
    let messages: Vec<(&str, ParticipantKind)> = pushed_events(pushes)
        .filter_map(|e| Some((message_text(e)?, e.by.as_ref()?.kind())))
        .collect();
    let expected_kind =
        |n| if n % 2 == 0 { ParticipantKind::Visitor } else { ParticipantKind::Agent };
    let expected = lines.iter().enumerate().map(|(n, line)| (line.as_str(), expected_kind(n)));
    assert_eq!(messages, expected.collect::<Vec<_>>());
}

fn check_events_have_no_gaps(pushes: &[EventPush]) {
    let mut last_seq = 0;
    for push in pushes {
        assert_eq!(
            push.previous_seq, last_seq,
            "previous_seq is not the seq of the previous event: {push:?}"
        );
        last_seq = push.event.as_ref().map_or(0, |e| e.seq);
    }
}

/// Checks that every acknowledged line has the acknowledged position.
fn check_acknowledged_positions(
    state: &ReplayState,
    replayed: &[ReplayedDialogue],
    full_histories: &[Vec<EventPush>],
) {
    let acknowledged_lines = state.acknowledged_lines.lock();
    for acknowledged in acknowledged_lines.iter() {
        let n = replayed
            .iter()
            .position(|dialogue| dialogue.dialogue_index == acknowledged.dialogue_index)
            .expect("the dialogue was not replayed");
        let event = pushed_events(&full_histories[n])
            .find(|e| e.seq == acknowledged.acknowledgement.seq)
            .expect("the acknowledged event is not in the history");
        assert_eq!(
            message_text(event),
            Some(
                state.dialogues[acknowledged.dialogue_index].lines[acknowledged.line_index]
                    .as_str()
            )
        );
        assert_eq!(event.at, acknowledged.acknowledgement.at);
    }
}
