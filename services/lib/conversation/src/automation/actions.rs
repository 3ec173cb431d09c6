//! An action on its way from the assistant's proposal to the shop's answer. A conversation has at
//! most one pending action. It must never reach the stage `Confirmed` without the customer, or
//! change its arguments or its customer on the way.
//!
//! An action such as a refund must run exactly once, although the customer may click twice and the
//! courier may crash during the call. So its stages are events (`ActionAdvanced`, `ActionEnded`).
//! The journal orders the clicks, and export and erasure need no further table.
//!
//! A turn of the assistant proposes the action. The conversation then asks for missing arguments,
//! for the customer's confirmation and, if required, for an agent's approval. On a channel without
//! buttons, the courier adds a link while the question leaves, whose secret is derived from the
//! question's `seq`. Once the summary shows the action as confirmed, the courier calls the shop and
//! reports the result (`services/courier/src/knowledge/actions`). The idempotency key comes from the journal,
//! so a new courier repeats the call with the same key, and the shop can recognise it.
//!
//! The courier sends only an `ActionCall`. For a write, only `SiteAction::confirmed_call` makes
//! one, from the conversation's own arguments and customer.

use super::action_arguments::ActionField;
use crate::content::messages::escape_markdown;
use frontdesk_core::addresses::{CustomerAddress, VerifiedAddress};
use frontdesk_core::ids::{ActionId, ClientMsgId, Seq};
use frontdesk_core::time::{Millis, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use strum::IntoStaticStr;

const CONFIRMATION_LIFETIME: Millis = Millis::from_mins(24 * 60);

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ActionKind {
    /// It changes nothing, and needs no confirmation.
    Read,
    /// The customer must confirm it.
    #[default]
    Write,
    /// The customer must confirm it, and then an agent must approve it.
    ApprovedWrite,
}

/// The customer as the shop gets it. It comes from a channel's evidence, never from anybody's words.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ActionCustomer(CustomerEvidence);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum CustomerEvidence {
    SignedIn {
        external_id: String,
        email: Option<String>,
    },
    Email(String),
    /// Not the customer's record, because any agent can merge an account into a stranger's.
    Messenger(VerifiedAddress),
}

impl ActionCustomer {
    /// Only for an identity that Frontdesk has checked, stored or sent. `None` if all parts are absent.
    pub fn from_stored(
        external_id: Option<String>,
        email: Option<String>,
        messenger_account: Option<VerifiedAddress>,
    ) -> Option<Self> {
        Some(Self(match (messenger_account, external_id) {
            (Some(account), _) => CustomerEvidence::Messenger(account),
            (None, Some(external_id)) => CustomerEvidence::SignedIn { external_id, email },
            (None, None) => CustomerEvidence::Email(email?),
        }))
    }

    pub fn external_id(&self) -> Option<&str> {
        match &self.0 {
            CustomerEvidence::SignedIn { external_id, .. } => Some(external_id),
            CustomerEvidence::Email(_) | CustomerEvidence::Messenger(_) => None,
        }
    }

    pub fn email(&self) -> Option<&str> {
        match &self.0 {
            CustomerEvidence::SignedIn { email, .. } => email.as_deref(),
            CustomerEvidence::Email(email) => Some(email),
            CustomerEvidence::Messenger(_) => None,
        }
    }

    pub fn messenger_account(&self) -> Option<&VerifiedAddress> {
        match &self.0 {
            CustomerEvidence::Messenger(account) => Some(account),
            CustomerEvidence::SignedIn { .. } | CustomerEvidence::Email(_) => None,
        }
    }

    /// The part of the identity that can change hands.
    pub fn address(&self) -> Option<CustomerAddress> {
        let account = self.messenger_account().cloned().map(CustomerAddress::Verified);
        account.or_else(|| self.email().map(CustomerAddress::claimed_email))
    }

    /// Anybody can fake the sender of an SMS. Only a link to that number verifies it.
    pub fn may_be_forged(&self) -> bool {
        self.messenger_account().is_some_and(|account| !account.sender_check().is_verified())
    }

    /// The form and the confirmation are on the link's page, and no message counts.
    pub(crate) fn answers_only_by_link(&self) -> bool {
        self.may_be_forged() || self.writes_by_email()
    }

    pub fn writes_by_email(&self) -> bool {
        matches!(self.0, CustomerEvidence::Email(_))
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ActionProposal {
    pub action: ActionId,
    pub kind: ActionKind,
    /// A confirmation holds only for the settings that have this hash.
    pub settings_hash: String,
    pub customer: ActionCustomer,
    pub language: String,
    /// The team's Markdown. A read may have none.
    pub confirmation: String,
    pub fields: Vec<ActionField>,
}

impl ActionProposal {
    pub fn customer(&self) -> &ActionCustomer {
        &self.customer
    }

    /// An object with the values that are known so far.
    pub fn arguments(&self) -> Value {
        let values =
            self.fields.iter().filter_map(|field| Some((field.name.clone(), field.value()?)));
        Value::Object(values.collect())
    }

    /// The team's text, and a list of all known arguments.
    pub fn to_markdown(&self) -> String {
        let lines = self.fields.iter().filter_map(|field| {
            let line = format!("{}: {}", field.label, field.shown_value()?);
            Some(format!("\n- {}", escape_markdown(&line)))
        });
        format!("{}\n{}", self.confirmation, String::from_iter(lines)).trim().to_owned()
    }

    pub fn first_missing_field(&self) -> Option<&ActionField> {
        self.fields.iter().find(|field| field.is_missing())
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, strum::IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum ActionStage {
    /// The customer is asked for the first missing argument.
    Asking,
    Proposed,
    AwaitsApproval,
    /// The courier must call the shop.
    Confirmed {
        at: Timestamp,
    },
}

/// Deserialize it only from Frontdesk's own storage and roles.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingAction {
    pub(crate) proposal: ActionProposal,
    pub(crate) stage: ActionStage,
    /// The last message that has asked the customer. Buttons, links and commands name it.
    pub(crate) ask_seq: Seq,
    pub(crate) asked_at: Timestamp,
    /// How often in a row this question was repeated.
    pub(crate) repeats: u8,
}

impl PendingAction {
    pub fn proposal(&self) -> &ActionProposal {
        &self.proposal
    }

    pub fn ask_seq(&self) -> Seq {
        self.ask_seq
    }

    pub fn may_be_confirmed(&self, now: Timestamp) -> bool {
        self.stage == ActionStage::Proposed && now.since(self.asked_at) < CONFIRMATION_LIFETIME
    }

    /// `None` until the customer has confirmed, and an agent has approved if that is required.
    pub fn confirmed_at(&self) -> Option<Timestamp> {
        match self.stage {
            ActionStage::Confirmed { at } => Some(at),
            _ => None,
        }
    }

    /// Whether an email to this address must carry the link.
    pub fn has_link_for_email(&self, to: &str) -> bool {
        let customer = &self.proposal.customer;
        self.stage == ActionStage::Proposed
            && customer.answers_only_by_link()
            && customer.email().is_some_and(|own| own.eq_ignore_ascii_case(to))
    }

    /// Unique in the conversation, even if a restored journal uses the `seq` again.
    pub fn run_id(&self) -> String {
        format!("{}_{}", self.ask_seq, self.asked_at.as_millis())
    }

    pub(crate) fn waits_for_customer(&self) -> bool {
        matches!(self.stage, ActionStage::Asking | ActionStage::Proposed)
    }

    pub(crate) fn after_confirmation(self, now: Timestamp) -> Self {
        let stage = match self.proposal.kind {
            ActionKind::ApprovedWrite => ActionStage::AwaitsApproval,
            ActionKind::Read | ActionKind::Write => ActionStage::Confirmed { at: now },
        };
        Self { stage, ..self }
    }

    /// Only for an action that Frontdesk has stored or sent, never for one from a request.
    pub fn from_stored(
        proposal: ActionProposal,
        stage: ActionStage,
        ask_seq: Seq,
        asked_at: Timestamp,
        repeats: u8,
    ) -> Self {
        Self { proposal, stage, ask_seq, asked_at, repeats }
    }

    pub fn stage(&self) -> ActionStage {
        self.stage
    }

    pub fn asked_at(&self) -> Timestamp {
        self.asked_at
    }

    pub fn repeats(&self) -> u8 {
        self.repeats
    }
}

#[derive(Debug, Clone, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum ActionOutcome {
    Done(Value),
    /// The shop has changed nothing, and gives the customer this reason.
    Rejected(String),
    /// The shop may or may not have made the change.
    Failed(String),
    /// A confirmed call has failed before it left, so the shop has changed nothing.
    NotSent(String),
}

impl ActionOutcome {
    /// The end, and the shop's JSON or the reason.
    pub(crate) fn to_end(&self) -> (ActionEnd, String) {
        match self {
            Self::Done(result) => (ActionEnd::Done, result.to_string()),
            Self::Rejected(reason) => (ActionEnd::Rejected, reason.clone()),
            Self::Failed(error) => (ActionEnd::Failed, error.clone()),
            Self::NotSent(error) => (ActionEnd::Failed, format!("nothing was sent: {error}")),
        }
    }
}

/// The end of a confirmed action.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ActionReport {
    pub ask_seq: Seq,
    pub outcome: ActionOutcome,
    /// The team's Markdown for the customer, filled with the result.
    pub answer: Option<String>,
    pub next: AfterAction,
}

/// The assistant's next step, if it still has the conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AfterAction {
    AskIfSolved,
    AskModel,
}

/// How an action has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum ActionEnd {
    Done,
    Rejected,
    Failed,
    /// By the customer.
    Declined,
    /// By an agent.
    Denied,
    /// The conversation has moved on.
    Withdrawn,
}

/// The record of an action's end. `ActionEnded` in the schema explains the fields.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndedAction {
    pub client_msg_id: Option<ClientMsgId>,
    pub action: ActionId,
    pub arguments: String,
    pub end: ActionEnd,
    pub result: String,
}

impl EndedAction {
    /// A read that the assistant has run at once. `id` must be new.
    pub fn for_read(
        id: ClientMsgId,
        action: &ActionId,
        arguments: &Value,
        outcome: &ActionOutcome,
    ) -> Self {
        let (end, result) = outcome.to_end();
        Self {
            client_msg_id: Some(id),
            action: action.clone(),
            arguments: arguments.to_string(),
            end,
            result,
        }
    }

    pub(crate) fn for_proposal(proposal: &ActionProposal, end: ActionEnd, result: String) -> Self {
        let arguments = proposal.arguments().to_string();
        Self { client_msg_id: None, action: proposal.action.clone(), arguments, end, result }
    }

    /// False for a read that ran at once, which leaves the pending action as it is.
    pub(crate) fn was_pending(&self) -> bool {
        self.client_msg_id.is_none()
    }
}
