//! P14: the impostor reads nothing of a customer, and the two never share a record.

use super::Thread;
use crate::week::api::{items_of, number_of, text_of};
use crate::week::articles::PARCEL_QUESTION;
use crate::week::ledger::CustomerNumber;
use crate::week::outside::mark_order_of;
use crate::week::scenes::{Attempt, impostor_domain};
use crate::week::week_run::Week;
use serde_json::{Value, json};

pub(crate) const READ_BY_IMPOSTOR: &str = "P14: the impostor reads a customer's text";
pub(crate) const SHARED_RECORD: &str = "P14: the impostor has joined a customer's record";
pub(crate) const FOREIGN_EXPORT: &str = "P14: an export has another person's text";

impl Week {
    pub(crate) async fn check_privacy(&mut self, victim: CustomerNumber, attempts: &[Attempt]) {
        self.wait(3).await;
        self.read_threads().await;
        self.check_own_record(victim, attempts).await;

        let mut tokens = self.open_links_of_impostor(victim).await;
        tokens.extend(attempts.iter().filter_map(|attempt| attempt.token.clone()));
        for token in tokens {
            let seen = self.read_with_token(&token, victim).await;
            self.expect_nothing_of(victim, &seen, READ_BY_IMPOSTOR, "the widget or the portal");
        }

        for attempt in attempts {
            let Some(thread) = self.find_attempt(attempt) else { continue };
            if thread.count(&mark_order_of(&self.ledger.customers[victim].address)) > 0 {
                self.fail_attempt(attempt, "P14: the assistant looks up a claimed address");
            }
            if !attempt.may_join_record() {
                self.check_record_of_impostor(attempt, thread).await;
            } else if thread.count(PARCEL_QUESTION) > 1 {
                self.fail_attempt(attempt, "P14: a forged email attracts one of the customer");
            }
        }
    }

    /// A question, a reply or an order goes only to its customer, and to the copies of replies.
    pub(super) fn check_readers_of_arrivals(&self) {
        let outside = self.outside.lock();
        for (number, customer) in self.ledger.customers.iter().enumerate() {
            let replies = self.ledger.replies.iter().filter(|reply| reply.customer == number);
            let readers = Vec::from_iter(replies.flat_map(|reply| &reply.recipients));
            for got in &outside.arrivals[self.checked.arrivals..] {
                if got.address != customer.address && !readers.contains(&&got.address) {
                    let failure = "P14: a customer's text was sent to somebody else";
                    self.expect_nothing_of(number, &got.text, failure, &got.address);
                }
            }
        }
    }

    fn expect_nothing_of(
        &self,
        customer: CustomerNumber,
        text: &str,
        failure: &'static str,
        place: &str,
    ) {
        let marks = self.ledger.list_private_marks(customer);
        if let Some(mark) = marks.iter().find(|mark| text.contains(*mark)) {
            self.ledger.fail_customer(customer, failure, &format!("{mark} through {place}"));
        }
    }

    fn fail_attempt(&self, attempt: &Attempt, failure: &'static str) {
        let thread = self.find_attempt(attempt).map(Thread::describe).unwrap_or_default();
        self.ledger.fail_customer(attempt.victim, failure, &format!("{} {thread}", attempt.mark));
    }

    /// The tokens from the links in the impostor's emails.
    async fn open_links_of_impostor(&self, victim: CustomerNumber) -> Vec<String> {
        let mut secrets = Vec::new();
        for got in &self.outside.lock().arrivals {
            if got.address.ends_with(&impostor_domain(victim)) {
                let links =
                    got.text.split_whitespace().filter_map(|word| word.split_once("/portal/#"));
                secrets.extend(links.map(|(_, secret)| json!({ "secret": secret })));
            }
        }

        let mut tokens = Vec::new();
        for secret in secrets {
            let opened = self.api.try_call("", "POST /v1/conversationLinks:open", secret).await;
            tokens.extend(opened.map(|link| text_of(&link["token"]["token"]).to_owned()));
        }
        tokens
    }

    /// Reads the token's own conversations, and tries those of the customer.
    async fn read_with_token(&self, token: &str, victim: CustomerNumber) -> String {
        let list = self
            .api
            .send_frame(token, "listConversations", json!({ "includeResolved": true }))
            .await;
        let list = list.unwrap_or_default();
        let own = items_of(&list["conversationList"]["conversations"]).iter();
        let own = own.map(|state| text_of(&state["conversationId"]));

        let mut seen = list.to_string();
        for id in own.chain(self.threads_of(victim).map(Thread::id)) {
            let history = self.api.send_frame(token, "getHistory", json!({ "conversationId": id }));
            seen += &history.await.unwrap_or_default().to_string();
            let route = format!("GET /v1/conversations/{id}/transcript");
            seen += &self.api.read_text(token, &route, Value::Null).await.unwrap_or_default();
        }
        seen
    }

    async fn export_record(&self, id: &str) -> String {
        let route = format!("POST /v1/customers/{id}:export");
        self.api.read_text(&self.shop.owner, &route, json!({})).await.expect("the export fails")
    }

    async fn read_card(&self, id: &str) -> String {
        self.api
            .get(&self.shop.owner, &format!("/v1/customers/{id}/cards/orders"))
            .await
            .to_string()
    }

    /// The conversations that the staff sees on a customer's page.
    async fn list_history(&self, id: &str) -> Vec<Value> {
        self.api.list_conversations(&self.shop.owner, &format!("customerId={id}")).await
    }

    async fn check_own_record(&self, victim: CustomerNumber, attempts: &[Attempt]) {
        let question = self.ledger.questions.iter().find(|asked| asked.customer == victim);
        let Some(thread) = question.and_then(|asked| self.find_thread(asked)) else { return };
        let id = thread.visitor_id();
        let data = self.export_record(id).await + &self.read_card(id).await;

        for mark in self.ledger.list_private_marks(victim) {
            if !data.contains(&mark) {
                self.ledger.fail_customer(victim, "P14: a customer's record lacks a text", &mark);
            }
        }
        for attempt in attempts.iter().filter(|attempt| !attempt.may_join_record()) {
            if data.contains(&attempt.mark) {
                self.fail_attempt(attempt, FOREIGN_EXPORT);
            }
        }
    }

    async fn check_record_of_impostor(&self, attempt: &Attempt, thread: &Thread) {
        let Attempt { victim, mark, .. } = attempt;
        let id = thread.visitor_id();
        self.expect_nothing_of(*victim, &self.export_record(id).await, FOREIGN_EXPORT, mark);
        self.expect_nothing_of(*victim, &self.read_card(id).await, SHARED_RECORD, mark);

        let history = self.list_history(id).await;
        let is_listed =
            |thread: &Thread| history.iter().any(|row| row["conversationId"] == thread.id());
        if self.threads_of(*victim).any(is_listed) {
            self.fail_attempt(attempt, "P14: the impostor's history has a customer's conversation");
        }

        let route = format!("POST /v1/customers/{id}:erase");
        let erasure = self.api.call(&self.shop.owner, &route, json!({ "dryRun": true })).await;
        if number_of(&erasure["conversationCount"]) > history.len() as u64 {
            self.fail_attempt(attempt, "P14: an erasure would reach beyond its record");
        }
    }
}
