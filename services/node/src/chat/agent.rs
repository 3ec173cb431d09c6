//! The agent's side of `frontdesk chat`: it goes online, accepts offers and writes in one chat at a
//! time.

use super::{ChatAction, ChatHandler, build_send_request, generate_uuid, terminal};
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{
    AcceptOffer, AddNote, AgentStatus, ConversationPhase, Cursor, DeclineOffer, ListConversations,
    OfferPush, ResolveConversation, SetStatus, Subscribe,
};

#[derive(Default)]
pub(super) struct AgentChatHandler {
    own_agent_id: String,
    conversation_ids: Vec<String>,
    current_index: usize,
    offers: Vec<OfferPush>,
    auto_accept: bool,
}

const AGENT_COMMANDS_HELP: &str = "/accept, /decline [reason], /chats, /chat N, /note TEXT, \
    /resolve, /online, /away, /quit; a line without a leading / is sent as a message";

impl AgentChatHandler {
    pub(super) fn new(auto_accept: bool) -> Self {
        Self { auto_accept, ..Self::default() }
    }

    fn build_set_status_request(status: AgentStatus) -> Request {
        Request::SetStatus(SetStatus { status: status.into(), reason: String::new() })
    }

    fn request_in_current_chat(&self, build: impl FnOnce(String) -> Request) -> Vec<Request> {
        let Some(id) = self.conversation_ids.get(self.current_index) else {
            terminal::print_remark("no chat is open");
            return vec![];
        };
        vec![build(id.clone())]
    }

    fn add_conversation(&mut self, id: String) {
        self.offers.retain(|o| o.conversation_id != id);
        if !self.conversation_ids.contains(&id) {
            self.conversation_ids.push(id);
            self.current_index = self.conversation_ids.len() - 1;
        }
    }

    /// The current chat stays, or a half-typed line would go to another customer.
    fn follow_assigned_conversation(&mut self, id: String) -> Vec<Request> {
        if self.conversation_ids.contains(&id) {
            return vec![];
        }
        let request = build_subscribe_request(&id);
        let number = self.conversation_ids.len() + 1;
        self.conversation_ids.push(id);
        terminal::print_remark(&format!("a conversation is assigned to you (/chat {number})"));
        vec![request]
    }

    fn accept_latest_offer(&mut self) -> Vec<Request> {
        let Some(offer) = self.offers.pop() else {
            terminal::print_remark("there is no offer to accept");
            return vec![];
        };
        let conversation_id = offer.conversation_id;
        let offer_id = offer.offer_id;
        vec![Request::AcceptOffer(AcceptOffer { conversation_id, offer_id })]
    }

    fn decline_latest_offer(&mut self, reason: &str) -> Vec<Request> {
        let Some(offer) = self.offers.pop() else { return vec![] };
        let conversation_id = offer.conversation_id;
        let offer_id = offer.offer_id;
        vec![Request::DeclineOffer(DeclineOffer {
            conversation_id,
            offer_id,
            reason: reason.into(),
        })]
    }

    fn print_conversations(&self) {
        for (n, id) in self.conversation_ids.iter().enumerate() {
            let mark = if n == self.current_index { '*' } else { ' ' };
            terminal::print_remark(&format!("{mark} {} {id}", n + 1));
        }
    }

    fn select_conversation(&mut self, argument: &str) {
        match argument.trim().parse::<usize>() {
            Ok(n) if (1..=self.conversation_ids.len()).contains(&n) => self.current_index = n - 1,
            _ => terminal::print_remark("usage: /chat N. /chats lists the numbers"),
        }
    }

    fn handle_offer(&mut self, offer: OfferPush) -> Vec<Request> {
        let visitor_name =
            offer.visitor.as_ref().map(terminal::participant_name).unwrap_or_default();
        terminal::print_remark(&format!("offer from {visitor_name}: {}", offer.preview));
        self.offers.retain(|o| o.offer_id != offer.offer_id);
        self.offers.push(offer);
        if self.auto_accept { self.accept_latest_offer() } else { vec![] }
    }

    fn print_chat_number_if_not_current(&self, conversation: &str) {
        if self.conversation_ids.get(self.current_index).is_some_and(|c| c != conversation) {
            let n = self.conversation_ids.iter().position(|c| c == conversation);
            terminal::print_remark(&format!("in chat {}:", n.map_or(0, |n| n + 1)));
        }
    }
}

impl ChatHandler for AgentChatHandler {
    fn initial_requests(&mut self) -> Vec<Request> {
        terminal::print_remark(AGENT_COMMANDS_HELP);
        let list = ListConversations { limit: 0, include_resolved: false };
        vec![Self::build_set_status_request(AgentStatus::Online), Request::ListConversations(list)]
    }

    fn handle_input_line(&mut self, line: &str) -> ChatAction {
        let requests = match line.split_once(' ').unwrap_or((line, "")) {
            ("", _) => vec![],
            ("/quit", _) => return ChatAction::Quit,
            ("/accept", _) => self.accept_latest_offer(),
            ("/decline", reason) => self.decline_latest_offer(reason),
            ("/online", _) => vec![Self::build_set_status_request(AgentStatus::Online)],
            ("/away", _) => vec![Self::build_set_status_request(AgentStatus::Away)],
            ("/chats", _) => {
                self.print_conversations();
                vec![]
            }
            ("/chat", arguments) => {
                self.select_conversation(arguments);
                vec![]
            }
            ("/note", text) => self.request_in_current_chat(|conversation_id| {
                Request::AddNote(AddNote {
                    attachment_ids: Vec::new(),
                    conversation_id,
                    client_msg_id: generate_uuid(),
                    text: text.to_owned(),
                    mention_agent_ids: Vec::new(),
                })
            }),
            ("/resolve", _) => self.request_in_current_chat(|conversation_id| {
                Request::Resolve(ResolveConversation { conversation_id, seen_seq: 0 })
            }),
            // A mistyped `/note` must not reach the customer.
            _ if line.starts_with('/') => {
                terminal::print_remark(&format!("unknown command; use {AGENT_COMMANDS_HELP}"));
                vec![]
            }
            _ => self.request_in_current_chat(|id| build_send_request(id, line)),
        };
        ChatAction::Send(requests)
    }

    fn handle_server_frame(&mut self, frame: Frame) -> ChatAction {
        let mut requests = vec![];
        match frame {
            Frame::Welcome(w) => {
                self.own_agent_id = w.participant.map(|p| p.id).unwrap_or_default()
            }
            Frame::Offer(offer) => requests = self.handle_offer(offer),
            Frame::Assignment(a) => requests = self.follow_assigned_conversation(a.conversation_id),
            Frame::OfferRemoved(o) => self.offers.retain(|x| x.offer_id != o.offer_id),
            Frame::Conversation(c) => self.add_conversation(c.conversation_id),
            Frame::ConversationList(list) => {
                for c in list.conversations {
                    if c.agent.is_some() {
                        requests.push(build_subscribe_request(&c.conversation_id));
                        self.add_conversation(c.conversation_id);
                    } else if c.phase() == ConversationPhase::Inbox {
                        requests.extend(self.follow_assigned_conversation(c.conversation_id));
                    }
                }
            }
            Frame::Event(push) => {
                if let Some(event) = push.event {
                    self.print_chat_number_if_not_current(&event.conversation_id);
                    terminal::print_event(&event, &self.own_agent_id);
                }
            }
            Frame::AgentState(s) => terminal::print_remark(&format!(
                "you are {}, with {} of {} slots in use",
                terminal::enum_value_label(s.status().as_str_name()),
                s.used_slots,
                s.capacity
            )),
            Frame::Error(e) => terminal::print_remark(&format!("refused: {}", e.message)),
            _ => {}
        }
        ChatAction::Send(requests)
    }
}

/// Subscribes to a conversation from its first event.
fn build_subscribe_request(conversation_id: &str) -> Request {
    let cursor = Cursor { conversation_id: conversation_id.to_owned(), seq: 0, event_at: None };
    Request::Subscribe(Subscribe { cursor: Some(cursor) })
}
