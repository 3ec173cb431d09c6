//! Generates random commands from any sender, in any order.

use super::*;
use crate::ids::Seq;
use proptest::prelude::*;

pub(super) const STRANGER: u128 = 99;

fn any_origin() -> impl Strategy<Value = Origin> {
    prop_oneof![
        6 => Just(visitor_origin()),
        5 => Just(agent_origin(ANN)),
        3 => Just(agent_origin(BOB)),
        2 => Just(supervisor_origin()),
        9 => Just(Origin::System),
        1 => Just(agent_origin(STRANGER)),
        2 => (200..250u128).prop_map(agent_origin),
        1 => Just(Origin::Client(principal_with_id(SITE, UserRole::Visitor, STRANGER))),
        1 => Just(Origin::Client(principal_with_id("other", UserRole::Visitor, VISITOR))),
        1 => Just(Origin::Client(principal_with_id("other", UserRole::Supervisor, SUE))),
    ]
}

fn any_transfer_target() -> impl Strategy<Value = TransferTarget> {
    prop_oneof![
        Just(TransferTarget::Queue(queue_id("sales"))),
        Just(TransferTarget::Queue(queue_id("support"))),
        Just(TransferTarget::Agent(agent_participant(ANN))),
        Just(TransferTarget::Agent(agent_participant(BOB))),
        Just(TransferTarget::Skill(skills(&[("tax", 3)]))),
    ]
}

fn any_offer_outcome() -> impl Strategy<Value = OfferOutcome> {
    use OfferOutcome::{Declined, Expired, Withdrawn};
    prop_oneof![Just(Declined), Just(Expired), Just(Withdrawn)]
}

fn any_command() -> impl Strategy<Value = Command> {
    let staff = || prop_oneof![3 => Just(ANN), 2 => Just(BOB), 1 => Just(STRANGER)];
    prop_oneof![
        1 => Just(start_command()),
        8 => (0..60u8, "[a-z]{0,4}").prop_map(|(id, text)| send_command(&format!("m{id}"), &text)),
        2 => (0..60u8).prop_map(|id| note_command(&format!("m{id}"))),
        2 => (0..40u32).prop_map(|seq| Command::MarkRead { seq: Seq::new(seq) }),
        1 => any::<bool>().prop_map(|typing| Command::Typing { typing, text: None }),
        2 => Just(Command::RESOLVE),
        2 => Just(Command::Reopen),
        1 => prop_oneof![Just(Command::MarkSpam { seen_seq: None }), Just(Command::MarkUnread)],
        1 => (0..7u8, "[a-z]{0,2}")
            .prop_map(|(score, c)| Command::Rate { score, comment: Arc::from(c) }),
        4 => (any_transfer_target(), any::<bool>()).prop_map(|(to, warm)| if warm { warm_transfer_command(to) } else { transfer_command(to) }),
        1 => prop::collection::vec("[a-c]{0,1}", 0..4)
            .prop_map(|tags| Command::SetTags { tags: tags.into_iter().map(Arc::from).collect() }),
        8 => (1..5u128, staff(), 0..60u64)
            .prop_map(|(id, to, until)| offer_command(id, to, at_secs(1_000 + until))),
        8 => (1..5u128, staff()).prop_map(|(id, by)| accept_command(id, by)),
        2 => (1..5u128, any_offer_outcome()).prop_map(|(id, outcome)| end_offer_command(id, outcome)),
        2 => any_colleague_id().prop_map(|id| Command::AgentLost { agent: agent_id(id) }),
        3 => any_unserved_command(),
        6 => any_snooze_command(),
        12 => any_inbox_command(),
        8 => any_guest_command(),
        6 => any_supervisor_command(),
        4 => alarm_proptests::any_alarm_command(),
        2 => "[a-z]{0,1}@?[a-z]{0,1}".prop_map(|email| contact_command(&email)),
    ]
}

/// More agents than any list can hold.
fn any_colleague_id() -> impl Strategy<Value = u128> {
    prop_oneof![2 => Just(ANN), 2 => Just(BOB), 1 => Just(STRANGER), 4 => 200..250u128]
}

fn any_guest_command() -> impl Strategy<Value = Command> {
    prop_oneof![
        3 => any_colleague_id().prop_map(invite_command),
        3 => Just(Command::Join),
        2 => prop::option::of(any_colleague_id()).prop_map(leave_command),
        2 => (0..60u8, prop::collection::vec(any_colleague_id(), 0..4))
            .prop_map(|(id, mentioned)| mention_command(&format!("m{id}"), &mentioned)),
    ]
}

fn any_inbox_command() -> impl Strategy<Value = Command> {
    let agent = || prop_oneof![Just(ANN), Just(BOB)];
    prop_oneof![
        (agent(), agent(), any::<bool>()).prop_map(|(by, to, has_reservation)| assign_command(
            by,
            to,
            has_reservation
        )),
        agent().prop_map(|id| Command::AssignInTurn { assignee: agent_participant(id) }),
        (0..60u8).prop_map(|id| channels::email_command(&format!("m{id}"))),
        Just(Command::HandleAbsentVisitor { quiet_since: at_secs(1_030) }),
        "sales|deleted".prop_map(|name| Command::MoveToQueue { queue: queue_id(&name) }),
        ("[a-c]", "[a-c]")
            .prop_map(|(a, b)| Command::ChangeTags { add: vec![a.into()], remove: vec![b.into()] }),
    ]
}

fn any_snooze_command() -> impl Strategy<Value = Command> {
    let wakes_on = prop_oneof![Just(WakesOn::Time), Just(WakesOn::Reply)];
    prop_oneof![
        3 => (wakes_on, prop::option::of(1_000..1_060u64))
            .prop_map(|(wakes_on, until)| snooze_command(wakes_on, until)),
        2 => Just(Command::Wake),
        2 => Just(Command::CheckTimers),
    ]
}

fn any_supervisor_command() -> impl Strategy<Value = Command> {
    prop_oneof![
        (0..60u8).prop_map(|id| whisper_command(&format!("m{id}"))),
        Just(take_over_command()),
        prop::option::of(any_colleague_id())
            .prop_map(|from| Command::Unassign { agent: from.map(agent_id) }),
        (-1_500..1_500i32)
            .prop_map(|minutes| Command::SetPriority { extra_priority_minutes: minutes }),
    ]
}

fn any_unserved_command() -> impl Strategy<Value = Command> {
    use UnservedReason::{OutOfHours, QueueFull, WaitedTooLong};
    let queues = || prop_oneof![Just(queue_id("sales")), Just(queue_id("support"))];
    let reason = prop_oneof![Just(OutOfHours), Just(QueueFull), Just(WaitedTooLong)];
    let action = prop_oneof![
        queues().prop_map(UnservedAction::MoveToQueue),
        Just(UnservedAction::MoveToInbox),
        Just(UnservedAction::OfferCallback)
    ];
    (queues(), reason, action).prop_map(|(queue, reason, action)| Command::HandleUnserved {
        queue,
        reason,
        action,
        opens_at: None,
    })
}

pub(super) type RandomCommand = (Origin, Command, u64);

/// Commands within about a minute. Their times jump back and forth, within `CLOCK_TOLERANCE`.
pub(super) fn any_command_sequence() -> impl Strategy<Value = Vec<RandomCommand>> {
    prop::collection::vec((any_origin(), any_command(), 0..=10u64), 0..120).prop_map(
        |mut commands| {
            commands.iter_mut().zip(0..).for_each(|((_, _, time), index)| *time += index / 2);
            commands
        },
    )
}
