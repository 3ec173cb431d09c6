//! Checks the protocol's promises for every event that arrives.

use frontdesk_proto::v1::{Audience, Cursor, EventPush, History};
use std::collections::HashMap;

#[derive(Debug, Default)]
pub(super) struct EventChecker {
    pub(super) is_visitor: bool,
    cursors: HashMap<String, u32>,
}

impl EventChecker {
    /// Continues from this cursor.
    pub(super) fn resume_from(&mut self, cursor: &Cursor) {
        self.cursors.insert(cursor.conversation_id.clone(), cursor.seq);
    }

    pub(super) fn cursor_after_last_event(&self, conversation: &str) -> Cursor {
        let seq = self.cursors.get(conversation).copied().unwrap_or_default();
        Cursor { conversation_id: conversation.to_owned(), seq, event_at: None }
    }

    /// Panics when the event leaves a gap, is repeated, or must not reach this reader.
    pub(super) fn check_next_event(&mut self, push: &EventPush) {
        self.check_event(push);
        let event = push.event.as_ref().expect("the push has no event");
        let cursor = self.cursors.entry(event.conversation_id.clone()).or_default();
        // A reader who gets a conversation again receives it from its first event.
        let starts_over = push.previous_seq == 0;
        assert!(
            starts_over || push.previous_seq == *cursor,
            "a gap or a repeated event after seq {cursor}: {event:?}"
        );
        *cursor = event.seq;
    }

    /// Checks a page of the history, which may start anywhere.
    pub(super) fn check_history_page(&self, page: &History) {
        page.events.iter().for_each(|push| self.check_event(push));
        for pair in page.events.windows(2) {
            let seq = pair[0].event.as_ref().map(|e| e.seq);
            assert_eq!(seq, Some(pair[1].previous_seq), "the history page has a gap: {pair:?}");
        }
    }

    fn check_event(&self, push: &EventPush) {
        let event = push.event.as_ref().expect("the push has no event");
        assert!(push.previous_seq < event.seq, "previous_seq is not lower than seq: {push:?}");
        assert!(
            event.at.is_some() && event.body.is_some(),
            "the event has no time or no content: {event:?}"
        );
        match event.audience() {
            Audience::Public => {}
            Audience::Internal => {
                assert!(!self.is_visitor, "a visitor received an internal event: {event:?}")
            }
            Audience::Unspecified => panic!("the event has no audience: {event:?}"),
        }
    }
}
