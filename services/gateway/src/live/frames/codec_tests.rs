//! Tests that decoders accept any bytes without a panic, and that encoded frames form valid
//! batches.

use super::*;
use proptest::prelude::*;
use v1::server_frame::Frame;

const FORMATS: [WireFormat; 2] = [WireFormat::Protobuf, WireFormat::Json];

fn test_event(seq: u32) -> v1::Event {
    v1::Event {
        conversation_id: "0192f0c0-0000-7000-8000-000000000001".into(),
        seq,
        audience: v1::Audience::Public.into(),
        body: Some(v1::event::Body::Message(v1::Message {
            client_msg_id: "m".into(),
            text: "grüße \"你好\" 🙂\n".into(),
            ..Default::default()
        })),
        ..Default::default()
    }
}

fn encode_batch(format: WireFormat, batch: &v1::ClientBatch) -> Vec<u8> {
    match format {
        WireFormat::Protobuf => batch.encode_to_vec(),
        WireFormat::Json => serde_json::to_vec(batch).unwrap(),
    }
}

fn decode_joined_frames(format: WireFormat, encoded_frames: &[Bytes]) -> v1::ServerBatch {
    let mut out = Vec::new();
    write_batch_start(format, &mut out);
    for (i, encoded_frame) in encoded_frames.iter().enumerate() {
        append_encoded_frame(format, &mut out, encoded_frame, i == 0);
    }
    write_batch_end(format, &mut out);
    match format {
        WireFormat::Protobuf => v1::ServerBatch::decode(&*out).unwrap(),
        WireFormat::Json => serde_json::from_slice(&out).unwrap(),
    }
}

#[test]
fn joined_frames_are_a_valid_batch() {
    let frames = vec![
        v1::ServerFrame { id: 7, frame: Some(Frame::Done(v1::Done {})) },
        build_push_frame(Frame::Ping(v1::Ping {})),
        build_push_frame(Frame::Event(v1::EventPush {
            event: Some(test_event(300)),
            previous_seq: 298,
            ..Default::default()
        })),
    ];
    for format in FORMATS {
        let encoded_frames: Vec<Bytes> = frames.iter().map(|f| encode_frame(format, f)).collect();
        assert_eq!(decode_joined_frames(format, &encoded_frames).frames, frames, "{format:?}");
    }
}

#[test]
fn hand_written_event_encoding_matches_prost() {
    let event = test_event(5).encode_to_vec();
    let state = v1::ConversationState { subject: "}}".repeat(100), ..Default::default() };
    let turn_state = v1::TurnState { turn: v1::Turn::Team.into(), ..Default::default() };
    let additions = [
        v1::EventPush::default(),
        v1::EventPush { state: Some(Box::new(state)), ..Default::default() },
        v1::EventPush { turn_state: Some(turn_state), ..Default::default() },
    ];
    let encoded_additions = additions.each_ref().map(v1::EventPush::encode_to_vec);

    for previous_seq in [0, 1, 127, 128, u32::MAX] {
        // One encoder serves all readers, and must not give any of them the state of another.
        let mut scratch = Vec::new();
        let mut shared = SharedEventEncoder::new(&event, &mut scratch);
        for (addition, state) in additions.iter().zip(&encoded_additions).rev() {
            let push =
                v1::EventPush { event: Some(test_event(5)), previous_seq, ..addition.clone() };
            let expected = build_push_frame(Frame::Event(push));
            for format in FORMATS {
                let encoded = shared.get_or_encode_event(format, previous_seq, state).unwrap();
                assert_eq!(encoded, encode_frame(format, &expected), "{format:?} {previous_seq}");
            }
        }
    }
}

#[test]
fn shared_event_is_encoded_once_per_format_and_prev() {
    let bytes = test_event(9).encode_to_vec();
    let mut scratch = vec![1, 2, 3];
    let mut shared = SharedEventEncoder::new(&bytes, &mut scratch);
    let first = shared.get_or_encode_event(WireFormat::Json, 8, &[]).unwrap().to_vec();
    assert_eq!(shared.get_or_encode_event(WireFormat::Json, 8, &[]).unwrap(), first);
    let other = shared.get_or_encode_event(WireFormat::Json, 5, &[]).unwrap().to_vec();
    assert_ne!(other, first);
    assert_eq!(shared.get_or_encode_event(WireFormat::Json, 8, &[]).unwrap(), first);
    assert_eq!(scratch.len(), first.len() + other.len());
}

#[test]
fn unknown_fields_are_ignored_and_unknown_requests_are_empty() {
    let frames = decode_client_batch(
        WireFormat::Json,
        br#"{"frames":[{"id":3,"dance":{"x":[1]}}],"later":true}"#,
    )
    .unwrap();
    assert_eq!((frames[0].id, &frames[0].request), (3, &None));
    // Field 1 of the batch: a frame with id 3 and an unknown field 1000.
    let frame = [0x08, 3, 0xC2, 0x3E, 2, 1, 2];
    let mut batch = vec![TAG_FRAMES, frame.len() as u8];
    batch.extend_from_slice(&frame);
    let frames = decode_client_batch(WireFormat::Protobuf, &batch).unwrap();
    assert_eq!((frames[0].id, &frames[0].request), (3, &None));
}

#[test]
fn batch_limits_are_exact() {
    let batch = |n| v1::ClientBatch { frames: vec![v1::ClientFrame::default(); n] };
    for format in FORMATS {
        let decode_batch_of = |n| decode_client_batch(format, &encode_batch(format, &batch(n)));

        assert_eq!(decode_batch_of(64).unwrap().len(), 64);
        assert_eq!(decode_batch_of(65), Err(BatchDecodeError::TooManyFrames));
        assert_eq!(
            decode_client_batch(format, &vec![b' '; 65_537]),
            Err(BatchDecodeError::TooLarge)
        );
        assert_eq!(decode_client_batch(format, b""), Ok(Vec::new()));
    }
}

#[test]
fn malformed_batches_report_their_fault() {
    let bad_json = [
        &b"{"[..],
        b"[]",
        b"{\"frames\":[{\"id\":-1}]}",
        b"{\"frames\":[{\"send\":{},\"typing\":{}}]}",
    ];
    for bytes in bad_json {
        let error = decode_client_batch(WireFormat::Json, bytes);
        assert!(matches!(error, Err(BatchDecodeError::InvalidJson(_))), "{bytes:?}: {error:?}");
    }
    assert_eq!(
        decode_client_batch(WireFormat::Json, b"{\"frames\":[\"\xff\"]}"),
        Err(BatchDecodeError::InvalidUtf8)
    );

    for bytes in [&b"\x0a\x05\x08"[..], b"\xff\xff\xff\xff", b"\x0a\x06\xf2\x01\x03\x12\x01\xff"] {
        let error = decode_client_batch(WireFormat::Protobuf, bytes);
        assert!(matches!(error, Err(BatchDecodeError::InvalidProtobuf(_))), "{bytes:?}: {error:?}");
    }
    let deep = [b"{\"frames\":".as_slice(), &b"[".repeat(30_000)].concat();
    assert!(decode_client_batch(WireFormat::Json, &deep).is_err());
}

proptest! {
    #[test]
    fn any_bytes_decode_or_fail_cleanly(bytes in prop::collection::vec(any::<u8>(), 0..2_000)) {
        for format in FORMATS {
            if let Err(error) = decode_client_batch(format, &bytes) {
                prop_assert!(!error.to_string().is_empty());
            }
        }
    }

    #[test]
    fn damaged_batches_decode_or_fail_cleanly(
        text in "\\PC{0,200}", id in any::<u32>(), at in any::<prop::sample::Index>(), byte: u8,
    ) {
        let request = v1::client_frame::Request::Send(v1::SendMessage {
            text, client_msg_id: "m".into(), ..Default::default()
        });
        let batch = v1::ClientBatch {
            frames: vec![v1::ClientFrame { id, request: Some(request) }],
        };
        for format in FORMATS {
            let mut bytes = encode_batch(format, &batch);
            prop_assert_eq!(&decode_client_batch(format, &bytes).unwrap(), &batch.frames);
            let i = at.index(bytes.len());
            bytes[i] = byte;
            let _ = decode_client_batch(format, &bytes);
        }
    }
}

#[test]
fn deep_nesting_is_rejected_in_both_formats() {
    let deep = format!("{{\"frames\":[],\"unknown\":{}", "[".repeat(MAX_BATCH_BYTES / 2));
    assert!(decode_client_batch(WireFormat::Json, deep.as_bytes()).is_err());
    // Deeply nested groups with an unknown field number.
    let groups = vec![0x7b; MAX_BATCH_BYTES / 2];
    assert!(decode_client_batch(WireFormat::Protobuf, &groups).is_err());
}
