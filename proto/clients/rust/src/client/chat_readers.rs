//! Passes events to the chats that wait for them. A slow chat never delays the others: it is
//! dropped here, and subscribes again when it has caught up.

use super::ClientError;
use crate::v1::{ConversationState, Event, EventPush};
use std::collections::HashMap;
use tokio::sync::mpsc;

/// The maximum number of events that a chat may leave unread before its reader is dropped.
const MAX_UNREAD_EVENTS: usize = 1_024;

/// An event, and the newest state that has come since the event before it.
#[derive(Debug)]
pub(super) struct ChatEvent {
    pub(super) event: Box<Event>,
    pub(super) state: Option<Box<ConversationState>>,
}

type ChatEventResult = Result<ChatEvent, ClientError>;
pub(super) type ChatEventReceiver = mpsc::Receiver<ChatEventResult>;

/// The task's end of one chat.
pub(super) struct ChatReader {
    events: mpsc::Sender<ChatEventResult>,
    last_seq: u32,
    /// A replay for another reader brings its state with an event that this reader has already.
    unsent_state: Option<Box<ConversationState>>,
}

impl ChatReader {
    pub(super) fn new(after_seq: u32) -> (Self, ChatEventReceiver) {
        let (events, receiver) = mpsc::channel(MAX_UNREAD_EVENTS);
        (Self { events, last_seq: after_seq, unsent_state: None }, receiver)
    }

    /// Returns whether the reader can take further events.
    fn pass_event_if_next(&mut self, event: &Event, push: &EventPush) -> bool {
        if push.state.is_some() {
            self.unsent_state.clone_from(&push.state);
        }
        if event.seq <= self.last_seq || push.previous_seq > self.last_seq {
            return true;
        }
        self.last_seq = event.seq;
        let next = ChatEvent { event: Box::new(event.clone()), state: self.unsent_state.take() };
        self.events.try_send(Ok(next)).is_ok()
    }
}

/// The readers by conversation. Several chats may follow the same one, each at its own position.
#[derive(Default)]
pub(super) struct ChatReaders(HashMap<String, Vec<ChatReader>>);

impl ChatReaders {
    /// Returns the seq after which the conversation must be read, so that every reader is served.
    pub(super) fn add(&mut self, conversation: &str, reader: ChatReader) -> u32 {
        let readers = self.0.entry(conversation.to_owned()).or_default();
        readers.push(reader);
        readers.iter().map(|reader| reader.last_seq).min().unwrap_or(0)
    }

    /// Returns whether any chat has asked for this conversation.
    pub(super) fn pass_event(&mut self, push: &EventPush) -> bool {
        let Some(event) = &push.event else { return true };
        let Some(readers) = self.0.get_mut(&event.conversation_id) else { return false };
        readers.retain_mut(|reader| reader.pass_event_if_next(event, push));
        true
    }

    /// Resets the conversation's readers to its first event, and sends them `EventsLost`.
    pub(super) fn restart(&mut self, conversation: &str) {
        if let Some(readers) = self.0.get_mut(conversation) {
            readers.retain_mut(|reader| {
                reader.last_seq = 0;
                reader.unsent_state = None;
                reader.events.try_send(Err(ClientError::EventsLost)).is_ok()
            });
        }
    }

    pub(super) fn reject(&mut self, conversation: &str, error: &ClientError) {
        for reader in self.0.remove(conversation).unwrap_or_default() {
            // A reader without room subscribes again and gets the error then.
            let _ = reader.events.try_send(Err(error.clone()));
        }
    }

    /// Returns the conversations that have no reader any more.
    pub(super) fn remove_dropped(&mut self) -> Vec<String> {
        let unread = self.0.extract_if(|_, readers| {
            readers.retain(|reader| !reader.events.is_closed());
            readers.is_empty()
        });
        unread.map(|(conversation, _)| conversation).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pass_events(readers: &mut ChatReaders, seqs: impl IntoIterator<Item = u32>) {
        for seq in seqs {
            let event = Event { conversation_id: "c".into(), seq, ..Event::default() };
            let push =
                EventPush { event: Some(event), previous_seq: seq - 1, ..Default::default() };
            assert!(readers.pass_event(&push));
        }
    }

    fn received_seqs(receiver: &mut ChatEventReceiver) -> Vec<u32> {
        std::iter::from_fn(|| receiver.try_recv().ok())
            .map(|next| next.unwrap().event.seq)
            .collect()
    }

    #[test]
    fn each_reader_gets_every_event_once() {
        let mut readers = ChatReaders::default();
        let (early, mut first) = ChatReader::new(2);
        let (late, mut second) = ChatReader::new(0);
        assert_eq!(readers.add("c", early), 2);
        pass_events(&mut readers, [3]);
        assert_eq!(readers.add("c", late), 0);
        pass_events(&mut readers, [4, 1, 2, 3, 4, 5]);
        assert_eq!(received_seqs(&mut first), [3, 4, 5]);
        assert_eq!(received_seqs(&mut second), [1, 2, 3, 4, 5]);
        drop(first);
        assert!(readers.remove_dropped().is_empty());
        drop(second);
        assert_eq!(readers.remove_dropped(), ["c"]);
    }

    #[test]
    fn state_of_a_repeated_event_goes_with_the_next_one() {
        let mut readers = ChatReaders::default();
        let (reader, mut receiver) = ChatReader::new(1);
        readers.add("c", reader);
        let event = Some(Event { conversation_id: "c".into(), seq: 1, ..Event::default() });

        readers.pass_event(&EventPush { event, state: Some(Box::default()), ..Default::default() });
        pass_events(&mut readers, [2, 3]);

        let has_state = [(); 2].map(|()| receiver.try_recv().unwrap().unwrap().state.is_some());
        assert_eq!(has_state, [true, false]);
    }

    #[test]
    fn slow_reader_is_dropped_without_a_gap() {
        let mut readers = ChatReaders::default();
        let (reader, mut receiver) = ChatReader::new(0);
        readers.add("c", reader);
        pass_events(&mut readers, 1..2_000);
        assert_eq!(received_seqs(&mut receiver), Vec::from_iter(1..=1_024));
        assert!(receiver.is_closed());
    }
}
