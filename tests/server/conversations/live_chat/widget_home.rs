//! Tests what a stranger's widget learns before it connects.

use frontdesk_client::Transport;
use frontdesk_tests::server::TestServer;
use serde_json::{Value, json};

const DOCUMENT: &str = "
calendars: [{ name: never, zone: UTC, holidays: { 2020-01-01: ['09:00-10:00'] } }]
queues:
  - { name: general }
  - { name: tax, hours: never }
  - { name: day, hours: never, when_closed: { queue: general } }
routes: [{ name: tax, when: { page: ['*/tax'] }, queue: tax }]
agents:
  - { email: tia@shop.example, name: Tia Secret, queues: [tax] }
  - { email: bot@shop.example, name: Bot, bot: true }
  - { email: gone@shop.example, name: Gone, disabled: true }
rules: [{ name: menu, on: started, when: { queue: [general] }, do: [{ ask: topic }] }]
questions:
  - name: topic
    kind: choice
    text: { en: 'Topic?' }
    choices:
      - { name: a, label: { en: Returns, de: Retouren } }
      - { name: b, label: { en: Sizes } }
";

#[tokio::test(flavor = "multi_thread")]
async fn home_screen_describes_the_queue_of_its_visitor() {
    let server = TestServer::start().await;
    server.apply_document(DOCUMENT);
    let _agent = server.connect_online_agent(Transport::Grpc, 0).await;
    let describe = async |mut request: Value| {
        request["siteKey"] = json!(server.ready_message().site_key);
        server.stranger().call_json("DescribeWidgetHome", request).await
    };
    let names = |home: &Value| -> Vec<Value> {
        home["team"].as_array().into_iter().flatten().map(|face| face["name"].clone()).collect()
    };

    let general = describe(json!({ "language": "de-AT" })).await;
    assert_eq!(general["quickReplies"], json!(["Retouren", "Sizes"]));
    assert_eq!((&general["closed"], &general["hasAgentsOnline"]), (&Value::Null, &json!(true)));
    assert_eq!(names(&general), ["Alex", "Sam"]);

    let tax = describe(json!({ "page": "https://shop.example/tax?secret=1" })).await;
    assert_eq!((&tax["closed"], &tax["quickReplies"]), (&json!(true), &Value::Null));
    assert!(names(&tax).contains(&json!("Tia")), "{tax}");
    assert_eq!(describe(json!({ "queue": "day" })).await["closed"], Value::Null);

    server.apply_document("widget: { hide_team: true }");
    assert_eq!(describe(json!({})).await["team"], Value::Null);
}
