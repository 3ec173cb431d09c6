//! Parses JSON from clients. JavaScript writes half a surrogate pair when a text was cut within an
//! emoji. Such a text must not be rejected, because its sender would repeat it for ever.

use serde::de::DeserializeOwned;

/// The length of `\ud83d`.
const ESCAPE_BYTES: usize = 6;

/// Reads half a surrogate pair as U+FFFD, as browsers do.
pub(crate) fn parse_client_json<T: DeserializeOwned>(text: &str) -> serde_json::Result<T> {
    serde_json::from_str(text).or_else(|error| match replace_half_pairs(text) {
        Some(repaired) => serde_json::from_slice(&repaired),
        None => Err(error),
    })
}

/// `None` when there is nothing to replace.
fn replace_half_pairs(text: &str) -> Option<Vec<u8>> {
    let code_unit_at = |at: usize| {
        let digits = text.get(at..at + ESCAPE_BYTES)?.strip_prefix("\\u")?;
        u16::from_str_radix(digits, 16).ok()
    };

    let mut repaired = None;
    let mut at = 0;
    while let Some(byte) = text.as_bytes().get(at) {
        if *byte != b'\\' {
            at += 1;
            continue;
        }
        at += match (code_unit_at(at), code_unit_at(at + ESCAPE_BYTES)) {
            (Some(0xD800..=0xDBFF), Some(0xDC00..=0xDFFF)) => 2 * ESCAPE_BYTES,
            (Some(0xD800..=0xDFFF), _) => {
                let bytes = repaired.get_or_insert_with(|| text.as_bytes().to_vec());
                bytes[at..at + ESCAPE_BYTES].copy_from_slice(b"\\ufffd");
                ESCAPE_BYTES
            }
            // Also skips the second backslash of an escaped one.
            _ => 2,
        };
    }
    repaired
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn escaped_backslash_starts_no_escape() {
        let text: String = parse_client_json(r#""é\\ud83d\ud83d""#).unwrap();
        assert_eq!(text, "é\\ud83d\u{fffd}");
        assert!(parse_client_json::<String>(r#""\ud83d"#).is_err());
    }

    proptest! {
        #[test]
        fn any_code_units_are_read_like_a_browser_does(
            units in prop::collection::vec(prop_oneof![0xD7F0_u16..0xE010, any::<u16>()], 0..12),
        ) {
            let escaped: Vec<String> = units.iter().map(|unit| format!("\\u{unit:04x}")).collect();
            let text: String = parse_client_json(&format!("\"{}\"", escaped.concat())).unwrap();
            prop_assert_eq!(text, String::from_utf16_lossy(&units));
        }
    }
}
