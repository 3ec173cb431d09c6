//! A site's settings for conversations that take days, and their references. A ticket is
//! a conversation that lives longer, so its state and commands are in `conversation`.

mod fields;
mod reference;
mod targets;

pub use fields::{FieldDefinition, FieldKind, FieldValues, MAX_FIELD_TEXT_BYTES, MAX_FIELDS};
pub use reference::{ConversationReference, InvalidReference};
pub use targets::{DueTime, QueueTargets, Target};

use crate::ids::{CalendarId, FieldId, PriorityId, QueueId};
use crate::protocol_limits::MAX_EXTRA_PRIORITY_MINUTES;
use crate::setting_schema::Format;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// A name for minutes of waiting time. Conversations store only the minutes, so there is one order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Priority", extend("x-key" = "name"))]
pub struct NamedPriority {
    /// Must begin with a letter.
    pub name: PriorityId,
    /// The name that staff see. `name` if absent.
    #[schemars(transform = Format::DisplayName)]
    pub title: Option<String>,
    /// The head start in the queue. No two priorities have the same.
    #[schemars(range(min = -MAX_EXTRA_PRIORITY_MINUTES, max = MAX_EXTRA_PRIORITY_MINUTES))]
    pub minutes: i32,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct TicketSettings {
    /// The priorities that agents and rules give to conversations.
    #[schemars(length(max = 16))]
    pub priorities: Vec<NamedPriority>,
    /// The fields of a conversation that the staff fills in.
    #[schemars(length(max = MAX_FIELDS))]
    pub fields: Vec<FieldDefinition>,
}

impl TicketSettings {
    pub fn find_priority(&self, name: &PriorityId) -> Option<&NamedPriority> {
        self.priorities.iter().find(|priority| priority.name == *name)
    }

    pub fn find_field(&self, name: &FieldId) -> Option<&FieldDefinition> {
        self.fields.iter().find(|field| field.name == *name)
    }
}

/// The part of a site's configuration that the owners of its conversations need for tickets.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TicketPolicy {
    pub settings: Arc<TicketSettings>,
    pub keep_card_numbers: bool,
    /// Only the queues that have a target.
    pub targets: BTreeMap<QueueId, QueueTargets>,
    /// Only the queues that have opening hours.
    pub queue_hours: BTreeMap<QueueId, CalendarId>,
}

impl TicketPolicy {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}
