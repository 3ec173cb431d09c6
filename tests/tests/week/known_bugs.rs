//! Brings known bugs back. The week must find each of them.
//!
//! The product has no switches for bugs. Each is imitated from outside the roles, behind the back
//! of the ledger.

use crate::checker::{
    FOREIGN_EXPORT, LOST_QUESTION, NO_PUSH, NO_ROUTE, READ_BY_IMPOSTOR, SHARED_RECORD,
    SILENT_OUTAGE, WRONG_RECIPIENT,
};
use crate::plan::WeekPlan;
use crate::scenes::{Attempt, Trick};
use crate::seed_processes::assert_some_seed_breaks;
use crate::shop::{apply_document, build_routes};
use crate::week::{Week, simulate_week};
use serde_json::json;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DeskBug {
    LeftChatIsResolved,
    OnlyWidgetPushes,
    ReturnSkipsRoutes,
    RemovedAddressStays,
    FailedReceiptIsIgnored,
    CodeGoesToClaimant,
    ReplyToJoinsRecord,
    ExportFollowsLinks,
}

impl DeskBug {
    fn expected_failure(self) -> &'static str {
        match self {
            Self::LeftChatIsResolved => LOST_QUESTION,
            Self::OnlyWidgetPushes => NO_PUSH,
            Self::ReturnSkipsRoutes => NO_ROUTE,
            Self::RemovedAddressStays => WRONG_RECIPIENT,
            Self::FailedReceiptIsIgnored => SILENT_OUTAGE,
            Self::CodeGoesToClaimant => READ_BY_IMPOSTOR,
            Self::ReplyToJoinsRecord => SHARED_RECORD,
            Self::ExportFollowsLinks => FOREIGN_EXPORT,
        }
    }
}

impl Week {
    pub(crate) fn has_found_bug(&self) -> bool {
        self.bug.is_some_and(|bug| self.ledger.failures.lock().contains_key(bug.expected_failure()))
    }

    fn widget_conversations(&self) -> impl Iterator<Item = &String> {
        let ids = self.ledger.customers.iter().map(|customer| &customer.widget_conversation);
        ids.filter(|id| !id.is_empty())
    }

    pub(crate) async fn resolve_left_chats_if_buggy(&self) {
        if self.bug != Some(DeskBug::LeftChatIsResolved) {
            return;
        }

        for id in self.widget_conversations() {
            let route = format!("POST /v1/conversations/{id}:resolve");
            self.api.call(&self.shop.owner, &route, json!({})).await;
        }
        self.wait(3).await;
    }

    pub(crate) fn lose_signals_if_buggy(&self) {
        let mut outside = self.outside.lock();
        match self.bug {
            Some(DeskBug::OnlyWidgetPushes) => outside
                .pushes
                .retain(|push| self.widget_conversations().any(|id| *id == push.topic.to_string())),
            Some(DeskBug::FailedReceiptIsIgnored) => {
                outside.receipts.retain(|receipt| receipt["status"] != "failed")
            }
            _ => {}
        }
    }

    pub(crate) async fn show_code_if_buggy(&self, conversation: &str, code: &str) {
        if self.bug == Some(DeskBug::CodeGoesToClaimant) {
            let route = format!("POST /v1/conversations/{conversation}/messages");
            self.api.call(&self.shop.owner, &route, json!({ "text": code })).await;
        }
    }

    pub(crate) async fn join_records_if_buggy(&self, attempt: &Attempt) {
        let is_joined = match attempt.trick {
            Trick::Headers(_) => self.bug == Some(DeskBug::ReplyToJoinsRecord),
            Trick::Contact(_) => self.bug == Some(DeskBug::ExportFollowsLinks),
            _ => false,
        };
        let Some(thread) = self.find_attempt(attempt).filter(|_| is_joined) else { return };

        let address = &self.ledger.customers[attempt.victim].address;
        let route = format!("POST /v1/customers/email={address}:merge");
        self.api
            .call(&self.shop.owner, &route, json!({ "otherCustomerId": thread.visitor_id() }))
            .await;
    }

    pub(crate) async fn route_by_word_if_buggy(&self, word: &str) {
        if self.bug == Some(DeskBug::ReturnSkipsRoutes) {
            self.wait(3).await;
            apply_document(&self.api, &self.shop.owner, json!({ "routes": build_routes(word) }))
                .await;
        }
    }
}

#[track_caller]
fn assert_week_finds(bug: DeskBug) {
    assert_some_seed_breaks(bug.expected_failure(), |seed| {
        let is_about_privacy = bug.expected_failure().starts_with("P14");
        let plan =
            if is_about_privacy { WeekPlan::day_of_the_impostor } else { WeekPlan::random_week };
        simulate_week(WeekPlan { bug: Some(bug), ..plan(seed) })
    });
}

#[test]
fn chat_resolved_after_its_visitor_left_is_found() {
    assert_week_finds(DeskBug::LeftChatIsResolved);
}

#[test]
fn channel_without_pushes_is_found() {
    assert_week_finds(DeskBug::OnlyWidgetPushes);
}

#[test]
fn returning_customer_without_a_route_is_found() {
    assert_week_finds(DeskBug::ReturnSkipsRoutes);
}

#[test]
fn reply_to_a_removed_address_is_found() {
    assert_week_finds(DeskBug::RemovedAddressStays);
}

#[test]
fn messenger_that_fails_in_silence_is_found() {
    assert_week_finds(DeskBug::FailedReceiptIsIgnored);
}

#[test]
fn code_in_the_chat_of_a_claimant_is_found() {
    assert_week_finds(DeskBug::CodeGoesToClaimant);
}

#[test]
fn reply_to_header_that_joins_a_record_is_found() {
    assert_week_finds(DeskBug::ReplyToJoinsRecord);
}

#[test]
fn export_with_a_linked_chat_is_found() {
    assert_week_finds(DeskBug::ExportFollowsLinks);
}
