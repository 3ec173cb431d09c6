//! An unmerge finds the earlier queue, whichever process has written the link.

use super::*;
use crate::{LinkKind, NewLink, PlacementHistory};
use frontdesk_core::ids::ConversationId;

#[test]
fn unmerge_restores_the_queue_if_the_courier_has_completed_the_link() {
    let mut chat = ChatWithRules::start(vec![], Some("Where is my parcel?"));
    let before = chat.conversation.summary();
    let other = ConversationId::from_uuid(uuid::Uuid::from_u128(7));
    let link = NewLink { conversation_id: other, ..before.as_link(LinkKind::MergedWith, 1) };
    for command in [
        Command::MoveToQueue { queue: "billing".parse().unwrap(), seen_seq: None },
        Command::Link { link: Box::new(link), seen_seq: None },
    ] {
        chat.run_command(&Origin::System, &command);
    }
    let mut history = PlacementHistory::default();
    chat.events.iter().for_each(|event| history.add_event(event));

    let merge = history.find_merge(other, Some(before.head_seq)).unwrap();

    let command = merge.plan_next_command(&chat.conversation.summary());
    assert_eq!(command, Some(Command::MoveToQueue { queue: before.queue, seen_seq: None }));
}
