//! Checks that a setting names a queue or a calendar that exists.

use crate::sites::configuration::problems::Problems;
use frontdesk_core::ids::{CalendarId, QueueId};
use frontdesk_core::problem;
use frontdesk_desk_core::sites::configuration::SiteConfig;

pub(super) fn check_queue_exists(
    problems: &mut Problems,
    field: &str,
    name: &QueueId,
    site: &SiteConfig,
) {
    if site.find_queue(name).is_none() {
        problems.reject(field, problem::unknown_name("queue", name));
    }
}

pub(super) fn check_calendar_exists(
    problems: &mut Problems,
    field: &str,
    name: &Option<CalendarId>,
    site: &SiteConfig,
) {
    if let Some(name) = name.as_ref().filter(|name| !site.calendars.contains_key(*name)) {
        problems.reject(field, problem::unknown_name("calendar", name));
    }
}
