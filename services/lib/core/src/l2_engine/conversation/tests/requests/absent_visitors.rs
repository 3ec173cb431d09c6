//! Visitors who ask and leave, one at a time and as a flood.

use super::alarms::{check_timers_at, lose_visitor};
use super::rule_fixture::*;
use super::*;
use crate::inbox_assignment::InboxAssigner;
use crate::limits::LimitSettings;

const WEEK_LATER: u64 = 100 + 7 * 86_400;

fn chat_left_after(prepare: impl FnOnce(&mut ChatWithRules)) -> ChatWithRules {
    let mut chat = ChatWithRules::start(vec![], Some("The tea was mouldy"));
    prepare(&mut chat);
    assert_eq!(lose_visitor(&mut chat), ["inbox sales: VisitorLeft"]);
    chat
}

fn leave_address(chat: &mut ChatWithRules) {
    chat.run_command(&visitor_origin(), &contact_command("ada@customer.test"));
}

fn sign_in(chat: &mut ChatWithRules) {
    let by = chat.conversation.visitor().clone();
    let body = EventBody::CustomerIdentified { customer: Arc::default() };
    chat.conversation.create_and_apply_event(by, body, at_secs(chat.now_secs));
}

#[test]
fn anonymous_question_is_missed_after_a_week_and_a_return_revives_it() {
    let mut chat = chat_left_after(|_| {});
    assert_eq!(chat.conversation.summary().next_timer_at(), Some(at_secs(WEEK_LATER)));
    assert!(check_timers_at(&mut chat, WEEK_LATER - 1).is_empty());
    assert_eq!(check_timers_at(&mut chat, WEEK_LATER), ["resolved Missed"]);

    chat.now_secs = 2 * WEEK_LATER;
    chat.run_command(&visitor_origin(), &Command::Reopen);
    assert_eq!(chat.conversation.request().unanswered_since(), Some(at_secs(100)));
    assert!(chat.run_command(&Origin::System, &Command::ResolveAsMissed).is_empty());
}

#[test]
fn question_with_an_address_a_customer_or_an_assignee_is_kept() {
    let assigned = chat_left_after(|chat| chat.assign_to_agent(ANN));
    for mut chat in [chat_left_after(leave_address), chat_left_after(sign_in), assigned] {
        assert!(check_timers_at(&mut chat, 2 * WEEK_LATER).is_empty());
    }
}

#[test]
fn answered_anonymous_chat_expires_at_the_end_of_its_snooze() {
    let mut chat = ChatWithRules::start(vec![], Some("Do you sell tea?"));
    chat.assign_to_agent(ANN);
    chat.run_command(&agent_origin(ANN), &send_command("a", "Yes"));

    assert_eq!(lose_visitor(&mut chat), ["Snoozed"]);
    assert_eq!(check_timers_at(&mut chat, 2 * WEEK_LATER), ["resolved Expired"]);
}

#[test]
fn chat_without_a_question_expires() {
    let mut chat = ChatWithRules::start(vec![], None);
    assert_eq!(lose_visitor(&mut chat), ["resolved Expired"]);
}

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

#[test]
fn undo_keeps_the_time_at_which_a_question_is_missed() {
    let mut chat = chat_left_after(|_| {});
    chat.now_secs = 5_000;

    chat.run_command(&supervisor_origin(), &Command::RESOLVE);
    chat.run_command(&supervisor_origin(), &Command::Reopen);
    assert_eq!(check_timers_at(&mut chat, WEEK_LATER), ["resolved Missed"]);

    chat.run_command(&supervisor_origin(), &Command::Reopen);
    assert_eq!(chat.conversation.summary().next_timer_at(), None, "the staff wants to keep it");
}

#[test]
fn wish_in_a_rating_counts_against_the_cap() {
    let mut chat = ChatWithRules::start(vec![], None);
    chat.run_command(&visitor_origin(), &Command::RESOLVE);

    chat.run_command(&visitor_origin(), &Command::Rate { score: 1, comment: "Call me".into() });

    assert_eq!(chat.run_command(&Origin::System, &Command::ResolveAsMissed), ["resolved Missed"]);
}
