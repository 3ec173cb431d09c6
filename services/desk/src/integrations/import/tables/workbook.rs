//! Reads the sheets of an `.xlsx` workbook. Its memory must never depend on what the file claims.
//!
//! A workbook is a ZIP file, so a few megabytes can unpack to gigabytes. All parts are therefore
//! unpacked once and counted, before the library sees them. Cells are then read one by one, because
//! the library's own range would allocate the whole rectangle between the first and the last.

use super::grid::{CellKind, Grid, GridRow};
use super::problem::TableProblem;
use calamine::{DataRef, ExcelDateTime, Reader as _, SheetType, SheetVisible, Style, Xlsx};
use quick_xml::events::Event;
use std::io::{self, Cursor, Read};

const MIB: u64 = 1024 * 1024;
/// A sheet takes about 45 bytes for each cell.
const MAX_UNPACKED_BYTES: u64 = 256 * MIB;
/// The library keeps every part but the sheets in memory, where it is several times as large.
const MAX_TEXTS_BYTES: u64 = 64 * MIB;
const MAX_OTHER_PART_BYTES: u64 = 16 * MIB;
/// Excel allows 32,767 characters in a cell.
const MAX_VALUE_BYTES: usize = 1024 * 1024;
/// Excel allows 65,490 cell formats, each with a number format of 255 characters.
const MAX_STYLE_TAGS: usize = 500_000;
const MAX_STYLES_BYTES: usize = 64 * 1024 * 1024;
const BYTES_PER_STYLE: usize = 400;
const MAX_SHEETS: usize = 200;

const TOO_MUCH_CONTENT: TableProblem = TableProblem::TooLarge(
    "the workbook unpacks to more than 256 MiB, or its texts to more than 64 MiB",
);

pub(super) struct Workbook<'a>(Xlsx<Cursor<&'a [u8]>>);

impl<'a> Workbook<'a> {
    pub(super) fn open(bytes: &'a [u8]) -> Result<Self, TableProblem> {
        check_unpacked_size(bytes)?;
        Ok(Self(Xlsx::new(Cursor::new(bytes)).map_err(|_| TableProblem::OtherFormat)?))
    }

    pub(super) fn list_visible_sheets(&self) -> Result<Vec<String>, TableProblem> {
        let mut names = Vec::new();
        for sheet in self.0.sheets_metadata() {
            if sheet.typ == SheetType::WorkSheet && sheet.visible == SheetVisible::Visible {
                names.push(sheet.name.clone());
            }
        }
        if names.len() > MAX_SHEETS {
            return Err(TableProblem::TooLarge("the workbook has more than 200 sheets"));
        }
        Ok(names)
    }

    pub(super) fn read_sheet(&mut self, name: &str, max_rows: usize) -> Result<Grid, TableProblem> {
        let damaged = |_| TableProblem::OtherFormat;
        let mut reader = self.0.worksheet_cells_reader(name).map_err(damaged)?;

        let mut grid = Grid::default();
        let mut row = GridRow::default();
        while grid.rows.len() < max_rows
            && let Some((cell, style)) = reader.next_cell_with_style_id().map_err(damaged)?
        {
            let (index, column) = cell.get_position();
            let number = index.saturating_add(1);
            if number != row.number {
                let next = GridRow { number, ..GridRow::default() };
                grid.add_row(std::mem::replace(&mut row, next))?;
            }
            let (text, kind) = show_value(cell.get_value(), reader.styles().get(style));
            row.set_cell(column as usize, &text, kind)?;
        }
        grid.add_row(row)?;
        Ok(grid)
    }

    /// Leaves out merged cells that begin before `first_row`, because those are titles.
    pub(super) fn fill_merged_cells(
        &mut self,
        name: &str,
        grid: &mut Grid,
        first_row: u32,
    ) -> Result<(), TableProblem> {
        let areas =
            self.0.merge_cells_by_sheet_name(name).map_err(|_| TableProblem::OtherFormat)?;
        for area in areas {
            let first = area.start.0.saturating_add(1);
            if first >= first_row {
                grid.fill_down(area.start.1 as usize, first, area.end.0.saturating_add(1))?;
            }
        }
        Ok(())
    }
}

fn check_unpacked_size(bytes: &[u8]) -> Result<(), TableProblem> {
    let damaged = |_| TableProblem::OtherFormat;
    let mut archive = zip::ZipArchive::new(Cursor::new(bytes)).map_err(damaged)?;
    if archive.decompressed_size().is_some_and(|size| size > u128::from(MAX_UNPACKED_BYTES)) {
        return Err(TOO_MUCH_CONTENT);
    }

    let mut room = MAX_UNPACKED_BYTES;
    for index in 0..archive.len() {
        let part = archive.by_index(index).map_err(damaged)?;
        let name = String::from_utf8_lossy(part.name_raw()).to_lowercase();
        let is_xml = name.ends_with(".xml") || name.ends_with(".rels");
        let limit = if name.ends_with("sharedstrings.xml") {
            MAX_TEXTS_BYTES
        } else if ["styles.xml", "workbook.xml", ".rels"].iter().any(|end| name.ends_with(end)) {
            MAX_OTHER_PART_BYTES
        } else {
            MAX_UNPACKED_BYTES
        };

        // The sizes in the archive may be wrong, so only the bytes that come out count.
        let limit = limit.min(room);
        let mut content = part.take(limit + 1);
        let checked = if name.ends_with("styles.xml") {
            check_styles(&mut content)
        } else {
            check_values(&mut content, is_xml)
        };
        room -= (limit + 1 - content.limit()).min(room);
        if content.limit() == 0 {
            return Err(TOO_MUCH_CONTENT);
        }
        checked?;
    }
    Ok(())
}

/// The library reads each value as a whole, and copies it several times.
fn check_values(content: &mut impl Read, is_xml: bool) -> Result<(), TableProblem> {
    let mut piece = vec![0; 64 * 1024];
    let mut bytes_since_tag = 0;
    loop {
        let length = content.read(&mut piece).map_err(|_| TableProblem::OtherFormat)?;
        if length == 0 {
            return Ok(());
        }
        bytes_since_tag =
            if piece[..length].contains(&b'<') { 0 } else { bytes_since_tag + length };
        if is_xml && bytes_since_tag > MAX_VALUE_BYTES {
            return Err(TableProblem::TooLarge("one of its cells has more than 1 MiB"));
        }
    }
}

/// The library copies the number format and the font into each style that uses them.
fn check_styles(content: &mut impl Read) -> Result<(), TableProblem> {
    let mut reader = quick_xml::Reader::from_reader(io::BufReader::new(content));
    let mut buffer = Vec::new();
    let mut styles = 0;
    let mut longest_copied_tag = 0;
    for _ in 0..MAX_STYLE_TAGS {
        buffer.clear();
        match reader.read_event_into(&mut buffer).map_err(|_| TableProblem::OtherFormat)? {
            Event::Eof => return Ok(()),
            Event::Start(tag) | Event::Empty(tag) => match tag.local_name().as_ref() {
                "xf" => styles += 1,
                "styleSheet" => {}
                _ => longest_copied_tag = longest_copied_tag.max(tag.len()),
            },
            _ => {}
        }
        if styles * (BYTES_PER_STYLE + longest_copied_tag) > MAX_STYLES_BYTES {
            break;
        }
    }
    Err(TableProblem::TooLarge("the workbook has too many cell formats"))
}

fn show_value(value: &DataRef<'_>, style: Option<&Style>) -> (String, CellKind) {
    match value {
        DataRef::Empty => (String::new(), CellKind::Text),
        DataRef::String(text) => (normalize_line_ends(text), CellKind::Text),
        DataRef::SharedString(text) => (normalize_line_ends(text), CellKind::Text),
        DataRef::Bool(flag) => (flag.to_string(), CellKind::Text),
        DataRef::Error(error) => (error.to_string(), CellKind::Text),
        DataRef::Int(number) => (show_number(*number as f64, style), CellKind::Number),
        DataRef::Float(number) => (show_number(*number, style), CellKind::Number),
        DataRef::DateTime(time) => (show_time(time), CellKind::Date),
        DataRef::DateTimeIso(text) | DataRef::DurationIso(text) => (text.clone(), CellKind::Date),
    }
}

fn normalize_line_ends(text: &str) -> String {
    text.replace("\r\n", "\n")
}

/// A format such as `00000` or `\+0` shows the leading zeros or the plus sign of a whole number.
fn show_number(number: f64, style: Option<&Style>) -> String {
    let format = style.and_then(|style| style.number_format.as_ref());
    let code = format.map_or("", |format| format.format_code.as_str());
    let digits = code.trim_start_matches(['\\', '"', '+']);
    let is_plain =
        code.len() <= 40 && digits.chars().all(|c| matches!(c, '0' | '#' | ' ' | '\\' | '-'));
    if is_plain && number >= 0.0 && number.fract() == 0.0 {
        let sign = if code.contains('+') { "+" } else { "" };
        return format!("{sign}{number:0width$}", width = digits.matches('0').count());
    }

    // A spreadsheet shows 15 digits, and so hides that 0.1 + 0.2 is 0.30000000000000004.
    if number.fract() != 0.0 {
        return format!("{number:.14e}").parse().unwrap_or(number).to_string();
    }
    number.to_string()
}

/// A workbook does not say in which time zone it is, so the result names none.
fn show_time(time: &ExcelDateTime) -> String {
    let days = time.as_f64();
    // The year 10000 begins on this day.
    if !(0.0..2_958_466.0).contains(&days) {
        return days.to_string();
    }
    if time.is_duration() || days < 1.0 {
        let seconds = (days * 86_400.0).round() as u64;
        return format!("{:02}:{:02}:{:02}", seconds / 3_600, seconds / 60 % 60, seconds % 60);
    }

    let (year, month, day, hour, minute, second, _) = time.to_ymd_hms_milli();
    let date = format!("{year:04}-{month:02}-{day:02}");
    if (hour, minute, second) == (0, 0, 0) {
        return date;
    }
    format!("{date} {hour:02}:{minute:02}:{second:02}")
}
