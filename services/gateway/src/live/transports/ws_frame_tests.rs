//! Tests with complete, split, fragmented and invalid frames.

use super::*;
use proptest::prelude::*;

fn encode_client_frame(first_byte: u8, payload: &[u8], mask: [u8; 4]) -> Vec<u8> {
    let mut out = vec![first_byte];
    match payload.len() {
        n @ 0..=125 => out.push(0x80 | n as u8),
        n @ 126..=0xFFFF => {
            out.push(0x80 | 126);
            out.extend_from_slice(&(n as u16).to_be_bytes());
        }
        n => {
            out.push(0x80 | 127);
            out.extend_from_slice(&(n as u64).to_be_bytes());
        }
    }

    out.extend_from_slice(&mask);
    out.extend(payload.iter().enumerate().map(|(i, b)| b ^ mask[i % 4]));
    out
}

fn read_all_messages(bytes: &[u8]) -> Result<Vec<WebSocketMessage>, FramingViolation> {
    let mut assembler = MessageAssembler::default();
    assembler.add_received_bytes(bytes);
    let mut messages = Vec::new();
    while let Some(incoming) = assembler.next_message()? {
        messages.push(incoming);
    }
    Ok(messages)
}

#[test]
fn control_frames_are_allowed_between_fragments() {
    let mask = [1, 2, 3, 4];
    let bytes = [
        encode_client_frame(0x01, b"hel", mask),
        encode_client_frame(0x89, b"p", mask),
        encode_client_frame(0x80, b"lo", mask),
        encode_client_frame(0x88, b"", mask),
    ]
    .concat();
    let hello = WebSocketMessage::Data { is_text: true, payload: b"hello".to_vec() };
    let expected =
        [WebSocketMessage::Ping(b"p".to_vec()), hello, WebSocketMessage::Close { code: 1000 }];
    assert_eq!(read_all_messages(&bytes).unwrap(), expected);
}

#[test]
fn oversized_frame_is_rejected_before_its_payload() {
    assert_eq!(
        read_all_messages(&[0x82, 0xFF, 0x7F, 0, 0, 0, 0, 0, 0, 0]),
        Err(FramingViolation::TooLarge)
    );
    let fragment = encode_client_frame(0x02, &vec![0; MAX_BATCH_BYTES], [0; 4]);
    assert_eq!(read_all_messages(&fragment), Ok(Vec::new()));
    let oversized = [fragment, encode_client_frame(0x80, b"x", [0; 4])].concat();
    assert_eq!(read_all_messages(&oversized), Err(FramingViolation::TooLarge));
}

#[test]
fn idle_assembler_holds_no_memory() {
    let mut assembler = MessageAssembler::default();
    assembler.add_received_bytes(&encode_client_frame(0x82, &[7; 5_000], [9; 4]));
    assert!(assembler.next_message().unwrap().is_some());
    assert!(assembler.next_message().unwrap().is_none());
    assert_eq!(assembler.received.capacity(), 0);
}

#[test]
fn headers_encode_every_payload_length() {
    for (len, start) in [(0, 8), (125, 8), (126, 6), (65_535, 6), (65_536, 0)] {
        let mut out = [0; MAX_WRITTEN_HEADER_BYTES];
        assert_eq!(write_frame_header(&mut out, WebSocketOpcode::Binary, len), start, "{len}");
        assert_eq!(out[start], 0x82);
    }
}

proptest! {
    #[test]
    fn messages_survive_any_chunk_size(
        messages in prop::collection::vec(prop::collection::vec(any::<u8>(), 0..400), 1..6),
        mask: [u8; 4],
        cut in 1..50_usize,
    ) {
        let bytes: Vec<u8> = messages.iter().flat_map(|m| encode_client_frame(0x82, m, mask)).collect();
        let mut assembler = MessageAssembler::default();
        let mut messages_read = Vec::new();
        for chunk in bytes.chunks(cut) {
            assembler.add_received_bytes(chunk);
            while let Some(incoming) = assembler.next_message().unwrap() {
                let WebSocketMessage::Data { is_text: false, payload } = incoming else { panic!() };
                messages_read.push(payload);
            }
        }
        prop_assert_eq!(messages_read, messages);
    }

    #[test]
    fn arbitrary_bytes_never_panic(bytes in prop::collection::vec(any::<u8>(), 0..300)) {
        let _ = read_all_messages(&bytes);
    }
}
