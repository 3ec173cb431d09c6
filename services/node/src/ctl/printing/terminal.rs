//! Makes values of the API fit for a terminal.

use frontdesk_proto::v1::{Participant, ParticipantKind};

/// The participant's name, or the kind of participant if there is no name.
pub(crate) fn participant_name(p: &Participant) -> String {
    if !p.name.is_empty() {
        return replace_control_characters(&p.name);
    }
    match p.kind() {
        ParticipantKind::Visitor => "visitor",
        ParticipantKind::Agent => "agent",
        ParticipantKind::Bot => "bot",
        ParticipantKind::Supervisor => "supervisor",
        ParticipantKind::System | ParticipantKind::Unspecified => "frontdesk",
    }
    .to_owned()
}

/// The last word of an enum value: `OFFER_OUTCOME_EXPIRED` → `expired`.
pub(crate) fn enum_value_label(value: &str) -> String {
    value.rsplit('_').next().unwrap_or_default().to_lowercase()
}

/// Replaces control characters by spaces, because they could change what the terminal shows.
pub(crate) fn replace_control_characters(text: &str) -> String {
    text.chars().map(|c| if c.is_control() { ' ' } else { c }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_become_spaces() {
        assert_eq!(replace_control_characters("a\u{1b}[2Jb\nc"), "a [2Jb c");
    }
}
