//! The commands of visitors and staff. Most chats get only a few, because any later event makes a
//! courier catch up with a conversation, and would so hide one that it has missed.

use frontdesk_conversation::{Command, CommandEnvelope};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::principal::{Origin, Principal, UserRole};
use frontdesk_fakes::{conversation_id, new_message, start_request, test_principal};
use uuid::Uuid;

pub(crate) const SITE_NAMES: [&str; 2] = ["bakery", "florist"];
/// Only the first chat and so many of the newest ones get commands.
const ACTIVE_CHATS: usize = 5;

pub(crate) struct ChatTraffic {
    /// A webhook rejects its events.
    first_chat: ConversationId,
    /// Each with its visitor.
    chats: Vec<(ConversationId, Principal)>,
    commands: u32,
}

impl ChatTraffic {
    pub(crate) fn new(first_chat: ConversationId) -> Self {
        Self { first_chat, chats: Vec::new(), commands: 0 }
    }

    /// Some commands are rejected, because their chat is in another phase or was lost.
    pub(crate) fn draw_command(&mut self) -> CommandEnvelope {
        if self.chats.is_empty() {
            return self.start_chat(self.first_chat);
        }

        let count = self.chats.len();
        let index = match rand::random_range(0..8) {
            0 => return self.start_chat(conversation_id(rand::random())),
            1 => 0,
            _ => rand::random_range(count.saturating_sub(ACTIVE_CHATS)..count),
        };
        let (conversation, visitor) = self.chats[index].clone();
        let supervisor =
            Principal { role: UserRole::Supervisor, id: Uuid::from_u128(1), ..visitor.clone() };

        // Each text is new, so that an event differs from a lost one with the same `seq`.
        self.commands += 1;
        let word = format!("word{}", self.commands);
        let (sender, command) = match rand::random_range(0..12) {
            0 => (supervisor, Command::RESOLVE),
            1 => (supervisor, Command::SetTags { tags: vec![word.into()], seen_seq: None }),
            2 | 3 => (visitor, Command::Reopen),
            _ => (visitor, new_message(&word)),
        };
        CommandEnvelope { conversation, origin: Origin::Client(sender), command }
    }

    fn start_chat(&mut self, conversation: ConversationId) -> CommandEnvelope {
        let site = SITE_NAMES[self.chats.len() % SITE_NAMES.len()].parse().expect("not a site");
        let id = Uuid::from_u128(rand::random());
        let visitor = Principal { site, ..test_principal(UserRole::Visitor, id) };
        self.chats.push((conversation, visitor.clone()));

        let command = Command::Start(Box::new(start_request("general")));
        CommandEnvelope { conversation, origin: Origin::Client(visitor), command }
    }
}
