//! Checks the changes that a request asks for, and applies them to a record.

use frontdesk_conversation::MAX_CHANNEL_BYTES;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::addresses::{ClaimedAddress, CustomerAddress, EMAIL_CHANNEL};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::customers::records::{
    AddressReleases, CustomerAttribute, CustomerEdit, CustomerRecord,
};
use frontdesk_proto::convert::timestamp_from_proto;
use frontdesk_proto::v1::{self, customer_attribute::Value};
use frontdesk_rpc::ApiError;
use std::collections::BTreeMap;

pub(super) fn check_limits(record: &CustomerRecord) -> Result<(), ApiError> {
    let exceeded = record.find_exceeded_limit();
    exceeded.map_or(Ok(()), |(field, limit)| Err(ApiError::invalid_field(field, limit)))
}

pub(super) fn apply_edits(
    site: &SiteId,
    record: &mut CustomerRecord,
    request: &v1::UpdateCustomerRequest,
    releases: &AddressReleases,
) -> Result<(), ApiError> {
    for (field, edit, stored, wanted) in [
        ("name", CustomerEdit::Name, &mut record.name, &request.name),
        ("external_id", CustomerEdit::ExternalId, &mut record.external_id, &request.external_id),
        ("phone", CustomerEdit::Phone, &mut record.phone, &request.phone),
        ("note", CustomerEdit::Note, &mut record.note, &request.note),
    ] {
        let Some(wanted) = wanted else { continue };
        if edit != CustomerEdit::Note && wanted.contains(char::is_control) {
            return Err(ApiError::invalid_field(field, "must be one line of text"));
        }
        wanted.trim().clone_into(stored);
        record.edits.insert(edit);
    }

    for removed in request.remove_addresses.iter().map(address_from_proto) {
        record.remove_address(site, removed.claim());
        if request.release_removed_addresses {
            record.release_address(site, removed.claim());
        }
    }
    for added in request.add_addresses.iter().map(address_from_proto) {
        check_address(&added)?;
        if request.release_removed_addresses && record.has_released(site, added.claim()) {
            return Err(ApiError::invalid_field(
                "add_addresses",
                "must not have a released address",
            ));
        }
        record.add_address(site, added, releases);
        check_limits(record)?;
    }

    apply_attribute_edits(&mut record.attributes, &request.attributes)?;
    record.visitors.extend(record.verified_visitors(site));
    Ok(())
}

pub(crate) fn apply_attribute_edits<'a>(
    attributes: &mut BTreeMap<String, CustomerAttribute>,
    edits: impl IntoIterator<Item = (&'a String, &'a v1::CustomerAttribute)>,
) -> Result<(), ApiError> {
    for (key, attribute) in edits {
        let Some(value) = &attribute.value else {
            attributes.remove(key);
            continue;
        };
        let value = attribute_from_proto(value).filter(|_| !key.is_empty()).ok_or_else(|| {
            ApiError::invalid_field("attributes", "needs keys, finite numbers and times since 1970")
        })?;
        attributes.insert(key.clone(), value);
    }
    Ok(())
}

pub(super) fn address_from_proto(given: &v1::CustomerAddress) -> CustomerAddress {
    let channel = if given.channel.is_empty() { EMAIL_CHANNEL } else { &given.channel };
    address_from_staff(ClaimedAddress::new(channel, &given.address), given.verified)
}

pub(super) fn address_from_staff(claim: ClaimedAddress, is_vouched_for: bool) -> CustomerAddress {
    match is_vouched_for {
        true => CustomerAddress::Verified(claim.verify_by_staff()),
        false => CustomerAddress::Claimed(claim),
    }
}

pub(super) fn check_address(added: &CustomerAddress) -> Result<(), ApiError> {
    let channel = added.channel();
    let address = added.as_str();
    if let Ok(email) = address.parse::<EmailAddress>() {
        frontdesk_rpc::check_format_is_active(email.needed_format())?;
    }

    let is_of_name = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-';
    let problem = if channel.len() > MAX_CHANNEL_BYTES || !channel.bytes().all(is_of_name) {
        "needs channels of 1 to 32 characters of a-z, 0-9 and -"
    } else if added.is_email() && address.parse::<EmailAddress>().is_err() {
        "needs email addresses such as name@example.com"
    } else if address.is_empty() || address.contains(char::is_control) {
        "needs one line of text for each address"
    } else {
        return Ok(());
    };
    Err(ApiError::invalid_field("addresses", problem))
}

pub(super) fn attribute_from_proto(value: &Value) -> Option<CustomerAttribute> {
    match value {
        Value::Text(text) => Some(CustomerAttribute::Text(text.clone())),
        Value::Number(number) => number.is_finite().then_some(CustomerAttribute::Number(*number)),
        Value::Flag(flag) => Some(CustomerAttribute::Flag(*flag)),
        Value::Time(time) => timestamp_from_proto(time).map(CustomerAttribute::Time),
    }
}
