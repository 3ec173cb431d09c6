//! The intent of a message, in both directions. A question takes no bytes.

use frontdesk_conversation::MessageIntent;
use frontdesk_proto::v1;

pub(crate) fn intent_to_proto(intent: MessageIntent) -> v1::MessageIntent {
    match intent {
        MessageIntent::Question => v1::MessageIntent::Unspecified,
        MessageIntent::Greeting => v1::MessageIntent::Greeting,
        MessageIntent::Thanks => v1::MessageIntent::Thanks,
        MessageIntent::Reaction => v1::MessageIntent::Reaction,
        MessageIntent::Rating => v1::MessageIntent::Rating,
        MessageIntent::OutOfOffice => v1::MessageIntent::OutOfOffice,
        MessageIntent::Command => v1::MessageIntent::Command,
        MessageIntent::Spam => v1::MessageIntent::Spam,
    }
}

pub(crate) fn intent_from_proto(intent: v1::MessageIntent) -> MessageIntent {
    match intent {
        v1::MessageIntent::Unspecified => MessageIntent::Question,
        v1::MessageIntent::Greeting => MessageIntent::Greeting,
        v1::MessageIntent::Thanks => MessageIntent::Thanks,
        v1::MessageIntent::Reaction => MessageIntent::Reaction,
        v1::MessageIntent::Rating => MessageIntent::Rating,
        v1::MessageIntent::OutOfOffice => MessageIntent::OutOfOffice,
        v1::MessageIntent::Command => MessageIntent::Command,
        v1::MessageIntent::Spam => MessageIntent::Spam,
    }
}
