//! Makes a record of the import format from a row, or says which of its cells cannot be believed.

use super::columns::{ATTRIBUTE_PREFIX, Target};
use super::grid::{CellKind, GridRow};
use super::problem::TableProblem;
use crate::integrations::import::damaged_numbers::{NumberCheck, NumberDamage, SPREADSHEET_DIGITS};
use frontdesk_conversation::content::text::is_unspaced;
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1::{self, TableKind, customer_attribute::Value, import_record::Record};
use std::collections::HashMap;

/// Databases and scripts write these for a missing value. In a name they may be meant.
const NO_VALUE: [&str; 10] = ["null", "none", "nan", "n/a", "na", "nil", "\\n", "-", "–", "—"];
/// Excel's errors, in the languages of the workspace. It shows `####` if a column is too narrow.
const ERROR_STARTS: [&str; 18] = [
    "#N/A", "#NAME?", "#REF!", "#VALUE!", "#NUM!", "#DIV/0!", "#NULL!", "#ERROR!", "#NV",
    "#BEZUG!", "#WERT!", "#ZAHL!", "#NOM?", "#VALEUR!", "#N/D", "#¡", "#¿", "####",
];

type AttributeReader = fn(&str) -> Option<Value>;

pub(super) struct Column {
    pub(super) title: String,
    pub(super) target: Target,
    numbers: NumberCheck,
    read_attribute: AttributeReader,
}

pub(super) struct RecordBuilder {
    pub(super) kind: TableKind,
    pub(super) columns: Vec<Column>,
    pub(super) overwrite: bool,
}

impl Column {
    pub(super) fn new<'a>(
        title: &str,
        target: Target,
        cells: impl Iterator<Item = &'a str> + Clone,
        exact_numbers: bool,
    ) -> Self {
        let mut numbers = NumberCheck::new(exact_numbers);
        if target.is_number_like() {
            cells.clone().for_each(|cell| numbers.observe(cell));
        }

        // A column has a type only if no value changes by it, so a postcode keeps its leading zero.
        let mut read_attribute: AttributeReader = |text| Some(Value::Text(text.to_owned()));
        if target == Target::Attribute {
            let values = cells.filter(|cell| !cell.is_empty() && !is_error(cell));
            let readers: [AttributeReader; 3] = [read_number, read_time, read_flag];
            let fits = |read: &AttributeReader| values.clone().all(|cell| read(cell).is_some());
            read_attribute = readers.into_iter().find(fits).unwrap_or(read_attribute);
        }
        Self { title: title.to_owned(), target, numbers, read_attribute }
    }

    fn check_cell(&self, cell: &str, kind: CellKind) -> Result<(), TableProblem> {
        let may_be_missing = matches!(self.target, Target::Attribute | Target::Skip);
        let is_number_like = self.target.is_number_like();
        if is_error(cell) && !may_be_missing || kind == CellKind::Date && is_number_like {
            return Err(TableProblem::DamagedCell(self.title.clone()));
        }
        if !is_number_like {
            return Ok(());
        }

        let cell = strip_zero_fraction(cell);
        let digits = cell.trim_start_matches(['+', '0']);
        let is_whole = digits.bytes().all(|byte| byte.is_ascii_digit());
        if kind == CellKind::Number && (!is_whole || digits.len() > SPREADSHEET_DIGITS) {
            return Err(TableProblem::RoundedNumber(self.title.clone()));
        }
        // A cell of text may hold what an earlier spreadsheet has rounded.
        match self.numbers.find_damage(cell) {
            Some(NumberDamage::Reformatted) => Err(TableProblem::RoundedNumber(self.title.clone())),
            Some(NumberDamage::EndsInZeros) => Err(TableProblem::EndsInZeros(self.title.clone())),
            None => Ok(()),
        }
    }
}

/// Scripts write `4711.0` if a column of numbers has gaps. Up to 15 digits, that has lost none.
fn strip_zero_fraction(cell: &str) -> &str {
    let Some(whole) = cell.strip_suffix(".0") else { return cell };
    let is_exact =
        whole.len() <= SPREADSHEET_DIGITS && whole.bytes().all(|byte| byte.is_ascii_digit());
    if is_exact { whole } else { cell }
}

fn is_error(cell: &str) -> bool {
    let is_heading = cell.starts_with('#') && cell.contains(' ');
    !is_heading && ERROR_STARTS.iter().any(|start| cell.starts_with(start))
}

fn read_number(text: &str) -> Option<Value> {
    // A longer one names an account or a card. As a text it keeps its digits, and can be masked.
    const MAX_WHOLE_DIGITS: usize = 13;
    let whole = text.split('.').next().unwrap_or_default();
    if whole.bytes().filter(u8::is_ascii_digit).count() > MAX_WHOLE_DIGITS {
        return None;
    }

    let number: f64 = text.parse().ok()?;
    let is_exact = number.to_string() == text;
    (number.is_finite() && is_exact).then_some(Value::Number(number))
}

fn read_time(text: &str) -> Option<Value> {
    if !text.ends_with('Z') {
        return None;
    }
    let time: ProtoTimestamp = serde_json::from_value(text.into()).ok()?;
    (time.seconds >= 0).then_some(Value::Time(time))
}

fn read_flag(text: &str) -> Option<Value> {
    text.to_ascii_lowercase().parse().ok().map(Value::Flag)
}

impl RecordBuilder {
    pub(super) fn check_row(&self, row: &GridRow) -> Result<(), TableProblem> {
        // In a CSV file, a separator inside a value moves all later values into the wrong columns.
        if row.kinds.is_empty() && row.cells.len() > self.columns.len() {
            return Err(TableProblem::ExtraCells);
        }
        for (position, column) in self.columns.iter().enumerate() {
            column.check_cell(row.cell(position), row.kind(position))?;
        }
        Ok(())
    }

    pub(super) fn find_warning(&self, row: &GridRow) -> Option<TableProblem> {
        let position = self.columns.iter().position(|column| column.target == Target::Phone)?;
        let may_be_cut =
            row.kind(position) == CellKind::Number && !row.cell(position).starts_with(['+', '0']);
        may_be_cut.then(|| TableProblem::PhoneAsNumber(self.columns[position].title.clone()))
    }

    pub(super) fn build_record(&self, row: &GridRow) -> v1::ImportRecord {
        let overwrite = self.overwrite;
        let name = self.join_cells(row, Target::Name, " ");
        let note = self.join_cells(row, Target::Note, "\n\n");
        let external_id = self.join_cells(row, Target::ExternalId, "");

        let record = match self.kind {
            TableKind::CannedReplies => Record::CannedReply(v1::ImportedCannedReply {
                // The composer shows the slash itself.
                name: name.strip_prefix('/').unwrap_or(&name).to_owned(),
                text: self.join_cells(row, Target::Text, "\n\n"),
                overwrite,
            }),
            TableKind::Companies => Record::Company(v1::ImportedCompany {
                external_id,
                name,
                domains: split_list(&self.join_cells(row, Target::Domains, ",")),
                attributes: self.read_attributes(row),
                note,
                priority: self.join_cells(row, Target::Priority, ""),
                overwrite,
            }),
            TableKind::Customers | TableKind::Unspecified => {
                Record::Customer(v1::ImportedCustomer {
                    customer: Some(v1::CustomerReference {
                        name: self.complete_name(row, name),
                        external_id,
                        customer_id: self.join_cells(row, Target::FrontdeskId, ""),
                        ..Default::default()
                    }),
                    addresses: self.read_addresses(row),
                    phone: self.join_cells(row, Target::Phone, ""),
                    attributes: self.read_attributes(row),
                    note,
                    company_external_id: self.join_cells(row, Target::Company, ""),
                    overwrite,
                    ..Default::default()
                })
            }
        };
        v1::ImportRecord { record: Some(record) }
    }

    fn join_cells(&self, row: &GridRow, target: Target, gap: &str) -> String {
        let is_prose = matches!(
            target,
            Target::Name | Target::FirstName | Target::MiddleName | Target::LastName | Target::Text
        );
        let mut values = Vec::new();
        for (column, cell) in self.columns.iter().zip(&row.cells) {
            if column.target != target || cell.is_empty() {
                continue;
            }
            // People are called Na and Null, but not in capitals or with a slash.
            let is_missing = if is_prose {
                matches!(cell, "NULL" | "N/A" | "n/a" | "\\N" | "-")
            } else {
                NO_VALUE.iter().any(|word| word.eq_ignore_ascii_case(cell))
            };
            if !is_missing {
                values.push(if target.is_number_like() { strip_zero_fraction(cell) } else { cell });
            }
        }
        let joined = values.join(gap);
        // Names and numbers that were copied from a web page must still equal the typed ones.
        if matches!(target, Target::Text | Target::Note) {
            joined
        } else {
            joined.replace('\u{a0}', " ")
        }
    }

    /// Beside a first name, "Name" is the family name in German and French. Beside a family name,
    /// "Nombre" is the first name in Spanish.
    fn complete_name(&self, row: &GridRow, whole: String) -> String {
        let mut first = self.join_cells(row, Target::FirstName, " ");
        let middle = self.join_cells(row, Target::MiddleName, " ");
        let mut last = self.join_cells(row, Target::LastName, " ");
        if !whole.is_empty() {
            let has_part = |part: &str| {
                format!(" {whole} ").replace(',', " ").contains(&format!(" {part} "))
                    || part.chars().all(is_unspaced) && whole.contains(part)
            };
            let has_column = |target| self.columns.iter().any(|column| column.target == target);
            match (has_column(Target::FirstName), has_column(Target::LastName)) {
                (true, false) if !has_part(&first) => last = whole,
                (false, true) if !has_part(&last) => first = whole,
                _ => return whole,
            }
        }

        // Chinese and Japanese names begin with the family name, and have no space.
        if middle.is_empty() && first.chars().chain(last.chars()).all(is_unspaced) {
            return last + &first;
        }
        let mut parts = vec![first, middle, last];
        parts.retain(|part| !part.is_empty());
        parts.join(" ")
    }

    fn read_addresses(&self, row: &GridRow) -> Vec<v1::CustomerAddress> {
        let mut addresses = Vec::new();
        for (target, verified) in [(Target::Email, true), (Target::UnverifiedEmail, false)] {
            for address in split_list(&self.join_cells(row, target, ",")) {
                let address = address.trim_start_matches("mailto:").to_owned();
                addresses.push(v1::CustomerAddress { address, verified, ..Default::default() });
            }
        }
        addresses
    }

    fn read_attributes(&self, row: &GridRow) -> HashMap<String, v1::CustomerAttribute> {
        let mut attributes = HashMap::new();
        for (column, cell) in self.columns.iter().zip(&row.cells) {
            if column.target == Target::Attribute && !cell.is_empty() && !is_error(cell) {
                let key = column.title.strip_prefix(ATTRIBUTE_PREFIX).unwrap_or(&column.title);
                let value = (column.read_attribute)(cell);
                attributes.insert(key.to_owned(), v1::CustomerAttribute { value });
            }
        }
        attributes
    }
}

/// Takes the address out of `Ada King <ada@shop.example>`.
fn split_list(text: &str) -> Vec<String> {
    let mut items = Vec::new();
    for piece in text.split_inclusive('>') {
        let (before, address) = piece.split_once('<').unwrap_or((piece, ""));
        let words =
            before.split(|c: char| c.is_whitespace() || matches!(c, ',' | ';' | '|' | '，' | '；'));
        let is_item = |word: &&str| !word.is_empty() && (address.is_empty() || word.contains('@'));
        items.extend(words.filter(is_item).map(str::to_owned));
        if !address.is_empty() {
            items.push(address.trim_end_matches('>').trim().to_owned());
        }
    }
    items.dedup();
    items
}
