//! Converts a scenario's settings for conversations.

use super::value_checks::{
    ErrorAtPosition, ParseResult, RawDistribution, convert_distribution, validate_number,
    validate_share,
};
use crate::scenario::{ArrivalPattern, ConversationSettings, MAX_MESSAGE_BYTES, MessagePace};
use serde::Deserialize;
use std::time::Duration;
use toml::Spanned;

#[derive(Deserialize, Default)]
#[serde(deny_unknown_fields)]
pub(super) struct RawConversationSettings {
    messages: Option<Spanned<RawDistribution>>,
    think_seconds: Option<Spanned<RawDistribution>>,
    messages_per_second: Option<Spanned<f64>>,
    unacknowledged_messages: Option<Spanned<f64>>,
    message_bytes: Option<Spanned<RawDistribution>>,
    first_reply_after_seconds: Option<Spanned<f64>>,
    typing_share: Option<Spanned<f64>>,
    read_receipt_share: Option<Spanned<f64>>,
    attachment_share: Option<Spanned<f64>>,
    transfer_share: Option<Spanned<f64>>,
    resolved_by_visitor_share: Option<Spanned<f64>>,
    rating_share: Option<Spanned<f64>>,
}

pub(super) fn convert_conversation_settings(
    raw: RawConversationSettings,
    arrivals: ArrivalPattern,
) -> ParseResult<ConversationSettings> {
    let pace_positions = [
        raw.messages.as_ref().map(Spanned::span),
        raw.messages_per_second.as_ref().map(Spanned::span),
        raw.unacknowledged_messages.as_ref().map(Spanned::span),
    ];
    if let [Some(_), Some(second), ..] | [.., Some(_), Some(second)] | [Some(_), _, Some(second)] =
        pace_positions
    {
        let reason = "use only one of messages, messages_per_second and unacknowledged_messages";
        return Err(ErrorAtPosition(second, reason.into()));
    }

    let rate = validate_number(raw.messages_per_second, "messages_per_second", 1e-6..=1e6)?;
    let window =
        validate_number(raw.unacknowledged_messages, "unacknowledged_messages", 1.0..=1e3)?;
    let pace = if let Some(per_second) = rate {
        MessagePace::Rate { per_second, pattern: arrivals }
    } else if let Some(window) = window {
        MessagePace::UnacknowledgedWindow(window as u32)
    } else if raw.messages.is_some() {
        MessagePace::Scripted {
            messages: convert_distribution(raw.messages, "messages", 1.0..=10_000.0, 0.0)?,
            think_seconds: convert_distribution(
                raw.think_seconds,
                "think_seconds",
                0.0..=3_600.0,
                5.0,
            )?,
        }
    } else {
        MessagePace::Silent
    };

    let name = "first_reply_after_seconds";
    let first_reply_after =
        validate_number(raw.first_reply_after_seconds, name, 0.0..=600.0)?.unwrap_or(1.0);
    let share =
        |raw, name, default: f64| validate_share(raw, name).map(|share| share.unwrap_or(default));
    Ok(ConversationSettings {
        pace,
        message_bytes: convert_distribution(
            raw.message_bytes,
            "message_bytes",
            0.0..=MAX_MESSAGE_BYTES,
            128.0,
        )?,
        first_reply_after: Duration::from_secs_f64(first_reply_after),
        typing_share: share(raw.typing_share, "typing_share", 0.0)?,
        read_receipt_share: share(raw.read_receipt_share, "read_receipt_share", 0.0)?,
        attachment_share: share(raw.attachment_share, "attachment_share", 0.0)?,
        transfer_share: share(raw.transfer_share, "transfer_share", 0.0)?,
        resolved_by_visitor_share: share(
            raw.resolved_by_visitor_share,
            "resolved_by_visitor_share",
            0.5,
        )?,
        rating_share: share(raw.rating_share, "rating_share", 0.0)?,
    })
}
