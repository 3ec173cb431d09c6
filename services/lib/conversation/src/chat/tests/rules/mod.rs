//! Tests of the rules in a conversation.

mod delayed_rules;
mod reactions;
mod resolve_rules;
mod snooze_action;

use super::*;
