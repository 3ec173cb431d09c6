//! Decides whether an email may continue a conversation. Whatever the email refers to, it must
//! never land in the conversation of a stranger, or of somebody who has only claimed its address.

use frontdesk_core::addresses::Verification;
use frontdesk_core::conversation::{ConversationSummary, MAX_UNANSWERED_MESSAGES, SenderCheck};
use frontdesk_core::ids::{ConversationId, VisitorId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_core::visitor_ids::derive_visitor_id;

/// Conversations that began earlier than this do not make a sender suspicious.
const UNANSWERED_START_MEMORY: Millis = Millis::from_mins(30 * 24 * 60);

/// How an email refers to a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ThreadEvidence {
    /// A Message-ID or plus-address with our MAC. Only a reader of our email knows it.
    Signed,
    /// The sender's earlier email, or the reference in the subject. A stranger may know these.
    Unsigned,
    /// The Message-ID of an imported email. The other system had nothing better.
    Imported,
    /// The sender was in Cc, and has written to the customer too.
    Copied,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct EmailSender<'a> {
    pub(super) address: &'a str,
    pub(super) check: SenderCheck,
    /// The address's owner, or a key that all share who claim the address in the same way.
    pub(super) visitor: VisitorId,
}

/// A conversation of the right site to which an email refers.
#[derive(Debug, Clone, Copy)]
pub(super) struct ThreadCandidate<'a> {
    pub(super) id: ConversationId,
    pub(super) evidence: ThreadEvidence,
    pub(super) visitor: VisitorId,
    /// The address to which its emails go. An erased conversation has none.
    pub(super) email_address: Option<&'a str>,
    /// `None` if that address is only claimed.
    pub(super) verification: Option<Verification>,
    /// A forger, a claimant or an agent may have begun it in the name of its address.
    pub(super) may_be_planted: bool,
}

impl EmailSender<'_> {
    pub(super) fn is_claimant(&self) -> bool {
        self.check.verification().is_none()
    }

    /// Two claims of one address may come from two people, so each thread has its own visitor.
    pub(super) fn visitor_as_starter_of(&self, conversation: ConversationId) -> VisitorId {
        match self.is_claimant() {
            true => derive_visitor_id(&format!("claim/{}/{conversation}", self.visitor)),
            false => self.visitor,
        }
    }

    /// The check that the message shows. `None` if the email may not continue the conversation.
    pub(super) fn check_for_continuing(
        &self,
        candidate: &ThreadCandidate<'_>,
    ) -> Option<SenderCheck> {
        if candidate.evidence == ThreadEvidence::Copied {
            return Some(self.check);
        }
        if !self.has_address_of(candidate) {
            return None;
        }

        let has_started_it = candidate.visitor == self.visitor_as_starter_of(candidate.id);
        let is_signed = candidate.evidence == ThreadEvidence::Signed;
        let is_weaker = self.check.verification() < candidate.verification;
        let is_stronger = self.check.verification() > candidate.verification;
        match self.check {
            // A sender with a broken mail server can go on in the conversation that they started.
            SenderCheck::Failed => (has_started_it && is_signed).then_some(self.check),
            SenderCheck::Claimed => has_started_it.then_some(self.check),
            _ if candidate.verification.is_none() => None,
            // Every imported address has the staff's word, so no unchecked reply could continue.
            SenderCheck::Unverified if candidate.evidence == ThreadEvidence::Imported => {
                Some(self.check)
            }
            // A block for such an email would otherwise hit the better evidence of the owner.
            _ if is_weaker && !is_signed => None,
            // Anybody who has planted a conversation can lure the owner into citing it.
            _ if is_stronger && !is_signed && candidate.may_be_planted => None,
            // A signed-in customer may have had our emails sent to another address before.
            SenderCheck::Unverified if has_started_it && is_signed => Some(SenderCheck::Verified),
            SenderCheck::Unverified | SenderCheck::Verified | SenderCheck::Relayed => {
                Some(self.check)
            }
        }
    }

    /// Whether the email must continue in a conversation that is linked to this one. A claimant
    /// must have read our email, because the staff sees linked conversations as one thread.
    pub(super) fn needs_linked_conversation(&self, candidate: &ThreadCandidate<'_>) -> bool {
        let may_link = match self.check {
            SenderCheck::Claimed => candidate.evidence == ThreadEvidence::Signed,
            check => check.verification().is_some() && candidate.verification.is_none(),
        };
        may_link && self.has_address_of(candidate) && self.check_for_continuing(candidate).is_none()
    }

    fn has_address_of(&self, candidate: &ThreadCandidate<'_>) -> bool {
        candidate.email_address.is_some_and(|address| address.eq_ignore_ascii_case(self.address))
    }
}

/// Whether no agent has taken any of a sender's latest conversations, which come newest first. A
/// robot that answers each of our emails in a new thread looks like this.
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
    use SenderCheck::{Claimed, Failed, Relayed, Unverified, Verified};
    use ThreadEvidence::{Signed, Unsigned};
    use frontdesk_fakes::conversation_id;
    use uuid::Uuid;

    #[test]
    fn unchecked_from_needs_a_signed_id_to_continue_better_evidence() {
        let visitor = VisitorId::from_uuid(Uuid::nil());
        let sender = EmailSender { address: "ada@x", check: Unverified, visitor };
        let email_address = Some("ada@x");
        for verification in
            [Verification::Staff, Verification::Jwt, Verification::Channel].map(Some)
        {
            let continues = |evidence| {
                let candidate = ThreadCandidate {
                    id: conversation_id(1),
                    evidence,
                    visitor,
                    email_address,
                    verification,
                    may_be_planted: false,
                };
                sender.check_for_continuing(&candidate).is_some()
            };
            assert_eq!([Signed, Unsigned].map(continues), [true, false]);
        }
    }

    #[test]
    fn owner_needs_a_signed_id_to_continue_a_planted_conversation() {
        let visitor = VisitorId::from_uuid(Uuid::nil());
        for (check, planted_by) in [
            (Unverified, Verification::Relay),
            (Verified, Verification::Sender),
            (Verified, Verification::Staff),
        ] {
            let sender = EmailSender { address: "ada@x", check, visitor };
            let continues = |evidence| {
                let candidate = ThreadCandidate {
                    id: conversation_id(1),
                    evidence,
                    visitor,
                    email_address: Some("ada@x"),
                    verification: Some(planted_by),
                    may_be_planted: true,
                };
                sender.check_for_continuing(&candidate).is_some()
            };
            assert_eq!([Signed, Unsigned].map(continues), [true, false]);
        }
    }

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
            (Claimed, Unsigned, Some("ada@x"), 2, None),
            (Claimed, Unsigned, Some("ada@x"), 1, Some(Claimed)),
            (Relayed, Signed, Some("ada@x"), 1, Some(Relayed)),
        ] {
            let sender = EmailSender { address: "ada@x", check, visitor: visitor(1) };
            let starter = EmailSender { visitor: visitor(owner), ..sender };
            let id = conversation_id(1);
            let candidate = ThreadCandidate {
                id,
                evidence,
                visitor: starter.visitor_as_starter_of(id),
                email_address,
                verification: Some(Verification::Sender),
                may_be_planted: false,
            };
            assert_eq!(
                sender.check_for_continuing(&candidate),
                expected,
                "{check:?} {candidate:?}"
            );
            let claimed = ThreadCandidate { verification: None, ..candidate };
            let as_claimant = expected.filter(|check| matches!(check, Claimed | Failed));
            assert_eq!(sender.check_for_continuing(&claimed), as_claimant, "{check:?} {claimed:?}");
            let is_linked = expected != as_claimant;
            assert_eq!(sender.needs_linked_conversation(&claimed), is_linked, "{claimed:?}");
        }
    }
}
