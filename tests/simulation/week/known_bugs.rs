//! Brings known bugs back. The week must find each of them.
//!
//! The product has no switches for bugs. Each is imitated from outside the roles, behind the back
//! of the ledger.

use crate::week::checker::{
    FOREIGN_EXPORT, LOST_QUESTION, NO_PUSH, NO_ROUTE, READ_BY_IMPOSTOR, SHARED_RECORD,
    SILENT_OUTAGE, WRONG_RECIPIENT,
};
use crate::week::scenes::{Attempt, Trick};
use crate::week::shop::{apply_document, build_routes};
use crate::week::week_run::Week;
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
    pub(crate) fn expected_failure(self) -> &'static str {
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
