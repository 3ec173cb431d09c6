//! Tests activities, and the events that other roles record: transcripts, pages and copies.

use super::*;

fn record_command(activity: Activity) -> Command {
    Command::RecordActivity(Box::new(activity))
}

#[test]
fn visitor_records_no_activity_and_an_erasure_empties_it() {
    let mut conversation = conversation_with_ann();
    let data = [("number", "secret")];
    let command =
        record_command(Activity::for_staff("a".parse().unwrap(), "call", &data, "secret"));
    assert!(conversation.try_command(&visitor_origin(), &command, 120).is_err());
    let mut applied = conversation.try_command(&Origin::System, &command, 121).unwrap();

    assert!(conversation.summary().public_head_seq < applied.events[0].seq);
    let erased = format!("{:?}", applied.events.remove(0).with_content_erased());
    assert!(erased.contains("call") && !erased.contains("secret"), "{erased}");
}

#[test]
fn late_transcription_of_a_removed_message_is_dropped() {
    let mut conversation = conversation_with_ann();
    let seq = conversation.summary().head_seq;
    let removal =
        Command::RemoveMessage { seq, audience: frontdesk_core::principal::Audience::Public };
    conversation.try_command(&Origin::System, &removal, 120).unwrap();
    let file = frontdesk_core::ids::AttachmentId::from_uuid(uuid::Uuid::nil());
    let late = Command::for_transcription(seq, file, "secret");
    assert!(conversation.try_command(&Origin::System, &late, 121).unwrap().events.is_empty());
}

#[test]
fn edited_subject_is_a_copy_of_the_first_message_until_that_is_removed() {
    let mut conversation = conversation_with_ann();
    let edit = |conversation: &mut Conversation, subject: &str| {
        let command = Command::SetSubject { subject: subject.into(), seen_seq: None };
        conversation.try_command(&agent_origin(ANN), &command, 120).unwrap().events.remove(0)
    };
    let removal = Command::RemoveMessage {
        seq: OPENING_MESSAGE_SEQ,
        audience: frontdesk_core::principal::Audience::Public,
    };

    let before = edit(&mut conversation, "secret");
    conversation.try_command(&Origin::System, &removal, 120).unwrap();
    let after = edit(&mut conversation, "harmless");

    assert_eq!(before.body.copy_of(), Some(&OPENING_MESSAGE_SEQ));
    assert!(!format!("{:?}", before.with_message_removed()).contains("secret"));
    assert_eq!(after.body.copy_of(), None);
}
