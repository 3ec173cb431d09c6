//! Implements `Wire` for the conversation's types. `frontdesk-codegen` generates the conversions of
//! events, commands and summaries, except those in `irregular`.

mod channels;
mod enums;
mod intent;
mod irregular;
pub(crate) mod people;
pub(crate) mod rules;

#[allow(unused_parens, clippy::all, reason = "generated")]
mod generated {
    use frontdesk_conversation::automation::model_usage::ModelUsage;
    use frontdesk_conversation::automation::rules::{AlarmKind, AnswerInput, QuestionKind};
    use frontdesk_conversation::tickets::{DueTime, Target};
    use frontdesk_conversation::*;
    use frontdesk_core::addresses::Verification;
    use frontdesk_core::principal::{Audience, ParticipantKind, UserRole};
    use frontdesk_proto::wire::{ConvertError, MALFORMED, Wire, read_field};
    use frontdesk_proto::{internal, shared_enum, v1, wire_required, wire_struct};

    /// A message that has nothing but `oneof kind`.
    macro_rules! wire_through_oneof {
        ($Type:ty = $Message:path, $Kind:ty) => {
            impl Wire<$Message, crate::WireOwner> for $Type {
                fn to_wire(&self) -> $Message {
                    $Message { kind: Some(<Self as Wire<$Kind, _>>::to_wire(self)) }
                }

                fn from_wire(message: $Message) -> Result<Self, ConvertError> {
                    <Self as Wire<$Kind, _>>::from_wire(message.kind.ok_or(MALFORMED)?)
                }
            }

            wire_required!($Type, $Message);
        };
    }

    include!(concat!(env!("OUT_DIR"), "/conversions.rs"));
}
