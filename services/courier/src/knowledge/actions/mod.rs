//! Runs actions and records their results. After a crash or a timeout it repeats a write to a
//! webhook, and must never do so with another idempotency key. It never repeats the call of a tool.

pub(crate) mod links;
pub(crate) mod mcp;
pub(crate) mod shop;

use crate::CourierContext;
use crate::shared::signed_requests::{DeliveryError, WebhookSender};
use frontdesk_conversation::{
    ActionReport, AfterAction, Command, ConversationSummary, EndedAction, PendingAction,
};
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::{ActionId, VisitorId};
use frontdesk_core::principal::Origin;
use frontdesk_desk_core::integrations::webhooks::WebhookConfig;
use frontdesk_desk_core::knowledge::actions::{
    ActionCall, ActionCustomer, ActionKind, ActionOutcome, SiteAction,
};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_rpc::ApiError;
use mcp::McpServer;
use uuid::Uuid;

/// With pauses of up to 1, 2 and 4 s.
const MAX_RETRIES: u32 = 3;

pub(crate) struct ActionRunner<'r> {
    pub(crate) context: &'r CourierContext,
    pub(crate) sender: &'r WebhookSender,
    pub(crate) site: &'r SiteConfig,
    pub(crate) summary: &'r ConversationSummary,
}

impl ActionRunner<'_> {
    /// One attempt, because a turn waits for it.
    pub(crate) async fn run_read(&self, call: &ActionCall) -> ActionOutcome {
        let outcome = self.call_and_report(call).await;
        let outcome = outcome.unwrap_or_else(|error| ActionOutcome::Failed(error.to_string()));

        let id = format!("read-{}", Uuid::now_v7()).parse().expect("it has 41 plain characters");
        let read = EndedAction::for_read(id, call.name(), &call.arguments(), &outcome);
        match self.submit(Command::RecordReadAction(Box::new(read))).await {
            Ok(()) => outcome,
            // The assistant must not use a result that the staff cannot see.
            Err(error) => ActionOutcome::Failed(error.to_string()),
        }
    }

    /// Spares the customer the confirmation of a write whose tool is paused or cannot be reached.
    pub(crate) async fn may_propose(&self, action: SiteAction<'_>) -> bool {
        let Some(tool) = &action.config.tool else { return true };
        let Err(error) = self.mcp_server(action.webhook).check_tool(tool).await else {
            return true;
        };

        self.report_failure(&action.config.name, &error).await;
        false
    }

    fn mcp_server<'s>(&'s self, webhook: &'s WebhookConfig) -> McpServer<'s> {
        McpServer { context: self.context, sender: self.sender, site: &self.site.id, webhook }
    }

    /// An error asks for another attempt.
    pub(crate) async fn run_confirmed(
        &self,
        pending: &PendingAction,
        failures: u32,
    ) -> Result<(), ApiError> {
        let proposal = pending.proposal();
        let action = self.site.find_action(proposal.action.as_str());
        let action = action.filter(|_| self.site.rules.assistant.enabled);
        let call = action
            .ok_or("the action was removed, or the assistant was switched off")
            .and_then(|action| action.confirmed_call(pending, self.context.clock.now()));

        let outcome = match call {
            Ok(call) => self.attempt_call(&call, failures).await?,
            Err(reason) => ActionOutcome::Failed(reason.into()),
        };
        let report = build_action_report(self.site, pending, outcome);
        self.submit(Command::FinishAction(Box::new(report))).await
    }

    async fn attempt_call(
        &self,
        call: &ActionCall,
        failures: u32,
    ) -> Result<ActionOutcome, ApiError> {
        let reason = match self.call_and_report(call).await {
            Ok(ActionOutcome::Failed(reason)) => reason,
            Ok(outcome) => return Ok(outcome),
            Err(error)
                if call.tool().is_none() && failures < MAX_RETRIES && shop::may_pass(&error) =>
            {
                return Err(ApiError::unavailable(error.to_string()));
            }
            Err(error) => error.to_string(),
        };

        let is_unsent = self.mcp_server(call.webhook()).withdraw_call(self.summary.id, call).await;
        Ok(if is_unsent { ActionOutcome::NotSent(reason) } else { ActionOutcome::Failed(reason) })
    }

    async fn call_and_report(&self, call: &ActionCall) -> Result<ActionOutcome, DeliveryError> {
        let site = &self.site.id;
        let is_released = has_released_address(self.context, self.summary, call.customer()).await;
        if is_released.map_err(|_| DeliveryError::CustomerUnavailable)? {
            return Ok(ActionOutcome::Failed("the customer's address was released".into()));
        }

        let conversation = self.summary.id;
        let outcome = match call.tool() {
            Some(tool) => self.mcp_server(call.webhook()).call_tool(conversation, tool, call).await,
            None => shop::call_shop(self.sender, site, conversation, call).await,
        };

        if let Err(error) = &outcome {
            self.report_failure(call.name(), error).await;
        } else {
            let subject = HealthSubject::of_site(site, HealthKind::Action, call.name().as_str());
            self.context.store.report_working(&subject, self.context.clock.now()).await;
        }
        outcome
    }

    async fn report_failure(&self, action: &ActionId, error: &DeliveryError) {
        let site = &self.site.id;
        tracing::warn!(
            event = "courier.action_failed",
            %site,
            %action,
            %error,
            "an action failed, retrying or handing over to the team"
        );

        let subject = HealthSubject::of_site(site, HealthKind::Action, action.as_str());
        let words = error.to_string();
        let now = self.context.clock.now();
        if *error == DeliveryError::PausedTool {
            self.context.store.report_broken(&subject, &words, now).await;
        } else {
            self.context.store.report_failure(&subject, &words, now).await;
        }
    }

    async fn submit(&self, command: Command) -> Result<(), ApiError> {
        self.context.submit_command(self.summary.id, Origin::System, command).await.map(drop)
    }
}

/// A conversation keeps its evidence, but the shop would find the address's next owner by it.
pub(crate) async fn has_released_address(
    context: &CourierContext,
    summary: &ConversationSummary,
    customer: &ActionCustomer,
) -> Result<bool, ApiError> {
    let Some(address) = customer.address() else { return Ok(false) };
    let site = &summary.site;
    let releases =
        context.store.find_address_releases(site, std::slice::from_ref(&address)).await?;
    if releases.outdate_address_in(summary, address.claim()) {
        return Ok(true);
    }

    let record =
        context.store.find_customer(site, VisitorId::from_uuid(summary.visitor.id)).await?;
    Ok(record.is_some_and(|record| record.has_released(site, address.claim())))
}

pub(crate) fn build_action_report(
    site: &SiteConfig,
    pending: &PendingAction,
    mut outcome: ActionOutcome,
) -> ActionReport {
    let proposal = pending.proposal();
    let action = site.find_action(proposal.action.as_str());
    let next = match site.models.chat {
        Some(_) => AfterAction::AskModel,
        None => AfterAction::AskIfSolved,
    };

    let mut answer = None;
    if let (Some(action), ActionOutcome::Done(result)) = (action, &outcome) {
        answer = action.config.answer_message("", result, &proposal.language);
        if let Some(reason) = action.config.doubt_tool_write(result, &proposal.language) {
            answer = None;
            outcome = ActionOutcome::Failed(reason);
        } else if answer.is_none()
            && action.config.kind == ActionKind::Read
            && next != AfterAction::AskModel
        {
            // "Done" would not answer the customer's question.
            outcome = ActionOutcome::Failed("the result lacks a value for the answer".into());
        }
    }

    ActionReport { ask_seq: pending.ask_seq(), outcome, answer, next }
}
