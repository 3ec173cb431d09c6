//! Lists every kind of access whose removal outlasts a restore: see `removals`. The tests compare
//! this list with the schemas and the settings, so that a new table or setting cannot be forgotten.

use crate::access::removals::AccessKind;
use crate::access::{accounts, api_keys, blocks, platform_sign_in, sign_in};
use crate::customers::{app_push, opt_outs};
use crate::knowledge::articles;
use crate::sites::{configuration, deletion, operator};
use crate::team::rooms;
use frontdesk_desk_store::desk::{DeskDatabase, StoreResult};

/// In the order of a replay. A deleted site comes first, because nothing else matters to it.
const ACCESS_KINDS: &[&dyn AccessKind] = &[
    &deletion::access_kind::DeletedSite,
    &operator::access_kind::SuspendedSite,
    &operator::access_kind::GrantedDomains,
    &accounts::access_kinds::RightsOfAccounts,
    &accounts::access_kinds::TokenGenerations,
    &accounts::access_kinds::PasswordHashes,
    &accounts::access_kinds::OpenPasswordLinks,
    &sign_in::access_kinds::EndedSignIns,
    &sign_in::access_kinds::EnabledTwoFactors,
    &sign_in::access_kinds::LinkedIdentities,
    &platform_sign_in::access_kind::LinkedPlatformIds,
    &api_keys::access_kind::UnrevokedApiKeys,
    &configuration::access_kind::SettingsWithAccess,
    &rooms::access_kind::RoomMemberships,
    &blocks::access_kind::BlockedVisitors,
    &articles::withdrawals::WithdrawnArticles,
    &app_push::access_kind::SignedOutDevices,
];

/// Each with the courier's table that it reads.
const KINDS_OF_COURIER: &[(&dyn AccessKind, &str)] = &[
    (&opt_outs::MessengerOptOuts, "channel_opt_outs"),
    (&opt_outs::UnsubscribedAddresses, "email_suppressions"),
];

/// A database that was opened with only the desk's schemas lacks the courier's tables.
pub(crate) async fn list_access_kinds(
    database: &DeskDatabase,
) -> StoreResult<Vec<&'static dyn AccessKind>> {
    let tables = database.list_tables().await?;
    let mut kinds = ACCESS_KINDS.to_vec();
    for (kind, needed) in KINDS_OF_COURIER {
        if tables.iter().any(|table| table.name == *needed) {
            kinds.push(*kind);
        }
    }
    Ok(kinds)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sites::configuration::access_kind::SETTINGS_WITH_ACCESS;
    use crate::tests::start_demo_desk;
    use frontdesk_desk_core::sites::configuration::SiteConfig;
    use serde_json::json;
    use std::collections::BTreeSet;

    /// The table that each kind reads.
    const TABLES_OF_KINDS: [(&str, &str); 17] = [
        ("accounts", "accounts"),
        ("api_keys", "sites"),
        ("blocks", "visitor_blocks"),
        ("deleted_site", "deleted_sites"),
        ("devices", "ended_registrations"),
        ("granted_domains", "sites"),
        ("identities", "identity_bindings"),
        ("password_links", "password_links"),
        ("passwords", "accounts"),
        ("platform_ids", "platform_accounts"),
        ("room_members", "room_members"),
        ("settings", "sites"),
        ("sign_ins", "sign_ins"),
        ("suspension", "sites"),
        ("tokens", "accounts"),
        ("two_factors", "two_factors"),
        ("withdrawn_articles", "withdrawn_articles"),
    ];

    /// A restore brings their access back. The handbook's page on restores must say so.
    const TABLES_BEYOND_THE_LOG: &str = "conversation_links customer_visitors
        encryption_keys import_jobs released_addresses sign_in_links";

    /// Their rows let nobody in, or only together with an account, a sign-in or another kind.
    const TABLES_WITHOUT_ACCESS: &str = "api_key_uses article_pictures article_revisions
        article_vectors article_versions articles assistant_tests attachments audit buyer_sites calls
        canned_replies change_counter change_log companies company_keys config_versions
        conversations_of_erased_customers customer_devices customer_terms customers
        deleted_conversations dismissed_notifications email_signatures encryption_key_holders
        erased_visitors feature_revisions health_entries help_signals import_report_lines
        imported_conversations inbox inbox_clocks kept_out_emails known_access logged_erasures
        member_keys model_calls notification_choices pending_removals push_subscriptions
        queued_tasks report_shares report_sums request_ids resolved_by_term review_comments reviews
        room_messages room_reads room_revisions rooms rule_counts saved_views seen_origins
        sent_emails setup site_images site_marks sorted_questions stale_report_periods tag_renames
        website_sources websites";

    /// A restore takes these back to their earlier state.
    const SETTINGS_WITHOUT_ACCESS: &str = "assistant away_after_missed calendars consent
        default_queue edit_within message_checks email/notify_agents_after email/only_sender_address
        email/sender_name email/templates email/unread_after fields
        file_extensions help_centre id keep_card_numbers languages models/daily_calls
        models/daily_minutes models/daily_tokens models/uses_built_in_model next_format
        outdated_translations page_parameters priorities proof_of_work_bits push_key questions
        queues removed_addresses retention routes rules scorecards skill_titles title
        weekly_reviews widget widget_key";

    #[tokio::test]
    async fn every_table_has_a_kind_or_gives_no_access() {
        let (desk, _folder) = start_demo_desk().await;
        let tables = desk.store.list_tables().await.unwrap();

        let mut unknown = BTreeSet::from_iter(tables.iter().map(|table| table.name.as_str()));
        let others = [TABLES_BEYOND_THE_LOG, TABLES_WITHOUT_ACCESS];
        let others = others.into_iter().flat_map(str::split_whitespace);
        for name in others.chain(TABLES_OF_KINDS.map(|(_, table)| table)) {
            unknown.remove(name);
        }

        assert!(unknown.is_empty(), "write an AccessKind, or list these tables: {unknown:?}");
        let registered = BTreeSet::from_iter(ACCESS_KINDS.iter().map(|kind| kind.name()));
        assert_eq!(registered, BTreeSet::from(TABLES_OF_KINDS.map(|(kind, _)| kind)));
    }

    #[test]
    fn every_setting_is_logged_or_gives_no_access() {
        let settings = json!(SiteConfig::default());
        let is_logged = |path: &str| {
            ["/sign_in/api_keys", "/sign_in/last_api_key_id"].contains(&path)
                || SETTINGS_WITH_ACCESS.iter().any(|(it, _)| *it == path)
        };
        let is_listed =
            |path: &str| SETTINGS_WITHOUT_ACCESS.split_whitespace().any(|it| it == &path[1..]);

        let mut unknown = Vec::new();
        let mut waiting = vec![(String::new(), &settings)];
        while let Some((parent, section)) = waiting.pop() {
            for (name, value) in section.as_object().unwrap() {
                let path = format!("{parent}/{name}");
                if is_logged(&path) || is_listed(&path) {
                    continue;
                }
                if value.as_object().is_some_and(|fields| !fields.is_empty()) {
                    waiting.push((path, value));
                } else {
                    unknown.push(path);
                }
            }
        }

        assert!(unknown.is_empty(), "add to SETTINGS_WITH_ACCESS, or list here: {unknown:?}");
    }
}
