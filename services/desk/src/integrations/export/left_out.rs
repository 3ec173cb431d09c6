//! Lists what an export leaves out, so that nobody deletes a site in the belief of having a full copy.
//! The test compares the list with the schemas, so that a new table cannot be forgotten.

/// Each line of the list, with the desk's tables that it covers. Other roles keep the rest.
const LEFT_OUT: &[(&str, &str)] = &[
    ("Earlier assignees and states of conversations, their Cc lists, and unsent replies", ""),
    ("The source and the HTML of emails, and the delivery reports of replies", "sent_emails"),
    ("Merges and links between conversations", "conversation_links"),
    ("The log of voice calls", "calls"),
    ("Emails that were kept out as spam", "kept_out_emails"),
    ("How a customer's address was verified", "released_addresses"),
    ("The connections of customers to messengers, and bounced addresses", ""),
    ("Opt-outs of addresses that no customer has, such as those of erased customers", ""),
    ("Blocked visitors, and the list of erased customers", "visitor_blocks erased_visitors"),
    (
        "The phones that get pushes. An app registers again at its next start",
        "customer_devices ended_registrations",
    ),
    ("Earlier versions of articles", "article_versions"),
    ("Websites that the assistant reads, and their pages", "websites website_sources"),
    ("Saved tests of the assistant", "assistant_tests"),
    ("The articles that questions were sorted to", "sorted_questions"),
    ("Views, votes and searches in the help centre", "help_signals"),
    ("The logo and other pictures of the settings", "site_images"),
    ("Personal canned replies and email signatures", "canned_replies email_signatures"),
    ("Saved views", "saved_views"),
    (
        "Each agent's choices of notifications",
        "notification_choices dismissed_notifications push_subscriptions",
    ),
    ("Team rooms and their messages", "rooms room_messages room_members room_reads"),
    ("Reviews of conversations", "reviews review_comments"),
    (
        "The figures of reports, rules and chat models. An import counts its conversations again",
        "report_shares report_sums rule_counts model_calls tag_renames",
    ),
    ("The audit log, and earlier versions of the settings", "audit config_versions"),
    ("The links of accounts and buyers to the platform", "platform_accounts buyer_sites"),
    ("Import jobs and their reports", "import_jobs import_report_lines"),
    (
        "Passwords, two-factor authentication, links to single sign-on, API keys and other secrets",
        "two_factors identity_bindings api_key_uses",
    ),
];

pub(super) fn describe_left_out() -> Vec<String> {
    LEFT_OUT.iter().map(|(line, _)| (*line).to_owned()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::start_demo_desk;
    use std::collections::BTreeSet;

    /// The records, their files or `site.yaml` have their content.
    const EXPORTED_TABLES: &str = "accounts article_pictures articles attachments companies customer_visitors customers sites";

    /// They hold indexes, counters and work in progress, which nobody misses in another site.
    const INTERNAL_TABLES: &str = "article_revisions article_vectors change_counter change_log
        company_keys conversations_of_erased_customers customer_terms deleted_conversations
        deleted_sites encryption_key_holders encryption_keys feature_revisions health_entries
        imported_conversations inbox inbox_clocks known_access logged_erasures member_keys
        password_links pending_removals queued_tasks request_ids resolved_by_term room_revisions
        seen_origins setup sign_in_links sign_ins site_marks stale_report_periods
        withdrawn_articles";

    #[tokio::test]
    async fn every_table_is_exported_or_named_as_left_out() {
        let (desk, _folder) = start_demo_desk().await;
        let tables = desk.store.list_tables().await.unwrap();

        let mut unknown = BTreeSet::from_iter(tables.iter().map(|table| table.name.as_str()));
        let lists = LEFT_OUT.iter().map(|(_, names)| *names);
        for name in lists.chain([EXPORTED_TABLES, INTERNAL_TABLES]).flat_map(str::split_whitespace)
        {
            unknown.remove(name);
        }

        assert!(unknown.is_empty(), "export these tables, or list them here: {unknown:?}");
    }
}
