//! Changes a conversation's correspondents in any order, and asks for every disclosure after each
//! step. The test keeps its own ledger of who has written and who has had access.

use super::fixtures::readers::{
    ADA, ADDRESSES, EVE, FirstContact, begin_with, email_from, find_email_reader, origin_of_visitor,
};
use super::*;
use crate::channels::email::transcript::decide_transcript_request;
use crate::customers::records::{CustomerRecord, find_doubtful_sender};
use frontdesk_conversation::automation::rules::QuestionKind;
use frontdesk_core::addresses::{ClaimedAddress, CustomerAddress, Verification};
use frontdesk_core::ids::{CustomerId, Seq};
use frontdesk_core::time::Timestamp;
use proptest::prelude::*;
use proptest::sample::select;
use std::collections::BTreeSet;

const CHECKS: &[SenderCheck] =
    &[SenderCheck::Verified, SenderCheck::Unverified, SenderCheck::Relayed, SenderCheck::Claimed];

#[derive(Debug, Clone, Copy)]
enum ReaderStep {
    /// Removes the present address.
    Correct(Option<&'static str>),
    AddCopy(&'static str),
    RequestTranscript(&'static str),
    WithdrawVerification,
    /// From the present address.
    ReceiveEmail(SenderCheck),
    WriteInPortal,
    RateInPortal,
    TypeAddress(&'static str),
    MarkAsVerified,
    SignIn(&'static str),
}

fn any_first_contact() -> impl Strategy<Value = FirstContact> {
    use FirstContact::*;
    prop_oneof![select(vec![Chat, Form, StaffEmail]), select(CHECKS).prop_map(Email)]
}

fn any_reader_step() -> impl Strategy<Value = ReaderStep> {
    use ReaderStep::*;
    prop_oneof![
        6 => proptest::option::of(select(ADDRESSES)).prop_map(Correct),
        1 => select(ADDRESSES).prop_map(AddCopy),
        1 => select(ADDRESSES).prop_map(RequestTranscript),
        1 => select(ADDRESSES).prop_map(TypeAddress),
        1 => select(ADDRESSES).prop_map(SignIn),
        1 => select(CHECKS).prop_map(ReceiveEmail),
        4 => select(vec![WithdrawVerification, WriteInPortal, RateInPortal, MarkAsVerified]),
    ]
}

/// `None` if the step is impossible, or changes nothing.
fn take_step(conversation: &mut Conversation, step: ReaderStep) -> Option<()> {
    use ReaderStep::*;
    let summary = conversation.summary();
    let address = summary.email_address.as_deref();
    let id = format!("m{}", summary.head_seq.get());
    let in_widget = summary.is_readable_in_widget();

    let command = match step {
        TypeAddress(_) | MarkAsVerified | SignIn(_) if !in_widget => return None,
        // Only a conversation without a widget tells the link's token from the visitor's own.
        WriteInPortal | RateInPortal if in_widget || address.is_none() => return None,
        Correct(to) => Command::CorrectAddress(Box::new(AddressCorrection {
            removed: Vec::from_iter(address.map(|address| address.parse().unwrap())),
            replacement: to.map(|to| to.parse().unwrap()),
        })),
        AddCopy(to) => {
            Command::SetEmailCopies { addresses: vec![to.parse().unwrap()], seen_seq: None }
        }
        RequestTranscript(to) => {
            let request = decide_transcript_request(&summary, &[], UserRole::Agent, to);
            request.unwrap()?
        }
        WithdrawVerification => {
            Command::SetVerification(CustomerAddress::claimed_email(address?).into())
        }
        ReceiveEmail(check) => Command::ReceiveMessage(email_from(address?, check, &id).into()),
        WriteInPortal => send_command(&id, "My IBAN"),
        RateInPortal => Command::Rate { score: 5, comment: "".into() },
        TypeAddress(typed) => contact_command(typed),
        MarkAsVerified => {
            let verified = ClaimedAddress::email(address?).verify_by_staff();
            Command::SetVerification(CustomerAddress::Verified(verified).into())
        }
        SignIn(email) => sign_in_with_address(email),
    };
    let origin = match step {
        ReceiveEmail(_) | WriteInPortal | RateInPortal | TypeAddress(_) => {
            origin_of_visitor(summary.visitor.id)
        }
        _ => Origin::System,
    };
    conversation.try_command(&origin, &command, 101).ok()?.events.first().map(|_| ())
}

fn sign_in_with_address(email: &str) -> Command {
    let email_verification = Some(Verification::Jwt);
    let customer = SignedCustomer { email: email.into(), email_verification, ..Default::default() };
    Command::IdentifyCustomer(CustomerSignIn {
        anonymous_visitor: visitor_id(),
        visitor: VisitorId::from_uuid(Uuid::max()),
        customer: customer.into(),
    })
}

struct ReaderLedger {
    /// The first owner who has appeared, and the addresses that this person has chosen since.
    owners: BTreeSet<&'static str>,
    /// All addresses that could get an email.
    past_readers: BTreeSet<&'static str>,
    has_verified_message: bool,
}

impl ReaderLedger {
    fn new(contact: FirstContact) -> Self {
        use FirstContact::*;
        let has_written = matches!(contact, Email(SenderCheck::Verified | SenderCheck::Unverified));
        Self {
            owners: BTreeSet::from_iter(has_written.then_some(ADA)),
            past_readers: [ADA].into(),
            has_verified_message: matches!(contact, Chat | Form | Email(SenderCheck::Verified)),
        }
    }

    fn record_step(&mut self, step: ReaderStep, reader: Option<&'static str>) {
        use ReaderStep::*;
        self.past_readers.extend(reader);
        self.has_verified_message |=
            matches!(step, ReceiveEmail(SenderCheck::Verified)) && self.past_readers.len() == 1;
        match step {
            ReceiveEmail(_) | WriteInPortal | RateInPortal | MarkAsVerified => {
                self.owners.extend(reader);
            }
            TypeAddress(typed) if !self.owners.is_empty() => self.owners.extend([typed]),
            SignIn(signed) => self.owners = [signed].into(),
            _ => {}
        }
    }

    fn allows_reader(&self, address: &str) -> bool {
        self.owners.is_empty() || self.owners.contains(address)
    }
}

#[test]
fn owners_answer_does_not_vouch_for_a_forged_first_email() {
    let mut forged = begin_with(FirstContact::Email(SenderCheck::Unverified));
    let mut record = CustomerRecord::new(CustomerId::from_uuid(Uuid::nil()), Timestamp::ZERO);
    record.external_id = "4711".into();
    assert!(!record.is_opened_by(&forged.summary()));

    take_step(&mut forged, ReaderStep::ReceiveEmail(SenderCheck::Verified)).unwrap();

    assert!(record.is_opened_by(&forged.summary()));
    assert!(record.is_better_verified_than(&forged.summary()));
}

#[test]
fn removed_address_gets_a_transcript_only_on_a_new_request() {
    let mut form = begin_with(FirstContact::Form);
    let may_send = |form: &Conversation, seq: Seq| {
        form.summary().may_disclose(Disclosure::Transcript { to: ADA, seq })
    };
    take_step(&mut form, ReaderStep::RequestTranscript(ADA)).unwrap();
    let first_request = form.head_seq();

    take_step(&mut form, ReaderStep::Correct(None)).unwrap();
    take_step(&mut form, ReaderStep::RequestTranscript(ADA)).unwrap();

    assert!(!may_send(&form, first_request));
    assert!(may_send(&form, form.head_seq()));
}

#[test]
fn address_outside_the_account_gets_no_look_up_and_no_code() {
    let mut chat = begin_with(FirstContact::Chat);
    for (step, expected) in [
        (ReaderStep::SignIn(ADA), true),
        (ReaderStep::TypeAddress(EVE), false),
        (ReaderStep::RequestTranscript(EVE), false),
        (ReaderStep::MarkAsVerified, true),
    ] {
        take_step(&mut chat, step).unwrap();

        let summary = chat.summary();
        assert_eq!(VerifiedCustomer::of_asker(&summary, None).is_some(), expected, "{step:?}");
        assert_eq!(summary.may_disclose(Disclosure::JoinCode), expected, "{step:?}");
    }
}

#[test]
fn unchecked_email_in_a_chat_cannot_get_its_customer_blocked() {
    let mut chat = begin_with(FirstContact::Chat);
    take_step(&mut chat, ReaderStep::SignIn(ADA)).unwrap();

    for &check in CHECKS {
        let last = email_from(ADA, check, "last").origin;
        let doubtful = find_doubtful_sender(&chat.summary(), Some(&last));
        assert_eq!(doubtful.is_none(), check == SenderCheck::Verified, "{check:?}");
    }
}

proptest! {
    #[test]
    fn no_order_of_changes_gives_an_owners_conversation_to_another_reader(
        contact in any_first_contact(),
        steps in proptest::collection::vec(any_reader_step(), 1..16),
    ) {
        let mut conversation = begin_with(contact);
        let mut ledger = ReaderLedger::new(contact);
        let is_in_owners_record =
            matches!(contact, FirstContact::StaffEmail | FirstContact::Email(SenderCheck::Relayed));
        let first_binding = conversation.summary().rating_binding(QuestionKind::Stars);
        let mut used_bindings = BTreeSet::from_iter(first_binding);
        for step in steps {
            let before = conversation.summary();
            let Some(()) = take_step(&mut conversation, step) else { continue };
            let after = conversation.summary();
            let reader = find_email_reader(&after);
            ledger.record_step(step, reader);

            prop_assert!(reader.is_none_or(|reader| ledger.allows_reader(reader)));
            prop_assert_eq!(after.reader_history.lacks_verified_message, !ledger.has_verified_message);
            for &to in ADDRESSES {
                let may_correct =
                    |is_chosen| after.may_disclose(Disclosure::Correction { to, is_chosen });
                let is_final = is_in_owners_record || !ledger.owners.is_empty();
                prop_assert!(may_correct(true) || is_final, "a typo stays");
                prop_assert!(!(is_in_owners_record && may_correct(true)) || to == ADA);
                prop_assert!(!may_correct(true) || ledger.allows_reader(to));
                prop_assert!(!may_correct(false) || ledger.past_readers.contains(to));
            }

            prop_assert!(after.link_binding().is_none() || after.has_known_owner());
            if let Some(binding) = after.rating_binding(QuestionKind::Stars) {
                let is_new_reader = reader != find_email_reader(&before);
                prop_assert_eq!(used_bindings.insert(binding), is_new_reader);
            }
            if contact != FirstContact::Chat && after.may_disclose(Disclosure::JoinCode) {
                prop_assert!(ledger.past_readers.len() == 1 && after.email_copies.is_empty());
            }
            use ReaderStep::{AddCopy, Correct, RequestTranscript, SignIn};
            if matches!(step, Correct(_) | AddCopy(_) | RequestTranscript(_) | SignIn(_)) {
                prop_assert!(after.reader_history.changed_seq > before.head_seq, "a code stays");
            }
        }
    }
}
