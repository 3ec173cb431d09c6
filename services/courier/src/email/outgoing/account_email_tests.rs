//! Tests which emails about accounts leave, and who receives them.

use super::dev_mailbox::DevMailbox;
use super::mailer::{EmailFailure, EmailTransport, Mailer};
use super::security_notices::SecurityNotices;
use crate::email::incoming::link_tests::build_context;
use frontdesk_core::ids::SiteId;
use frontdesk_core::principal::UserRole;
use frontdesk_desk_core::audit::AuditAuthor;
use frontdesk_desk_core::identity::password_link::LinkPurpose;
use frontdesk_desk_core::site::{AgentAccount, SiteConfig};
use frontdesk_desk_fakes::TestSite;
use frontdesk_desk_rpc::desk::Desk;
use frontdesk_desk_rpc::outgoing_email::{PasswordLinkEmail, SensitiveCall};
use frontdesk_fakes::{TestClock, at_minute};
use frontdesk_rpc::ApiError;
use frontdesk_runtime::changes::{ChangeFeed, HasChangeFeed};
use parking_lot::Mutex;
use std::sync::Arc;

/// Sam is its administrator, and has no 2FA.
struct DeskWithSite {
    site: Mutex<TestSite>,
    changes: ChangeFeed,
}

impl HasChangeFeed for DeskWithSite {
    fn change_feed(&self) -> &ChangeFeed {
        &self.changes
    }
}

#[async_trait::async_trait]
impl Desk for DeskWithSite {
    async fn find_site_config(&self, _: &SiteId) -> Result<Option<Arc<SiteConfig>>, ApiError> {
        Ok(Some(Arc::new(self.site.lock().config.clone())))
    }

    async fn list_site_accounts(&self, _: &SiteId) -> Result<Vec<AgentAccount>, ApiError> {
        Ok(self.site.lock().accounts.clone())
    }

    async fn needs_private_link(&self, _: &SiteId, email: &str) -> Result<bool, ApiError> {
        Ok(email == "sam@example.com")
    }
}

async fn build_mailer(transport: EmailTransport) -> (Mailer, Arc<DeskWithSite>, tempfile::TempDir) {
    let (mut context, _roles, folder) = build_context(TestClock::stopped_at(at_minute(100)));
    let mut site = TestSite::default();
    let sender = "support@shop.example".parse().unwrap();
    Arc::make_mut(&mut site.config.email).sender_address = Some(sender);
    context.store.put_site_if_unchanged(site.config.clone(), 0).await.unwrap();
    let desk = Arc::new(DeskWithSite { site: Mutex::new(site), changes: ChangeFeed::default() });
    context.desk = desk.clone();

    let settings = Arc::make_mut(&mut context.settings);
    settings.public_url = "https://chat.example".into();
    settings.security_notice_secs = 0;
    let client = context.settings.build_outbound_client().unwrap();
    (Mailer::new(context, transport, client), desk, folder)
}

#[tokio::test]
async fn link_of_an_administrator_without_2fa_needs_the_operators_server() {
    let operators = || EmailTransport::DevMailbox(DevMailbox::default());
    for (transport, to, is_withheld) in [
        (EmailTransport::Missing, "sam@example.com", true),
        (EmailTransport::Missing, "ana@example.com", false),
        (operators(), "sam@example.com", false),
    ] {
        let (mailer, _desk, _folder) = build_mailer(transport).await;
        let link = PasswordLinkEmail {
            to: to.parse().unwrap(),
            purpose: LinkPurpose::Reset,
            token: "token".into(),
            language: String::new(),
        };

        let sent = mailer.send_password_link(&TestSite::default().config.id, link).await;

        assert_eq!(matches!(sent, Err(EmailFailure::Rejected(_))), is_withheld, "{to}: {sent:?}");
    }
}

#[tokio::test]
async fn one_notice_reaches_an_administrator_whom_the_calls_have_removed() {
    let (mailer, desk, _folder) =
        build_mailer(EmailTransport::DevMailbox(DevMailbox::default())).await;
    let EmailTransport::DevMailbox(mailbox) = &mailer.transport else { panic!("no mailbox") };
    let site = TestSite::default().config.id;
    let notices = SecurityNotices::default();
    for action in ["create_api_key", "apply_configuration"] {
        let author = AuditAuthor::visitor(at_minute(100));
        let call =
            SensitiveCall { author, action: action.parse().unwrap(), subject: String::new() };
        notices.add_call(&mailer, &site, call).await.unwrap();
        desk.site.lock().accounts.iter_mut().for_each(|account| account.role = UserRole::Agent);
    }

    notices.send_next_notice(&mailer).await;

    let emails = mailbox.list_emails();
    let [email] = &emails[..] else { panic!("{} emails", emails.len()) };
    assert_eq!(email.to, "sam@example.com");
    assert!(email.html.contains("create_api_key") && email.html.contains("apply_configuration"));
}
