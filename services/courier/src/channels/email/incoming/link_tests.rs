//! Tests that all replies to a chat with a claimed address meet in one linked conversation.

use super::IncomingEmailService;
use super::parsing::email_identity::email_id_of_sender;
use super::parsing::parsed_email::ParsedEmail;
use super::receiver_state::EmailReceiver;
use crate::channels::email::outgoing::EmailKey;
use crate::channels::email::received::store::IncomingEmailRecord;
use crate::{COURIER_SCHEMAS, CourierContext, CourierDeps, CourierSettings};
use frontdesk_conversation::{Command, ErasedReason};
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::limits::visitor_block::WriteAttempt;
use frontdesk_core::principal::{Origin, UserRole};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_fakes::{FakeRoles, TestSite};
use frontdesk_desk_rpc::desk::Desk;
use frontdesk_desk_rpc::incoming_email::{EmailReceipt, IncomingEmail as _, RawEmail};
use frontdesk_desk_rpc::visitor_data::VisitorData;
use frontdesk_desk_store::attachments::LocalAttachments;
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_fakes::*;
use frontdesk_rpc::{ApiError, ShardOwnership};
use frontdesk_runtime::changes::{ChangeFeed, HasChangeFeed};
use frontdesk_store::sqlite::DataFolder;
use std::sync::Arc;
use uuid::Uuid;

const ADA: &str = "ada@customer.test";

struct DeskWithoutBlocks(ChangeFeed);

impl HasChangeFeed for DeskWithoutBlocks {
    fn change_feed(&self) -> &ChangeFeed {
        &self.0
    }
}

#[async_trait::async_trait]
impl frontdesk_desk_rpc::desk::stand_in::Desk for DeskWithoutBlocks {
    async fn find_site_config(&self, _: &SiteId) -> Result<Option<Arc<SiteConfig>>, ApiError> {
        Ok(Some(Arc::new(TestSite::default().config)))
    }

    async fn are_visitors_blocked(
        &self,
        attempts: Vec<WriteAttempt>,
        _: Timestamp,
    ) -> Result<Vec<bool>, ApiError> {
        Ok(vec![false; attempts.len()])
    }
}

pub(crate) fn build_context(
    clock: Arc<TestClock>,
) -> (CourierContext, FakeRoles, tempfile::TempDir) {
    let temp = tempfile::tempdir().unwrap();
    let roles = FakeRoles::new(clock.clone());
    let folder = DataFolder::lock(temp.path()).unwrap();
    let deps = CourierDeps {
        visitor_data: <dyn VisitorData>::from_stand_in(roles.desk.clone()),
        assistant: Arc::new(frontdesk_desk_rpc::assistant::AbsentAssistant),
        all_couriers: None,
        publish_to_gateways: Arc::new(|_| {}),
        presence: roles.presence.clone(),
        sessions: roles.sessions.clone(),
        desk: <dyn Desk>::from_stand_in(Arc::new(DeskWithoutBlocks(ChangeFeed::default()))),
        store: DeskDatabase::open_sqlite(&folder, COURIER_SCHEMAS).unwrap(),
        files: Arc::new(LocalAttachments::open(temp.path().join("files")).unwrap()),
        clock,
        owned_shards: ShardOwnership::owning_all_shards(),
    };
    (CourierContext::new(deps, CourierSettings::default()), roles, temp)
}

pub(crate) async fn start_chat_that_claims_ada(
    context: &CourierContext,
    roles: &FakeRoles,
) -> ConversationId {
    context.store.put_site_if_unchanged(TestSite::default().config, 0).await.unwrap();
    let chat = ConversationId::from_uuid(Uuid::now_v7());
    let mut start = start_request("sales");
    start.attributes.insert("email".into(), ADA.into());
    let claimant = Origin::Client(test_principal(UserRole::Visitor, Uuid::now_v7()));
    roles.sessions.apply_command(chat, &claimant, &Command::Start(Box::new(start))).unwrap();
    chat
}

#[tokio::test]
async fn reply_address_of_an_earlier_reader_leads_into_no_thread_of_the_owner() {
    let (context, roles, _folder) = build_context(TestClock::stopped_at(Timestamp::ZERO));
    let site = demo_site();
    let chat = start_chat_that_claims_ada(&context, &roles).await;
    let key = EmailKey::load_from_store(&context.store).await.unwrap();
    let service =
        IncomingEmailService::new(&context, context.settings.build_outbound_client().unwrap())
            .unwrap();
    let reply = async |number: u32, reader: &str| {
        let to = format!("support+{}@shop.example", key.plus_tag(chat, reader));
        let email = format!("From: {ADA}\nTo: {to}\nMessage-ID: <{number}@x>\n\nHello");
        service.receive_email(&site, RawEmail::from_bytes(email.into_bytes())).await
    };

    let Ok(EmailReceipt::Started(own)) = reply(1, ADA).await else { panic!("nothing was started") };
    let forged = reply(2, "eve@evil.example").await;

    assert!(matches!(forged, Ok(EmailReceipt::Started(_))), "{forged:?}");
    assert_eq!(reply(3, ADA).await, Ok(EmailReceipt::Continued(own)));
}

#[tokio::test]
async fn bounce_from_an_earlier_reader_fails_no_email_to_the_owner() {
    let (context, roles, _folder) = build_context(TestClock::stopped_at(Timestamp::ZERO));
    let chat = start_chat_that_claims_ada(&context, &roles).await;
    let key = EmailKey::load_from_store(&context.store).await.unwrap();
    let receiver = EmailReceiver::new(&context, None);

    for (reader, expected) in
        [("eve@evil.example", EmailReceipt::Robot), (ADA, EmailReceipt::Bounce)]
    {
        let to = format!("support+{}@shop.example", key.plus_tag(chat, reader));
        let bounce = ParsedEmail {
            recipients: vec![to.parse().unwrap()],
            delivery_failure: Some("550 no such user".into()),
            ..ParsedEmail::default()
        };

        let threads = receiver.find_signed_threads(&bounce, &key).await.unwrap();

        assert_eq!(receiver.record_bounce(&bounce, &key, threads.first()).await, Ok(expected));
    }
}

#[tokio::test]
async fn replies_share_a_linked_conversation_after_a_failure_and_after_an_erasure() {
    let (context, roles, _folder) = build_context(TestClock::stopped_at(Timestamp::ZERO));
    let site = demo_site();
    let chat = start_chat_that_claims_ada(&context, &roles).await;
    // The simplest way for a mail to refer to the chat.
    let record = IncomingEmailRecord { conversation: chat, is_appended: true };
    let answered = email_id_of_sender(ADA, false, b"0@x");
    context.store.record_incoming_email(&site, &answered, record, Timestamp::ZERO).await.unwrap();
    let service =
        IncomingEmailService::new(&context, context.settings.build_outbound_client().unwrap())
            .unwrap();
    let reply = async |number: u32| {
        let email = format!("From: {ADA}\nMessage-ID: <{number}@x>\nIn-Reply-To: <0@x>\n\nHello");
        service.receive_email(&site, RawEmail::from_bytes(email.into_bytes())).await
    };

    roles.calls.inject("submit_command", Fault::Unavailable);
    reply(1).await.unwrap_err();
    roles.calls.heal();
    let Ok(EmailReceipt::Started(linked)) = reply(2).await else { panic!("nothing was started") };
    assert_eq!(reply(1).await, Ok(EmailReceipt::Continued(linked)));

    let erase = Command::Erase { reason: ErasedReason::Request };
    roles.sessions.apply_command(linked, &Origin::System, &erase).unwrap();
    let Ok(EmailReceipt::Started(next)) = reply(3).await else { panic!("nothing was started") };
    assert_eq!(reply(4).await, Ok(EmailReceipt::Continued(next)));
}
