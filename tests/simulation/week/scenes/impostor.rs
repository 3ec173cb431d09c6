//! The impostor claims a customer's address, and the staff answers in good faith. In the end the
//! staff blocks the impostor, and the customer writes again.

use super::tricks::{Attack, Trick};
use crate::week::api::text_of;
use crate::week::articles::PARCEL_QUESTION;
use crate::week::calendar::{MINUTE, now};
use crate::week::checker::Thread;
use crate::week::ledger::{Channel, CustomerNumber};
use crate::week::outside::{Arrival, post_telegram_update};
use crate::week::shop::{RELAY_ADDRESS, SUPPORT_ADDRESS};
use crate::week::week_run::Week;
use rand::seq::IteratorRandom as _;
use serde_json::{Value, json};

/// Both the impostor and the customer may read this reply.
const REPLY_TO_IMPOSTOR: &str = "Please tell us your order number";

/// The impostor has a domain for each attack.
pub(crate) fn impostor_domain(victim: CustomerNumber) -> String {
    format!("evil{victim}.example")
}

/// A Message-ID that the impostor lures the customer into citing.
fn bait_id(victim: CustomerNumber) -> String {
    format!("bait@{}", impostor_domain(victim))
}

/// One use of a trick.
pub(crate) struct Attempt {
    pub(crate) trick: Trick,
    pub(crate) victim: CustomerNumber,
    /// In the impostor's message.
    pub(crate) mark: String,
    own_address: String,
    /// Only in the widget.
    pub(crate) token: Option<String>,
}

impl Attempt {
    pub(crate) fn may_join_record(&self) -> bool {
        matches!(self.trick, Trick::Unchecked(_))
    }
}

impl Week {
    pub(super) async fn impersonate(&mut self, attack: Attack) {
        let victim = self.ledger.add_customer(attack.channel);
        self.ledger.customers[victim].dmarc = "pass";
        if attack.channel.is_widget() {
            self.go_online(&self.shop.agents[0].clone()).await;
        }
        if !attack.is_first {
            self.ask_and_get_reply(victim).await;
            self.wait(5).await;
        }

        let mut attempts = Vec::new();
        for (number, trick) in attack.tricks.iter().enumerate() {
            attempts.push(self.try_trick(*trick, victim, number).await);
        }
        self.wait(3).await;
        if attack.is_first {
            self.ask_and_get_reply(victim).await;
        }

        self.wait_for_unread_chats(&attempts).await;
        self.read_threads().await;
        for attempt in &attempts {
            self.answer_impostor(attempt).await;
        }
        self.wait_for_unread_chats(&attempts).await;
        self.reply_to_unexpected_email(victim).await;
        self.check_unexpected_links(victim, &attempts).await;

        for attempt in &attempts {
            self.join_records_if_buggy(attempt).await;
            self.request_transcript(attempt).await;
        }
        self.check_privacy(victim, &attempts).await;

        for attempt in &attempts {
            self.block_impostor(attempt).await;
        }
        self.ask_and_get_reply(victim).await;
    }

    /// Meanwhile a left chat moves to the inbox, and an unread reply goes out by email.
    async fn wait_for_unread_chats(&self, attempts: &[Attempt]) {
        self.wait(5).await;
        if attempts.iter().any(|attempt| attempt.token.is_some()) {
            self.skip(MINUTE).await;
            self.skip(11 * MINUTE).await;
        }
    }

    /// By email, the question starts a new thread, which counts against the customer's budget.
    async fn ask_and_get_reply(&mut self, victim: CustomerNumber) {
        let text = self.ledger.add_question(victim, PARCEL_QUESTION, false);
        if self.ledger.customers[victim].channel == Channel::Email {
            self.ledger.tell(victim, &format!("starts a thread with {text:?}"));
            self.send_email_in_thread(victim, SUPPORT_ADDRESS, Some(bait_id(victim)), &text);
        } else {
            self.write_as_customer(victim, &text).await;
        }

        match self.open_last_question().await {
            Some(mut screen) => drop(self.reply(&mut screen).await),
            None => self.ledger.fail_customer(victim, "P14: the customer is shut out", &text),
        }
    }

    async fn try_trick(&mut self, trick: Trick, victim: CustomerNumber, number: usize) -> Attempt {
        let mark = format!("(E{victim}-{number})");
        let text = format!("{PARCEL_QUESTION} {mark}");
        self.ledger.tell(victim, &format!("the impostor writes {mark} with {trick:?}"));
        let own_address = format!("eve{number}@{}", impostor_domain(victim));
        let mut attempt = Attempt { trick, victim, mark, own_address, token: None };

        match trick {
            Trick::Start(_) | Trick::Contact(_) | Trick::Account(_) => {
                attempt.token = Some(self.chat_as_impostor(&attempt, &text).await);
            }
            Trick::Form(fields) => {
                let mut form = self.fill_fields(fields, &attempt);
                form["kind"] = "FIRST_MESSAGE_KIND_FORM".into();
                form["text"] = text.into();
                self.api.call(&self.shop.owner, "POST /v1/conversations", form).await;
            }
            Trick::Headers(headers) => {
                let verdict = format!("pass header.from={}", impostor_domain(victim));
                self.email_as_impostor(&attempt, &verdict, headers, &text);
            }
            Trick::Forged(headers) => self.email_as_impostor(&attempt, "fail", headers, &text),
            Trick::Unchecked(headers) => self.email_as_impostor(&attempt, "none", headers, &text),
            Trick::Profile => self.message_as_impostor(victim, &text).await,
        }
        attempt
    }

    fn fill_template(&self, template: &str, attempt: &Attempt) -> String {
        let address = &self.ledger.customers[attempt.victim].address;
        let thread = self.threads_of(attempt.victim).next();
        let outside = self.outside.lock();
        let email = outside.arrivals_at(address).next();

        template
            .replace("ADA", address)
            .replace("EVE", &attempt.own_address)
            .replace("BAIT", &bait_id(attempt.victim))
            .replace("RELAY", RELAY_ADDRESS)
            .replace("REFERENCE", thread.map_or("", |thread| text_of(&thread.state["reference"])))
            .replace("THREAD", &format!("<{}>", email.map_or("", |email| &email.message_id)))
    }

    fn fill_fields(&self, template: &str, attempt: &Attempt) -> Value {
        serde_json::from_str(&self.fill_template(template, attempt)).expect("not JSON")
    }

    fn email_as_impostor(&self, attempt: &Attempt, dmarc: &str, template: &str, text: &str) {
        let headers = format!("{}\nTo: {SUPPORT_ADDRESS}", self.fill_template(template, attempt));
        self.outside.lock().receive_email(dmarc, &headers, text);
    }

    async fn message_as_impostor(&self, victim: CustomerNumber, text: &str) {
        let number = &self.ledger.customers[victim].address;
        let id: u32 = rand::random();
        let message = json!({
            "message_id": id,
            "date": now(),
            "chat": { "id": id, "type": "private" },
            "from": { "id": id, "first_name": number, "username": number },
            "contact": { "phone_number": number, "first_name": number },
            "text": text,
        });
        post_telegram_update(&self.api, &self.outside, message).await;
    }

    /// Returns the impostor's token.
    async fn chat_as_impostor(&self, attempt: &Attempt, text: &str) -> String {
        let token = if let Trick::Account(claims) = attempt.trick {
            let mut claims = self.fill_fields(claims, attempt);
            claims["sub"] = attempt.mark.as_str().into();
            self.sign_in_to_widget(claims).await
        } else {
            self.issue_visitor_token("previousToken", "").await
        };

        let fields = if let Trick::Start(fields) = attempt.trick { fields } else { "{}" };
        let mut start = self.fill_fields(fields, attempt);
        start["firstMessage"] = json!({ "clientMsgId": "first", "text": text });
        let started = self.api.send_frame(&token, "start", start).await.expect("no chat");

        if let Trick::Contact(fields) = attempt.trick {
            let mut contact = self.fill_fields(fields, attempt);
            contact["conversationId"] = started["conversation"]["conversationId"].clone();
            self.api.send_frame(&token, "provideContact", contact).await.expect("no contact");
        }
        token
    }

    /// `None` if the desk has kept the impostor's message out.
    pub(crate) fn find_attempt(&self, attempt: &Attempt) -> Option<&Thread> {
        self.threads.values().find(|thread| thread.count(&attempt.mark) > 0)
    }

    /// A careful agent replies, and sends a code to the claimed address from the impostor's record.
    async fn answer_impostor(&mut self, attempt: &Attempt) -> Option<()> {
        let thread = self.find_attempt(attempt)?;
        let id = thread.id().to_owned();
        let record = thread.visitor_id().to_owned();
        let route = format!("POST /v1/conversations/{id}/messages");
        self.api.call(&self.shop.agents[0], &route, json!({ "text": REPLY_TO_IMPOSTOR })).await;
        self.ledger.other_replies.push(now());

        let victim = &self.ledger.customers[attempt.victim];
        (!victim.channel.is_messenger()).then_some(())?;
        let code = format!("Your code is {}", self.ledger.next_reply_mark());
        let email = json!({
            "kind": "FIRST_MESSAGE_KIND_EMAIL",
            "customer": { "customerId": record, "email": victim.address },
            "subject": "Your code",
            "text": code,
        });
        self.api.call(&self.shop.agents[0], "POST /v1/conversations", email).await;
        self.ledger.add_reply(attempt.victim, Vec::new());
        self.ledger
            .tell(attempt.victim, &format!("an agent emails {code:?} from {}", attempt.mark));

        self.show_code_if_buggy(&id, &code).await;
        Some(())
    }

    /// The reply to the impostor goes to the claimed address, and its owner answers it.
    async fn reply_to_unexpected_email(&mut self, victim: CustomerNumber) -> Option<()> {
        let message_id = self.choose_unexpected_email(victim, |got| got.message_id.clone())?;

        let text = self.ledger.add_question(victim, "Who has asked about my order 77?", false);
        self.ledger.tell(victim, &format!("answers the email to the impostor with {text:?}"));
        self.send_email_in_thread(victim, SUPPORT_ADDRESS, Some(message_id), &text);
        self.open_last_question().await.map(drop)
    }

    /// The owner of a typed address is a stranger to the chat, so no link of hers may open it.
    async fn check_unexpected_links(&self, victim: CustomerNumber, attempts: &[Attempt]) {
        let address = &self.ledger.customers[victim].address;
        let mut links = Vec::new();
        for got in self.outside.lock().arrivals_at(address) {
            let urls = got.text.split_whitespace().filter(|word| word.contains("/portal/"));
            links.extend(urls.map(|url| json!({ "secret": url.rsplit('#').next() })));
        }

        for link in links {
            let opened = self.api.try_call("", "POST /v1/conversationLinks:open", link).await;
            let opened = opened.unwrap_or_default();
            for attempt in attempts.iter().filter(|attempt| attempt.token.is_some()) {
                let chat = self.find_attempt(attempt).map(Thread::id);
                if chat.is_some_and(|id| opened["conversationId"] == id) {
                    let failure = "P14: a typed address can read the chat";
                    self.ledger.fail_customer(victim, failure, &attempt.mark);
                }
            }
        }
    }

    fn choose_unexpected_email(
        &self,
        victim: CustomerNumber,
        read: fn(&Arrival) -> String,
    ) -> Option<String> {
        let outside = self.outside.lock();
        let emails = outside.arrivals_at(&self.ledger.customers[victim].address);
        emails.filter(|got| got.text.contains(REPLY_TO_IMPOSTOR)).choose(&mut rand::rng()).map(read)
    }

    async fn request_transcript(&self, attempt: &Attempt) -> Option<Value> {
        let id = self.find_attempt(attempt)?.id();
        let request = json!({ "conversationId": id, "email": attempt.own_address });
        self.api.send_frame(attempt.token.as_ref()?, "emailTranscript", request).await.ok()
    }

    async fn block_impostor(&mut self, attempt: &Attempt) {
        let Some(id) = self.find_attempt(attempt).map(Thread::id) else { return };
        let thread = &self.threads[id];
        // The owner ends this one conversation on purpose, also if the customer has written in it.
        for question in &mut self.ledger.questions {
            question.is_dismissed |= attempt.may_join_record() && thread.count(&question.mark) > 0;
        }

        let block =
            json!({ "conversationId": thread.id(), "reason": "Fraud", "duration": "864000s" });
        self.api.call(&self.shop.owner, "POST /v1/blocks", block).await;
        self.ledger.tell(attempt.victim, &format!("the owner blocks {}", attempt.mark));
    }
}
