//! Entry points for fuzzing the voters' messages. Each function takes bytes and returns whether
//! they were valid. It panics if valid input breaks an invariant.

use super::encoding::{decode_json, decode_snapshot, encode_json, encode_snapshot};
use crate::raft::types::{RaftEntry, RaftSnapshotMeta, TypeConfig, Vote};
use frontdesk_core::ids::NodeId;
use frontdesk_presence_core::{PresenceAction, PresenceCommand, PresenceState, RequestId};
use frontdesk_rpc::api::voter::MembershipChange;
use openraft::raft::{AppendEntriesRequest, TransferLeaderRequest, VoteRequest};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Decodes a value. Panics if encoding and decoding it again changes it.
fn decode_and_check_round_trip<T: Serialize + DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    let value: T = decode_json(bytes).ok()?;
    let encoded = encode_json(&value).expect("cannot encode the decoded value");
    let decoded_again: T = decode_json(&encoded).expect("cannot decode the encoded value");
    let encoded_again = encode_json(&decoded_again).expect("cannot encode the decoded value");
    assert_eq!(encoded_again.escape_ascii().to_string(), encoded.escape_ascii().to_string());
    Some(value)
}

fn is_valid_encoding<T: Serialize + DeserializeOwned>(bytes: &[u8]) -> bool {
    decode_and_check_round_trip::<T>(bytes).is_some()
}

/// Decodes a request of another voter. The first byte selects its type.
pub fn fuzz_voter_request(bytes: &[u8]) -> bool {
    let Some((kind, body)) = bytes.split_first() else { return false };
    match kind {
        b'a' => is_valid_encoding::<AppendEntriesRequest<TypeConfig>>(body),
        b'v' => is_valid_encoding::<VoteRequest<TypeConfig>>(body),
        b't' => is_valid_encoding::<TransferLeaderRequest<TypeConfig>>(body),
        b'p' => is_valid_encoding::<Vec<(RequestId, PresenceAction)>>(body),
        b'h' => is_valid_encoding::<NodeId>(body),
        b'm' => is_valid_encoding::<MembershipChange>(body),
        b's' => is_valid_snapshot_encoding(body),
        // The forms stored in a voter's file.
        b'e' => is_valid_encoding::<RaftEntry>(body),
        b'd' => is_valid_encoding::<(Vote, RaftSnapshotMeta)>(body),
        _ => false,
    }
}

fn is_valid_snapshot_encoding(body: &[u8]) -> bool {
    let Ok((vote, snapshot)) = decode_snapshot(body) else { return false };
    let encoded = encode_snapshot(&vote, &snapshot).expect("cannot encode the decoded snapshot");
    let (_, decoded_again) = decode_snapshot(&encoded).expect("cannot decode the encoded snapshot");
    assert_eq!(decoded_again.snapshot, snapshot.snapshot);
    is_valid_encoding::<PresenceState>(&snapshot.snapshot)
}

/// Applies commands, one per line. Checks that all voters reach the same state, including one that
/// starts from a snapshot.
pub fn fuzz_command_log(bytes: &[u8]) -> bool {
    let lines: Option<Vec<PresenceCommand>> =
        bytes.split(|byte| *byte == b'\n').map(|line| decode_json(line).ok()).collect();
    let Some(commands) = lines else { return false };
    let mut state = PresenceState::default();
    let mut restored = PresenceState::default();
    for (index, command) in (1..).zip(commands) {
        state.apply_command(index, command.clone());
        restored.apply_command(index, command);
        let snapshot = encode_json(&restored).expect("cannot encode the state");
        restored = decode_json(&snapshot).expect("cannot decode the encoded state");
        assert!(restored == state, "the restored state differs after entry {index}");
    }
    let _ = frontdesk_presence_core::plan_placement(&state, &[], state.latest_time());
    true
}

/// Valid requests of voters, as initial inputs.
pub fn sample_requests() -> Vec<Vec<u8>> {
    let request = RequestId::from_uuid(uuid::Uuid::from_u128(3));
    let tagged_request = |kind: u8, body: std::io::Result<Vec<u8>>| {
        [vec![kind], body.expect("cannot encode a sample")].concat()
    };
    let vote = Vote::new(3, 1);
    vec![
        tagged_request(b'p', encode_json(&[(request, PresenceAction::Expire)])),
        tagged_request(b'h', encode_json(&"gateway-1-1")),
        tagged_request(
            b'm',
            encode_json(&MembershipChange::AddLearner { address: "10.0.0.1:1".into() }),
        ),
        tagged_request(b'd', encode_json(&(vote, RaftSnapshotMeta::default()))),
        tagged_request(b's', sample_snapshot(vote)),
        tagged_request(b'v', encode_json(&VoteRequest::<TypeConfig>::new(vote, None))),
        tagged_request(
            b'a',
            encode_json(&AppendEntriesRequest::<TypeConfig> {
                vote,
                prev_log_id: None,
                entries: Vec::new(),
                leader_commit: None,
            }),
        ),
    ]
}

fn sample_snapshot(vote: Vote) -> std::io::Result<Vec<u8>> {
    let state = encode_json(&PresenceState::default())?;
    let snapshot = crate::raft::types::RaftSnapshot {
        meta: RaftSnapshotMeta::default(),
        snapshot: state.into(),
    };
    encode_snapshot(&vote, &snapshot)
}
