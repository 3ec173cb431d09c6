//! Maps the messages of `conversation.proto`.

use super::{MalformedField, Wire, wire_enum, wire_oneof, wire_struct, wire_tuple};
use frontdesk_core::conversation::{
    AlarmTracker, AttentionRequest, AttentionRequestKind, AutomationHold, AutomationStep,
    ContactStatus, ConversationPhase, ConversationSummary, Exchange, ImportMark, LinkHistory,
    LinkedConversation, MessagePreview, MessageRemovals, Offer, PendingAction, PendingTransfer,
    QueueArrival, ReaderHistory, RequestClocks, RequestParts, SignedCustomer, Snooze, TicketState,
    VisitorConnection,
};
use frontdesk_core::principal::Participant;
use frontdesk_core::time::Timestamp;

wire_struct!(ConversationSummary {
    id,
    reference,
    site,
    visitor,
    phase,
    request,
    queue,
    waiting_since,
    arrival,
    contact_status,
    email_address,
    addresses,
    is_read_only_by_email,
    email_copies,
    reader_history,
    has_activities,
    alarm_tracker,
    ticket,
    extra_priority_minutes,
    excluded_agents,
    reserved_for,
    transfer_note,
    transfer_skills,
    guests,
    attention_requests,
    mentioned_agents,
    assignee,
    last_agent,
    worked_on_at,
    rating,
    last_customer_message,
    reply_window_closes_at,
    resolve_rules_due_at,
    tags,
    attributes,
    customer,
    language,
    channel,
    consent,
    preview,
    started_at,
    last_event_at,
    head_seq,
    public_head_seq,
    visitor_read_seq,
    agent_read_seq,
    erased
});
wire_oneof!(ConversationPhase in conversation_phase {
    Waiting,
    Offered(value),
    Assigned { agent, since },
    Inbox,
    Snoozed(value),
    Resolved { at },
});
wire_struct!(ReaderHistory {
    is_address_final,
    was_redirected,
    lacks_verified_message,
    removed_address,
    changed_seq,
    address_changes
});
wire_struct!(Offer { id, agent, expires_at });
wire_struct!(Snooze { since, until, wakes_on });
wire_struct!(QueueArrival { at, reason });
wire_enum!(ContactStatus { NotRequested, Requested, Provided });
wire_struct!(AlarmTracker {
    left_at,
    next_alarm_at,
    is_wait_inherited,
    pending_transfer,
    last_visitor_action_at,
    was_served,
    raised_alarms,
    flagged_by_rule,
    visitor_connection
});
wire_struct!(PendingTransfer { from_agent, from_queue, at });
wire_struct!(RequestParts {
    first_seq,
    opened_at,
    first_reply_at,
    last_reply_at,
    overdue_reply,
    clocks,
    exchange,
    hold,
    outcome
});
wire_struct!(RequestClocks { started_at, due_times, paused_for, missed_targets });
wire_oneof!(Exchange in exchange {
    Silent,
    Greeted { since },
    Asked { since, seq },
    Sending { since, seq, reply },
    Replied { since, seq },
});
wire_struct!(AutomationHold {
    step,
    until,
    turns,
    has_skipped_question,
    may_skip_question,
    has_asked_for_detail
});
wire_oneof!(AutomationStep in automation_step {
    QuickReplies,
    Thinking { turn },
    Suggested,
    FollowedUp,
    Settled,
    Inquired,
});
wire_oneof!(VisitorConnection in visitor_connection { Connected, Disconnected { since } });
wire_struct!(TicketState {
    subject,
    is_subject_edited,
    unread_mark,
    import,
    link_history,
    has_met_targets,
    followers,
    last_reply,
    next_reply_at,
    reply_written_at,
    has_held_reply,
    fields,
    removals,
    page_activities,
    action
});
wire_struct!(ImportMark { seq, history_ended_at, first_touch, later_runs, is_undone });
wire_struct!(MessageRemovals { removed, preview, contact });
wire_struct!(LinkHistory { links, grouped_at, assigned_at });
wire_struct!(LinkedConversation { id, kind, version });
wire_tuple!((Participant, Timestamp) = ParticipantHold { agent, until });
wire_struct!(AttentionRequest { agent, kind, seq });
wire_enum!(AttentionRequestKind { Invitation, Mention });
wire_struct!(MessagePreview { seq, at, text });
wire_struct!(SignedCustomer { id, name, email, email_verification, attributes });

impl Wire<String> for PendingAction {
    fn to_wire(&self) -> String {
        serde_json::to_string(self).expect("it has only texts and numbers")
    }

    fn from_wire(wire: String) -> Result<Self, MalformedField> {
        serde_json::from_str(&wire).map_err(|_| MalformedField::default())
    }
}
