//! Changes a conversation's correspondents in any order, and asks for every disclosure after each
//! step. The test keeps its own ledger of who has written and who has had access.

use super::fixtures::readers::{
    ADA, EVE, FirstContact, begin_with, email_from, find_email_reader, origin_of_visitor,
};
use super::*;

#[test]
fn verified_message_counts_only_from_the_customer() {
    for contact in [FirstContact::Email(SenderCheck::Unverified), FirstContact::StaffEmail] {
        let mut conversation = begin_with(contact);
        let origin = origin_of_visitor(conversation.summary().visitor.id);

        for (id, sender, check, is_lacking) in [
            ("copy", EVE, SenderCheck::Verified, true),
            ("forged", ADA, SenderCheck::Unverified, true),
            ("own", ADA, SenderCheck::Verified, false),
        ] {
            let email = Command::ReceiveMessage(email_from(sender, check, id).into());
            conversation.try_command(&origin, &email, 101).unwrap();

            assert_eq!(
                conversation.summary().reader_history.lacks_verified_message,
                is_lacking,
                "{id}"
            );
        }
    }
}

#[test]
fn address_from_a_forgeable_sms_gets_no_link() {
    for (check, expected) in [(SenderCheck::Unverified, None), (SenderCheck::Verified, Some(ADA))] {
        let mut message = email_from("+15550100", check, "first");
        message.origin.channel = "phone".into();
        message.start = Some(start_request());

        let started = try_start(&visitor_origin(), &Command::ReceiveMessage(message.into()), 100);

        assert_eq!(find_email_reader(&started.unwrap().0.summary()), expected);
    }
}
