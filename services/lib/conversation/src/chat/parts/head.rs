//! The end of the conversation's journal: the place and the time of the next event, and the ids of
//! the latest messages. It is the only part that sees every event.

use super::recent_messages::RecentMessageIds;
use crate::automation::questions::QuestionPart;
use crate::chat::event::{Event, EventBody};
use crate::chat::values::MessageSource;
use frontdesk_core::command_error::CommandError;
use frontdesk_core::ids::{ClientMsgId, Seq};
use frontdesk_core::principal::{Audience, Participant};
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use uuid::Uuid;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct JournalHead {
    head_seq: Seq,
    /// The last event that the visitor may see.
    public_head_seq: Seq,
    last_event_at: Timestamp,
    recent_messages: RecentMessageIds,
    /// An erased conversation accepts no more events.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_erased: bool,
}

impl JournalHead {
    pub(crate) fn begin_at(started: &Event) -> Self {
        Self {
            head_seq: started.seq,
            public_head_seq: started.seq,
            last_event_at: started.at,
            recent_messages: RecentMessageIds::default(),
            is_erased: false,
        }
    }

    pub(crate) fn apply_event(&mut self, event: &Event) {
        debug_assert_eq!(event.seq, self.head_seq.next(), "events are applied in order");
        self.head_seq = event.seq;
        self.last_event_at = event.at;
        self.is_erased |= matches!(event.body, EventBody::Erased { .. });
        if event.body.audience() == Audience::Public {
            self.public_head_seq = event.seq;
        }

        // Rules and other roles must not push out the ids of clients, which repeat messages often.
        if let Some(id) = event.body.client_msg_id()
            && event.body.has_id_of_client()
            && !event.body.is_automatic_message()
        {
            self.recent_messages.remember_message_id(event.by.id, id, event.seq, event.at);
        }
    }

    pub(crate) fn replace_sender(&mut self, previous_sender: Uuid, sender: Uuid) {
        self.recent_messages.replace_sender(previous_sender, sender);
    }

    pub(crate) fn head_seq(&self) -> Seq {
        self.head_seq
    }

    pub(crate) fn public_head_seq(&self) -> Seq {
        self.public_head_seq
    }

    pub(crate) fn last_event_at(&self) -> Timestamp {
        self.last_event_at
    }

    pub(crate) fn recent_messages(&self) -> &RecentMessageIds {
        &self.recent_messages
    }

    pub(crate) fn is_erased(&self) -> bool {
        self.is_erased
    }

    /// `seq` of the last event that a reader of `audience` may see.
    pub(crate) fn visible_head_seq(&self, audience: Audience) -> Seq {
        match audience {
            Audience::Public => self.public_head_seq,
            Audience::Internal => self.head_seq,
        }
    }

    /// The time for a new event. It is earlier than the last one only if the clock was set back.
    pub(crate) fn next_event_time(&self, now: Timestamp) -> Timestamp {
        if self.last_event_at.is_far_ahead_of(now) { now } else { now.max(self.last_event_at) }
    }

    /// Its id has the position of its event, so no other message of a rule has the same.
    pub(crate) fn event_for_rule_message(
        &self,
        text: Arc<str>,
        part: Option<QuestionPart>,
    ) -> EventBody {
        let id = ClientMsgId::derived(format_args!("rule:{}", self.head_seq.next()));
        EventBody::text_message(id, text, part).with_source(Some(MessageSource::Rule))
    }

    /// Rejects a message that arrives before the message that it follows.
    pub(crate) fn check_message_order(
        &self,
        by: &Participant,
        previous_message: Option<&ClientMsgId>,
    ) -> Result<(), CommandError> {
        match previous_message {
            Some(previous_message)
                if self.recent_messages.find_seq_and_time(by.id, previous_message).is_none() =>
            {
                Err(CommandError::OutOfOrder("the previous message has not arrived yet, retry"))
            }
            _ => Ok(()),
        }
    }
}
