//! Chats of visitors in the fake `sessions`, at times that a test sets.

use crate::tests::demo_site_id;
use frontdesk_conversation::{
    Command, ContactDetails, MessageOrigin, ReceivedMessage, StartRequest,
};
use frontdesk_core::addresses::{EMAIL_CHANNEL, SenderCheck};
use frontdesk_core::ids::{ConversationId, VisitorId};
use frontdesk_core::principal::{Origin, UserRole};
use frontdesk_core::time::Timestamp;
use frontdesk_core::visitor_ids::email_visitor_id;
use frontdesk_fakes::{Calls, FakeEngine, FakeSessions, TestClock, start_request, test_principal};
use std::sync::Arc;
use uuid::Uuid;

pub(crate) struct TestChats {
    pub(crate) role: Arc<FakeSessions>,
    pub(crate) clock: Arc<TestClock>,
    pub(crate) calls: Arc<Calls>,
}

impl TestChats {
    pub(crate) fn new() -> Self {
        let clock = TestClock::stopped_at(Timestamp::ZERO);
        let engine = FakeEngine::new(clock.clone());
        Self { role: engine.sessions, clock, calls: engine.calls }
    }

    pub(crate) fn start_conversation(&self, visitor: VisitorId, email: &str) -> ConversationId {
        self.start_conversation_with(visitor, |start| {
            start.attributes.insert("email".into(), email.into());
        })
    }

    pub(crate) fn start_conversation_with(
        &self,
        visitor: VisitorId,
        adapt: impl FnOnce(&mut StartRequest),
    ) -> ConversationId {
        let id = ConversationId::from_uuid(Uuid::now_v7());
        let mut start = start_request("general");
        adapt(&mut start);
        self.apply_visitor_command(id, visitor, &Command::Start(Box::new(start)));
        id
    }

    /// Starts a conversation of the address's owner.
    pub(crate) fn receive_email(
        &self,
        from: &str,
        sender_check: SenderCheck,
        queue: &str,
    ) -> ConversationId {
        let origin = MessageOrigin {
            channel: EMAIL_CHANNEL.into(),
            external_id: "".into(),
            sender: from.into(),
            sender_check,
            may_be_robot: false,
            ..Default::default()
        };
        let email = ReceivedMessage {
            client_msg_id: "email".parse().unwrap(),
            text: "Where is my parcel?".into(),
            attachments: Vec::new(),
            origin,
            start: Some(start_request(queue)),
            company: None,
            customer_name: None,
            contact: Some(ContactDetails { email: from.into(), phone: "".into(), text: "".into() }),
        };

        let id = ConversationId::from_uuid(Uuid::now_v7());
        let visitor = email_visitor_id(&demo_site_id(), from);
        self.apply_visitor_command(id, visitor, &Command::ReceiveMessage(email.into()));
        id
    }

    pub(crate) fn resolve_conversation(&self, id: ConversationId, visitor: VisitorId) {
        self.apply_visitor_command(id, visitor, &Command::RESOLVE);
    }

    pub(crate) fn rate_conversation(&self, id: ConversationId, visitor: VisitorId) {
        self.apply_visitor_command(id, visitor, &Command::Rate { score: 5, comment: "".into() });
    }

    pub(crate) fn apply_visitor_command(
        &self,
        id: ConversationId,
        visitor: VisitorId,
        command: &Command,
    ) {
        let origin = Origin::Client(test_principal(UserRole::Visitor, visitor.as_uuid()));
        self.role.apply_command(id, &origin, command).unwrap();
    }
}
