//! Puts the values of an imported customer into a record. One odd value never costs the others.

use super::edits::{address_from_proto, attribute_from_proto, check_address};
use frontdesk_conversation::content::text::fold_words;
use frontdesk_conversation::{MAX_NAME_CHARS, MAX_PHONE_BYTES};
use frontdesk_core::addresses::CustomerAddress;
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_core::shortened::Shortened;
use frontdesk_core::visitor_ids::{customer_visitor_id, derive_visitor_id};
use frontdesk_desk_core::customers::records::{AddressReleases, CustomerEdit, CustomerRecord};
use frontdesk_desk_rpc::desk_api::parse_optional;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use std::collections::BTreeMap;

/// Leaves room in a record's 32 KiB.
const MAX_NOTE_BYTES: usize = 24 * 1024;
/// More than a record can take. It bounds the work and the warnings.
const MAX_READ_ENTRIES: usize = 200;

pub(crate) struct ImportedValues<'a> {
    site: &'a SiteId,
    given: &'a v1::ImportedCustomer,
    reference: v1::CustomerReference,
    pub(crate) addresses: Vec<CustomerAddress>,
    invalid_addresses: usize,
    pub(crate) warnings: Vec<String>,
}

impl<'a> ImportedValues<'a> {
    pub(crate) fn new(site: &'a SiteId, given: &'a v1::ImportedCustomer) -> Self {
        let reference = given.customer.clone().unwrap_or_default();
        let is_alone = reference.external_id.is_empty() && reference.customer_id.is_empty();
        let main = v1::CustomerAddress {
            address: reference.email.trim().into(),
            verified: reference.email_verified.unwrap_or(is_alone),
            ..Default::default()
        };

        let listed =
            [&main].into_iter().chain(&given.addresses).filter(|one| !one.address.is_empty());
        let (addresses, invalid): (Vec<_>, Vec<_>) = listed
            .take(MAX_READ_ENTRIES)
            .map(address_from_proto)
            .partition(|address| check_address(address).is_ok());
        let warnings = vec!["an address is not valid, and was left out".to_owned(); invalid.len()];
        Self { site, given, reference, addresses, invalid_addresses: invalid.len(), warnings }
    }

    /// The visitors that find the customer's record, the surest first. Never empty.
    pub(crate) fn list_identities(
        &self,
        releases: &AddressReleases,
    ) -> Result<Vec<VisitorId>, ApiError> {
        let id: Option<VisitorId> = parse_optional("customer_id", &self.reference.customer_id)?;
        let owners = self.addresses.iter().filter_map(|address| self.find_owner(address, releases));
        let identities = Vec::from_iter(id.into_iter().chain(self.account()).chain(owners));
        if !identities.is_empty() {
            return Ok(identities);
        }

        // The corrected row would not find this record, and would make a second one.
        if self.invalid_addresses > 0 {
            return Err(ApiError::invalid_field("email", "is not a valid address"));
        }

        // This visitor never writes. A second import finds the record by it.
        let mut claims = vec![self.reference.name.as_str(), self.given.phone.as_str()];
        claims.extend(self.addresses.iter().map(CustomerAddress::as_str));
        if claims.concat().trim().is_empty() {
            let reason = "needs a name, a valid address, a phone number or an id";
            return Err(ApiError::invalid_field("customer", reason));
        }
        Ok(vec![derive_visitor_id(&format!("import/{}/{}", self.site, claims.join("\n")))])
    }

    fn account(&self) -> Option<VisitorId> {
        let id = &self.reference.external_id;
        (!id.is_empty()).then(|| customer_visitor_id(self.site, id))
    }

    fn find_owner(
        &self,
        address: &CustomerAddress,
        releases: &AddressReleases,
    ) -> Option<VisitorId> {
        Some(releases.current_owner(address.verified()?.visitor_id(self.site)))
    }

    /// Two accounts of the shop stay two customers, even if they share an address.
    pub(crate) fn may_describe(&self, record: &CustomerRecord) -> bool {
        record.external_id.is_empty()
            || self.account().is_none_or(|id| record.visitors.contains(&id))
    }

    /// Whether the record has this external id, but nothing else says that it is the same person.
    /// Two files may have given one id to two people, and each would then see the other's data.
    pub(crate) fn describes_somebody_else(&self, record: &CustomerRecord) -> bool {
        let differs = |stored: &str, given: &str| {
            let [stored, given] = [stored, given].map(|text| fold_words(text.trim()));
            !stored.is_empty()
                && !given.is_empty()
                && !stored.contains(&given)
                && !given.contains(&stored)
        };
        let is_known = |address: &CustomerAddress| {
            record.find_address(address.claim()).is_some()
                || record.has_removed(self.site, address.claim())
        };
        let has_other_addresses = !self.addresses.is_empty() && !record.addresses.is_empty();

        !record.external_id.is_empty()
            && record.external_id == self.reference.external_id
            && differs(&record.name, &self.reference.name)
            && !self.addresses.iter().any(is_known)
            && (has_other_addresses || differs(&record.phone, &self.given.phone))
    }

    /// It takes no identity from another of `holders`, and restores none that the staff has removed.
    pub(crate) fn add_identities(
        &mut self,
        record: &mut CustomerRecord,
        holders: &BTreeMap<VisitorId, CustomerRecord>,
        releases: &AddressReleases,
    ) {
        let site = self.site;
        let own_id = record.id;
        let is_taken =
            |visitor: VisitorId| holders.get(&visitor).is_some_and(|holder| holder.id != own_id);
        if self.account().is_some_and(is_taken) {
            self.warnings.push("another customer has the external id".into());
        } else if record.external_id.is_empty() && !record.edits.contains(&CustomerEdit::ExternalId)
        {
            record.external_id.clone_from(&self.reference.external_id);
            record.visitors.extend(self.account());
        }

        for mut address in self.addresses.clone() {
            if self.find_owner(&address, releases).is_some_and(is_taken) {
                self.warnings
                    .push("an address stays unverified, because another customer has it".into());
                address = CustomerAddress::Claimed(address.claim().clone());
            }
            // An export that comes back must not strengthen the evidence.
            let is_verified =
                record.find_address(address.claim()).is_some_and(|own| own.verified().is_some());
            if !is_verified && !record.has_removed(site, address.claim()) {
                self.change_within_limits(record, "an address", |new| {
                    new.add_address(site, address, releases)
                });
            }
        }
    }

    pub(crate) fn add_details(&mut self, record: &mut CustomerRecord) {
        let given = self.given;
        let name = self.reference.name.replace(char::is_control, " ");
        let name_bytes = Shortened::to_chars(&name, MAX_NAME_CHARS).sample().len();
        let phone = given.phone.replace(char::is_control, " ");
        for (field, edit, stored, text, max_bytes) in [
            ("name", CustomerEdit::Name, &mut record.name, &name, name_bytes),
            ("phone", CustomerEdit::Phone, &mut record.phone, &phone, MAX_PHONE_BYTES),
            ("note", CustomerEdit::Note, &mut record.note, &given.note, MAX_NOTE_BYTES),
        ] {
            let is_gap = stored.is_empty() && !record.edits.contains(&edit);
            if !text.trim().is_empty() && (is_gap || given.overwrite) {
                let warn = |_| self.warnings.push(format!("{field} was shortened"));
                let wanted = Shortened::to_bytes(text, max_bytes).or_tell(warn).trim();
                // From now on, placeholders prefer this name to that of a conversation.
                if edit == CustomerEdit::Name && stored != wanted {
                    record.edits.insert(edit);
                }
                wanted.clone_into(stored);
            }
        }

        for (key, attribute) in
            BTreeMap::from_iter(&given.attributes).into_iter().take(MAX_READ_ENTRIES)
        {
            let label = format!("the attribute `{key:.64}`");
            match attribute.value.as_ref().and_then(attribute_from_proto) {
                _ if record.attributes.contains_key(key) && !given.overwrite => {}
                Some(value) if !key.is_empty() => {
                    self.change_within_limits(record, &label, |new| {
                        new.attributes.insert(key.clone(), value);
                    })
                }
                _ => self.warnings.push(format!("{label} is not valid, and was left out")),
            }
        }
    }

    fn change_within_limits(
        &mut self,
        record: &mut CustomerRecord,
        label: &str,
        change: impl FnOnce(&mut CustomerRecord),
    ) {
        let mut changed = record.clone();
        change(&mut changed);
        match changed.find_exceeded_limit() {
            Some((field, limit)) => {
                self.warnings.push(format!("{label} was left out: {field} {limit}"))
            }
            None => *record = changed,
        }
    }
}
