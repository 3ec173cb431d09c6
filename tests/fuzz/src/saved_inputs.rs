//! Saved inputs that once caused an error or are otherwise useful. `corpus/TARGET.txt` contains
//! one input on each line, with Rust escapes for all bytes except printable ASCII. Comment lines
//! begin with `#`.

use std::path::PathBuf;

/// A line that is not a valid input.
#[derive(Debug, PartialEq, Eq)]
pub struct InvalidSavedInput(String);

/// The saved inputs of a target. Empty when there is no file.
///
/// # Errors
/// A line of its file is malformed.
pub fn read_saved_inputs(target_name: &str) -> Result<Vec<Vec<u8>>, InvalidSavedInput> {
    let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("corpus");
    let text =
        std::fs::read_to_string(folder.join(format!("{target_name}.txt"))).unwrap_or_default();
    let lines = text.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    lines
        .map(|line| {
            unescape_input(line).ok_or_else(|| InvalidSavedInput(format!("{target_name}: {line}")))
        })
        .collect()
}

/// Converts an input to a line of the file.
pub fn escape_input(input: &[u8]) -> String {
    let text = input.escape_ascii().to_string();
    match text.strip_prefix('#') {
        Some(rest) => format!("\\x23{rest}"),
        None => text,
    }
}

/// Converts a line of the file to an input.
pub fn unescape_input(line: &str) -> Option<Vec<u8>> {
    let mut input = Vec::new();
    let mut rest = line.bytes();
    while let Some(byte) = rest.next() {
        input.push(match byte {
            b'\\' => match rest.next()? {
                b'n' => b'\n',
                b'r' => b'\r',
                b't' => b'\t',
                b'x' => {
                    let digits = [rest.next()?, rest.next()?];
                    u8::from_str_radix(std::str::from_utf8(&digits).ok()?, 16).ok()?
                }
                quoted @ (b'\\' | b'\'' | b'"') => quoted,
                _ => return None,
            },
            plain => plain,
        });
    }
    Some(input)
}
