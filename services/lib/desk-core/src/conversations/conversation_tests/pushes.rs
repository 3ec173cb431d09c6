//! Tests which events cause a push, and when.

use super::fixtures::messengers::messenger_conversation;
use super::fixtures::targets::chat_with_targets;
use super::*;
use crate::sites::configuration::SiteConfig;
use crate::team::push::PushRecipients;
use crate::team::push_plan::{PushOccasion, PushPlan, PushPlanner};
use crate::team::work_alerts::{AlertKind, current_alert};
use crate::test_support::agent_view;
use frontdesk_presence_core::{AgentStatus, AgentView};

/// Ann is connected if she has a status.
fn plan_at(secs: u64, chat: &Conversation, events: &[Event], ann: Option<AgentStatus>) -> PushPlan {
    let mut site = SiteConfig::default();
    site.queues[0].id = queue_id("sales");
    let agents: Vec<Arc<AgentView>> = Vec::from_iter(ann.map(|s| agent_view(ANN, 3, 0, s).into()));
    let summary = &chat.summary();
    let now = at_secs(secs);
    PushPlanner { site: &site, summary, agents: &agents, sent: &[], now }.plan_pushes(events)
}

/// Plans for `first`, records those pushes, and then plans for `second`. Nobody is connected.
fn plan_after(secs: u64, chat: &Conversation, first: &[Event], second: &[Event]) -> PushPlan {
    let mut site = SiteConfig::default();
    site.queues[0].id = queue_id("sales");
    let summary = &chat.summary();
    let planner = PushPlanner { site: &site, summary, agents: &[], sent: &[], now: at_secs(secs) };
    let plan = planner.plan_pushes(first);
    let record = planner.build_record(plan.pushes[0].occasion, first, &plan);
    PushPlanner { sent: &[record], ..planner }.plan_pushes(second)
}

fn occasions(plan: &PushPlan) -> Vec<PushOccasion> {
    plan.pushes.iter().map(|push| push.occasion).collect()
}

#[test]
fn offer_is_pushed_only_while_it_is_open() {
    let (mut chat, _) = new_conversation();
    let offer = offer_command(1, ANN, at_secs(130));
    let events = chat.try_command(&Origin::System, &offer, 100).unwrap().events;
    assert_eq!(plan_at(100, &chat, &events, None).pushes[0].expires_at, at_secs(130));
    assert_eq!(plan_at(130, &chat, &events, None), PushPlan::default());
    chat.run_command(&Origin::System, &accept_command(1, ANN), 101);
    assert_eq!(plan_at(105, &chat, &events, None), PushPlan::default());
}

#[test]
fn agent_who_accepts_has_time_to_read_although_the_list_misses_her_connection() {
    let (mut chat, _) = new_conversation();
    chat.run_command(&visitor_origin(), &send_command("question", "Hello?"), 100);
    chat.run_command(&Origin::System, &offer_command(1, ANN, at_secs(130)), 100);
    let events = chat.try_command(&Origin::System, &accept_command(1, ANN), 101).unwrap().events;

    assert_eq!(occasions(&plan_at(101, &chat, &events, None)), []);
    assert_eq!(occasions(&plan_at(106, &chat, &events, None)), [PushOccasion::Message]);
}

#[test]
fn messages_cause_one_push_unless_the_agent_reacts_or_they_are_old() {
    let mut chat = conversation_with_ann();
    let online = Some(AgentStatus::Online);
    let send = |id| chat.try_command(&visitor_origin(), &send_command(id, id), 120).unwrap().events;
    let events = ["first", "second"].map(send).concat();
    let pushes = plan_at(120, &chat, &events, None).pushes;
    assert!(matches!(&pushes[..], [only] if &*only.text == "second"), "{pushes:?}");
    let first_postponed = Some(events[0].seq);
    let plan_again_at = Some(at_secs(125));
    let postponed = PushPlan { pushes: vec![], first_postponed, plan_again_at };
    assert_eq!(plan_at(124, &chat, &events, online), postponed);
    assert_eq!(occasions(&plan_at(125, &chat, &events, online)), [PushOccasion::Message]);
    assert_eq!(plan_at(720, &chat, &events, None), PushPlan::default());
    chat.run_command(&agent_origin(ANN), &send_command("answer", "Hi"), 123);
    assert_eq!(plan_at(125, &chat, &events, online), PushPlan::default());
}

#[test]
fn recorded_push_is_not_repeated_but_new_events_get_theirs() {
    let mut chat = conversation_with_ann();
    let send = |id| chat.try_command(&visitor_origin(), &send_command(id, id), 120).unwrap().events;
    let [first, second] = ["first", "second"].map(send);
    let both = [first.clone(), second.clone()].concat();
    let after_failover = [Event { at: at_secs(125), ..first[0].clone() }];

    assert_eq!(occasions(&plan_after(130, &chat, &both, &first)), []);
    assert_eq!(occasions(&plan_after(130, &chat, &both, &second)), []);
    assert_eq!(occasions(&plan_after(130, &chat, &first, &both)), [PushOccasion::Message]);
    let replaced = plan_after(130, &chat, &first, &after_failover);
    assert_eq!(occasions(&replaced), [PushOccasion::Message]);
}

#[test]
fn repeated_timer_sends_no_second_push() {
    let (chat, _) = new_conversation();
    assert_eq!(occasions(&plan_after(135, &chat, &[], &[])), []);
}

#[test]
fn mention_reaches_the_colleague_at_once() {
    let mut chat = conversation_with_ann();
    let note = mention_command("note", &[ANN]);
    let events = chat.try_command(&supervisor_origin(), &note, 120).unwrap().events;
    let plan = plan_at(120, &chat, &events, Some(AgentStatus::Online));
    assert_eq!(plan.pushes[0].recipients, PushRecipients::Agent(agent_id(ANN)));
}

#[test]
fn waiting_customer_is_pushed_once_when_nobody_is_online() {
    let (chat, start) = new_conversation();
    let served = plan_at(105, &chat, &start.events, Some(AgentStatus::Online));
    assert_eq!((occasions(&served), served.plan_again_at), (vec![], Some(at_secs(135))));
    for events in [start.events, vec![]] {
        let alone = plan_at(135, &chat, &events, Some(AgentStatus::Away));
        assert_eq!((occasions(&alone), alone.plan_again_at), (vec![PushOccasion::Waiting], None));
    }
}

#[test]
fn unassigned_conversation_is_pushed_once_and_again_before_its_window_closes() {
    let mut chat = messenger_conversation();
    let first = plan_at(105, &chat.conversation, &chat.events, Some(AgentStatus::Online));
    assert_eq!(serde_json::json!(occasions(&first)), serde_json::json!(["unassigned"]));
    assert_eq!(first.plan_again_at, Some(at_secs(2_800)));

    let note = chat.try_command(&supervisor_origin(), &mention_command("note", &[])).unwrap();
    assert!(plan_at(200, &chat.conversation, &note.events, None).pushes.is_empty());

    let warning = plan_at(2_800, &chat.conversation, &[], None);
    assert_eq!(occasions(&warning), [PushOccasion::Alert(AlertKind::WindowClosing)]);
    assert_eq!(warning.plan_again_at, None);

    chat.run_command(&supervisor_origin(), &send_command("reply", "On its way"));
    assert_eq!(current_alert(&chat.conversation.summary(), at_secs(2_800)), None);
}

#[test]
fn missed_target_is_pushed_to_the_assignee_and_to_the_queue() {
    let mut chat = chat_with_targets([10, 60, 900], None, vec![]);
    chat.send_as_visitor("Where is it?");
    chat.run_command(&supervisor_origin(), &Command::RESOLVE);
    chat.run_command(&supervisor_origin(), &Command::Reopen);
    let Origin::Client(ann) = agent_origin(ANN) else { panic!("Ann is no client") };
    chat.run_command(&Origin::System, &Command::AssignInTurn { assignee: ann.to_participant() });
    let earlier_events = chat.events.len();

    fixtures::alarms::check_timers_at(&mut chat, 110);
    let plan = plan_at(115, &chat.conversation, &chat.events[earlier_events..], None);

    let recipients = Vec::from_iter(plan.pushes.into_iter().map(|push| push.recipients));
    let queue = PushRecipients::Queue(queue_id("sales"));
    assert_eq!(recipients, [PushRecipients::Agent(agent_id(ANN)), queue]);
}

#[test]
fn unassigned_conversation_is_pushed_again_in_its_new_queue() {
    let mut chat = messenger_conversation();
    let command = Command::MoveToQueue { queue: queue_id("support"), seen_seq: None };
    let moved = chat.try_command(&Origin::System, &command).unwrap();
    let mut site = SiteConfig::default();
    site.queues[0].id = queue_id("support");
    let summary = &chat.conversation.summary();

    let planner = PushPlanner { site: &site, summary, agents: &[], sent: &[], now: at_secs(200) };
    let plan = planner.plan_pushes(&moved.events);

    assert_eq!(plan.pushes[0].recipients, PushRecipients::Queue(queue_id("support")));
}
