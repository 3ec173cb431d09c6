//! Visitors who ask and leave, one at a time and as a flood.

use super::fixtures::absent_visitors::{chat_left_after, leave_address, sign_in};
use super::*;
use crate::conversations::inbox_assignment::InboxAssigner;
use frontdesk_core::limits::LimitSettings;

#[test]
fn flood_is_bounded_and_displaces_no_earlier_or_known_customer() {
    let mut anonymous = chat_left_after(|_| {});
    let mut summaries = [
        anonymous.conversation.summary(),
        chat_left_after(leave_address).conversation.summary(),
        chat_left_after(sign_in).conversation.summary(),
    ];
    let mut assigner = InboxAssigner::new(Timestamp::ZERO);
    let mut missed = Vec::new();

    // Two known customers come with each thousand anonymous visitors.
    for number in 0..100_200_u64 {
        let summary = &mut summaries[(number % 1_002).saturating_sub(999) as usize];
        summary.id = ConversationId::from_uuid(Uuid::from_u128(number.into()));
        summary.request =
            RequestParts { opened_at: at_secs(number), ..RequestParts::default() }.into();
        assigner.update_conversation(summary);
        if number % 1_002 == 1_001 {
            missed.extend(
                assigner
                    .take_excess(&LimitSettings::default())
                    .into_iter()
                    .map(|(id, _)| id.as_uuid().as_u128()),
            );
        }
    }

    assert_eq!(missed.len(), 99_000);
    assert!(missed.iter().all(|number| *number >= 1_002 && number % 1_002 < 1_000));
    assert_eq!(
        anonymous.run_command(&Origin::System, &Command::ResolveAsMissed),
        ["resolved Missed"]
    );
}
