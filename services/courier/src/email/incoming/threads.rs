//! Decides whether a mail may continue a conversation. Whatever the mail refers to, it must never
//! land in the conversation of a stranger, or of somebody who has only claimed its address.

use frontdesk_core::conversation::{ConversationSummary, MAX_UNANSWERED_MESSAGES, SenderCheck};
use frontdesk_core::ids::VisitorId;
use frontdesk_core::time::{Millis, Timestamp};

/// Conversations that began earlier than this do not make a sender suspicious.
const UNANSWERED_START_MEMORY: Millis = Millis::from_mins(30 * 24 * 60);

/// How a mail refers to a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ThreadEvidence {
    /// A Message-ID or plus-address with our MAC. Only a reader of our mail knows it.
    Signed,
    /// The sender's earlier mail, or the reference in the subject. A stranger may know these.
    Unsigned,
    /// The sender was in Cc, and has written to the customer too.
    Copied,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct EmailSender<'a> {
    pub(super) address: &'a str,
    pub(super) check: SenderCheck,
    /// The visitor of the conversations that this sender starts. A sender who fails the check is
    /// another visitor than the address's owner.
    pub(super) visitor: VisitorId,
}

/// A conversation of the right site to which a mail refers.
#[derive(Debug, Clone, Copy)]
pub(super) struct ThreadCandidate<'a> {
    pub(super) evidence: ThreadEvidence,
    pub(super) visitor: VisitorId,
    /// The address to which its mails go. An erased conversation has none.
    pub(super) email_address: Option<&'a str>,
    pub(super) is_address_verified: bool,
}

impl EmailSender<'_> {
    /// The check that the message shows. `None` if the mail may not continue the conversation.
    pub(super) fn check_for_continuing(
        &self,
        candidate: &ThreadCandidate<'_>,
    ) -> Option<SenderCheck> {
        if candidate.evidence == ThreadEvidence::Copied {
            return Some(self.check);
        }
        if !(candidate.is_address_verified && self.has_address_of(candidate)) {
            return None;
        }

        match (self.check, candidate.evidence) {
            // A sender with a broken mail server can go on in the conversation that they started.
            (SenderCheck::Failed, ThreadEvidence::Signed) if candidate.visitor == self.visitor => {
                Some(SenderCheck::Failed)
            }
            (SenderCheck::Failed, _) => None,
            // A signed-in customer may have had our mails sent to another address before.
            (_, ThreadEvidence::Signed) if candidate.visitor == self.visitor => {
                Some(SenderCheck::Verified)
            }
            (check, _) => Some(check),
        }
    }

    /// Whether the mail must continue in a conversation that is linked to this one.
    pub(super) fn needs_linked_conversation(&self, candidate: &ThreadCandidate<'_>) -> bool {
        !candidate.is_address_verified
            && self.has_address_of(candidate)
            && self.check != SenderCheck::Failed
    }

    fn has_address_of(&self, candidate: &ThreadCandidate<'_>) -> bool {
        candidate.email_address.is_some_and(|address| address.eq_ignore_ascii_case(self.address))
    }
}

/// Whether no agent has taken any of a sender's latest conversations, which come newest first. A
/// robot that answers each of our mails in a new thread looks like this.
pub(super) fn has_unanswered_starts(conversations: &[ConversationSummary], now: Timestamp) -> bool {
    let is_unanswered = |summary: &ConversationSummary| {
        summary.last_agent.is_none() && now.since(summary.started_at) < UNANSWERED_START_MEMORY
    };
    let latest = conversations.get(..usize::from(MAX_UNANSWERED_MESSAGES));
    latest.is_some_and(|latest| latest.iter().all(is_unanswered))
}

#[cfg(test)]
mod tests {
    use super::*;
    use SenderCheck::{Failed, Unverified, Verified};
    use ThreadEvidence::{Signed, Unsigned};
    use uuid::Uuid;

    #[test]
    fn only_the_verified_address_of_the_conversation_continues_it() {
        let visitor = |number| VisitorId::from_uuid(Uuid::from_u128(number));
        for (check, evidence, email_address, owner, expected) in [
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
            let sender = EmailSender { address: "ada@x", check, visitor: visitor(1) };
            let candidate = ThreadCandidate {
                evidence,
                visitor: visitor(owner),
                email_address,
                is_address_verified: true,
            };
            assert_eq!(
                sender.check_for_continuing(&candidate),
                expected,
                "{check:?} {candidate:?}"
            );
            let claimed = ThreadCandidate { is_address_verified: false, ..candidate };
            assert_eq!(sender.check_for_continuing(&claimed), None, "{check:?} {claimed:?}");
            let is_linked = check != Failed && expected.is_some();
            assert_eq!(sender.needs_linked_conversation(&claimed), is_linked, "{claimed:?}");
        }
    }
}
