//! Finds the rule that a command names.

use crate::automation::rules::{Rule, RuleEngine};

pub(crate) fn find_macro<'r>(engine: Option<&'r RuleEngine>, name: &str) -> Option<&'r Rule> {
    engine?.site_rules().macros().find(|rule| &*rule.name == name)
}

pub(crate) fn find_delayed_rule<'r>(
    engine: Option<&'r RuleEngine>,
    name: &str,
) -> Option<&'r Rule> {
    engine?.site_rules().delayed_rules().find(|rule| &*rule.name == name)
}
