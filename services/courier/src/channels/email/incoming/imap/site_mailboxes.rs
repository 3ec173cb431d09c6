//! Reads the mailboxes that a site has connected. Each has its own reader, so one that hangs delays
//! no other.

use super::imap_account::ImapAccount;
use super::imap_connection::{ImapConnection, OPEN_FOLDER, SIGN_IN};
use super::mailbox_reader::MailboxReader;
use crate::channels::email::incoming::receiver_state::EmailReceiver;
use crate::channels::email::mailboxes::SiteMailbox;
use crate::channels::email::mailboxes::round_trip::test_entries_of;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::channels::email::mailbox::MailboxConnection;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::channels::ChannelProblem;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::outbound::OutboundClient;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use parking_lot::Mutex;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// Servers delay their answer to a wrong password by up to 17 seconds.
const LOGIN_CHECK_DEADLINE: Duration = Duration::from_secs(20);

pub(crate) struct SiteMailboxReaders<'a> {
    pub(crate) receiver: &'a EmailReceiver,
    pub(crate) client: &'a OutboundClient,
}

impl SiteMailboxReaders<'_> {
    pub(crate) async fn read_site_mailboxes(&self, mut config: watch::Receiver<Arc<SiteConfig>>) {
        let mut running = HashSet::new();
        let mut readers = FuturesUnordered::new();
        loop {
            let connections = config.borrow_and_update().mailboxes.clone();
            for connection in connections {
                if running.insert(connection.address.clone()) {
                    readers.push(self.read_until_changed(config.clone(), connection));
                }
            }

            tokio::select! {
                biased;
                changed = config.changed() => if changed.is_err() { return },
                Some(address) = readers.next() => { running.remove(&address); }
            }
        }
    }

    async fn read_until_changed(
        &self,
        mut config: watch::Receiver<Arc<SiteConfig>>,
        connection: MailboxConnection,
    ) -> EmailAddress {
        let id = config.borrow().id.clone();
        let change =
            async { config.wait_for(|site| !site.mailboxes.contains(&connection)).await.is_ok() };
        tokio::select! {
            biased;
            _ = change => {}
            () = self.keep_reading(&id, &connection) => {}
        }

        let site = config.borrow().clone();
        if let Err(error) = self.remove_unused_state(&site, &connection).await {
            tracing::debug!(%error, "failed to remove the rows of a mailbox, they stay unused");
        }
        connection.address
    }

    /// Never returns.
    async fn keep_reading(&self, site: &SiteId, connection: &MailboxConnection) {
        let context = &self.receiver.context;
        if let Some(server) = &connection.imap {
            match SiteMailbox::unlock(context, self.client, site, connection) {
                Ok(mailbox) => {
                    let account = ImapAccount::of_site(mailbox, server);
                    let read_at = Mutex::default();
                    MailboxReader::new(self.receiver, &account, &read_at).keep_reading().await;
                }
                Err(words) => {
                    let subject = connection.receiving_health(site);
                    context.store.report_broken(&subject, &words, context.clock.now()).await;
                }
            }
        }
        std::future::pending().await
    }

    async fn remove_unused_state(
        &self,
        site: &SiteConfig,
        old: &MailboxConnection,
    ) -> Result<(), ApiError> {
        let store = &self.receiver.context.store;
        let new = site.find_mailbox(&old.address);
        if new.is_none() {
            store.delete_channel_entries(&site.id, &test_entries_of(&old.address)).await?;
        }
        if new.is_none_or(|new| new.oauth.is_none()) {
            store.delete_channel_entries(&site.id, old.address.as_str()).await?;
        }

        let name = old.cursor_name(&site.id);
        if new.is_none_or(|new| new.cursor_name(&site.id) != name) {
            store.forget_mailbox(&name).await?;
        }
        Ok(())
    }
}

/// A problem names the field of the request that it most likely concerns.
pub(crate) async fn check_imap_login(
    mailbox: &SiteMailbox,
    login_field: &str,
) -> Result<(), ChannelProblem> {
    let Some(server) = &mailbox.connection.imap else { return Ok(()) };
    let account = ImapAccount::of_site(mailbox.clone(), server);
    let opening =
        tokio::time::timeout(LOGIN_CHECK_DEADLINE, ImapConnection::open_mailbox(&account));

    let (field, words) = match opening.await {
        Ok(Ok(_)) => return Ok(()),
        Ok(Err(error)) if error.step == SIGN_IN => (login_field, error.to_string()),
        Ok(Err(error)) if error.step == OPEN_FOLDER => ("folder", error.to_string()),
        Ok(Err(error)) => ("imap.host", error.to_string()),
        Err(_) => ("imap.host", "the IMAP server did not answer in time".to_owned()),
    };
    Err((field.to_owned(), words))
}
