//! Tells the records of a table from what people put around them: titles, totals and remarks.
//! An import lists each row that it skips for this reason, so a wrong decision loses nothing in silence.

use super::columns::recognise_title;
use super::grid::{Grid, GridRow};
use frontdesk_conversation::content::text::fold_words;
use frontdesk_proto::v1::TableKind;

/// The names of the columns are among the first rows.
pub(super) const MAX_TITLE_ROWS: usize = 30;

const TOTAL_WORDS: &str = "total totals subtotal sum count average summe gesamt gesamtsumme \
    zwischensumme insgesamt anzahl ergebnis gesamtergebnis somme totaux totales suma 合计 总计 小计";
/// They may stand beside a word for a total, as in "Grand total: 3 customers".
const COUNTED_WORDS: &str = "grand sub sous general of all rows records entries customers contacts \
    companies replies kunden zeilen clients lignes clientes filas";

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Header {
    /// The number of its cells that name a field. It comes first, because it decides comparisons.
    pub(super) known_titles: usize,
    pub(super) filled_cells: usize,
    pub(super) position: usize,
}

impl Header {
    /// If a file can be read in two ways, the one with the higher rank is right.
    pub(super) fn rank(self) -> (usize, usize) {
        (self.known_titles, self.filled_cells)
    }
}

pub(super) fn find_header(grid: &Grid, kind: TableKind) -> Header {
    let mut best = Header::default();
    for (position, row) in grid.rows.iter().take(MAX_TITLE_ROWS).enumerate() {
        let known = row.filled_cells().filter(|cell| recognise_title(kind, cell).is_some());
        let candidate = Header {
            known_titles: known.count(),
            filled_cells: row.filled_cells().count(),
            position,
        };
        if position > 0 && candidate.filled_cells > 1 && has_address(row) && best.filled_cells > 1 {
            // A record, unless it is a remark such as "Exported by, kim@shop.example".
            continue;
        }

        // One cell such as "Mobile" or "Company" may also be a value in a record.
        let has_more_titles = candidate.known_titles > best.known_titles
            && (candidate.known_titles > 1 || candidate.filled_cells > best.filled_cells);
        let follows_a_title =
            best.rank() == (0, 1) && (candidate.filled_cells > 1 || candidate.known_titles > 0);
        if position == 0 || has_more_titles || follows_a_title {
            best = candidate;
        }
    }
    best
}

pub(super) fn has_address(row: &GridRow) -> bool {
    row.filled_cells().any(|cell| {
        let domain = cell.split_once('@').map_or("", |(_, domain)| domain);
        domain.contains('.') && !cell.contains(' ')
    })
}

/// For each row below the header, whether it is no record.
pub(super) fn mark_other_rows(kind: TableKind, header: &GridRow, rows: &[GridRow]) -> Vec<bool> {
    let is_wide = header.filled_cells().count() > 1;
    let first_column = header.cells.iter().position(|title| !title.is_empty()).unwrap_or_default();
    // A record may have only a name too, so a lone text needs another sign of being a remark.
    let lone_text = |row: &GridRow| {
        let text = row.filled_cells().next().unwrap_or_default();
        is_wide
            && row.cells.len() <= first_column + 1
            && row.filled_cells().count() == 1
            && text.contains(char::is_alphabetic)
    };

    let mut marks = Vec::with_capacity(rows.len());
    for (position, row) in rows.iter().enumerate() {
        let above = position.checked_sub(1).map(|position| &rows[position]);
        let text = row.cells.as_slice();
        let is_short = row.cells.len() < header.cells.len() && !has_address(row);
        let is_comment = text.starts_with("# ") && is_short
            || lone_text(row) && text.starts_with(['#', '*', '/']);
        // A canned reply may be called "sum", and say "3 €".
        let may_be_total = kind != TableKind::CannedReplies
            || row.filled_cells().filter(|cell| cell.parse::<u32>().is_err()).count() == 1;
        // Joined files repeat the names of their columns.
        marks.push(is_comment || row.cells == header.cells || may_be_total && is_total(row, above));
    }

    let is_at_end = |(row, is_marked): &(&GridRow, &bool)| **is_marked || lone_text(row);
    let footer_rows = rows.iter().zip(&marks).rev().take_while(is_at_end).count();
    let mut is_set_off = false;
    for position in (rows.len() - footer_rows).max(1)..rows.len() {
        let text = rows[position].cells.as_slice();
        is_set_off |= rows[position].number > rows[position - 1].number + 1 || marks[position - 1];
        let words = text.split_whitespace().count();
        let has_date = text.chars().filter(char::is_ascii_digit).count() >= 4 && words > 1;
        let is_sentence = words > 3 || text.contains(|c: char| c.is_ascii_digit()) && words > 1;
        marks[position] |= text.contains([':', '：']) || has_date || is_set_off && is_sentence;
    }
    marks
}

/// The company "Total" has a domain or a note, and a row of totals has only figures. A subtotal
/// names its group, which the row above has in a cell, as in "Germany Total".
fn is_total(row: &GridRow, above: Option<&GridRow>) -> bool {
    const MAX_LABEL_BYTES: usize = 40;
    let is_figure = |cell: &&str| {
        !cell.contains(char::is_alphabetic)
            || cell.starts_with("=SUM(")
            || cell.starts_with("=COUNT")
    };
    let mut labels = row.filled_cells().filter(|cell| !is_figure(cell));
    let Some(label) = labels.next().filter(|label| label.len() <= MAX_LABEL_BYTES) else {
        return false;
    };
    // Only a count such as "3 customers" may follow the label.
    let mut text = fold_words(label);
    for other in labels {
        if !other.starts_with(|c: char| c.is_ascii_digit()) || other.len() > MAX_LABEL_BYTES {
            return false;
        }
        text = format!("{text} {}", fold_words(other));
    }
    if text.contains('@') {
        return false;
    }

    let is_in = |list: &str, word: &str| list.split_whitespace().any(|listed| listed == word);
    let has_figure = row.filled_cells().any(|cell| is_figure(&cell));
    if has_figure && text.split([' ', ':']).any(|word| is_in(TOTAL_WORDS, word)) {
        let mut groups = above.into_iter().flat_map(GridRow::filled_cells).map(fold_words);
        let rest = groups.find_map(|group| {
            text.strip_prefix(&format!("{group} ")).or(text.strip_suffix(&format!(" {group}")))
        });
        if rest.is_some_and(|rest| is_in(TOTAL_WORDS, rest.trim_end_matches(':'))) {
            return true;
        }
    }
    let words =
        Vec::from_iter(text.split(|c: char| !c.is_alphabetic()).filter(|word| !word.is_empty()));
    let is_count = text.contains(|c: char| c.is_ascii_digit());
    !words.is_empty()
        && words.iter().all(|word| is_in(TOTAL_WORDS, word) || is_in(COUNTED_WORDS, word))
        && (is_count || words.iter().any(|word| is_in(TOTAL_WORDS, word)))
}
