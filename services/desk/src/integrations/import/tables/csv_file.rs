//! Splits the text of a CSV file into rows and cells.

use super::grid::{CellKind, Grid, GridRow};
use super::problem::TableProblem;
use std::borrow::Cow;

pub(super) const SEPARATORS: [u8; 4] = *b",;\t|";
/// Frontdesk's exports put an apostrophe before these, so that no spreadsheet runs a formula.
const FORMULA_STARTS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

/// The lines of `text` end with `\n`.
pub(super) fn read_csv(text: &str, separator: u8, max_rows: usize) -> Result<Grid, TableProblem> {
    // Such a first line is a hint for Excel, which does not show it as a row.
    let text = match text.split_once('\n') {
        Some((first, rest)) if first.trim_matches('"').starts_with("sep=") => rest,
        _ => text,
    };
    let text = &remove_spaces_before_quotes(text, separator.into());
    let mut builder = csv::ReaderBuilder::new();
    builder.delimiter(separator).has_headers(false).flexible(true);
    let mut reader = builder.from_reader(text.as_bytes());

    let mut grid = Grid::default();
    let mut record = csv::StringRecord::new();
    let mut number = 0;
    let mut start = 0;
    while grid.rows.len() < max_rows
        && reader.read_record(&mut record).map_err(|_| TableProblem::OtherFormat)?
    {
        let end = reader.position().byte() as usize;
        let source = text.get(start..end).unwrap_or_default();
        start = end;
        // The parser skips empty lines, but a spreadsheet numbers them.
        number += 1 + (source.len() - source.trim_start_matches('\n').len()) as u32;

        let mut row = GridRow { number, ..GridRow::default() };
        for (column, cell) in record.iter().enumerate() {
            if has_swallowed_lines(cell, source)
                || continues_with_rows(cell, &record, separator.into())
            {
                // The rows before it are enough to recognise the separator.
                let is_beginning = max_rows < usize::MAX;
                return if is_beginning { Ok(grid) } else { Err(TableProblem::OpenQuote(number)) };
            }
            row.set_cell(column, remove_guards(cell), CellKind::Unknown)?;
        }
        grid.add_row(row)?;
    }
    Ok(grid)
}

/// People type `Ada, "Acme, Inc."`, but the parser knows quotes only directly after a separator.
fn remove_spaces_before_quotes(text: &str, separator: char) -> Cow<'_, str> {
    if !text.contains(" \"") {
        return text.into();
    }

    let mut result = String::with_capacity(text.len());
    let mut is_quoted = false;
    let mut pieces = text.split('"').peekable();
    while let Some(mut piece) = pieces.next() {
        if pieces.peek().is_none() {
            result.push_str(piece);
            break;
        }
        if is_quoted {
            is_quoted = false;
        } else {
            let trimmed = piece.trim_end_matches(' ');
            let begins_cell = trimmed.ends_with([separator, '\n']);
            // An empty piece lies in a doubled quotation mark, or at the start of the file.
            is_quoted = begins_cell || piece.is_empty();
            if begins_cell {
                piece = trimmed;
            }
        }
        result.push_str(piece);
        result.push('"');
    }
    result.into()
}

/// After a stray quotation mark, the parser takes all rows up to the next one as one cell. A cell
/// that really has several lines stands in the source exactly as a program would write it.
fn has_swallowed_lines(cell: &str, source: &str) -> bool {
    cell.contains('\n') && !source.contains(&format!("\"{}\"", cell.replace('"', "\"\"")))
}

/// Two stray quotation marks, as in `"big screen` and `27"`, make a cell that looks well written.
/// Its later lines give it away, if each has an email address in the same column as its own row.
fn continues_with_rows(cell: &str, record: &csv::StringRecord, separator: char) -> bool {
    let Some((_, later_lines)) = cell.split_once('\n') else { return false };
    let is_address = |text: &str| text.contains('@') && !text.contains(char::is_whitespace);
    let Some(column) = record.iter().position(is_address) else { return false };

    later_lines.lines().count() > 0
        && later_lines.lines().all(|line| {
            line.contains(separator) && line.split(separator).nth(column).is_some_and(is_address)
        })
}

/// Removes what exports and people write around a value so that a spreadsheet leaves it alone.
fn remove_guards(cell: &str) -> &str {
    if let Some(quoted) = cell.strip_prefix("=\"")
        && let Some(inside) = quoted.strip_suffix('"').filter(|inside| !inside.contains('"'))
    {
        return inside;
    }

    let Some(rest) = cell.strip_prefix('\'') else { return cell };
    let is_number = !rest.is_empty() && rest.bytes().all(|byte| byte.is_ascii_digit());
    if is_number || rest.starts_with(FORMULA_STARTS) || rest.starts_with(char::is_whitespace) {
        return rest;
    }
    cell
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_between_two_stray_quotation_marks_are_not_taken_for_a_note() {
        let read = |note: &str| {
            let text = format!("Name,Email,Note\nAda,ada@x.example,\"{note}\"\n");
            read_csv(&text, b',', usize::MAX)
        };

        let swallowed = read("big screen\nBob,bob@x.example,ok\nCy,cy@x.example,has 27");
        assert!(matches!(swallowed, Err(TableProblem::OpenQuote(2))));
        assert!(read("Ask her boss\nbob@x.example, or Cy").is_ok());
    }
}
