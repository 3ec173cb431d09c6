//! Tests the emails that depend on events from before the subscriber's cursor.

use super::dev_mailbox::DevMailbox;
use super::mailer::{EmailTransport, Mailer};
use super::subscriber::EmailSubscriber;
use crate::channels::email::incoming::link_tests::build_context;
use crate::follow::{BatchOutcome, EventBatch, NextCall, Subscriber as _};
use frontdesk_conversation::{Command, ContactDetails};
use frontdesk_core::principal::{Origin, UserRole};
use frontdesk_desk_fakes::TestSite;
use frontdesk_fakes::{TestClock, at_minute, new_message, test_agent_id, test_principal};
use std::sync::Arc;
use uuid::Uuid;

const ADA: &str = "ada@customer.example";

#[tokio::test]
async fn unread_reply_in_a_chat_is_emailed_once_when_the_address_comes_later() {
    let clock = TestClock::stopped_at(at_minute(100));
    let (mut context, roles, _folder) = build_context(clock.clone());
    Arc::make_mut(&mut context.settings).public_url = "https://chat.example".into();
    let mut site = TestSite::default().config;
    Arc::make_mut(&mut site.email).sender_address = Some("support@shop.example".parse().unwrap());
    context.store.put_site_if_unchanged(site.clone(), 0).await.unwrap();
    let client = context.settings.build_outbound_client().unwrap();
    let transport = EmailTransport::DevMailbox(DevMailbox::default());
    let subscriber = EmailSubscriber(Arc::new(Mailer::new(context, transport, client)));
    let EmailTransport::DevMailbox(mailbox) = &subscriber.0.transport else { panic!("no mailbox") };

    // The visitor may leave an address only while the chat waits, so the agent must be gone.
    let sessions = &roles.sessions;
    let visitor = test_principal(UserRole::Visitor, Uuid::max());
    let id = sessions.start_conversation(&visitor);
    let apply =
        |origin: Origin, command: Command| sessions.apply_command(id, &origin, &command).unwrap();
    let visitor = Origin::Client(visitor);
    let agent = test_agent_id();
    let ana = Origin::Client(test_principal(UserRole::Agent, agent.as_uuid()));
    apply(Origin::System, Command::Accept { offer: sessions.offer_to_agent(id, agent), agent });
    apply(ana.clone(), new_message("Welcome to our shop"));
    apply(visitor.clone(), new_message("Where is my parcel"));
    apply(ana, new_message("It comes tomorrow"));
    apply(Origin::System, Command::AgentLost { agent });
    let cursor = sessions.summary(id).head_seq;
    let contact = ContactDetails { email: ADA.into(), phone: "".into(), text: "".into() };
    apply(visitor, Command::ProvideContact(contact));

    let batch = EventBatch {
        site: Arc::new(site),
        summary: Arc::new(sessions.summary(id)),
        cursor,
        events: sessions.events(id).split_off(cursor.get() as usize),
        has_more: false,
        kept: None,
        may_stay_unsaved: false,
        head: sessions.summary(id).head_seq,
        attempts: 0,
        failing_since: None,
        now: at_minute(100),
    };
    let early = subscriber.handle_events(&batch).await;
    assert!(early.cursor <= cursor, "the event with the address must come again");
    assert_eq!(early.next, NextCall::At(at_minute(110)));
    assert!(mailbox.list_emails().is_empty());

    // The second call is the repeat after a crash.
    clock.set(at_minute(110));
    let batch = EventBatch { now: at_minute(110), ..batch };
    for _ in 0..2 {
        assert_eq!(subscriber.handle_events(&batch).await, BatchOutcome::done(&batch));
    }

    let emails = mailbox.list_emails();
    let [email] = &emails[..] else { panic!("{} emails", emails.len()) };
    assert_eq!(email.to, ADA);
    assert!(
        email.html.contains("It comes tomorrow") && !email.html.contains("Welcome to our shop")
    );
}
