//! Derives the id of a visitor from an identity, so that all processes agree without a look-up.

use crate::ids::{SiteId, VisitorId};
use sha2::{Digest as _, Sha256};

/// The ids of an address's owners differ only in so many last bits.
const OWNER_NUMBER_BITS: u32 = 16;

/// Begins the external id of a buyer, so that the platform's ids cannot meet a site's own.
pub const BUYER_ID_PREFIX: &str = "_platform:";
/// An external id has at most 255 bytes.
pub const MAX_BUYER_ID_BYTES: usize = 255 - BUYER_ID_PREFIX.len();

/// A UUIDv8 that depends on no key. A change would take their conversations from all customers.
pub fn derive_visitor_id(text: &str) -> VisitorId {
    VisitorId::from_uuid(derive_uuid(text))
}

pub fn is_derived_uuid(id: uuid::Uuid) -> bool {
    id.get_version() == Some(uuid::Version::Custom)
}

pub fn derive_uuid(text: &str) -> uuid::Uuid {
    let mut bytes = [0; 16];
    bytes.copy_from_slice(&Sha256::digest(text)[..16]);
    uuid::Builder::from_custom_bytes(bytes).into_uuid()
}

/// A signed-in customer has this id on every device.
pub fn customer_visitor_id(site: &SiteId, external_id: &str) -> VisitorId {
    match external_id.strip_prefix(BUYER_ID_PREFIX) {
        Some(id) => visitor_of_buyer(site, buyer_visitor_id(id)),
        None => derive_visitor_id(&format!("customer/{site}/{external_id}")),
    }
}

/// The id of a buyer on the platform itself. `id` is the `sub` of her JWTs.
pub fn buyer_visitor_id(id: &str) -> VisitorId {
    derive_visitor_id(&format!("buyer/{id}"))
}

/// A buyer is another visitor on each site. Her id there is her id on the platform, with some bits
/// flipped that depend on the site. A conversation therefore leads to her inbox without a look-up.
pub fn visitor_of_buyer(site: &SiteId, buyer: VisitorId) -> VisitorId {
    if site.is_platform() {
        return buyer;
    }
    let bits = buyer.as_uuid().as_u128() ^ derive_uuid(&format!("site/{site}")).as_u128();
    VisitorId::from_uuid(uuid::Builder::from_custom_bytes(bits.to_be_bytes()).into_uuid())
}

/// The buyer that this visitor would be. For a site's own customer, nobody has the resulting id.
pub fn buyer_of_visitor(site: &SiteId, visitor: VisitorId) -> Option<VisitorId> {
    is_derived_uuid(visitor.as_uuid()).then(|| visitor_of_buyer(site, visitor))
}

/// The first owner of an address. A writer gets it only from a `VerifiedAddress`.
pub fn email_visitor_id(site: &SiteId, address: &str) -> VisitorId {
    derive_visitor_id(&format!("mail\n{site}\n{}", address.trim_ascii().to_ascii_lowercase()))
}

/// The owner of an address after `releases` earlier ones have given it up.
pub fn later_owner_id(first_owner: VisitorId, releases: u16) -> VisitorId {
    let id = first_owner.as_uuid().as_u128() ^ u128::from(releases);
    VisitorId::from_uuid(uuid::Uuid::from_u128(id))
}

/// The same for all owners of one address.
pub fn address_key(owner: VisitorId) -> uuid::Uuid {
    uuid::Uuid::from_u128((owner.as_uuid().as_u128() >> OWNER_NUMBER_BITS) << OWNER_NUMBER_BITS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buyer_is_another_visitor_on_each_site_and_each_leads_back_to_her() {
        let buyer = buyer_visitor_id("42");
        let [tea, toys]: [SiteId; 2] = ["tea", "toys"].map(|name| name.parse().unwrap());
        let visitor_on = |site: &SiteId| customer_visitor_id(site, "_platform:42");

        assert_eq!(visitor_on(&SiteId::platform()), buyer);
        assert_ne!(visitor_on(&tea), visitor_on(&toys));
        assert_ne!(visitor_on(&tea), customer_visitor_id(&tea, "42"));
        for site in [&tea, &toys] {
            assert_eq!(buyer_of_visitor(site, visitor_on(site)), Some(buyer));
            assert_ne!(buyer_of_visitor(site, customer_visitor_id(site, "42")), Some(buyer));
        }
    }
}
