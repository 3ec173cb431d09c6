//! Macros that implement `Wire` from one list of names. Both directions destructure completely, so
//! a field or variant that either side lacks does not compile.

/// A struct, and the message of the same name or the one after `=`.
macro_rules! wire_struct {
    ($Type:ident { $($field:ident),* }) => {
        $crate::wire::wire_struct!($Type = internal::$Type { $($field),* });
    };
    ($Type:ident = $package:ident::$Message:ident { $($field:ident),* }) => {
        $crate::wire::wire_message!(
            $Type, [$Type { $($field),* }] = $package::$Message { $($field),* }
        );
        $crate::wire::wire_required!($Type, frontdesk_proto::$package::$Message);
    };
}

/// A tuple, and a message that names its parts.
macro_rules! wire_tuple {
    ($Type:ty = $Message:ident { $($field:ident),* }) => {
        $crate::wire::wire_message!($Type, [($($field),*)] = internal::$Message { $($field),* });
    };
}

/// Any value, and a message that has it as its only field.
macro_rules! wire_wrapper {
    ($Type:ty = $Message:ident.$field:ident) => {
        $crate::wire::wire_message!($Type, [$field] = internal::$Message { $field });
    };
}

/// `$shape` is both the pattern and the expression of the Rust value.
macro_rules! wire_message {
    ($Type:ty, [$($shape:tt)*] = $package:ident::$Message:ident { $($field:ident),* }) => {
        const _: () = {
            use frontdesk_proto::$package::$Message as Message;
            use $crate::wire::{MalformedField, Wire};

            impl Wire<Message> for $Type {
                fn to_wire(&self) -> Message {
                    let $($shape)* = self;
                    Message { $($field: Wire::to_wire($field)),* }
                }

                fn from_wire(Message { $($field),* }: Message) -> Result<Self, MalformedField> {
                    $(let $field = $crate::wire::read_field($field, stringify!($field))?;)*
                    Ok($($shape)*)
                }
            }
        };
    };
}

/// In prost every field with a message is optional. This lets Rust require it.
macro_rules! wire_required {
    ($Type:ty, $Message:ty) => {
        impl $crate::wire::Wire<Option<$Message>> for $Type {
            fn to_wire(&self) -> Option<$Message> {
                Some($crate::wire::Wire::to_wire(self))
            }

            fn from_wire(wire: Option<$Message>) -> Result<Self, $crate::wire::MalformedField> {
                let message = wire.ok_or_else($crate::wire::MalformedField::default)?;
                $crate::wire::Wire::from_wire(message)
            }
        }
    };
}

/// An enum without data, and the Protobuf enum of the same name.
macro_rules! wire_enum {
    ($Type:ident { $($Variant:ident),* }) => {
        const _: () = {
            use frontdesk_proto::internal::$Type as Number;
            use $crate::wire::{MalformedField, Wire};

            impl Wire<i32> for $Type {
                fn to_wire(&self) -> i32 {
                    match self {
                        $(Self::$Variant => Number::$Variant.into(),)*
                    }
                }

                fn from_wire(wire: i32) -> Result<Self, MalformedField> {
                    match Number::try_from(wire) {
                        $(Ok(Number::$Variant) => Ok(Self::$Variant),)*
                        Ok(Number::Unspecified) | Err(_) => Err(MalformedField::default()),
                    }
                }
            }
        };
    };
}

/// An enum with data, and the message of the same name with `oneof kind`. A variant with named
/// fields has a nested message of its name, which prost puts into `$module`.
macro_rules! wire_oneof {
    (
        $Type:ident in $module:ident {
            $($Variant:ident $(($value:ident))? $({ $($field:ident),* })?),* $(,)?
        }
        $(never_sent { #[$condition:meta] $Unsent:ident })?
    ) => {
        const _: () = {
            use frontdesk_proto::internal::{$Type as Message, $module::Kind};
            use $crate::wire::{MalformedField, Wire, read_field, variant_payload};

            impl Wire<Message> for $Type {
                fn to_wire(&self) -> Message {
                    let kind = match self {
                        $(Self::$Variant $(($value))? $({ $($field),* })? => {
                            $(let $value = Wire::to_wire($value);)?
                            $($(let $field = Wire::to_wire($field);)*)?
                            Some(Kind::$Variant(
                                variant_payload!($($value)? $($module::$Variant { $($field),* })?)
                            ))
                        })*
                        $(#[$condition] Self::$Unsent => None,)?
                    };
                    Message { kind }
                }

                fn from_wire(Message { kind }: Message) -> Result<Self, MalformedField> {
                    match kind.ok_or_else(MalformedField::default)? {
                        $(Kind::$Variant(
                            variant_payload!($($value)? $($module::$Variant { $($field),* })?)
                        ) => {
                            $(let $value = read_field($value, stringify!($Variant))?;)?
                            $($(let $field = read_field($field, stringify!($field))?;)*)?
                            Ok(Self::$Variant $(($value))? $({ $($field),* })?)
                        })*
                    }
                }
            }

            $crate::wire::wire_required!($Type, Message);
        };
    };
}

/// The content of a case of a `oneof`, as a pattern or an expression.
macro_rules! variant_payload {
    () => { frontdesk_proto::internal::Empty {} };
    ($value:ident) => { $value };
    ($($nested_message:tt)+) => { frontdesk_proto::internal::$($nested_message)+ };
}

pub(crate) use {
    variant_payload, wire_enum, wire_message, wire_oneof, wire_required, wire_struct, wire_tuple,
    wire_wrapper,
};
