//! Checks commands against the site's fields and named priorities.

use crate::conversation::automation::rule_reaction::find_macro;
use crate::conversation::command::{Command, CommandError};
use crate::conversation::event::EventBody;
use crate::conversation::state::Conversation;
use crate::principal::{Origin, Participant};
use crate::protocol_limits::MAX_EXTRA_PRIORITY_MINUTES;
use crate::rules::{RuleAction, RuleEngine};
use crate::tickets::{FieldValues, MAX_FIELDS};

/// Leaves room for the values of fields that the site no longer has.
const MAX_STORED_FIELDS: usize = 2 * MAX_FIELDS;

impl Conversation {
    pub(in crate::l2_engine::conversation) fn events_for_priority(
        &self,
        extra_priority_minutes: i32,
    ) -> Result<Vec<EventBody>, CommandError> {
        if !(-MAX_EXTRA_PRIORITY_MINUTES..=MAX_EXTRA_PRIORITY_MINUTES)
            .contains(&extra_priority_minutes)
        {
            return Err(CommandError::Invalid(
                "the additional priority is not within -1440 to 1440 minutes",
            ));
        }
        let is_unchanged = extra_priority_minutes == self.labels.extra_priority_minutes();
        Ok(if is_unchanged {
            vec![]
        } else {
            vec![EventBody::PriorityChanged { extra_priority_minutes }]
        })
    }

    pub(in crate::l2_engine::conversation) fn events_for_fields(
        &self,
        values: &FieldValues,
        engine: Option<&RuleEngine>,
    ) -> Result<Vec<EventBody>, CommandError> {
        let stored = &self.ticket.fields;
        let mut changed = FieldValues::new();
        for (name, value) in values {
            let value = value.trim();
            if stored.get(name).map_or("", |stored| &**stored) == value {
                continue;
            }
            if !value.is_empty() {
                let field = engine.and_then(|e| e.ticket_policy().settings.find_field(name));
                let field = field.ok_or(CommandError::Invalid("the site has no such field"))?;
                field.check_value(value).map_err(CommandError::Invalid)?;
            }
            changed.insert(name.clone(), value.into());
        }

        let added = changed.keys().filter(|name| !stored.contains_key(*name)).count();
        if stored.len() + added > MAX_STORED_FIELDS {
            return Err(CommandError::Invalid("more than 64 fields have a value"));
        }
        let event = (!changed.is_empty()).then_some(EventBody::FieldsChanged { values: changed });
        Ok(event.into_iter().collect())
    }

    pub(in crate::l2_engine::conversation) fn check_ticket_policy(
        &self,
        origin: &Origin,
        by: &Participant,
        command: &Command,
        engine: Option<&RuleEngine>,
    ) -> Result<(), CommandError> {
        let settings = || engine.map(|engine| &engine.ticket_policy().settings).into_iter();
        let resolves = match command {
            Command::Resolve { .. } => true,
            Command::ScheduleReply { content, .. } => content.resolves,
            Command::RunMacro { name, .. } => find_macro(engine, name)
                .is_some_and(|rule| rule.actions.contains(&RuleAction::Resolve)),
            Command::SetPriority { extra_priority_minutes: minutes } => {
                let is_named =
                    settings().flat_map(|s| &s.priorities).any(|p| p.minutes == *minutes);
                let is_agent = matches!(origin, Origin::Client(who) if !who.role.may_supervise());
                if is_agent && *minutes != 0 && !is_named {
                    return Err(CommandError::Forbidden("an agent may set only named priorities"));
                }
                false
            }
            _ => false,
        };

        // A bot cannot know what a new field means, and must be able to end its chats.
        if !resolves || !by.is_human_staff() || self.is_resolved() {
            return Ok(());
        }

        let mut fields = settings().flat_map(|settings| &settings.fields);
        match fields.any(|field| field.required && !self.ticket.fields.contains_key(&field.name)) {
            true => Err(CommandError::InvalidState("a required field is empty")),
            false => Ok(()),
        }
    }
}
