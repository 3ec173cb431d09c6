//! Imports customers, canned replies and articles, and looks at their export.

use crate::shared::test_api::TestApi;
use frontdesk_proto::v1::ImportOutcome::{Erased, Exists, Imported, Rejected, Updated};
use frontdesk_proto::v1::{self, RecordKind};
use serde_json::{Value, json};

async fn import(api: &TestApi, kind: &str, record: &Value) -> v1::ImportResult {
    let records = vec![serde_json::from_value(json!({ kind: record })).unwrap()];
    api.call(v1::ImportRecordsRequest { records, ..Default::default() })
        .await
        .unwrap()
        .results
        .remove(0)
}

async fn export(api: &TestApi, kind: RecordKind) -> Vec<Value> {
    let request = v1::ExportRecordsRequest { kind: kind.into(), page_token: String::new() };
    api.call(request).await.unwrap().records.iter().map(|record| json!(record)).collect()
}

#[tokio::test]
async fn customer_changes_only_with_overwrite() {
    let api = TestApi::start().await;
    for (phone, overwrite, outcome, stored) in [
        ("1", false, Imported, "1"),
        ("2", false, Exists, "1"),
        ("2", true, Updated, "2"),
        ("", true, Exists, "2"),
    ] {
        let ada =
            json!({ "customer": { "email": "a@x.test" }, "phone": phone, "overwrite": overwrite });

        assert_eq!(import(&api, "customer", &ada).await.outcome(), outcome);
        assert_eq!(export(&api, RecordKind::Customers).await[0]["customer"]["phone"], stored);
    }
}

#[tokio::test]
async fn odd_values_and_a_taken_address_cost_no_customer() {
    let api = TestApi::start().await;
    let addresses = json!([{ "address": "nonsense" }, { "address": "a@x.test", "verified": true }]);
    let first = json!({ "customer": { "externalId": "1" }, "addresses": addresses });
    let second = json!({ "customer": { "externalId": "2", "name": "n".repeat(99) }, "addresses": addresses });
    import(&api, "customer", &first).await;

    let result = import(&api, "customer", &second).await;

    assert_eq!((result.outcome(), result.warnings.len()), (Imported, 3));
    let stored = api.call(v1::GetCustomerRequest { customer_id: result.id }).await.unwrap();
    assert!(!stored.addresses[0].verified);
    for unidentified in [json!({}), json!({ "customer": { "name": "Al", "email": "al@" } })] {
        assert_eq!(import(&api, "customer", &unidentified).await.outcome(), Rejected);
    }
}

#[tokio::test]
async fn imported_customer_is_stored_once_and_stays_erased() {
    let api = TestApi::start().await;
    let by_email = json!({ "addresses": [{ "address": "a@x.test", "verified": true }] });
    for given in [by_email, json!({ "phone": "123" })] {
        let customer_id = import(&api, "customer", &given).await.id;
        assert_eq!(import(&api, "customer", &given).await.outcome(), Exists);

        api.call(v1::EraseCustomerRequest { customer_id, ..Default::default() }).await.unwrap();

        assert_eq!(import(&api, "customer", &given).await.outcome(), Erased);
    }
}

#[tokio::test]
async fn long_canned_reply_keeps_its_text() {
    let api = TestApi::start().await;
    let reply = json!({ "name": "Terms", "text": format!("{0}\n\n{0}", "ä".repeat(900)) });

    assert_eq!(import(&api, "cannedReply", &reply).await.outcome(), Imported);

    assert_eq!(import(&api, "cannedReply", &reply).await.outcome(), Exists);
    assert_eq!(export(&api, RecordKind::CannedReplies).await.pop().unwrap()["cannedReply"], reply);
}

#[tokio::test]
async fn article_follows_the_import_source_until_the_team_edits_it() {
    let api = TestApi::start().await;
    let titled = |title: &str| {
        let texts = json!([{ "language": "en-US", "title": title }]);
        json!({ "externalId": "1", "oldPaths": ["https://old.test/a/1"], "article": { "texts": texts } })
    };
    let article_id = import(&api, "article", &titled("First")).await.id;
    assert_eq!(import(&api, "article", &titled("First")).await.outcome(), Exists);
    assert_eq!(import(&api, "article", &titled("Second")).await.outcome(), Updated);

    let edited = json!({ "texts": [{ "language": "en", "title": "Ours" }] });
    let article = serde_json::from_value(edited).unwrap();
    api.call(v1::UpdateArticleRequest { article_id, article }).await.unwrap();

    assert_eq!(import(&api, "article", &titled("Third")).await.outcome(), Exists);
    assert_eq!(export(&api, RecordKind::Articles).await[0]["article"]["oldPaths"], json!(["/a/1"]));
}

#[tokio::test]
async fn deleted_article_stays_out_of_a_second_import() {
    let api = TestApi::start().await;
    let texts = json!([{ "language": "en", "title": "Old prices" }]);
    let given = json!({ "externalId": "1", "article": { "texts": texts } });
    let article_id = import(&api, "article", &given).await.id;

    api.call(v1::DeleteArticleRequest { article_id }).await.unwrap();

    assert_eq!(import(&api, "article", &given).await.outcome(), Erased);
    assert!(export(&api, RecordKind::Articles).await.is_empty());
}
