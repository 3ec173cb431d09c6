//! Recognises STOP and START, and decides what a customer still gets after an opt-out.

use super::{ChannelHistory, ChannelLimits};
use frontdesk_conversation::EventBody;
use serde::{Deserialize, Serialize};

/// In lower case, without spaces and punctuation.
const STOP_WORDS: &str = "stop stopall pleasestop stopplease stoppromotions unsubscribe optout \
    stopp abmelden abbestellen baja arret arrêt désabonner disiscrivimi afmelden parar \
    退订 配信停止 توقف";
/// Carriers demand these for SMS. In a messenger, "cancel" is more often about an order.
const SMS_STOP_WORDS: &str = "cancel end quit revoke";
const START_WORDS: &str = "start unstop resumepromotions";

/// A customer's wish about further messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OptChoice {
    OptIn,
    OptOut,
}

impl ChannelLimits {
    /// `None` unless the whole message is a keyword.
    pub fn read_opt_keyword(&self, text: &str) -> Option<OptChoice> {
        let mut word = text.to_lowercase();
        word.retain(char::is_alphanumeric);
        let is_among = |words: &str| words.split(' ').any(|known| known == word);

        if is_among(STOP_WORDS) || self.counts_sms_segments && is_among(SMS_STOP_WORDS) {
            return Some(OptChoice::OptOut);
        }
        is_among(START_WORDS).then_some(OptChoice::OptIn)
    }
}

impl ChannelHistory {
    /// A person may answer a later question, but only where a reply window ends that again.
    pub fn allows_reply_after_opt_out(&self, is_person: bool) -> bool {
        let last = self.last_customer_message().seq;
        let body = self.events.iter().find(|event| event.seq == last).map(|event| &event.body);
        let Some(EventBody::Message { text, .. }) = body else { return false };

        is_person
            && self.limits.window.is_some()
            && self.limits.read_opt_keyword(text) != Some(OptChoice::OptOut)
    }
}

#[cfg(test)]
mod tests {
    use super::OptChoice::{OptIn, OptOut};
    use crate::channels::messengers::{ChannelLimits, TextLimit};

    #[test]
    fn only_a_whole_message_is_a_keyword() {
        let messenger = ChannelLimits::of_text(TextLimit::Chars(100));
        let sms = ChannelLimits { counts_sms_segments: true, ..messenger };

        for (text, expected) in [
            (" Stop!\n", [Some(OptOut); 2]),
            ("ARRÊT", [Some(OptOut); 2]),
            ("Cancel", [None, Some(OptOut)]),
            ("start", [Some(OptIn); 2]),
            ("Please stop my order", [None; 2]),
            ("👍", [None; 2]),
        ] {
            assert_eq!([messenger, sms].map(|one| one.read_opt_keyword(text)), expected, "{text}");
        }
    }
}
