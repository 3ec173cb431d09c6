//! Creates, checks and reads entries of the audit log. An entry records an action that is about to
//! happen, not whether it succeeded.

mod api;
mod names;
#[cfg(test)]
mod store_tests;

use crate::shared::feature::Feature;
use crate::shared::site_records::site_change_audit_entry;
use frontdesk_core::ids::{AgentId, CustomerId, SiteId};
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::audit::{AuditAction, AuditAuthor, AuditEntry};
use frontdesk_desk_core::access::identity::oidc_identity::OidcIdentity;
use frontdesk_desk_core::access::identity::sign_in_settings::ApiKeyId;
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_rpc::sign_in::{ProviderSignIn, SignInTimeAndAddress};
use frontdesk_desk_store::desk::{FeatureTables, PersonalData};
use frontdesk_desk_store::searched_texts;
use frontdesk_store::schema;
use serde_json::{Value, json};
use std::sync::Arc;
use uuid::Uuid;

pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables { schema: Some(schema!("audit")), personal_data: PERSONAL_DATA },
    handlers: &[api::add_handlers],
    jobs: &[],
};

const PERSONAL_DATA: &[PersonalData] = &[searched_texts!(
    "audit_log",
    "SELECT action, details, NULL::uuid, '[]' FROM audit WHERE site = $1"
)];

/// The name of an identity provider in the log.
const PROVIDER_AUTHOR_NAME: &str = "provider";
/// The name in the log for a person who has not proved who they are.
const UNKNOWN_AUTHOR_NAME: &str = "unknown person";

/// Limit for the listed changes of a configuration. With quotes and escapes they stay below
/// `MAX_DETAILS_BYTES`.
const MAX_CHANGE_LINES_BYTES: usize = 8 * 1024;

/// The entry for applying a configuration. `version` is the new version.
pub(crate) fn config_change_audit_entry(
    site: SiteId,
    author: AuditAuthor,
    version: u64,
    changes: &[String],
) -> AuditEntry {
    let mut changes = changes.to_vec();
    if changes.iter().map(String::len).sum::<usize>() > MAX_CHANGE_LINES_BYTES {
        // A long list of other changes must not hide new access.
        changes.sort_by_key(|line| match line.split(' ').nth(1) {
            Some("webhook") => 0,
            Some("agent") if line.contains(": role ") && !line.ends_with(" agent") => 1,
            _ => 2,
        });
    }

    let mut bytes = 0;
    let shown = changes.iter().take_while(|line| {
        bytes += line.len();
        bytes <= MAX_CHANGE_LINES_BYTES
    });
    let shown: Vec<&str> = shown.map(String::as_str).collect();
    let omitted = changes.len() - shown.len();
    let details = json!({ "version": version, "changes": shown, "omitted_changes": omitted });
    site_change_audit_entry(&site, AuditAction::APPLY_CONFIGURATION, author, &details)
}

/// The entry for changing an account.
pub(crate) fn account_change_audit_entry(
    account: &AgentAccount,
    action: AuditAction,
    author: AuditAuthor,
    details: Value,
) -> AuditEntry {
    let entry = site_change_audit_entry(&account.site, action, author, &details);
    AuditEntry { subject: account.id.to_string(), ..entry }
}

/// The entry for erasing a customer, with the number of their conversations.
pub(crate) fn customer_erasure_audit_entry(
    site: &SiteId,
    customer: CustomerId,
    author: AuditAuthor,
    conversations: usize,
) -> AuditEntry {
    let details = json!({ "conversations": conversations });
    let entry = site_change_audit_entry(site, AuditAction::ERASE_CUSTOMER, author, &details);
    AuditEntry { subject: customer.to_string(), ..entry }
}

pub(crate) fn repeated_erasure_audit_entry(first: &AuditEntry, at: Timestamp) -> AuditEntry {
    let origin = SignInTimeAndAddress { at, client_address: String::new() };
    let author = author_without_account("restore", UserRole::Administrator, &origin);
    let details = json!({ "action": first.action, "first_entry": first.id });
    let entry = site_change_audit_entry(&first.site, AuditAction::REPEAT_ERASURE, author, &details);
    AuditEntry { subject: first.subject.clone(), ..entry }
}

/// For a change that follows from the settings of a process.
pub(crate) fn settings_author(at: Timestamp) -> AuditAuthor {
    let origin = SignInTimeAndAddress { at, client_address: String::new() };
    author_without_account("settings", UserRole::Administrator, &origin)
}

pub(crate) fn repeated_removals_audit_entry(
    site: &SiteId,
    kinds: &[String],
    at: Timestamp,
) -> AuditEntry {
    let origin = SignInTimeAndAddress { at, client_address: String::new() };
    let author = author_without_account("restore", UserRole::Administrator, &origin);
    site_change_audit_entry(site, AuditAction::REPEAT_ERASURE, author, &json!({ "access": kinds }))
}

/// The method of a sign-in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum SignInMethod {
    Password,
    ApiKey(ApiKeyId),
    /// Through an identity provider, with the identity there.
    Provider(OidcIdentity),
    /// With the operator's link, or by switching from such a sign-in.
    Platform,
}

impl SignInMethod {
    fn audit_details(&self) -> Value {
        match self {
            Self::Password => json!({ "method": "password" }),
            Self::Platform => json!({ "method": "platform" }),
            Self::ApiKey(id) => json!({ "method": "api_key", "key_id": id }),
            Self::Provider(OidcIdentity { issuer, subject }) => {
                json!({ "method": PROVIDER_AUTHOR_NAME, "issuer": issuer, "subject": subject })
            }
        }
    }
}

/// The entry for a successful sign-in.
pub(crate) fn sign_in_audit_entry(
    account: &AgentAccount,
    method: &SignInMethod,
    origin: &SignInTimeAndAddress,
) -> AuditEntry {
    let author = account_as_author(account, origin);
    account_change_audit_entry(account, AuditAction::SIGN_IN, author, method.audit_details())
}

/// Why a sign-in was rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum SignInRejectionReason {
    WrongPassword,
    /// The password was generated, and nobody has replaced it in time.
    PasswordExpired,
    /// Too many earlier failures.
    TooManyFailures,
    AccountDisabled,
    /// The code of two-factor authentication was wrong or used.
    WrongCode,
    /// The account is linked to another identity of the same provider.
    BoundToOther,
    /// The provider has not verified the address, and nothing else shows whose account it is.
    NotLinked,
}

impl SignInRejectionReason {
    pub(crate) const ALL: [Self; 7] = [
        Self::WrongPassword,
        Self::PasswordExpired,
        Self::TooManyFailures,
        Self::AccountDisabled,
        Self::WrongCode,
        Self::BoundToOther,
        Self::NotLinked,
    ];

    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Self::WrongPassword => "wrong_password",
            Self::PasswordExpired => "password_expired",
            Self::TooManyFailures => "throttled",
            Self::AccountDisabled => "disabled",
            Self::WrongCode => "wrong_code",
            Self::BoundToOther => "linked_to_another",
            Self::NotLinked => "not_linked",
        }
    }
}

/// The entry for a rejected sign-in.
pub(crate) fn rejected_sign_in_audit_entry(
    account: &AgentAccount,
    reason: SignInRejectionReason,
    method: &SignInMethod,
    origin: &SignInTimeAndAddress,
) -> AuditEntry {
    let author = unknown_author(origin);
    let mut details = method.audit_details();
    details["reason"] = json!(reason.as_str());
    details["email"] = json!(account.email);
    account_change_audit_entry(account, AuditAction::REJECTED_SIGN_IN, author, details)
}

/// The entry for an account that is created or changed at a sign-in through a provider.
pub(crate) fn provider_change_audit_entry(
    sign_in: &ProviderSignIn,
    action: AuditAction,
    subject: &str,
    details: Value,
) -> AuditEntry {
    let author = author_without_account(
        PROVIDER_AUTHOR_NAME,
        UserRole::Administrator,
        &origin_of_provider_sign_in(sign_in),
    );
    let entry = site_change_audit_entry(&sign_in.site, action, author, &details);
    AuditEntry { subject: subject.to_owned(), ..entry }
}

pub(crate) fn account_as_author(
    account: &AgentAccount,
    origin: &SignInTimeAndAddress,
) -> AuditAuthor {
    AuditAuthor {
        id: account.id,
        ..author_without_account(&account.profile.name, account.role, origin)
    }
}

pub(crate) fn unknown_author(origin: &SignInTimeAndAddress) -> AuditAuthor {
    author_without_account(UNKNOWN_AUTHOR_NAME, UserRole::Agent, origin)
}

/// The holder of a load test's pass, or the server when that pass expires.
pub(crate) fn load_test_author(origin: &SignInTimeAndAddress) -> AuditAuthor {
    author_without_account("load test", UserRole::Administrator, origin)
}

fn author_without_account(
    name: &str,
    role: UserRole,
    origin: &SignInTimeAndAddress,
) -> AuditAuthor {
    let network_address = Arc::from(origin.client_address.as_str());
    let id = AgentId::from_uuid(Uuid::nil());
    let name = Arc::from(name);
    AuditAuthor { at: origin.at, id, name, role, network_address }
}

/// Time and origin of a sign-in through a provider.
pub(crate) fn origin_of_provider_sign_in(sign_in: &ProviderSignIn) -> SignInTimeAndAddress {
    SignInTimeAndAddress { at: sign_in.at, client_address: sign_in.client_address.clone() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::test_api::TestApi;
    use crate::tests::{demo_site_id, operator_author, read_audit_log, start_demo_desk};
    use frontdesk_desk_core::access::audit::MAX_DETAILS_BYTES;
    use frontdesk_desk_rpc::desk::Desk;
    use frontdesk_proto::v1;
    use frontdesk_rpc::ApiError;

    fn author_at(at: u64) -> AuditAuthor {
        AuditAuthor { at: Timestamp::from_millis(at), ..operator_author() }
    }

    fn sample_audit_entry(n: u64) -> AuditEntry {
        store_tests::sample_audit_entry("demo", n.into(), n)
    }

    #[tokio::test]
    async fn audit_pages_continue_where_the_last_ended() {
        let api = TestApi::start().await;
        let desk = &api.desk;
        for n in 1..=5 {
            desk.record_audit_entry(sample_audit_entry(n)).await.unwrap();
            desk.record_audit_entry(sample_audit_entry(n)).await.unwrap();
        }

        let page = |page_size, page_token: &str| v1::ListAuditEntriesRequest {
            page_size,
            page_token: page_token.into(),
            ..Default::default()
        };

        let mut token = String::new();
        let mut found = Vec::new();
        for _ in 0..3 {
            let page = api.call(page(2, &token)).await.unwrap();
            found.extend(page.entries.iter().map(|entry| entry.at.unwrap().nanos / 1_000_000));
            token = page.next_page_token;
        }
        assert_eq!((found, token), (vec![5, 4, 3, 2, 1], String::new()));
        assert_eq!(api.call(page(5, "")).await.unwrap().next_page_token, "");

        let bad_action = v1::ListAuditEntriesRequest { action: "Watch!".into(), ..page(0, "") };
        for invalid in [page(101, ""), page(0, "1.x"), bad_action] {
            assert_eq!(api.call(invalid).await.unwrap_err().metric_label(), "invalid");
        }
        let long = AuditEntry { subject: "x".repeat(201), ..sample_audit_entry(9) };
        assert!(matches!(desk.record_audit_entry(long).await, Err(ApiError::InvalidArgument(_))));
    }

    #[tokio::test]
    async fn repeated_read_gets_one_entry_in_an_hour() {
        let (desk, _temp) = start_demo_desk().await;
        let site = demo_site_id();

        for (action, minute, address, found, total) in [
            ("list_kept_out_emails", 1, "192.0.2.1", 1, 1),
            ("list_kept_out_emails", 59, "192.0.2.1", 1, 1),
            ("list_kept_out_emails", 59, "192.0.2.2", 1, 2),
            ("list_kept_out_emails", 59, "192.0.2.1", 2, 3),
            ("list_kept_out_emails", 61, "192.0.2.1", 1, 4),
            ("assign", 61, "192.0.2.1", 1, 5),
            ("assign", 61, "192.0.2.1", 1, 6),
        ] {
            let author =
                AuditAuthor { network_address: address.into(), ..author_at(minute * 60_000) };
            let details = json!({ "found": found });
            let entry = site_change_audit_entry(&site, action.parse().unwrap(), author, &details);

            desk.record_audit_entry(entry).await.unwrap();

            assert_eq!(read_audit_log(&desk).await.len(), total, "{action} {minute} {address}");
        }
    }

    #[tokio::test]
    async fn config_change_is_logged_before_it_applies() {
        let (desk, _temp) = start_demo_desk().await;
        let text = "title: New\nqueues: [{ name: general }]\n";
        let options = crate::sites::configuration::outcome::ApplyOptions {
            prune: true,
            ..Default::default()
        };
        let site = demo_site_id();
        let apply = |text, author| desk.documents.apply_site_config(&site, text, options, author);
        let unwritable = AuditAuthor { network_address: "x".repeat(300).into(), ..author_at(1) };
        assert!(apply(text, Some(unwritable)).await.is_err());
        assert_ne!(
            desk.find_site_config(&demo_site_id()).await.unwrap().unwrap().title,
            "New",
            "the document was not applied"
        );

        let planned = apply(text, None).await.unwrap();
        let log = async || read_audit_log(&desk).await;
        assert_eq!(log().await, [], "a preview is not recorded");
        let done = apply(text, Some(author_at(2))).await.unwrap();
        let entries = log().await;
        let [entry] = entries.as_slice() else { panic!("one entry, not {entries:?}") };
        assert_eq!(
            (&entry.action, &*entry.subject, &entry.author),
            (&AuditAction::APPLY_CONFIGURATION, "demo", &author_at(2))
        );
        let details: serde_json::Value = serde_json::from_str(&entry.details).unwrap();
        assert_eq!(details["version"], done.version);
        assert_eq!(details["changes"], json!(planned.change_lines));

        apply(text, Some(author_at(3))).await.unwrap();
        let rejected = apply("queues: []\n", Some(author_at(4))).await.unwrap();
        assert_eq!(rejected.problems.len(), 1);
        assert_eq!(log().await.len(), 1, "a document without changes is not recorded");
    }

    #[test]
    fn long_change_lists_are_truncated() {
        let changes: Vec<String> = (0..10_000).map(|n| format!("~ \"agent\" {n}")).collect();
        let entry = config_change_audit_entry(demo_site_id(), author_at(1), 2, &changes);
        assert!(entry.details.len() <= MAX_DETAILS_BYTES, "{}", entry.details.len());
        let details: serde_json::Value = serde_json::from_str(&entry.details).unwrap();
        let shown = details["changes"].as_array().unwrap().len() as u64;
        assert_eq!(details["omitted_changes"].as_u64(), Some(10_000 - shown));
    }
}
