//! The facts that describe a site's access, their form in the log, and the comparison that finds
//! their changes. Nothing here does I/O.

use frontdesk_core::ids::SiteId;
use frontdesk_desk_rpc::api_keys::{encode_hex, hash_secret};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;

/// The facts of one kind, by their names. The log shows a name as it is, so it must be an id or a
/// digest.
pub(crate) type AccessFacts = BTreeMap<String, Value>;
/// The newest state of each fact that has changed since the backup.
pub(crate) type LoggedFacts = BTreeMap<String, LoggedFact>;
/// The digest of each fact, by its name. It is empty after the fact was removed.
pub(super) type FactDigests = BTreeMap<String, String>;
/// By the name of the kind.
pub(super) type AccessDigests = BTreeMap<String, FactDigests>;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum LoggedFact {
    Removed,
    Changed(Value),
    /// The new value as Base64. A kind gets this only if the key does not open it.
    Encrypted(String),
}

impl LoggedFact {
    /// `None` if the fact was removed, or its value cannot be read.
    pub(crate) fn new_value<T: DeserializeOwned>(&self) -> Option<T> {
        let Self::Changed(value) = self else { return None };
        T::deserialize(value).ok()
    }
}

/// An entry of the erasure log.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct LoggedRemovals {
    pub(super) site: SiteId,
    /// Tells the site from one of the same name in a new installation that has inherited the log.
    pub(super) widget_key: String,
    /// By the name of the kind.
    pub(super) access: BTreeMap<String, LoggedFacts>,
}

pub(crate) fn digest_of(value: &Value) -> String {
    encode_hex(&hash_secret(&value.to_string())[..8])
}

/// Returns the facts that the log needs, and updates `known`. A new fact usually gives access, so
/// the log needs it only if it replaces a removed one: otherwise a replay would remove it again.
pub(super) fn compare_facts(
    known: &mut FactDigests,
    facts: AccessFacts,
    are_restrictions: bool,
) -> LoggedFacts {
    let mut changes = LoggedFacts::new();
    for (name, digest) in known.iter_mut() {
        if !digest.is_empty() && !facts.contains_key(name) {
            changes.insert(name.clone(), LoggedFact::Removed);
            digest.clear();
        }
    }
    if are_restrictions {
        known.retain(|_, digest| !digest.is_empty());
    }

    for (name, value) in facts {
        let digest = digest_of(&value);
        let earlier = known.insert(name.clone(), digest.clone());
        if earlier.map_or(are_restrictions, |earlier| earlier != digest) {
            changes.insert(name, LoggedFact::Changed(value));
        }
    }
    changes
}

#[cfg(test)]
frontdesk_fakes::test_stored_samples!(logged_removals: LoggedRemovals);

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the entry that the log gets after each of these states of one fact.
    fn log_states(states: &[Option<u32>], are_restrictions: bool) -> Vec<Option<LoggedFact>> {
        let mut known = FactDigests::new();
        let compare = |state: &Option<u32>| {
            let facts = state.iter().map(|n| ("fact".to_owned(), Value::from(*n))).collect();
            compare_facts(&mut known, facts, are_restrictions).remove("fact")
        };
        states.iter().map(compare).collect()
    }

    #[test]
    fn new_access_is_logged_only_after_its_removal() {
        let logged = log_states(&[Some(1), Some(1), Some(2), None, None, Some(2)], false);

        let changed = Some(LoggedFact::Changed(Value::from(2)));
        assert_eq!(logged, [None, None, changed.clone(), Some(LoggedFact::Removed), None, changed]);
    }

    #[test]
    fn new_restriction_is_logged_at_once() {
        let logged = log_states(&[Some(1), Some(1), None, None], true);

        let changed = Some(LoggedFact::Changed(Value::from(1)));
        assert_eq!(logged, [changed, None, Some(LoggedFact::Removed), None]);
    }
}
