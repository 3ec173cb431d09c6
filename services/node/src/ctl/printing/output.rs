//! Prints an answer in the format that the operator has chosen.

use crate::cli::OutputFormat;
use crate::ctl::error::CtlError;
use serde::Serialize;

pub(crate) fn print_json(value: &impl Serialize) -> Result<(), serde_json::Error> {
    println!("{}", serde_json::to_string_pretty(value)?);
    Ok(())
}

pub(crate) fn print_answer<T: Serialize>(
    output: OutputFormat,
    answer: &T,
    print_text: impl FnOnce(&T),
) -> Result<(), CtlError> {
    match output {
        OutputFormat::Json => print_json(answer)?,
        OutputFormat::Text => print_text(answer),
    }
    Ok(())
}
