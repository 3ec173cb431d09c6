//! Tests that a sorted question teaches the assistant, and tests the text that it sends, and that
//! each kind of removal reaches it.

use frontdesk_tests::server::TestServer;
use serde_json::json;

const QUESTION: &str = "my zloty, quickly";

#[tokio::test(flavor = "multi_thread")]
async fn sorted_question_is_an_example_until_it_is_removed() {
    let server = TestServer::start().await;
    let staff = server.supervisor().await;
    let article = json!({ "texts": [{ "language": "en", "title": "Refunds", "body": "Soon." }] });
    let article = staff.call_json("CreateArticle", json!({ "article": article })).await;
    let test = json!({ "turns": [{ "customer": QUESTION }] });
    let ask = || staff.call_json("TryAssistant", json!({ "test": test }));
    for (removal, mut request) in [
        ("RemoveMessage", json!({ "seq": 4 })),
        ("RemoveConversation", json!({})),
        ("SortQuestion", json!({ "undo": true })),
    ] {
        let messages =
            ["Hello", QUESTION].map(|text| json!({ "at": "2025-03-01T09:00:00Z", "text": text }));
        let history = json!({ "externalId": removal, "messages": messages });
        let import = json!({ "records": [{ "conversation": history }] });
        let imported = staff.call_json("ImportRecords", import).await;
        let id = &imported["results"][0]["id"];
        let choice = json!({ "conversationId": id, "articleId": article["articleId"] });
        staff.call_json("SortQuestion", choice).await;
        assert_eq!(ask().await["replies"][0]["articles"][0], "refunds");
        let accuracy = staff.call_json("GetAssistantAccuracy", json!({})).await;
        assert_eq!(accuracy["answerable"], 1);
        assert_eq!(accuracy["handedOver"], 1, "the question was tested against itself");

        request["conversationId"] = id.clone();
        staff.call_json(removal, request).await;
        assert_eq!(ask().await["replies"][0]["outcome"], "hand_over", "{removal}");
        assert!(staff.call_json("GetAssistantAccuracy", json!({})).await["tested"].is_null());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn answer_is_right_only_with_the_accepted_passage() {
    let server = TestServer::start().await;
    let staff = server.supervisor().await;
    let question = "How do I stop the newsletter?";
    let body = format!("Hello.\n# Delete\nChoose Delete.\n# {question}\nUse its last link.");
    let article = json!({ "texts": [{ "language": "en", "title": "Account", "body": body }] });
    let article = staff.call_json("CreateArticle", json!({ "article": article })).await;
    let article_id = &article["articleId"];
    let messages = json!([{ "at": "2025-03-01T09:00:00Z", "text": question }]);
    let history = json!({ "externalId": "1", "messages": messages });
    let import = json!({ "records": [{ "conversation": history }] });
    let imported = staff.call_json("ImportRecords", import).await;
    let listed = staff.call_json("ListAnswerPassages", json!({ "articleId": article_id })).await;

    for (place, figure) in [(1, "wrong"), (2, "answeredRight")] {
        let passage = &listed["passages"][place];
        let choice = json!({
            "conversationId": imported["results"][0]["id"],
            "articleId": article_id,
            "passageId": passage["passageId"],
        });
        staff.call_json("SortQuestion", choice).await;

        let accuracy = staff.call_json("GetAssistantAccuracy", json!({})).await;
        assert_eq!(accuracy["answered"], 1, "{accuracy}");
        assert_eq!(accuracy[figure], 1, "{accuracy}");
        let request = json!({ "sorted": true, "withPassages": true });
        let sorted = staff.call_json("ListQuestions", request).await;
        assert_eq!(sorted["questions"][0]["passages"], json!([passage]));
    }
}
