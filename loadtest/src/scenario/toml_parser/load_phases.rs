//! Converts the phases of a scenario and their load levels.

use super::value_checks::{ErrorAtPosition, ParseResult, validate_number, validate_share};
use crate::results::PhaseKind;
use crate::scenario::{LoadLevel, LoadPhase};
use serde::Deserialize;
use toml::Spanned;

/// Limit for people and connections of one run.
const MAX_LOAD_LEVEL: f64 = 1e6;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct RawPhase {
    name: Option<String>,
    kind: PhaseKind,
    seconds: Spanned<u32>,
    #[serde(default)]
    warm_up: bool,
    conversations_per_second: Option<Spanned<RawLevel>>,
    conversations: Option<Spanned<RawLevel>>,
    idle_connections: Option<Spanned<RawLevel>>,
    disconnected_share: Option<Spanned<f64>>,
    connection_seconds: Option<Spanned<f64>>,
}

#[derive(Deserialize, Clone, Copy)]
#[serde(untagged, expecting = "a number, or [from, to]")]
enum RawLevel {
    Constant(f64),
    Between([f64; 2]),
}

pub(super) fn convert_phase(index: usize, raw: RawPhase) -> ParseResult<LoadPhase> {
    let seconds = *raw.seconds.get_ref();
    if !(1..=MAX_RUN_SECONDS).contains(&seconds) {
        let reason = format!("seconds must be from 1 to {MAX_RUN_SECONDS} (a week)");
        return Err(ErrorAtPosition(raw.seconds.span(), reason));
    }

    let kind = raw.kind;
    let check_field_of_kind =
        |field: &Option<Spanned<f64>>, name: &str, required_kind: PhaseKind| match field {
            Some(field) if kind != required_kind => Err(ErrorAtPosition(
                field.span(),
                format!("{name} is not allowed in a phase of this kind"),
            )),
            None if kind == required_kind => {
                Err(ErrorAtPosition(raw.seconds.span(), format!("this phase needs {name}")))
            }
            _ => Ok(()),
        };
    check_field_of_kind(&raw.disconnected_share, "disconnected_share", PhaseKind::Storm)?;
    check_field_of_kind(&raw.connection_seconds, "connection_seconds", PhaseKind::Churn)?;

    let mean_connection_seconds =
        validate_number(raw.connection_seconds, "connection_seconds", 0.1..=1e6);
    let level = |raw, name| convert_load_level(raw, name, kind);
    Ok(LoadPhase {
        name: raw.name.unwrap_or_else(|| format!("phase {}", index + 1)),
        kind,
        seconds,
        warm_up: raw.warm_up,
        conversations_per_second: level(raw.conversations_per_second, "conversations_per_second")?,
        concurrent_conversations: level(raw.conversations, "conversations")?,
        idle_connections: level(raw.idle_connections, "idle_connections")?,
        disconnected_share: validate_share(raw.disconnected_share, "disconnected_share")?
            .unwrap_or(0.0),
        mean_connection_seconds: mean_connection_seconds?,
    })
}

fn convert_load_level(
    raw: Option<Spanned<RawLevel>>,
    name: &str,
    kind: PhaseKind,
) -> ParseResult<LoadLevel> {
    let Some(raw) = raw else { return Ok(LoadLevel::default()) };
    let level = match *raw.get_ref() {
        RawLevel::Constant(value) => LoadLevel { start: value, end: value },
        RawLevel::Between([from, to]) => LoadLevel { start: from, end: to },
    };
    let is_valid = |value: f64| (0.0..=MAX_LOAD_LEVEL).contains(&value);
    if !is_valid(level.start) || !is_valid(level.end) {
        let reason = format!("{name} must be from 0 to {MAX_LOAD_LEVEL}");
        return Err(ErrorAtPosition(raw.span(), reason));
    }

    let varies = matches!(kind, PhaseKind::Ramp | PhaseKind::Spike);
    if varies != matches!(raw.get_ref(), RawLevel::Between(_)) {
        let reason = match varies {
            true => format!("{name} must be [from, to] in a ramp or spike"),
            false => {
                format!("{name} must be one number, because only a ramp or spike changes the load")
            }
        };
        return Err(ErrorAtPosition(raw.span(), reason));
    }
    Ok(level)
}

/// A run may last up to a week.
pub(super) const MAX_RUN_SECONDS: u32 = 7 * 24 * 3_600;
