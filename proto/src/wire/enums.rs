//! The enums of `core` that the schema has under the same name. One table for each gives both
//! directions, and the compiler checks that it lacks no variant of either side.

use super::error::ConvertError;
use crate::v1;
use frontdesk_core::conversation::{CustomerState, QueuedReason, UnservedReason, WakeReason};
use frontdesk_core::presence::AgentStatus;
use frontdesk_core::tickets::FieldKind;

/// An enum of `core` that the public schema has too.
pub trait WireEnum: Copy {
    /// The enum of the schema.
    type Proto;

    /// To the wire.
    fn to_proto(self) -> Self::Proto;

    /// `None` when unspecified.
    fn from_proto(value: Self::Proto) -> Option<Self>;
}

pub(crate) fn required_enum<T: WireEnum>(
    value: T::Proto,
    field: &'static str,
) -> Result<T, ConvertError> {
    T::from_proto(value).ok_or(ConvertError::InvalidField(field))
}

/// First come the variants with the same name on both sides. After a semicolon come those that
/// `core` nests, as `NameOnTheWire = Variant(value)`.
macro_rules! shared_enum {
    (
        $name:ident = $package:ident::$Proto:ident
        { $($same:ident),+ $(; $($flat:ident = $nested:ident($value:path)),+)? }
    ) => {
        impl $crate::wire::enums::WireEnum for $name {
            type Proto = $package::$Proto;

            fn to_proto(self) -> Self::Proto {
                match self {
                    $(Self::$same => Self::Proto::$same,)+
                    $($(Self::$nested($value) => Self::Proto::$flat,)+)?
                }
            }

            fn from_proto(value: Self::Proto) -> Option<Self> {
                match value {
                    Self::Proto::Unspecified => None,
                    $(Self::Proto::$same => Some(Self::$same),)+
                    $($(Self::Proto::$flat => Some(Self::$nested($value)),)+)?
                }
            }
        }

        impl $crate::wire::Wire<i32> for $name {
            fn to_wire(&self) -> i32 {
                $crate::wire::enums::WireEnum::to_proto(*self).into()
            }

            fn from_wire(number: i32) -> Result<Self, ConvertError> {
                let value = number.try_into().ok().and_then($crate::wire::enums::WireEnum::from_proto);
                value.ok_or($crate::wire::MALFORMED)
            }
        }
    };
}

pub(crate) use shared_enum;

// The enums of events, commands and summaries get their tables from `frontdesk-codegen`.
shared_enum!(AgentStatus = v1::AgentStatus { Online, Busy, Away, Offline });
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
