//! Lets each pair have one command in progress. This keeps a conversation in order when the server
//! runs the commands of a connection concurrently.

use std::collections::hash_map::Entry;
use std::collections::{HashMap, VecDeque};

#[derive(Debug)]
pub(super) struct PairTurns<C> {
    /// A pair has an entry while one of its commands is in progress.
    waiting_commands: HashMap<u32, VecDeque<C>>,
}

impl<C> PairTurns<C> {
    pub(super) fn new() -> Self {
        Self { waiting_commands: HashMap::new() }
    }

    /// Returns the command if it may be sent now, and keeps it otherwise.
    pub(super) fn start_or_defer(&mut self, pair: u32, command: C) -> Option<C> {
        match self.waiting_commands.entry(pair) {
            Entry::Occupied(waiting) => {
                waiting.into_mut().push_back(command);
                None
            }
            Entry::Vacant(idle) => {
                idle.insert(VecDeque::new());
                Some(command)
            }
        }
    }

    /// Ends the pair's command and returns the one that must be sent next.
    pub(super) fn finish_and_start_next(&mut self, pair: u32) -> Option<C> {
        let next = self.waiting_commands.get_mut(&pair)?.pop_front();
        if next.is_none() {
            self.waiting_commands.remove(&pair);
        }
        next
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn command_waits_only_for_its_own_pair() {
        let mut turns = PairTurns::new();
        let started = [(1, 'a'), (1, 'b'), (2, 'x'), (1, 'c')]
            .map(|(pair, command)| turns.start_or_defer(pair, command));
        assert_eq!(started, [Some('a'), None, Some('x'), None]);
        let following = [1, 2, 1, 1].map(|pair| turns.finish_and_start_next(pair));
        assert_eq!(following, [Some('b'), None, Some('c'), None]);
        assert_eq!(turns.start_or_defer(1, 'd'), Some('d'));
    }
}
