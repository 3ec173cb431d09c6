//! Handles the requests of clients and checks each against the caller's role.
//!
//! `core` enforces the limits on content. This module parses ids and names, and looks up what
//! `core` does not know: files, queues and colleagues.

mod agent;
mod agent_lookup;
pub(crate) mod audit;
mod board;
pub(crate) mod common;
pub(crate) mod conversation_editor;
mod conversation_opening;
mod conversation_start;
mod email_transcript;
pub(crate) mod guests;
pub(crate) mod message_files;
mod private_answers;
mod queue_guard;
mod request_names;
mod request_scopes;
mod request_tracing;
mod rules;
mod supervisor;
mod tickets;
mod transfer;
mod typing;
mod visitor;

pub(crate) use common::{PendingMessage, submit_message};
pub(crate) use queue_guard::{find_unchecked_conversation, handle_request};
pub(crate) use request_names::{request_conversation_id, request_name};
pub(crate) use request_scopes::{check_request_role, check_request_scope};
pub(crate) use request_tracing::trace_request;

use crate::live::connection::ConnectedClient;
use conversation_editor::{ConversationChange, ConversationEditor};
use frontdesk_core::conversation::{Command, CommandEnvelope, CommandOutcome};
use frontdesk_core::ids::{ClientMsgId, ConversationId, Seq};
use frontdesk_core::principal::Origin;
use frontdesk_proto::v1::{self, client_frame::Request, server_frame::Frame};
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::traces;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use std::sync::Arc;

pub(crate) type RequestAnswer = Result<Option<Frame>, ApiError>;
/// An error rejects the request before it starts.
type RequestResult = Result<RequestExecution, ApiError>;
pub(crate) type PendingAnswer = BoxFuture<'static, RequestAnswer>;

/// The way in which a request is handled.
pub(crate) enum RequestExecution {
    /// The request is finished.
    Finished(Box<RequestAnswer>),
    /// The request has started. Later requests need not wait for it.
    Concurrent(PendingAnswer),
    /// Later requests must wait until this one has started.
    Ordered(BoxFuture<'static, StartedRequest>),
}

/// The result of starting an ordered request.
pub(crate) enum StartedRequest {
    /// The request is finished.
    Answered(Box<RequestAnswer>),
    /// The request has started. Later requests need not wait for the rest.
    AnswerPending(PendingAnswer),
}

impl RequestExecution {
    /// Later requests wait for the answer.
    fn ordered(answer: impl Future<Output = RequestAnswer> + Send + 'static) -> Self {
        Self::Ordered(Box::pin(answer.map(|answer| StartedRequest::Answered(Box::new(answer)))))
    }

    /// Later requests wait for `start`, but not for the answer that it returns.
    fn ordered_start(
        start: impl Future<Output = Result<PendingAnswer, ApiError>> + Send + 'static,
    ) -> Self {
        Self::Ordered(Box::pin(start.map(|started| match started {
            Ok(answer) => StartedRequest::AnswerPending(answer),
            Err(error) => StartedRequest::Answered(Box::new(Err(error))),
        })))
    }
}

fn execute_request(client: &Arc<ConnectedClient>, request: Request) -> RequestExecution {
    let execution = match request {
        Request::Start(r) => visitor::start_conversation(client, r),
        Request::Rate(r) => visitor::rate_conversation(client, r),
        Request::Reopen(r) => visitor::reopen_conversation(client, &r.conversation_id),
        Request::ProvideContact(r) => visitor::provide_contact_details(client, r),
        Request::ViewPage(r) => visitor::record_page_view(client, r),
        Request::EmailTranscript(r) => email_transcript::request_transcript_email(client, r),
        Request::Send(r) => match &r.answer {
            Some(answer) => rules::send_answer(client, &r, answer),
            None => common::send_message_with_files(client, r),
        },
        Request::Typing(r) => typing::send_typing_hint(client, &r),
        Request::Viewing(r) => typing::send_viewing_hint(client, r),
        Request::MarkRead(r) => {
            let command = Command::MarkRead { seq: Seq::new(r.seq) };
            submit_and_answer_done(client, &r.conversation_id, command)
        }
        Request::Resolve(r) => {
            submit_change(client, &r.conversation_id, ConversationChange::resolve(r.seen_seq))
        }
        Request::Subscribe(r) => common::subscribe_to_conversation(client, r),
        Request::Unsubscribe(r) => {
            common::unsubscribe_from_conversation(client, &r.conversation_id)
        }
        Request::GetHistory(r) => common::read_history(client, &r),
        Request::ListConversations(r) => common::list_conversations(client, r),
        Request::SetStatus(r) => agent::set_agent_status(client, r),
        Request::AcceptOffer(r) => agent::accept_offer(client, &r),
        Request::DeclineOffer(r) => agent::decline_offer(client, r),
        Request::AddNote(r) => guests::add_private_note(client, r),
        Request::Transfer(r) => transfer::transfer_conversation(client, r),
        Request::SetTags(r) => agent::set_conversation_tags(client, r),
        Request::Snooze(r) => tickets::snooze_conversation(client, &r),
        Request::Wake(r) => tickets::wake_conversation(client, &r.conversation_id),
        Request::SetFields(r) => tickets::set_fields(client, r),
        Request::WatchInbox(r) => board::set_inbox_watching(client, r),
        Request::ListTeam(r) => agent::list_team(client, &r),
        Request::ListMacros(r) => rules::list_macros(client, &r),
        Request::RunMacro(r) => rules::run_macro(client, r),
        Request::Invite(r) => guests::invite_agent(client, r),
        Request::Join(r) => guests::join_as_guest(client, &r.conversation_id),
        Request::Leave(r) => guests::leave_or_dismiss_guest(client, &r),
        Request::Whisper(r) => supervisor::send_whisper(client, r),
        Request::TakeOver(r) => supervisor::take_over_conversation(client, &r.conversation_id),
        Request::ForceRelease(r) => supervisor::force_release_conversation(client, r),
        Request::SetPriority(r) => supervisor::set_conversation_priority(client, &r),
        Request::WatchBoard(r) => board::set_board_watching(client, &r),
        // The connection handles these itself, before requests arrive here.
        Request::Hello(_) | Request::RefreshToken(_) | Request::Pong(_) => {
            Ok(finished_with_frame(None))
        }
    };
    execution.unwrap_or_else(|error| RequestExecution::Finished(Box::new(Err(error))))
}

fn finished_with_frame(frame: Option<Frame>) -> RequestExecution {
    RequestExecution::Finished(Box::new(Ok(frame)))
}

/// Submits a command now, in order. The future waits for the outcome.
fn submit_command(
    client: &ConnectedClient,
    id: ConversationId,
    command: Command,
) -> impl Future<Output = Result<CommandOutcome, ApiError>> + Send + use<> {
    let origin = Origin::Client(client.principal().clone());
    submit_command_envelope(client, CommandEnvelope { conversation: id, origin, command })
}

fn submit_command_envelope(
    client: &ConnectedClient,
    envelope: CommandEnvelope,
) -> impl Future<Output = Result<CommandOutcome, ApiError>> + Send + use<> {
    let sessions = &client.shared.deps.sessions;
    let command_span = traces::current_trace_context()
        .map(|trace| common::begin_command_span(envelope.conversation, trace));
    let call = match &command_span {
        None => sessions.submit_command(envelope),
        Some(command_span) => sessions.submit_traced_command(envelope, command_span.context()),
    };
    async move {
        let outcome = call.await;
        if let Some(command_span) = command_span {
            command_span.end_with_outcome(outcome.as_ref().map_err(ApiError::metric_label));
        }
        outcome
    }
}

/// Submits a command whose answer is Done.
fn submit_for_done(
    client: &ConnectedClient,
    id: ConversationId,
    command: Command,
) -> PendingAnswer {
    let call = submit_command(client, id, command);
    Box::pin(async move { call.await.map(|_| Some(Frame::Done(v1::Done {}))) })
}

fn submit_and_answer_done(client: &ConnectedClient, id: &str, command: Command) -> RequestResult {
    Ok(RequestExecution::Concurrent(submit_for_done(client, id.parse()?, command)))
}

/// The answer is Done.
fn submit_change(
    client: &Arc<ConnectedClient>,
    id: &str,
    change: ConversationChange,
) -> RequestResult {
    let id = id.parse()?;
    let submit = move |client: &ConnectedClient, commands: Vec<Command>| -> PendingAnswer {
        let calls = commands.into_iter().map(|command| submit_command(client, id, command));
        let calls = futures::future::try_join_all(calls);
        Box::pin(async move { calls.await.map(|_| Some(Frame::Done(v1::Done {}))) })
    };

    // This saves reading the summary: `queue_guard` has checked the access, and no entry is due.
    if !client.principal().role.may_supervise() {
        return Ok(RequestExecution::Concurrent(submit(client, change.commands)));
    }

    let client = client.clone();
    Ok(RequestExecution::ordered_start(async move {
        let commands = ConversationEditor::of_client(&client).admit_commands(id, change).await?;
        Ok(submit(&client, commands))
    }))
}

/// Submits a command whose answer is Sent.
fn submit_for_sent(
    client: &ConnectedClient,
    id: ConversationId,
    client_msg_id: ClientMsgId,
    command: Command,
) -> PendingAnswer {
    let trace = traces::current_trace_context();
    let message = PendingMessage::submit_message_command(client, id, client_msg_id, command, trace);
    Box::pin(message.wait_for_answer())
}
