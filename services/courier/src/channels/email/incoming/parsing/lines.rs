//! Splits bytes into lines, fast enough for the largest email.

/// Each line with its line break, and the place at which it begins.
pub(super) fn lines_with_offsets(bytes: &[u8]) -> impl Iterator<Item = (usize, &[u8])> {
    let mut start = 0;
    std::iter::from_fn(move || {
        let rest = &bytes[start..];
        if rest.is_empty() {
            return None;
        }

        let length = memchr::memchr(b'\n', rest).map_or(rest.len(), |at| at + 1);
        start += length;
        Some((start - length, &rest[..length]))
    })
}
