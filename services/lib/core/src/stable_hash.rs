//! A hash whose values are stored, so it must never change.

const FNV_OFFSET: u64 = 0xcbf2_9ce4_8422_2325;
const FNV_PRIME: u64 = 0x100_0000_01b3;

/// FNV-1a, which is the same in every process and version.
pub fn hash_bytes<'a>(bytes: impl IntoIterator<Item = &'a u8>) -> u64 {
    bytes.into_iter().fold(FNV_OFFSET, |h, byte| (h ^ u64::from(*byte)).wrapping_mul(FNV_PRIME))
}
