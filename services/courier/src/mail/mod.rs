//! Mail to and from visitors and staff. A mail must never contain anything that the visitor may not
//! see.

pub(crate) mod incoming;
pub(crate) mod outgoing;
mod status;

use crate::CourierContext;
use frontdesk_core::conversation::{Activity, Command, CommandEnvelope};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::principal::Origin;
use frontdesk_rpc::{ApiError, with_deadline};
use std::time::Duration;

const MAIL_CHANNEL: &str = "email";
const REPLY_MARKER_START: &str = "##-";
const REPLY_MARKER_END: &str = "-##";
/// Long enough for a shard to move.
const RECORD_DEADLINE: Duration = Duration::from_secs(15);

async fn record_activity(
    context: &CourierContext,
    conversation: ConversationId,
    activity: Activity,
) -> Result<(), ApiError> {
    let command = Command::RecordActivity(Box::new(activity));
    let envelope = CommandEnvelope { conversation, origin: Origin::System, command };
    let call = context.sessions.submit_command(envelope);
    match with_deadline(RECORD_DEADLINE, "sessions", call).await {
        Err(error) if error.is_retryable() => Err(error),
        // An erased conversation accepts no more events.
        Ok(_) | Err(_) => Ok(()),
    }
}

/// The first line of a mail that can be answered. A reply is cut where it quotes this line.
fn reply_marker_line(words: &str) -> String {
    format!("{REPLY_MARKER_START} {words} {REPLY_MARKER_END}")
}

/// True in every language, and also if the line is quoted.
fn is_reply_marker_line(line: &str) -> bool {
    line.split_once(REPLY_MARKER_START).is_some_and(|(_, rest)| rest.contains(REPLY_MARKER_END))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quoted_reply_marker_is_found() {
        assert!(is_reply_marker_line(&format!("> {}", reply_marker_line("请在此行上方回复"))));
        assert!(!is_reply_marker_line("##- a heading") && !is_reply_marker_line("-## ##-"));
    }
}
