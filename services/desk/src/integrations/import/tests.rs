//! Tests what an import repairs or rejects, a second run, and taking it back.

use super::api::API_SOURCE;
use super::take_back_page;
use crate::shared::test_api::TestApi;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{Command, CommandEnvelope, ConversationSummary};
use frontdesk_core::ids::Seq;
use frontdesk_core::principal::{Audience, Origin};
use frontdesk_proto::v1::{self, ImportOutcome};
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use futures::TryStreamExt as _;
use serde_json::{Value, json};

/// Imports a valid conversation with these fields replaced.
async fn import(api: &TestApi, site: &str, fields: Value) -> v1::ImportResult {
    let mut given = json!({ "externalId": "1", "customer": { "email": "ada@customer.test" } });
    given["messages"] = json!([{ "at": "2025-03-01T09:00:00Z", "text": "Hello" }]);
    given.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    let records = json!({ "records": [{ "conversation": given }] }).to_string();
    let request: v1::ImportRecordsRequest = serde_json::from_str(&records).unwrap();
    let answer = api.call_with(request, |call| {
        (call.caller.site, call.author.at) = (site.parse().unwrap(), SystemClock.now());
    });
    answer.await.unwrap().results.remove(0)
}

async fn read_summary(api: &TestApi, id: &str) -> ConversationSummary {
    api.context
        .sessions
        .read_conversation_summary(id.parse().unwrap(), SystemRight::Maintenance.into())
        .await
        .unwrap()
}

async fn read_messages(api: &TestApi, id: &str) -> Vec<v1::Message> {
    let to_message = |event: v1::Event| match event.body? {
        v1::event::Body::Message(message) => Some(message),
        _ => None,
    };
    let mut messages = Vec::new();
    let mut next_page = Some(Seq::ZERO);
    while let Some(after) = next_page {
        let page = api
            .context
            .sessions
            .scan_event_page(id.parse().unwrap(), Audience::Public, after, SystemRight::Maintenance)
            .await
            .unwrap();
        next_page = page.next_page;
        messages.extend(page.events.into_iter().filter_map(to_message));
    }
    messages
}

async fn touch(api: &TestApi, id: &str) {
    let command = Command::SetTags { tags: vec!["ours".into()], seen_seq: None };
    let envelope =
        CommandEnvelope { conversation: id.parse().unwrap(), origin: Origin::System, command };
    api.context.sessions.submit_command(envelope).await.unwrap();
}

fn answered_and_resolved() -> Value {
    let at = "2025-03-02T09:00:00Z";
    let messages = json!([
        { "at": "2025-03-01T09:00:00Z", "text": "Hello" },
        { "at": at, "text": "Private", "note": true },
        { "at": at, "text": "Answer", "agent": { "name": "Kim" } },
    ]);
    json!({ "messages": messages, "resolvedAt": at, "tags": ["theirs"], "rating": 5 })
}

#[tokio::test]
async fn only_a_persons_reply_ends_the_wait() {
    let api = TestApi::start().await;
    let asked_at = "2025-03-01T09:00:00Z";
    let question = json!({ "at": asked_at, "text": "Hello" });
    let reply = |bot: bool| {
        let agent = json!({ "name": "Kim", "bot": bot });
        json!({ "at": "2025-03-02T09:00:00Z", "text": "Soon", "agent": agent })
    };

    for (id, mut fields, is_waiting) in [
        ("person", json!({ "messages": [question, reply(false)] }), false),
        ("bot", json!({ "messages": [question, reply(true)] }), true),
        ("stated", json!({ "messages": [question, reply(false)], "waitingSince": asked_at }), true),
    ] {
        // The reply comes with the first run, with a second one, or after somebody has added a tag.
        for run in ["first", "second", "touched"] {
            fields["externalId"] = format!("{id} {run}").into();
            if run != "first" {
                let earlier = json!({ "externalId": fields["externalId"] });
                let earlier = import(&api, "demo", earlier).await;
                if run == "touched" {
                    touch(&api, &earlier.id).await;
                }
            }

            let result = import(&api, "demo", fields.clone()).await;

            let request = read_summary(&api, &result.id).await.request;
            let is_waiting = is_waiting && (id, run) != ("stated", "touched");
            let expected = is_waiting.then_some(request.opened_at());
            assert_eq!(request.unanswered_since(), expected, "{id} {run}");
        }
    }
}

#[tokio::test]
async fn rejected_conversation_leaves_no_customer() {
    let api = TestApi::start().await;
    for (fields, problem) in
        [(json!({ "messages": [] }), "no message"), (json!({ "externalId": "" }), "1 to 255")]
    {
        let result = import(&api, "demo", fields).await;
        assert!(result.problem.contains(problem), "{problem}: {result:?}");
    }
    assert_eq!(api.call(v1::ListCustomersRequest::default()).await.unwrap().customers, []);
}

#[tokio::test]
async fn odd_field_gives_a_warning_and_a_second_run_adds_nothing() {
    let api = TestApi::start().await;
    let at = "2025-01-01T00:00:00Z";
    let long = "ä".repeat(20_000);
    for (mut fields, field) in [
        (json!({ "resolvedAt": "2999-01-01T00:00:00Z" }), "resolved_at"),
        (json!({ "messages": [{ "text": "Hi" }] }), "at"),
        (json!({ "messages": [{ "at": at, "text": long }] }), "text"),
        (json!({ "messages": [{ "at": at, "files": [{ "name": "lost" }] }] }), "files"),
        (json!({ "customer": { "email": "nobody" } }), "customer.email"),
        (json!({ "customer": { "name": long } }), "customer.name"),
        (json!({ "subject": long }), "subject"),
        (json!({ "tags": Vec::from_iter('a'..='z') }), "tags"),
        (json!({ "fields": { "Order number": "7", "Story": long } }), "fields"),
        (json!({ "attributes": { "": "x" } }), "attributes"),
        (json!({ "rating": 261 }), "rating"),
        (json!({ "nps": 11 }), "nps"),
        (json!({ "outcome": "OUTCOME_ERASED", "resolvedAt": at }), "outcome"),
        (json!({ "live": true }), "live"),
        (json!({ "answerDueAt": at }), "answer_due_at"),
        (json!({ "queue": "missing" }), "queue"),
    ] {
        fields["externalId"] = field.into();

        let result = import(&api, "demo", fields.clone()).await;

        assert_eq!(result.outcome(), ImportOutcome::Imported, "{field}: {result:?}");
        assert!(result.warnings[0].starts_with(field), "{field}: {result:?}");
        assert_eq!(import(&api, "demo", fields).await.outcome(), ImportOutcome::Exists, "{field}");
    }
}

#[tokio::test]
async fn files_are_joined_from_parts_and_spread_over_messages() {
    let api = TestApi::start().await;
    let mut parts = Vec::new();
    for content in ["one ", "two"] {
        parts.push(
            api.call(v1::UploadImportPartRequest { content: content.into() })
                .await
                .unwrap()
                .part_id,
        );
    }
    let files = vec![json!({ "name": "a.txt", "url": "https://old/a", "partIds": parts }); 11];
    let text = "See ![](https://old/a) and ![](https://old/ab)";

    let result =
        import(&api, "demo", json!({ "messages": [{ "text": text, "files": files }] })).await;

    let messages = read_messages(&api, &result.id).await;
    assert_eq!(messages[0].text, "See [a.txt] and ![](https://old/ab)");
    let id = messages[1].attachments[0].id.parse().unwrap();
    let file = api.context.files.open_file(&"demo".parse().unwrap(), id).await.unwrap().unwrap();
    assert_eq!(file.chunks.try_collect::<Vec<_>>().await.unwrap().concat(), b"one two");
}

#[tokio::test]
async fn later_run_brings_a_missing_file_once() {
    let api = TestApi::start().await;
    let upload = v1::UploadImportPartRequest { content: "late".into() };
    let part = api.call(upload).await.unwrap().part_id;

    for (part, stored) in [("lost", 0), ("lost", 0), (part.as_str(), 1), (part.as_str(), 0)] {
        let messages = json!([{ "files": [{ "name": "a.txt", "partIds": [part] }] }]);
        assert_eq!(import(&api, "demo", json!({ "messages": messages })).await.files, stored);
    }
}

#[tokio::test]
async fn question_of_another_customer_waits_in_a_conversation_of_its_own() {
    let account = |id: &str| json!({ "externalId": id, "email": "ada@customer.test" });
    let messages = json!([
        { "at": "2025-03-01T09:00:00Z", "text": "Hello" },
        { "at": "2025-03-02T09:00:00Z", "text": "Where is my order?" },
    ]);
    for (first, second, is_same_customer) in [
        (account("a"), account("a"), true),
        (account("a"), account("b"), false),
        (account("a"), json!({ "customerId": uuid::Uuid::now_v7().to_string() }), false),
        (json!({ "email": "ada@customer.test" }), json!({ "email": "bob@customer.test" }), false),
    ] {
        let api = TestApi::start().await;
        let old = import(&api, "demo", json!({ "customer": first })).await.id;
        let later = json!({ "customer": second, "messages": messages });

        let new = import(&api, "demo", later.clone()).await.id;
        let third_run = import(&api, "demo", later).await;

        assert_eq!((third_run.outcome(), &third_run.id), (ImportOutcome::Exists, &new));
        assert_eq!(new == old, is_same_customer);
        for id in [&old, &new] {
            assert_eq!(read_messages(&api, id).await.len(), 1 + usize::from(is_same_customer));
        }
        assert_eq!(read_messages(&api, &new).await.last().unwrap().text, "Where is my order?");
        assert!(read_summary(&api, &new).await.request.unanswered_since().is_some());
    }
}

#[tokio::test]
async fn second_run_notices_a_changed_value_and_a_message_that_became_private() {
    let api = TestApi::start().await;
    import(&api, "demo", json!({ "fields": { "注文": "12" } })).await;
    let messages = json!([{ "at": "2025-03-01T09:00:00Z", "text": "Hello", "note": true }]);

    let result =
        import(&api, "demo", json!({ "fields": { "注文": "21" }, "messages": messages })).await;

    assert_eq!(result.messages, 1);
    assert!(result.warnings.concat().contains("has become private"));
}

#[tokio::test]
async fn message_that_became_private_is_replaced_by_one_note() {
    let api = TestApi::start().await;
    let with_answer = |is_note: bool| {
        let agent = json!({ "name": "Kim" });
        json!({ "messages": [
            { "at": "2025-03-01T09:00:00Z", "text": "Hello" },
            { "at": "2025-03-01T09:05:00Z", "text": "A fraud?", "agent": agent, "note": is_note },
        ] })
    };
    let id = import(&api, "demo", with_answer(false)).await.id;

    let second = import(&api, "demo", with_answer(true)).await;
    let third = import(&api, "demo", with_answer(true)).await;

    assert_eq!(
        [second.outcome(), third.outcome()],
        [ImportOutcome::Updated, ImportOutcome::Exists]
    );
    let messages = read_messages(&api, &id).await;
    assert_eq!(Vec::from_iter(messages.iter().map(|one| &*one.text)), ["Hello", ""]);
    *api.chats.role.page_length.lock() = 100;
    let reading = api.context.sessions.scan_event_page(
        id.parse().unwrap(),
        Audience::Internal,
        Seq::ZERO,
        SystemRight::Maintenance,
    );
    let mut notes = Vec::new();
    for event in reading.await.unwrap().events {
        if let Some(v1::event::Body::Note(note)) = event.body {
            notes.push(note.text);
        }
    }
    assert_eq!(notes, ["A fraud?"]);
}

#[tokio::test]
async fn imported_email_is_split_off_without_gaining_evidence() {
    let api = TestApi::start().await;
    let conversation_id = import(&api, "demo", json!({ "channel": "email" })).await.id;

    let request =
        v1::SplitConversationRequest { conversation_id, seqs: vec![2], ..Default::default() };
    let split = read_summary(&api, &api.call(request).await.unwrap().conversation_id).await;

    assert!(split.is_read_only_by_email && split.reader_history.lacks_verified_message);
}

#[tokio::test]
async fn second_run_appends_in_silence_and_spares_our_changes() {
    for (is_touched, tag) in [(false, "theirs"), (true, "ours")] {
        let api = TestApi::start().await;
        let id = import(&api, "demo", json!({})).await.id;
        if is_touched {
            touch(&api, &id).await;
        }

        let second = import(&api, "demo", answered_and_resolved()).await;
        let third = import(&api, "demo", answered_and_resolved()).await;

        assert_eq!((second.messages, third.outcome()), (2, ImportOutcome::Exists));
        let messages = read_messages(&api, &id).await;
        assert_eq!(Vec::from_iter(messages.iter().map(|one| &*one.text)), ["Hello", "Answer"]);
        assert_eq!(messages[1].delivery, None);
        let summary = read_summary(&api, &id).await;
        assert_eq!((&*summary.tags[0], summary.phase.is_open_and_not_live()), (tag, is_touched));
        let mark = summary.ticket.import.unwrap();
        let loud = (1..=summary.head_seq.get()).filter(|seq| !mark.is_silent(Seq::new(*seq)));
        assert_eq!(loud.count(), usize::from(is_touched));
    }
}

#[tokio::test]
async fn reply_of_a_second_run_stops_the_timer() {
    let api = TestApi::start().await;
    let id = import(&api, "demo", json!({ "answerDueAt": "2100-01-01T00:00:00Z" })).await.id;
    assert!(read_summary(&api, &id).await.next_timer_at().is_some());

    import(&api, "demo", json!({ "messages": answered_and_resolved()["messages"] })).await;

    assert_eq!(read_summary(&api, &id).await.next_timer_at(), None);
}

#[tokio::test]
async fn question_of_a_second_run_starts_no_alarm_in_a_touched_conversation() {
    let api = TestApi::start().await;
    let id = import(&api, "demo", json!({})).await.id;
    touch(&api, &id).await;
    let messages = json!([
        { "at": "2025-03-01T09:00:00Z", "text": "Hello" },
        { "at": "2025-03-02T09:00:00Z", "text": "Where is my order?" },
    ]);

    assert_eq!(import(&api, "demo", json!({ "messages": messages })).await.messages, 1);

    assert!(read_summary(&api, &id).await.alarm_tracker.is_wait_inherited);
}

#[tokio::test]
async fn taking_back_spares_touched_conversations_and_allows_a_new_import() {
    let api = TestApi::start().await;
    let site = "demo".parse().unwrap();
    let untouched = import(&api, "demo", json!({})).await.id;
    import(&api, "demo", answered_and_resolved()).await;
    touch(&api, &import(&api, "demo", json!({ "externalId": "2" })).await.id).await;

    let of_other_source = take_back_page(&api.context, &site, "other", None).await.unwrap();
    let page = take_back_page(&api.context, &site, API_SOURCE, None).await.unwrap();

    assert_eq!((of_other_source.removed, page.removed, page.kept), (0, 1, 1));
    assert!(read_summary(&api, &untouched).await.erased);
    assert_eq!(import(&api, "demo", json!({})).await.outcome(), ImportOutcome::Imported);
    assert_eq!(import(&api, "demo", json!({})).await.outcome(), ImportOutcome::Exists);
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
    let newer = json!({ "externalId": "2" });
    assert_eq!(import(&api, "demo", newer).await.outcome(), ImportOutcome::Erased);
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
