//! Makes an imported conversation fit our limits, so that one odd field does not cost all of it.
//! A warning must never quote a value, because reports outlast an erasure.

use super::derived_ids::hash_to_uuid;
use super::history::{read_assistant_outcome, read_outcome};
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::content::payment_cards::has_card_number;
use frontdesk_conversation::content::text::fold_words;
use frontdesk_conversation::tickets::{FieldDefinition, MAX_FIELD_TEXT_BYTES, MAX_FIELDS};
use frontdesk_conversation::{
    MAX_ALL_ATTRIBUTES_BYTES, MAX_ATTRIBUTE_KEY_BYTES, MAX_ATTRIBUTE_VALUE_BYTES, MAX_ATTRIBUTES,
    MAX_EXTRA_PRIORITY_MINUTES, MAX_LANGUAGE_BYTES, MAX_NAME_CHARS, MAX_RATING_COMMENT_BYTES,
    MAX_TAG_BYTES, MAX_TAGS, is_valid_channel_name,
};
use frontdesk_core::ids::FieldId;
use frontdesk_core::shortened::Shortened;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_proto::convert::{timestamp_from_proto, timestamp_to_proto};
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1;
use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;

pub(super) const UNNAMED_AGENT: &str = "Former agent";
const MAX_NUMBER_BYTES: usize = 64;
const MAX_ID_BYTES: usize = 255;
/// The subject and the address become attributes too.
const RESERVED_ATTRIBUTES: usize = 2;

struct RecordRepair {
    now: Timestamp,
    warnings: BTreeSet<String>,
    /// The lines of a note, for values that fit nowhere else.
    leftovers: Vec<String>,
}

/// Returns the warnings.
pub(super) fn repair_conversation(
    given: &mut v1::ImportedConversation,
    site: &SiteConfig,
    now: Timestamp,
) -> Vec<String> {
    let mut repair = RecordRepair { now, warnings: BTreeSet::new(), leftovers: Vec::new() };
    given.messages.iter_mut().for_each(|message| repair.repair_message(message));
    given.customer.iter_mut().for_each(|customer| repair.repair_customer(customer));
    given.assignee.iter_mut().for_each(|agent| repair.repair_agent(agent));

    repair.repair_times(given);
    repair.repair_start(given, site);
    repair.repair_result(given);
    repair.repair_labels(given, &site.tickets.fields);

    if let Some(last) = given.messages.last().filter(|_| !repair.leftovers.is_empty()) {
        let text = repair.leftovers.join("\n");
        let note = v1::ImportedMessage {
            // Only a checksum, because the id outlasts an erasure.
            external_id: format!("leftovers {}", hash_to_uuid(&text).as_u128() as u16),
            at: last.at,
            text,
            ..empty_import_note()
        };
        given.messages.push(note);
    }
    repair.warnings.into_iter().collect()
}

pub(super) fn empty_import_note() -> v1::ImportedMessage {
    let agent = v1::ImportedAgent { name: "Import".into(), bot: true, ..Default::default() };
    v1::ImportedMessage { agent: Some(agent), note: true, ..Default::default() }
}

fn read_time(time: Option<ProtoTimestamp>) -> Option<Timestamp> {
    timestamp_from_proto(&time?)
}

/// A field that the site lacks is stored too, under a name that a later definition can take.
fn find_field(fields: &[FieldDefinition], label: &str, value: &str) -> Option<(FieldId, String)> {
    let simplify = |text: &str| {
        let folded = fold_words(text);
        let words = folded.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
        Vec::from_iter(words).join("-")
    };
    let name = simplify(label);
    let is_meant = |field: &&FieldDefinition| {
        simplify(field.name.as_str()) == name
            || field.title.as_deref().is_some_and(|title| simplify(title) == name)
    };
    let Some(field) = fields.iter().find(is_meant) else {
        // A field's name cannot be masked.
        if has_card_number(label) {
            return None;
        }
        let name: FieldId = label.parse().or_else(|_| name.parse()).ok()?;
        return (value.len() <= MAX_FIELD_TEXT_BYTES).then(|| (name, value.to_owned()));
    };

    let similar = field.choices.iter().filter(|choice| simplify(choice) == simplify(value));
    let mut candidates = std::iter::once(value).chain(similar.map(String::as_str));
    let value = candidates.find(|value| field.check_value(value).is_ok())?;
    Some((field.name.clone(), value.to_owned()))
}

impl RecordRepair {
    fn warn(&mut self, field: &str, consequence: &str) {
        self.warnings.insert(format!("{field}: {consequence}"));
    }

    fn keep_in_note(&mut self, field: &str, label: &str, value: &str) {
        self.warn(field, "a value does not fit, and is kept in a note");
        self.leftovers.push(format!("- {label}: {value}"));
    }

    fn shorten(&mut self, field: &str, text: &mut String, max_bytes: usize) {
        if text.len() > max_bytes {
            self.keep_in_note(field, field, text);
            *text = Shortened::to_bytes(text, max_bytes).preview().to_owned();
        }
    }

    fn clear_unless<T: Default + PartialEq>(&mut self, is_valid: bool, field: &str, value: &mut T) {
        if !is_valid && take(value) != T::default() {
            self.warn(field, "is not valid, and was left out");
        }
    }

    fn repair_name(&mut self, field: &str, name: &mut String) {
        let line = name.replace(char::is_control, " ");
        let warn = |_| self.warn(field, "shortened to 80 characters");
        *name = Shortened::to_chars(line.trim(), MAX_NAME_CHARS).or_tell(warn).into();
    }

    fn repair_agent(&mut self, agent: &mut v1::ImportedAgent) {
        self.repair_name("agent.name", &mut agent.name);
        if agent.name.is_empty() {
            agent.name = UNNAMED_AGENT.into();
        }
    }

    fn repair_customer(&mut self, customer: &mut v1::CustomerReference) {
        self.repair_name("customer.name", &mut customer.name);
        let id = &mut customer.external_id;
        self.clear_unless(id.len() <= MAX_ID_BYTES, "customer.external_id", id);

        let given = take(&mut customer.email);
        match given.trim().parse::<EmailAddress>() {
            Ok(address) => customer.email = address.as_str().into(),
            Err(_) if given.trim().is_empty() => {}
            Err(_) => self.keep_in_note("customer.email", "email", &given),
        }
    }

    fn repair_message(&mut self, message: &mut v1::ImportedMessage) {
        if message.note {
            message.agent.get_or_insert_default();
        }
        message.agent.iter_mut().for_each(|agent| self.repair_agent(agent));
        if message.text.is_empty() && message.files.is_empty() {
            message.text = "[no text]".into();
            self.warn("text", "a message is empty");
        }

        let id = &mut message.email_message_id;
        *id = id.trim().trim_matches(['<', '>']).to_owned();
        self.clear_unless(id.len() <= MAX_ID_BYTES, "email_message_id", id);
    }

    fn repair_times(&mut self, given: &mut v1::ImportedConversation) {
        let now = self.now;
        let read_past = |time| read_time(time).filter(|at| !at.is_far_ahead_of(now));
        let known = given.messages.iter().find_map(|message| read_past(message.at));
        let mut previous = known.or(read_past(given.resolved_at)).unwrap_or(now);
        for message in &mut given.messages {
            match read_past(message.at) {
                Some(at) => previous = at,
                None => self.warn("at", "is missing or in the future, and was replaced"),
            }
            message.at = Some(timestamp_to_proto(previous));
        }
        given.messages.sort_by_key(|message| read_time(message.at));

        if given.resolved_at.is_some() {
            let resolved_at = read_past(given.resolved_at);
            if resolved_at.is_none() {
                self.warn("resolved_at", "is in the future, and was replaced");
            }
            // A note or a word of thanks often follows the end.
            let last = given.messages.last().and_then(|message| read_time(message.at));
            given.resolved_at = resolved_at.max(last).map(timestamp_to_proto);
        }

        let first = given.messages.first().and_then(|message| read_time(message.at));
        self.clear_unless(
            read_time(given.accepted_at) >= first,
            "accepted_at",
            &mut given.accepted_at,
        );
        self.clear_unless(
            read_time(given.answer_due_at) >= first,
            "answer_due_at",
            &mut given.answer_due_at,
        );
        self.clear_unless(given.resolved_at.is_none(), "snoozed_until", &mut given.snoozed_until);

        // A desk may start the wait a moment before it stores the first message.
        if let Some(since) = read_time(given.waiting_since) {
            given.waiting_since = first.max(Some(since.min(now))).map(timestamp_to_proto);
        }
    }

    fn repair_start(&mut self, given: &mut v1::ImportedConversation, site: &SiteConfig) {
        self.shorten("subject", &mut given.subject, MAX_ATTRIBUTE_VALUE_BYTES);
        self.shorten("number", &mut given.number, MAX_NUMBER_BYTES);
        self.clear_unless(is_valid_channel_name(&given.channel), "channel", &mut given.channel);
        self.clear_unless(
            given.language.len() <= MAX_LANGUAGE_BYTES,
            "language",
            &mut given.language,
        );
        let has_queue = given.queue.parse().is_ok_and(|queue| site.find_queue(&queue).is_some());
        if !has_queue && !take(&mut given.queue).is_empty() {
            self.warn("queue", "does not exist, so the default queue was used");
        }

        let mut room = MAX_ALL_ATTRIBUTES_BYTES - RESERVED_ATTRIBUTES * MAX_ATTRIBUTE_VALUE_BYTES;
        for (key, value) in BTreeMap::from_iter(take(&mut given.attributes)) {
            if (1..=MAX_ATTRIBUTE_KEY_BYTES).contains(&key.len())
                && value.len() <= MAX_ATTRIBUTE_VALUE_BYTES
                && key.len() + value.len() <= room
                && given.attributes.len() < MAX_ATTRIBUTES - RESERVED_ATTRIBUTES
            {
                room -= key.len() + value.len();
                given.attributes.insert(key, value);
            } else {
                self.keep_in_note("attributes", &key, &value);
            }
        }
    }

    fn repair_result(&mut self, given: &mut v1::ImportedConversation) {
        self.clear_unless(given.rating <= 5, "rating", &mut given.rating);
        let room = if given.rating == 0 { 0 } else { MAX_RATING_COMMENT_BYTES };
        self.shorten("rating_comment", &mut given.rating_comment, room);
        self.clear_unless(given.nps <= Some(10), "nps", &mut given.nps);

        self.clear_unless(given.resolved_at.is_some(), "live", &mut given.live);
        self.clear_unless(read_outcome(given).is_ok(), "outcome", &mut given.outcome);
        let step = &mut given.assistant_outcome;
        self.clear_unless(read_assistant_outcome(step).is_ok(), "assistant_outcome", step);
    }

    fn repair_labels(&mut self, given: &mut v1::ImportedConversation, fields: &[FieldDefinition]) {
        let minutes = &mut given.extra_priority_minutes;
        self.clear_unless(
            minutes.saturating_abs() <= MAX_EXTRA_PRIORITY_MINUTES,
            "extra_priority_minutes",
            minutes,
        );

        for mut tag in
            BTreeSet::from_iter(take(&mut given.tags).iter().map(|tag| tag.trim().to_lowercase()))
        {
            let room = if given.tags.len() < MAX_TAGS { MAX_TAG_BYTES } else { 0 };
            self.shorten("tags", &mut tag, room);
            if !tag.is_empty() {
                given.tags.push(tag);
            }
        }

        for (label, value) in BTreeMap::from_iter(take(&mut given.fields)) {
            match find_field(fields, &label, value.trim()) {
                _ if value.trim().is_empty() => {}
                Some((name, value))
                    if given.fields.len() < MAX_FIELDS
                        && !given.fields.contains_key(name.as_str()) =>
                {
                    given.fields.insert(name.as_str().into(), value);
                }
                _ => self.keep_in_note("fields", &label, &value),
            }
        }
    }
}
