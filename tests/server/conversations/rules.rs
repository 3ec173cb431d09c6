//! Tests rules, questions and macros from the document to the clients.

use crate::server::{is_in_data_folder, start_configured_server};
use frontdesk_client::Transport;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{
    AcceptedInvitation, Answer, Event, ListMacros, Outcome, Resolved, RunMacro, SendMessage,
    StartConversation,
};
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{TestConnection, message_texts, new_message, new_uuid};

const FIVE_QUESTIONS: &str = include_str!(
    "../../../services/web/src/workspace/settings/conversations/rules/five-questions.json"
);

const SURVEY_RULES: &str = "
rules:
  - { name: help, on: visit, do: [{ invite: { a: { en: 'Need help?' } } }] }
  - { name: slow, on: late, after: 1s, do: [{ ask: email }, { tag: slow }, notify] }
  - { name: silent, on: unanswered, after: 1s, do: [{ message: { en: 'One moment.' } }] }
  - { name: refund, on: hand, do: [{ message: { en: 'Refunded, {name}.' } }, resolve] }
  - { name: rate us, on: resolved, when: { by: agent }, do: [{ ask: stars }] }
questions:
  - { name: email, kind: email, text: { en: 'Your address?' } }
  - { name: stars, kind: stars, text: { en: 'How was it?' }, do: [{ ask: nps }] }
  - { name: nps, kind: score, text: { en: 'Would you recommend us?' } }
";

/// Waits for the question and answers it.
pub(crate) async fn answer_question(
    visitor: &mut TestConnection,
    question: &str,
    value: &str,
    comment: &str,
) {
    let is_asked = |event: &Event| match &event.body {
        Some(Body::Message(message)) => {
            message.ask.as_ref().is_some_and(|a| a.question == question)
        }
        _ => false,
    };
    let asked = visitor.wait_for_event(question, is_asked).await.event.expect("no event");
    let value = value.to_owned();
    let comment = comment.to_owned();
    let answer = Some(Box::new(Answer { ask_seq: asked.seq, value, comment, ..Answer::default() }));
    visitor
        .request_or_panic(SendMessage { answer, ..new_message(&asked.conversation_id, "") })
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn example_for_shops_offers_a_chat_only_after_its_quick_replies() {
    let server = start_configured_server(ServerOptions::default(), FIVE_QUESTIONS).await;
    let mut browsing = server.connect_visitor(Transport::WebSocketJson).await;
    let state = browsing.request_or_panic(StartConversation::default()).await;
    assert!(state.in_quick_replies && state.queue_position.is_none(), "{state:?}");
    answer_question(&mut browsing, "common-questions", "shipping", "").await;

    let mut agent = server.connect_online_agent(Transport::WebSocketProtobuf, 0).await;
    let mut visitor = server.connect_visitor(Transport::Grpc).await;
    let id = visitor.request_or_panic(StartConversation::default()).await.conversation_id;
    // A client that knows no questions replies with the number of a choice.
    visitor.send_message(&id, "1").await;
    answer_question(&mut visitor, "order-number", "A-17", "").await;
    assert_eq!(agent.wait_for_offer_and_accept(&id).await.tags, ["order"]);
    assert!(
        !agent
            .unread_frames()
            .any(|frame| matches!(frame, Frame::Offer(o) if o.conversation_id != id))
    );
    let texts = message_texts(&agent.read_history(&id).await);
    assert!(texts[0].starts_with("Hello! How can we help?\n1. Where is my order?"), "{texts:?}");
    assert_eq!((&*texts[1], &*texts[3]), ("Where is my order?", "A-17"));

    answer_question(&mut browsing, "common-questions", "person", "").await;
    agent.wait_for_offer(&state.conversation_id).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn chat_goes_from_invitation_to_survey_and_is_erased() {
    let server = start_configured_server(ServerOptions::default(), SURVEY_RULES).await;
    let mut visitor = server.connect_visitor(Transport::WebSocketJson).await;
    let invitation = AcceptedInvitation { rule: "help".into(), variant: "a".into() };
    let start = StartConversation {
        visitor_name: "Ada".into(),
        first_message: Some(new_message("", "Yes")),
        invitation: Some(Box::new(invitation)),
        ..StartConversation::default()
    };
    let id = visitor.request_or_panic(start).await.conversation_id;
    answer_question(&mut visitor, "email", "ada@survey.example", "").await;

    let mut agent = server.connect_online_agent(Transport::WebSocketProtobuf, 0).await;
    let state = agent.wait_for_offer_and_accept(&id).await;
    assert_eq!((&*state.tags[0], &*state.flagged_by_rule), ("slow", "slow"));
    visitor.wait_for_message("One moment.").await;
    let list = agent
        .request_or_panic(ListMacros { conversation_id: id.clone(), ..Default::default() })
        .await;
    assert_eq!((list.macros.len(), &*list.macros[0].text), (1, "Refunded, Ada."));
    let run = RunMacro {
        conversation_id: id.clone(),
        client_msg_id: new_uuid(),
        name: "refund".into(),
        ..Default::default()
    };
    assert!(!agent.request_or_panic(run.clone()).await.duplicate);
    assert!(agent.request_or_panic(run).await.duplicate);
    answer_question(&mut visitor, "stars", "4", "").await;
    answer_question(&mut visitor, "nps", "9", "survey-comment").await;

    let history = visitor.read_history(&id).await;
    #[rustfmt::skip]
    let expected = [
        "Need help?", "Yes", "Your address?", "ada@survey.example", "One moment.", "Refunded, Ada.",
        "How was it?", "4/5", "Would you recommend us?", "9/10 survey-comment",
    ];
    assert_eq!(message_texts(&history), expected);
    let mut bodies = history.iter().filter_map(|push| push.event.as_ref()?.body.as_ref());
    assert!(!bodies.any(|body| matches!(body, Body::RuleFired(_))));

    assert!(is_in_data_folder(&server, "survey-comment"));
    let starter = history[0].event.clone().and_then(|event| event.by).expect("nobody started");
    server.run_ctl(&["customer", "erase", &starter.id]);
    for text in ["survey-comment", "ada@survey.example", "Refunded, Ada"] {
        assert!(!is_in_data_folder(&server, text), "{text}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_staff_learns_of_a_discard() {
    let server = TestServer::start().await;
    server.apply_document(
        "rules: [{ name: spam, on: message, when: { text: [casino] }, do: [discard] }]",
    );
    let (mut visitor, id) = server.start_chat(Transport::WebSocketJson, "Hello").await;
    let resolved = |outcome: Outcome| Body::Resolved(Resolved { outcome: outcome.into() });

    visitor.send_message(&id, "Visit my casino").await;

    assert_eq!(visitor.wait_for_event_type("resolved").await, resolved(Outcome::ByRule));
    let supervisor = server.connect_supervisor(Transport::WebSocketJson).await;
    for (mut reader, outcome) in [(visitor, Outcome::ByRule), (supervisor, Outcome::Discarded)] {
        let last = reader.read_history(&id).await.pop().and_then(|push| push.event?.body);
        assert_eq!(last, Some(resolved(outcome)));
    }
}
