//! The actions of a site: calls to a webhook or an MCP server of its shop. The courier sends only an
//! `ActionCall`, and this module must never make one for a write that its conversation has not
//! confirmed.

#[cfg(test)]
mod choice_tests;
mod config;
mod items;
mod template;
mod tool;
mod tool_checks;
#[cfg(test)]
mod tool_tests;
mod tool_writes;

pub use config::{ActionArgument, ActionConfig, ArgumentChoices, ResultItems};
pub use frontdesk_conversation::{ActionCustomer, ActionKind, ActionOutcome, ActionProposal};
pub use items::OwnItems;
pub(crate) use items::{find_codes, find_long_codes};
pub use tool::{ActionTool, ListedTool, read_tool_result};

use crate::integrations::webhooks::WebhookConfig;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontdesk_conversation::{ActionField, PendingAction};
use frontdesk_core::ids::ActionId;
use frontdesk_core::time::{Millis, Timestamp};
use items::{ListedItem, MIN_CODE_DIGITS, to_text};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use sha2::{Digest as _, Sha256};
use std::collections::BTreeMap;

/// All arguments as JSON. They must fit into one message.
const MAX_ARGUMENTS_BYTES: usize = 4_000;
/// After an outage, the team may have made the change by hand.
const MAX_CALL_DELAY: Millis = Millis::from_mins(10);

/// An action with the webhook that gets its calls.
#[derive(Debug, Clone, Copy)]
pub struct SiteAction<'s> {
    pub config: &'s ActionConfig,
    pub webhook: &'s WebhookConfig,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PreparedAction {
    Run(ActionCall),
    /// The customer must complete or confirm it.
    Propose(Box<ActionProposal>),
}

/// Why a customer cannot have an action without a chat model.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum UnavailableForm {
    /// The action can take none of the items that she may mean, such as an order that has left. If
    /// she has named one, `answer` is what its look-up says about it.
    NoSuitableItem { answer: Option<String> },
    /// An argument is a list or an object, or a tool cannot identify her.
    NothingToAsk,
}

/// The permission to call the shop: a read for a verified customer, or a confirmed action.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ActionCall {
    proposal: Box<ActionProposal>,
    webhook: Box<WebhookConfig>,
    tool: Option<Box<ActionTool>>,
    run_id: Option<String>,
}

impl ActionCall {
    pub fn name(&self) -> &ActionId {
        &self.proposal.action
    }

    pub fn arguments(&self) -> Value {
        self.proposal.arguments()
    }

    pub fn customer(&self) -> &ActionCustomer {
        &self.proposal.customer
    }

    pub fn language(&self) -> &str {
        &self.proposal.language
    }

    pub fn webhook(&self) -> &WebhookConfig {
        &self.webhook
    }

    pub fn tool(&self) -> Option<&ActionTool> {
        self.tool.as_deref()
    }

    /// The arguments, with those that name the customer.
    pub fn tool_arguments(&self) -> Option<Map<String, Value>> {
        let mut arguments = self.arguments().as_object()?.clone();
        arguments.extend(self.tool()?.bind_customer(self.customer())?);
        Some(arguments)
    }

    /// The same for each attempt at a confirmed action. A read inside a turn has none.
    pub fn run_id(&self) -> Option<&str> {
        self.run_id.as_deref()
    }
}

impl SiteAction<'_> {
    /// Checks the arguments that a model has chosen. The error tells it what to correct.
    pub fn prepare_call(
        &self,
        arguments: &Value,
        customer: &ActionCustomer,
        language: &str,
        items: &OwnItems,
    ) -> Result<PreparedAction, String> {
        if !self.config.can_identify(customer) {
            return Err("this customer has no such action".into());
        }

        let given = arguments.as_object().ok_or("the arguments must be an object")?;
        if arguments.to_string().len() > MAX_ARGUMENTS_BYTES {
            return Err(format!("the arguments are longer than {MAX_ARGUMENTS_BYTES} bytes"));
        }
        let declared = &self.config.arguments;
        if let Some(name) = given.keys().find(|name| declared.iter().all(|one| one.name != **name))
        {
            return Err(format!("there is no argument {name}"));
        }

        let mut fields = Vec::new();
        for argument in declared {
            let name = &argument.name;
            match given.get(name) {
                None | Some(Value::Null) if argument.optional => {}
                None => return Err(format!("the argument {name} is missing")),
                Some(value) => {
                    let field = fill_field(argument, value, language, items);
                    fields.push(field.map_err(|reason| format!("{name}: {reason}"))?);
                }
            }
        }
        Ok(self.prepare_fields(fields, customer, language))
    }

    /// The customer gives the required arguments that her message does not name.
    pub fn prepare_form(
        &self,
        message: &str,
        customer: &ActionCustomer,
        language: &str,
        items: &OwnItems,
    ) -> Result<PreparedAction, UnavailableForm> {
        if !self.config.can_identify(customer) {
            return Err(UnavailableForm::NothingToAsk);
        }

        let mut fields = Vec::new();
        for argument in self.config.arguments.iter().filter(|argument| !argument.optional) {
            let mut field = argument.to_field(language);
            if !field.fits_into_form() {
                return Err(UnavailableForm::NothingToAsk);
            }

            if let Some(choices) = &argument.choices {
                offer_items(&mut field, choices, items.listed_for(choices), message)?;
            } else if fields.is_empty() {
                field.set_code_from_sentence(message, MIN_CODE_DIGITS);
            }
            fields.push(field);
        }
        Ok(self.prepare_fields(fields, customer, language))
    }

    fn prepare_fields(
        &self,
        fields: Vec<ActionField>,
        customer: &ActionCustomer,
        language: &str,
    ) -> PreparedAction {
        let confirmation =
            self.config.confirmation.as_ref().map(|text| text.text_for_language(language));
        let proposal = Box::new(ActionProposal {
            action: self.config.name.clone(),
            kind: self.config.kind,
            settings_hash: self.hash_settings(),
            customer: customer.clone(),
            language: language.into(),
            confirmation: confirmation.unwrap_or_default().to_string(),
            fields,
        });

        let needs_customer = proposal.kind != ActionKind::Read
            || proposal.first_missing_field().is_some()
            || customer.may_be_forged();
        if needs_customer {
            return PreparedAction::Propose(proposal);
        }
        PreparedAction::Run(ActionCall {
            proposal,
            webhook: Box::new(self.webhook.clone()),
            tool: self.config.tool.clone().map(Box::new),
            run_id: None,
        })
    }

    /// The only way to a write. Its arguments and its customer come from the conversation alone.
    pub fn confirmed_call(
        &self,
        pending: &PendingAction,
        now: Timestamp,
    ) -> Result<ActionCall, &'static str> {
        let confirmed_at = pending.confirmed_at().ok_or("the action is not confirmed")?;
        if !self.is_unchanged_since(pending.proposal()) {
            return Err("the action's settings have changed since the customer was asked");
        }
        if now.since(confirmed_at) > MAX_CALL_DELAY {
            return Err("the call could not be completed within 10 minutes");
        }

        Ok(ActionCall {
            proposal: Box::new(pending.proposal().clone()),
            webhook: Box::new(self.webhook.clone()),
            tool: self.config.tool.clone().map(Box::new),
            run_id: Some(pending.run_id()),
        })
    }

    pub fn is_unchanged_since(&self, proposal: &ActionProposal) -> bool {
        proposal.settings_hash == self.hash_settings()
    }

    /// Covers all that the customer has read, and all that decides the effect.
    fn hash_settings(&self) -> String {
        let ActionConfig { name, kind, arguments, confirmation, tool, .. } = self.config;
        let settings = json!([name, kind, arguments, confirmation, self.webhook.url, tool]);
        STANDARD.encode(Sha256::digest(settings.to_string()))
    }
}

fn fill_field(
    argument: &ActionArgument,
    value: &Value,
    language: &str,
    items: &OwnItems,
) -> Result<ActionField, String> {
    let mut field = argument.to_field(language);
    let Some(choices) = &argument.choices else {
        return field.set_value(value).map(|()| field);
    };

    let id = to_text(value).unwrap_or_default();
    let own = items.listed_for(choices).iter().filter(|item| item.id == id && item.suits(choices));
    field.limit_to_choices(own.map(|item| (&*item.id, &*item.label)));
    if !field.set_typed_text(&id) {
        return Err(format!("must be an item of {} that allows this action", choices.action));
    }
    Ok(field)
}

/// Limits the field to the suitable items, and selects one if the customer can mean no other.
fn offer_items(
    field: &mut ActionField,
    choices: &ArgumentChoices,
    listed: &[ListedItem],
    message: &str,
) -> Result<(), UnavailableForm> {
    let named = Vec::from_iter(listed.iter().filter(|item| item.is_named_in(message)));
    let meant = if named.is_empty() { Vec::from_iter(listed) } else { named.clone() };
    let suitable = meant.iter().filter(|item| item.suits(choices));
    field.limit_to_choices(suitable.map(|item| (&*item.id, &*item.label)));

    // A number that names none of her items may be a mistyped one, so she chooses.
    let is_clear = named.len() == 1 || find_codes(message).is_empty();
    match field.choices().as_slice() {
        [] => {
            let answer = named.first().and_then(|item| item.answer.clone());
            Err(UnavailableForm::NoSuitableItem { answer })
        }
        [(only, _)] if is_clear => {
            field.set_typed_text(only);
            Ok(())
        }
        _ => Ok(()),
    }
}

/// The texts that the customer has typed on a link's page, by the argument's name.
pub type ActionForm = BTreeMap<String, String>;

/// The content of a link's page.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ActionPage {
    /// `invalid` names the submitted values that do not fit.
    Open {
        site_title: String,
        proposal: Box<ActionProposal>,
        invalid: Vec<String>,
    },
    Confirmed {
        language: String,
    },
    /// Used, expired, withdrawn or made up.
    Ended,
}
