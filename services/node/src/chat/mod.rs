//! `frontdesk chat`: one side of a conversation in a terminal, over gRPC.

mod agent;
pub(crate) mod terminal;
mod visitor;

use crate::cli::{ChatArgs, ChatRole};
use crate::sign_in::{SignInError, create_visitor_token, fetch_staff_token, sign_out};
use frontdesk_client::{
    ClientSession, ClientSessionError, ClientSessionSettings, GatewayAddress, GatewayAddressError,
    Login, SessionUpdate, TooManyRequestsError, Transport,
};
use frontdesk_proto::v1::SendMessage;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt as _, BufReader, Lines, Stdin};
use tokio::time::Instant;
use uuid::Uuid;

/// How long the chat waits for the last answers after the input has ended.
const FINAL_ANSWERS_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug, thiserror::Error)]
pub(crate) enum ChatError {
    #[error(transparent)]
    SignIn(#[from] SignInError),
    #[error(transparent)]
    Address(#[from] GatewayAddressError),
    #[error(transparent)]
    Session(#[from] ClientSessionError),
    #[error(transparent)]
    Submit(#[from] TooManyRequestsError),
    #[error("cannot read the input: {0}")]
    Input(#[from] std::io::Error),
    #[error("the server did not answer the last requests")]
    RequestsUnanswered,
    #[error("the site requires consent: use --consent")]
    ConsentMissing,
}

pub(crate) async fn run_chat(args: ChatArgs) -> Result<(), ChatError> {
    let address = args.target.gateway_address()?;
    match args.role {
        ChatRole::Visitor => {
            let token = create_visitor_token(&args.target, args.site_key.as_deref()).await?;
            let login = args.site_key.as_deref().map(Login::visitor);
            run_chat_session(address, token, login, visitor::VisitorChatHandler::new(&args)).await
        }
        ChatRole::Agent => {
            let token = fetch_staff_token(&args.target).await?;
            let handler = agent::AgentChatHandler::new(args.auto_accept);
            // The password is not kept: a staff session ends at its greatest age.
            let result = run_chat_session(address.clone(), token.clone(), None, handler).await;
            sign_out(&address, &token).await;
            result
        }
    }
}

/// The next step after a line or a frame.
enum ChatAction {
    Send(Vec<Request>),
    Quit,
    Fail(ChatError),
}

/// One side of the chat: converts typed lines into requests and received frames into text.
trait ChatHandler {
    /// The first requests. Called once.
    fn initial_requests(&mut self) -> Vec<Request>;
    /// Whether a typed line can be handled already. Until then no input is read.
    fn accepts_input(&self) -> bool {
        true
    }
    fn handle_input_line(&mut self, line: &str) -> ChatAction;
    /// Called at the end of the input.
    fn handle_end_of_input(&mut self) -> ChatAction {
        ChatAction::Send(Vec::new())
    }
    fn handle_server_frame(&mut self, frame: Frame) -> ChatAction;
}

async fn run_chat_session(
    address: GatewayAddress,
    token: String,
    login: Option<Login>,
    mut handler: impl ChatHandler,
) -> Result<(), ChatError> {
    let mut settings = ClientSessionSettings::new(address, Transport::Grpc, token);
    settings.client_name = concat!("frontdesk-chat/", env!("CARGO_PKG_VERSION")).to_owned();
    settings.login = login;

    let mut session = ClientSession::new(settings);
    let mut lines: Lines<BufReader<Stdin>> = BufReader::new(tokio::io::stdin()).lines();
    let mut input_ended_at: Option<Instant> = None;
    let mut next_action = ChatAction::Send(handler.initial_requests());
    loop {
        match next_action {
            // Earlier requests are still answered before the chat ends.
            ChatAction::Quit => input_ended_at = Some(Instant::now()),
            ChatAction::Fail(error) => return Err(error),
            ChatAction::Send(requests) => {
                for request in requests {
                    session.queue_request(request)?;
                }
            }
        }
        next_action = match session.next_buffered_update() {
            Some(incoming) => handle_received_data(&mut handler, incoming),
            None if input_ended_at.is_some() && session.pending_request_count() == 0 => {
                return Ok(());
            }
            None => tokio::select! {
                line = lines.next_line(), if input_ended_at.is_none() && handler.accepts_input() && !session.has_too_many_requests() => {
                    match line? {
                        Some(line) => handler.handle_input_line(line.trim_end()),
                        None => { input_ended_at = Some(Instant::now()); handler.handle_end_of_input() }
                    }
                }
                incoming = session.next_update() => handle_received_data(&mut handler, incoming?),
                () = tokio::time::sleep_until(input_ended_at.unwrap_or_else(Instant::now) + FINAL_ANSWERS_TIMEOUT), if input_ended_at.is_some() => {
                    return Err(ChatError::RequestsUnanswered);
                }
            },
        };
    }
}

/// Passes received data to the handler.
fn handle_received_data(handler: &mut impl ChatHandler, incoming: SessionUpdate) -> ChatAction {
    match incoming {
        SessionUpdate::Connected(welcome) => handler.handle_server_frame(Frame::Welcome(welcome)),
        SessionUpdate::Event(push) => handler.handle_server_frame(Frame::Event(*push)),
        SessionUpdate::Answer { frame, .. } | SessionUpdate::Push(frame) => {
            handler.handle_server_frame(*frame)
        }
        SessionUpdate::SubscriptionRejected { error, .. } => {
            handler.handle_server_frame(Frame::Error(error))
        }
        SessionUpdate::Disconnected(reason) => {
            terminal::print_remark(&format!("connection lost ({reason}), reconnecting …"));
            ChatAction::Send(Vec::new())
        }
        // The session repeats the request or fetches the missing events.
        SessionUpdate::RetryScheduled { .. } | SessionUpdate::OrderViolation { .. } => {
            ChatAction::Send(Vec::new())
        }
    }
}

fn build_send_request(conversation_id: String, text: &str) -> Request {
    let client_msg_id = generate_uuid();
    let text = text.to_owned();
    Request::Send(SendMessage { conversation_id, client_msg_id, text, ..Default::default() })
}

/// Returns a new `client_msg_id`.
fn generate_uuid() -> String {
    Uuid::now_v7().to_string()
}
