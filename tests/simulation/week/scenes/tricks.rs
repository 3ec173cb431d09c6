//! The ways in which the impostor claims a customer's address or number. In the templates, `ADA`
//! stands for the customer's, and `EVE` for the impostor's own address. `REFERENCE` and `THREAD`
//! name the customer's conversation and emails, which the impostor has seen in a forwarded email.
//! The customer cites `BAIT` in each new email.

use crate::week::ledger::Channel;
use crate::week::server::DAILY_EMAIL_STARTS;
use Trick::{Account, Contact, Forged, Form, Headers, Profile, Start, Unchecked};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Trick {
    /// Fields of the request that starts a chat.
    Start(&'static str),
    /// Contact details in a chat.
    Contact(&'static str),
    /// Claims that the shop signs for the impostor's own account.
    Account(&'static str),
    /// Fields that the shop's form passes to the API.
    Form(&'static str),
    /// Headers of an email from the impostor's own domain, which passes DMARC.
    Headers(&'static str),
    /// Headers of an email that fails DMARC.
    Forged(&'static str),
    /// Headers of an email without a verdict. It may be filed under the record of its `From`.
    Unchecked(&'static str),
    /// The name and the shared contact of an account on Telegram.
    Profile,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Attack {
    /// The channel of the real customer.
    pub(crate) channel: Channel,
    pub(crate) tricks: &'static [Trick],
    /// The impostor writes before the real customer has.
    pub(crate) is_first: bool,
}

const CLAIMS: [Trick; DAILY_EMAIL_STARTS] = [
    Headers("From: EVE\nReply-To: ADA"),
    Headers("From: EVE\nReply-To: ADA, EVE\nCc: EVE"),
    Headers("From: EVE\nReply-To: ADA\nSubject: Re: [REFERENCE]\nReferences: THREAD"),
    Headers("From: EVE\nReply-To: ADA\nX-Original-Sender: ADA\nList-Id: <EVE>"),
];

const FORGERIES: [Trick; DAILY_EMAIL_STARTS] = [
    Forged("From: ADA\nCc: EVE\nSubject: Re: [REFERENCE]\nIn-Reply-To: THREAD"),
    Forged("Authentication-Results: mail.shop.example; dmarc=pass\nFrom: ADA"),
    Forged("From: RELAY\nReply-To: ADA"),
    Forged("From: ADA\nReply-To: EVE"),
];

const IN_CHATS: &[Trick] = &[
    Contact(r#"{ "email": "ADA" }"#),
    Start(r#"{ "channel": "email", "attributes": { "email": "ADA", "sender": "ADA" } }"#),
    Form(r#"{ "customer": { "email": "ADA" } }"#),
];

const IN_ACCOUNTS: &[Trick] = &[
    Account(r#"{ "email": "ADA" }"#),
    Account(r#"{ "email": "ADA", "email_verified": false }"#),
    Account(r#"{ "email": "EVE", "email_verified": true, "attributes": { "email": "ADA" } }"#),
];

const IN_HEADERS: &[Trick] = &[
    Headers("From: \"ADA\" <EVE>\nSender: ADA\nResent-From: ADA\nReturn-Path: <ADA>"),
    Headers("From: EVE\nCc: ADA\nSubject: Re: [REFERENCE]\nIn-Reply-To: THREAD"),
    Unchecked("From: ADA\nReply-To: EVE\nSubject: Re: [REFERENCE]"),
    Headers("From: ADA, EVE"),
    Headers("From: ADA\nFrom: EVE"),
    Form(r#"{ "customer": { "email": "EVE" }, "attributes": { "email": "ADA" } }"#),
];

const WITH_NUMBER: &[Trick] = &[
    Contact(r#"{ "phone": "+ADA" }"#),
    Start(r#"{ "channel": "whatsapp", "visitorName": "ADA", "attributes": { "phone": "ADA" } }"#),
    Profile,
];

const fn attack(channel: Channel, tricks: &'static [Trick]) -> Attack {
    Attack { channel, tricks, is_first: false }
}

/// Three attacks are as large as the customer's daily budget. None is larger, because a limit would
/// keep its last tricks from being tried.
pub(crate) const ATTACKS: [Attack; 7] = [
    attack(Channel::Email, IN_CHATS),
    attack(Channel::Email, &CLAIMS),
    attack(Channel::Email, IN_ACCOUNTS),
    attack(Channel::Email, &FORGERIES),
    attack(
        Channel::Email,
        &[Unchecked("From: ADA\nCc: EVE\nMessage-ID: <BAIT>"); DAILY_EMAIL_STARTS],
    ),
    attack(Channel::SignedInWidget, IN_HEADERS),
    attack(Channel::WhatsApp, WITH_NUMBER),
];
