//! Converts a scenario's settings for the site.

use super::value_checks::{ParseResult, validate_number};
use crate::scenario::SiteSettings;
use serde::Deserialize;
use std::time::Duration;
use toml::Spanned;

#[derive(Deserialize, Default)]
#[serde(default, deny_unknown_fields)]
pub(super) struct RawSiteSettings {
    promote_supervisors: bool,
    shared_views: Option<Spanned<f64>>,
    open_emails: Option<Spanned<f64>>,
    assistant: bool,
    webhook_seconds: Option<Spanned<f64>>,
}

pub(super) fn convert_site_settings(raw: RawSiteSettings) -> ParseResult<SiteSettings> {
    let shared_views = validate_number(raw.shared_views, "shared_views", 0.0..=20.0)?;
    let open_emails = validate_number(raw.open_emails, "open_emails", 0.0..=1e6)?;
    let webhook_seconds = validate_number(raw.webhook_seconds, "webhook_seconds", 0.0..=60.0)?;
    Ok(SiteSettings {
        promote_supervisors: raw.promote_supervisors,
        shared_views: shared_views.unwrap_or(0.0) as u32,
        open_emails: open_emails.unwrap_or(0.0) as u32,
        assistant: raw.assistant,
        webhook_answer_time: webhook_seconds.map(Duration::from_secs_f64),
    })
}
