//! Tests RFC 6455 with cases after groups 1 to 7 of the Autobahn suite. A name begins with its group.

use crate::server::bad_input::raw_websocket::{RawWebSocket, encode_frame as frame};
use frontdesk_tests::deadline::with_step_timeout;
use frontdesk_tests::server::TestServer;

fn close(code: u16, reason: &[u8]) -> Vec<u8> {
    frame(0x88, &[&code.to_be_bytes(), reason].concat())
}

fn one_byte_fragments(text: &[u8]) -> Vec<u8> {
    [frame(0x01, b""), text.iter().flat_map(|byte| frame(0, &[*byte])).collect(), frame(0x80, b"")]
        .concat()
}

/// Each case has a name, the client's bytes, the number of pongs, and the server's close code.
fn conformance_cases() -> Vec<(&'static str, Vec<u8>, usize, u16)> {
    let batch = |length: usize| frame(0x81, format!("{{{}}}", " ".repeat(length - 2)).as_bytes());
    let ping = &frame(0x89, &[0xfe; 125])[..];
    let first = frame(0x01, b"{");
    let last = frame(0x80, b"}");
    let mut cases = vec![
        ("1 each form of length", [125, 126, 65_535, 65_536].map(batch).concat(), 0, 1000),
        ("1 long message", batch(300_000), 0, 1009),
        ("1 binary message", frame(0x82, b"{}"), 0, 1003),
        ("1 no mask", b"\x81\x02{}".into(), 0, 1002),
        ("1 needless 16 bits", b"\x81\xfe\0\x02\0\0\0\0{}".into(), 0, 1002),
        ("1 needless 64 bits", b"\x81\xff\0\0\0\0\0\0\0\x02\0\0\0\0{}".into(), 0, 1002),
        ("1 highest bit of length", b"\x81\xff\x80\0\0\0\0\0\0\0".into(), 0, 1002),
        ("2 many pings", ping.repeat(100), 100, 1000),
        ("2 long ping", frame(0x89, &[0; 126]), 0, 1002),
        ("2 unasked pong", frame(0x8a, b"x"), 0, 1000),
        ("5 ping between fragments", [&first, ping, &last].concat(), 1, 1000),
        ("5 fragmented ping", frame(0x09, b""), 0, 1002),
        ("5 message within a message", first.repeat(2), 0, 1002),
        ("5 nothing to continue", last, 0, 1002),
        ("6 split characters", one_byte_fragments("{\"κ\u{10ffff}\":1}".as_bytes()), 0, 1000),
        ("7 no code", frame(0x88, b""), 0, 1000),
        ("7 half a code", frame(0x88, &[3]), 0, 1002),
        ("7 longest reason", close(1001, &[b'x'; 123]), 0, 1001),
        ("7 long reason", close(1000, &[b'x'; 124]), 0, 1002),
        ("7 invalid reason", close(1000, b"\xff"), 0, 1007),
        ("7 ping after the close", [&close(1000, b""), ping].concat(), 0, 1000),
        ("7 close within a message", first, 0, 1000),
    ];

    let between_pings = |first_byte| [ping, &frame(first_byte, b"{}"), ping].concat();
    cases.extend((1..8).map(|bits| ("3 reserved bits", between_pings(0x81 | bits << 4), 1, 1002)));
    for opcode in (3..8).chain(11..16) {
        cases.push(("4 reserved opcode", between_pings(0x80 | opcode), 1, 1002));
    }

    for text in [&b"\x80"[..], b"\xce", b"\xc0\xaf", b"\xed\xa0\x80", b"\xf4\x90\x80\x80"] {
        cases.push(("6 invalid text", frame(0x81, text), 0, 1007));
        cases.push(("6 invalid fragments", one_byte_fragments(text), 0, 1007));
    }
    for code in [1000, 1003, 1007, 1011, 3000, 4999] {
        cases.push(("7 valid code", close(code, b""), 0, code));
    }

    for code in [0, 999, 1004, 1005, 1006, 1015, 2999, 5000] {
        cases.push(("7 invalid code", close(code, b""), 0, 1002));
    }
    cases
}

#[tokio::test(flavor = "multi_thread")]
async fn every_case_ends_with_the_right_close_frame() {
    let server = TestServer::start().await;
    let mut failures = Vec::new();
    for (name, bytes, pong_count, code) in conformance_cases() {
        let mut socket = RawWebSocket::connect(&server).await;
        socket.send_raw_bytes(&[bytes, close(1000, b"")].concat()).await;
        let mut frames = Vec::new();
        while let Ok(frame) = with_step_timeout(name, socket.read_frame()).await {
            frames.push(frame);
        }
        let pongs = frames.iter().filter(|frame| **frame == (0xa, vec![0xfe; 125])).count();
        let last = frames.pop().filter(|(opcode, _)| *opcode == 0x8);
        let last_code = last.map(|(_, payload)| u16::from_be_bytes([payload[0], payload[1]]));
        if (pongs, last_code) != (pong_count, Some(code)) {
            failures.push(format!("{name}: {pongs} pongs, then {last_code:?}"));
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
}
