//! Tests a site's routing rules: languages, limits and order.

use frontdesk_client::Transport;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{AgentStatus, StartConversation};
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::new_uuid;
use serde_json::json;

fn new_start_request(queue: &str, language: &str) -> StartConversation {
    StartConversation {
        conversation_id: new_uuid(),
        queue: queue.into(),
        language: language.into(),
        channel: "web".into(),
        ..StartConversation::default()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn auto_accepted_conversations_respect_the_queue_limit() {
    let server = TestServer::start().await;
    let email = server.agent_account(0).email;
    server.replace_document(&format!(
            "queues:\n  - {{ name: given, acceptance: auto, wrap_up: 1s }}\nagents:\n  - {{ email: {email}, name: Alex, queues: [{{ name: given, max: 1 }}] }}\n"
        ),
    );

    let mut agent = server.connect_online_agent(Transport::WebSocketJson, 0).await;
    let (mut visitor, id) =
        server.start_chat(Transport::WebSocketProtobuf, "Is this automatic?").await;
    // The agent follows the conversation without a subscription.
    agent.wait_for_message("Is this automatic?").await;
    agent.send_message(&id, "It is.").await;
    visitor.wait_for_message("It is.").await;
    let second_id = visitor.start_conversation("And me?").await.conversation_id;
    wait_until("routing has decided about the second conversation", || async {
        server.try_ctl(&server.supervisor_account(), &["explain", &second_id]).ok()
    })
    .await;
    let explanation = server.run_ctl_json(&["explain", &second_id]);
    assert_eq!(explanation["candidates"][0]["verdict"], "agent_limit_reached");

    // The second conversation is assigned after the wrap-up time of the first.
    visitor.resolve_conversation(&id).await;
    agent.wait_for_message("And me?").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn visitors_get_agents_who_speak_their_language() {
    let server = ServerOptions::default().with_extra_agents(1).start_server().await;
    let first = server.agent_account(0).email;
    let second = server.agent_account(1).email;
    let agent_line = |email: &str, code: &str| {
        format!("  - {{ email: {email}, name: {code}, languages: [{code}] }}\n")
    };
    let document = format!(
        "queues:\n  - {{ name: general, language: {{ require: true, relax_after: 1h }} }}\nagents:\n{}{}",
        agent_line(&first, "en"),
        agent_line(&second, "de"),
    );
    server.replace_document(&document);

    let mut english = server.connect_online_agent(Transport::WebSocketJson, 0).await;
    let mut visitor = server.connect_visitor(Transport::WebSocketJson).await;
    // No available agent speaks this language, so the conversation does not wait for one.
    let first_id =
        visitor.request_or_panic(new_start_request("general", "de-AT")).await.conversation_id;
    english.wait_for_offer_and_accept(&first_id).await;
    let mut german = server.connect_staff(Transport::Grpc, &server.agent_account(1)).await;
    assert_eq!(german.set_status(AgentStatus::Online).await.languages, ["de"]);

    for _ in 0..2 {
        let id = visitor.request_or_panic(new_start_request("general", "de")).await.conversation_id;
        german.wait_for_offer_and_accept(&id).await;
        let explanation = server.run_ctl_json(&["explain", &id]);
        assert_eq!(explanation["requiredLanguage"], "de");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn routing_rules_match_channel_hours_and_attributes() {
    let server = TestServer::start().await;
    server.replace_document("queues: [{ name: general }, { name: vip }]\n\
         calendars:\n  - { name: day, zone: Europe/Berlin, week: { mon-fri: ['09:00-18:00'] } }\n\
         routes:\n\
         \x20 - { name: app by day, queue: vip, when: { channel: [app], during: day } }\n\
         \x20 - { name: gold, queue: general, priority: 10m, when: { attributes: { tier: [gold] } } }\n\
         agents:\n  - { email: agent@demo.example, name: Alex, capacity: 1 }\n",
    );
    let explain_queue_choice = |at: &str, channel: &str| {
        server.run_ctl_call("ExplainQueueChoice", json!({ "channel": channel, "at": at }))
    };
    let route_during_hours = explain_queue_choice("2026-11-23T10:00:00+01:00", "app");
    assert_eq!(
        (&route_during_hours["queue"], &route_during_hours["route"]),
        (&"vip".into(), &"app by day".into())
    );
    for (hour, channel, condition) in [(20, "app", "during"), (10, "web", "channel")] {
        let answer = explain_queue_choice(&format!("2026-11-23T{hour}:00:00+01:00"), channel);
        assert_eq!(answer["rejectedRoutes"][0]["failedCondition"], condition);
    }

    let mut visitor = server.connect_visitor(Transport::WebSocketProtobuf).await;
    let plain_conversation = visitor.request_or_panic(new_start_request("", "en")).await;
    assert_eq!(
        (plain_conversation.extra_priority_minutes, plain_conversation.channel.as_str()),
        (0, ""),
        "a visitor must not see the priority or the channel"
    );
    let gold_start = StartConversation {
        attributes: [("tier".to_owned(), "gold".to_owned())].into(),
        ..new_start_request("", "en")
    };
    let gold_id = visitor.request_or_panic(gold_start).await.conversation_id;
    let gold_conversation = &server
        .run_ctl_call("GetConversation", json!({ "conversationId": gold_id }))["conversation"];
    assert_eq!(
        (&gold_conversation["extraPriorityMinutes"], &gold_conversation["channel"]),
        (&10.into(), &"web".into())
    );
    // An agent with one slot gets the later conversation first, because it has a higher priority.
    let mut agent = server.connect_online_agent(Transport::Grpc, 0).await;
    let offered_id = pick_frame!(Frame::Offer(offer) => offer.conversation_id.clone());
    assert_eq!(agent.wait_for_push("the first offer", offered_id).await, gold_id);
}
