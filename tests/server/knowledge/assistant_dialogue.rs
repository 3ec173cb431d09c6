//! Tests a conversation with an assistant that has neither a model nor example questions.

use frontdesk_client::Transport;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::message_texts;
use serde_json::json;

const FEEDBACK: &str = "Did that help?\n1. Yes, thanks\n2. Talk to a person";

#[tokio::test(flavor = "multi_thread")]
async fn assistant_follows_from_the_greeting_to_the_thanks() {
    let document = "assistant: { enabled: true }";
    let server = crate::server::start_configured_server(ServerOptions::default(), document).await;
    let body = "We ship abroad. Parcels need seven days.";
    let texts = json!([{ "language": "en", "title": "Do you ship abroad?", "body": body }]);
    let article = json!({ "article": { "texts": texts } });
    server.supervisor().await.call_json("CreateArticle", article).await;

    let (mut visitor, id) = server.start_chat(Transport::Grpc, "Hi, I have a question").await;
    visitor.wait_for_message("Hello! What is your question?\n1. Talk to a person").await;
    for (text, reply) in [
        ("Do you ship abroad?", FEEDBACK),
        ("how long does it take?", FEEDBACK),
        ("That did the trick, cheers", "Glad I could help."),
    ] {
        visitor.send_message(&id, text).await;
        visitor.wait_for_message(reply).await;
    }

    let texts = message_texts(&visitor.read_history(&id).await);
    assert!(texts.iter().any(|text| text.ends_with("> Parcels need seven days.")), "{texts:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn assistant_answers_only_after_a_proof_or_the_owners_choice() {
    let server = TestServer::start().await;
    let staff = server.supervisor().await;
    let question = "How do I reset my password?";
    let texts = json!([{ "language": "en", "title": question, "body": "Click Forgot password." }]);
    let article = staff.call_json("CreateArticle", json!({ "article": { "texts": texts } })).await;
    let read_reply = || async {
        let test = json!({ "turns": [{ "customer": question }] });
        staff.call_json("TryAssistant", json!({ "test": test })).await["replies"][0].take()
    };

    let offer = read_reply().await;
    assert_eq!(offer["outcome"], "offer");
    let text = offer["messages"][0].as_str().unwrap();
    assert!(text.contains(&format!("**[{question}](http")), "{text}");
    assert!(text.ends_with("> Click Forgot password."), "{text}");
    assert_eq!(offer["buttons"], json!(["Yes, thanks", "Talk to a person"]));

    for (is_chosen, outcome) in [(true, "answer"), (false, "offer")] {
        let document = format!("assistant: {{ answers_without_proof: {is_chosen} }}");
        staff.call_json("ApplyConfiguration", json!({ "document": document })).await;
        wait_until(outcome, || async { (read_reply().await["outcome"] == outcome).then_some(()) })
            .await;
    }

    for number in 0..20 {
        let accuracy = staff.call_json("GetAssistantAccuracy", json!({})).await;
        assert!(accuracy["proven"].is_null(), "{accuracy}");
        assert!(accuracy["questionsToSort"].as_u64() >= Some(20 - number), "{accuracy}");

        let text = format!("{question} {number}");
        let messages = json!([{ "at": "2025-03-01T09:00:00Z", "text": text }]);
        let record = json!({ "conversation": { "externalId": text, "messages": messages } });
        let imported = staff.call_json("ImportRecords", json!({ "records": [record] })).await;
        let id = &imported["results"][0]["id"];
        let choice = json!({ "conversationId": id, "articleId": article["articleId"] });
        staff.call_json("SortQuestion", choice).await;
    }

    assert_eq!(staff.call_json("GetAssistantAccuracy", json!({})).await["proven"], true);
    assert_eq!(read_reply().await["outcome"], "answer");
}
