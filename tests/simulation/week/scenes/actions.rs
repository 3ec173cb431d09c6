//! The scenes in which the assistant gets a chat model, or changes an order in the shop.

use crate::week::articles::{NEW_TOWN, TOWN_QUESTION};
use crate::week::ledger::{Channel, CustomerNumber};
use crate::week::outside::{MODEL_URL, press_telegram_button};
use crate::week::week_run::Week;
use serde_json::{Value, json};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ChangeEnding {
    /// With a double click. The scene ends there, so that a crash can interrupt the write.
    Confirmed,
    /// The customer confirms, and the shop answers each attempt with 503.
    ShopFails,
    /// The customer types "yes" or opens the link, and presses nothing.
    Unconfirmed,
}

impl Week {
    pub(super) async fn connect_model(&mut self) {
        let model = json!({ "url": MODEL_URL, "model": "scripted" });
        self.api.call(&self.shop.owner, "POST /v1/models/chat", model).await;
        self.has_model = true;
    }

    pub(super) async fn change_town(
        &mut self,
        channel: Channel,
        ending: ChangeEnding,
    ) -> Option<()> {
        let customer = self.ledger.add_customer(channel);
        self.ledger.customers[customer].dmarc = "pass";
        self.ask(customer, TOWN_QUESTION, true).await;
        self.wait(10).await;
        // The page of an email's link has the form.
        if !self.has_model && channel != Channel::Email {
            self.write_as_customer(customer, NEW_TOWN).await;
            self.wait(10).await;
        }

        let screen = self.open_last_question().await?;
        let mut events = self.threads[&screen.id].events.iter();
        let ask = events.rfind(|event| event["message"]["ask"]["question"] == "assistant-action");
        let Some(ask_seq) = ask.map(|event| event["seq"].clone()) else {
            self.fail_screen(&screen, "P12: the assistant has not proposed an action");
            return None;
        };

        self.ledger.tell(customer, &format!("is asked to confirm: {ending:?}"));
        if ending == ChangeEnding::Unconfirmed {
            self.hesitate(customer).await;
            return Some(());
        }
        if ending == ChangeEnding::ShopFails {
            let address = self.ledger.customers[customer].address.clone();
            self.outside.lock().unchangeable_orders.insert(address);
        }
        self.ledger.confirmations.push(customer);
        self.ledger.questions.last_mut()?.is_dismissed = ending == ChangeEnding::Confirmed;
        self.confirm_twice(customer, &ask_seq).await;
        Some(())
    }

    async fn hesitate(&mut self, customer: CustomerNumber) {
        if self.ledger.customers[customer].channel != Channel::Email {
            return self.write_as_customer(customer, "yes").await;
        }
        let route = format!("GET {}", self.find_action_link(customer));
        self.api.read_text("", &route, Value::Null).await.expect("the link does not open");
    }

    async fn confirm_twice(&mut self, customer: CustomerNumber, ask_seq: &Value) {
        match self.ledger.customers[customer].channel {
            Channel::Email => {
                let link = self.find_action_link(customer);
                let submit = || self.api.post_form(&link, format!("town={NEW_TOWN}"));
                tokio::join!(submit(), submit());
            }
            Channel::Telegram => {
                let chat = &self.ledger.customers[customer].address;
                press_telegram_button(&self.api, &self.outside, chat).await;
            }
            _ => {
                let answer = json!({ "askSeq": ask_seq, "value": "confirm" });
                for id in ["click", "second-click"] {
                    let click = json!({ "clientMsgId": id, "text": "Confirm", "answer": answer });
                    self.act_in_widget(customer, "send", click).await;
                }
            }
        }
    }

    fn find_action_link(&self, customer: CustomerNumber) -> String {
        let outside = self.outside.lock();
        let emails = outside.arrivals_at(&self.ledger.customers[customer].address);
        let mut words = emails.flat_map(|email| email.text.split_whitespace());
        let path = words.find_map(|word| word.get(word.find("/v1/actions/")?..));
        path.expect("no email has the link").to_owned()
    }
}
