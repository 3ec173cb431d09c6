//! Reads customers, companies and canned replies from a CSV file or an `.xlsx` workbook. It stores
//! nothing: the page calls it through `ReadImportTable`, `ctl import` calls it directly, and both then
//! preview and import its records as any others.
//!
//! The steps are `source` (bytes to a `grid` of cells), `layout` (which row names the columns, and
//! which rows are no records), `columns` (what each column holds) and `records`. Each filled row of
//! the file comes out again, as a record or with the reason why it is none.

mod columns;
mod csv_file;
mod grid;
mod layout;
mod problem;
mod records;
mod source;
mod workbook;

pub use problem::TableProblem;
pub use source::{MAX_TABLE_FILE_BYTES, parse_encoding};

use super::shared_keys::{SharedKeys, Sharing};
use columns::{Target, guess_targets, list_targets};
use frontdesk_core::shortened::Shortened;
use frontdesk_proto::v1;
use grid::GridRow;
use records::{Column, RecordBuilder};
use std::collections::HashMap;

const MAX_EXAMPLE_CHARS: usize = 60;

/// The rows of a table. It builds each record when it is asked for, because records are large.
pub struct TableRows {
    /// Without the header.
    rows: Vec<GridRow>,
    is_other_row: Vec<bool>,
    builder: RecordBuilder,
    sharing: HashMap<usize, Sharing>,
}

/// Returns what a person needs to choose the options, and the rows unless the table has a problem.
pub fn read_table(
    bytes: &[u8],
    options: &v1::TableOptions,
) -> (v1::ImportTable, Option<TableRows>) {
    let mut table = v1::ImportTable::default();
    let rows = read_rows(bytes, options, &mut table);
    if !options.encoding.is_empty() || matches!(rows, Err(TableProblem::WrongEncoding { .. })) {
        table.encodings = source::sample_encodings(bytes);
    }
    table.problem = rows.as_ref().err().map(TableProblem::to_proto);
    (table, rows.ok())
}

fn read_rows(
    bytes: &[u8],
    options: &v1::TableOptions,
    table: &mut v1::ImportTable,
) -> Result<TableRows, TableProblem> {
    let source::TableSource { grid, kind, sheet } =
        source::read_source(bytes, options, &mut table.sheets)?;
    table.sheet = sheet;
    table.set_kind(kind);
    table.targets = list_targets(kind).iter().map(|target| target.name().to_owned()).collect();

    let position = layout::find_header(&grid, kind).position;
    let mut rows = grid.rows;
    let header = rows.remove(position);
    if layout::has_address(&header) {
        return Err(TableProblem::NoTitles(header.number));
    }
    if rows.len() == position {
        return Err(TableProblem::NoRows);
    }
    let mut is_other_row = vec![true; position];
    is_other_row.extend(layout::mark_other_rows(kind, &header, &rows[position..]));

    let records = rows.iter().zip(&is_other_row).filter(|(_, is_other)| !**is_other);
    let records = records.map(|(row, _)| row);
    let titles = list_titles(&header, records.clone());
    let targets = choose_targets(kind, &titles, &options.columns)?;
    let mut columns = Vec::new();
    for (position, (title, target)) in titles.iter().zip(targets).enumerate() {
        let cells = records.clone().map(move |row| row.cell(position));
        table.columns.push(v1::TableColumn {
            title: title.clone(),
            target: target.name().to_owned(),
            example: choose_example(cells.clone()),
        });
        columns.push(Column::new(title, target, cells, options.exact_numbers));
    }

    let builder = RecordBuilder { kind, columns, overwrite: options.overwrite };
    let mut keys = SharedKeys::default();
    for row in records.filter(|row| builder.check_row(row).is_ok()) {
        keys.add(row.number as usize, &builder.build_record(row));
    }
    Ok(TableRows { rows, is_other_row, builder, sharing: keys.finish() })
}

/// Two attributes of one name would overwrite each other, so a repeated name gets a number.
fn list_titles<'a>(header: &GridRow, records: impl Iterator<Item = &'a GridRow>) -> Vec<String> {
    // A sheet's cells cannot have slipped, so those beyond the last name are a column without one.
    let width = records.map(|row| row.kinds.len()).fold(header.cells.len(), usize::max);
    let mut uses = HashMap::<&str, usize>::new();
    let mut titles = Vec::new();
    for title in (0..width).map(|column| header.cell(column)) {
        let count = uses.entry(title).or_default();
        *count += 1;
        let is_repeated = *count > 1 && !title.is_empty();
        titles.push(if is_repeated { format!("{title} ({count})") } else { title.to_owned() });
    }
    titles
}

fn choose_targets(
    kind: v1::TableKind,
    titles: &[String],
    choices: &HashMap<String, String>,
) -> Result<Vec<Target>, TableProblem> {
    let mut targets = guess_targets(kind, titles);
    let mut chosen = Vec::new();
    for (column, choice) in choices {
        let by_number = column.strip_prefix('#').and_then(|number| number.parse::<usize>().ok());
        let by_number =
            by_number.and_then(|number| number.checked_sub(1)).filter(|at| *at < titles.len());
        let by_title =
            || titles.iter().position(|title| title.to_lowercase() == column.to_lowercase());
        let Some(position) = by_number.or_else(by_title) else {
            let reason =
                format!("there is no column {column:?}: choose one of {}", titles.join(", "));
            return Err(TableProblem::InvalidChoice(reason));
        };
        let Some(target) =
            choice.parse::<Target>().ok().filter(|target| list_targets(kind).contains(target))
        else {
            let names = Vec::from_iter(list_targets(kind).iter().map(|target| target.name()));
            let reason =
                format!("a column cannot be {choice:?}: choose one of {}", names.join(", "));
            return Err(TableProblem::InvalidChoice(reason));
        };
        chosen.push((position, target));
    }

    // A record has one phone number and one id, so a choice takes the field from any other column.
    chosen.sort_by_key(|(position, _)| *position);
    for &(position, target) in &chosen {
        if !target.may_repeat() && target != Target::Name {
            for other in targets.iter_mut().filter(|other| **other == target) {
                *other = Target::Attribute;
            }
        }
        targets[position] = target;
    }

    // A shop's user may have typed a stranger's address, whose emails must not join that account.
    // An export has a column for each kind of address, so it says itself which are verified.
    if targets.contains(&Target::ExternalId) && !targets.contains(&Target::UnverifiedEmail) {
        for (position, target) in targets.iter_mut().enumerate() {
            if *target == Target::Email && !chosen.contains(&(position, Target::Email)) {
                *target = Target::UnverifiedEmail;
            }
        }
    }
    Ok(targets)
}

/// A value with letters outside ASCII shows whether the encoding is right.
fn choose_example<'a>(cells: impl Iterator<Item = &'a str> + Clone) -> String {
    let mut filled = cells.filter(|cell| !cell.is_empty());
    let example = filled.clone().find(|cell| !cell.is_ascii()).or_else(|| filled.next());
    Shortened::to_chars(example.unwrap_or_default(), MAX_EXAMPLE_CHARS).with_ellipsis().into()
}

impl TableRows {
    pub fn count(&self) -> usize {
        self.rows.len()
    }

    pub fn iter(&self) -> impl Iterator<Item = v1::TableRow> {
        self.rows
            .iter()
            .zip(&self.is_other_row)
            .map(|(row, is_other)| self.read_row(row, *is_other))
    }

    fn read_row(&self, row: &GridRow, is_other_row: bool) -> v1::TableRow {
        let cells = row.cells.iter().map(str::to_owned).collect();
        let mut result = v1::TableRow { number: row.number, cells, ..Default::default() };

        let sharing = self.sharing.get(&(row.number as usize));
        let problem = match (self.builder.check_row(row), sharing) {
            _ if is_other_row => Some(TableProblem::NoRecord),
            (Err(problem), _) => Some(problem),
            (_, Some(Sharing::Contradicts { key, other })) => {
                Some(TableProblem::SharedKey { key, other: *other as u32 })
            }
            (_, Some(Sharing::Repeats(first))) => Some(TableProblem::Repetition(*first as u32)),
            (_, Some(Sharing::Completes(_)) | None) => {
                result.completes_earlier_row = sharing.is_some();
                result.record = Some(self.builder.build_record(row));
                self.builder.find_warning(row)
            }
        };
        result.skipped =
            matches!(problem, Some(TableProblem::NoRecord | TableProblem::Repetition(_)));
        result.problem = problem.as_ref().map(TableProblem::to_proto);
        result
    }
}
