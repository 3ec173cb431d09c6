//! Decides whether a mail may continue a conversation. It must never let a sender into the
//! conversation of another address, whatever the mail refers to.

use super::MAX_UNANSWERED_MAILS;
use crate::conversation::{ConversationSummary, SenderCheck};
use crate::ids::VisitorId;
use crate::time::{Millis, Timestamp};

/// Conversations that began earlier than this do not make a sender suspicious.
const UNANSWERED_START_MEMORY: Millis = Millis::from_mins(30 * 24 * 60);

/// How a mail refers to a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ThreadEvidence {
    /// A Message-ID or plus-address with our MAC. Only a reader of our mail knows it.
    Signed,
    /// The sender's earlier mail, or the reference in the subject. A stranger may know these.
    Unsigned,
}

#[derive(Debug, Clone, Copy)]
pub struct MailSender<'a> {
    pub address: &'a str,
    pub check: SenderCheck,
    /// The visitor of the conversations that this sender starts. A sender who fails the check is
    /// another visitor than the address's owner.
    pub visitor: VisitorId,
}

/// A conversation of the right site to which a mail refers.
#[derive(Debug, Clone, Copy)]
pub struct ThreadCandidate<'a> {
    pub evidence: ThreadEvidence,
    pub visitor: VisitorId,
    /// The address to which its mails go. An erased conversation has none.
    pub mail_address: Option<&'a str>,
}

impl MailSender<'_> {
    /// The check that the message shows. `None` if the mail may not continue the conversation.
    pub fn check_for_continuing(&self, candidate: &ThreadCandidate<'_>) -> Option<SenderCheck> {
        if !candidate.mail_address?.eq_ignore_ascii_case(self.address) {
            return None;
        }
        match (self.check, candidate.evidence) {
            // A sender with a broken mail server can go on in the conversation that they started.
            (SenderCheck::Failed, ThreadEvidence::Signed) if candidate.visitor == self.visitor => {
                Some(SenderCheck::Failed)
            }
            (SenderCheck::Failed, _) => None,
            // A visitor of the widget can claim any address and have a transcript sent to another.
            (_, ThreadEvidence::Signed) if candidate.visitor == self.visitor => {
                Some(SenderCheck::Verified)
            }
            (check, _) => Some(check),
        }
    }
}

/// Whether no agent has taken any of a sender's latest conversations, which come newest first. A
/// robot that answers each of our mails in a new thread looks like this.
pub fn has_unanswered_starts(conversations: &[ConversationSummary], now: Timestamp) -> bool {
    let is_unanswered = |summary: &ConversationSummary| {
        summary.last_agent.is_none() && now.since(summary.started_at) < UNANSWERED_START_MEMORY
    };
    let latest = conversations.get(..usize::from(MAX_UNANSWERED_MAILS));
    latest.is_some_and(|latest| latest.iter().all(is_unanswered))
}

#[cfg(test)]
mod tests {
    use super::*;
    use SenderCheck::{Failed, Unverified, Verified};
    use ThreadEvidence::{Signed, Unsigned};
    use uuid::Uuid;

    #[test]
    fn only_the_address_of_the_conversation_continues_it() {
        let visitor = |number| VisitorId::from_uuid(Uuid::from_u128(number));
        for (check, evidence, mail_address, owner, expected) in [
            (Unverified, Signed, Some("Ada@x"), 1, Some(Verified)),
            (Unverified, Signed, Some("ada@x"), 2, Some(Unverified)),
            (Unverified, Unsigned, Some("ada@x"), 2, Some(Unverified)),
            (Verified, Unsigned, Some("ada@x"), 2, Some(Verified)),
            (Verified, Signed, Some("bob@x"), 1, None),
            (Verified, Signed, None, 1, None),
            (Failed, Signed, Some("ada@x"), 2, None),
            (Failed, Unsigned, Some("ada@x"), 1, None),
            (Failed, Signed, Some("ada@x"), 1, Some(Failed)),
        ] {
            let sender = MailSender { address: "ada@x", check, visitor: visitor(1) };
            let candidate = ThreadCandidate { evidence, visitor: visitor(owner), mail_address };
            assert_eq!(
                sender.check_for_continuing(&candidate),
                expected,
                "{check:?} {candidate:?}"
            );
        }
    }
}
