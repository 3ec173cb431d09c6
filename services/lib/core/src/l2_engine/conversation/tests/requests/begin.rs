//! Requests begin in the same way on every channel, and courtesies begin none.

use super::channels::received_email;
use super::rule_fixture::*;
use super::*;
use crate::opening_hours::OpeningHours;
use crate::queue::UnservedPolicy;
use crate::rules::{Rule, RuleEngine, RuleTrigger};
use crate::site::SiteConfig;
use crate::tickets::TicketPolicy;

const DAY_SECS: u64 = 86_400;

pub(super) fn engine_of(site: &SiteConfig) -> RuleEngine {
    RuleEngine::new(site.rules.clone(), site.calendars.clone())
        .with_ticket_policy(TicketPolicy::of_site(site))
        .with_reception(site.reception_policy())
}

/// Closed at the time of day at which the tests write.
fn shop() -> SiteConfig {
    let welcome = Rule::new("welcome", RuleTrigger::Started, vec![message_action("Welcome")]);
    let survey = asking_rule(RuleTrigger::Resolved, "stars");
    let mut site = site_with_rules(rules_with_questions(vec![welcome, survey]));
    let route =
        serde_json::json!({ "name": "r", "when": { "text": ["refund"] }, "queue": "support" });
    site.routes = vec![serde_json::from_value(route).unwrap()];

    let mut hours = OpeningHours::new_always_closed();
    hours.set_weekday_shifts("mon-sun", &["09:00-17:00"]).unwrap();
    site.calendars.insert("office".parse().unwrap(), hours.into());
    site.queues.iter_mut().for_each(|queue| queue.hours = "office".parse().ok());
    site
}

fn sms(id: &str, text: &str) -> ReceivedMessage {
    let start = Some(StartRequest { is_queue_named: false, ..start_request() });
    let mut message =
        ReceivedMessage { text: text.into(), start, contact: None, ..received_email(id) };
    message.origin.channel = "sms".into();
    message.origin.data.clear();
    message
}

fn start_with(site: &SiteConfig, message: ReceivedMessage) -> ChatWithRules {
    ChatWithRules::start_with_command(engine_of(site), &Command::ReceiveMessage(message.into()))
}

fn write(chat: &mut ChatWithRules, text: &str) -> Vec<String> {
    let message = sms(&format!("m{}", chat.events.len()), text);
    chat.run_command(&visitor_origin(), &Command::ReceiveMessage(message.into()))
}

fn resolved_with(reply: &str) -> ChatWithRules {
    let mut chat = start_with(&shop(), sms("first", "My parcel?"));
    chat.run_command(&supervisor_origin(), &send_command("reply", reply));
    chat.run_command(&supervisor_origin(), &Command::RESOLVE);
    chat.pass_undo_time();
    chat
}

fn count_notices(chat: &ChatWithRules) -> usize {
    chat.events.iter().filter(|event| event.is_closed_notice()).count()
}

#[test]
fn request_continues_only_within_a_day() {
    for (pause, is_new) in [(60, false), (2 * DAY_SECS, true)] {
        let mut chat = resolved_with("Done");
        chat.now_secs += pause;

        let events = write(&mut chat, "A refund please");

        assert_eq!(events.contains(&"Welcome".into()), is_new);
        assert_eq!(chat.conversation.assignee().is_none(), is_new);
        assert_eq!(chat.conversation.summary().queue == queue_id("support"), is_new);
        assert_eq!(count_notices(&chat), 2);
        assert_eq!(replay_events(&chat.events), chat.conversation);
    }
}

#[test]
fn only_the_first_question_after_a_greeting_is_routed() {
    for (first, is_queue_named, queue) in
        [("Hi", false, "support"), ("Hi", true, "sales"), ("My parcel?", false, "sales")]
    {
        let mut site = shop();
        Arc::make_mut(&mut site.rules).assistant.enabled = true;
        let start = Some(StartRequest { is_queue_named, ..start_request() });
        let mut chat = start_with(&site, ReceivedMessage { start, ..sms("first", first) });

        write(&mut chat, "refund please");

        assert_eq!(chat.conversation.summary().queue, queue_id(queue));
        assert!(chat.conversation.is_with_assistant());
    }
}

#[test]
fn closed_notice_comes_once_a_night_and_never_for_a_robot() {
    let mut chat = start_with(&shop(), sms("first", "My parcel?"));
    assert!(chat.described_events().last().unwrap().ends_with("1970-01-01 09:00 (UTC)"));
    for (secs, count) in [(200, 1), (DAY_SECS / 2, 1), (DAY_SECS, 2)] {
        chat.now_secs = secs;
        write(&mut chat, "Well?");
        assert_eq!(count_notices(&chat), count);
    }

    let mut robot = sms("first", "Your ticket");
    robot.origin.may_be_robot = true;
    assert_eq!(count_notices(&start_with(&shop(), robot)), 0);
}

#[test]
fn closed_queue_may_pass_the_request_on_or_stay_silent() {
    let fallback = UnservedPolicy::Queue(queue_id("support"));
    for (policy, queue) in [(fallback, "support"), (UnservedPolicy::Wait, "sales")] {
        let mut site = shop();
        site.queues[0].limits.when_closed = policy;
        site.queues[1].hours = None;

        let chat = start_with(&site, sms("first", "My parcel?"));

        assert_eq!((count_notices(&chat), chat.conversation.summary().queue), (0, queue_id(queue)));
    }
}

#[test]
fn rating_counts_and_only_a_further_wish_reopens() {
    for (texts, rating, is_open) in [
        (&["Thanks!", "[Reaction] 👍", "⭐⭐⭐⭐⭐"][..], 5, false),
        (&["4 Sterne, vielen Dank"], 4, false),
        (&["1\nStill broken, please send a new one"], 1, true),
        (&["1", "Still broken, please send a new one"], 1, true),
    ] {
        let mut chat = resolved_with("Done");

        for text in texts {
            write(&mut chat, text);
        }

        assert_eq!(chat.conversation.summary().rating, Some(rating), "{texts:?}");
        assert_eq!(chat.conversation.request().has_open_question(), is_open, "{texts:?}");
    }
}

#[test]
fn thanks_that_may_be_consent_reach_a_person() {
    let mut open = resolved_with("I can cancel it.");
    open.run_command(&supervisor_origin(), &Command::Reopen);
    for (mut chat, text) in [
        (open, "ok thanks"),
        (resolved_with("Shall I cancel it?"), "ok thanks"),
        (resolved_with("How many?"), "2"),
    ] {
        write(&mut chat, text);
        assert!(chat.conversation.request().has_open_question());
    }
}

#[test]
fn email_is_judged_with_its_subject_and_its_folded_words() {
    for (subject, text, folds_new_words, stays_resolved) in [
        ("AW: Order 7", "Danke!", "", true),
        ("Réponse automatique : Order 7", "Je suis absente du bureau", "", true),
        ("Out of office: please deliver next door", "Thanks", "", false),
        ("Automatic reply: Order 7", "Cancel it", "", false),
        ("Cancel order 8", "Thanks", "", false),
        ("Re: Order 7", "Thanks", "true", false),
    ] {
        let mut chat = resolved_with("Done");
        let mut email = ReceivedMessage { text: text.into(), ..received_email("second") };
        email.origin.data = [
            ("subject".into(), subject.into()),
            (email_facts::FOLDS_NEW_WORDS.into(), folds_new_words.into()),
        ]
        .into();

        chat.run_command(&visitor_origin(), &Command::ReceiveMessage(email.into()));

        assert_eq!(chat.conversation.is_resolved(), stays_resolved, "{subject}");
    }
}

#[test]
fn customer_who_thanks_often_is_no_robot() {
    let mut chat = resolved_with("Done");
    for _ in 0..20 {
        write(&mut chat, "Thanks!");
    }
    chat.now_secs += 2 * DAY_SECS;

    assert!(write(&mut chat, "A refund please").contains(&"Welcome".into()));
}

#[test]
fn company_decides_the_route_and_the_priority_and_no_page_can_claim_one() {
    let mut site = shop();
    let when =
        serde_json::json!({ "company": ["acme"], "attributes": { "company.plan": ["gold"] } });
    site.routes[0].conditions = serde_json::from_value(when).unwrap();
    let fields = [("company.plan".into(), "gold".into())].into();
    let acme = CompanyFacts { name: "Acme".into(), priority_minutes: 60, fields };
    let mut claim = sms("first", "My parcel?");
    claim.start.as_mut().unwrap().attributes = acme.attributes_for_rules();

    let stranger = start_with(&site, claim);
    let mut member = start_with(
        &site,
        ReceivedMessage { company: Some(acme.into()), ..sms("first", "My parcel?") },
    );

    assert_ne!(stranger.conversation.summary().queue.as_str(), "support");
    assert_eq!(member.conversation.summary().queue.as_str(), "support");
    assert_eq!(member.conversation.summary().extra_priority_minutes, 60);
    assert_eq!(site.find_condition_broken_by_rename("Acme", "Bolt"), Some("r"));

    write(&mut member, "I have left Acme. Where is my parcel?");
    assert_eq!(member.conversation.summary().extra_priority_minutes, 0);
}
