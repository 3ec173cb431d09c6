//! Runs the conformance suite on a real server, and tests what only PostgreSQL does.

use super::PostgresDesk;
use crate::conformance::desk::DeskSubject;
use crate::desk::{DeskStore, DeskStoreError};
use crate::postgres::PostgresSettings;
use crate::postgres::test_database::{
    create_empty_database, create_empty_database_on, start_server,
};
use async_trait::async_trait;
use frontdesk_core::audit::{AuditAction, AuditAuthor, AuditEntry, AuditQuery};
use frontdesk_core::identity::oidc_identity::OidcIdentity;
use frontdesk_core::ids::{AgentId, AttachmentId, AuditId, ConversationId};
use frontdesk_core::presence::AgentProfile;
use frontdesk_core::principal::UserRole;
use frontdesk_core::site::{AgentAccount, AttachmentRecord, AttachmentState, SiteConfig};
use frontdesk_core::time::Timestamp;
use futures::future::join_all;
use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio_postgres::config::Host;
use uuid::Uuid;

struct PostgresDeskSubject {
    settings: PostgresSettings,
    desk: Arc<PostgresDesk>,
}

impl PostgresDeskSubject {
    async fn new() -> Self {
        let settings = create_empty_database().await;
        Self { desk: open_desk_store(&settings).await, settings }
    }
}

async fn open_desk_store(settings: &PostgresSettings) -> Arc<PostgresDesk> {
    Arc::new(PostgresDesk::open(settings).await.expect("the store opens"))
}

#[async_trait]
impl DeskSubject for PostgresDeskSubject {
    fn desk_store(&self) -> Arc<dyn DeskStore> {
        self.desk.clone()
    }

    async fn crash_and_reopen_store(&mut self) {
        self.desk = open_desk_store(&self.settings).await;
    }

    async fn execute_sql(&self, sql: &str) -> Result<(), String> {
        execute_sql_on(&self.settings, sql).await
    }
}

/// Uses a separate connection.
async fn execute_sql_on(settings: &PostgresSettings, sql: &str) -> Result<(), String> {
    let config: tokio_postgres::Config = settings.url.parse().unwrap();
    let (client, connection) = config.connect(tokio_postgres::NoTls).await.unwrap();
    let driver = tokio::spawn(connection);
    let result = client.batch_execute(sql).await;
    driver.abort();
    result.map_err(|e| e.as_db_error().map_or_else(|| e.to_string(), |e| e.message().to_owned()))
}

crate::desk_conformance!(PostgresDeskSubject::new().await);

#[tokio::test]
async fn search_uses_gin_only_if_reading_in_order_would_not_fill_the_page() {
    let subject = PostgresDeskSubject::new().await;
    // Every nth entry has the term n. The term 0 is frequent only in the first window.
    let fill = "INSERT INTO search_entries SELECT gen_random_uuid(), place, 'one', ARRAY(
            SELECT n FROM unnest('{5, 40, 150}'::bigint[]) n WHERE place % n = 0
            UNION ALL SELECT 0 WHERE place > 1995 OR place < 10
        ) FROM generate_series(1, 2000) place; ANALYZE search_entries";
    subject.execute_sql(fill).await.unwrap();
    for (term, uses_gin) in [(5, false), (40, false), (150, true), (0, true)] {
        let check = format!(
            "DO $$ DECLARE page bigint[] := ARRAY(SELECT found_place FROM
                find_search_matches('one', '{{{term}}}', '{{}}', '{{}}', 0, 9999, 10, 100));
            BEGIN
                ASSERT {uses_gin} = (pg_stat_get_xact_numscans(
                    'search_entries_by_terms'::regclass) > 0), 'wrong plan';
                ASSERT page = ARRAY(SELECT place FROM search_entries WHERE {term} = ANY (terms)
                    ORDER BY place DESC LIMIT 10), 'wrong page';
            END $$"
        );
        assert_eq!(subject.execute_sql(&check).await, Ok(()), "term {term}");
    }
}

fn sample_site(name: &str) -> SiteConfig {
    SiteConfig {
        id: name.parse().unwrap(),
        title: String::new(),
        mail: Default::default(),
        widget_key: format!("pk_{name}"),
        webhooks: Vec::new(),
        widget: Default::default(),
        origins: Vec::new(),
        default_queue: "general".parse().unwrap(),
        queues: Vec::new(),
        routes: Vec::new(),
        calendars: BTreeMap::new(),
        tickets: Default::default(),
        away_after_missed: None,
        privacy: Default::default(),
        sign_in: Default::default(),
        proof_of_work_bits: None,
        rules: Default::default(),
    }
}

fn sample_account(n: u128) -> AgentAccount {
    AgentAccount {
        id: AgentId::from_uuid(Uuid::from_u128(n)),
        site: "one".parse().unwrap(),
        email: format!("{n}@x"),
        role: UserRole::Agent,
        profile: AgentProfile::default(),
        disabled: false,
        token_generation: 0,
    }
}

async fn add_account(desk: &PostgresDesk, account: AgentAccount) -> Result<(), DeskStoreError> {
    desk.add_account(account, String::new()).await
}

fn sample_attachment(n: u128) -> AttachmentRecord {
    AttachmentRecord {
        id: AttachmentId::from_uuid(Uuid::from_u128(n)),
        site: "one".parse().unwrap(),
        conversation: ConversationId::from_uuid(Uuid::from_u128(1)),
        file_name: String::new(),
        media_type: String::new(),
        size_bytes: 0,
        created_at: Timestamp::ZERO,
        state: AttachmentState::Sent,
    }
}

fn sample_audit_entry(n: u128) -> AuditEntry {
    let author = AuditAuthor {
        at: Timestamp::ZERO,
        id: AgentId::from_uuid(Uuid::from_u128(1)),
        name: "Kim".into(),
        role: UserRole::Supervisor,
        network_address: "192.0.2.1".into(),
    };
    let (id, site) = (AuditId::from_uuid(Uuid::from_u128(n)), "one".parse().unwrap());
    AuditEntry {
        id,
        site,
        author,
        action: AuditAction::WATCH,
        subject: String::new(),
        details: "{}".into(),
    }
}

/// Several desk processes change one site, and each repeats its change until it succeeds. No change
/// is lost.
#[tokio::test]
async fn concurrent_site_changes_are_not_lost() {
    let settings = create_empty_database().await;
    let desks = join_all((0..4).map(|_| open_desk_store(&settings))).await;
    desks[0].put_site_if_unchanged(sample_site("one"), 0).await.unwrap();
    let changes = desks.iter().enumerate().map(|(n, desk)| async move {
        for change in 0..10 {
            loop {
                let stored = desk.find_site(&"one".parse().unwrap()).await.unwrap().unwrap();
                let mut value = stored.value;
                value.origins.push(format!("https://{n}-{change}.example").parse().unwrap());
                match desk.put_site_if_unchanged(value, stored.version).await {
                    Ok(version) => break assert_eq!(version, stored.version + 1),
                    Err(refused) => {
                        assert!(matches!(refused, DeskStoreError::VersionConflict { .. }))
                    }
                }
            }
        }
    });
    join_all(changes).await;
    let stored = desks[0].find_site(&"one".parse().unwrap()).await.unwrap().unwrap();
    let mut origins = stored.value.origins;
    origins.sort();
    origins.dedup();
    assert_eq!((stored.version, origins.len()), (41, 40));
}

/// The store reconnects by itself, and acknowledged changes are kept.
#[tokio::test]
async fn desk_store_reconnects_after_server_crash() {
    let mut server = start_server();
    let settings = create_empty_database_on(&server).await;
    let desk = open_desk_store(&settings).await;
    desk.put_site_if_unchanged(sample_site("one"), 0).await.unwrap();
    server.kill_server();
    for _ in 0..3 {
        let refused = desk.put_site_if_unchanged(sample_site("two"), 0).await;
        assert!(matches!(refused, Err(DeskStoreError::Unavailable(_))), "{refused:?}");
    }
    server.restart_server().unwrap();
    let put = loop {
        match desk.put_site_if_unchanged(sample_site("two"), 0).await {
            Err(DeskStoreError::Unavailable(_)) => {
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
            put => break put,
        }
    };
    assert_eq!(put, Ok(1));
    let names = open_desk_store(&settings).await.list_sites().await.unwrap();
    let names: Vec<_> = names.iter().map(|site| site.value.id.as_str()).collect();
    assert_eq!(names, ["one", "two"]);
}

/// A proxy to the server that can lose an answer together with its connection.
struct AnswerDroppingProxy {
    drops_next_answer: Arc<AtomicBool>,
    settings: PostgresSettings,
}

impl AnswerDroppingProxy {
    /// Starts a proxy to the server of `settings`. It ends with the test's runtime.
    async fn start_proxy_to(settings: PostgresSettings) -> Self {
        let config: tokio_postgres::Config = settings.url.parse().unwrap();
        let Host::Tcp(_) = &config.get_hosts()[0] else { panic!("not reached by TCP") };
        let server = SocketAddr::from((Ipv4Addr::LOCALHOST, config.get_ports()[0]));
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let drops_next_answer = Arc::new(AtomicBool::new(false));
        let drop_flag = drops_next_answer.clone();
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(forward_traffic(client, server, drop_flag.clone()));
            }
        });
        let url = settings.url.replace(&server.to_string(), &format!("127.0.0.1:{port}"));
        Self { drops_next_answer, settings: PostgresSettings { url, ..settings } }
    }

    /// The next answer on any connection is lost.
    fn drop_next_answer(&self) {
        self.drops_next_answer.store(true, Ordering::SeqCst);
    }

    fn has_dropped_answer(&self) -> bool {
        !self.drops_next_answer.load(Ordering::SeqCst)
    }
}

async fn forward_traffic(mut client: TcpStream, server: SocketAddr, drop_flag: Arc<AtomicBool>) {
    let mut server = TcpStream::connect(server).await.unwrap();
    let (mut request_buffer, mut answer_buffer) = ([0; 8 * 1024], [0; 8 * 1024]);
    loop {
        tokio::select! {
            read = client.read(&mut request_buffer) => match read {
                Ok(count @ 1..) => server.write_all(&request_buffer[..count]).await.unwrap(),
                _ => return,
            },
            read = server.read(&mut answer_buffer) => match read {
                Ok(count @ 1..) if !drop_flag.swap(false, Ordering::SeqCst) => {
                    client.write_all(&answer_buffer[..count]).await.unwrap();
                }
                _ => return,
            },
        }
    }
}

/// The server has made the change, but the answer is lost. The store finds that the change was
/// made.
#[tokio::test]
async fn change_with_lost_answer_succeeds() {
    let proxy = AnswerDroppingProxy::start_proxy_to(create_empty_database().await).await;
    let desk = open_desk_store(&proxy.settings).await;
    // This prepares the statements on both connections, so that the lost answer is that of the
    // change.
    for n in 1..=2 {
        desk.put_site_if_unchanged(sample_site(&format!("warm-{n}")), 0).await.unwrap();
    }
    proxy.drop_next_answer();
    assert_eq!(desk.put_site_if_unchanged(sample_site("one"), 0).await, Ok(1));
    assert!(proxy.has_dropped_answer());

    for version in 1..=2 {
        desk.put_site_if_unchanged(sample_site("one"), version).await.unwrap();
    }
    proxy.drop_next_answer();
    assert_eq!(desk.put_site_if_unchanged(sample_site("one"), 3).await, Ok(4));

    for n in 1..=2 {
        add_account(&desk, sample_account(n)).await.unwrap();
    }
    proxy.drop_next_answer();
    assert_eq!(add_account(&desk, sample_account(3)).await, Ok(()));
    assert_eq!(add_account(&desk, sample_account(3)).await, Err(DeskStoreError::Taken("account")));

    let site = sample_account(1).site;
    let identity_with_subject =
        |subject: &str| OidcIdentity { issuer: "a".into(), subject: subject.into() };
    for n in 1..=2 {
        desk.bind_identity(&site, sample_account(n).id, &identity_with_subject(&n.to_string()))
            .await
            .unwrap();
    }
    proxy.drop_next_answer();
    assert_eq!(
        desk.bind_identity(&site, sample_account(3).id, &identity_with_subject("3")).await,
        Ok(())
    );
    assert!(proxy.has_dropped_answer());

    for n in 1..=2 {
        desk.add_attachment_record(sample_attachment(n)).await.unwrap();
    }
    proxy.drop_next_answer();
    assert_eq!(desk.add_attachment_record(sample_attachment(3)).await, Ok(()));
    assert!(proxy.has_dropped_answer());

    for n in 1..=2 {
        desk.add_audit_entry(sample_audit_entry(n)).await.unwrap();
    }
    proxy.drop_next_answer();
    assert_eq!(desk.add_audit_entry(sample_audit_entry(3)).await, Ok(()));
    assert!(proxy.has_dropped_answer());
    let log =
        desk.list_audit_entries(AuditQuery::query_for_site("one".parse().unwrap())).await.unwrap();
    assert_eq!(log, [sample_audit_entry(3), sample_audit_entry(2), sample_audit_entry(1)]);
}

/// This includes statements that SQLite does not have.
#[tokio::test]
async fn audit_log_cannot_be_truncated() {
    let settings = create_empty_database().await;
    let desk = open_desk_store(&settings).await;
    desk.put_site_if_unchanged(sample_site("one"), 0).await.unwrap();
    desk.add_audit_entry(sample_audit_entry(1)).await.unwrap();
    for sql in [
        "TRUNCATE audit",
        "TRUNCATE sites CASCADE",
        "SET session_replication_role = replica; DELETE FROM audit",
        "INSERT INTO audit SELECT * FROM audit ON CONFLICT (id) DO UPDATE SET action = 'none'",
    ] {
        let error = execute_sql_on(&settings, sql).await.unwrap_err();
        assert_eq!(error, "audit log entries cannot be changed or removed", "{sql}");
    }
    let query = AuditQuery::query_for_site("one".parse().unwrap());
    assert_eq!(desk.list_audit_entries(query).await, Ok(vec![sample_audit_entry(1)]));
}

/// Follows the handbook: only the owner of the tables can remove old entries, and the protection
/// is in force again afterwards.
#[tokio::test]
async fn table_owner_can_delete_old_audit_entries() {
    let settings = create_empty_database().await;
    let desk = open_desk_store(&settings).await;
    desk.put_site_if_unchanged(sample_site("one"), 0).await.unwrap();
    for n in 1..=3_u64 {
        let at = Timestamp::from_millis(n * 10);
        let author = AuditAuthor { at, ..sample_audit_entry(1).author };
        desk.add_audit_entry(AuditEntry { author, ..sample_audit_entry(n.into()) }).await.unwrap();
    }
    let sql = "BEGIN; ALTER TABLE audit DISABLE TRIGGER audit_entries_are_immutable;
        DELETE FROM audit WHERE at < 25;
        ALTER TABLE audit ENABLE ALWAYS TRIGGER audit_entries_are_immutable; COMMIT";
    execute_sql_on(&settings, sql).await.unwrap();
    let remaining =
        desk.list_audit_entries(AuditQuery::query_for_site("one".parse().unwrap())).await.unwrap();
    assert_eq!(remaining.iter().map(|entry| entry.author.at.as_millis()).collect::<Vec<_>>(), [30]);
    let replica = "SET session_replication_role = replica; DELETE FROM audit";
    for sql in ["DELETE FROM audit", "TRUNCATE audit", replica] {
        assert_eq!(
            execute_sql_on(&settings, sql).await.unwrap_err(),
            "audit log entries cannot be changed or removed"
        );
    }
}

/// If the lost answer was a refusal, it does not count as a success.
#[tokio::test]
async fn refusal_with_lost_answer_is_no_success() {
    let proxy = AnswerDroppingProxy::start_proxy_to(create_empty_database().await).await;
    let desk = open_desk_store(&proxy.settings).await;
    desk.put_site_if_unchanged(sample_site("one"), 0).await.unwrap();
    for n in 1..=2 {
        add_account(&desk, sample_account(n)).await.unwrap();
    }
    proxy.drop_next_answer();
    let rival = AgentAccount { id: sample_account(9).id, ..sample_account(1) };
    let refused = add_account(&desk, rival.clone()).await;
    assert!(matches!(refused, Err(DeskStoreError::Unavailable(_))), "{refused:?}");
    assert_eq!(desk.find_account(&rival.site, rival.id).await, Ok(None));
}
