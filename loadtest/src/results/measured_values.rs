//! The events that a run counts and the latencies that it measures, with their names and meanings
//! in results. Their order is part of the protocol between workers and the coordinator.

use strum::{Display, EnumMessage, EnumString, VariantArray, VariantNames};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[derive(Display, EnumMessage, EnumString, VariantArray, VariantNames)]
pub enum CountedEvent {
    #[strum(to_string = "sent", message = "messages sent for the first time")]
    MessageSent,
    #[strum(to_string = "acknowledged", message = "messages that the server acknowledged")]
    MessageAcknowledged,
    #[strum(to_string = "delivered", message = "messages that arrived at the other person")]
    MessageDelivered,
    #[strum(to_string = "started", message = "conversations that were started")]
    ConversationStarted,
    #[strum(to_string = "assigned", message = "conversations that an agent accepted")]
    ConversationAssigned,
    #[strum(to_string = "resolved", message = "conversations that were resolved")]
    ConversationResolved,
    #[strum(to_string = "rated", message = "conversations that the visitor rated")]
    ConversationRated,
    #[strum(to_string = "transferred", message = "conversations that were returned to the queue")]
    ConversationTransferred,
    #[strum(to_string = "picked", message = "conversations that an agent picked")]
    ConversationPicked,
    #[strum(to_string = "reassigned", message = "conversations that an agent assigned to another")]
    ConversationReassigned,
    #[strum(to_string = "snoozed", message = "conversations that an agent snoozed")]
    ConversationSnoozed,
    #[strum(to_string = "reopened", message = "conversations that an agent reopened")]
    ConversationReopened,
    #[strum(to_string = "attachments", message = "messages with a file")]
    AttachmentUploaded,
    #[strum(to_string = "typing", message = "typing signals")]
    TypingShown,
    #[strum(to_string = "read_receipts", message = "read receipts")]
    ReadReceiptSent,
    #[strum(to_string = "list_calls", message = "calls that loaded a list, views or alerts")]
    ListCalled,
    #[strum(to_string = "failed_list_calls", message = "calls for lists that failed")]
    ListCallFailed,
    #[strum(to_string = "failed_page_calls", message = "other calls of workspaces that failed")]
    PageCallFailed,
    #[strum(to_string = "webhooks", message = "messages that arrived at the webhook's receiver")]
    WebhookReceived,
    #[strum(to_string = "found", message = "new messages that a search found")]
    MessageFound,
    #[strum(to_string = "failed_searches", message = "searches that ended with an error")]
    SearchFailed,
    #[strum(
        to_string = "retried",
        message = "requests that were sent again after a temporary error"
    )]
    RequestRetried,
    #[strum(to_string = "rejected", message = "requests that the server refused permanently")]
    RequestRejected,
    #[strum(
        to_string = "unsent",
        message = "messages that were due but not sent, because too many were unanswered"
    )]
    MessageNotSent,
    #[strum(
        to_string = "turned_away",
        message = "sign-ins and starts that an overloaded server refused"
    )]
    VisitorTurnedAway,
    #[strum(to_string = "postponed_starts", message = "starts that an overloaded server refused")]
    StartPostponed,
    #[strum(to_string = "failed_sign_ins", message = "sign-ins of visitors that failed otherwise")]
    SignInFailed,
    #[strum(to_string = "connected", message = "connections that were opened")]
    ConnectionOpened,
    #[strum(to_string = "reconnects", message = "connections that replaced a lost one")]
    ConnectionReopened,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[derive(Display, EnumMessage, EnumString, VariantArray, VariantNames)]
pub enum MeasuredLatency {
    #[strum(to_string = "ack", message = "planned time of a message → its acknowledgement")]
    PlannedToAcknowledged,
    #[strum(
        to_string = "receipt",
        message = "planned time of a message → its arrival at the other person"
    )]
    PlannedToDelivered,
    #[strum(to_string = "service", message = "actual sending of a message → its acknowledgement")]
    SentToAcknowledged,
    #[strum(to_string = "send_delay", message = "planned time of a message → actual sending")]
    PlannedToSent,
    #[strum(
        to_string = "conversation_start",
        message = "planned arrival of a visitor → the conversation is stored"
    )]
    ArrivalToStarted,
    #[strum(
        to_string = "assignment",
        message = "planned arrival of a visitor → an agent has the conversation"
    )]
    ArrivalToAssigned,
    #[strum(to_string = "connect", message = "start of the connection → the server's welcome")]
    ConnectingToWelcome,
    #[strum(to_string = "list_lag", message = "change of a conversation → a list shows it")]
    ChangeToListed,
    #[strum(to_string = "list_call", message = "call for a list, views or alerts → its answer")]
    ListCallToAnswer,
    #[strum(
        to_string = "workspace_return",
        message = "loss of a workspace's connection → its lists are back"
    )]
    DisconnectToListed,
    #[strum(to_string = "webhook_lag", message = "planned time of a message → its webhook")]
    PlannedToWebhook,
    #[strum(to_string = "search_lag", message = "planned time of a message → a search finds it")]
    PlannedToFound,
    #[strum(to_string = "search", message = "start of a search → its answer")]
    SearchToAnswer,
    #[strum(
        to_string = "supervisor_receipt",
        message = "planned time of a message → its arrival at a watching supervisor"
    )]
    PlannedToSupervisor,
}
