//! Starts the action that a verified customer asks for, and looks up its choices. A write must never
//! run here: it only becomes a proposal.

use super::turn::AssistantTurn;
use frontdesk_conversation::AssistantReply;
use frontdesk_desk_core::knowledge::actions::{
    ActionConfig, ActionCustomer, ActionOutcome, ActionProposal, OwnItems, PreparedAction,
    SiteAction, UnavailableForm,
};
use frontdesk_desk_core::knowledge::assistant::{find_repeated_look_up, may_start_action};
use frontdesk_rpc::ApiError;
use serde_json::json;

impl AssistantTurn<'_> {
    /// `None` if the articles should answer this part of the message.
    pub(super) async fn reply_to_wish(
        &self,
        wish: &str,
    ) -> Result<Option<AssistantReply>, ApiError> {
        let Some(customer) = self.customer else { return Ok(None) };
        let Some((config, language)) = self.find_wanted_action(wish).await? else {
            return Ok(None);
        };

        // The whole message counts, because its last sentence may take the wish back.
        if !may_start_action(config, self.transcript.latest_customer_text()) {
            return Ok(None);
        }
        let Some(action) = self.site.find_action(config.name.as_str()) else {
            return Ok(Some(AssistantReply::HandOver));
        };
        Ok(self.start_action(action, wish, customer, &language).await)
    }

    /// The action, and the language of the reply.
    async fn find_wanted_action(
        &self,
        wish: &str,
    ) -> Result<Option<(&ActionConfig, String)>, ApiError> {
        let Self { context, site, transcript, .. } = *self;
        let mut found = find_repeated_look_up(&site.actions, transcript, wish);
        if found.is_none() && site.actions.iter().any(|action| !action.examples.is_empty()) {
            let examples = site.actions.iter().map(|action| action.examples.clone()).collect();
            let place = context.assistant.match_wish(&site.id, wish.into(), examples).await?;
            found = place.and_then(|place| site.actions.get(place));
        }

        let written = Vec::from_iter(transcript.customer_texts()).join(" ");
        Ok(found
            .map(|action| (action, action.choose_reply_language(&written, &transcript.language))))
    }

    async fn start_action(
        &self,
        action: SiteAction<'_>,
        wish: &str,
        customer: &ActionCustomer,
        language: &str,
    ) -> Option<AssistantReply> {
        let Some(items) = self.look_up_choices(action.config, customer, language).await else {
            return Some(AssistantReply::HandOver);
        };
        let call = match action.prepare_form(wish, customer, language, &items) {
            Ok(PreparedAction::Run(call)) => call,
            Ok(PreparedAction::Propose(proposal)) => {
                return Some(self.propose_action(action, proposal).await);
            }
            Err(UnavailableForm::NothingToAsk) => return None,
            Err(UnavailableForm::NoSuitableItem { answer }) => {
                return Some(tell_result(answer, true));
            }
        };

        match self.effects.run_action(&call).await {
            ActionOutcome::Done(result) => {
                Some(tell_result(action.config.answer_message(wish, &result, language), false))
            }
            ActionOutcome::Rejected(_) | ActionOutcome::Failed(_) | ActionOutcome::NotSent(_) => {
                Some(AssistantReply::HandOver)
            }
        }
    }

    pub(super) async fn propose_action(
        &self,
        action: SiteAction<'_>,
        proposal: Box<ActionProposal>,
    ) -> AssistantReply {
        if self.effects.may_propose(action).await {
            AssistantReply::ProposeAction(proposal)
        } else {
            AssistantReply::HandOver
        }
    }

    /// `None` if a look-up has failed or may not run, as for the sender of an SMS.
    pub(super) async fn look_up_choices(
        &self,
        action: &ActionConfig,
        customer: &ActionCustomer,
        language: &str,
    ) -> Option<OwnItems> {
        let mut items = OwnItems::default();
        for name in action.look_ups() {
            let look_up = self.site.find_action(name.as_str())?;
            let prepared = look_up.prepare_call(&json!({}), customer, language, &items);
            let Ok(PreparedAction::Run(call)) = prepared else { return None };

            match self.effects.run_action(&call).await {
                ActionOutcome::Done(result) => items.add_result(look_up.config, &result, language),
                ActionOutcome::Rejected(_) => {}
                ActionOutcome::Failed(_) | ActionOutcome::NotSent(_) => return None,
            }
        }
        Some(items)
    }
}

/// A result with nothing to say, such as about an unknown order, needs a person.
fn tell_result(answer: Option<String>, needs_person: bool) -> AssistantReply {
    answer.map_or(AssistantReply::HandOver, |text| AssistantReply::Answer {
        text,
        source: None,
        needs_person,
        needs_no_action: false,
        is_follow_up: false,
        next: None,
    })
}
