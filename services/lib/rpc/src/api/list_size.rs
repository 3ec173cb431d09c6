//! Ends lists by their size in bytes. A limit on the count is not enough where clients choose the
//! size of the entries.

use serde::Serialize;
use std::io;

/// Limit for the JSON of one list or page. A usual conversation takes 1 KiB, the largest 100 KiB.
pub const MAX_LIST_BYTES: usize = 4 * 1024 * 1024;

/// The bytes that are left for the entries of one list.
#[derive(Debug, Default)]
pub struct ListByteBudget {
    used_bytes: usize,
}

impl ListByteBudget {
    /// Counts an entry, and returns whether the list may contain it. The first entry is always
    /// admitted, so that paging makes progress.
    pub fn admit_entry(&mut self, entry: &impl Serialize) -> bool {
        let is_first = self.used_bytes == 0;
        let mut counter = ByteCounter(0);
        // An entry that cannot be encoded is reported when the answer is sent.
        let _ = serde_json::to_writer(&mut counter, entry);
        self.used_bytes += counter.0 + ",".len();
        is_first || self.used_bytes <= MAX_LIST_BYTES
    }
}

/// Removes the entries beyond `MAX_LIST_BYTES`. Returns whether there were any.
pub fn truncate_list_by_bytes<T: Serialize>(list: &mut Vec<T>) -> bool {
    let mut budget = ListByteBudget::default();
    let kept = list.iter().take_while(|entry| budget.admit_entry(entry)).count();
    let is_truncated = kept < list.len();
    list.truncate(kept);
    is_truncated
}

struct ByteCounter(usize);

impl io::Write for ByteCounter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0 += bytes.len();
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escaped_characters_count_with_their_encoded_size() {
        // JSON needs six bytes for each of these characters.
        let mut list = vec!["\u{1}".repeat(MAX_LIST_BYTES / 16); 4];
        assert!(truncate_list_by_bytes(&mut list));
        assert_eq!(list.len(), 2);
        assert!(!truncate_list_by_bytes(&mut list));
    }

    #[test]
    fn oversized_first_entry_is_kept() {
        let mut list = vec!["x".repeat(MAX_LIST_BYTES), String::new()];
        assert!(truncate_list_by_bytes(&mut list));
        assert_eq!(list.len(), 1);
    }
}
