//! Tests that every `DeskStore` must pass. They use only the trait.
//!
//! `desk_conformance!` makes a test of each function here. Each test gets an empty subject of its
//! own.

mod accounts;
mod attachment_records;
mod audit;
mod conversation_links;
mod identity_bindings;
mod incoming_mail;
mod mail;
mod people;
mod reference_model;
mod rule_counts;
mod search_index;
mod site_setup;
mod sites;
mod subscribers;

pub use accounts::*;
pub use attachment_records::*;
pub use audit::*;
pub use conversation_links::*;
pub use identity_bindings::*;
pub use incoming_mail::*;
pub use mail::*;
pub use people::*;
pub use reference_model::desk_store_agrees_with_model;
pub use rule_counts::*;
pub use search_index::*;
pub use site_setup::*;
pub use sites::*;
pub use subscribers::*;

use crate::desk::{DeskStore, DeskStoreError};
use async_trait::async_trait;
use frontdesk_core::ids::{AgentId, AttachmentId, ConversationId, SiteId};
use frontdesk_core::presence::AgentProfile;
use frontdesk_core::principal::UserRole;
use frontdesk_core::site::{
    AgentAccount, AttachmentRecord, AttachmentState, QueueConfig, SiteConfig,
};
use frontdesk_core::time::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;
use uuid::Uuid;

/// A store under test.
#[async_trait]
pub trait DeskSubject: Send {
    /// Tests must drop their clones before they reopen the store.
    fn desk_store(&self) -> Arc<dyn DeskStore>;

    /// Ends the store without warning and opens it again on the same storage.
    async fn crash_and_reopen_store(&mut self);

    /// Runs a statement directly on the tables, like a person with write access to the database.
    /// Returns the database's error.
    async fn execute_sql(&self, sql: &str) -> Result<(), String>;
}

/// Makes a module with the tests of the suite. The argument is an expression that returns a new,
/// empty `DeskSubject`. It may use `await`.
#[macro_export]
macro_rules! desk_conformance {
    ($new:expr) => {
        $crate::desk_conformance!(@tests $new;
            lookups_in_empty_store_find_nothing,
            site_change_requires_current_version,
            one_of_concurrent_site_changes_succeeds,
            widget_key_belongs_to_one_site,
            sites_are_sorted_by_id,
            all_site_fields_survive_crash,
            config_change_is_stored_whole_or_not_at_all,
            config_history_is_limited_by_count_and_bytes,
            image_is_kept_while_any_site_has_it,
            only_latest_seen_origins_are_kept,
            subscriptions_keep_their_start_and_replays,
            new_heads_make_cursors_due,
            outdated_cursor_update_is_refused,
            failed_cursors_wait_until_they_are_resumed,
            cursors_of_removed_subscribers_and_erased_chats_go_away,
            accounts_are_visible_only_in_their_site,
            email_is_unique_within_site,
            one_of_concurrent_accounts_gets_email,
            accounts_are_sorted_by_email,
            all_account_fields_survive_crash,
            password_change_affects_only_one_account,
            token_generation_never_falls,
            account_change_keeps_email_and_password,
            account_is_found_by_bound_identity,
            account_has_one_identity_per_provider,
            one_of_concurrent_identity_bindings_succeeds,
            unbinding_removes_identities_and_revokes_tokens,
            accounts_with_email_are_found_in_all_sites,
            name_change_undoes_no_other_change,
            password_link_works_once,
            password_link_ends_with_its_generation,
            visitor_blocks_end_and_are_removed,
            attachment_records_are_visible_only_in_their_site,
            all_attachment_record_fields_survive_crash,
            attachment_records_are_listed_and_removed,
            attachment_record_advances_only_from_expected_state,
            attachment_lists_depend_on_state,
            incoming_mail_keeps_its_first_conversation,
            mailbox_cursor_survives_crash,
            postponed_mails_are_durable_and_listed_by_site,
            new_conversation_link_removes_only_expired_ones,
            sent_mails_are_counted_by_scope_and_period,
            mail_key_and_suppressions_are_durable,
            rule_counts_add_up_by_site_and_period,
            old_rule_counts_are_removed,
            index_pages_contain_exactly_the_matches,
            index_entries_are_replaced_and_erased,
            repeated_audit_entry_is_stored_once,
            audit_entries_are_paged_newest_first,
            audit_entries_are_filtered_by_each_condition,
            all_audit_entry_fields_survive_crash,
            audit_log_refuses_updates_and_deletions,
        );

        #[test]
        fn desk_store_agrees_with_model() {
            $crate::conformance::desk::desk_store_agrees_with_model(async || $new);
        }
    };
    (@tests $new:expr; $($name:ident),* $(,)?) => {
        $(
            #[tokio::test]
            async fn $name() {
                let mut subject = $new;
                $crate::conformance::desk::$name(&mut subject).await;
            }
        )*
    };
}

/// Finds nothing and does not fail. The same holds for text that cannot be stored.
pub async fn lookups_in_empty_store_find_nothing(subject: &mut dyn DeskSubject) {
    let (desk, one) = (subject.desk_store(), site_id("one"));
    assert_eq!(desk.list_sites().await, Ok(Vec::new()));
    assert_eq!(desk.find_site(&one).await, Ok(None));
    assert_eq!(desk.list_accounts(&one).await, Ok(Vec::new()));
    assert_eq!(desk.find_account(&one, agent_id(1)).await, Ok(None));
    assert_eq!(desk.find_attachment_record(&one, attachment_id(1)).await, Ok(None));
    for text in ["", "pk_1", "a\0b", "\u{10ffff}", "' OR ''='"] {
        assert_eq!(desk.find_site_by_widget_key(text).await, Ok(None));
        assert_eq!(desk.find_account_by_email(&one, text).await, Ok(None));
    }
}

fn site_id(name: &str) -> SiteId {
    name.parse().expect("a site")
}

fn agent_id(n: u128) -> AgentId {
    AgentId::from_uuid(Uuid::from_u128(n))
}

fn attachment_id(n: u128) -> AttachmentId {
    AttachmentId::from_uuid(Uuid::from_u128(n))
}

/// A site with one queue.
fn sample_site(name: &str, key: &str) -> SiteConfig {
    SiteConfig {
        id: self::site_id(name),
        title: "Möbel & mehr".into(),
        mail: Default::default(),
        widget_key: key.into(),
        webhooks: Vec::new(),
        widget: Default::default(),
        origins: vec!["https://shop.example".parse().expect("an origin")],
        default_queue: "general".parse().expect("a queue"),
        routes: vec![],
        queues: vec![QueueConfig::queue_with_defaults("general".parse().expect("a queue"))],
        calendars: BTreeMap::new(),
        tickets: Default::default(),
        away_after_missed: Some(3),
        privacy: Default::default(),
        sign_in: Default::default(),
        proof_of_work_bits: None,
        rules: Default::default(),
    }
}

fn sample_account(site: &str, n: u128, email: &str) -> AgentAccount {
    AgentAccount {
        id: agent_id(n),
        site: site_id(site),
        email: email.into(),
        role: UserRole::Supervisor,
        profile: AgentProfile {
            name: "Zoë".into(),
            capacity: 3,
            queues: vec!["general".parse().expect("a queue"), "sales".parse().expect("a queue")],
            supervisor: true,
            ..AgentProfile::default()
        },
        disabled: true,
        token_generation: 0,
    }
}

/// The password does not matter.
async fn add_account(desk: &dyn DeskStore, account: &AgentAccount) -> Result<(), DeskStoreError> {
    desk.add_account(account.clone(), "$argon2id$".into()).await
}

fn sample_attachment_record(site: &str, n: u128) -> AttachmentRecord {
    AttachmentRecord {
        id: attachment_id(n),
        site: site_id(site),
        conversation: ConversationId::from_uuid(Uuid::from_u128(n << 64 | 7)),
        file_name: "Rechnung 3.pdf".into(),
        media_type: "application/pdf".into(),
        size_bytes: 1_234,
        created_at: Timestamp::from_millis(1_700_000_000_123),
        state: AttachmentState::Sent,
    }
}

fn site_version_conflict(version: u64) -> DeskStoreError {
    DeskStoreError::VersionConflict { entity: "site", stored_version: version }
}

/// Adds sites, each with a key of its own. Panics if that fails.
async fn add_sites(desk: &dyn DeskStore, names: &[&str]) {
    for name in names {
        assert_eq!(
            desk.put_site_if_unchanged(sample_site(name, &format!("pk_{name}")), 0).await,
            Ok(1)
        );
    }
}

/// Text that is difficult to encode. All of it must be kept, except the text with NUL.
const HARD_TO_ENCODE_TEXTS: [&str; 6] =
    ["", "  ", "'\"\\ %s $1 {}", "line\r\n\ttab\u{1}\u{7f}", "größer 🪑 \u{10ffff}", "[],{NULL}"];
