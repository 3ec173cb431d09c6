//! The agent's side of `frontdesk chat`: it goes online, accepts offers and writes in one chat at a
//! time.

use super::{ChatAction, ChatHandler, build_send_request, staff_commands, terminal};
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{
    AcceptOffer, AgentState, AgentStatus, ConversationPhase, Cursor, DeclineOffer,
    ListConversations, ListTeam, OfferPush, SetStatus, Subscribe,
};

#[derive(Default)]
pub(super) struct AgentChatHandler {
    own_agent_id: String,
    conversation_ids: Vec<String>,
    current_index: usize,
    offers: Vec<OfferPush>,
    /// Invitations and mentions, for `/join` without a number.
    invited_conversation_ids: Vec<String>,
    /// The list that `/team` printed last.
    team: Vec<AgentState>,
    auto_accept: bool,
}

const AGENT_COMMANDS_HELP: &str = "/accept, /decline [reason], /chats, /chat N, /note TEXT, /tags a,b, \
                    /transfer QUEUE [note], /warm QUEUE [note], /resolve, /snooze [2h], /wake, \
                    /field NAME [value], /team, \
                    /invite NAME [note], /join, /leave [NAME], /online, /away, /quit; \
                    supervisors: /watch ID, /whisper TEXT, /takeover, /release [reason], \
                    /priority MINUTES; all other lines are sent as messages";

impl AgentChatHandler {
    pub(super) fn new(auto_accept: bool) -> Self {
        Self { auto_accept, ..Self::default() }
    }

    fn build_set_status_request(status: AgentStatus) -> Request {
        Request::SetStatus(SetStatus { status: status.into(), reason: String::new() })
    }

    fn current_conversation_id(&self) -> Option<String> {
        let id = self.conversation_ids.get(self.current_index).cloned();
        if id.is_none() {
            terminal::print_remark("no chat is open");
        }
        id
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
        let (request, number) = (build_subscribe_request(&id), self.conversation_ids.len() + 1);
        self.conversation_ids.push(id);
        terminal::print_remark(&format!("a conversation is assigned to you (/chat {number})"));
        vec![request]
    }

    fn accept_latest_offer(&mut self) -> Vec<Request> {
        let Some(offer) = self.offers.pop() else {
            terminal::print_remark("there is no offer to accept");
            return vec![];
        };
        let (conversation_id, offer_id) = (offer.conversation_id, offer.offer_id);
        vec![Request::AcceptOffer(AcceptOffer { conversation_id, offer_id })]
    }

    fn decline_latest_offer(&mut self, reason: &str) -> Vec<Request> {
        let Some(offer) = self.offers.pop() else { return vec![] };
        let (conversation_id, offer_id) = (offer.conversation_id, offer.offer_id);
        vec![Request::DeclineOffer(DeclineOffer {
            conversation_id,
            offer_id,
            reason: reason.into(),
        })]
    }

    fn build_staff_command_request(&mut self, command: &str, arguments: &str) -> Option<Request> {
        let conversation = self.current_conversation_id()?;
        let request =
            staff_commands::parse_staff_command(command, arguments, &conversation, &self.team);
        request.inspect_err(|reason| terminal::print_remark(reason)).ok()
    }

    fn join_latest_invitation(&mut self) -> Vec<Request> {
        let Some(id) = self.invited_conversation_ids.pop() else {
            // `/join` without an argument in a watched conversation joins that conversation.
            return self.build_staff_command_request("/join", "").into_iter().collect();
        };
        staff_commands::parse_staff_command("/join", "", &id, &self.team).into_iter().collect()
    }

    fn add_invitation(&mut self, conversation: String, message: &str) {
        terminal::print_remark(&format!("{message} (/join)"));
        self.invited_conversation_ids.retain(|id| *id != conversation);
        self.invited_conversation_ids.push(conversation);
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
            ("/team", _) => vec![Request::ListTeam(ListTeam {})],
            ("/join", _) => self.join_latest_invitation(),
            ("/watch", id) => vec![build_subscribe_request(id.trim())],
            (command, arguments) if staff_commands::STAFF_COMMANDS.contains(&command) => {
                self.build_staff_command_request(command, arguments).into_iter().collect()
            }
            _ => Vec::from_iter(
                self.current_conversation_id().map(|id| build_send_request(id, line)),
            ),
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
            Frame::Team(team) => {
                for agent in &team.agents {
                    terminal::print_remark(&staff_commands::format_team_member(agent));
                }
                self.team = team.agents;
            }
            Frame::Invitation(i) => {
                let sender = i.by.as_ref().map(terminal::participant_name).unwrap_or_default();
                self.add_invitation(
                    i.conversation_id,
                    &format!("{sender} asks you to join: {}", i.note),
                );
            }
            Frame::Mention(m) => {
                let sender = m.by.as_ref().map(terminal::participant_name).unwrap_or_default();
                self.add_invitation(
                    m.conversation_id,
                    &format!("{sender} mentions you: {}", m.text),
                );
            }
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
