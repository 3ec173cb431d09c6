//! Names one side of a pair as a channel or subject. Each direction has its own name, so a
//! publish/subscribe system never returns a message to its sender.

use frontdesk_loadtest::message_payload::ChatSide;

fn side_letter(side: ChatSide) -> char {
    match side {
        ChatSide::Visitor => 'v',
        ChatSide::Agent => 'a',
    }
}

pub(super) fn recipient_name(side: ChatSide, pair: u32) -> String {
    format!("{}{pair}", side_letter(side))
}

/// Returns the pair; `None` when the name does not belong to this side.
pub(super) fn parse_recipient_name(name: &str, side: ChatSide) -> Option<u32> {
    name.strip_prefix(side_letter(side))?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn name_belongs_to_one_side() {
        let name = recipient_name(ChatSide::Agent, 17);
        assert_eq!(parse_recipient_name(&name, ChatSide::Agent), Some(17));
        assert_eq!(parse_recipient_name(&name, ChatSide::Visitor), None);
    }
}
