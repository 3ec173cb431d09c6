//! Decides whether an email may continue a conversation. Whatever the email refers to, it must
//! never land in the conversation of a stranger, or of somebody who has only claimed its address.
//!
//! First, the email must refer to the conversation (`thread_search.rs`), because the same sender or
//! the same subject is not enough. The strong way is our signed id, which is the Message-ID or the
//! plus-address of an email that we have sent. The weak ways are the Message-ID of the sender's own
//! earlier email or of an imported one, and the conversation's reference in the subject.
//!
//! Second, the sender must have the conversation's address, which is the one to which we send its
//! replies. For the owner of that address our signed id then suffices, because only a reader of our
//! email knows it. But Ada may also ask "Any news?" before we have answered, and so cite only her
//! own email. A stranger can know or choose that Message-ID, so a weak reference continues only a
//! conversation whose address has the same `SenderCheck` as the email: for example, both have
//! passed DMARC, or neither was checked. This keeps Ada's verified email out of a conversation that
//! a forger has planted, and a forged email out of her verified one.
//!
//! Four cases have rules of their own:
//!
//! - A person in Cc has another address, but needs the same kind of reference as the owner, because
//!   a stranger can forge their `From` just as well. Any of our signed ids for the conversation
//!   counts, such as that of their copy. Their email must also go to the customer, and neither of
//!   the two addresses may be only a claim (`correspondents.rs`).
//! - A visitor may have typed Ada's address into a chat, and can still read that chat. Her answer
//!   to our email must not land there, so it goes to a linked conversation, which the staff sees in
//!   one thread with the chat (`linked_conversations.rs`).
//! - A sender who is only a claim, such as an address in `Reply-To`, continues only a conversation
//!   that the same claim has started. A sender who has failed DMARC also needs our signed id. If an
//!   address in `Reply-To` answers our signed id in another conversation of that address, the email
//!   goes to a linked conversation.
//! - We cannot know how another system has checked its senders, so an unchecked email may continue
//!   an imported conversation with a weak reference.
//!
//! Any other email starts a new conversation without a link. The staff sees linked conversations as
//! one thread, so a forger could otherwise put "Send it to my new address" between Ada's own emails.

use frontdesk_conversation::{ConversationSummary, MAX_UNANSWERED_MESSAGES, SenderCheck};
use frontdesk_core::ids::{ConversationId, VisitorId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_core::visitor_ids::derive_visitor_id;

/// Conversations that began earlier than this do not make a sender suspicious.
const UNANSWERED_START_MEMORY: Millis = Millis::from_mins(30 * 24 * 60);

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
    /// The email has a Message-ID or plus-address with our MAC.
    pub(super) is_signed: bool,
    /// The sender was in Cc, and has written to the customer too.
    pub(super) has_sender_in_copy: bool,
    pub(super) visitor: VisitorId,
    /// The address to which its emails go. An erased conversation has none.
    pub(super) email_address: Option<&'a str>,
    /// How that address was checked.
    pub(super) check: SenderCheck,
    pub(super) is_imported: bool,
}

impl EmailSender<'_> {
    pub(super) fn is_claimant(&self) -> bool {
        !self.check.joins_record()
    }

    /// Two claims of one address may come from two people, so each thread has its own visitor.
    pub(super) fn visitor_as_starter_of(&self, conversation: ConversationId) -> VisitorId {
        if self.is_claimant() {
            derive_visitor_id(&format!("claim/{}/{conversation}", self.visitor))
        } else {
            self.visitor
        }
    }

    /// The check that the message shows. `None` if the email may not continue the conversation.
    pub(super) fn check_for_continuing(
        &self,
        candidate: &ThreadCandidate<'_>,
    ) -> Option<SenderCheck> {
        if candidate.has_sender_in_copy {
            return self.has_sufficient_reference(candidate).then_some(self.check);
        }
        if !self.has_address_of(candidate) {
            return None;
        }

        let has_started_it = candidate.visitor == self.visitor_as_starter_of(candidate.id);
        let may_continue = match self.check {
            // A sender with a broken mail server can go on in the conversation that they started.
            SenderCheck::Failed => has_started_it && candidate.is_signed,
            SenderCheck::Claimed => has_started_it,
            // The claimant would read the owner's email.
            _ if !candidate.check.joins_record() => false,
            _ => self.has_sufficient_reference(candidate),
        };

        // A signed-in customer may have had our emails sent to another address before, so only the
        // address that began the conversation is verified by its answer.
        let answers_our_email =
            self.check == SenderCheck::Unverified && candidate.is_signed && has_started_it;
        may_continue.then_some(if answers_our_email { SenderCheck::Verified } else { self.check })
    }

    /// A block for a forged email would otherwise hit the owner's verified conversation (test
    /// `block_and_budget_of_weak_evidence_spare_the_owner`).
    fn has_sufficient_reference(&self, candidate: &ThreadCandidate<'_>) -> bool {
        // The other system's emails have no signed id, and we cannot know how it checked senders.
        let continues_import = self.check == SenderCheck::Unverified && candidate.is_imported;
        candidate.is_signed || self.check == candidate.check || continues_import
    }

    /// Whether the email must continue in a conversation that is linked to this one. A claimant
    /// must have read our email, because the staff sees linked conversations as one thread.
    pub(super) fn needs_linked_conversation(&self, candidate: &ThreadCandidate<'_>) -> bool {
        let may_link = match self.check {
            SenderCheck::Claimed => candidate.is_signed,
            check => check.joins_record() && !candidate.check.joins_record(),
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
    use frontdesk_fakes::conversation_id;
    use uuid::Uuid;

    fn conversation_of_ada(check: SenderCheck, is_signed: bool) -> ThreadCandidate<'static> {
        ThreadCandidate {
            id: conversation_id(1),
            is_signed,
            has_sender_in_copy: false,
            visitor: VisitorId::from_uuid(Uuid::nil()),
            email_address: Some("ada@x"),
            check,
            is_imported: false,
        }
    }

    /// With our signed id, and without.
    fn may_continue(check: SenderCheck, of_conversation: SenderCheck) -> [bool; 2] {
        let visitor = VisitorId::from_uuid(Uuid::nil());
        let sender = EmailSender { address: "ada@x", check, visitor };
        [true, false].map(|is_signed| {
            sender.check_for_continuing(&conversation_of_ada(of_conversation, is_signed)).is_some()
        })
    }

    #[test]
    fn unchecked_from_needs_a_signed_id_to_continue_better_evidence() {
        assert_eq!(may_continue(Unverified, Verified), [true, false]);
        assert_eq!(may_continue(Relayed, Unverified), [true, false]);
    }

    #[test]
    fn owner_needs_a_signed_id_to_continue_a_planted_conversation() {
        assert_eq!(may_continue(Unverified, Relayed), [true, false]);
        assert_eq!(may_continue(Verified, Unverified), [true, false]);
    }

    #[test]
    fn forged_email_shares_no_thread_with_the_owners_verified_one() {
        let visitor = VisitorId::from_uuid(Uuid::nil());

        for (check, of_conversation) in [(Unverified, Verified), (Verified, Unverified)] {
            let sender = EmailSender { address: "ada@x", check, visitor };
            let cited = conversation_of_ada(of_conversation, false);
            assert!(!sender.needs_linked_conversation(&cited), "{check:?}");
        }
    }

    #[test]
    fn person_in_cc_needs_a_signed_id_unless_checked_like_the_customer() {
        let visitor = VisitorId::from_uuid(Uuid::max());

        for (check, of_conversation, expected) in [
            (Unverified, Verified, [true, false]),
            (Verified, Unverified, [true, false]),
            (Verified, Verified, [true, true]),
        ] {
            let sender = EmailSender { address: "bob@x", check, visitor };
            let continues = [true, false].map(|is_signed| {
                let cited = conversation_of_ada(of_conversation, is_signed);
                let candidate = ThreadCandidate { has_sender_in_copy: true, ..cited };
                sender.check_for_continuing(&candidate).is_some()
            });
            assert_eq!(continues, expected, "{check:?} in {of_conversation:?}");
        }
    }

    #[test]
    fn equally_checked_email_needs_no_signed_id() {
        for check in [Relayed, Unverified, Verified] {
            assert_eq!(may_continue(check, check), [true, true], "{check:?}");
        }
    }

    #[test]
    fn only_the_verified_address_of_the_conversation_continues_it() {
        let visitor = |number| VisitorId::from_uuid(Uuid::from_u128(number));
        for (check, is_signed, email_address, owner, expected) in [
            (Unverified, true, Some("Ada@x"), 1, Some(Verified)),
            (Unverified, true, Some("ada@x"), 2, Some(Unverified)),
            (Unverified, false, Some("ada@x"), 2, Some(Unverified)),
            (Verified, true, Some("ada@x"), 2, Some(Verified)),
            (Verified, true, Some("bob@x"), 1, None),
            (Verified, true, None, 1, None),
            (Failed, true, Some("ada@x"), 2, None),
            (Failed, false, Some("ada@x"), 1, None),
            (Failed, true, Some("ada@x"), 1, Some(Failed)),
            (Claimed, false, Some("ada@x"), 2, None),
            (Claimed, false, Some("ada@x"), 1, Some(Claimed)),
            (Relayed, true, Some("ada@x"), 1, Some(Relayed)),
        ] {
            let sender = EmailSender { address: "ada@x", check, visitor: visitor(1) };
            let starter = EmailSender { visitor: visitor(owner), ..sender };
            let id = conversation_id(1);
            let candidate = ThreadCandidate {
                visitor: starter.visitor_as_starter_of(id),
                email_address,
                ..conversation_of_ada(Unverified, is_signed)
            };
            assert_eq!(
                sender.check_for_continuing(&candidate),
                expected,
                "{check:?} {candidate:?}"
            );
            let claimed = ThreadCandidate { check: Claimed, ..candidate };
            let as_claimant = expected.filter(|check| matches!(check, Claimed | Failed));
            assert_eq!(sender.check_for_continuing(&claimed), as_claimant, "{check:?} {claimed:?}");
            let is_linked = expected != as_claimant;
            assert_eq!(sender.needs_linked_conversation(&claimed), is_linked, "{claimed:?}");
        }
    }
}
