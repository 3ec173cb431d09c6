//! The filled rows of a CSV file or a sheet, within limits that bound an import's memory.

use super::problem::TableProblem;
use csv::StringRecord;

pub(super) const MAX_TABLE_ROWS: usize = 500_000;
pub(super) const MAX_TABLE_COLUMNS: usize = 1_000;
/// A cell counts with its text and its place, also if it is empty.
const MAX_GRID_BYTES: usize = 192 * 1024 * 1024;
const BYTES_PER_CELL: usize = 10;

/// How a workbook stores a cell. A CSV file does not say.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum CellKind {
    Unknown,
    Text,
    Number,
    Date,
}

#[derive(Debug, Default)]
pub(super) struct GridRow {
    /// As a spreadsheet shows it.
    pub(super) number: u32,
    /// Trimmed. The last one is filled.
    pub(super) cells: StringRecord,
    pub(super) kinds: Vec<CellKind>,
}

impl GridRow {
    pub(super) fn cell(&self, column: usize) -> &str {
        self.cells.get(column).unwrap_or_default()
    }

    pub(super) fn kind(&self, column: usize) -> CellKind {
        self.kinds.get(column).copied().unwrap_or(CellKind::Unknown)
    }

    pub(super) fn filled_cells(&self) -> impl Iterator<Item = &str> {
        self.cells.iter().filter(|cell| !cell.is_empty())
    }

    /// Cells must come from left to right.
    pub(super) fn set_cell(
        &mut self,
        column: usize,
        text: &str,
        kind: CellKind,
    ) -> Result<(), TableProblem> {
        let text = text.trim_matches(|c: char| c.is_whitespace() || is_invisible(c));
        if text.is_empty() {
            return Ok(());
        }
        if column >= MAX_TABLE_COLUMNS {
            return Err(TableProblem::TooLarge("it has more than 1,000 columns"));
        }
        if column < self.cells.len() {
            return Err(TableProblem::OtherFormat);
        }
        if self.cells.as_slice().len() + text.len() > MAX_GRID_BYTES / 100 {
            return Err(TableProblem::TooLarge("one of its rows has more than 2 MB"));
        }

        while self.cells.len() < column {
            self.cells.push_field("");
        }
        self.cells.push_field(text);
        if kind != CellKind::Unknown {
            self.kinds.resize(column, CellKind::Text);
            self.kinds.push(kind);
        }
        Ok(())
    }
}

/// Such characters come along when people copy a value from a web page or a phone's contacts.
fn is_invisible(character: char) -> bool {
    matches!(
        character,
        '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}' | '\u{feff}'
    )
}

#[derive(Debug, Default)]
pub(super) struct Grid {
    pub(super) rows: Vec<GridRow>,
    bytes: usize,
}

impl Grid {
    /// Drops a row that is empty, or only a ruled line.
    pub(super) fn add_row(&mut self, row: GridRow) -> Result<(), TableProblem> {
        if row.cells.as_slice().chars().all(|c| matches!(c, '-' | '=' | '_' | '`' | ' ')) {
            return Ok(());
        }

        self.count_bytes(&row)?;
        // One more, for the names of the columns.
        if self.rows.len() > MAX_TABLE_ROWS {
            return Err(TableProblem::TooLarge("it has more than 500,000 rows"));
        }
        self.rows.push(row);
        Ok(())
    }

    fn count_bytes(&mut self, row: &GridRow) -> Result<(), TableProblem> {
        self.bytes += row.cells.as_slice().len() + row.cells.len() * BYTES_PER_CELL;
        if self.bytes > MAX_GRID_BYTES {
            return Err(TableProblem::TooLarge("its cells take more than 192 MiB"));
        }
        Ok(())
    }

    /// A merged cell, such as the company of three customers, has its value only in its first row.
    pub(super) fn fill_down(
        &mut self,
        column: usize,
        first: u32,
        last: u32,
    ) -> Result<(), TableProblem> {
        let Ok(top) = self.rows.binary_search_by_key(&first, |row| row.number) else {
            return Ok(());
        };
        let text = self.rows[top].cell(column).to_owned();
        let kind = self.rows[top].kind(column);
        if text.is_empty() {
            return Ok(());
        }

        let mut position = top + 1;
        while let Some(old) = self.rows.get(position).filter(|row| row.number <= last) {
            let mut new = GridRow { number: old.number, ..GridRow::default() };
            for at in 0..old.cells.len().max(column + 1) {
                if at == column {
                    new.set_cell(at, &text, kind)?;
                } else {
                    new.set_cell(at, old.cell(at), old.kind(at))?;
                }
            }
            // Counting the row again also bounds the work for cells that overlap.
            self.count_bytes(&new)?;
            self.rows[position] = new;
            position += 1;
        }
        Ok(())
    }
}
