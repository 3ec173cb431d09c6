//! A bounded queue in which one lane cannot delay or crowd out the others. A lane is usually a
//! site. Each lane keeps its own order, and the lanes take turns.
//!
//! One lane alone may use the whole capacity. Beyond it, a reserve of the same size is open only to
//! lanes with few items. The queue therefore never holds more than twice its capacity.

use std::collections::{BTreeMap, VecDeque};

/// When the capacity is used up, a lane may hold this fraction of what is left of the reserve.
const RESERVE_SHARES: usize = 8;
/// Items for which the buffer of an emptied lane keeps its room.
const MAX_SPARE_ITEMS: usize = 32;

#[derive(Debug)]
pub struct FairQueue<K, T> {
    /// In the unit of the items' sizes.
    capacity: usize,
    /// Never contains an empty lane.
    lanes: BTreeMap<K, FairQueueLane<T>>,
    /// The keys of `lanes`, in the order of their next turns.
    turns: VecDeque<K>,
    item_count: usize,
    used: usize,
    /// The buffer of the last emptied lane, so that a short queue does not allocate for each item.
    spare_buffer: VecDeque<(T, usize)>,
}

#[derive(Debug)]
struct FairQueueLane<T> {
    /// Each with its size.
    items: VecDeque<(T, usize)>,
    used: usize,
}

impl<K: Ord + Clone, T> FairQueue<K, T> {
    pub fn new(capacity: usize) -> Self {
        let (lanes, turns, spare_buffer) = Default::default();
        Self { capacity, lanes, turns, item_count: 0, used: 0, spare_buffer }
    }

    pub fn capacity(&self) -> usize {
        self.capacity
    }

    /// The number of items.
    pub fn len(&self) -> usize {
        self.item_count
    }

    pub fn is_empty(&self) -> bool {
        self.item_count == 0
    }

    /// Adds an item at the end of a lane.
    ///
    /// # Errors
    /// Returns the item if the lane may not hold more.
    pub fn try_push(&mut self, lane: K, item: T, size: usize) -> Result<(), T> {
        if self.used.saturating_add(size) > self.capacity {
            let lane_used = self.lanes.get(&lane).map_or(0, |lane| lane.used);
            let reserve = self.capacity.saturating_mul(2) - self.used;
            if lane_used.saturating_add(size) > reserve / RESERVE_SHARES {
                return Err(item);
            }
        }
        self.push_to_lane(lane, item, size);
        (self.item_count, self.used) = (self.item_count + 1, self.used + size);
        Ok(())
    }

    /// Removes the first item of the next lane whose first item is accepted. A lane that is passed
    /// over keeps its turn.
    pub fn pop_next_if(&mut self, mut accept: impl FnMut(&K, &T) -> bool) -> Option<T> {
        let is_accepted = |key| self.lanes[key].items.front().is_some_and(|(i, _)| accept(key, i));
        let turn = self.turns.iter().position(is_accepted)?;
        let key = self.turns.remove(turn)?;
        let lane = self.lanes.get_mut(&key)?;
        let (item, size) = lane.items.pop_front()?;
        lane.used -= size;
        (self.item_count, self.used) = (self.item_count - 1, self.used - size);

        if lane.items.is_empty() {
            if lane.items.capacity() <= MAX_SPARE_ITEMS {
                self.spare_buffer = std::mem::take(&mut lane.items);
            }
            self.lanes.remove(&key);
        } else {
            self.turns.push_back(key);
        }
        Some(item)
    }

    /// Removes all items.
    pub fn take_all(&mut self) -> Vec<T> {
        std::iter::from_fn(|| self.pop_next_if(|_, _| true)).collect()
    }

    /// Moves the matching items of a lane to the end of another one, in their order.
    pub fn move_to_lane(&mut self, from: &K, to: &K, matches: impl Fn(&T) -> bool) {
        let Some(lane) = self.lanes.get_mut(from) else { return };
        if !lane.items.iter().any(|(item, _)| matches(item)) {
            return;
        }
        let moved: VecDeque<_>;
        (moved, lane.items) = lane.items.drain(..).partition(|(item, _)| matches(item));
        lane.used -= moved.iter().map(|(_, size)| size).sum::<usize>();
        if lane.items.is_empty() {
            self.lanes.remove(from);
            self.turns.retain(|key| key != from);
        }
        moved.into_iter().for_each(|(item, size)| self.push_to_lane(to.clone(), item, size));
    }

    fn push_to_lane(&mut self, key: K, item: T, size: usize) {
        let lane = self.lanes.entry(key).or_insert_with_key(|key| {
            self.turns.push_back(key.clone());
            FairQueueLane { items: std::mem::take(&mut self.spare_buffer), used: 0 }
        });
        lane.items.push_back((item, size));
        lane.used += size;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Returns how many items the lane has accepted.
    fn fill_lane(queue: &mut FairQueue<u8, (u8, usize)>, lane: u8) -> usize {
        (0..).take_while(|n| queue.try_push(lane, (lane, *n), 1).is_ok()).count()
    }

    #[test]
    fn quiet_lane_is_accepted_and_served_despite_busy_lanes() {
        let mut queue = FairQueue::new(1_000);
        assert_eq!(fill_lane(&mut queue, 0), 1_000);
        for lane in 1..20 {
            assert!(fill_lane(&mut queue, lane) > 0);
        }
        assert_eq!(queue.try_push(99, (99, 0), 1), Ok(()));
        assert_eq!(queue.take_all().iter().position(|item| *item == (99, 0)), Some(20));
    }

    #[test]
    fn lane_that_is_passed_over_keeps_its_turn() {
        let mut queue = FairQueue::new(10);
        for (lane, item) in [(0, 'a'), (1, 'b'), (2, 'c'), (1, 'd')] {
            queue.try_push(lane, item, 1).unwrap();
        }
        assert_eq!(queue.pop_next_if(|_, _| false), None);
        assert_eq!(queue.pop_next_if(|lane, _| *lane != 0), Some('b'));
        assert_eq!(queue.take_all(), ['a', 'c', 'd']);
    }

    proptest! {
        #[test]
        fn lanes_keep_their_order_and_the_queue_its_bound(
            steps in prop::collection::vec((0..8_u8, 0..4_usize, 1..5_usize), 0..300),
        ) {
            const CAPACITY: usize = 64;
            let mut queue = FairQueue::new(CAPACITY);
            let mut model: [VecDeque<(usize, usize)>; 4] = Default::default();
            for (n, (action, lane, size)) in steps.into_iter().enumerate() {
                let used: usize = model.iter().flatten().map(|(_, size)| size).sum();
                prop_assert!(used <= 2 * CAPACITY && used == queue.used);
                match action {
                    0 | 1 => {
                        let popped = queue.pop_next_if(|key, _| *key == lane);
                        prop_assert_eq!(popped, model[lane].pop_front());
                    }
                    2 => {
                        let to = (lane + 1) % 4;
                        let matches = |item: &(usize, usize)| item.1 == size;
                        queue.move_to_lane(&lane, &to, matches);
                        let moved: VecDeque<_>;
                        (moved, model[lane]) = model[lane].drain(..).partition(matches);
                        model[to].extend(moved);
                    }
                    _ => match queue.try_push(lane, (n, size), size) {
                        Ok(()) => model[lane].push_back((n, size)),
                        Err(_) => prop_assert!(used + size > CAPACITY),
                    },
                }
                prop_assert_eq!(queue.len(), model.iter().map(VecDeque::len).sum::<usize>());
                prop_assert_eq!(queue.turns.len(), model.iter().filter(|l| !l.is_empty()).count());
            }
        }
    }
}
