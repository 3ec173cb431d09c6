//! Chooses the character encoding of an email or a web page, whose authors we cannot ask. A declared
//! encoding is believed, and `chardetng` detects an undeclared one, as it does in Firefox.

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_8, WINDOWS_1252};

/// The detector is slow, except on the ASCII at the beginning of a text.
const MAX_SAMPLE_BYTES: usize = 4 * 1024;

/// The country code at the end of the author's domain. It lets the detector decide between letters
/// that share a byte, such as the Hungarian `ő` and the Portuguese `õ`.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct CountryHint(Option<[u8; 2]>);

impl CountryHint {
    /// `name` is a host name or an email address.
    pub(crate) fn from_domain(name: &str) -> Self {
        match name.to_ascii_lowercase().as_bytes() {
            [.., b'.', first @ b'a'..=b'z', second @ b'a'..=b'z'] => Self(Some([*first, *second])),
            _ => Self(None),
        }
    }
}

/// `label` is the declared encoding, and may be empty or unknown.
pub(crate) fn choose_encoding(
    label: &str,
    bytes: &[u8],
    country: CountryHint,
) -> &'static Encoding {
    // Programs declare ASCII when they do not know the encoding.
    if label.to_ascii_lowercase().contains("ascii") {
        return detect_encoding(bytes, country);
    }

    match Encoding::for_label_no_replacement(label.as_bytes()) {
        // Many forms and web servers declare Latin-1 by default, and send UTF-8.
        Some(declared) if declared == WINDOWS_1252 && str::from_utf8(bytes).is_ok() => UTF_8,
        Some(declared) => declared,
        None => detect_encoding(bytes, country),
    }
}

fn detect_encoding(bytes: &[u8], country: CountryHint) -> &'static Encoding {
    let ascii_bytes = Encoding::iso_2022_jp_ascii_valid_up_to(bytes);
    let sample = &bytes[..bytes.len().min(ascii_bytes + MAX_SAMPLE_BYTES)];
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Allow);
    detector.feed(sample, sample.len() == bytes.len());
    detector.guess(country.0.as_ref().map(|code| &code[..]), Utf8Detection::Allow)
}
