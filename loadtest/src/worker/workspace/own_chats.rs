//! An agent's chats in a simulated tab: the one on the screen, the read marks, and the changes that
//! the view Mine has yet to show. Events are their source, so they do not depend on any list.

use super::shown_list::ShownList;
use frontdesk_client::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{self, event::Body};
use std::collections::BTreeMap;

#[derive(Default)]
struct TabChat {
    customer_id: String,
    is_own: bool,
    head_seq: u32,
    read_seq: u32,
}

/// The agent has got or lost a chat.
struct UnlistedChange {
    conversation_id: String,
    at: ProtoTimestamp,
    is_added: bool,
}

#[derive(Default)]
pub(super) struct OwnChats {
    chats: BTreeMap<String, TabChat>,
    shown_id: Option<String>,
    unlisted_changes: Vec<UnlistedChange>,
    frames: Vec<Request>,
}

impl OwnChats {
    pub(super) fn shown_customer(&self) -> Option<String> {
        Some(self.chats.get(self.shown_id.as_ref()?)?.customer_id.clone())
    }

    pub(super) fn handle_event(&mut self, event: &v1::Event) {
        let id = &event.conversation_id;
        if let Some(Body::Started(_)) = &event.body {
            let customer_id = event.by.as_ref().map(|one| one.id.clone()).unwrap_or_default();
            self.chats.insert(id.clone(), TabChat { customer_id, ..TabChat::default() });
        }

        let Some(chat) = self.chats.get_mut(id) else { return };
        chat.head_seq = event.seq;
        match &event.body {
            Some(Body::Resolved(_)) => self.expect_in_list(event, false),
            Some(Body::Released(_)) if chat.is_own => {}
            _ => return,
        }
        self.remove_chat(id);
    }

    pub(super) fn add_chat(&mut self, assigned: &v1::Event) {
        let Some(chat) = self.chats.get_mut(&assigned.conversation_id) else { return };
        chat.is_own = true;
        self.expect_in_list(assigned, true);
        self.show_chat(&assigned.conversation_id);
    }

    pub(super) fn remove_chat(&mut self, id: &str) {
        self.chats.remove(id);
        if self.shown_id.as_deref() == Some(id) {
            self.announce_viewing(false);
            self.shown_id = None;
        }
    }

    pub(super) fn show_chat(&mut self, id: &str) {
        if self.shown_id.as_deref() != Some(id) {
            self.announce_viewing(false);
            self.shown_id = Some(id.to_owned());
            self.announce_viewing(true);
        }
    }

    pub(super) fn announce_viewing(&mut self, viewing: bool) {
        if let Some(conversation_id) = self.shown_id.clone() {
            self.frames.push(Request::Viewing(v1::Viewing { conversation_id, viewing }));
        }
    }

    pub(super) fn repeat_read_marks(&mut self) {
        let read = self.chats.iter().filter(|(_, chat)| chat.read_seq > 0);
        self.frames.extend(read.map(|(id, chat)| create_read_mark(id, chat.read_seq)));
    }

    /// Events that arrive together need only one read mark.
    pub(super) fn take_frames(&mut self) -> Vec<Request> {
        if let Some(id) = &self.shown_id
            && let Some(chat) = self.chats.get_mut(id)
            && chat.read_seq < chat.head_seq
        {
            chat.read_seq = chat.head_seq;
            self.frames.push(create_read_mark(id, chat.read_seq));
        }
        std::mem::take(&mut self.frames)
    }

    /// Returns the times of the changes that Mine now shows. The wait for a chat that ends before
    /// it is listed counts until that end.
    pub(super) fn take_listed_changes(&mut self, mine: Option<&ShownList>) -> Vec<ProtoTimestamp> {
        let Some(mine) = mine.filter(|list| list.has_all_rows()) else {
            self.unlisted_changes.clear();
            return Vec::new();
        };
        let listed = self.unlisted_changes.extract_if(.., |change| {
            let id = &change.conversation_id;
            let is_undone = self.chats.contains_key(id) != change.is_added;
            is_undone || mine.has_conversation(id) == change.is_added
        });
        listed.map(|change| change.at).collect()
    }

    pub(super) fn describe_unlisted_changes(&self) -> impl Iterator<Item = String> {
        self.unlisted_changes.iter().map(|change| {
            let kind = if change.is_added { "assignment" } else { "end" };
            format!("Mine does not show the {kind} of {}", change.conversation_id)
        })
    }

    fn expect_in_list(&mut self, event: &v1::Event, is_added: bool) {
        let conversation_id = event.conversation_id.clone();
        let change = event.at.map(|at| UnlistedChange { conversation_id, at, is_added });
        self.unlisted_changes.extend(change);
    }
}

fn create_read_mark(id: &str, seq: u32) -> Request {
    Request::MarkRead(v1::MarkRead { conversation_id: id.to_owned(), seq })
}
