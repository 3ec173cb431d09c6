//! Snoozing, targets, fields and priorities, in both directions.

use super::participant_to_proto;
use frontdesk_conversation::tickets::{FieldDefinition, FieldValues, NamedPriority};
use frontdesk_conversation::{SnoozeRequest, WakesOn};
use frontdesk_core::ids::Seq;
use frontdesk_core::principal::Participant;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::convert::{ConvertError, timestamp_to_proto};
use frontdesk_proto::v1;
use frontdesk_proto::wire::enums::{WireEnum as _, required_enum};
use frontdesk_proto::wire::error::parse_field;
use frontdesk_proto::wire::read_field;
use std::collections::HashMap;

/// From the wire, without the conversation's id.
pub fn snooze_request_from_proto(
    snooze: &v1::SnoozeConversation,
) -> Result<SnoozeRequest, ConvertError> {
    Ok(SnoozeRequest {
        wakes_on: required_enum(snooze.wakes_on(), "wakes_on")?,
        until: read_field(snooze.until, "until")?,
        seen_seq: (snooze.seen_seq != 0).then_some(Seq::new(snooze.seen_seq)),
    })
}

pub(crate) fn snoozed_to_proto(
    assignee: Option<&Participant>,
    until: Option<Timestamp>,
    wakes_on: WakesOn,
) -> v1::Snoozed {
    v1::Snoozed {
        assignee: assignee.map(participant_to_proto),
        until: until.map(timestamp_to_proto),
        wakes_on: wakes_on.to_proto().into(),
    }
}

/// From the wire. The owner of the conversation checks the values.
pub fn field_values_from_proto(
    values: HashMap<String, String>,
) -> Result<FieldValues, ConvertError> {
    let to_entry =
        |(name, value): (String, String)| Ok((parse_field(&name, "a field's name")?, value.into()));
    values.into_iter().map(to_entry).collect()
}

/// To the wire, the highest first.
pub fn named_priorities_to_proto(priorities: &[NamedPriority]) -> Vec<v1::NamedPriority> {
    let to_proto = |priority: &NamedPriority| v1::NamedPriority {
        name: priority.name.to_string(),
        title: priority.title.clone().unwrap_or_default(),
        minutes: priority.minutes,
    };
    let mut priorities: Vec<_> = priorities.iter().map(to_proto).collect();
    priorities.sort_by_key(|priority| std::cmp::Reverse(priority.minutes));
    priorities
}

/// To the wire.
pub fn field_definition_to_proto(field: &FieldDefinition) -> v1::FieldDefinition {
    v1::FieldDefinition {
        name: field.name.to_string(),
        title: field.title.clone().unwrap_or_default(),
        kind: field.kind.to_proto().into(),
        choices: field.choices.clone(),
        required: field.required,
    }
}
