//! Entry points for fuzzing everything that a gateway decodes. Each function returns whether the
//! bytes were accepted, and panics when accepted bytes break a rule. The server never calls them.

pub use crate::identity::oidc::fuzzing::{
    fuzz_discovery_document, fuzz_id_token, fuzz_id_token_claims, fuzz_pending_sign_in,
    fuzz_provider_endpoint, fuzz_provider_key_set, fuzz_sealed_cookie, sample_id_token,
    sample_key_set,
};
pub use crate::live::transports::fuzzing::fuzz_websocket;
pub use crate::routes::fuzzing::{
    fuzz_cookies, fuzz_file_name, fuzz_file_type, fuzz_forwarded_for, fuzz_frames_query,
    fuzz_sign_in_body, fuzz_visitor_token_body, fuzz_websocket_handshake,
};

use crate::identity::auth::parse_bearer_token;
use crate::identity::fuzzing_keys::{SAMPLE_KID, SAMPLE_SECRET, sample_token_keys};
use crate::identity::identity_token::{IdentityKeys, verify_identity_token};
use crate::identity::session_basis::SessionBasis;
use crate::identity::tokens::{TokenContent, TokenIssuer};
use crate::live::frames::codec::{
    MAX_BATCH_BYTES, MAX_BATCH_FRAMES, SharedEventEncoder, SharedPushEncoder, WireFormat,
    append_encoded_frame, decode_client_batch, write_batch_end, write_batch_start,
};
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use frontdesk_core::ids::SiteId;
use frontdesk_core::principal::{Principal, ReadableQueues, UserRole};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::access::audit::AuditPosition;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{ClientBatch, ClientFrame, Event, ServerBatch};
use prost::Message as _;
use ring::hmac;
use uuid::Uuid;

const FORMATS: [WireFormat; 2] = [WireFormat::Protobuf, WireFormat::Json];
/// The time at which tokens are checked.
const NOW: Timestamp = Timestamp::from_millis(1_800_000_000_000);

/// Decodes a client's Protobuf batch. JSON must give the same result.
pub fn fuzz_protobuf_batch(bytes: &[u8]) -> bool {
    decode_client_batch(WireFormat::Protobuf, bytes)
        .map(|frames| assert_frames_survive_encoding(&frames))
        .is_ok()
}

/// Decodes a client's JSON batch. Protobuf must give the same result.
pub fn fuzz_json_batch(bytes: &[u8]) -> bool {
    decode_client_batch(WireFormat::Json, bytes)
        .map(|frames| assert_frames_survive_encoding(&frames))
        .is_ok()
}

/// Checks that the frames are unchanged after encoding and decoding in either format.
fn assert_frames_survive_encoding(frames: &[ClientFrame]) {
    assert!(frames.len() <= MAX_BATCH_FRAMES, "{} frames", frames.len());
    let batch = ClientBatch { frames: frames.to_vec() };
    let binary = batch.encode_to_vec();
    // JSON cannot represent some enum numbers and times, so those are skipped there.
    let json = serde_json::to_vec(&batch);
    for (format, bytes) in FORMATS.into_iter().zip([Some(binary), json.ok()]) {
        let Some(bytes) = bytes.filter(|bytes| bytes.len() <= MAX_BATCH_BYTES) else { continue };
        let decoded = decode_client_batch(format, &bytes);
        assert_eq!(decoded.as_deref(), Ok(frames), "{format:?}: {}", bytes.escape_ascii());
    }
}

/// Encodes an event of the bus for clients. Both formats must keep its content.
pub fn fuzz_bus_event(bytes: &[u8]) -> bool {
    let mut scratch = Vec::new();
    let previous_seq = 7;
    let decoded = Event::decode(bytes);
    let mut shared = SharedEventEncoder::new(bytes, &mut scratch);
    for format in FORMATS {
        let encoded_frame =
            shared.get_or_encode_event(format, previous_seq, &[]).map(<[u8]>::to_vec);
        let Ok(decoded) = &decoded else {
            assert!(
                encoded_frame.is_none() || format == WireFormat::Protobuf,
                "an invalid event was encoded as JSON"
            );
            continue;
        };

        let frame =
            decode_single_frame(format, &encoded_frame.expect("a valid event can be encoded"));
        match frame {
            Some(Frame::Event(push)) => {
                assert_eq!(
                    (push.event.as_ref(), push.previous_seq),
                    (Some(decoded), previous_seq),
                    "{format:?}"
                );
            }
            other => assert!(format == WireFormat::Json, "{format:?}: {other:?}"),
        }
    }
    decoded.is_ok()
}

/// Encodes a frame of the bus for several connections.
pub fn fuzz_bus_push(bytes: &[u8]) -> bool {
    let mut shared = SharedPushEncoder::new(bytes);
    FORMATS.into_iter().all(|format| match shared.get_or_encode_push(format).map(<[u8]>::to_vec) {
        Some(encoded_frame) => decode_single_frame(format, &encoded_frame).is_some(),
        None => false,
    })
}

/// Decodes an encoded frame as a client does, in a batch of its own.
fn decode_single_frame(format: WireFormat, encoded_frame: &[u8]) -> Option<Frame> {
    let mut batch = Vec::new();
    write_batch_start(format, &mut batch);
    append_encoded_frame(format, &mut batch, encoded_frame, true);
    write_batch_end(format, &mut batch);
    let batch: ServerBatch = match format {
        WireFormat::Protobuf => ServerBatch::decode(&*batch).expect("the batch is valid Protobuf"),
        WireFormat::Json => serde_json::from_slice(&batch).expect("the batch is valid JSON"),
    };
    assert_eq!(batch.frames.len(), 1, "{format:?}");
    batch.frames.into_iter().next()?.frame
}

/// Verifies a token. An accepted token must have the same content when it is issued again.
pub fn fuzz_token(bytes: &[u8]) -> bool {
    let Ok(text) = std::str::from_utf8(bytes) else { return false };
    let tokens = TokenIssuer::new(&sample_token_keys()).expect("the sample key is valid");
    let Ok(verified) = tokens.verify_with_grace(text, NOW, Millis::from_secs(60)) else {
        return false;
    };

    let principal = &verified.principal;
    let basis = &verified.basis;
    let grant = TokenContent { principal, basis, generation: verified.generation };
    let issued = tokens
        .issue(grant, NOW, Millis::from_secs(60))
        .expect("a verified token can be issued again");
    if let Ok(reissued) = tokens.verify(&issued.token, NOW) {
        let token_content =
            |v: crate::identity::tokens::VerifiedToken| (v.principal, v.basis, v.generation);
        assert_eq!(token_content(reissued), token_content(verified));
    }
    true
}

/// Verifies a correctly signed token with these claims.
pub fn fuzz_token_claims(bytes: &[u8]) -> bool {
    let head = format!(r#"{{"alg":"HS256","kid":"{SAMPLE_KID}"}}"#);
    let signed_part = format!("{}.{}", URL_SAFE_NO_PAD.encode(head), URL_SAFE_NO_PAD.encode(bytes));
    let key = hmac::Key::new(hmac::HMAC_SHA256, &SAMPLE_SECRET);
    let signature = URL_SAFE_NO_PAD.encode(hmac::sign(&key, signed_part.as_bytes()));
    fuzz_token(format!("{signed_part}.{signature}").as_bytes())
}

/// Verifies a customer's JWT, and then a correctly signed one with these bytes as its claims.
pub fn fuzz_identity_token(bytes: &[u8]) -> bool {
    let site: SiteId = "demo".parse().expect("the site id is valid");
    let secrets = [STANDARD.encode(SAMPLE_SECRET)];
    let keys = IdentityKeys { site: &site, secrets: &secrets, public_keys: &[SAMPLE_SECRET] };
    let forged = verify_identity_token(&String::from_utf8_lossy(bytes), &keys, NOW);
    assert!(forged.is_err(), "a JWT without a signature was accepted");

    let signed_part = format!(
        "{}.{}",
        URL_SAFE_NO_PAD.encode(r#"{"alg":"HS256"}"#),
        URL_SAFE_NO_PAD.encode(bytes)
    );
    let key = hmac::Key::new(hmac::HMAC_SHA256, secrets[0].as_bytes());
    let signature = URL_SAFE_NO_PAD.encode(hmac::sign(&key, signed_part.as_bytes()));
    let Ok(identity) = verify_identity_token(&format!("{signed_part}.{signature}"), &keys, NOW)
    else {
        return false;
    };
    assert!(!identity.customer.id.is_empty() && identity.expires_at > NOW);
    true
}

pub fn sample_identity_claims() -> String {
    let exp = NOW.as_millis() / 1_000 + 60;
    format!(
        r#"{{"sub":"4711","exp":{exp},"aud":["demo"],"name":"Ada","attributes":{{"orders":3}}}}"#
    )
}

pub fn sample_token() -> Vec<u8> {
    let tokens = TokenIssuer::new(&sample_token_keys()).expect("the sample key is valid");
    let site: SiteId = "demo".parse().expect("the site id is valid");
    let principal = Principal {
        site,
        role: UserRole::Agent,
        id: Uuid::from_u128(1),
        name: "Ada".into(),
        is_bot: false,
        queues: ReadableQueues::All,
    };

    let basis = SessionBasis::Customer(Default::default());
    let grant = TokenContent { principal: &principal, basis: &basis, generation: 3 };
    tokens
        .issue(grant, NOW, Millis::from_secs(60))
        .expect("the sample key is valid")
        .token
        .into_bytes()
}

/// Parses an `Authorization` value.
pub fn fuzz_authorization(bytes: &[u8]) -> bool {
    let token = parse_bearer_token(std::str::from_utf8(bytes).ok());
    token.is_ok_and(|token| token == token.trim())
}

/// Parses the page token of the audit log.
pub fn fuzz_audit_page_token(bytes: &[u8]) -> bool {
    let position = String::from_utf8_lossy(bytes).parse::<AuditPosition>().ok();
    let reparsed = position.and_then(|position| position.to_string().parse().ok());
    assert_eq!(reparsed, position);
    position.is_some()
}
