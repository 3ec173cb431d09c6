//! The customer's company, as routes, rules and SLA targets see it. A start and each received message
//! bring it along, so a conversation never waits for the desk. Only the staff may see it.

use super::activity::Activity;
use super::command::Command;
use super::event::{Event, EventBody};
use super::state::Conversation;
use crate::queue_routes::{COMPANY_ATTRIBUTE_PREFIX, COMPANY_NAME_ATTRIBUTE};
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

pub(super) const COMPANY_ACTIVITY: &str = "company";
const NAME: &str = "name";
const PRIORITY_MINUTES: &str = "priority_minutes";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompanyFacts {
    pub name: Arc<str>,
    pub priority_minutes: i32,
    /// Each key begins with `company.`.
    pub fields: BTreeMap<Arc<str>, Arc<str>>,
}

impl CompanyFacts {
    /// `None` if the customer has left the company.
    pub(super) fn from_activity(activity: &Activity) -> Option<Self> {
        let mut fields = activity.data.clone();
        fields.retain(|key, _| key.starts_with(COMPANY_ATTRIBUTE_PREFIX));

        let name = activity.data.get(NAME)?.clone();
        let priority_minutes = activity.value(PRIORITY_MINUTES).parse().unwrap_or(0);
        Some(Self { name, priority_minutes, fields })
    }

    pub(super) fn attributes_for_rules(&self) -> BTreeMap<Arc<str>, Arc<str>> {
        let mut attributes = self.fields.clone();
        attributes.insert(COMPANY_NAME_ATTRIBUTE.into(), self.name.clone());
        attributes
    }
}

impl Conversation {
    /// Adds to the command's `events` if it brings another company than the known one.
    pub(super) fn update_company(
        &mut self,
        command: &Command,
        events: &mut Vec<Event>,
        now: Timestamp,
    ) {
        let company = match command {
            Command::Start(start) => start.company.as_deref(),
            Command::ReceiveMessage(received) => received.company.as_deref(),
            _ => return,
        };
        if events.is_empty() || company == self.labels.company() || self.is_side_conversation() {
            return;
        }

        let id = self.next_rule_message_id();
        let mut activity = Activity::for_staff(id, COMPANY_ACTIVITY, &[], "No company");
        if let Some(CompanyFacts { name, priority_minutes, fields }) = company {
            activity.text = format!("Company: {name}").into();
            activity.data.clone_from(fields);
            activity.data.insert(NAME.into(), name.clone());
            activity.data.insert(PRIORITY_MINUTES.into(), priority_minutes.to_string().into());
        }

        // A priority that a person, a route or a rule has set stays.
        let old = self.priority_with_company(0);
        let new = company.map_or(0, |company| company.priority_minutes);
        let mut bodies = vec![EventBody::Activity(Box::new(activity))];
        if new != old && self.labels.extra_priority_minutes() == old {
            bodies.push(EventBody::PriorityChanged { extra_priority_minutes: new });
        }
        self.append_system_events(bodies, events, now);
    }

    /// The higher one counts if both the route and the company have a priority.
    pub(super) fn priority_with_company(&self, of_route: i32) -> i32 {
        let of_company = self.labels.company().map_or(0, |company| company.priority_minutes);
        if of_route == 0 { of_company } else { of_route.max(of_company) }
    }
}
