//! The scenes of the week. A new one needs a variant here, and a place in `plan.rs`.

use crate::api::text_of;
use crate::calendar::{DAY, HOUR, MINUTE, Seconds, now};
use crate::known_bugs::DeskBug;
use crate::ledger::{Channel, CustomerNumber, SimulatedCustomer};
use crate::outside::Outage;
use crate::shop::{ROUTED_WORD, SURVEY};
use crate::staff::Screen;
use crate::week::Week;
use rand::seq::{IndexedRandom as _, IteratorRandom as _};
use serde_json::json;

const QUESTIONS: &[&str] = &[
    "The tea was mouldy, I want my money back",
    "Please cancel my order 10533",
    "I was charged twice for shipping",
    "refund please",
    "The lid is broken, can I get a refund?",
    "Wo bleibt mein Paket?",
];
const GREETINGS: &[&str] = &["Hi", "Hello!", "Guten Tag", "你好"];
const THANKS: &[&str] = &["Thanks!", "Thank you very much", "Vielen Dank", "merci", "谢谢"];
const THANKS_WITH_WISH: &[&str] = &[
    "Thanks, but it is still broken",
    "1\nStill broken, please send a new one",
    "Danke! Bitte noch die Rechnung",
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Scene {
    Ask(Channel),
    GreetAndAsk(Channel),
    AskForPerson(Channel),
    /// The customer chooses the first article that the assistant offers, and is then silent.
    ChooseArticle,
    /// A visitor asks, and leaves an address.
    LeaveAddress,
    WriteInBcc,
    /// The shop's form sends two customers' questions with one request id.
    ReuseRequestId,
    /// A customer who has been served asks something new.
    Return,
    Thank,
    ThankAndAsk,
    /// Any customer writes again, whatever has become of their conversation.
    Insist,
    MistypeAddress,
    FailCopy,
    /// The customer's address stops working before the reply.
    Vanish(Channel),
    /// A message arrives between an agent's reply and resolve.
    CrossResolve(Channel),
    Undo(Channel),
    /// An agent leaves for the rest of the week.
    Holiday,
    Break(Outage),
}

fn any_of(texts: &[&'static str]) -> &'static str {
    texts.choose(&mut rand::rng()).expect("no texts")
}

impl Week {
    pub(crate) async fn play_scene(&mut self, scene: Scene) {
        if self.try_scene(scene).await.is_none() {
            println!("the scene has found no suitable conversation");
        }
    }

    async fn try_scene(&mut self, scene: Scene) -> Option<()> {
        match scene {
            Scene::Ask(channel) => _ = self.ask_as_new_customer(channel).await,
            Scene::GreetAndAsk(channel) => self.greet_and_ask(channel).await,
            Scene::AskForPerson(channel) => {
                let customer = self.ask_as_new_customer(channel).await;
                self.wait(2).await;
                self.write_as_customer(customer, "Talk to a person").await;
            }
            Scene::ChooseArticle => self.choose_article().await?,
            Scene::LeaveAddress => self.leave_address().await?,
            Scene::WriteInBcc => self.write_in_bcc(),
            Scene::ReuseRequestId => self.reuse_request_id().await,
            Scene::Return => self.return_and_ask().await?,
            Scene::Thank => self.thank().await?,
            Scene::ThankAndAsk => {
                let (_, customer) = self.choose_served_customer(|_| true).await?;
                self.ask(customer, any_of(THANKS_WITH_WISH), false).await;
            }
            Scene::Insist => {
                let customer = (0..self.ledger.customers.len()).choose(&mut rand::rng())?;
                self.ask(customer, "Is there any news?", false).await;
            }
            Scene::MistypeAddress => self.mistype_address().await?,
            Scene::FailCopy => self.fail_copy().await?,
            Scene::Vanish(channel) => self.vanish(channel).await?,
            Scene::CrossResolve(channel) => self.cross_resolve(channel).await?,
            Scene::Undo(channel) => self.undo_resolve(channel).await?,
            Scene::Holiday => self.holiday_since = Some(now()),
            Scene::Break(outage) => self.work_during(outage).await?,
        }
        Some(())
    }

    async fn ask(&mut self, customer: CustomerNumber, words: &str, begins_request: bool) {
        let text = self.ledger.add_question(customer, words, begins_request);
        self.write_as_customer(customer, &text).await;
    }

    async fn ask_as_new_customer(&mut self, channel: Channel) -> CustomerNumber {
        let customer = self.ledger.add_customer(channel);
        self.ask(customer, any_of(QUESTIONS), true).await;
        customer
    }

    async fn open_new_question(&mut self, channel: Channel) -> Option<Screen> {
        self.ask_as_new_customer(channel).await;
        self.open_last_question().await
    }

    async fn greet_and_ask(&mut self, channel: Channel) {
        let customer = self.ledger.add_customer(channel);
        self.write_as_customer(customer, any_of(GREETINGS)).await;
        self.wait(rand::random_range(0..4)).await;
        self.ask(customer, any_of(QUESTIONS), true).await;
    }

    async fn choose_article(&mut self) -> Option<()> {
        let screen = self.open_new_question(Channel::SignedInWidget).await?;
        let events = &self.threads[&screen.id].events;
        let offer = events.iter().rfind(|event| event["message"]["ask"].is_object())?;
        let choice = &offer["message"]["ask"]["choices"][0];

        let answer = json!({ "askSeq": offer["seq"], "value": choice["value"] });
        let click = json!({ "clientMsgId": "click", "text": choice["label"], "answer": answer });
        self.act_in_widget(screen.customer, "send", click).await
    }

    async fn leave_address(&mut self) -> Option<()> {
        let customer = self.ask_as_new_customer(Channel::Widget).await;
        self.wait(2).await;

        let contact = json!({ "email": self.ledger.customers[customer].address });
        self.act_in_widget(customer, "provideContact", contact).await
    }

    fn write_in_bcc(&mut self) {
        let customer = self.ledger.add_customer(Channel::Email);
        let text = self.ledger.add_question(customer, any_of(QUESTIONS), true);
        self.ledger.tell(customer, &format!("writes {text:?} with the shop in Bcc"));
        self.send_email(customer, "friend@home.example", &text);
    }

    async fn reuse_request_id(&mut self) {
        let request_id = rand::random();
        for _ in 0..2 {
            let customer = self.ledger.add_customer(Channel::Form);
            let text = self.ledger.add_question(customer, any_of(QUESTIONS), true);
            self.ledger.tell(customer, &format!("submits {text:?} as request {request_id}"));
            if self.submit_form(customer, request_id, &text).await.is_err() {
                self.write_as_customer(customer, &text).await;
            }
        }
    }

    /// A customer whose questions are all answered and resolved, and the time of the last resolve.
    async fn choose_served_customer(
        &mut self,
        suits: impl Fn(&SimulatedCustomer) -> bool,
    ) -> Option<(Seconds, CustomerNumber)> {
        self.wait(2).await;
        self.read_threads().await;

        let resolves = &self.ledger.resolves;
        let served = resolves.iter().filter(|(_, customer)| {
            suits(&self.ledger.customers[*customer]) && self.is_served(*customer)
        });
        let (_, chosen) = served.choose(&mut rand::rng())?;
        resolves.iter().rfind(|(_, customer)| customer == chosen).copied()
    }

    fn is_served(&self, customer: CustomerNumber) -> bool {
        let mut questions = self.ledger.questions.iter().filter(|asked| asked.customer == customer);
        questions.all(|question| {
            self.is_answered(question)
                && self.find_thread(question).is_some_and(|thread| thread.is_resolved())
        })
    }

    async fn return_and_ask(&mut self) -> Option<()> {
        let (resolved_at, customer) = self.choose_served_customer(|_| true).await?;

        self.route_by_word_if_buggy("nothing").await;
        self.ask(customer, any_of(QUESTIONS), now() > resolved_at + DAY + HOUR).await;
        self.route_by_word_if_buggy(ROUTED_WORD).await;
        Some(())
    }

    /// A customer thanks only once, because the desk takes a persistent sender for a robot.
    async fn thank(&mut self) -> Option<()> {
        let may_thank = |customer: &SimulatedCustomer| {
            !customer.has_thanked
                && (customer.channel.is_messenger() || customer.channel == Channel::Email)
        };
        let (_, customer) = self.choose_served_customer(may_thank).await?;
        self.ledger.customers[customer].has_thanked = true;

        self.write_as_customer(customer, any_of(THANKS)).await;
        self.wait(3).await;

        self.read_threads().await;
        if !self.is_served(customer) {
            let question =
                self.ledger.questions.iter().rfind(|asked| asked.customer == customer)?;
            self.fail_question(question, "P12: thanks have reopened a conversation");
        }
        Some(())
    }

    async fn mistype_address(&mut self) -> Option<()> {
        let customer = self.ledger.add_customer(Channel::Form);
        let right = self.ledger.customers[customer].address.clone();
        let wrong = right.replace("home", "hmoe");
        self.ledger.customers[customer].address.clone_from(&wrong);
        self.ask(customer, any_of(QUESTIONS), true).await;
        let screen = self.open_last_question().await?;

        let id = text_of(&self.threads[&screen.id].state["visitor"]["id"]);
        let change = json!({
            "removeAddresses": [{ "address": wrong }],
            "addAddresses": [{ "address": right }],
        });
        if self.bug != Some(DeskBug::RemovedAddressStays) {
            self.api.call(&self.shop.agents[0], &format!("PATCH /v1/customers/{id}"), change).await;
        }
        self.ledger.tell(customer, &format!("an agent replaces {wrong} with {right}"));
        self.ledger.customers[customer].address = right;

        self.serve(screen).await;
        Some(())
    }

    async fn fail_copy(&mut self) -> Option<()> {
        let mut screen = self.open_new_question(Channel::Email).await?;
        let failing = any_of(&["full@work.example", "gone@work.example"]);
        self.outside.lock().dead_addresses.insert(failing.into());

        for copies in [vec![failing.to_owned(), "boss@work.example".into()], Vec::new()] {
            self.act(&screen, ":setEmailCopies", json!({ "addresses": copies })).await.ok()?;
            self.ledger.customers[screen.customer].copies = copies;
            self.reply(&mut screen).await.ok()?;
            self.wait(10).await;
        }
        self.resolve(&screen).await.then_some(())
    }

    async fn vanish(&mut self, channel: Channel) -> Option<()> {
        let screen = self.open_new_question(channel).await?;
        let address = self.ledger.customers[screen.customer].address.clone();
        self.outside.lock().dead_addresses.insert(address);
        self.ledger.tell(screen.customer, "can no longer be reached");

        self.serve(screen).await;
        Some(())
    }

    async fn cross_resolve(&mut self, channel: Channel) -> Option<()> {
        let mut screen = self.open_new_question(channel).await?;
        self.reply(&mut screen).await.ok()?;
        self.wait(7).await;

        self.ask(screen.customer, "And please change my address", false).await;
        self.wait(rand::random_range(0..3)).await;
        self.resolve(&screen).await;
        Some(())
    }

    async fn undo_resolve(&mut self, channel: Channel) -> Option<()> {
        let mut screen = self.open_new_question(channel).await?;
        self.reply(&mut screen).await.ok()?;
        self.wait(7).await;
        self.ask(screen.customer, "That did not help", false).await;
        let screen = self.open_last_question().await?;
        let due_before = self.threads[&screen.id].state["dueTimes"].clone();

        self.resolve(&screen).await.then_some(())?;
        self.wait(3).await;
        self.act(&screen, ":reopen", json!({})).await.ok()?;
        self.skip(MINUTE).await;

        self.read_threads().await;
        let thread = &self.threads[&screen.id];
        if thread.state["dueTimes"] != due_before || thread.count(SURVEY) > 0 {
            let failure = "P12: Undo has changed the clocks, or a survey was sent";
            self.ledger.fail_customer(screen.customer, failure, &thread.describe());
        }
        Some(())
    }

    async fn work_during(&mut self, outage: Outage) -> Option<()> {
        let channel = match outage {
            Outage::MailServer | Outage::Mailbox => Channel::Email,
            Outage::UnpaidWhatsApp => Channel::WhatsApp,
            Outage::Telegram => Channel::Telegram,
        };
        self.outside.lock().outage = Some(outage);

        for _ in 0..3 {
            let screen = self.open_new_question(channel).await?;
            self.ledger.tell(screen.customer, &format!("meets the outage {outage:?}"));
            self.serve(screen).await;
        }
        Some(())
    }
}
