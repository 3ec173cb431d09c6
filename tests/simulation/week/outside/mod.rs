//! The servers around the desk. They answer with real codes, and record what reaches people.

mod chat_model;
mod mail_servers;
mod platforms;

pub(crate) use chat_model::{INVENTED_WORDS, MODEL_URL};
pub(crate) use platforms::{
    APP_PUSH_URL, APP_SECRET, IMPORT_SOURCE_COMPANIES, ORDERS_URL, PHONE_NUMBER_ID,
    address_in_call, mark_order_of, post_telegram_update, post_whatsapp_event,
    press_telegram_button,
};

use crate::week::calendar::{Seconds, now};
use frontdesk_runtime::simulation::Surroundings;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{BufReader, DuplexStream, duplex};
use uuid::Uuid;

const SOCKET_BUFFER_BYTES: usize = 64 * 1024;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outage {
    /// The SMTP server greets with 421.
    MailServer,
    /// The IMAP server lists emails, and answers `NO [UNAVAILABLE]` for their bodies.
    Mailbox,
    /// WhatsApp accepts each message, and then reports the error 131042 by webhook.
    UnpaidWhatsApp,
    /// Telegram answers 502.
    Telegram,
    /// The chat model answers with errors, also with the status 200.
    Model,
}

/// An email or a message that has reached its address.
#[derive(Debug, Hash)]
pub(crate) struct Arrival {
    pub(crate) at: Seconds,
    pub(crate) address: String,
    pub(crate) text: String,
    /// Only an email has one.
    pub(crate) message_id: String,
}

#[derive(Debug, Hash)]
pub(crate) struct ArrivedPush {
    pub(crate) at: Seconds,
    /// The address of the account.
    pub(crate) address: String,
    /// The id of the conversation. It is nil for a notice of Health.
    pub(crate) topic: Uuid,
}

#[derive(Default)]
pub(crate) struct OutsideState {
    pub(crate) outage: Option<Outage>,
    pub(crate) outage_began_at: Seconds,
    /// Addresses that do not exist, and customers who have blocked the shop.
    pub(crate) dead_addresses: BTreeSet<String>,
    /// The mail server accepts emails to these dead addresses, and then returns them.
    pub(crate) bouncing_addresses: BTreeSet<String>,
    pub(crate) arrivals: Vec<Arrival>,
    pub(crate) pushes: Vec<ArrivedPush>,
    /// The webhooks from which the shop would push to its app.
    pub(crate) unread_notices: Vec<Value>,
    /// The push service answers with this status for the first agent's phone.
    pub(crate) push_rejection: Option<u16>,
    /// The shop's emails with their times. The first has the UID 1.
    pub(crate) mailbox: Vec<(Seconds, String)>,
    /// Only the shop's own account finds emails then, and the operator's finds none.
    pub(crate) has_mailbox_moved: bool,
    /// WhatsApp has yet to post these.
    pub(crate) receipts: Vec<Value>,
    /// When WhatsApp stops taking messages for each number.
    pub(crate) window_ends: BTreeMap<String, Seconds>,
    /// The requests that would change an order, by their idempotency keys.
    pub(crate) writes: BTreeMap<String, Value>,
    /// The shop fails at every write for these addresses.
    pub(crate) unchangeable_orders: BTreeSet<String>,
    /// The latest buttons of each chat.
    telegram_keyboards: BTreeMap<String, Value>,
    telegram_secret: String,
}

impl OutsideState {
    fn deliver(&mut self, address: &str, text: &str, message_id: &str) {
        self.arrivals.push(Arrival {
            at: now(),
            address: address.into(),
            text: text.into(),
            message_id: message_id.into(),
        });
    }

    pub(crate) fn arrivals_at(&self, address: &str) -> impl DoubleEndedIterator<Item = &Arrival> {
        self.arrivals.iter().filter(move |arrival| arrival.address == address)
    }

    /// `headers` has one header on each line. The mail server puts its DMARC verdict on top.
    pub(crate) fn receive_email(&mut self, dmarc: &str, headers: &str, text: &str) {
        let id = match headers.contains("Message-ID:") {
            true => String::new(),
            false => format!("Message-ID: <{}@home.example>\n", self.mailbox.len()),
        };
        let raw = format!(
            "Authentication-Results: mail.shop.example; dmarc={dmarc}\n{headers}\n\
             {id}Content-Type: text/plain; charset=utf-8\n\n{text}\n",
        );
        self.mailbox.push((now(), raw.replace('\n', "\r\n")));
    }

    pub(crate) fn can_reach(&self, address: &str) -> bool {
        !self.dead_addresses.contains(address)
            && self.window_ends.get(address).is_none_or(|end| now() < *end)
    }
}

#[derive(Clone, Default, derive_more::Deref)]
pub(crate) struct Outside(Arc<Mutex<OutsideState>>);

impl Surroundings for Outside {
    fn draw_work_delay(&self) -> Duration {
        Duration::from_millis(match rand::random_range(0..100) {
            0 => rand::random_range(10..100),
            1..25 => rand::random_range(1..4),
            _ => 0,
        })
    }

    fn answer_request(
        &self,
        request: reqwest::Request,
    ) -> BoxFuture<'static, io::Result<reqwest::Response>> {
        let (status, body) = self.lock().answer_as_platform(&request);
        let response = http::Response::builder().status(status).body(body.to_string());
        let response = response.map(reqwest::Response::from).map_err(io::Error::other);

        let latency = Duration::from_millis(rand::random_range(5..200));
        tokio::time::sleep(latency).map(|()| response).boxed()
    }

    fn connect_smtp(&self) -> DuplexStream {
        let (client, server) = duplex(SOCKET_BUFFER_BYTES);
        tokio::spawn(mail_servers::serve_smtp(self.clone(), BufReader::new(server)));
        client
    }

    fn connect_imap(&self) -> DuplexStream {
        let (client, server) = duplex(SOCKET_BUFFER_BYTES);
        tokio::spawn(mail_servers::serve_imap(self.clone(), BufReader::new(server)));
        client
    }
}
