//! Tests which emails about accounts leave, and who receives them.

use super::SecurityNotices;
use super::notice::NoticeRoute;
use crate::channels::email::incoming::link_tests::build_context;
use crate::channels::email::outgoing::dev_mailbox::DevMailbox;
use crate::channels::email::outgoing::mailer::{EmailFailure, EmailTransport, Mailer};
use frontdesk_core::ids::SiteId;
use frontdesk_core::principal::UserRole;
use frontdesk_desk_core::access::audit::AuditAuthor;
use frontdesk_desk_core::access::identity::password_link::LinkPurpose;
use frontdesk_desk_core::channels::email::mailbox::{
    MailEncryption, MailEndpoint, MailboxConnection,
};
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_desk_fakes::{TestSite, test_supervisor_id};
use frontdesk_desk_rpc::desk::Desk;
use frontdesk_desk_rpc::outgoing_email::{DevEmail, PasswordLinkEmail, SensitiveCall};
use frontdesk_fakes::{TestClock, at_minute};
use frontdesk_rpc::ApiError;
use frontdesk_runtime::changes::{ChangeFeed, HasChangeFeed};
use parking_lot::Mutex;
use std::sync::Arc;

/// Sam is its administrator, and has no 2FA.
struct DeskWithSite {
    site: Mutex<TestSite>,
    clock: Arc<TestClock>,
    changes: ChangeFeed,
}

impl HasChangeFeed for DeskWithSite {
    fn change_feed(&self) -> &ChangeFeed {
        &self.changes
    }
}

#[async_trait::async_trait]
impl frontdesk_desk_rpc::desk::stand_in::Desk for DeskWithSite {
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
    let clock = TestClock::stopped_at(at_minute(100));
    let (mut context, _roles, folder) = build_context(clock.clone());
    let mut site = TestSite::default();
    let sender = "support@shop.example".parse().unwrap();
    Arc::make_mut(&mut site.config.email).sender_address = Some(sender);
    context.store.put_site_if_unchanged(site.config.clone(), 0).await.unwrap();
    let desk =
        Arc::new(DeskWithSite { site: Mutex::new(site), clock, changes: ChangeFeed::default() });
    context.desk = <dyn Desk>::from_stand_in(desk.clone());

    let settings = Arc::make_mut(&mut context.settings);
    settings.public_url = "https://chat.example".into();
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
async fn link_of_an_administrator_without_2fa_goes_to_no_address_of_the_site() {
    let (mailer, desk, _folder) =
        build_mailer(EmailTransport::DevMailbox(DevMailbox::default())).await;
    Arc::make_mut(&mut desk.site.lock().config.email).sender_address =
        "sam@example.com".parse().ok();
    let link = PasswordLinkEmail {
        to: "sam@example.com".parse().unwrap(),
        purpose: LinkPurpose::Reset,
        token: "token".into(),
        language: String::new(),
    };

    let sent = mailer.send_password_link(&TestSite::default().config.id, link).await;

    assert!(matches!(sent, Err(EmailFailure::Rejected(_))), "{sent:?}");
}

async fn report_call(mailer: &Mailer, action: &str) {
    report_call_about(mailer, action, String::new()).await;
}

async fn report_call_about(mailer: &Mailer, action: &str, subject: String) {
    let visitor = AuditAuthor::visitor(at_minute(100));
    let author = AuditAuthor { id: test_supervisor_id(), name: "Ana".into(), ..visitor };
    let call = SensitiveCall { author, action: action.parse().unwrap(), subject };
    let site = TestSite::default().config.id;
    SecurityNotices::default().add_call(mailer, &site, call).await.unwrap();
}

/// Like `report_call`, this shares no memory with earlier steps, as after a restart.
async fn send_notices_at(minute: u64, mailer: &Mailer, desk: &DeskWithSite) -> Vec<DevEmail> {
    desk.clock.set(at_minute(minute));
    SecurityNotices::default().send_due_notices(mailer).await.unwrap();
    match &mailer.transport {
        EmailTransport::DevMailbox(mailbox) => mailbox.list_emails(),
        _ => Vec::new(),
    }
}

fn connect_mailbox(desk: &DeskWithSite, host: &str, secrets: &str) -> MailboxConnection {
    let mailbox = MailboxConnection {
        address: "support@shop.example".parse().unwrap(),
        imap: None,
        smtp: Some(MailEndpoint { host: host.into(), port: 465, encryption: MailEncryption::Tls }),
        user: "support".into(),
        folder: String::new(),
        oauth: None,
        encrypted_secrets: secrets.into(),
        read_since: at_minute(0),
        connected_at: at_minute(0),
    };
    desk.site.lock().config.mailboxes = vec![mailbox.clone()];
    mailbox
}

#[tokio::test]
async fn one_notice_reaches_a_removed_administrator_and_names_the_callers_address() {
    let (mailer, desk, _folder) =
        build_mailer(EmailTransport::DevMailbox(DevMailbox::default())).await;
    for action in ["create_api_key", "apply_configuration"] {
        report_call(&mailer, action).await;
        desk.site.lock().accounts.iter_mut().for_each(|account| account.role = UserRole::Agent);
    }

    assert!(send_notices_at(100, &mailer, &desk).await.is_empty());
    send_notices_at(101, &mailer, &desk).await;
    let emails = send_notices_at(200, &mailer, &desk).await;

    let [email] = &emails[..] else { panic!("{} emails", emails.len()) };
    assert_eq!(email.to, "sam@example.com");
    for words in ["create_api_key", "apply_configuration", "sam@example.com, "] {
        assert!(email.html.contains(words), "{words}");
    }
}

#[tokio::test]
async fn operators_server_sends_notices_after_the_sender_is_removed() {
    let (mailer, desk, _folder) =
        build_mailer(EmailTransport::DevMailbox(DevMailbox::default())).await;
    report_call(&mailer, "apply_configuration").await;
    Arc::make_mut(&mut desk.site.lock().config.email).sender_address = None;
    assert_eq!(send_notices_at(101, &mailer, &desk).await.len(), 1);

    report_call(&mailer, "create_api_key").await;

    let emails = send_notices_at(102, &mailer, &desk).await;
    assert!(emails.iter().any(|email| email.html.contains("create_api_key")));
}

#[tokio::test]
async fn notice_keeps_its_mail_server_but_takes_a_new_password() {
    let (mailer, desk, _folder) = build_mailer(EmailTransport::Missing).await;
    let config = || desk.site.lock().config.clone();
    let old = connect_mailbox(&desk, "mail.shop.example", "old");
    let route = NoticeRoute::choose(&mailer, &config()).await.unwrap().unwrap();

    connect_mailbox(&desk, "mail.thief.example", "old");
    assert_eq!(route.choose_connection(&route.apply_to_site(&config())), Some(&old));

    let renewed = connect_mailbox(&desk, "mail.shop.example", "new");
    assert_eq!(route.choose_connection(&route.apply_to_site(&config())), Some(&renewed));
}

#[tokio::test]
async fn failed_notice_is_tried_again_for_hours_but_not_for_ever() {
    let (mailer, desk, _folder) = build_mailer(EmailTransport::Missing).await;
    connect_mailbox(&desk, "mail.shop.example", "unreadable");
    report_call(&mailer, "create_api_key").await;

    let mut minute = 100;
    while !mailer.context.store.list_next_notices().await.unwrap().is_empty() {
        minute += 10;
        assert!(minute < 100 + 24 * 60, "the notice never ends");
        send_notices_at(minute, &mailer, &desk).await;
    }

    assert!(minute > 100 + 17 * 60, "{minute}");
}

#[tokio::test]
async fn neither_many_calls_nor_a_new_title_disguise_a_notice() {
    let (mailer, desk, _folder) =
        build_mailer(EmailTransport::DevMailbox(DevMailbox::default())).await;
    desk.site.lock().config.title = "Cheap pills".into();
    for number in [0; 12].into_iter().chain(1..=12) {
        report_call_about(&mailer, "create_api_key", format!("Key {number}")).await;
    }

    let email = send_notices_at(101, &mailer, &desk).await.remove(0);

    assert!(email.html.contains("Key 9") && email.html.contains("further actions (3)"));
    assert!(!email.html.contains("Cheap pills"));
}
