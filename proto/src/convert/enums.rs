//! The enums of `core` that the schema has under the same name. One table for each gives both
//! directions, and the compiler checks that it lacks no variant of either side.

use super::ConvertError;
use crate::v1;
use frontdesk_core::addresses::Verification;
use frontdesk_core::conversation::{
    CustomerState, DeliveryOutcome, ErasedReason, LinkKind, OfferOutcome, Outcome, QueuedReason,
    ReleasedReason, SenderCheck, UnassignedReason, UnservedReason, WakeReason, WakesOn,
};
use frontdesk_core::identity::sign_in_settings::ApiKeyScope;
use frontdesk_core::notifications::NotificationKind;
use frontdesk_core::presence::AgentStatus;
use frontdesk_core::principal::{Audience, ParticipantKind};
use frontdesk_core::rules::{AlarmKind, QuestionKind};
use frontdesk_core::tickets::{FieldKind, Target};

/// An enum of `core` that the public schema has too.
pub trait WireEnum: Copy {
    /// The enum of the schema.
    type Proto;

    /// To the wire.
    fn to_proto(self) -> Self::Proto;

    /// `None` when unspecified.
    fn from_proto(value: Self::Proto) -> Option<Self>;
}

pub(super) fn required_enum<T: WireEnum>(
    value: T::Proto,
    field: &'static str,
) -> Result<T, ConvertError> {
    T::from_proto(value).ok_or(ConvertError::InvalidField(field))
}

/// First come the variants with the same name on both sides. After a semicolon come those that
/// `core` nests, as `NameOnTheWire = Variant(value)`.
macro_rules! wire_enum {
    ($name:ident: $($same:ident),+ $(; $($flat:ident = $nested:ident($value:path)),+)?) => {
        impl WireEnum for $name {
            type Proto = v1::$name;

            fn to_proto(self) -> v1::$name {
                match self {
                    $(Self::$same => v1::$name::$same,)+
                    $($(Self::$nested($value) => v1::$name::$flat,)+)?
                }
            }

            fn from_proto(value: v1::$name) -> Option<Self> {
                match value {
                    v1::$name::Unspecified => None,
                    $(v1::$name::$same => Some(Self::$same),)+
                    $($(v1::$name::$flat => Some(Self::$nested($value)),)+)?
                }
            }
        }
    };
}

wire_enum!(AgentStatus: Online, Busy, Away, Offline);
wire_enum!(AlarmKind: AnswerOverdue, LongWait, Unanswered);
wire_enum!(ApiKeyScope: Read, Send, Configure, Email, ConversationsRead, ConversationsWrite,
    CustomersRead, CustomersWrite, Reports, Agents, Privacy, Import, Articles, Audit, Offboarding,
    Mailboxes
);
wire_enum!(
    LinkKind: MergedWith, UnmergedFrom, ContinuedIn, ContinuedFrom, SplitInto, SplitFrom,
    ForwardedIn, ForwardedFrom, MovedTo, MovedFrom, AnsweredIn, AnswerTo
);
wire_enum!(Audience: Public, Internal);
wire_enum!(CustomerState: InProgress, YourTurn, Resolved);
wire_enum!(DeliveryOutcome: Sent, Overdue, Failed);
wire_enum!(ErasedReason: Request, Retention, ImportUndone);
wire_enum!(FieldKind: Text, Number, Date, Choice);
wire_enum!(NotificationKind: Assigned, Mentioned, Late, Followed);
wire_enum!(OfferOutcome: Declined, Expired, Withdrawn);
wire_enum!(ParticipantKind: Visitor, Agent, Supervisor, System, Bot);
wire_enum!(QuestionKind: Choice, Text, Email, Phone, Stars, Score, Code);
wire_enum!(ReleasedReason: Transferred, AgentLost, TakenOver, Forced);
wire_enum!(UnassignedReason: Away, AccountDisabled, NewRequest, Rule);
wire_enum!(SenderCheck: Verified, Unverified, Failed, Claimed, Relayed);
wire_enum!(Target: Answer, Reply, Resolve);
wire_enum!(UnservedReason: OutOfHours, QueueFull, WaitedTooLong);
wire_enum!(Verification: Relay, Sender, Staff, Jwt, Link, Channel);
wire_enum!(WakesOn: Time, Reply);
wire_enum!(Outcome: Answered, ClosedWithoutReply, Confirmed, Withdrawn, Expired, Unconfirmed,
    Missed, ByRule, Discarded, Blocked, Erased, Imported, Spam, Moved
);
wire_enum!(QueuedReason: Started, Reopened, Transferred, AgentLost, ContactProvided, Released,
    TransferReturned, Rule, QuickReplies, VisitorLeft, Moved;
    OutOfHours = Unserved(UnservedReason::OutOfHours),
    QueueFull = Unserved(UnservedReason::QueueFull),
    WaitedTooLong = Unserved(UnservedReason::WaitedTooLong),
    WakeTime = Woken(WakeReason::Time),
    VisitorReplied = Woken(WakeReason::VisitorReplied),
    WokenByStaff = Woken(WakeReason::Staff)
);

/// To the wire.
pub fn scope_to_proto(scope: ApiKeyScope) -> v1::ApiKeyScope {
    scope.to_proto()
}

/// From the wire; `None` when unspecified.
pub fn scope_from_proto(scope: v1::ApiKeyScope) -> Option<ApiKeyScope> {
    WireEnum::from_proto(scope)
}
