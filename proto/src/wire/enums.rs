//! The enums of the rules that the schema has under the same name. One table for each gives both
//! directions, and the compiler checks that it lacks no variant of either side.

use super::error::ConvertError;
use crate::v1;
use frontdesk_presence_core::AgentStatus;

/// An enum of the rules that the public schema has too. `Wire` explains `Owner`.
pub trait WireEnum<Owner = crate::WireOwner>: Copy {
    /// The enum of the schema.
    type Proto;

    /// To the wire.
    fn to_proto(self) -> Self::Proto;

    /// `None` when unspecified.
    fn from_proto(value: Self::Proto) -> Option<Self>;
}

/// From the wire; the unspecified value is an error.
pub fn required_enum<T: WireEnum<O>, O>(
    value: T::Proto,
    field: &'static str,
) -> Result<T, ConvertError> {
    T::from_proto(value).ok_or(ConvertError::InvalidField(field))
}

/// First come the variants with the same name on both sides. After a semicolon come those that
/// Rust nests, as `NameOnTheWire = Variant(value)`.
#[macro_export]
macro_rules! shared_enum {
    (
        $name:ident = $package:ident::$Proto:ident
        { $($same:ident),+ $(; $($flat:ident = $nested:ident($value:path)),+)? }
    ) => {
        impl $crate::wire::enums::WireEnum<crate::WireOwner> for $name {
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

        impl $crate::wire::Wire<i32, crate::WireOwner> for $name {
            fn to_wire(&self) -> i32 {
                $crate::wire::enums::WireEnum::to_proto(*self).into()
            }

            fn from_wire(number: i32) -> Result<Self, $crate::wire::ConvertError> {
                let value = number.try_into().ok().and_then($crate::wire::enums::WireEnum::from_proto);
                value.ok_or($crate::wire::MALFORMED)
            }
        }
    };
}

shared_enum!(AgentStatus = v1::AgentStatus { Online, Busy, Away, Offline });
