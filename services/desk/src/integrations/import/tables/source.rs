//! Finds the table in a file: the separator of a CSV file, or the sheet of a workbook.

use super::csv_file::{SEPARATORS, read_csv};
use super::grid::Grid;
use super::layout::{MAX_TITLE_ROWS, find_header};
use super::problem::TableProblem;
use super::workbook::Workbook;
use frontdesk_conversation::content::text::fold_words;
use frontdesk_core::shortened::Shortened;
use frontdesk_proto::v1::{self, TableKind};
use frontdesk_runtime::text_file::{Encoding, UTF_8, decode_text};

pub const MAX_TABLE_FILE_BYTES: usize = 50 * 1024 * 1024;

const KINDS: [TableKind; 3] =
    [TableKind::Customers, TableKind::Companies, TableKind::CannedReplies];
const ZIP_START: &[u8] = b"PK\x03\x04";
/// The first bytes of an old `.xls` or a workbook with a password, and those of a PDF file.
const OTHER_STARTS: [&[u8]; 2] = [b"\xd0\xcf\x11\xe0", b"%PDF-"];
/// The encodings in which Excel saves "CSV", by the language of Windows or macOS.
const OFFERED_ENCODINGS: [&str; 14] = [
    "windows-1252",
    "windows-1250",
    "windows-1251",
    "GBK",
    "Big5",
    "Shift_JIS",
    "EUC-KR",
    "windows-1253",
    "windows-1254",
    "windows-1255",
    "windows-1256",
    "windows-1257",
    "windows-874",
    "macintosh",
];

pub(super) struct TableSource {
    pub(super) grid: Grid,
    pub(super) kind: TableKind,
    pub(super) sheet: String,
}

/// Fills `sheets` also if it fails, so that the user can choose another one.
pub(super) fn read_source(
    bytes: &[u8],
    options: &v1::TableOptions,
    sheets: &mut Vec<String>,
) -> Result<TableSource, TableProblem> {
    if bytes.len() > MAX_TABLE_FILE_BYTES {
        return Err(TableProblem::TooLarge("its file has more than 50 MiB"));
    }
    if OTHER_STARTS.iter().any(|start| bytes.starts_with(start)) {
        return Err(TableProblem::OtherFormat);
    }
    if bytes.starts_with(ZIP_START) {
        return read_workbook(bytes, options, sheets);
    }

    let text = decode_text(bytes, parse_encoding(&options.encoding)?).map_err(|error| {
        TableProblem::WrongEncoding { line: error.line, encoding: error.encoding }
    })?;
    // Only the names of the columns decide, because values often have commas without quotes.
    let mut best = (SEPARATORS[0], (0, 0));
    for separator in SEPARATORS {
        let rank = rank_beginning(read_csv(&text, separator, MAX_TITLE_ROWS), options.kind());
        if rank > best.1 {
            best = (separator, rank);
        }
    }

    let grid = read_csv(&text, best.0, usize::MAX)?;
    Ok(TableSource { kind: choose_kind(&grid, options.kind())?, grid, sheet: String::new() })
}

/// An empty label means UTF-8.
pub fn parse_encoding(label: &str) -> Result<&'static Encoding, TableProblem> {
    if label.is_empty() {
        return Ok(UTF_8);
    }
    Encoding::for_label_no_replacement(label.as_bytes()).ok_or_else(|| {
        let offered = OFFERED_ENCODINGS.join(", ");
        TableProblem::InvalidChoice(format!(
            "there is no encoding {label:?}: choose one of {offered}"
        ))
    })
}

fn read_workbook(
    bytes: &[u8],
    options: &v1::TableOptions,
    sheets: &mut Vec<String>,
) -> Result<TableSource, TableProblem> {
    let mut workbook = Workbook::open(bytes)?;
    *sheets = workbook.list_visible_sheets()?;

    let mut sheet = options.sheet.clone();
    if let ("", [only]) = (sheet.as_str(), sheets.as_slice()) {
        sheet.clone_from(only);
    } else if sheet.is_empty() {
        let mut best = None;
        for name in sheets.iter() {
            let (known, filled) =
                rank_beginning(workbook.read_sheet(name, MAX_TITLE_ROWS), options.kind());
            let rank = Some((known > 0 && is_named_after(name, options.kind()), known, filled > 0));
            if rank > best {
                best = rank;
                sheet.clone_from(name);
            }
        }
    }
    if !sheets.contains(&sheet) {
        let reason = format!("there is no sheet {sheet:?}: choose one of {}", sheets.join(", "));
        return Err(TableProblem::InvalidChoice(reason));
    }

    let mut grid = workbook.read_sheet(&sheet, usize::MAX)?;
    let kind = choose_kind(&grid, options.kind())?;
    let header_row = grid.rows[find_header(&grid, kind).position].number;
    workbook.fill_merged_cells(&sheet, &mut grid, header_row.saturating_add(1))?;
    Ok(TableSource { grid, kind, sheet })
}

/// A sheet of customers has a column "Company" too, so the names of columns may not decide.
fn is_named_after(sheet: &str, kind: TableKind) -> bool {
    let stems: &[&str] = match kind {
        TableKind::Customers => &["customer", "contact", "kunde", "client", "客户"],
        TableKind::Companies => &["compan", "organi", "firm", "entreprise", "empresa", "公司"],
        TableKind::CannedReplies => &["repl", "macro", "antwort", "reponse", "respuesta", "回复"],
        TableKind::Unspecified => &[],
    };
    let name = fold_words(sheet);
    stems.iter().any(|stem| name.contains(stem))
}

/// How well the first rows read as a table of this kind, or of any kind if none is given.
fn rank_beginning(beginning: Result<Grid, TableProblem>, wanted: TableKind) -> (usize, usize) {
    let Ok(grid) = beginning else { return (0, 0) };
    let kinds = KINDS.into_iter().filter(|kind| [TableKind::Unspecified, *kind].contains(&wanted));
    kinds.map(|kind| find_header(&grid, kind).rank()).max().unwrap_or_default()
}

fn choose_kind(grid: &Grid, wanted: TableKind) -> Result<TableKind, TableProblem> {
    if grid.rows.is_empty() {
        return Err(TableProblem::NoRows);
    }
    if wanted != TableKind::Unspecified {
        return Ok(wanted);
    }

    let mut ranked = KINDS.map(|kind| (find_header(grid, kind).known_titles, kind));
    ranked.sort();
    let [_, (second_best, _), (best, kind)] = ranked;
    if best == second_best {
        return Err(TableProblem::UnknownKind);
    }
    Ok(kind)
}

/// Shows a file that is not UTF-8 in each encoding that can read it, so that a person can choose.
pub(super) fn sample_encodings(bytes: &[u8]) -> Vec<v1::EncodingSample> {
    const SAMPLE_CHARS: usize = 40;
    const CHARS_BEFORE: usize = 8;

    let is_marked = Encoding::for_bom(bytes).is_some();
    if is_marked || bytes.starts_with(ZIP_START) || decode_text(bytes, UTF_8).is_ok() {
        return Vec::new();
    }

    // The first such line shows it if a choice would garble a file that is mostly UTF-8.
    let mut lines = bytes.split(|byte| matches!(byte, b'\n' | b'\r'));
    let Some(line) = lines.find(|line| !line.is_ascii()) else { return Vec::new() };
    let first_letter = line.iter().position(|byte| !byte.is_ascii()).unwrap_or_default();
    let line = &line[first_letter.saturating_sub(CHARS_BEFORE)..];

    let mut samples = Vec::new();
    for label in OFFERED_ENCODINGS {
        if let Ok(encoding) = parse_encoding(label)
            && let Ok(text) = decode_text(line, encoding)
        {
            let text = Shortened::to_chars(&text, SAMPLE_CHARS).with_ellipsis().into();
            samples.push(v1::EncodingSample { encoding: label.to_owned(), text });
        }
    }
    samples
}
