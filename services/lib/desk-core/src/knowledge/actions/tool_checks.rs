//! Rejects the settings of a tool with which a customer could reach another one's data. The module
//! `tool` explains the rule.

use super::config::{ActionArgument, ActionConfig};
use super::tool::ActionTool;
use frontdesk_core::problem::{self, Problem};
use serde_json::Value;

impl ActionTool {
    /// `action` has this tool, and `actions` are all of the site.
    pub fn check_arguments(
        &self,
        action: &ActionConfig,
        actions: &[ActionConfig],
    ) -> Result<(), Problem> {
        self.check_against_schema(action)?;
        if self.public {
            return Ok(());
        }

        let is_own = |argument: &ActionArgument| {
            let source = argument.choices.as_ref().map(|choices| &choices.action);
            actions.iter().any(|other| Some(&other.name) == source && lists_own_items(other))
        };
        let mut arguments = action.arguments.iter();
        let open = arguments.find(|one| !is_own(one) && !self.free_arguments.contains(&one.name));
        if let Some(argument) = open {
            return Err(problem::tool_argument_without_source(&argument.name));
        }

        // Without an optional argument, a tool may concern all customers.
        let names_customer = self.bound_arguments().next().is_some()
            || action.arguments.iter().any(|argument| !argument.optional && is_own(argument));
        if names_customer { Ok(()) } else { Err(problem::tool_without_customer()) }
    }

    /// A server may ignore an unknown argument, so a misspelt `customer_id` would limit nothing.
    fn check_against_schema(&self, action: &ActionConfig) -> Result<(), Problem> {
        let mut sent = Vec::from_iter(action.arguments.iter().map(|argument| &argument.name));
        for name in self.bound_arguments() {
            if sent.contains(&name) {
                return Err(problem::listed_twice(name));
            }
            sent.push(name);
        }

        let Some(accepted) = &self.accepted else { return Ok(()) };
        let definition = accepted.parse::<Value>().map_err(problem::invalid_json_schema)?;
        let schema = &definition["inputSchema"];
        if let Some(name) = sent.iter().find(|name| schema["properties"][name.as_str()].is_null()) {
            return Err(problem::unknown_name("argument", name));
        }

        let required = schema["required"].as_array().into_iter().flatten();
        let mut required = required.filter_map(Value::as_str);
        let missing = required.find(|wanted| sent.iter().all(|name| name.as_str() != *wanted));
        missing.map_or(Ok(()), |name| Err(problem::tool_argument_without_source(name)))
    }
}

/// A webhook always gets the customer. A look-up needs no argument, so a tool must be bound to her.
fn lists_own_items(look_up: &ActionConfig) -> bool {
    look_up.tool.as_ref().is_none_or(|tool| !tool.public && tool.bound_arguments().next().is_some())
}
