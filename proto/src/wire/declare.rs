//! Macros that implement `Wire` from one list of names. Both directions destructure completely, so
//! a field or variant that either side lacks does not compile.

/// A struct, and the message of the same name or the one after `=`.
#[macro_export]
macro_rules! wire_struct {
    ($Type:ident { $($field:ident),* }) => {
        $crate::wire_struct!($Type = internal::$Type { $($field),* });
    };
    ($Type:ident = $package:ident::$Message:ident { $($field:ident),* }) => {
        $crate::wire_message!(
            $Type, [$Type { $($field),* }] = $package::$Message { $($field),* }
        );
        $crate::wire_required!($Type, $crate::$package::$Message);
    };
}

/// A tuple, and a message that names its parts.
#[macro_export]
macro_rules! wire_tuple {
    ($Type:ty = $Message:ident { $($field:ident),* }) => {
        $crate::wire_message!($Type, [($($field),*)] = internal::$Message { $($field),* });
    };
}

/// Any value, and a message that has it as its only field.
#[macro_export]
macro_rules! wire_wrapper {
    ($Type:ty = $Message:ident.$field:ident) => {
        $crate::wire_message!($Type, [$field] = internal::$Message { $field });
    };
}

/// `$shape` is both the pattern and the expression of the Rust value.
#[macro_export]
macro_rules! wire_message {
    ($Type:ty, [$($shape:tt)*] = $package:ident::$Message:ident { $($field:ident),* }) => {
        const _: () = {
            use $crate::$package::$Message as Message;
            use $crate::wire::Wire;

            impl Wire<Message, crate::WireOwner> for $Type {
                fn to_wire(&self) -> Message {
                    let $($shape)* = self;
                    Message { $($field: Wire::to_wire($field)),* }
                }

                fn from_wire(Message { $($field),* }: Message) -> Result<Self, $crate::wire::ConvertError> {
                    $(let $field = $crate::wire::read_field($field, stringify!($field))?;)*
                    Ok($($shape)*)
                }
            }
        };
    };
}

/// In prost every field with a message is optional. This lets Rust require it.
#[macro_export]
macro_rules! wire_required {
    ($Type:ty, $Message:ty) => {
        impl $crate::wire::Wire<Option<$Message>, crate::WireOwner> for $Type {
            fn to_wire(&self) -> Option<$Message> {
                Some($crate::wire::Wire::to_wire(self))
            }

            fn from_wire(wire: Option<$Message>) -> Result<Self, $crate::wire::ConvertError> {
                let message = wire.ok_or($crate::wire::MALFORMED)?;
                $crate::wire::Wire::from_wire(message)
            }
        }
    };
}

/// An enum without data, and the Protobuf enum of the same name.
#[macro_export]
macro_rules! wire_enum {
    ($Type:ident { $($Variant:ident),* }) => {
        const _: () = {
            use $crate::internal::$Type as Number;
            use $crate::wire::{MALFORMED, Wire};

            impl Wire<i32, crate::WireOwner> for $Type {
                fn to_wire(&self) -> i32 {
                    match self {
                        $(Self::$Variant => Number::$Variant.into(),)*
                    }
                }

                fn from_wire(wire: i32) -> Result<Self, $crate::wire::ConvertError> {
                    match Number::try_from(wire) {
                        $(Ok(Number::$Variant) => Ok(Self::$Variant),)*
                        Ok(Number::Unspecified) | Err(_) => Err(MALFORMED),
                    }
                }
            }
        };
    };
}

/// An enum with data, and the message of the same name with `oneof kind`. A variant with named
/// fields has a nested message of its name, which prost puts into `$module`.
#[macro_export]
macro_rules! wire_oneof {
    (
        $Type:ident in $module:ident {
            $($Variant:ident $(($value:ident))? $({ $($field:ident),* })?),* $(,)?
        }
        $(never_sent { #[$condition:meta] $Unsent:ident })?
    ) => {
        const _: () = {
            use $crate::internal::{$Type as Message, $module::Kind};
            use $crate::wire::{MALFORMED, Wire, read_field};

            impl Wire<Message, crate::WireOwner> for $Type {
                fn to_wire(&self) -> Message {
                    let kind = match self {
                        $(Self::$Variant $(($value))? $({ $($field),* })? => {
                            $(let $value = Wire::to_wire($value);)?
                            $($(let $field = Wire::to_wire($field);)*)?
                            Some(Kind::$Variant(
                                $crate::variant_payload!($($value)? $($module::$Variant { $($field),* })?)
                            ))
                        })*
                        $(#[$condition] Self::$Unsent => None,)?
                    };
                    Message { kind }
                }

                fn from_wire(Message { kind }: Message) -> Result<Self, $crate::wire::ConvertError> {
                    match kind.ok_or(MALFORMED)? {
                        $(Kind::$Variant(
                            $crate::variant_payload!($($value)? $($module::$Variant { $($field),* })?)
                        ) => {
                            $(let $value = read_field($value, stringify!($Variant))?;)?
                            $($(let $field = read_field($field, stringify!($field))?;)*)?
                            Ok(Self::$Variant $(($value))? $({ $($field),* })?)
                        })*
                    }
                }
            }

            $crate::wire_required!($Type, Message);
        };
    };
}

/// The content of a case of a `oneof`, as a pattern or an expression.
#[macro_export]
macro_rules! variant_payload {
    () => { $crate::internal::Empty {} };
    ($value:ident) => { $value };
    ($($nested_message:tt)+) => { $crate::internal::$($nested_message)+ };
}
