//! Tests webhooks and `frontdesk ctl webhooks` with a receiver that accepts, refuses or is late.

use crate::server::is_in_data_folder;
use frontdesk_client::{Chat, Client, Login, Transport};
use frontdesk_proto::v1::{
    Attachment, Audience, Event, ListAuditEntriesRequest, ListWebhooksRequest, RetryWebhookRequest,
    StartConversation, TestWebhookRequest, WebhookState, WebhookStatus,
};
use frontdesk_tests::caller::TestCaller;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::fake_clock::FakeClock;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{message_text, new_message, new_uuid};
use frontdesk_tests::webhook_receiver::{WebhookReceiver, add_webhook};
use http::StatusCode;
use serde_json::json;
use std::time::{Duration, Instant};

/// A server with the webhook `crm`, which gets all events.
struct WebhookSite {
    server: TestServer,
    supervisor: TestCaller,
    receiver: WebhookReceiver,
    secret: String,
}

impl WebhookSite {
    async fn start(options: ServerOptions) -> Self {
        let server = options.with_setting("courier.check_secs", 1).start_server().await;
        let supervisor = server.supervisor().await;
        let receiver = WebhookReceiver::start(Duration::from_millis(10)).await;
        let fields = format!("url: '{}', audience: internal", receiver.url());
        let secret = add_webhook(&server, "crm", &fields);
        Self { server, supervisor, receiver, secret }
    }

    async fn start_chat(&self, texts: &[&str]) -> Chat {
        let login = Login::visitor(&self.server.ready_message().site_key);
        let client = Client::open(self.server.base_url(), login).await.expect("cannot connect");
        let chat = client.start().send(texts[0]).await.expect("cannot start the chat");
        for text in &texts[1..] {
            chat.send(*text).await.expect("cannot send");
        }
        chat
    }

    async fn wait_for_state(&self, state: WebhookState) -> WebhookStatus {
        wait_until(format!("the webhook is {state:?}"), || async move {
            let status = self.supervisor.call(ListWebhooksRequest {}).await.webhooks.remove(0);
            (status.state() == state).then_some(status)
        })
        .await
    }

    /// Waits for the conversation's last event, and returns all that the receiver has accepted.
    async fn wait_for_delivery(&self, conversation: &str) -> Vec<Event> {
        let head = self.supervisor.read_journal(conversation).await.len();
        self.receiver.wait_for_event(conversation, head as u32).await
    }

    async fn retry(&self) {
        self.supervisor.call(RetryWebhookRequest { name: "crm".into() }).await;
    }

    fn reject_text(&self, text: &'static str) {
        self.receiver.answer_with(move |payload| {
            match payload.data.as_ref().and_then(message_text) {
                Some(found) if found == text => StatusCode::INTERNAL_SERVER_ERROR,
                _ => StatusCode::OK,
            }
        });
    }
}

fn texts(events: &[Event]) -> Vec<&str> {
    events.iter().filter_map(message_text).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn each_webhook_gets_the_events_that_it_selects() {
    let site = WebhookSite::start(ServerOptions::default()).await;
    let mut receivers = Vec::new();
    for (name, filter) in
        [("public", ""), ("ends", ", events: [resolved]"), ("pager", ", only_from_rules: true")]
    {
        let receiver = WebhookReceiver::start(Duration::ZERO).await;
        add_webhook(&site.server, name, &format!("url: '{}'{filter}", receiver.url()));
        receivers.push(receiver);
    }
    let rule = "rules: [{ name: page, on: started, do: [{ webhook: pager }] }]";
    site.server.apply_document(rule);
    let is_fired =
        |event: &Event| event.body.as_ref().is_some_and(|b| b.type_name() == "rule_fired");
    let chat = site.start_chat(&["Größe 42?", "Hello?"]).await;
    chat.resolve().await.expect("cannot resolve the chat");
    let id = chat.id().to_owned();
    let journal = site.supervisor.read_journal(&id).await;
    assert!(journal.iter().any(is_fired), "the rule has not fired");

    let select = |is_selected: &dyn Fn(&Event) -> bool| -> Vec<Event> {
        journal.iter().filter(|event| is_selected(event)).cloned().collect()
    };
    let is_resolved =
        |event: &Event| event.body.as_ref().is_some_and(|b| b.type_name() == "resolved");
    for (receiver, expected) in [
        (&site.receiver, journal.clone()),
        (&receivers[0], select(&|event| event.audience() == Audience::Public)),
        (&receivers[1], select(&is_resolved)),
        (&receivers[2], select(&is_fired)),
    ] {
        let last_seq = expected.last().expect("no event is expected").seq;
        assert_eq!(receiver.wait_for_event(&id, last_seq).await[..expected.len()], expected);
    }
    let first = site.receiver.requests().into_iter().find(|r| r.id() == format!("{id}_1"));
    let first = first.expect("the first event has another id");
    assert!(first.is_signed_with(&site.secret));
    assert_eq!((&*first.payload.r#type, &*first.payload.site), ("started", "demo"));
}

#[tokio::test(flavor = "multi_thread")]
async fn rotated_secret_signs_beside_the_previous_one_and_is_shown_nowhere() {
    let site = WebhookSite::start(ServerOptions::default()).await;
    let create = |overlap| {
        let arguments = ["webhooks", "create-secret", "crm", "--expire-previous-in", overlap];
        site.server.run_ctl(&arguments).trim().to_owned()
    };
    let signers = |secrets: &[&String]| -> Vec<bool> {
        assert!(site.server.run_ctl(&["webhooks", "test", "crm"]).contains("accepted"));
        let request = site.receiver.requests().pop().expect("no request has arrived");
        assert_eq!(request.headers["x-key"], "Hkey7Qx");
        secrets.iter().map(|secret| request.is_signed_with(secret)).collect()
    };
    let second = create("1h");
    let headers = json!({ "name": "crm", "headers": { "X-Key": "Hkey7Qx" } });
    site.supervisor.call_json("SetWebhookHeaders", headers).await;
    site.server.apply_document("title: Another title");
    assert_eq!(signers(&[&site.secret, &second]), [true, true]);
    let third = create("0s");
    assert_eq!(signers(&[&site.secret, &second, &third]), [false, false, true]);

    let entries = site.supervisor.call(ListAuditEntriesRequest::default()).await.entries;
    let count =
        |action| entries.iter().filter(|e| e.action == action && e.subject == "crm").count();
    assert_eq!((count("create_webhook_secret"), count("test_webhook")), (3, 2));
    let document = site.server.run_ctl(&["config", "get"]);
    assert!(document.contains("crm") && !document.contains("secret"), "{document}");
    assert!(!document.contains("x-key") && !is_in_data_folder(&site.server, "Hkey7Qx"));
    assert!(!format!("{entries:?}").contains(&third["whsec_".len()..]));
}

#[tokio::test(flavor = "multi_thread")]
async fn rejected_event_holds_up_only_its_conversation_until_it_is_skipped() {
    let site = WebhookSite::start(ServerOptions::default()).await;
    site.reject_text("bad");
    let held = site.start_chat(&["first", "bad", "third"]).await;
    let status = site.wait_for_state(WebhookState::Failing).await;
    assert_eq!((status.failing, &*status.last_error), (1, "the receiver answered with status 500"));
    let cause = status.last_error_cause.as_ref().unwrap();
    assert_eq!((&*cause.code, &*cause.arguments["status"]), ("receiver_status", "500"));
    let other = site.start_chat(&["one", "two"]).await;
    assert_eq!(texts(&site.wait_for_delivery(other.id()).await), ["one", "two"]);
    assert_eq!(texts(&site.receiver.accepted_events(held.id())), ["first"]);
    assert!(site.server.run_ctl(&["webhooks", "list"]).contains("status 500"));

    assert_eq!(site.server.run_ctl_json(&["webhooks", "skip", "crm"])["conversations"], 1);
    assert_eq!(texts(&site.wait_for_delivery(held.id()).await), ["first", "third"]);
    site.wait_for_state(WebhookState::Working).await;

    site.reject_text("nothing");
    site.server.run_ctl(&["webhooks", "replay", "crm", "--from", "1h"]);
    wait_until("the replay of all events", || async {
        let events = site.receiver.accepted_events(held.id());
        texts(&events).ends_with(&["first", "bad", "third"]).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_event_is_repeated_and_is_stuck_after_three_days() {
    let clock = FakeClock::with_error(-4 * 24);
    let mut site = WebhookSite::start(ServerOptions::default().with_clock(&clock)).await;
    site.reject_text("bad");
    let id = site.start_chat(&["bad", "second"]).await.id().to_owned();
    site.wait_for_state(WebhookState::Failing).await;
    site.server.kill();
    clock.set_error(0);
    site.server.start_again().await;
    site.supervisor = site.server.supervisor().await;
    assert_eq!(site.wait_for_state(WebhookState::Stuck).await.stuck, 1);
    let mut rejected = site.receiver.requests();
    rejected.retain(|request| request.status.is_server_error());
    assert!(rejected.len() > 1 && rejected.iter().all(|request| request.id() == rejected[0].id()));

    site.reject_text("nothing");
    assert_eq!(site.server.run_ctl_json(&["webhooks", "retry", "crm"])["conversations"], 1);
    assert_eq!(texts(&site.wait_for_delivery(&id).await), ["bad", "second"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn erased_conversation_delivers_only_its_erasure() {
    let site = WebhookSite::start(ServerOptions::default()).await;
    site.receiver.answer_with(|_| StatusCode::TEMPORARY_REDIRECT);
    let chat = site.start_chat(&["My address is Elm Street 3"]).await;
    site.wait_for_state(WebhookState::Failing).await;
    site.supervisor.call_json("RemoveConversation", json!({ "conversationId": chat.id() })).await;
    assert!(!is_in_data_folder(&site.server, "Elm Street"));
    site.reject_text("nothing");
    site.retry().await;
    let events = site.wait_for_delivery(chat.id()).await;
    let types: Vec<_> = events.iter().filter_map(|e| Some(e.body.as_ref()?.type_name())).collect();
    assert_eq!(types, ["erased"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn body_describes_conversation_and_customer_without_card_numbers() {
    let site = WebhookSite::start(ServerOptions::default()).await;
    let text = "My card is 4242 4242 4242 4242";
    let customer = json!({ "externalId": "4711", "email": "ada@customer.test" });
    let kind = "FIRST_MESSAGE_KIND_FORM";
    let form = json!({ "customer": customer, "kind": kind, "text": text, "subject": text });
    let created = site.supervisor.call_json("CreateConversation", form).await;
    let events = site.wait_for_delivery(created["conversationId"].as_str().unwrap()).await;
    assert_eq!(texts(&events), ["My card is XXXX XXXX XXXX 4242"]);
    let payload = site.receiver.requests().remove(0).payload;
    assert_eq!(created["reference"], payload.conversation.unwrap().reference);
    assert_eq!(payload.customer.unwrap().external_id, "4711");
    site.start_chat(&[text, text]).await;
    assert!(!is_in_data_folder(&site.server, "4242 4242"));
}

#[tokio::test(flavor = "multi_thread")]
async fn removed_message_is_in_no_file_search_result_or_later_webhook() {
    const SECRET: &str = "mpassword7qx";
    let options = ServerOptions::default().with_setting("sessions.snapshot_events", 2);
    let mut site = WebhookSite::start(options).await;
    site.reject_text(SECRET);
    let token = site.server.request_visitor_token().await.token;
    let mut visitor = site.server.connect_with_token(Transport::Grpc, &token).await;
    let start = StartConversation { conversation_id: new_uuid(), ..Default::default() };
    let id = visitor.request_or_panic(start).await.conversation_id;
    let upload = site.server.caller(&token).upload_file(&id, SECRET, SECRET.as_bytes()).await;
    let mut message = new_message(&id, SECRET);
    message.attachment_ids = vec![upload.expect_ok().parse_json_body::<Attachment>().id];
    let seq = visitor.request_or_panic(message.clone()).await.seq;
    site.supervisor
        .call_json("CreateNote", json!({ "conversationId": id, "text": "parcel" }))
        .await;
    let finds = async |text: &str| {
        let found = site.supervisor.call_json("SearchConversations", json!({ "text": text }));
        found.await.to_string().contains(&id)
    };
    wait_until("the index has both", || async { finds("parcel").await.then_some(()) }).await;
    assert!(finds(SECRET).await && is_in_data_folder(&site.server, SECRET));

    site.supervisor.call_json("RemoveMessage", json!({ "conversationId": id, "seq": seq })).await;
    assert!(!is_in_data_folder(&site.server, SECRET));
    let finds_the_rest = || async { (!finds(SECRET).await && finds("parcel").await).then_some(()) };
    wait_until("the index has only the note", finds_the_rest).await;
    let earlier_requests = site.receiver.request_count();
    site.retry().await;
    assert_eq!(texts(&site.wait_for_delivery(&id).await), [""]);
    assert!(!format!("{:?}", &site.receiver.requests()[earlier_requests..]).contains(SECRET));

    site.server.kill_and_restart().await;
    let mut visitor = site.server.connect_with_token(Transport::Grpc, &token).await;
    message.attachment_ids.clear();
    assert_eq!(visitor.request_or_panic(message).await.seq, seq);
    assert!(!is_in_data_folder(&site.server, SECRET));
}

#[tokio::test(flavor = "multi_thread")]
async fn dead_receiver_causes_no_storm_and_loses_nothing() {
    /// The failures before the webhook slows down, and the deliveries that are then under way.
    const FIRST_ATTEMPTS: usize = 64 + 256;
    let site = WebhookSite::start(ServerOptions::default()).await;
    site.receiver.answer_with(|_| StatusCode::SERVICE_UNAVAILABLE);
    let started_at = Instant::now();
    let mut ids = Vec::new();
    for _ in 0..20 {
        let chats = futures::future::join_all((0..18).map(|_| site.start_chat(&["Hello"]))).await;
        ids.extend(chats.iter().map(|chat| chat.id().to_owned()));
    }
    wait_until("two attempts after the first ones", || async {
        (site.receiver.request_count() >= FIRST_ATTEMPTS + 2).then_some(())
    })
    .await;
    let attempts = site.receiver.request_count();
    assert!(attempts <= FIRST_ATTEMPTS + 1 + started_at.elapsed().as_secs() as usize, "{attempts}");

    site.reject_text("nothing");
    site.retry().await;
    for id in &ids {
        site.receiver.wait_for_event(id, 3).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn operator_can_close_this_machine_to_webhooks() {
    let options = ServerOptions::default().with_setting("courier.private_endpoints", "[]");
    let site = WebhookSite::start(options).await;
    let result = site.supervisor.call(TestWebhookRequest { name: "crm".into() }).await;
    assert!(result.error.starts_with("the address is not public"));
    assert_eq!(site.receiver.request_count(), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn unread_replies_are_reported_together_after_an_outage() {
    let site = WebhookSite::start(ServerOptions::default()).await;
    site.receiver.answer_with(|_| StatusCode::BAD_GATEWAY);
    let fields = format!("url: '{}', only_unread_after: 1s", site.receiver.url());
    let secret = add_webhook(&site.server, "crm", &fields);
    let chat = site.start_chat(&["Where is my parcel?"]).await;
    let key = site.server.run_ctl(&["bots", "create", "Shop", "--scope", "conversations_write"]);
    let shop = site.server.caller(key.trim());
    let reply = |text: &str| json!({ "conversationId": chat.id(), "text": text });

    shop.call_json("CreateMessage", reply("Which one?")).await;
    chat.send("The teapot").await.expect("cannot send");
    shop.call_json("CreateMessage", reply("One moment")).await;
    site.wait_for_state(WebhookState::Failing).await;
    let sent = shop.call_json("CreateMessage", reply("It comes today")).await;
    site.receiver.answer_with(|_| StatusCode::OK);
    site.retry().await;

    let seq = sent["seq"].as_u64().expect("the reply has no seq") as u32;
    site.receiver.wait_for_event(chat.id(), seq).await;
    let last = site.receiver.requests().pop().expect("no request has arrived");
    assert_eq!((&*last.payload.r#type, last.payload.unread_count), ("reply_unread", 2));
    assert_eq!(last.id(), format!("{}_{seq}_unread", chat.id()));
    assert!(last.is_signed_with(&secret));
}
