//! Reads a buyer's inbox across her sites, for her app and for the badge of a push.
//!
//! It is the only thing that crosses sites, and only her own token for the platform may ask for it. Each
//! site is read just as for its own customer, so a row can show nothing that its site would not.

use crate::desk::{BuyersSite, Desk};
use frontdesk_conversation::customer_inbox::InboxPosition;
use frontdesk_conversation_rpc::api::customer_inbox::{CustomerInboxPage, load_customer_inbox};
use frontdesk_conversation_rpc::api::sessions::Sessions;
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_core::visitor_ids::visitor_of_buyer;
use frontdesk_rpc::ApiError;
use futures::stream::{StreamExt as _, TryStreamExt as _, iter};
use std::cmp::Reverse;
use std::collections::BTreeMap;

const MAX_PARALLEL_SITES: usize = 8;

/// Her sites that are open.
pub type BuyersSites = BTreeMap<SiteId, BuyersSite>;

/// A `limit` of 0 reads only the counts.
pub async fn load_buyer_inbox(
    (desk, sessions): (&dyn Desk, &dyn Sessions),
    buyer: VisitorId,
    after: Option<InboxPosition>,
    limit: u32,
) -> Result<(CustomerInboxPage, BuyersSites), ApiError> {
    let sites = desk.list_open_sites_of_buyer(buyer).await?;
    let load_site = |site: SiteId| async move {
        load_customer_inbox(sessions, &site, visitor_of_buyer(&site, buyer), after, limit).await
    };
    let ids = Vec::from_iter(sites.keys().cloned());
    let mut pages = iter(ids).map(load_site).buffer_unordered(MAX_PARALLEL_SITES);

    let mut inbox = CustomerInboxPage::default();
    while let Some(page) = pages.try_next().await? {
        inbox.tally.add_tally(page.tally);
        inbox.summaries.extend(page.summaries);
        inbox.has_more |= page.has_more || inbox.summaries.len() > limit as usize;
        inbox.summaries.sort_by_key(|summary| Reverse(summary.inbox_position()));
        inbox.summaries.truncate(limit as usize);
    }
    Ok((inbox, sites))
}
