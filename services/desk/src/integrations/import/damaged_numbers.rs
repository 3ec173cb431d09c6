//! Recognises ids and phone numbers that a spreadsheet has changed. Pure.
//!
//! A spreadsheet takes a row of digits for a quantity. It saves `7123456789012` as `7.12346E+12`,
//! and keeps only 15 digits of a longer one, which it fills up with zeros. Many people then have the
//! same id, or the id of somebody else, and an import would show one customer's data to another.
//!
//! One in ten real ids of 16 digits ends in a zero too. So such ids are believed where most long
//! numbers beside them have other digits after the 15th, which no spreadsheet would have kept.

use frontdesk_proto::v1::{self, import_record::Record};

pub(super) const SPREADSHEET_DIGITS: usize = 15;
/// By chance there are nine exact numbers or more for each that ends in zeros.
const EXACT_PER_DOUBTFUL: usize = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum NumberDamage {
    /// It is written as a quantity: `1.2E+15`, `4711.0` or `4,711,000`.
    Reformatted,
    EndsInZeros,
}

/// Must see all numbers of a file or a call before it judges one.
#[derive(Debug, Default)]
pub struct NumberCheck {
    exact: usize,
    ending_in_zeros: usize,
    /// The user has said that no long number was rounded.
    trusts_long_numbers: bool,
}

impl NumberCheck {
    pub fn new(trusts_long_numbers: bool) -> Self {
        Self { trusts_long_numbers, ..Self::default() }
    }

    pub(super) fn observe(&mut self, text: &str) {
        match ends_in_zeros(text) {
            Some(true) => self.ending_in_zeros += 1,
            Some(false) => self.exact += 1,
            None => {}
        }
    }

    pub(super) fn find_damage(&self, text: &str) -> Option<NumberDamage> {
        if is_quantity(text) {
            return Some(NumberDamage::Reformatted);
        }
        let is_chance = self.exact >= EXACT_PER_DOUBTFUL * self.ending_in_zeros.max(1);
        if ends_in_zeros(text) == Some(true) && !is_chance && !self.trusts_long_numbers {
            return Some(NumberDamage::EndsInZeros);
        }
        None
    }

    pub fn observe_record(&mut self, record: &v1::ImportRecord) {
        for (_, text) in list_numbers(record) {
            self.observe(text);
        }
    }

    /// Names the field, and never its value, because reports outlast an erasure.
    pub fn describe_damage(&self, record: &v1::ImportRecord) -> Option<String> {
        for (field, text) in list_numbers(record) {
            if let Some(damage) = self.find_damage(text) {
                return Some(format!("{field}: {}", damage.describe()));
            }
        }

        // A message's id is often a time in microseconds, so its zeros say nothing.
        if let Some(Record::Conversation(given)) = &record.record
            && given.messages.iter().any(|message| is_quantity(&message.external_id))
        {
            return Some(format!("messages.external_id: {}", NumberDamage::Reformatted.describe()));
        }
        None
    }
}

impl NumberDamage {
    pub(super) fn describe(self) -> &'static str {
        match self {
            Self::Reformatted => {
                "a spreadsheet has rounded or reformatted this number. Take it from the original \
                 export, and format its column as text"
            }
            Self::EndsInZeros => {
                "this number has only zeros after its 15th digit, as if a spreadsheet had rounded \
                 it. Take it from the original export, or confirm that it is exact \
                 (`--exact-numbers`, or `exactNumbers` in the API)"
            }
        }
    }
}

fn list_numbers(record: &v1::ImportRecord) -> Vec<(&'static str, &str)> {
    let mut numbers: Vec<(&'static str, &str)> = Vec::new();
    let mut customer = None;
    match &record.record {
        Some(Record::Conversation(given)) => {
            numbers.push(("external_id", &given.external_id));
            customer = given.customer.as_ref();
        }
        Some(Record::Customer(given)) => {
            numbers.push(("phone", &given.phone));
            numbers.push(("company_external_id", &given.company_external_id));
            numbers.extend(given.addresses.iter().map(|one| ("addresses", one.address.as_str())));
            customer = given.customer.as_ref();
        }
        Some(Record::Company(given)) => numbers.push(("external_id", &given.external_id)),
        Some(Record::Article(given)) => numbers.push(("external_id", &given.external_id)),
        Some(Record::CannedReply(_)) | None => {}
    }
    if let Some(customer) = customer {
        numbers.push(("customer.external_id", &customer.external_id));
    }
    numbers
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

fn strip_sign(text: &str) -> &str {
    text.trim().trim_start_matches(['+', '-'])
}

/// `None` unless it is a number that is too long for a spreadsheet.
fn ends_in_zeros(text: &str) -> Option<bool> {
    let digits = strip_sign(text);
    // A spreadsheet would have dropped a leading zero too.
    if !is_digits(digits) || digits.starts_with('0') || digits.len() <= SPREADSHEET_DIGITS {
        return None;
    }
    Some(digits[SPREADSHEET_DIGITS..].bytes().all(|digit| digit == b'0'))
}

fn is_quantity(text: &str) -> bool {
    let text = strip_sign(text);
    if let Some((mantissa, exponent)) = text.split_once(['E', 'e']) {
        let (whole, fraction) = mantissa.split_once(['.', ',']).unwrap_or((mantissa, "0"));
        // Without a decimal mark or a plus sign, `12e45` is as likely a hexadecimal id.
        let is_marked = whole != mantissa || exponent.starts_with('+');
        return is_marked && [whole, fraction, strip_sign(exponent)].into_iter().all(is_digits);
    }

    let whole = [".0", ",0", ".00", ",00"].into_iter().find_map(|zeros| text.strip_suffix(zeros));
    // Phone numbers such as `030.123.45.00` have more than one dot.
    whole.is_some_and(is_digits) || has_thousands_separators(whole.unwrap_or(text))
}

fn has_thousands_separators(text: &str) -> bool {
    let Some((first, rest)) = text.split_once(',') else { return false };
    let is_group = |group: &str| group.len() == 3 && is_digits(group);
    first.len() <= 3 && is_digits(first) && rest.split(',').all(is_group)
}
