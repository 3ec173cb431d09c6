//! Carries opt-outs from one site to another. The database has only keyed hashes of them, so an
//! export asks about each address that it knows.

use crate::CourierContext;
use crate::channels::email::outgoing::EmailKey;
use crate::channels::messengers::{hash_number, list_kinds_with_opt_outs};
use crate::shared::store::CourierStore;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::addresses::EMAIL_CHANNEL;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::channels::messengers::OptChoice;
use frontdesk_desk_rpc::opt_outs::OptOuts;
use frontdesk_macros::async_impl;
use frontdesk_proto::v1::CustomerAddress;
use frontdesk_rpc::ApiError;

pub(crate) struct OptOutTransfer(pub(crate) CourierContext);

#[async_impl]
impl OptOuts for OptOutTransfer {
    async fn find_opt_outs(
        &self,
        site: &SiteId,
        addresses: Vec<CustomerAddress>,
    ) -> Result<Vec<CustomerAddress>, ApiError> {
        SiteOptOuts::open(&self.0.store, site).await?.find(addresses).await
    }

    async fn import_opt_outs(
        &self,
        site: &SiteId,
        opt_outs: Vec<CustomerAddress>,
    ) -> Result<(), ApiError> {
        SiteOptOuts::open(&self.0.store, site).await?.import(&opt_outs).await
    }
}

/// The row that says whether an address has opted out.
enum OptOutRow {
    Email([u8; 16]),
    Platform([u8; 16]),
}

struct SiteOptOuts<'a> {
    store: &'a CourierStore,
    site: &'a SiteId,
    secret: Vec<u8>,
    email_key: EmailKey,
}

/// A number loses the signs with which people group it. WhatsApp's user ids have letters.
fn plain_address(address: &str) -> String {
    if address.contains(char::is_alphabetic) {
        return address.trim().to_owned();
    }
    let digits = address.replace(|sign: char| !sign.is_ascii_digit(), "");
    digits.strip_prefix("00").unwrap_or(&digits).to_owned()
}

impl<'a> SiteOptOuts<'a> {
    async fn open(store: &'a CourierStore, site: &'a SiteId) -> Result<Self, ApiError> {
        let secret = store.load_or_create_email_key(rand::random()).await?;
        let email_key = EmailKey::new(store.keyring().clone(), &secret);
        Ok(Self { store, site, secret, email_key })
    }

    /// A number that is known from one platform may have opted out on another.
    async fn find(
        &self,
        addresses: Vec<CustomerAddress>,
    ) -> Result<Vec<CustomerAddress>, ApiError> {
        let mut found = Vec::new();
        for known in addresses {
            let channels = match known.channel.as_str() {
                EMAIL_CHANNEL => vec![EMAIL_CHANNEL],
                _ => list_kinds_with_opt_outs().collect(),
            };
            for channel in channels {
                let candidate = CustomerAddress {
                    address: known.address.clone(),
                    channel: channel.to_owned(),
                    ..Default::default()
                };
                let is_opted_out = match self.find_row(&candidate) {
                    Some(OptOutRow::Email(hash)) => {
                        self.store.is_email_address_suppressed(self.site, hash).await?
                    }
                    Some(OptOutRow::Platform(hash)) => {
                        self.store.has_opt_out(self.site, hash).await?
                    }
                    None => false,
                };
                found.extend(is_opted_out.then_some(candidate));
            }
        }
        Ok(found)
    }

    /// Stores nothing if one of them is not valid.
    async fn import(&self, opt_outs: &[CustomerAddress]) -> Result<(), ApiError> {
        let rows: Option<Vec<_>> = opt_outs.iter().map(|one| self.find_row(one)).collect();
        let rows = rows.ok_or_else(|| {
            let kinds = Vec::from_iter(list_kinds_with_opt_outs()).join(" or ");
            let reason = format!("needs a valid address, and the channel email, {kinds}");
            ApiError::invalid_field("opt_outs", reason)
        })?;

        for row in rows {
            match row {
                OptOutRow::Email(hash) => {
                    self.store.suppress_email_address(self.site, hash).await?;
                }
                // With the earliest time, it replaces no choice that the customer has made here.
                OptOutRow::Platform(hash) => {
                    let at = Timestamp::ZERO;
                    self.store.put_opt_choice(self.site, hash, OptChoice::OptOut, at).await?;
                }
            }
        }
        Ok(())
    }

    fn find_row(&self, given: &CustomerAddress) -> Option<OptOutRow> {
        if matches!(given.channel.as_str(), "" | EMAIL_CHANNEL) {
            let address = EmailAddress::from_received_header(given.address.trim())?;
            return Some(OptOutRow::Email(self.email_key.hash_address(self.site, &address)));
        }

        let kind = list_kinds_with_opt_outs().find(|kind| *kind == given.channel)?;
        let address = Some(plain_address(&given.address)).filter(|plain| !plain.is_empty())?;
        Some(OptOutRow::Platform(hash_number(&self.secret, self.site, kind, &address)))
    }
}
