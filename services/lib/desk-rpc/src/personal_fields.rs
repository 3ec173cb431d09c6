//! Masks card numbers in the fields of a request that the schema marks as `(personal)`. The desk does
//! this before any handler sees the request, so no feature can store or send a number by mistake.

use crate::api_methods::api_methods;
use frontdesk_conversation::content::payment_cards::{
    MaskCardNumbers as _, has_card_number, mask_card_numbers_in_json,
};
use frontdesk_rpc::ApiError;
use prost::Message as _;
use prost_reflect::{DynamicMessage, FieldDescriptor, MapKey, ReflectMessage as _, Value};

/// `request` is Protobuf for the method with this gRPC path. `None` if it has nothing to mask.
pub fn mask_personal_fields(method: &str, request: &[u8]) -> Result<Option<Vec<u8>>, ApiError> {
    let methods = api_methods().map_err(|error| ApiError::Internal(error.to_string()))?;
    let found = methods.iter().find(|known| known.grpc_path == method);
    // A call without a body only reads or deletes, and may be looking for a number that is stored.
    let Some(method) = found.filter(|method| method.has_body()) else { return Ok(None) };

    let mut message = DynamicMessage::decode(method.descriptor.input(), request)
        .map_err(|error| ApiError::InvalidArgument(error.to_string()))?;
    let has_changed = mask_message(&mut message);
    Ok(has_changed.then(|| message.encode_to_vec()))
}

/// Returns whether anything has changed, as the functions below do.
fn mask_message(message: &mut DynamicMessage) -> bool {
    write_card_as_text(message);
    let mut has_changed = false;
    for (field, value) in message.fields_mut() {
        has_changed |= mask_value(&field, value);
    }
    has_changed
}

/// An attribute may have a card as its number, and only a text can be masked.
fn write_card_as_text(message: &mut DynamicMessage) {
    if message.descriptor().name() != "CustomerAttribute" {
        return;
    }
    let number = message.get_field_by_name("number").and_then(|value| value.as_f64());
    if let Some(text) = number.map(|number| number.to_string())
        && has_card_number(&text)
    {
        message.set_field_by_name("text", Value::String(text));
    }
}

fn mask_value(field: &FieldDescriptor, value: &mut Value) -> bool {
    let mut has_changed = false;
    match value {
        Value::String(text) => has_changed = mask_text(field, text),
        Value::Message(message) => has_changed = mask_message(message),
        Value::List(items) => {
            for item in items {
                has_changed |= mask_value(field, item);
            }
        }
        Value::Map(entries) => {
            for (mut key, mut entry) in std::mem::take(entries) {
                if let MapKey::String(name) = &mut key {
                    has_changed |= mask_text(field, name);
                }
                has_changed |= mask_value(field, &mut entry);
                entries.insert(key, entry);
            }
        }
        _ => {}
    }
    has_changed
}

fn mask_text(field: &FieldDescriptor, text: &mut String) -> bool {
    if field.full_name() == "frontdesk.v1.MessageData.json" {
        let given = text.clone();
        mask_card_numbers_in_json(text);
        return *text != given;
    }

    // Reading a mark decodes the field's options, which takes longer than looking at most texts.
    let needs_masking =
        has_card_number(text) && is_marked(field, "personal") && !is_marked(field, "verbatim");
    if needs_masking {
        text.mask_card_numbers();
    }
    needs_masking
}

fn is_marked(field: &FieldDescriptor, mark: &str) -> bool {
    let options = field.options();
    let mut marks = options.extensions();
    marks.any(|(known, value)| known.name() == mark && value.as_bool() == Some(true))
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_proto::v1::customer_attribute::Value::{Number, Text};
    use frontdesk_proto::v1::{CreateCustomerRequest, CustomerAttribute};

    #[test]
    fn card_in_a_number_becomes_a_masked_text() {
        let with_values = |card, orders| CreateCustomerRequest {
            attributes: [("card", card), ("orders", orders)]
                .map(|(name, value)| (name.to_owned(), CustomerAttribute { value: Some(value) }))
                .into(),
            ..Default::default()
        };
        let request = with_values(Number(4_242_424_242_424_242.0), Number(7.0)).encode_to_vec();

        let masked = mask_personal_fields("/frontdesk.v1.CustomerService/CreateCustomer", &request);

        let masked = CreateCustomerRequest::decode(&masked.unwrap().unwrap()[..]).unwrap();
        assert_eq!(masked, with_values(Text("XXXXXXXXXXXX4242".into()), Number(7.0)));
    }
}
