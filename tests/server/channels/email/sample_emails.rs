//! The mails in `samples`, each of which some support desk has got wrong. Those that need an answer
//! are in `answers_by_email.rs`. Their dates lie far ahead, because an old mail fires no rules.

use super::over_http::EmailPoster;
use super::{Supervisor, compose_email};
use crate::server::is_in_data_folder;
use frontdesk_proto::v1::SenderCheck;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::{ServerOptions, TestServer};
use serde_json::json;

const SITE: &str = "
queues: [{ name: general }, { name: billing }]
email:
  sender_address: support@example.com
  addresses: [{ address: support@example.com }, { address: billing@example.com, queue: billing }]
";
const RULES: &str = "
questions:
  - { name: stars, kind: stars, text: { en: 'How was it?' } }
  - name: menu
    kind: choice
    text: { en: Choose }
    choices: [{ name: a, label: { en: A } }, { name: b, label: { en: B } }]
rules:
  - { name: thanks, on: started, do: [{ message: { en: Thanks } }, { ask: menu }] }
  - { name: refund, on: started, when: { text: [refund] }, do: [{ tag: refund }] }
  - name: buyer
    on: started
    when: { attributes: { sender_domain: [buyer.example.com] } }
    do: [{ tag: buyer }]
  - { name: survey, on: resolved, do: [{ ask: stars }] }
";

pub(crate) async fn start_shop(options: ServerOptions, rules: &str) -> TestServer {
    crate::server::channels::email::outgoing::start_server_with_document(
        options,
        &format!("{SITE}{rules}"),
    )
    .await
}

pub(crate) fn read_sample(name: &str) -> Vec<u8> {
    let path = format!("server/channels/email/samples/{name}.eml");
    std::fs::read(path).expect("cannot read the sample")
}

impl EmailPoster<'_> {
    pub(crate) async fn post_sample(&self, expected: &str, name: &str) -> String {
        let (outcome, conversation) = self.post_email(&read_sample(name)).await;
        assert_eq!(outcome, expected, "{name}");
        conversation
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn first_emails_keep_their_customer_and_their_text() {
    let server = start_shop(ServerOptions::default(), "").await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let steps = "Step 3 fails.\n1. Open the app\n2. Sign in\n3. Pay\ntotal:\n  net: 10\n  tax: 2";
    for (sample, name, mailbox, text) in [
        ("form-with-own-address", "Tova Lind", "tova.lind", "Please call me about a bulk order."),
        ("through-a-group", "Pia Rowan", "pia.rowan", "I was charged twice."),
        ("latin1-without-charset", "Jörg Weiß", "joerg.weiss", "Die Tür schließt nicht. Größe 42."),
        (
            "plain-part-is-a-stub",
            "Ruben Ash",
            "ruben.ash",
            "Please cancel order 7731 before it ships.",
        ),
        (
            "signed-opaque",
            "Sana Wirth",
            "sana.wirth",
            "Please change our billing address to Quay 4.",
        ),
        ("comma-in-name", "Falk, Jonas", "jonas.falk", "Is the red chair in stock?"),
        ("numbered-list-and-code", "Lio Park", "lio.park", steps),
    ] {
        let id = poster.post_sample("started", sample).await;
        let message = supervisor.read_messages(&id).await.remove(0);
        assert_eq!((&*message.text, message.attachments.len()), (text, 0));
        let state = supervisor.wait_for_conversation(text).await;
        assert_eq!(state.email_address, format!("{mailbox}@example.com"));
        assert_eq!(state.visitor.expect("there is no visitor").name, name);
        let origin = message.origin.expect("it came by mail");
        let facts = origin.email.as_ref().expect("it came by mail");
        assert!(!origin.may_be_robot && !facts.subject.contains('\u{fffd}'), "{origin:?}");
        let original = supervisor.caller.download_file(&facts.original_id).await;
        assert_eq!(original.body, read_sample(sample));
    }
    let id = poster.post_sample("started", "icons-push-out-the-file").await;
    assert_eq!(supervisor.read_messages(&id).await[0].attachments[0].name, "receipt.txt");
    poster.post_sample("robot", "null-sender-from-postfix").await;
    assert_eq!(supervisor.list_kept_out().await, ["bounce"]);

    let removal = json!({ "conversationId": id, "seq": 2 });
    supervisor.caller.call_json("RemoveMessage", removal).await;
    let card = "4242 4242 4242 4242";
    poster.expect_outcome("started", &compose_email("a@b.example", "card@x", "", card)).await;
    let parts = format!("--b\n\n{card}\n--b\nContent-Type: text/html\n\nOther words\n--b--");
    let header = "Content-Type: multipart/alternative; boundary=b\n";
    poster.expect_outcome("started", &compose_email("a@b.example", "two@x", header, &parts)).await;
    let long = format!("{card}\n{}Please cancel", "A line of the log\n".repeat(3_000));
    poster.expect_outcome("started", &compose_email("a@b.example", "long@x", "", &long)).await;
    assert!(is_in_data_folder(&server, "Please cancel"), "the end of a long text is kept");
    assert!(!is_in_data_folder(&server, "Paid: 49 EUR") && !is_in_data_folder(&server, card));
}

#[tokio::test(flavor = "multi_thread")]
async fn history_is_folded_and_only_a_colleague_in_cc_joins() {
    let options =
        ServerOptions::default().with_setting("courier.trust_authentication_results", true);
    let server = start_shop(options, "").await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let id = poster.post_sample("started", "first-mail").await;
    let office = "I am her colleague. Please send the new lamp to our office.";
    for (sample, text, fact, words) in [
        ("reply-from-cc", office, "colleague", "Ivo Brandt"),
        ("answers-inside-outlook-quote", "My answers are below.", "foldedText", "A new lamp."),
        ("forward-in-reply-quoted", "The carrier admits it, see here.", "foldedText", "55812"),
        ("own-quotation-at-the-end", "Your return page shows this message", "foldedText", "R-17"),
        ("wrapped-attribution", "Danke, das passt.", "foldedText", "schrieb am"),
    ] {
        assert_eq!(poster.post_sample("continued", sample).await, id);
        let message = supervisor.read_messages(&id).await.pop().expect("there is no message");
        assert_eq!(message.text, text);
        let facts = json!(message.origin.expect("it came by mail").email);
        assert!(facts[fact].as_str().is_some_and(|text| text.contains(words)), "{sample}");
    }

    let ivo = "ivo.brandt@example.com";
    let mara = "mara.quill@example.com";
    for (from, message_id, headers) in [
        ("eve@evil.test", "stranger@x", format!("Cc: {mara}\n")),
        (ivo, "private@x", String::new()),
        (ivo, "forged@x", format!("Cc: {mara}\nAuthentication-Results: mx; dmarc=fail\n")),
    ] {
        let headers = format!("{headers}In-Reply-To: <case-00@example.com>\n");
        poster.expect_outcome("started", &compose_email(from, message_id, &headers, "Hi")).await;
    }

    let claim = format!("Authentication-Results: mx; dmarc=pass\nReply-To: {mara}\n");
    let id = poster
        .expect_outcome("started", &compose_email("eve@evil.test", "claim@x", &claim, "Hi"))
        .await;
    let origin = supervisor.read_messages(&id).await.remove(0).origin.expect("it came by mail");
    assert_eq!((&*origin.sender, origin.sender_check()), (mara, SenderCheck::Claimed));
}

#[tokio::test(flavor = "multi_thread")]
async fn rules_see_subject_and_sender_and_answer_no_machine_or_old_email() {
    let server = start_shop(ServerOptions::default(), RULES).await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    for (sample, answer, tag) in [
        ("from-a-ticket-system", "", "buyer"),
        ("old-mail-imported", "", ""),
        ("order-number-only-in-subject", "Thanks", "refund"),
    ] {
        let messages = supervisor.read_messages(&poster.post_sample("started", sample).await).await;
        assert_eq!(String::from_iter(messages[1..].iter().map(|m| &*m.text)), answer, "{sample}");
        assert_eq!(supervisor.wait_for_conversation(&messages[0].text).await.tags.concat(), tag);
    }
    wait_until("the search finds the subject", || async {
        let found =
            supervisor.caller.call_json("SearchConversations", json!({ "text": "884213" })).await;
        found.to_string().contains("Refund for order").then_some(())
    })
    .await;

    let id = poster.post_sample("started", "first-mail").await;
    poster.post_sample("continued", "menu-choice-by-mail").await;
    supervisor.connect().await.resolve_conversation(&id).await;
    wait_until("the survey follows the time for Undo", || async {
        let events =
            supervisor.caller.call_json("ListEvents", json!({ "conversationId": id })).await;
        events.to_string().contains("QUESTION_KIND_STARS").then_some(())
    })
    .await;
    poster.post_sample("continued", "rating-by-mail").await;
    let lines = supervisor.read_lines(&id).await;
    assert!(!lines.iter().any(|line| line == "reopened" || line.contains("Choose")), "{lines:?}");
    assert_eq!(supervisor.wait_for_conversation(&lines[0]).await.rating, 5);
}

#[tokio::test(flavor = "multi_thread")]
async fn email_to_two_teams_reaches_both_and_is_found_by_their_addresses() {
    let server = start_shop(ServerOptions::default(), "").await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let email = "From: a@b.example\nTo: support@example.com\nCc: billing@example.com\n\nTwice";

    let id = poster.expect_outcome("started", email).await;
    poster.expect_outcome("duplicate", email).await;

    let origin = supervisor.read_messages(&id).await.remove(0).origin;
    let facts = origin.and_then(|origin| origin.email).expect("it came by email");
    assert_eq!(facts.also_to, ["billing@example.com"]);
    wait_until("the search finds the conversations of both queues", || async {
        let search = json!({ "text": "billing@example.com" });
        let found = supervisor.caller.call_json("SearchConversations", search).await.to_string();
        (found.contains(r#""queue":"general""#) && found.contains(r#""queue":"billing""#))
            .then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn team_that_a_later_email_adds_gets_one_conversation() {
    let server = start_shop(ServerOptions::default(), "").await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let first = compose_email("a@b.example", "1@x", "Cc: support@example.com\n", "Hi");
    let id = poster.expect_outcome("started", &first).await;

    let headers = "In-Reply-To: <1@x>\nCc: support@example.com, billing@example.com\n";
    for message_id in ["2@x", "3@x"] {
        let email = compose_email("a@b.example", message_id, headers, "Charged twice");
        poster.expect_outcome("continued", &email).await;
    }

    let events = supervisor.caller.call_json("ListEvents", json!({ "conversationId": id })).await;
    assert_eq!(events.to_string().matches("LINK_KIND_SPLIT_INTO").count(), 1, "{events}");
}

#[tokio::test(flavor = "multi_thread")]
async fn site_may_keep_card_numbers_until_their_conversation_is_removed() {
    let server = start_shop(ServerOptions::default(), "keep_card_numbers: true").await;
    let supervisor = Supervisor::sign_in(&server).await;
    let card = "4242 4242 4242 4242";
    let email = compose_email("a@b.example", "card@x", "", card);
    let id = EmailPoster::new(&server).expect_outcome("started", &email).await;
    let customer = json!({ "customerId": "email=a@b.example" });
    let record = supervisor.caller.call_json("GetCustomer", customer.clone()).await;
    assert_eq!(supervisor.read_lines(&id).await, [card]);

    supervisor.caller.call_json("RemoveConversation", json!({ "conversationId": id })).await;

    wait_until("the number is in no file", || async {
        (!is_in_data_folder(&server, card)).then_some(())
    })
    .await;
    let kept = supervisor.caller.call_json("GetCustomer", customer).await;
    assert_eq!(kept["addresses"], record["addresses"]);
}
