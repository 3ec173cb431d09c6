//! Makes requests from the protocol's schema, so that a new request or field is attacked without a
//! change here. The requests name only the attacker's own chat, queue and accounts.

use crate::attack::suite::{ATTACKER_CHANNEL, ATTACKER_QUEUE};
use crate::caller::{all_methods, live_requests};
use crate::test_connection::new_uuid;
use prost::encoding::{bytes, string, uint64};
use prost_reflect::{FieldDescriptor, Kind, MessageDescriptor};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use std::sync::LazyLock;
use std::time::{SystemTime, UNIX_EPOCH};

const ODD_TEXTS: [&str; 7] = ["", "a", "\0", "ΣΣ\u{202e}İ", "'; --", "%_*\\", "👨‍👩‍👧\r\n"];
const ODD_NUMBERS: [u64; 4] = [0, 200, i32::MAX as u64, u64::MAX];

/// A request of the live protocol, or a call of gRPC.
#[derive(derive_more::Display)]
pub(super) enum SchemaRequest {
    /// A field of `ClientFrame`.
    #[display("{}", _0.name())]
    Live(FieldDescriptor),
    #[display("{method}")]
    Call { method: String, input_type: MessageDescriptor },
}

pub(super) fn all_requests() -> &'static [SchemaRequest] {
    static REQUESTS: LazyLock<Vec<SchemaRequest>> = LazyLock::new(|| {
        let calls = all_methods().iter().map(|method| SchemaRequest::Call {
            method: method.grpc_path.replace("/frontdesk.v1.", ""),
            input_type: method.descriptor.input(),
        });
        calls.chain(live_requests().into_iter().map(SchemaRequest::Live)).collect()
    });
    &REQUESTS
}

/// Text fields are numbered in the order in which a request contains them.
struct LongLine {
    texts_before: usize,
    text: String,
}

pub(super) struct RequestGenerator {
    random: StdRng,
    chat: String,
    /// The attacker's own people: a visitor first, then staff.
    people: Vec<String>,
    long_line: Option<LongLine>,
    /// The share of fields that are left out or get an odd value.
    odd_share: f64,
}

impl RequestGenerator {
    pub(super) fn new(seed: usize, chat: &str, people: Vec<String>) -> Self {
        let random = StdRng::seed_from_u64(seed as u64);
        Self { random, chat: chat.to_owned(), people, long_line: None, odd_share: 0.0 }
    }

    /// Mostly sensible values, and some odd ones.
    pub(super) fn encode_random(&mut self, request: &SchemaRequest) -> Vec<u8> {
        self.odd_share = 0.1;
        self.encode_request(request)
    }

    /// One request for each text field, with the line in that field and sensible other values.
    pub(super) fn encode_with_line(&mut self, request: &SchemaRequest, line: &str) -> Vec<Vec<u8>> {
        self.odd_share = 0.0;
        (0..)
            .map_while(|texts_before| {
                self.long_line = Some(LongLine { texts_before, text: line.to_owned() });
                let encoded = self.encode_request(request);
                self.long_line.take().is_none().then_some(encoded)
            })
            .collect()
    }

    fn encode_request(&mut self, request: &SchemaRequest) -> Vec<u8> {
        match request {
            SchemaRequest::Live(field) => {
                let mut frame = Vec::new();
                self.encode_field(field, &mut frame);
                frame
            }
            SchemaRequest::Call { input_type, .. } => self.encode_message(input_type),
        }
    }

    fn encode_message(&mut self, message: &MessageDescriptor) -> Vec<u8> {
        let mut encoded = Vec::new();
        // A start with a known id is a repetition, and the server would not look at the rest.
        let is_start = message.name() == "StartConversation";
        let own_chat = is_start.then(|| std::mem::replace(&mut self.chat, new_uuid()));
        for field in message.fields() {
            // Protobuf keeps the last alternative on the wire. A sensible file id or earlier
            // message is unknown here, and would make nearly every message fail. So would a visitor's
            // template.
            let is_optional = field.containing_oneof().is_some()
                || ["attachment_ids", "previous_client_msg_id", "is_template"]
                    .contains(&field.name());
            let is_present = match (is_optional, &mut self.long_line) {
                (false, _) => !self.is_odd(),
                (true, None) => self.random.random_bool(self.odd_share * 3.0),
                (true, Some(LongLine { texts_before: 0, .. })) => true,
                (true, Some(line)) => {
                    line.texts_before -= 1;
                    false
                }
            };
            if is_present {
                self.encode_field(&field, &mut encoded);
            }
        }

        if let Some(own_chat) = own_chat {
            self.chat = own_chat;
        }
        encoded
    }

    fn encode_field(&mut self, field: &FieldDescriptor, encoded: &mut Vec<u8>) {
        let tag = field.number();
        match field.kind() {
            Kind::Message(message) => bytes::encode(tag, &self.encode_message(&message), encoded),
            Kind::String | Kind::Bytes => string::encode(tag, &self.choose_text(field), encoded),
            // Requests have no numbers of fixed width.
            _ => uint64::encode(tag, &self.choose_number(field), encoded),
        }
    }

    fn is_odd(&mut self) -> bool {
        self.random.random_bool(self.odd_share)
    }

    /// Counts a text field, and returns the line if it is this field's turn.
    fn take_long_line(&mut self) -> Option<String> {
        let line = self.long_line.as_mut()?;
        if line.texts_before > 0 {
            line.texts_before -= 1;
            return None;
        }
        self.long_line.take().map(|line| line.text)
    }

    fn choose_text(&mut self, field: &FieldDescriptor) -> String {
        if let Some(line) = self.take_long_line() {
            return line;
        }
        match field.name() {
            // Never odd, because an empty one would lead to the bystanders' agents.
            "channel" => ATTACKER_CHANNEL.into(),
            "queue" => ATTACKER_QUEUE.into(),
            _ if self.is_odd() => ODD_TEXTS.choose(&mut self.random).copied().unwrap_or("").into(),
            "conversation_id" => self.chat.clone(),
            "client_msg_id" | "offer_id" | "attachment_ids" => new_uuid(),
            "visitor" => self.people[0].clone(),
            "agent_id" | "mention_agent_ids" => {
                self.people[1..].choose(&mut self.random).cloned().unwrap_or_default()
            }
            "email" => "nobody@attack.example".into(),
            "phone" => "+49 30 1234".into(),
            "page" => "https://shop.example/".into(),
            "language" => "en".into(),
            "time_zone" => "Europe/Berlin".into(),
            "group_by" => "hour".into(),
            "token" | "browser_token" | "page_token" | "consent_version" => String::new(),
            _ => "text".into(),
        }
    }

    fn choose_number(&mut self, field: &FieldDescriptor) -> u64 {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
        match (field.kind(), field.name()) {
            _ if self.is_odd() => ODD_NUMBERS.choose(&mut self.random).copied().unwrap_or(0),
            (Kind::Bool, _) => self.random.random_range(0..2),
            (_, "seconds") => now - 3_600 + self.random.random_range(0..7_200),
            _ => self.random.random_range(1..4),
        }
    }
}
