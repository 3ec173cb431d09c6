//! P12: every feature works on every channel, also for a customer who returns.

use super::Thread;
use crate::api::items_of;
use crate::calendar::{MINUTE, is_office_time, now};
use crate::ledger::{AskedQuestion, Channel};
use crate::shop::{ROUTED_WORD, SURVEY, TAGGED_WORD};
use crate::week::Week;
use serde_json::Value;

pub(crate) const NO_ROUTE: &str = "P12: a route has not applied";
pub(crate) const NO_PUSH: &str = "P12: nobody got a push for an unassigned question";

impl Week {
    pub(super) async fn check_features(&self) {
        for question in &self.ledger.questions[self.checked.questions..] {
            let Some(thread) = self.find_thread(question) else { continue };
            if question.text.contains(TAGGED_WORD) && !thread.has_tag(TAGGED_WORD) {
                self.fail_question(question, "P12: a rule has not fired");
            }
            if question.begins_request {
                self.check_beginning(question, thread);
            }
        }

        let alerts = self.api.get(&self.shop.agents[0], "/v1/alerts").await;
        for (question, thread) in self.list_open_questions() {
            if !thread.is_resolved() && thread.state["snoozed"].is_null() {
                self.check_waiting(question, thread, items_of(&alerts["alerts"]));
            }
        }
        self.check_surveys();
    }

    fn check_beginning(&self, question: &AskedQuestion, thread: &Thread) {
        if question.text.contains(ROUTED_WORD) && thread.state["queue"] != "billing" {
            self.fail_question(question, NO_ROUTE);
        }

        let mut events = thread.events_from(&question.mark);
        let has_met_assistant = events.any(|event| event["activity"]["kind"] == "assistant_asked");
        if self.settings.has_assistant && !has_met_assistant {
            self.fail_question(question, "P12: the assistant was not asked");
        }

        let is_closed = self.settings.has_hours && !is_office_time(question.at);
        if is_closed && !self.knows_of_closed_desk(question, thread) {
            self.fail_question(
                question,
                "P12: the customer has not learned that the desk is closed",
            );
        }
    }

    fn knows_of_closed_desk(&self, question: &AskedQuestion, thread: &Thread) -> bool {
        let customer = &self.ledger.customers[question.customer];
        // Anybody can type an address into a form, so no automatic email goes there.
        if customer.channel.is_widget() || customer.channel == Channel::Form {
            let is_notice = |event: &Value| event["contactRequested"].is_object();
            return thread.count("closed") > 0 || thread.events.iter().any(is_notice);
        }

        // A greeting may have caused the notice.
        let outside = self.outside.lock();
        let mut recent = outside.arrivals.iter().filter(|got| got.at + MINUTE >= question.at);
        recent.any(|got| got.address == customer.address && got.text.contains("closed"))
    }

    fn check_waiting(&self, question: &AskedQuestion, thread: &Thread, alerts: &[Value]) {
        if self.settings.has_targets && items_of(&thread.state["dueTimes"]).is_empty() {
            self.fail_question(question, "P12: a waiting question has no SLA target");
        }

        let is_open = !self.settings.has_hours || is_office_time(now());
        if !is_open || !thread.state["assignee"].is_null() {
            return;
        }
        if !alerts.iter().any(|alert| alert["conversationId"] == thread.id()) {
            self.fail_question(
                question,
                "P12: the workspace is quiet about an unassigned question",
            );
        }
        // One push may stand for all conversations of a minute.
        if !self.outside.lock().pushes.iter().any(|(at, _)| at + MINUTE >= question.at) {
            self.fail_question(question, NO_PUSH);
        }
    }

    fn check_surveys(&self) {
        for question in self.ledger.questions.iter().filter(|_| self.settings.has_templates) {
            let Some(thread) = self.find_thread(question) else { continue };
            let is_served =
                thread.is_resolved() && !question.is_dismissed && self.is_answered(question);
            if is_served && thread.count(SURVEY) == 0 {
                self.fail_question(question, "P12: a served customer got no survey");
            }
        }
    }
}
