//! Finds the records of one file or call that would be stored as the same customer, company or
//! canned reply. Pure.
//!
//! An import finds a stored record by a key, such as an external id or a verified address. If Ada
//! and Bob had the same key, Bob's address would join Ada's record, and she could export his email.
//! Nobody can tell which row is right, so all rows with a key are rejected if any two of them
//! contradict each other. Rows that only complete each other are fine.

use frontdesk_proto::v1::{self, import_record::Record};
use std::collections::{BTreeMap, HashMap};
use std::hash::{DefaultHasher, Hash, Hasher as _};

/// How a record relates to others with its key. Each names the number of another record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sharing {
    Contradicts { key: &'static str, other: usize },
    Repeats(usize),
    Completes(usize),
}

impl Sharing {
    /// `noun` is what the user calls a record, such as "line".
    pub fn describe_contradiction(self, noun: &str) -> Option<String> {
        let Self::Contradicts { key, other } = self else { return None };
        Some(format!(
            "{key}: {noun} {other} has the same one, but other values. Make them one {noun}, or \
             give each its own {key}"
        ))
    }
}

/// Keeps only hashes, so that a file of any size can pass through it.
#[derive(Default)]
pub struct SharedKeys {
    records: Vec<RecordValues>,
    /// The positions in `records` by the name and the hash of each key.
    holders: BTreeMap<(&'static str, u64), Vec<usize>>,
}

#[derive(Default)]
struct RecordValues {
    number: usize,
    has_id: bool,
    /// The hashes of each filled field's name and value.
    fields: Vec<(u64, u64)>,
}

const ID_KEYS: [&str; 2] = ["customer_id", "external_id"];

fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

impl RecordValues {
    fn add(&mut self, field: &str, value: &str) {
        if !value.trim().is_empty() {
            self.fields.push((hash(field), hash(value.trim())));
        }
    }

    fn add_list(&mut self, field: &str, items: impl Iterator<Item = String>) {
        let mut items = Vec::from_iter(items);
        items.sort();
        items.dedup();
        self.add(field, &items.join(" "));
    }

    fn add_attributes(&mut self, attributes: &HashMap<String, v1::CustomerAttribute>) {
        for (key, attribute) in attributes {
            self.fields
                .push((hash(("attribute", key)), hash(prost::Message::encode_to_vec(attribute))));
        }
    }
}

impl SharedKeys {
    pub fn add(&mut self, number: usize, record: &v1::ImportRecord) {
        let mut values = RecordValues { number, ..RecordValues::default() };
        let (kind, mut keys) = match &record.record {
            Some(Record::Customer(given)) => ("customer", read_customer(given, &mut values)),
            Some(Record::Company(given)) => ("company", read_company(given, &mut values)),
            Some(Record::CannedReply(given)) => {
                values.add("text", &given.text);
                ("reply", vec![("name", given.name.trim().to_owned())])
            }
            // A later record of a conversation or an article continues the earlier one.
            _ => return,
        };

        keys.retain(|(_, key)| !key.is_empty());
        keys.sort();
        keys.dedup();
        for (name, key) in keys {
            values.has_id |= ID_KEYS.contains(&name);
            self.holders.entry((name, hash((kind, key)))).or_default().push(self.records.len());
        }
        values.fields.sort_unstable();
        self.records.push(values);
    }

    /// By the records' numbers. A record that stands alone, or first among equals, is not listed.
    pub fn finish(self) -> HashMap<usize, Sharing> {
        let mut found = HashMap::new();
        for ((key, _), positions) in &self.holders {
            let group = Vec::from_iter(positions.iter().map(|position| &self.records[*position]));
            let [first, later @ ..] = group.as_slice() else { continue };
            // Their ids keep two accounts apart, although they share an address or a name.
            let are_kept_apart = !ID_KEYS.contains(key) && group.iter().all(|one| one.has_id);
            if later.is_empty() || are_kept_apart {
                continue;
            }

            if let Some((one, other)) = find_contradiction(&group) {
                for record in &group {
                    let other = if record.number == one { other } else { one };
                    found.insert(record.number, Sharing::Contradicts { key, other });
                }
                continue;
            }
            for record in later {
                let sharing = if record.fields == first.fields {
                    Sharing::Repeats(first.number)
                } else {
                    Sharing::Completes(first.number)
                };
                found.entry(record.number).or_insert(sharing);
            }
        }
        found
    }
}

fn find_contradiction(group: &[&RecordValues]) -> Option<(usize, usize)> {
    let mut first_values = HashMap::new();
    for record in group {
        for (field, value) in &record.fields {
            let (first_value, number) = first_values.entry(field).or_insert((value, record.number));
            if *first_value != value {
                return Some((*number, record.number));
            }
        }
    }
    None
}

/// Returns the keys by which `ImportedValues::list_identities` finds the customer.
fn read_customer(
    given: &v1::ImportedCustomer,
    values: &mut RecordValues,
) -> Vec<(&'static str, String)> {
    let reference = given.customer.clone().unwrap_or_default();
    let has_no_id = reference.external_id.is_empty() && reference.customer_id.is_empty();
    let mut addresses = vec![(&reference.email, reference.email_verified.unwrap_or(has_no_id))];
    addresses.extend(given.addresses.iter().map(|one| (&one.address, one.verified)));
    addresses.retain(|(address, _)| !address.trim().is_empty());
    let spell = |(address, _): &(&String, bool)| address.trim().to_lowercase();

    values.add("name", &reference.name.to_lowercase());
    values.add("customer_id", &reference.customer_id);
    values.add("external_id", &reference.external_id);
    values.add("phone", &given.phone);
    values.add("note", &given.note);
    values.add("company", &given.company_external_id);
    values.add_list("addresses", addresses.iter().map(spell));
    values.add_attributes(&given.attributes);

    let verified = addresses.iter().filter(|(_, is_verified)| *is_verified);
    let mut keys = Vec::from_iter(verified.map(|address| ("email", spell(address))));
    if has_no_id && keys.is_empty() {
        let claims = Vec::from_iter(addresses.iter().map(spell)).join("\n");
        let description = format!("{}\n{}\n{claims}", reference.name, given.phone);
        keys.push(("name", description.trim().to_owned()));
    }
    keys.push(("customer_id", reference.customer_id.clone()));
    keys.push(("external_id", reference.external_id.clone()));
    keys
}

fn read_company(
    given: &v1::ImportedCompany,
    values: &mut RecordValues,
) -> Vec<(&'static str, String)> {
    let name = given.name.trim().to_lowercase();
    values.add("name", &name);
    values.add("external_id", &given.external_id);
    values.add("note", &given.note);
    values.add("priority", &given.priority);
    values.add_list("domains", given.domains.iter().map(|domain| domain.to_lowercase()));
    values.add_attributes(&given.attributes);
    vec![("external_id", given.external_id.trim().to_owned()), ("name", name)]
}
