//! The mark by which a test email is recognised when it comes back. Another courier may receive
//! it, so its arrival is stored like that of any email.

use crate::CourierContext;
use crate::channels::conversations::hashed_message_id;
use crate::email::incoming::store::IncomingEmailRecord;
use crate::store::store_error_to_api_error;
use frontdesk_core::ids::{ClientMsgId, ConversationId, SiteId};
use frontdesk_rpc::{ApiError, encode_hex};
use std::time::Duration;
use uuid::Uuid;

const MARK_PREFIX: &str = "fd-test.";
const ARRIVAL_CHECK_INTERVAL: Duration = Duration::from_millis(200);

pub(in crate::email) struct RoundTrip<'a> {
    context: &'a CourierContext,
    site: &'a SiteId,
    /// For the field `References`, because some servers replace the Message-ID.
    pub(in crate::email) mark: String,
}

impl<'a> RoundTrip<'a> {
    pub(in crate::email) async fn begin(
        context: &'a CourierContext,
        site: &'a SiteId,
        domain: &str,
    ) -> Result<Self, ApiError> {
        let mark = format!("{MARK_PREFIX}{}@{domain}", encode_hex(&rand::random::<[u8; 16]>()));
        let trip = Self { context, site, mark };
        trip.store_state(false).await?;
        Ok(trip)
    }

    /// Returns whether the email with these references is a test of this site.
    pub(in crate::email) async fn complete(
        context: &'a CourierContext,
        site: &'a SiteId,
        references: &[String],
    ) -> Result<bool, ApiError> {
        let trip = match references.first() {
            Some(id) if id.starts_with(MARK_PREFIX) => Self { context, site, mark: id.clone() },
            _ => return Ok(false),
        };

        let is_known = trip.has_arrived().await?.is_some();
        if is_known {
            trip.store_state(true).await?;
        }
        Ok(is_known)
    }

    /// The caller sets the deadline.
    pub(in crate::email) async fn wait_for_arrival(&self) -> Result<(), ApiError> {
        while self.has_arrived().await? != Some(true) {
            tokio::time::sleep(ARRIVAL_CHECK_INTERVAL).await;
        }
        Ok(())
    }

    fn record_id(&self) -> ClientMsgId {
        hashed_message_id("test", &[self.mark.as_bytes()])
    }

    /// `None` if no test has this mark.
    async fn has_arrived(&self) -> Result<Option<bool>, ApiError> {
        let found = self.context.store.find_incoming_email(self.site, &self.record_id()).await;
        Ok(found.map_err(store_error_to_api_error)?.map(|record| record.is_appended))
    }

    async fn store_state(&self, has_arrived: bool) -> Result<(), ApiError> {
        let conversation = ConversationId::from_uuid(Uuid::nil());
        let record = IncomingEmailRecord { conversation, is_appended: has_arrived };
        let CourierContext { store, clock, .. } = self.context;
        let stored =
            store.record_incoming_email(self.site, &self.record_id(), record, clock.now()).await;
        stored.map(drop).map_err(store_error_to_api_error)
    }
}
