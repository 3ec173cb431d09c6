//! Tests the role with its actual store: first and later starts, signing in, and accounts.

use crate::conversations::attachments::store_tests::sample_attachment_record;
use crate::{DeskError, DeskSettings, NewAgent, PasswordCost, StandaloneDesk};
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::access::audit::{AuditAction, AuditAuthor, AuditEntry, AuditQuery};
use frontdesk_desk_core::access::identity::page_origins::OriginRule;
use frontdesk_desk_core::sites::configuration::{AgentAccount, AttachmentRecord};
use frontdesk_desk_rpc::desk::Desk;
use frontdesk_desk_rpc::people::PasswordOutcome;
use frontdesk_desk_rpc::sign_in::{
    PasswordSignIn, SignInTimeAndAddress, TwoFactorProof, TwoFactorStep,
};
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_presence_core::AgentProfile;
use frontdesk_rpc::ApiError;
use frontdesk_store::sqlite::DataFolder;
use serde_json::json;
use std::path::Path;
use std::time::Duration;
use tempfile::TempDir;
use uuid::Uuid;

pub(crate) async fn start_desk(folder: &Path) -> StandaloneDesk {
    let store =
        DeskDatabase::open_sqlite(&DataFolder::lock(folder).unwrap(), crate::DESK_SCHEMAS).unwrap();
    StandaloneDesk::new(store, &cheap_hash_settings()).await.unwrap()
}

/// A desk with the site `demo`, and the folder of its database.
pub(crate) async fn start_demo_desk() -> (StandaloneDesk, TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let desk = start_desk(folder.path()).await;
    desk.setup.ensure_dev_site().await.unwrap();
    (desk, folder)
}

pub(crate) fn cheap_hash_settings() -> DeskSettings {
    let password_cost = PasswordCost { memory_kib: 64, passes: 1 };
    DeskSettings { password_cost, ..DeskSettings::default() }
}

/// Signs in to the site `demo`.
pub(crate) async fn sign_in(
    desk: &StandaloneDesk,
    email: &str,
    password: &str,
) -> Result<AgentAccount, ApiError> {
    desk.sign_in_with_password(password_sign_in("demo", email, password))
        .await
        .map(signed_in_account)
}

pub(crate) fn signed_in_account(outcome: PasswordOutcome) -> AgentAccount {
    let PasswordOutcome::SignedIn(verified) = outcome else { panic!("{outcome:?}") };
    verified.account
}

/// The audit log of the site `demo`, newest first.
pub(crate) async fn read_audit_log(desk: &StandaloneDesk) -> Vec<AuditEntry> {
    desk.sign_ins.wait_for_audit_writes().await;
    desk.store.list_audit_entries(AuditQuery::query_for_site(demo_site_id())).await.unwrap()
}

pub(crate) fn demo_site_id() -> SiteId {
    "demo".parse().unwrap()
}

pub(crate) fn sign_in_origin() -> SignInTimeAndAddress {
    SignInTimeAndAddress { at: Timestamp::from_millis(7), client_address: "192.0.2.7".into() }
}

pub(crate) fn password_sign_in(site: &str, email: &str, password: &str) -> PasswordSignIn {
    let site = site.into();
    let email = email.into();
    let password = password.into();
    let two_factor = TwoFactorProof::new(TwoFactorStep::Check, "");
    let origin = sign_in_origin();
    PasswordSignIn { site, email, password, is_known_browser: false, two_factor, origin }
}

pub(crate) fn operator_author() -> AuditAuthor {
    AuditAuthor {
        at: Timestamp::from_millis(1),
        id: AgentId::from_uuid(Uuid::nil()),
        name: "operator".into(),
        role: UserRole::Administrator,
        network_address: "root at here".into(),
    }
}

fn agent_profile(name: &str, capacity: u32, queue: &str) -> AgentProfile {
    let queues = vec![queue.parse().unwrap()];
    AgentProfile { name: name.into(), capacity, queues, ..AgentProfile::default() }
}

pub(crate) fn sample_new_agent(email: &str) -> NewAgent {
    NewAgent {
        site: demo_site_id(),
        email: email.into(),
        role: UserRole::Agent,
        profile: agent_profile("Kim", 2, "sales"),
        password: Some("correct horse".into()),
    }
}

#[tokio::test]
async fn dev_site_is_created_once() {
    let temp = tempfile::tempdir().unwrap();
    let desk = start_desk(temp.path()).await;
    let first = desk.setup.ensure_dev_site().await.unwrap();
    assert!(first.site.widget_key.starts_with("pk_") && first.site.widget_key.len() >= 27);
    assert_eq!(first.site.queues.len(), 2);
    assert_eq!(first.site.queues[0].offer_timeout, Millis::from_secs(30));
    let roles: Vec<UserRole> = first.accounts.iter().map(|a| a.account.role).collect();
    assert_eq!(roles, [UserRole::Agent, UserRole::Administrator]);
    assert!(first.accounts[1].account.profile.supervisor);
    drop(desk);

    let desk = start_desk(temp.path()).await;
    let second = desk.setup.ensure_dev_site().await.unwrap();
    assert_eq!(second.site.widget_key, first.site.widget_key);
    assert!(second.accounts.iter().all(|a| a.password.is_none()));
    assert_eq!(desk.find_site_config(&demo_site_id()).await.unwrap().unwrap(), second.site);
    assert_eq!(
        desk.find_site_by_widget_key(&first.site.widget_key).await.unwrap().unwrap(),
        second.site
    );
    assert_eq!(desk.list_site_configs().await.unwrap(), [second.site]);
    assert_eq!(desk.find_site_by_widget_key("pk_other").await.unwrap(), None);

    for created in first.accounts {
        let password = created.password.unwrap();
        let account = &created.account;
        let signed_in = sign_in(&desk, &account.email, password.reveal()).await.unwrap();
        assert_eq!(signed_in, created.account);
        assert_eq!(
            *desk.find_agent_account(&demo_site_id(), account.id).await.unwrap().unwrap(),
            created.account
        );
    }
}

#[tokio::test]
async fn example_sites_have_own_keys_and_accounts() {
    let temp = tempfile::tempdir().unwrap();
    let desk = start_desk(temp.path()).await;
    let first = desk.setup.ensure_dev_site().await.unwrap();
    let name = "helm-test".parse().unwrap();
    let other = desk.setup.ensure_example_site(&name, &[]).await.unwrap();
    assert_eq!(other.site.title, "helm-test");
    assert_ne!(other.site.widget_key, first.site.widget_key);
    let emails: Vec<&str> = other.accounts.iter().map(|a| &*a.account.email).collect();
    assert_eq!(emails, ["agent@helm-test.example", "supervisor@helm-test.example"]);

    let password = other.accounts[0].password.as_ref().unwrap().reveal();
    assert!(
        desk.sign_in_with_password(password_sign_in("helm-test", emails[0], password))
            .await
            .is_ok()
    );
    assert!(sign_in(&desk, emails[0], password).await.is_err());
}

#[tokio::test]
async fn new_origins_are_added_to_existing_site() {
    let temp = tempfile::tempdir().unwrap();
    let desk = start_desk(temp.path()).await;
    let [shop, blog]: [OriginRule; 2] =
        ["https://shop.example", "https://blog.example"].map(|o| o.parse().unwrap());
    for (added, all) in [
        (vec![&shop], vec![&shop]),
        (vec![], vec![&shop]),
        (vec![&shop, &blog], vec![&shop, &blog]),
    ] {
        let added: Vec<OriginRule> = added.into_iter().cloned().collect();
        let updated = desk.setup.ensure_example_site(&demo_site_id(), &added).await.unwrap();
        assert_eq!(updated.site.origins.iter().collect::<Vec<_>>(), all);
    }
}

#[tokio::test]
async fn rejected_sign_in_does_not_reveal_the_reason() {
    let (desk, _temp) = start_demo_desk().await;
    desk.accounts.create_agent(sample_new_agent("Kim@Demo.example")).await.unwrap();
    assert!(sign_in(&desk, " kim@demo.EXAMPLE", "correct horse").await.is_ok());

    let mut rejections = Vec::new();
    for (site, email, password) in [
        ("demo", "kim@demo.example", "wrong horse"),
        ("demo", "kim@demo.example", ""),
        ("demo", "nobody@demo.example", "correct horse"),
        ("other", "kim@demo.example", "correct horse"),
        ("No Site", "not an address", "correct horse"),
    ] {
        rejections.push(
            desk.sign_in_with_password(password_sign_in(site, email, password)).await.unwrap_err(),
        );
    }
    assert!(matches!(rejections[0], ApiError::Unauthenticated(_)));
    assert!(rejections.iter().all(|rejection| *rejection == rejections[0]));
    let long = sign_in(&desk, "kim@demo.example", &"x".repeat(2_000)).await;
    let limit = frontdesk_core::problem::long_text(frontdesk_desk_rpc::people::MAX_PASSWORD_BYTES);
    assert_eq!(long.err(), Some(ApiError::invalid_field("password", limit)));
}

#[tokio::test]
async fn password_reset_invalidates_old_password() {
    let (desk, _temp) = start_demo_desk().await;
    desk.accounts.create_agent(sample_new_agent("kim@demo.example")).await.unwrap();
    let new_password = desk
        .accounts
        .reset_password(&demo_site_id(), "KIM@demo.example", operator_author())
        .await
        .unwrap();
    assert!(sign_in(&desk, "kim@demo.example", new_password.reveal()).await.is_ok());
    assert!(sign_in(&desk, "kim@demo.example", "correct horse").await.is_err());
    let missing = desk
        .accounts
        .reset_password(&demo_site_id(), "nobody@demo.example", operator_author())
        .await;
    assert_eq!(missing, Err(DeskError::NotFound("account")));
}

#[tokio::test]
async fn invalid_new_accounts_are_rejected() {
    let (desk, _temp) = start_demo_desk().await;
    let valid_agent = || sample_new_agent("kim@demo.example");
    let bad = [
        NewAgent { email: "kim".into(), ..valid_agent() },
        NewAgent { profile: agent_profile(" ", 2, "sales"), ..valid_agent() },
        NewAgent { profile: agent_profile("Kim", 0, "sales"), ..valid_agent() },
        NewAgent { role: UserRole::Visitor, ..valid_agent() },
        NewAgent { profile: agent_profile("Kim", 2, "nowhere"), ..valid_agent() },
        NewAgent { password: Some("1234567890".into()), ..valid_agent() },
        NewAgent { password: Some("short".into()), ..valid_agent() },
    ];

    for new in bad {
        let rejected = desk.accounts.create_agent(new.clone()).await;
        assert!(
            matches!(rejected, Err(DeskError::Invalid(_) | DeskError::InvalidValue(_))),
            "{new:?}: {rejected:?}"
        );
    }
    let unknown_site = NewAgent { site: "other".parse().unwrap(), ..valid_agent() };
    assert_eq!(
        desk.accounts.create_agent(unknown_site).await.unwrap_err(),
        DeskError::NotFound("site")
    );

    let created = desk.accounts.create_agent(valid_agent()).await.unwrap();
    assert_eq!(created.password.reveal(), "correct horse");
    assert_eq!(
        desk.accounts.create_agent(valid_agent()).await.unwrap_err(),
        DeskError::Taken("account")
    );
    assert_eq!(desk.list_accounts(&demo_site_id()).await.unwrap().len(), 3);
    let unknown_id = AgentId::from_uuid(Uuid::from_u128(1));
    assert_eq!(desk.find_agent_account(&demo_site_id(), unknown_id).await.unwrap(), None);
}

#[tokio::test]
async fn attachment_needs_a_plain_name_and_a_new_id() {
    let (desk, _temp) = start_demo_desk().await;
    let record = sample_attachment_record("demo", 1);
    let add = |name: &str| {
        desk.add_attachment_record(AttachmentRecord { file_name: name.into(), ..record.clone() })
    };
    assert!(matches!(add("../up").await, Err(ApiError::InvalidArgument(_))));
    add("Rechnung März.pdf").await.unwrap();
    assert!(matches!(add("Rechnung März.pdf").await, Err(ApiError::Conflict(_))));
}

#[tokio::test(start_paused = true)]
async fn failed_sign_ins_are_throttled_even_without_account() {
    let (desk, _temp) = start_demo_desk().await;
    desk.accounts.create_agent(sample_new_agent("kim@demo.example")).await.unwrap();
    let limited = ApiError::RateLimited { retry_after: Duration::from_secs(1) };
    for email in ["kim@demo.example", "nobody@demo.example"] {
        for _ in 0..6 {
            let rejected = sign_in(&desk, email, "a wrong password").await.unwrap_err();
            assert!(matches!(rejected, ApiError::Unauthenticated(_)), "{email}: {rejected:?}");
        }
        // The correct password is refused too. Otherwise the answer would reveal it.
        let rejected = sign_in(&desk, &email.to_uppercase(), "correct horse").await;
        assert_eq!(rejected.unwrap_err(), limited, "{email}");
    }
    let other = sign_in(&desk, "agent@demo.example", "a wrong password").await;
    assert!(matches!(other, Err(ApiError::Unauthenticated(_))));

    tokio::time::advance(Duration::from_secs(1)).await;
    assert!(sign_in(&desk, "kim@demo.example", "correct horse").await.is_ok());
    assert!(sign_in(&desk, "kim@demo.example", "correct horse").await.is_ok());
}

/// The log of a site, oldest first: each action with its details.
async fn read_actions_and_details(desk: &StandaloneDesk) -> Vec<(AuditAction, serde_json::Value)> {
    let log = read_audit_log(desk).await;
    let details = |entry: &AuditEntry| serde_json::from_str(&entry.details).unwrap();
    log.iter().rev().map(|entry| (entry.action.clone(), details(entry))).collect()
}

#[tokio::test]
async fn sign_in_fails_unless_it_is_logged() {
    let (desk, _temp) = start_demo_desk().await;
    let kim =
        desk.accounts.create_agent(sample_new_agent("kim@demo.example")).await.unwrap().account;
    let correct_sign_in = password_sign_in("demo", "kim@demo.example", "correct horse");
    let unwritable = SignInTimeAndAddress { client_address: "x".repeat(300), ..sign_in_origin() };
    for _ in 0..20 {
        let rejected = desk.sign_in_with_password(PasswordSignIn {
            origin: unwritable.clone(),
            ..correct_sign_in.clone()
        });
        assert!(rejected.await.is_err(), "a sign-in that cannot be recorded is refused");
    }
    assert!(
        desk.sign_in_with_password(correct_sign_in).await.is_ok(),
        "refusals without a log entry do not count as failures"
    );

    let log = read_audit_log(&desk).await;
    let [entry] = log.as_slice() else { panic!("{log:?}") };
    assert_eq!((&entry.action, &*entry.subject), (&AuditAction::SIGN_IN, &*kim.id.to_string()));
    assert_eq!(
        (entry.author.id, &*entry.author.name, entry.author.role),
        (kim.id, "Kim", UserRole::Agent)
    );
    assert_eq!(
        (&*entry.author.network_address, &*entry.details),
        ("192.0.2.7", r#"{"method":"password"}"#)
    );
}

#[tokio::test(start_paused = true)]
async fn rejection_series_is_logged_once_for_existing_accounts() {
    let (desk, _temp) = start_demo_desk().await;
    let kim =
        desk.accounts.create_agent(sample_new_agent("kim@demo.example")).await.unwrap().account;
    let fail_sign_ins = async |email: &str, times: usize| {
        for _ in 0..times {
            assert!(sign_in(&desk, email, "a wrong password").await.is_err());
        }
    };
    // The entries are written in the background, so their order may differ.
    let count_entries = async |reason: &str| {
        let details =
            json!({ "method": "password", "email": "kim@demo.example", "reason": reason });
        let expected = (AuditAction::REJECTED_SIGN_IN, details);
        read_actions_and_details(&desk).await.iter().filter(|entry| **entry == expected).count()
    };
    fail_sign_ins("kim@demo.example", 5).await;
    assert_eq!(count_entries("wrong_password").await, 1);
    for n in 0..300 {
        fail_sign_ins(&format!("nobody-{n}@demo.example"), 9).await;
    }
    fail_sign_ins("kim@demo.example", 50).await;
    tokio::time::advance(Duration::from_secs(60)).await;
    fail_sign_ins("KIM@demo.example", 50).await;
    assert_eq!(count_entries("throttled").await, 1);
    assert_eq!(read_actions_and_details(&desk).await.len(), 2);

    // A successful sign-in or a quiet time ends the series.
    tokio::time::advance(Duration::from_secs(60)).await;
    sign_in(&desk, "kim@demo.example", "correct horse").await.unwrap();
    fail_sign_ins("kim@demo.example", 20).await;
    assert_eq!((count_entries("wrong_password").await, count_entries("throttled").await), (2, 2));
    tokio::time::advance(Duration::from_secs(15 * 60)).await;
    fail_sign_ins("kim@demo.example", 20).await;
    assert_eq!((count_entries("wrong_password").await, count_entries("throttled").await), (3, 3));

    // Correct passwords of a disabled account belong to one series as well.
    let stored = desk.store.find_account(&demo_site_id(), kim.id).await.unwrap().unwrap();
    desk.store.change_account(AgentAccount { disabled: true, ..stored }).await.unwrap();
    for _ in 0..2 {
        tokio::time::advance(Duration::from_secs(15 * 60)).await;
        for _ in 0..20 {
            let rejected = sign_in(&desk, "kim@demo.example", "correct horse").await;
            assert!(rejected.is_err());
        }
    }
    assert_eq!(count_entries("disabled").await, 2);
}

#[tokio::test]
async fn password_reset_fails_unless_it_is_logged() {
    let (desk, _temp) = start_demo_desk().await;
    desk.accounts.create_agent(sample_new_agent("kim@demo.example")).await.unwrap();
    let unwritable = AuditAuthor { network_address: "x".repeat(300).into(), ..operator_author() };
    let rejected =
        desk.accounts.reset_password(&demo_site_id(), "kim@demo.example", unwritable).await;
    assert!(rejected.is_err());
    assert!(sign_in(&desk, "kim@demo.example", "correct horse").await.is_ok());

    desk.accounts
        .reset_password(&demo_site_id(), "kim@demo.example", operator_author())
        .await
        .unwrap();
    let (action, details) = read_actions_and_details(&desk).await.remove(0);
    assert_eq!(
        (action, &details["email"]),
        (AuditAction::CHANGE_PASSWORD, &json!("kim@demo.example"))
    );
}

#[test]
fn every_table_about_customers_has_an_erasure() {
    frontdesk_desk_store::conformance::desk::assert_erasure_covers(crate::DESK_TABLES);
}
