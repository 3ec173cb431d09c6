//! Receives email from IMAP mailboxes and from gateways, and appends it to conversations.
//!
//! `imap` fetches the emails of a mailbox, and `parsing` reads the bytes of one. `receiver` then
//! takes each email through these steps:
//!
//! 1. It finds the site, and sets aside bounces, automatic replies and flagged spam, which never
//!    become messages.
//! 2. `correspondents` decides who has written the email, and how far that can be trusted.
//!    `mailbox_trust` tells it which mail server's verdict counts.
//! 3. `thread_search` finds the conversations to which the email refers. `thread_choice` leaves out
//!    a blocked one if a forger may have caused the block, so that the owner's reply is not
//!    filtered.
//! 4. `threads` decides whether the sender may continue one of them, and explains the rules. If
//!    not, the email starts a new conversation.
//! 5. `email_append` stores the message, which reopens a resolved conversation if necessary.
//!    `other_teams` copies an email into each further queue that it was sent to.
//!
//! An email is appended once, however often it arrives. Its id is a hash that includes its sender
//! and its Message-ID, and the chosen conversation is stored under that id before the append. After
//! a crash, the repeated email therefore goes to the same conversation, which recognises the id if
//! it already has the message.

mod correspondents;
mod email_append;
mod folded_words;
mod forward_answers;
mod imap;
mod kept_out;
#[cfg(test)]
pub(crate) mod link_tests;
mod linked_conversations;
mod mailbox_trust;
mod other_teams;
mod parsing;
mod personal_email;
mod receive_error;
mod receiver;
mod receiver_state;
mod restore;
mod signatures;
mod thread_choice;
mod thread_search;
mod threads;
mod unwanted_answers;

pub use parsing::parsed_email::fuzz_incoming_email;

use crate::channels::email::mailboxes::round_trip::RoundTrip;
use crate::follow::CourierJob;
use crate::shared::files::FileNeed;
use crate::{CourierContext, CourierSettings, CourierStartError};
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::channels::email::mailbox::MailboxConnection;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::channels::ChannelProblem;
use frontdesk_desk_rpc::incoming_email::{EmailReceipt, IncomingEmail, RawEmail};
use frontdesk_macros::async_impl;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1::{ConnectMailboxRequest, KeptOutEmail, MailboxStatus};
use frontdesk_rpc::ApiError;
use frontdesk_runtime::outbound::OutboundClient;
use imap::imap_account::ImapAccount;
use imap::imap_connection::ImapConnection;
use imap::mailbox_connection::prepare_connection;
use imap::mailbox_reader::{MailboxReader, mailbox_subject, report_mailbox_away_time};
use imap::postponed_emails::stuck_emails_subject;
use imap::site_mailboxes::SiteMailboxReaders;
use parking_lot::Mutex;
use receiver_state::EmailReceiver;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

pub(crate) struct IncomingEmailService {
    receiver: EmailReceiver,
    client: OutboundClient,
    imap_account: Option<ImapAccount>,
    mailbox_read_at: Mutex<Option<Timestamp>>,
}

impl IncomingEmailService {
    pub(crate) fn new(
        context: &CourierContext,
        client: OutboundClient,
    ) -> Result<Self, CourierStartError> {
        let imap_account = ImapAccount::from_settings(&context.settings)
            .map_err(CourierStartError::InvalidSetting)?;
        let mailbox_address = imap_account.as_ref().and_then(|account| account.user.parse().ok());
        Ok(Self {
            receiver: EmailReceiver::new(context, mailbox_address),
            client,
            imap_account,
            mailbox_read_at: Mutex::default(),
        })
    }
}

#[async_impl]
impl CourierJob for IncomingEmailService {
    async fn follow_site_config(&self, config: watch::Receiver<Arc<SiteConfig>>) {
        let readers = SiteMailboxReaders { receiver: &self.receiver, client: &self.client };
        readers.read_site_mailboxes(config).await;
    }

    async fn run_singleton(&self, stop: CancellationToken) {
        let Some(account) = &self.imap_account else {
            let store = &self.receiver.context.store;
            for subject in [mailbox_subject(), stuck_emails_subject()] {
                let _again_at_the_next_start = store.remove_health_entry(&subject).await;
            }
            return;
        };

        let reader = MailboxReader::new(&self.receiver, account, &self.mailbox_read_at);
        stop.run_until_cancelled(reader.keep_reading()).await;
        // Another courier reports about the mailbox from now on.
        report_mailbox_away_time(Duration::ZERO);
    }
}

#[async_impl]
impl IncomingEmail for IncomingEmailService {
    async fn receive_email(
        &self,
        site: &SiteId,
        email: RawEmail,
    ) -> Result<EmailReceipt, ApiError> {
        let server = self.receiver.choose_operators_server(None);
        let receiving = self.receiver.receive_raw_email(
            Some(site),
            None,
            server.as_ref(),
            email,
            FileNeed::Required,
        );
        Ok(receiving.await?)
    }

    async fn restore_email(
        &self,
        site: &SiteId,
        listed: KeptOutEmail,
        source: RawEmail,
    ) -> Result<EmailReceipt, ApiError> {
        self.receiver.restore_kept_out_email(site, &listed, source).await
    }

    async fn prepare_mailbox(
        &self,
        site: &SiteId,
        old: Option<MailboxConnection>,
        wanted: ConnectMailboxRequest,
    ) -> Result<Result<MailboxConnection, ChannelProblem>, ApiError> {
        Ok(prepare_connection(&self.receiver.context, &self.client, site, old, wanted).await)
    }

    async fn list_test_arrivals(
        &self,
        site: &SiteId,
        addresses: Vec<EmailAddress>,
    ) -> Result<Vec<Option<bool>>, ApiError> {
        let mut arrivals = Vec::new();
        for address in &addresses {
            arrivals
                .push(RoundTrip::has_last_arrived(&self.receiver.context, site, address).await?);
        }
        Ok(arrivals)
    }

    async fn list_verifying_mailboxes(
        &self,
        site: &SiteId,
        connections: Vec<MailboxConnection>,
    ) -> Result<Vec<EmailAddress>, ApiError> {
        let mut addresses = Vec::new();
        for connection in connections {
            if self.receiver.find_trusted_server(site, &connection).await?.is_some() {
                addresses.push(connection.address);
            }
        }
        Ok(addresses)
    }

    async fn find_forwarding_address(&self) -> Result<Option<EmailAddress>, ApiError> {
        Ok(self.receiver.mailbox_address.clone())
    }

    async fn describe_mailbox(&self, site: &SiteId) -> Result<MailboxStatus, ApiError> {
        let Some(account) = &self.imap_account else { return Ok(MailboxStatus::default()) };
        let store = &self.receiver.context.store;
        let postponed_count =
            store.count_postponed_emails(&account.mailbox_name(), Some(site)).await?;
        let read_at = self.mailbox_read_at.lock().map(timestamp_to_proto);
        let health = store.find_health_entry(&mailbox_subject()).await?;
        let error = health.map(|entry| entry.words);
        Ok(MailboxStatus {
            has_mailbox: true,
            read_at,
            error: error.unwrap_or_default(),
            postponed_count,
        })
    }
}

/// Opens the mailbox as the courier would, and describes the result. `None` if no mailbox is set.
pub async fn examine_mailbox(settings: &CourierSettings) -> Option<Result<String, String>> {
    let account = match ImapAccount::from_settings(settings).transpose()? {
        Ok(account) => account,
        Err(problem) => return Some(Err(problem)),
    };
    let name = account.mailbox_name();
    Some(match ImapConnection::open_mailbox(&account).await {
        Ok(connection) if connection.has_idle => Ok(format!("{name} announces new emails")),
        Ok(_) => Ok(format!("{name} is asked every {} s", settings.imap_poll_secs)),
        Err(error) => Err(format!("{name}: {error}")),
    })
}
