//! The stored types that several crates share read the samples of every released version. A private
//! type has its test beside it. See `tests/stored/README.md`.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use frontdesk_conversation_proto::{
    decode_event, decode_summary, encode_event, encode_summary, event_from_proto, event_to_proto,
};
use frontdesk_core::ids::Seq;
use frontdesk_desk_core::reports::statistics::{CountStatistic, Dimension, DurationStatistic};
use frontdesk_fakes::{check_stored_samples_with, test_stored_samples};
use frontdesk_proto::v1;
use frontdesk_tests::caller::live_requests;
use prost_reflect::{FieldDescriptor, MessageDescriptor};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use strum::IntoEnumIterator as _;

test_stored_samples! {
    agent_profile: frontdesk_presence_core::AgentProfile,
    article: frontdesk_desk_core::knowledge::articles::Article,
    attachment_state: frontdesk_desk_core::sites::configuration::AttachmentState,
    block_details: frontdesk_core::limits::visitor_block::VisitorBlockDetails,
    call: frontdesk_desk_core::channels::voice_calls::VoiceCallState,
    config_version: frontdesk_desk_core::sites::configuration::history::ConfigVersion,
    counted_step: frontdesk_conversation::automation::rules::counts::CountedStep,
    customer: frontdesk_desk_core::customers::records::CustomerRecord,
    kept_out_email: v1::KeptOutEmail,
    link_purpose: frontdesk_desk_core::access::identity::password_link::LinkPurpose,
    review: v1::Review,
    two_factor: frontdesk_desk_core::access::identity::two_factor::TwoFactorState,
    site: frontdesk_desk_core::sites::configuration::SiteConfig,
    staff_role: frontdesk_desk_core::sites::configuration::agents::StaffRole,
    user_role: frontdesk_core::principal::UserRole,
    view_query: v1::ListConversationsRequest,
}

/// A sample has the journal's bytes, and their meaning in JSON. A new one needs only the meaning.
#[test]
fn stored_samples_cover_every_field_of_an_event() {
    let pool = live_requests()[0].parent_pool().clone();
    let schema = pool.get_message_by_name("frontdesk.v1.Event").unwrap();
    let mut missing = BTreeSet::new();
    add_field_names(&schema, &mut missing);

    check_stored_samples_with("event", |line| {
        let sample: Value = line.parse()?;
        remove_sampled_fields(&schema, &sample["event"], &mut missing);
        let meaning =
            event_from_proto(serde_json::from_value(sample["event"].clone())?, Seq::ZERO)?;
        let new_bytes = BASE64_STANDARD.encode(encode_event(&meaning));
        let bytes = sample["bytes"].as_str().unwrap_or(&new_bytes);
        let event = decode_event(&BASE64_STANDARD.decode(bytes)?, Seq::ZERO)?;
        Ok(json!({ "event": event_to_proto(&event), "bytes": bytes }).to_string())
    });
    assert!(missing.is_empty(), "no sample has these fields: {missing:?}");
}

/// `None` for a scalar, a map, and a type of Google's, which JSON writes as a text.
fn find_own_message(field: &FieldDescriptor) -> Option<MessageDescriptor> {
    let message = field.kind().as_message()?.clone();
    (!field.is_map() && message.package_name() == "frontdesk.v1").then_some(message)
}

/// Adds the fields of the message, and those of all messages inside it.
fn add_field_names(message: &MessageDescriptor, names: &mut BTreeSet<String>) {
    for field in message.fields() {
        if names.insert(field.full_name().to_owned())
            && let Some(inner) = find_own_message(&field)
        {
            add_field_names(&inner, names);
        }
    }
}

fn remove_sampled_fields(
    message: &MessageDescriptor,
    sample: &Value,
    names: &mut BTreeSet<String>,
) {
    for field in message.fields() {
        let Some(value) = sample.get(field.json_name()) else { continue };
        names.remove(field.full_name());

        let Some(inner) = find_own_message(&field) else { continue };
        for item in value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice) {
            remove_sampled_fields(&inner, item, names);
        }
    }
}

/// As with events, a sample has the stored bytes and their meaning. A new one needs only the meaning.
#[test]
fn stored_samples_of_summaries_keep_their_meaning() {
    check_stored_samples_with("summary", |line| {
        let sample: Value = line.parse()?;
        let meaning = serde_json::from_value(sample["summary"].clone())?;
        let new_bytes = BASE64_STANDARD.encode(encode_summary(&meaning));
        let bytes = sample["bytes"].as_str().unwrap_or(&new_bytes);
        let summary = decode_summary(&BASE64_STANDARD.decode(bytes)?)?;
        Ok(json!({ "summary": summary, "bytes": bytes }).to_string())
    });
}

/// Reports store the positions of variants, and lists the names of phases.
#[test]
fn stored_samples_of_codes_keep_their_meaning() {
    use frontdesk_desk_core::conversations::inbox::ListedPhase::*;
    check_stored_samples_with("codes", |line| {
        let phases = [Waiting, Offered, Assigned, Inbox, Snoozed, Resolved, Erased];
        let mut codes = json!({ "phases": phases });
        for count in CountStatistic::iter() {
            codes["counts"][<&str>::from(count)] = json!(count as usize);
        }
        for duration in DurationStatistic::iter() {
            codes["durations"][<&str>::from(duration)] = json!(duration as usize);
        }
        let sample: Value = line.parse()?;
        for name in sample["dimensions"].as_object().unwrap().keys() {
            codes["dimensions"][name] = json!(name.parse::<Dimension>()? as usize);
        }
        Ok(codes.to_string())
    });
}
