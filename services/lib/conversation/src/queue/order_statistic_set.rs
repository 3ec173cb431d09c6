//! A sorted set of order keys that counts the keys before a given one without going through all of
//! them. With 100,000 keys, a count or a change touches a few hundred numbers.

use super::waiting_conversation::OrderKey;

/// Keys in a block. A larger block is split. Moving 512 × 32 bytes takes a microsecond.
const MAX_BLOCK_KEYS: usize = 512;

/// Keys in sorted blocks. No block is empty.
#[derive(Debug, Clone, Default)]
pub(super) struct OrderStatisticSet {
    blocks: Vec<Vec<OrderKey>>,
    len: usize,
}

impl OrderStatisticSet {
    /// The first block that ends at this key or after it.
    fn block_index(&self, key: &OrderKey) -> usize {
        self.blocks.partition_point(|block| block.last().is_some_and(|last| last < key))
    }

    pub(super) fn insert(&mut self, key: OrderKey) {
        if self.blocks.is_empty() {
            self.blocks.push(Vec::new());
        }
        let index = self.block_index(&key).min(self.blocks.len() - 1);
        let block = &mut self.blocks[index];
        let Err(i) = block.binary_search(&key) else { return };
        block.insert(i, key);
        self.len += 1;
        if block.len() > MAX_BLOCK_KEYS {
            let rest = block.split_off(MAX_BLOCK_KEYS / 2);
            self.blocks.insert(index + 1, rest);
        }
    }

    pub(super) fn remove(&mut self, key: &OrderKey) {
        let index = self.block_index(key);
        let Some(block) = self.blocks.get_mut(index) else { return };
        let Ok(i) = block.binary_search(key) else { return };
        block.remove(i);
        self.len -= 1;
        if block.is_empty() {
            self.blocks.remove(index);
        }
    }

    /// How many keys are before this one, which need not be in the set.
    pub(super) fn count_before(&self, key: &OrderKey) -> usize {
        let index = self.block_index(key);
        let whole: usize = self.blocks[..index].iter().map(Vec::len).sum();
        whole + self.blocks.get(index).map_or(0, |block| block.partition_point(|p| p < key))
    }

    pub(super) fn len(&self) -> usize {
        self.len
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_core::time::Timestamp;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    fn order_key(n: u64) -> OrderKey {
        OrderKey::key_for_new_arrival(Timestamp::from_millis(n), 0)
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]

        /// Compares with an ordinary set. There are enough keys for blocks to be split and emptied.
        #[test]
        fn counts_match_an_ordinary_set(
            steps in prop::collection::vec((prop::bool::weighted(0.7), 0..4_000u64), 0..3_000),
            queried in prop::collection::vec(0..4_100u64, 20),
            emptied in 0..4_000u64,
        ) {
            let mut ordered = OrderStatisticSet::default();
            let mut expected = BTreeSet::new();
            for (is_inserted, n) in steps {
                if is_inserted {
                    ordered.insert(order_key(n));
                    expected.insert(order_key(n));
                } else {
                    ordered.remove(&order_key(n));
                    expected.remove(&order_key(n));
                }
            }
            for n in 0..emptied {
                ordered.remove(&order_key(n));
                expected.remove(&order_key(n));
            }
            prop_assert_eq!(ordered.len(), expected.len());
            for n in queried {
                prop_assert_eq!(ordered.count_before(&order_key(n)), expected.range(..order_key(n)).count());
            }
            prop_assert!(ordered.blocks.iter().all(|b| !b.is_empty() && b.len() <= MAX_BLOCK_KEYS));
        }
    }
}
