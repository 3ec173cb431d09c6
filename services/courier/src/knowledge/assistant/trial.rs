//! Plays a trial with the same turns as a real conversation. It must never get a way to call the shop.

use super::matching::SharedMatching;
use super::turn::{AssistantTurn, TurnEffects};
use crate::CourierContext;
use crate::knowledge::actions::build_action_report;
use frontdesk_conversation::{Command, ModelStepRecord};
use frontdesk_core::ids::ConversationId;
use frontdesk_desk_core::knowledge::actions::{ActionCall, ActionCustomer, ActionOutcome};
use frontdesk_desk_core::knowledge::assistant_trial::{TrialChat, TrialReply, TrialScript};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::assistant::trials::AssistantTrials;
use frontdesk_macros::async_impl;
use frontdesk_rpc::ApiError;
use parking_lot::Mutex;
use std::sync::Arc;
use uuid::Uuid;

pub(crate) struct TrialService(pub(crate) CourierContext);

#[async_impl]
impl AssistantTrials for TrialService {
    async fn play_trial(
        &self,
        site: Arc<SiteConfig>,
        script: TrialScript,
    ) -> Result<Vec<TrialReply>, ApiError> {
        let context = &self.0;
        let id = ConversationId::from_uuid(Uuid::now_v7());
        let chat = Mutex::new(TrialChat::start_trial(id, &site, &script, context.clock.now())?);
        let matching = SharedMatching::new(context.assistant.clone());

        let trial = RunningTrial { context, site: &site, matching, chat };
        trial.play_script(&script).await
    }
}

struct RunningTrial<'t> {
    context: &'t CourierContext,
    site: &'t SiteConfig,
    matching: SharedMatching,
    chat: Mutex<TrialChat>,
}

impl RunningTrial<'_> {
    async fn play_script(&self, script: &TrialScript) -> Result<Vec<TrialReply>, ApiError> {
        // After a change a turn would not wait for the new threshold, and use the previous one.
        let precision = self.site.rules.assistant.precision;
        self.context.assistant.measure_accuracy(&self.site.id, precision).await?;

        let mut replies = vec![self.reply_to_customer().await?];
        for text in script.messages.iter().skip(1) {
            self.chat.lock().send_as_customer(text)?;
            replies.push(self.reply_to_customer().await?);
        }
        Ok(replies)
    }

    async fn reply_to_customer(&self) -> Result<TrialReply, ApiError> {
        self.finish_confirmed_action()?;

        let summary = self.chat.lock().summary();
        if let Some(turn) = summary.request.assistant_turn() {
            let transcript = self.chat.lock().transcript();
            let customer = ActionCustomer::of_asker(&summary, None);
            let work = AssistantTurn {
                context: self.context,
                matching: &self.matching,
                site: self.site,
                conversation: summary.id,
                transcript: &transcript,
                customer: customer.as_ref(),
                effects: self,
            };
            let reply = Box::new(work.compose_reply().await?);
            self.chat.lock().apply_as_courier(&Command::ReplyAsAssistant { turn, reply })?;
        }
        Ok(self.chat.lock().latest_reply())
    }

    fn finish_confirmed_action(&self) -> Result<(), ApiError> {
        let mut chat = self.chat.lock();
        let summary = chat.summary();
        let Some(pending) = summary.confirmed_action() else { return Ok(()) };

        let outcome = chat.answer_as_shop(&pending.proposal().action);
        let report = build_action_report(self.site, pending, outcome);
        Ok(chat.apply_as_courier(&Command::FinishAction(Box::new(report)))?)
    }
}

#[async_impl]
impl TurnEffects for RunningTrial<'_> {
    async fn run_action(&self, call: &ActionCall) -> ActionOutcome {
        let outcome = self.chat.lock().run_read(call.name(), &call.arguments());
        outcome.unwrap_or_else(|error| ActionOutcome::Failed(error.to_string()))
    }

    async fn record_step(&self, record: &ModelStepRecord) -> Result<(), ApiError> {
        let command = Command::RecordModelStep(Box::new(record.clone()));
        Ok(self.chat.lock().apply_as_courier(&command)?)
    }
}
