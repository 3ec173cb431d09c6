//! Tests the visitor's address, requests for a transcript, and statuses of mails.

use super::*;
use crate::ids::Seq;
use crate::mail::{MAX_TRANSCRIPT_REQUESTS, MailKind, MailStatus};

fn transcript_command(email: &str) -> Command {
    Command::RequestTranscript { email: email.into() }
}

#[test]
fn mail_address_is_a_valid_contact_address_until_the_erasure() {
    let (mut conversation, _) = new_conversation();
    events_of_command(&mut conversation, &visitor_origin(), &contact_command("a@b"), 101);
    assert_eq!(conversation.mail_address(), None);
    events_of_command(&mut conversation, &visitor_origin(), &contact_command("a@b.example"), 102);
    assert_eq!(conversation.summary().mail_address.as_deref(), Some("a@b.example"));
    let erase = Command::Erase { reason: ErasedReason::Request };
    events_of_command(&mut conversation, &Origin::System, &erase, 103);
    assert_eq!(conversation.summary().mail_address, None);
}

#[test]
fn mail_status_is_recorded_once_and_only_by_the_system() {
    let mut conversation = conversation_with_ann();
    let status = Box::new(MailStatus::of_bounce(MailKind::Answers, Seq::new(3), "550\r\nno"));
    assert_eq!(&*status.reason, "550  no");
    let command = Command::RecordMailStatus(status.clone());
    assert!(conversation.apply_command(&visitor_origin(), &command, at_secs(120)).is_err());
    let recorded = events_of_command(&mut conversation, &Origin::System, &command, 121);
    assert_eq!(recorded, [EventBody::MailStatusChanged(status)]);
    assert_eq!(events_of_command(&mut conversation, &Origin::System, &command, 122), []);
}

#[test]
fn transcript_requests_are_checked_repeatable_and_limited() {
    let mut conversation = conversation_with_ann();
    let mut request = |email: &str| {
        let applied =
            conversation.apply_command(&visitor_origin(), &transcript_command(email), at_secs(120));
        applied.map(|applied| applied.events)
    };
    assert!(request("").is_err() && request("a@b.example\nBcc: c@d.example").is_err());
    for number in 0..MAX_TRANSCRIPT_REQUESTS {
        let address = format!("a{number}@b.example");
        assert_eq!(request(&address).unwrap()[0].by, Participant::system_participant());
        assert_eq!(request(&address).unwrap(), []);
    }
    assert!(matches!(request("z@b.example"), Err(CommandError::InvalidState(_))));
    assert_eq!(conversation.mail_address(), None);
}

#[test]
fn visitor_cannot_mail_words_that_no_person_has_seen() {
    let (mut conversation, _) = new_conversation();
    let command = transcript_command("a@b.example");
    let refusal = conversation.apply_command(&visitor_origin(), &command, at_secs(101));
    assert!(matches!(refusal, Err(CommandError::InvalidState(_))));
    assert_eq!(events_of_command(&mut conversation, &supervisor_origin(), &command, 102).len(), 1);
}
