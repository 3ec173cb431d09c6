//! Submits a client's commands to the owners of their conversations, in the order of the requests.

use super::conversation_editor::{AdmittedChange, ConversationChange, ConversationEditor};
use super::execution::{PendingAnswer, RequestExecution, RequestResult};
use super::pending_message::{PendingMessage, begin_command_span};
use crate::live::client::ConnectedClient;
use frontdesk_conversation::{Command, CommandEnvelope, CommandOutcome};
use frontdesk_core::ids::{ClientMsgId, ConversationId};
use frontdesk_core::principal::Origin;
use frontdesk_desk_rpc::merged_groups::MergedGroup;
use frontdesk_proto::v1;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::traces;
use std::sync::Arc;

/// Submits a command now, in order. The future waits for the outcome.
pub(super) fn submit_command(
    client: &ConnectedClient,
    id: ConversationId,
    command: Command,
) -> impl Future<Output = Result<CommandOutcome, ApiError>> + Send + use<> {
    let origin = Origin::Client(client.principal().clone());
    submit_command_envelope(client, CommandEnvelope { conversation: id, origin, command })
}

pub(super) fn submit_command_envelope(
    client: &ConnectedClient,
    envelope: CommandEnvelope,
) -> impl Future<Output = Result<CommandOutcome, ApiError>> + Send + use<> {
    let sessions = &client.shared.deps.sessions;
    let command_span = traces::current_trace_context()
        .map(|trace| begin_command_span(envelope.conversation, trace));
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
pub(super) fn submit_for_done(
    client: &ConnectedClient,
    id: ConversationId,
    command: Command,
) -> PendingAnswer {
    let call = submit_command(client, id, command);
    Box::pin(async move { call.await.map(|_| Some(Frame::Done(v1::Done {}))) })
}

pub(super) fn submit_and_answer_done(
    client: &ConnectedClient,
    id: &str,
    command: Command,
) -> RequestResult {
    Ok(RequestExecution::Concurrent(submit_for_done(client, id.parse()?, command)))
}

/// The answer is Done.
pub(super) fn submit_change(
    client: &Arc<ConnectedClient>,
    id: &str,
    change: ConversationChange,
) -> RequestResult {
    let id = id.parse()?;
    // A visitor ends only their own conversation, and the owner checks the access.
    if client.principal().agent_id().is_none() {
        return Ok(RequestExecution::Concurrent(submit_all(client, id, change.commands)));
    }

    let client = client.clone();
    Ok(RequestExecution::ordered_start(async move {
        let editor = ConversationEditor::of_client(&client);
        let AdmittedChange { commands, group } = if editor.caller.role.may_supervise() {
            editor.admit_commands(id, change).await?
        } else {
            editor.admit_routine_commands(id, change).await?
        };
        Ok(share_after(submit_all(&client, id, commands), group))
    }))
}

fn submit_all(
    client: &ConnectedClient,
    id: ConversationId,
    commands: Vec<Command>,
) -> PendingAnswer {
    let calls = commands.into_iter().map(|command| submit_command(client, id, command));
    let calls = futures::future::try_join_all(calls);
    Box::pin(async move { calls.await.map(|_| Some(Frame::Done(v1::Done {}))) })
}

/// Gives the answer once the merged conversations have followed.
pub(super) fn share_after(answer: PendingAnswer, group: MergedGroup) -> PendingAnswer {
    Box::pin(async move {
        let answer = answer.await?;
        group.share_change().await?;
        Ok(answer)
    })
}

/// Submits a command whose answer is Sent.
pub(super) fn submit_for_sent(
    client: &ConnectedClient,
    id: ConversationId,
    client_msg_id: ClientMsgId,
    command: Command,
) -> PendingAnswer {
    let trace = traces::current_trace_context();
    let message = PendingMessage::submit_message_command(client, id, client_msg_id, command, trace);
    Box::pin(message.wait_for_answer())
}
