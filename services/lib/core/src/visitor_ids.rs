//! Derives the id of a visitor from an identity, so that all processes agree without a look-up.

use crate::ids::{SiteId, VisitorId};
use sha2::{Digest as _, Sha256};

/// The ids of an address's owners differ only in so many last bits.
const OWNER_NUMBER_BITS: u32 = 16;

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
    derive_visitor_id(&format!("customer/{site}/{external_id}"))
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
