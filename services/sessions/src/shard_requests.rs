//! Requests in a shard's mailbox, and answers that wait for a commit.

use crate::mailboxes::MailboxRequest;
use crate::shard_statistics::ConversationView;
use bytes::Bytes;
use frontdesk_conversation::access::ReadAuthority;
use frontdesk_conversation::{CommandEnvelope, CommandError, CommandOutcome, ConversationSummary};
use frontdesk_conversation_rpc::api::sessions::{
    GatewayAttachReply, GatewayAttachRequest, HintReaders,
};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_core::ids::{ConversationId, NodeId, SiteId};
use frontdesk_core::principal::{Origin, Participant};
use frontdesk_rpc::ApiError;
use frontdesk_store::journal::DedupKey;
use frontdesk_telemetry::traces::{Span, TraceSpanKind, TracedRole};
use tokio::sync::oneshot;
use tokio::time::Instant;

pub(crate) type ShardAnswerSender<T> = oneshot::Sender<Result<T, ApiError>>;

/// A command and the channel for its answer.
pub(crate) struct PendingCommand {
    pub(crate) envelope: CommandEnvelope,
    pub(crate) answer: ShardAnswerSender<CommandOutcome>,
    /// The number of rejected appends of this command.
    pub(crate) rejected_appends: u8,
    /// The command is not retried after this time. Set when an append is rejected for the first
    /// time.
    pub(crate) retry_until: Option<Instant>,
    /// The trace of the command, when it is recorded.
    pub(crate) trace: Option<Box<CommandTrace>>,
}

/// The progress of a command whose trace is recorded.
pub(crate) enum CommandTrace {
    InMailbox(Span),
    Running(TraceContext),
}

impl PendingCommand {
    pub(crate) fn new(
        envelope: CommandEnvelope,
        answer: ShardAnswerSender<CommandOutcome>,
    ) -> Self {
        Self { envelope, answer, rejected_appends: 0, retry_until: None, trace: None }
    }

    /// Records the wait in the mailbox as a span of this trace.
    pub(crate) fn with_trace(mut self, trace: TraceContext) -> Self {
        let mut span =
            Span::new_child(TracedRole::Sessions, "sessions.mailbox", TraceSpanKind::Server, trace);
        span.set_attribute("frontdesk.conversation.id", self.envelope.conversation.to_string());
        span.set_attribute(
            "frontdesk.shard.id",
            i64::from(ShardId::of_conversation(self.envelope.conversation).get()),
        );
        self.trace = Some(Box::new(CommandTrace::InMailbox(span)));
        self
    }

    /// Ends the span of the wait. Returns the context for the spans that follow.
    pub(crate) fn end_mailbox_span(&mut self) -> Option<TraceContext> {
        let command_trace = self.trace.as_deref_mut()?;
        let context = match command_trace {
            CommandTrace::InMailbox(span) => span.context(),
            CommandTrace::Running(context) => *context,
        };
        // This drops the span, which exports it.
        *command_trace = CommandTrace::Running(context);
        Some(context)
    }

    /// Identifies a command that is sent again.
    pub(crate) fn dedup_key(&self) -> Option<DedupKey> {
        let client_msg_id = self.envelope.command.client_msg_id()?;
        let sender = match &self.envelope.origin {
            Origin::Client(principal) => principal.id,
            Origin::System => Participant::system_participant().id,
        };
        Some(DedupKey { sender, client_msg_id: client_msg_id.to_arc() })
    }
}

/// The readers at a gateway that stop following a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ReadersToDetach {
    AllReaders,
    /// Only the visitor. The gateway may have other readers.
    VisitorOnly,
}

pub(crate) enum ShardRequest {
    Command(PendingCommand),
    Attach(GatewayAttachRequest, ShardAnswerSender<GatewayAttachReply>),
    Detach(NodeId, ConversationId, ReadersToDetach),
    /// Reads a conversation. With `only_in_memory`, a conversation that is not in memory is not
    /// loaded, and the answer is `NotFound`.
    ReadSummary {
        conversation: ConversationId,
        authority: ReadAuthority,
        only_in_memory: bool,
        answer: ShardAnswerSender<Box<ConversationSummary>>,
    },
    /// Answered at once, with `None` if the conversation is not in memory.
    Inspect(ConversationId, ShardAnswerSender<Option<ConversationView>>),
    Hint {
        conversation: ConversationId,
        readers: HintReaders,
        encoded_frame: Bytes,
    },
    /// A read of the journal ended before the last event in memory.
    CheckJournal(ConversationId),
}

impl MailboxRequest for ShardRequest {
    fn conversation_id(&self) -> ConversationId {
        match self {
            Self::Command(pending_command) => pending_command.envelope.conversation,
            Self::Attach(request, _) => request.conversation,
            Self::Detach(_, conversation, _)
            | Self::CheckJournal(conversation)
            | Self::ReadSummary { conversation, .. }
            | Self::Inspect(conversation, _)
            | Self::Hint { conversation, .. } => *conversation,
        }
    }

    fn site(&self) -> Option<&SiteId> {
        match self {
            Self::Command(pending_command) => match &pending_command.envelope.origin {
                Origin::Client(principal) => Some(&principal.site),
                Origin::System => None,
            },
            Self::Attach(request, _) => Some(&request.principal.site),
            Self::ReadSummary { authority, .. } => authority.caller().map(|reader| &reader.site),
            Self::Detach(..) | Self::Inspect(..) | Self::Hint { .. } | Self::CheckJournal(_) => {
                None
            }
        }
    }
}

impl ShardRequest {
    /// Answers with an error. Requests without an answer are dropped.
    pub(crate) fn answer_with_error(self, error: ApiError) {
        // Sending fails when the caller no longer waits, which is fine here.
        match self {
            Self::Command(pending_command) => drop(pending_command.answer.send(Err(error))),
            Self::Attach(_, answer) => drop(answer.send(Err(error))),
            Self::ReadSummary { answer, .. } => drop(answer.send(Err(error))),
            Self::Inspect(_, answer) => drop(answer.send(Err(error))),
            Self::Detach(..) | Self::Hint { .. } | Self::CheckJournal(_) => {}
        }
    }
}

/// An answer that must not be sent before all events it depends on are durable. If their append is
/// rejected, it becomes a request again.
pub(crate) enum DeferredReply {
    Command(PendingCommand, Result<CommandOutcome, CommandError>),
    Attach(
        GatewayAttachRequest,
        ShardAnswerSender<GatewayAttachReply>,
        Result<Box<GatewayAttachReply>, ApiError>,
    ),
    ReadSummary {
        conversation: ConversationId,
        authority: ReadAuthority,
        answer: ShardAnswerSender<Box<ConversationSummary>>,
        result: Result<Box<ConversationSummary>, ApiError>,
    },
}

impl DeferredReply {
    pub(crate) fn into_request(self) -> ShardRequest {
        match self {
            Self::Command(pending_command, _) => ShardRequest::Command(pending_command),
            Self::Attach(request, answer, _) => ShardRequest::Attach(request, answer),
            Self::ReadSummary { conversation, authority, answer, .. } => {
                ShardRequest::ReadSummary { conversation, authority, only_in_memory: false, answer }
            }
        }
    }
}
