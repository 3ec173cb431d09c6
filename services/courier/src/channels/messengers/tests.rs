//! Tests the engine's codes, and its rules that need days to pass.

use super::{ChannelEngine, ChannelItem, IncomingMessage, links};
use crate::channels::email::incoming::link_tests::{build_context, start_chat_that_claims_ada};
use crate::shared::conversations::visitor_origin;
use frontdesk_conversation::Command;
use frontdesk_core::ids::AttachmentId;
use frontdesk_core::principal::Origin;
use frontdesk_core::visitor_ids::email_visitor_id;
use frontdesk_desk_core::channels::messengers::ChannelConfig;
use frontdesk_desk_fakes::TestSite;
use frontdesk_fakes::{TestClock, at_second, demo_site};

const DAY: u64 = 86_400;

#[tokio::test]
async fn codes_expire_and_a_week_ends_a_conversation_but_not_the_check_for_repeats() {
    let clock = TestClock::stopped_at(at_second(0));
    let site = demo_site();
    let mut config = TestSite::default().config;
    let (context, roles, _folder) = build_context(clock.clone());
    config.channels.push(ChannelConfig {
        name: "own".into(),
        kind: "generic".into(),
        ..Default::default()
    });
    context.store.put_site_if_unchanged(config, 0).await.unwrap();
    let channel = ChannelEngine::new(&context).unwrap().find_channel(&site, "own").await.unwrap();
    let write = async |second, id: &str| {
        clock.set(at_second(second));
        let sender = "ada".into();
        let id = id.into();
        let text = "Hello".into();
        let message = IncomingMessage { sender, id, text, ..Default::default() };
        channel.receive_items(vec![ChannelItem::Message(message)], false).await.unwrap();
        let thread = channel.find_thread("ada").await.unwrap().unwrap();
        let history = channel.read_latest_history(thread.conversation).await.unwrap();
        (thread, history.received_messages().count())
    };
    let (old, _) = write(0, "first").await;
    let ada = visitor_origin(&site, old.visitor, "");
    roles.sessions.apply_command(old.conversation, &ada, &Command::RESOLVE).unwrap();
    assert_eq!(write(7 * DAY - 1, "first").await, (old, 1));
    for (id, count) in [("first", 0), ("second", 1), ("first", 1)] {
        let (new, stored) = write(7 * DAY, id).await;
        assert_eq!(
            (new.visitor, new.earlier, stored),
            (old.visitor, Some(old.conversation), count)
        );
    }

    let early = links::create_customer_code(&context, &site, old.conversation).await.unwrap();
    let command = Command::RequestTranscript {
        client_msg_id: "transcript".parse().unwrap(),
        email: "eve@example.com".into(),
    };
    roles.sessions.apply_command(old.conversation, &Origin::System, &command).unwrap();
    let used = links::use_customer_code(&context, &site, &early, old.visitor).await;
    assert!(used.is_err(), "the code has outlasted a change of the readers");

    let code = links::create_customer_code(&context, &site, old.conversation).await.unwrap();
    let file = links::create_file_code(&context, &site, AttachmentId::from_uuid(uuid::Uuid::max()));
    for age in [DAY - 1, DAY, 30 * DAY - 1, 30 * DAY] {
        clock.set(at_second(7 * DAY + age));
        let used = links::use_customer_code(&context, &site, &code, old.visitor).await;
        assert_eq!(used.is_ok(), age < DAY);
        assert_eq!(links::open_file_link(&context, &site, &file).is_ok(), age < 30 * DAY);
    }
}

#[tokio::test]
async fn code_of_a_chat_does_not_join_the_owner_of_its_typed_address() {
    let (context, roles, _folder) = build_context(TestClock::stopped_at(at_second(0)));
    let site = demo_site();
    let chat = start_chat_that_claims_ada(&context, &roles).await;
    let code = links::create_customer_code(&context, &site, chat).await.unwrap();

    for (address, joins) in [("ada@customer.test", false), ("kim@customer.test", true)] {
        let user = email_visitor_id(&site, address);
        let used = links::use_customer_code(&context, &site, &code, user).await;
        assert_eq!(used.is_ok(), joins, "{used:?}");
    }
}

#[tokio::test]
async fn changed_number_joins_neither_its_last_owner_nor_the_next_owner_of_the_old_one() {
    let clock = TestClock::stopped_at(at_second(0));
    let mut config = TestSite::default().config;
    let (context, roles, _folder) = build_context(clock.clone());
    config.channels.push(ChannelConfig {
        name: "own".into(),
        kind: "generic".into(),
        ..Default::default()
    });
    context.store.put_site_if_unchanged(config, 0).await.unwrap();
    let channel =
        ChannelEngine::new(&context).unwrap().find_channel(&demo_site(), "own").await.unwrap();
    let write = async |sender: &str, id: &str| {
        let message = IncomingMessage {
            sender: sender.into(),
            id: id.into(),
            text: "Hello".into(),
            ..Default::default()
        };
        channel.receive_items(vec![ChannelItem::Message(message)], false).await.unwrap();
        let thread = channel.find_thread(sender).await.unwrap().unwrap();
        let summary = roles.sessions.summary(thread.conversation);
        let record = context.store.link_customer(&summary, &[]).await.unwrap().unwrap();
        (summary, record.id)
    };
    let (of_kim, kim) = write("+2", "a").await;
    clock.set(at_second(90 * DAY));
    let (of_ben, ben) = write("+1", "b").await;

    channel.receive_alias("+1", "+2").await.unwrap();
    let (of_ada, ada) = write("+1", "c").await;
    channel.receive_alias("+1", "+2").await.unwrap();

    assert_eq!([write("+2", "d").await.1, write("+1", "e").await.1], [ben, ada]);
    assert!(ada != ben && ben != kim);
    for (summary, to, expected) in [
        (&of_kim, "+2", true),
        (&of_ben, "+1", true),
        (&of_ben, "+2", false),
        (&of_ada, "+1", false),
    ] {
        assert_eq!(channel.is_former_address(summary, to).await, Ok(expected), "{to}");
    }
}
