//! Lets a rule keep its history when it is renamed.
//!
//! A site's document has no ids, because people write it by hand. So a rename is recognised when
//! the document is saved: one name has gone, and a rule with a new name has the same cause and the
//! same actions. That rule remembers the old name, under which its counts and events were stored.

use super::{Rule, SiteRules};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The counts under still older names are no longer shown.
const MAX_FORMER_NAMES: usize = 8;

impl Rule {
    /// The present name, and then the former ones.
    pub fn all_names(&self) -> impl Iterator<Item = &Arc<str>> {
        std::iter::once(&self.name).chain(&self.former_names)
    }

    pub fn has_had_name(&self, name: &str) -> bool {
        self.all_names().any(|own| **own == *name)
    }
}

impl SiteRules {
    /// Sets `former_names` of the rules that replace `previous`.
    pub fn inherit_former_names(&mut self, previous: &Self) {
        let names = BTreeSet::from_iter(self.rules.iter().map(|rule| rule.name.clone()));
        let by_name = BTreeMap::from_iter(previous.rules.iter().map(|old| (&old.name, old)));
        let mut gone = Vec::from_iter(previous.rules.iter());
        gone.retain(|old| !names.contains(&old.name));

        for rule in &mut self.rules {
            let earlier = by_name.get(&rule.name).copied().or_else(|| {
                let is_same =
                    |old: &&Rule| old.trigger == rule.trigger && old.actions == rule.actions;
                let position = gone.iter().position(is_same)?;
                Some(gone.remove(position))
            });

            // A name that is in use again belongs to the rule that has it now.
            let former = earlier.into_iter().flat_map(|old| old.all_names());
            let former = former.filter(|name| !names.contains(*name));
            rule.former_names = former.take(MAX_FORMER_NAMES).cloned().collect();
        }
    }
}
