//! Companies, and the keys that join them with customers. Membership follows from the keys at each
//! read, so a new domain rewrites no customer. It must never grant access to a conversation.

mod domains;

pub use crate::customers::records::Membership;
pub use domains::parse_company_domain;

use crate::customers::records::{CustomerAttribute, CustomerRecord};
use domains::is_public_domain;
use frontdesk_conversation::MAX_ATTRIBUTE_KEY_BYTES;
use frontdesk_core::addresses::{EMAIL_CHANNEL, SenderCheck};
use frontdesk_core::ids::{CompanyId, PriorityId};
use frontdesk_core::size_limits;
use frontdesk_core::visitor_ids::derive_uuid;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use uuid::Uuid;

pub const MAX_COMPANY_NAME_BYTES: usize = size_limits::COMPANY_NAME.max;
pub const MAX_COMPANY_NOTE_BYTES: usize = size_limits::COMPANY_NOTE.max;
pub const MAX_COMPANY_DOMAINS: usize = size_limits::COMPANY_DOMAINS.max;
/// A page of 100 companies stays below gRPC's 4 MiB.
const MAX_COMPANY_BYTES: usize = 32 * 1024;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CompanyRecord {
    pub id: CompanyId,
    /// Counts the changes; 0 if the record is not stored.
    pub version: u64,
    pub name: String,
    pub external_id: String,
    /// Each comes from `parse_company_domain`.
    pub domains: Vec<String>,
    pub attributes: BTreeMap<String, CustomerAttribute>,
    pub note: String,
    /// Its members' requests begin with this priority, and so with its SLA targets.
    pub priority: Option<PriorityId>,
}

/// Selects at most one company of a site.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CompanyKey<'a> {
    Id(CompanyId),
    Name(&'a str),
    ExternalId(&'a str),
    Domain(&'a str),
}

impl CompanyKey<'_> {
    /// The stored form.
    pub fn to_digest(self) -> Uuid {
        derive_uuid(&match self {
            Self::Id(id) => format!("company/{id}"),
            Self::Name(name) => format!("name/{}", name.to_lowercase()),
            Self::ExternalId(id) => format!("external/{id}"),
            Self::Domain(domain) => format!("domain/{domain}"),
        })
    }
}

impl CompanyRecord {
    pub fn new(id: CompanyId) -> Self {
        Self {
            id,
            version: 0,
            name: String::new(),
            external_id: String::new(),
            domains: Vec::new(),
            attributes: BTreeMap::new(),
            note: String::new(),
            priority: None,
        }
    }

    /// Names the company in an export.
    pub fn reference(&self) -> &str {
        if self.external_id.is_empty() { &self.name } else { &self.external_id }
    }

    pub fn unique_keys(&self) -> Vec<CompanyKey<'_>> {
        let mut keys = vec![CompanyKey::Id(self.id), CompanyKey::Name(&self.name)];
        if !self.external_id.is_empty() {
            keys.push(CompanyKey::ExternalId(&self.external_id));
        }
        keys.extend(self.domains.iter().map(|domain| CompanyKey::Domain(domain)));
        keys
    }

    /// The first field that cannot be stored, and the reason.
    pub fn find_invalid_field(&self) -> Option<(&'static str, String)> {
        if self.name.is_empty() || self.name.contains(char::is_control) {
            return Some(("name", "must be one line of text".into()));
        }
        if self.external_id.contains(char::is_control) {
            return Some(("external_id", "must be one line of text".into()));
        }

        let longest_key = self.attributes.keys().map(String::len).max().unwrap_or(0);
        let bytes = serde_json::to_vec(self).map_or(usize::MAX, |json| json.len());
        let limits = [
            ("name", self.name.len(), MAX_COMPANY_NAME_BYTES, "bytes"),
            ("external_id", self.external_id.len(), size_limits::EXTERNAL_ID.max, "bytes"),
            ("domains", self.domains.len(), MAX_COMPANY_DOMAINS, "entries"),
            ("note", self.note.len(), MAX_COMPANY_NOTE_BYTES, "bytes"),
            ("attributes", self.attributes.len(), size_limits::RECORD_ATTRIBUTES.max, "entries"),
            ("attributes", longest_key, MAX_ATTRIBUTE_KEY_BYTES, "bytes in a key"),
            ("company", bytes, MAX_COMPANY_BYTES, "bytes"),
        ];
        let (field, _, limit, unit) = limits.into_iter().find(|(_, size, max, _)| size > max)?;
        Some((field, format!("has at most {limit} {unit}")))
    }
}

impl CustomerRecord {
    /// The first of these keys that a company has decides.
    pub fn company_keys(&self) -> Vec<CompanyKey<'_>> {
        let chosen = match self.company {
            Membership::ByDomain => None,
            Membership::Chosen(id) => Some(CompanyKey::Id(id)),
            Membership::Excluded => return Vec::new(),
        };

        // Anybody can type an address into a relay's form.
        let domains = self
            .verified_addresses()
            .filter(|own| {
                own.channel() == EMAIL_CHANNEL && own.sender_check() > SenderCheck::Relayed
            })
            .filter_map(|own| Some(own.as_str().rsplit_once('@')?.1))
            .filter(|domain| !is_public_domain(domain));
        chosen.into_iter().chain(domains.map(CompanyKey::Domain)).collect()
    }
}
