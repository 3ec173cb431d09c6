//! Knows whose verdict about a sender each mailbox believes, without asking the administrator.
//!
//! A large provider is recognised by its IMAP host. Any other mailbox learns from its test email:
//! if that comes back with a verdict on top, the provider checks emails, and the verdict names its
//! server. Only the first arrival of a test teaches, and its mark is secret until then, so an
//! outsider can teach nothing. The result is stored before the test counts as arrived, so a crash
//! in between only repeats the step.
//!
//! A learned server counts only for the emails that arrive from its test email on. An email's id
//! depends on whether it is verified, so an earlier one would otherwise become a second message
//! when the mailbox is read again.

use super::parsing::parsed_email::{MailboxArrival, ParsedEmail};
use super::parsing::trusted_server::TrustedServer;
use super::receiver_state::EmailReceiver;
use crate::channels::email::mailboxes::round_trip::{RoundTrip, test_entries_of};
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::channels::email::mailbox::MailboxConnection;
use frontdesk_rpc::ApiError;

/// Names the host, so that a mailbox that moves to another provider must learn again.
fn entry_of_host(imap_host: &str) -> String {
    format!("trusted server at {imap_host}")
}

impl EmailReceiver {
    /// For the operator's mailbox, or for an email that comes over HTTP and so has no `imap_host`.
    /// All sites share that mailbox, so it learns nothing from the test of one.
    pub(super) fn choose_operators_server(&self, imap_host: Option<&str>) -> Option<TrustedServer> {
        let trusts_any = self.context.settings.trust_authentication_results;
        imap_host.and_then(TrustedServer::of_imap_host).or(trusts_any.then_some(TrustedServer::ANY))
    }

    /// The server of a site's own mailbox, with the time of arrival from which it counts. The
    /// operator's word does not cover a server that a site has chosen.
    pub(super) async fn find_trusted_server(
        &self,
        site: &SiteId,
        connection: &MailboxConnection,
    ) -> Result<Option<(TrustedServer, Timestamp)>, ApiError> {
        let Some(imap) = &connection.imap else { return Ok(None) };
        if let Some(known) = TrustedServer::of_imap_host(&imap.host) {
            return Ok(Some((known, Timestamp::ZERO)));
        }

        let store = &self.context.store;
        let name = test_entries_of(&connection.address);
        let entry = entry_of_host(&imap.host);
        let found = store.find_channel_entry((site, name.as_str(), entry.as_str())).await?;
        let Some((sealed, since)) = found else { return Ok(None) };

        let plain = store.decrypt_secret(&name, &sealed).unwrap_or_default();
        let learned: Option<TrustedServer> = serde_json::from_slice(&plain).unwrap_or_default();
        Ok(learned.map(|server| (server, since)))
    }

    /// Returns whether the email is a test of this site.
    pub(super) async fn receive_test_email(
        &self,
        site: &SiteId,
        email: &ParsedEmail,
    ) -> Result<bool, ApiError> {
        let trip = RoundTrip::of_references(&self.context, site, &email.references);
        let Some(trip) = trip else { return Ok(false) };
        let Some(has_arrived) = trip.has_arrived().await? else { return Ok(false) };
        if has_arrived {
            return Ok(true);
        }

        if let Some(arrival) = &email.arrival {
            self.learn_trusted_server(site, email, arrival).await?;
        }
        trip.store_state(true).await?;
        Ok(true)
    }

    /// A test without a verdict ends the trust, because the provider has stopped checking.
    async fn learn_trusted_server(
        &self,
        site: &SiteId,
        email: &ParsedEmail,
        arrival: &MailboxArrival,
    ) -> Result<(), ApiError> {
        // Only a test that the mailbox's own account has sent stays with its provider. Any other
        // may have the verdict of the sending server, which a forger's email does not pass.
        let connection = &arrival.connection;
        let is_own = connection.smtp.is_some() && email.from.as_ref() == Some(&connection.address);
        let Some(imap) = connection.imap.as_ref().filter(|_| is_own) else { return Ok(()) };

        let learned = TrustedServer::learn_from_test_email(&email.headers);
        let known = self.find_trusted_server(site, connection).await?;
        if known.map(|(server, _)| server) == learned {
            return Ok(());
        }

        let store = &self.context.store;
        let name = test_entries_of(&connection.address);
        let entry = entry_of_host(&imap.host);
        let sealed = store.encrypt_secret(&name, serde_json::json!(learned).to_string().as_bytes());
        let key = (site, name.as_str(), entry.as_str());
        store.put_channel_entry(key, sealed, arrival.arrived_at).await
    }
}
