//! Sends through the SMTP servers of a site's own mailboxes.

use super::smtp::{NO_ANSWER, SmtpServer};
use crate::CourierContext;
use crate::channels::email::mailboxes::SiteMailbox;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::channels::email::SmtpFailure;
use frontdesk_desk_core::channels::email::mailbox::{
    MailEncryption, MailEndpoint, MailboxConnection,
};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::channels::ChannelProblem;
use frontdesk_runtime::address_lists::connect_to_any_address;
use frontdesk_runtime::outbound::OutboundClient;
use lettre::Message;
use lettre::transport::smtp::client::{Tls, TlsParameters};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

const PROBE_DEADLINE: Duration = Duration::from_secs(5);

pub(super) struct MailboxSender {
    mailbox: SiteMailbox,
    server: MailEndpoint,
    tls: Tls,
}

impl MailboxSender {
    fn new(mailbox: SiteMailbox) -> Result<Self, String> {
        let server = mailbox.connection.smtp.clone().ok_or("the mailbox has no SMTP server")?;
        let parameters = || TlsParameters::new(server.host.clone()).map_err(|e| e.to_string());
        let tls = match server.encryption {
            MailEncryption::Tls => Tls::Wrapper(parameters()?),
            MailEncryption::StartTls => Tls::Required(parameters()?),
            MailEncryption::Plain => Tls::None,
        };
        Ok(Self { mailbox, server, tls })
    }

    async fn locate_server(&self) -> Result<SmtpServer, SmtpFailure> {
        let found = self.mailbox.client.resolve_allowed(&self.server.host, self.server.port).await;
        let addresses = found.map_err(|error| SmtpFailure::without_answer(error.to_string()))?;
        let address = choose_reachable_address(addresses).await;
        let address = address.ok_or_else(|| SmtpFailure::without_answer(NO_ANSWER))?;
        Ok(SmtpServer::of_site(&self.mailbox, address, self.tls.clone()))
    }

    pub(super) async fn send_email(
        &self,
        message: Message,
        deadline: Duration,
    ) -> Result<(), SmtpFailure> {
        self.locate_server().await?.send_email(message, deadline).await
    }
}

/// The email library takes a single address.
async fn choose_reachable_address(addresses: Vec<SocketAddr>) -> Option<SocketAddr> {
    if let [only] = addresses[..] {
        return Some(only);
    }
    let probe = timeout(PROBE_DEADLINE, connect_to_any_address(addresses)).await;
    probe.ok()?.ok()?.peer_addr().ok()
}

pub(super) struct MailboxSenders {
    client: OutboundClient,
    /// At most one for each connection of a site.
    by_site: Mutex<HashMap<SiteId, Vec<Arc<MailboxSender>>>>,
}

impl MailboxSenders {
    pub(super) fn new(client: OutboundClient) -> Self {
        Self { client, by_site: Mutex::default() }
    }

    pub(super) fn sender_for(
        &self,
        context: &CourierContext,
        site: &SiteConfig,
        connection: &MailboxConnection,
    ) -> Result<Arc<MailboxSender>, String> {
        let mut by_site = self.by_site.lock();
        let senders = by_site.entry(site.id.clone()).or_default();
        if let Some(known) = senders.iter().find(|known| known.mailbox.connection == *connection) {
            return Ok(known.clone());
        }

        let mailbox = SiteMailbox::unlock(context, &self.client, &site.id, connection)?;
        let sender = Arc::new(MailboxSender::new(mailbox)?);
        senders.retain(|known| site.mailboxes.contains(&known.mailbox.connection));
        senders.push(sender.clone());
        Ok(sender)
    }
}

/// A problem names the field of the request that it most likely concerns.
pub(in crate::channels::email) async fn check_smtp_login(
    mailbox: &SiteMailbox,
    login_field: &str,
) -> Result<(), ChannelProblem> {
    if mailbox.connection.smtp.is_none() {
        return Ok(());
    }

    let checking = async {
        let sender = MailboxSender::new(mailbox.clone()).map_err(SmtpFailure::without_answer)?;
        sender.locate_server().await?.check_connection().await
    };
    checking.await.map_err(|failure: SmtpFailure| {
        let field = if failure.rejects_login() { login_field } else { "smtp.host" };
        (field.to_owned(), failure.words)
    })
}
