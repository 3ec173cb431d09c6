//! The stored form of shares and sums: a list of cells. A report reads millions of numbers, so
//! reading borrows the bytes. Damaged bytes give `None`, never a panic.
//!
//! | part | content |
//! |---|---|
//! | chunk | a length, and as many bytes. Numbers are varints. |
//! | cell | three chunks: key, figures, and busy periods |
//! | key | a `Dimension` and a chunk with its value, repeated |
//! | figures | see `row`. Joining two such lists adds them up. |

use super::dimension::Dimension;

/// The values of a cell.
#[derive(Default)]
pub(super) struct CellValues {
    pub(super) figures: Vec<u8>,
    pub(super) busy_periods: Vec<u8>,
}

impl CellValues {
    pub(super) fn write_cell(&self, key: &[u8], out: &mut Vec<u8>) {
        for chunk in [key, self.figures.as_slice(), self.busy_periods.as_slice()] {
            write_chunk(out, chunk);
        }
    }
}

pub(super) fn write_numbers(out: &mut Vec<u8>, numbers: &[u64]) {
    for mut number in numbers.iter().copied() {
        while number >= 0x80 {
            out.push(number as u8 | 0x80);
            number >>= 7;
        }
        out.push(number as u8);
    }
}

pub(super) fn write_chunk(out: &mut Vec<u8>, chunk: &[u8]) {
    write_numbers(out, &[chunk.len() as u64]);
    out.extend_from_slice(chunk);
}

pub(super) fn write_key_part(key: &mut Vec<u8>, dimension: Dimension, value: &[u8]) {
    key.push(dimension as u8);
    write_chunk(key, value);
}

#[inline]
pub(super) fn read_number(bytes: &mut &[u8]) -> Option<u64> {
    let mut number = 0;
    for index in 0..10 {
        let (byte, rest) = bytes.split_first()?;
        *bytes = rest;
        number |= u64::from(byte & 0x7f) << (7 * index);
        if *byte < 0x80 {
            return Some(number);
        }
    }
    None
}

#[inline]
pub(super) fn read_chunk<'b>(bytes: &mut &'b [u8]) -> Option<&'b [u8]> {
    let length = usize::try_from(read_number(bytes)?).ok()?;
    let (chunk, rest) = bytes.split_at_checked(length)?;
    *bytes = rest;
    Some(chunk)
}

/// Only `Dimension::Tag` may have several.
pub(super) fn values_in_key(mut key: &[u8], dimension: Dimension) -> impl Iterator<Item = &[u8]> {
    let parts = std::iter::from_fn(move || Some((read_number(&mut key)?, read_chunk(&mut key)?)));
    parts.filter(move |(code, _)| *code == dimension as u64).map(|(_, value)| value)
}
