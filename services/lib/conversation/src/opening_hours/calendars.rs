//! A site's calendars, which are opening hours with a name.

use super::OpeningHours;
use frontdesk_core::ids::CalendarId;
use frontdesk_core::setting_schema::Format;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Opening hours.
#[derive(Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Calendar", extend("x-key" = "name", "x-format" = Format::Calendar))]
struct Calendar {
    /// The name by which queues, routes and rules refer to the calendar.
    pub(super) name: CalendarId,
    #[serde(flatten)]
    pub(super) hours: Arc<OpeningHours>,
}

/// Writes opening hours by name as a list.
#[derive(JsonSchema)]
#[schemars(with = "Vec<Calendar>")]
pub struct CalendarList;

impl CalendarList {
    pub fn serialize<S: Serializer>(
        calendars: &BTreeMap<CalendarId, Arc<OpeningHours>>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        let calendars = calendars.clone().into_iter();
        serializer.collect_seq(calendars.map(|(name, hours)| Calendar { name, hours }))
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<BTreeMap<CalendarId, Arc<OpeningHours>>, D::Error> {
        let calendars = Vec::<Calendar>::deserialize(deserializer)?.into_iter();
        Ok(calendars.map(|calendar| (calendar.name, calendar.hours)).collect())
    }
}
