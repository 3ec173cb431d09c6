//! The enums that no event, command or summary has in this form, so that `frontdesk-codegen` does
//! not make their tables.

use frontdesk_conversation::tickets::FieldKind;
use frontdesk_conversation::{CustomerState, QueuedReason, UnservedReason, WakeReason};
use frontdesk_proto::{shared_enum, v1};

shared_enum!(CustomerState = v1::CustomerState { InProgress, YourTurn, Resolved });
shared_enum!(FieldKind = v1::FieldKind { Text, Number, Date, Choice });
shared_enum!(QueuedReason = v1::QueuedReason { Started, Reopened, Transferred, AgentLost, ContactProvided, Released,
    TransferReturned, Rule, QuickReplies, VisitorLeft, Moved;
    OutOfHours = Unserved(UnservedReason::OutOfHours),
    QueueFull = Unserved(UnservedReason::QueueFull),
    WaitedTooLong = Unserved(UnservedReason::WaitedTooLong),
    WakeTime = Woken(WakeReason::Time),
    VisitorReplied = Woken(WakeReason::VisitorReplied),
    WokenByStaff = Woken(WakeReason::Staff) });
