//! Tests that every journal must pass. They use only the trait.
//!
//! `journal_conformance!` makes a test of each function here. Each test gets an empty subject of
//! its own.

mod appends;
mod claims;
mod commit_log;
mod conversation_lists;
mod durability;
mod erasures;
mod journal_model;
mod log_model;
mod reads;
mod reference_model;
pub mod sample_data;
mod subject;
mod timer_lists;

pub use appends::{
    append_is_read_back_unchanged, dedup_keys_are_per_sender_and_conversation,
    dropped_future_does_not_cancel_append, duplicate_key_rejects_whole_append,
    duplicate_of_stored_key_is_rejected, interleaved_appends_of_many_conversations_succeed,
    malformed_append_is_rejected, payloads_of_maximum_size_are_stored,
    rejected_append_rejects_later_appends, wrong_expected_head_is_rejected,
};
pub use claims::{
    appends_of_former_owner_are_fenced, claim_with_lower_epoch_is_rejected,
    rejected_claim_changes_no_shard,
};
pub use commit_log::{
    log_leaves_out_rejected_appends_and_other_writes, log_names_each_commit_with_its_kind,
    logged_events_can_be_read_at_once, long_log_is_read_in_pages,
    position_of_another_history_is_outside_the_log, trimming_keeps_young_rows_and_the_last_old_one,
};
pub use conversation_lists::{
    agent_list_has_current_and_optionally_resolved, changed_conversations_are_paged_by_change_time,
    conversation_is_listed_for_its_latest_visitor, lists_contain_saved_read_cursors,
    open_conversations_are_paged_by_change_time, rejected_append_changes_no_summary,
    visitor_list_begins_with_latest_activity,
    visitor_lists_are_paged_or_have_only_open_conversations,
};
pub use durability::{
    all_data_survives_crash, all_data_survives_orderly_close, answered_appends_survive_crash,
};
pub use erasures::{
    erasure_replaces_payloads_and_keeps_seqs, only_finished_erasures_are_deleted,
    pending_erasures_are_kept_until_finished,
};
pub use journal_model::JournalModel;
pub use log_model::CommitLogModel;
pub use reads::{
    backward_pages_end_before_cursor, conversation_without_events_is_not_loaded,
    forward_pages_begin_after_cursor, heads_are_scanned_in_the_given_order,
    load_ignores_snapshot_ahead_of_events, load_returns_snapshot_cursors_and_later_records,
    older_snapshot_does_not_replace_newer, pages_end_at_byte_limit,
    pages_scanned_together_equal_single_ones, public_pages_omit_internal_records,
    read_cursors_never_move_back,
};
pub use reference_model::journal_agrees_with_model;
pub use sample_data::all_records_query;
pub use subject::{JournalShutdown, JournalSubject};
pub use timer_lists::{
    retention_lists_resolved_conversations_until_reopened_or_erased,
    snoozed_conversations_are_not_listed_as_open,
    timer_lists_are_paged_in_the_order_of_their_filter,
};

/// Makes a module with the tests of the suite. The argument is an expression that returns a new,
/// empty `JournalSubject`.
#[macro_export]
macro_rules! journal_conformance {
    ($new:expr) => {
        $crate::journal_conformance!(@tests $new;
            append_is_read_back_unchanged,
            duplicate_of_stored_key_is_rejected,
            dedup_keys_are_per_sender_and_conversation,
            duplicate_key_rejects_whole_append,
            wrong_expected_head_is_rejected,
            rejected_append_rejects_later_appends,
            malformed_append_is_rejected,
            dropped_future_does_not_cancel_append,
            interleaved_appends_of_many_conversations_succeed,
            payloads_of_maximum_size_are_stored,
            claim_with_lower_epoch_is_rejected,
            rejected_claim_changes_no_shard,
            appends_of_former_owner_are_fenced,
            forward_pages_begin_after_cursor,
            backward_pages_end_before_cursor,
            heads_are_scanned_in_the_given_order,
            pages_scanned_together_equal_single_ones,
            public_pages_omit_internal_records,
            pages_end_at_byte_limit,
            conversation_without_events_is_not_loaded,
            load_returns_snapshot_cursors_and_later_records,
            load_ignores_snapshot_ahead_of_events,
            older_snapshot_does_not_replace_newer,
            read_cursors_never_move_back,
            visitor_list_begins_with_latest_activity,
            visitor_lists_are_paged_or_have_only_open_conversations,
            changed_conversations_are_paged_by_change_time,
            agent_list_has_current_and_optionally_resolved,
            timer_lists_are_paged_in_the_order_of_their_filter,
            snoozed_conversations_are_not_listed_as_open,
            open_conversations_are_paged_by_change_time,
            conversation_is_listed_for_its_latest_visitor,
            lists_contain_saved_read_cursors,
            rejected_append_changes_no_summary,
            erasure_replaces_payloads_and_keeps_seqs,
            pending_erasures_are_kept_until_finished,
            only_finished_erasures_are_deleted,
            retention_lists_resolved_conversations_until_reopened_or_erased,
            log_leaves_out_rejected_appends_and_other_writes,
            log_names_each_commit_with_its_kind,
            logged_events_can_be_read_at_once,
            long_log_is_read_in_pages,
            position_of_another_history_is_outside_the_log,
            trimming_keeps_young_rows_and_the_last_old_one,
            all_data_survives_orderly_close,
            all_data_survives_crash,
            answered_appends_survive_crash,
        );

        #[test]
        fn journal_agrees_with_model() {
            $crate::conformance::journal_agrees_with_model(async || $new);
        }
    };
    (@tests $new:expr; $($name:ident),* $(,)?) => {
        $(
            #[tokio::test]
            async fn $name() {
                let mut subject = $new;
                $crate::conformance::$name(&mut subject).await;
            }
        )*
    };
}
