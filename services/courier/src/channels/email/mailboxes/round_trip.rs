//! The mark by which a test email is recognised when it comes back. Another courier may receive
//! it, so its arrival is stored like that of any email.

use crate::CourierContext;
use crate::channels::email::received::store::IncomingEmailRecord;
use crate::shared::conversations::hashed_message_id;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::{ClientMsgId, ConversationId, SiteId};
use frontdesk_desk_rpc::api_keys::encode_hex;
use frontdesk_rpc::ApiError;
use std::time::Duration;
use uuid::Uuid;

const MARK_PREFIX: &str = "fd-test.";
const LAST_MARK: &str = "mark";
const ARRIVAL_CHECK_INTERVAL: Duration = Duration::from_millis(200);

pub(in crate::channels::email) struct RoundTrip<'a> {
    context: &'a CourierContext,
    site: &'a SiteId,
    /// For the field `References`, because some servers replace the Message-ID.
    pub(in crate::channels::email) mark: String,
}

/// The channel among whose entries a mailbox's last test is kept.
pub(in crate::channels::email) fn test_entries_of(address: &EmailAddress) -> String {
    format!("test of {address}")
}

impl<'a> RoundTrip<'a> {
    pub(in crate::channels::email) async fn begin(
        context: &'a CourierContext,
        site: &'a SiteId,
        domain: &str,
    ) -> Result<Self, ApiError> {
        let mark = format!("{MARK_PREFIX}{}@{domain}", encode_hex(&rand::random::<[u8; 16]>()));
        let trip = Self { context, site, mark };
        trip.store_state(false).await?;
        Ok(trip)
    }

    /// Anybody can write such a reference, so only `has_arrived` tells whether the test exists.
    pub(in crate::channels::email) fn of_references(
        context: &'a CourierContext,
        site: &'a SiteId,
        references: &[String],
    ) -> Option<Self> {
        let mark = references.first().filter(|id| id.starts_with(MARK_PREFIX))?;
        Some(Self { context, site, mark: mark.clone() })
    }

    /// A forwarded email may take minutes, so the result must outlast the call.
    pub(in crate::channels::email) async fn remember_as_last(
        &self,
        address: &EmailAddress,
    ) -> Result<(), ApiError> {
        let CourierContext { store, clock, .. } = self.context;
        let name = test_entries_of(address);
        let sealed = store.encrypt_secret(&name, self.mark.as_bytes());
        store.put_channel_entry((self.site, name.as_str(), LAST_MARK), sealed, clock.now()).await
    }

    /// `None` if no test email of the address is known.
    pub(in crate::channels::email) async fn has_last_arrived(
        context: &'a CourierContext,
        site: &'a SiteId,
        address: &EmailAddress,
    ) -> Result<Option<bool>, ApiError> {
        let name = test_entries_of(address);
        let found = context.store.find_channel_entry((site, name.as_str(), LAST_MARK)).await?;
        let plain = found.and_then(|(sealed, _)| context.store.decrypt_secret(&name, &sealed).ok());
        let Some(plain) = plain else { return Ok(None) };

        let trip = Self { context, site, mark: String::from_utf8_lossy(&plain).into_owned() };
        trip.has_arrived().await
    }

    /// The caller sets the deadline.
    pub(in crate::channels::email) async fn wait_for_arrival(&self) -> Result<(), ApiError> {
        while self.has_arrived().await? != Some(true) {
            tokio::time::sleep(ARRIVAL_CHECK_INTERVAL).await;
        }
        Ok(())
    }

    fn record_id(&self) -> ClientMsgId {
        hashed_message_id("test", &[self.mark.as_bytes()])
    }

    /// `None` if no test has this mark.
    pub(in crate::channels::email) async fn has_arrived(&self) -> Result<Option<bool>, ApiError> {
        let found = self.context.store.find_incoming_email(self.site, &self.record_id()).await?;
        Ok(found.map(|record| record.is_appended))
    }

    pub(in crate::channels::email) async fn store_state(
        &self,
        has_arrived: bool,
    ) -> Result<(), ApiError> {
        let conversation = ConversationId::from_uuid(Uuid::nil());
        let record = IncomingEmailRecord { conversation, is_appended: has_arrived };
        let CourierContext { store, clock, .. } = self.context;
        store.record_incoming_email(self.site, &self.record_id(), record, clock.now()).await?;
        Ok(())
    }
}
