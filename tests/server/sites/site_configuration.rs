//! Applies a site's configuration from a document while agents are connected.

use crate::server::conversations::wait_for_agent_state;
use frontdesk_client::Transport;
use frontdesk_proto::v1::StartConversation;
use frontdesk_tests::documented_commands::find_code_blocks;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{new_message, new_uuid};
use serde_json::json;

/// The complete example with which the handbook begins.
fn first_guide_example() -> String {
    find_code_blocks("start/configure-in-a-file.md", "yaml").swap_remove(0)
}

/// All complete documents in the handbook.
fn guide_examples() -> Vec<String> {
    let blocks = ["start", "guides"].map(|folder| find_code_blocks(folder, "yaml")).concat();
    blocks.into_iter().filter(|block| block.contains("queues:")).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn skilled_agent_gets_conversation_and_ctl_explains_it() {
    let server = ServerOptions::default().with_extra_agents(1).start_server().await;
    // Both are connected before the configuration changes.
    let _unskilled_agent = server.connect_online_agent(Transport::WebSocketJson, 1).await;
    let mut skilled_agent = server.connect_online_agent(Transport::Grpc, 0).await;

    let document = first_guide_example();
    let plan = server.run_ctl_with_document(&["apply", "--prune", "--dry-run"], &document);
    assert!(plan.contains("+ queue tax") && plan.contains("not applied"), "{plan}");
    for expected in ["is in force", "no changes"] {
        let output = server.run_ctl_with_document(&["apply", "--prune"], &document);
        assert!(output.contains(expected), "{output}");
    }

    wait_for_agent_state(&mut skilled_agent, "the new capacity", |s| s.capacity == 6).await;
    let mut visitor = server.connect_visitor(Transport::WebSocketProtobuf).await;
    let conversation_id = new_uuid();
    let queue = "tax".into();
    let start = StartConversation { conversation_id, queue, ..StartConversation::default() };
    let id = visitor.request_or_panic(start).await.conversation_id;
    skilled_agent.wait_for_offer_and_accept(&id).await;

    let explained = server.run_ctl_json(&["explain", &id]);
    assert_eq!(
        (&explained["queue"], &explained["requiredSkills"]["tax"]),
        (&"tax".into(), &4.into())
    );
    let candidates = explained["candidates"].as_array().expect("not a JSON list");
    for (name, verdict) in [("Agent 1", "unskilled"), ("Alex", "chosen")] {
        let found = candidates.iter().find(|candidate| candidate["name"] == name);
        assert_eq!(found.expect(name)["verdict"], verdict);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn routing_rules_choose_queue_and_ctl_explains_it() {
    let server = TestServer::start().await;
    server.replace_document(&first_guide_example());
    let mut visitor = server.connect_visitor(Transport::WebSocketJson).await;
    let new_start_request = |page: &str, language: &str, text: &str| StartConversation {
        conversation_id: new_uuid(),
        page: page.into(),
        language: language.into(),
        attributes: [("tier".to_owned(), "gold".to_owned())].into(),
        first_message: Some(new_message("", text)),
        ..StartConversation::default()
    };
    for (page, language, text, queue) in [
        ("", "fr", "My VAT number, please", "tax"),
        ("https://shop.example/tax/2", "de-AT", "Hallo", "tax"),
        ("https://shop.example/tax/2", "fr", "Salut", "general"),
    ] {
        let chat = visitor.request_or_panic(new_start_request(page, language, text)).await;
        assert_eq!(chat.queue, queue, "{text}");
    }

    let gold = json!({ "firstMessage": "my vat", "attributes": { "tier": "gold" } });
    assert_eq!(server.run_ctl_call("ExplainQueueChoice", gold)["queue"], "tax");
    let german = json!({ "firstMessage": "my vat", "language": "de" });
    let explanation = server.run_ctl_call("ExplainQueueChoice", german);
    assert_eq!(explanation["queue"], "general");
    assert!(explanation["route"].is_null(), "without a matching rule, the default queue is used");
    let rejected_route = |nth: usize| {
        (
            &explanation["rejectedRoutes"][nth]["route"],
            &explanation["rejectedRoutes"][nth]["failedCondition"],
        )
    };
    assert_eq!(rejected_route(0), (&"tax pages".into(), &"page".into()));
    assert_eq!(rejected_route(1), (&"asks about VAT".into(), &"attribute tier".into()));
}

#[tokio::test(flavor = "multi_thread")]
async fn every_configuration_in_the_guide_is_valid() {
    let server = TestServer::start().await;
    let examples = guide_examples();
    assert!(examples.len() >= 2);
    for example in examples {
        let dry_run_output =
            server.run_ctl_with_document(&["apply", "--prune", "--dry-run"], &example);
        assert!(dry_run_output.contains("not applied"), "{dry_run_output}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn invalid_configuration_is_rejected_with_its_line() {
    let server = TestServer::start().await;
    let file = server.data_folder().with_file_name("desk.yaml").display().to_string();
    let document = "queues:\n  - name: a\n  - { name: b, slots_per_chat: 500 }\n";
    std::fs::write(&file, document).expect("cannot write the file");
    let arguments = ["apply", "--prune", "-f", &file];
    let errors = server.try_ctl(&server.supervisor_account(), &arguments).unwrap_err();
    assert!(
        errors.contains(&format!("{file}:3:")) && errors.contains("slots_per_chat 500"),
        "{errors}"
    );
    assert!(
        !server.run_ctl(&["queues"]).contains("\nb "),
        "a refused configuration must change nothing"
    );

    assert!(
        server.try_ctl(&server.agent_account(0), &arguments).unwrap_err().contains("administrator")
    );
}
