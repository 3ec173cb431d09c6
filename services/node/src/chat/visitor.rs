//! The visitor's side of `frontdesk chat`: it answers the site's consent question, opens one
//! conversation and writes in it.

use super::{ChatAction, ChatError, ChatHandler, build_send_request, generate_uuid, terminal};
use crate::cli::ChatArgs;
use frontdesk_core::localized_text::LocalizedText;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{
    ConsentText, ProvideContact, RateConversation, ReopenConversation, ResolveConversation,
    StartConversation,
};

/// The language of the terminal: `de_AT.UTF-8` becomes `de-AT`.
fn terminal_language() -> String {
    let locale_variable = ["LC_ALL", "LC_MESSAGES", "LANG"]
        .into_iter()
        .find_map(|name| std::env::var(name).ok().filter(|value| !value.is_empty()));
    let locale = locale_variable.unwrap_or_default();
    locale.split(['.', '@']).next().unwrap_or_default().replace('_', "-")
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum VisitorChatStage {
    /// Not yet known whether the site asks for consent.
    ConsentUnknown,
    /// The next line answers the consent question. `version` identifies its text.
    AwaitingConsent { version: String },
    /// The conversation is being opened, or is open.
    ConversationStarted,
}

pub(super) struct VisitorChatHandler {
    stage: VisitorChatStage,
    accepts_consent: bool,
    conversation_id: String,
    name: String,
    queue: String,
    own_id: String,
}

impl VisitorChatHandler {
    pub(super) fn new(args: &ChatArgs) -> Self {
        Self {
            stage: VisitorChatStage::ConsentUnknown,
            accepts_consent: args.consent,
            conversation_id: generate_uuid(),
            name: args.name.clone(),
            queue: args.queue.clone(),
            own_id: String::new(),
        }
    }

    /// Handles the server's welcome. The first one opens the conversation, or asks for consent
    /// first.
    fn handle_welcome(&mut self, consent_text: Option<ConsentText>) -> ChatAction {
        if self.stage != VisitorChatStage::ConsentUnknown {
            return ChatAction::Send(vec![]);
        }
        let Some(ConsentText { version, text, link }) = consent_text else {
            return self.start_conversation(String::new());
        };

        let texts = text.into_iter().map(|(tag, text)| (tag.into(), text.into())).collect();
        let text = LocalizedText::new(texts)
            .map(|texts| texts.text_for_language(&terminal_language()))
            .unwrap_or_default();
        terminal::print_remark(&format!(
            "the site asks for your consent (version {version}): {text} {link}"
        ));
        if self.accepts_consent {
            return self.start_conversation(version);
        }

        terminal::print_remark("type yes to agree, anything else to leave");
        self.stage = VisitorChatStage::AwaitingConsent { version };
        ChatAction::Send(vec![])
    }

    fn start_conversation(&mut self, consent_version: String) -> ChatAction {
        self.stage = VisitorChatStage::ConversationStarted;
        ChatAction::Send(vec![Request::Start(StartConversation {
            conversation_id: self.conversation_id.clone(),
            queue: self.queue.clone(),
            visitor_name: self.name.clone(),
            consent_version,
            ..Default::default()
        })])
    }

    fn handle_consent_answer(&mut self, line: &str, version: String) -> ChatAction {
        if ["yes", "y"].contains(&line.trim().to_lowercase().as_str()) {
            return self.start_conversation(version);
        }
        terminal::print_remark("no chat was started");
        ChatAction::Quit
    }

    fn rate_conversation(&self, arguments: &str) -> ChatAction {
        let (score, comment) = arguments.split_once(' ').unwrap_or((arguments, ""));
        let Ok(score) = score.parse() else {
            terminal::print_remark("usage: /rate 1-5 [comment]");
            return ChatAction::Send(vec![]);
        };
        let conversation_id = self.conversation_id.clone();
        let comment = comment.to_owned();
        ChatAction::Send(vec![Request::Rate(RateConversation { conversation_id, score, comment })])
    }
}

impl ChatHandler for VisitorChatHandler {
    fn initial_requests(&mut self) -> Vec<Request> {
        terminal::print_remark(
            "/rate 1-5 [comment], /contact EMAIL [message], /resolve, /reopen, /quit; \
             all other lines are sent as messages",
        );
        Vec::new()
    }

    fn accepts_input(&self) -> bool {
        self.stage != VisitorChatStage::ConsentUnknown
    }

    fn handle_end_of_input(&mut self) -> ChatAction {
        match self.stage {
            VisitorChatStage::AwaitingConsent { .. } => ChatAction::Fail(ChatError::ConsentMissing),
            VisitorChatStage::ConsentUnknown | VisitorChatStage::ConversationStarted => {
                ChatAction::Send(vec![])
            }
        }
    }

    fn handle_input_line(&mut self, line: &str) -> ChatAction {
        if let VisitorChatStage::AwaitingConsent { version } = &self.stage {
            let version = version.clone();
            return self.handle_consent_answer(line, version);
        }

        let conversation_id = self.conversation_id.clone();
        match line.split_once(' ').unwrap_or((line, "")) {
            ("", _) => ChatAction::Send(vec![]),
            ("/quit", _) => ChatAction::Quit,
            ("/resolve", _) => ChatAction::Send(vec![Request::Resolve(ResolveConversation {
                conversation_id,
                seen_seq: 0,
            })]),
            ("/reopen", _) => {
                ChatAction::Send(vec![Request::Reopen(ReopenConversation { conversation_id })])
            }
            ("/rate", arguments) => self.rate_conversation(arguments),
            ("/contact", arguments) => {
                let (email, text) = arguments.split_once(' ').unwrap_or((arguments, ""));
                let email = email.to_owned();
                let text = text.to_owned();
                let phone = String::new();
                ChatAction::Send(vec![Request::ProvideContact(ProvideContact {
                    conversation_id,
                    email,
                    phone,
                    text,
                })])
            }
            _ => ChatAction::Send(vec![build_send_request(conversation_id, line)]),
        }
    }

    fn handle_server_frame(&mut self, frame: Frame) -> ChatAction {
        match frame {
            Frame::Welcome(w) => {
                self.own_id = w.participant.map(|p| p.id).unwrap_or_default();
                return self.handle_welcome(w.consent);
            }
            Frame::Conversation(c) => {
                terminal::print_remark(&format!("conversation {}", c.conversation_id));
            }
            Frame::Event(push) => {
                if let Some(event) = push.event {
                    terminal::print_event(&event, &self.own_id);
                }
            }
            Frame::QueuePosition(q) => {
                terminal::print_remark(&format!("you are number {} in the queue", q.position))
            }
            Frame::Typing(t) if t.typing => {
                let author = t.by.as_ref().map(terminal::participant_name).unwrap_or_default();
                terminal::print_remark(&format!("{author} is typing …"));
            }
            Frame::Error(e) => terminal::print_remark(&format!("refused: {}", e.message)),
            _ => {}
        }
        ChatAction::Send(vec![])
    }
}
