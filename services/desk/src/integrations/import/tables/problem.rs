//! The reasons why a table or one of its rows is not imported, each with its remedy.

use crate::integrations::import::damaged_numbers::NumberDamage;
use frontdesk_proto::v1;

/// The pages translate a problem by its name in `snake_case`.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum TableProblem {
    #[error(
        "line {line} is not {encoding} text: correct that line, save the file as \"CSV UTF-8\", or \
         name its encoding"
    )]
    WrongEncoding { line: usize, encoding: &'static str },
    #[error(
        "this is no CSV file, and no .xlsx workbook without a password: save it as one of them"
    )]
    OtherFormat,
    #[error("the table is too large, because {0}: split it into several files")]
    TooLarge(&'static str),
    #[error("the table has no rows below the names of its columns")]
    NoRows,
    #[error("row {0} has a quotation mark that is not closed: close or remove it")]
    OpenQuote(u32),
    #[error(
        "row {0} has an email address, but the columns need names: add a row of names above it"
    )]
    NoTitles(u32),
    #[error("the names of the columns do not say what the rows are: name the kind with `--kind`")]
    UnknownKind,
    #[error("{0}")]
    InvalidChoice(String),

    #[error("has more values than the table has columns: put a value with a separator in quotes")]
    ExtraCells,
    #[error("{0}: {reason}", reason = NumberDamage::Reformatted.describe())]
    RoundedNumber(String),
    #[error("{0}: {reason}", reason = NumberDamage::EndsInZeros.describe())]
    EndsInZeros(String),
    #[error("{0}: the spreadsheet shows an error or a date here: enter the value again as text")]
    DamagedCell(String),
    #[error(
        "{key}: row {other} has the same one, but other values. Make them one row, or give each its own {key}"
    )]
    SharedKey { key: &'static str, other: u32 },

    #[error("is a title, a total or a remark")]
    NoRecord,
    #[error("repeats row {0}")]
    Repetition(u32),
    #[error("{0}: the workbook stores it as a number, so a leading 0 or + may be missing")]
    PhoneAsNumber(String),
}

impl TableProblem {
    pub(crate) fn to_proto(&self) -> v1::TableProblem {
        let mut problem = v1::TableProblem {
            code: <&'static str>::from(self).to_owned(),
            text: self.to_string(),
            ..Default::default()
        };
        match self {
            Self::WrongEncoding { line, .. } => problem.row = *line as u32,
            Self::OpenQuote(row) | Self::NoTitles(row) | Self::Repetition(row) => {
                problem.row = *row;
            }
            Self::RoundedNumber(column)
            | Self::EndsInZeros(column)
            | Self::DamagedCell(column)
            | Self::PhoneAsNumber(column) => problem.column.clone_from(column),
            Self::SharedKey { key, other } => {
                problem.column = (*key).to_owned();
                problem.row = *other;
            }
            _ => {}
        }
        problem
    }
}
