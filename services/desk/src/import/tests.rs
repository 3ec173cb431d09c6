//! Tests what an import refuses, and what its repetition does.

use crate::test_api::TestApi;
use frontdesk_proto::v1::{self, ImportOutcome};
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use serde_json::{Value, json};

/// Imports a valid conversation with these fields replaced.
async fn import(api: &TestApi, site: &str, fields: Value) -> v1::ImportResult {
    let mut given = json!({ "externalId": "1", "customer": { "email": "ada@customer.test" } });
    given["messages"] = json!([{ "at": "2025-03-01T09:00:00Z", "text": "Hello" }]);
    given.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    let conversations = vec![serde_json::from_str(&given.to_string()).unwrap()];
    let request = v1::ImportConversationsRequest { conversations };
    let answer = api.call_with(request, |call| {
        (call.caller.site, call.author.at) = (site.parse().unwrap(), SystemClock.now());
    });
    answer.await.unwrap().results.remove(0)
}

#[tokio::test]
async fn rejected_conversation_leaves_no_customer() {
    let api = TestApi::start().await;
    let at = "2025-01-01T00:00:00Z";
    for (fields, problem) in [
        (json!({ "resolvedAt": "2999-01-01T00:00:00Z" }), "in the future"),
        (json!({ "resolvedAt": at }), "out of order"),
        (json!({ "messages": [] }), "no message"),
        (json!({ "messages": [{ "at": at, "text": "Hi", "note": true }] }), "needs an agent"),
        (json!({ "rating": 261 }), "1 to 5"),
        (json!({ "nps": 11 }), "0 to 10"),
        (json!({ "outcome": "OUTCOME_ANSWERED" }), "needs resolved_at"),
        (json!({ "outcome": "OUTCOME_ERASED", "resolvedAt": at }), "cannot be imported"),
        (json!({ "live": true }), "must be resolved"),
        (json!({ "answerDueAt": at }), "before the first message"),
        (json!({ "queue": "missing" }), "does not exist"),
    ] {
        let result = import(&api, "demo", fields).await;
        assert!(result.problem.contains(problem), "{problem}: {result:?}");
    }
    assert_eq!(api.call(v1::ListCustomersRequest::default()).await.unwrap().customers, []);
}

#[tokio::test]
async fn each_site_imports_an_id_once_and_an_erasure_lasts() {
    let api = TestApi::start().await;
    api.desk.setup.ensure_example_site(&"other".parse().unwrap(), &[]).await.unwrap();
    assert_eq!(import(&api, "demo", json!({})).await.outcome(), ImportOutcome::Imported);
    assert_eq!(import(&api, "demo", json!({})).await.outcome(), ImportOutcome::Exists);
    assert_eq!(import(&api, "other", json!({})).await.outcome(), ImportOutcome::Imported);
    let changed = json!({ "messages": [{ "at": "2025-04-01T09:00:00Z", "text": "Hello" }] });
    assert!(import(&api, "demo", changed).await.problem.contains("other messages"));

    let customer_id = "email=ada@customer.test".into();
    api.call(v1::EraseCustomerRequest { customer_id, ..Default::default() }).await.unwrap();
    assert_eq!(import(&api, "demo", json!({})).await.outcome(), ImportOutcome::Erased);
    assert_eq!(api.call(v1::ListCustomersRequest::default()).await.unwrap().customers, []);
    let customer_id = "email=ada@customer.test".into();
    assert!(api.call(v1::GetCustomerRequest { customer_id }).await.is_err());
}

#[tokio::test]
async fn account_joins_an_address_only_if_the_import_vouches_for_it() {
    for channel in ["web", "email"] {
        for is_vouched_for in [None, Some(false), Some(true)] {
            let api = TestApi::start().await;
            let email = "ada@customer.test";
            let customer =
                json!({ "externalId": "7", "email": email, "emailVerified": is_vouched_for });

            let result =
                import(&api, "demo", json!({ "customer": customer, "channel": channel })).await;

            assert_eq!(result.outcome(), ImportOutcome::Imported);
            let owner =
                api.call(v1::GetCustomerRequest { customer_id: format!("email={email}") }).await;
            let is_joined = owner.is_ok_and(|owner| owner.external_id == "7");
            assert_eq!(is_joined, is_vouched_for == Some(true), "{channel}: {is_vouched_for:?}");
        }
    }
}
