//! One turn of the assistant in which a chat model decides each step. This writes the prompts and
//! checks the outputs. An unchecked word of the model must never leave it, except towards the staff.

mod decision;
mod material;
mod sentences;
mod step;
#[cfg(test)]
mod tests;
mod turn_state;
mod wish_check;

pub use decision::{ModelAnswerPart, ModelDecision};
pub use step::is_model_step;
pub use turn_state::ModelTurn;

use super::{Transcript, TranscriptLine};
use crate::knowledge::article_matcher::cut_matched_text;
use crate::knowledge::models::{ChatAnswer, ChatPrompt, ModelCaller};
use frontdesk_conversation::automation::rules::AssistantSettings;
use material::StepMaterial;
use serde_json::json;
use step::{
    CHOOSING_INSTRUCTIONS, ModelStep, ModelStepKind, STEP_INSTRUCTIONS, STEP_SCHEMA,
    WRITING_INSTRUCTIONS,
};

const MAX_STEPS_IN_A_TURN: u8 = 16;
const MAX_REJECTED_STEPS: u8 = 3;

impl<'t> ModelTurn<'t> {
    /// Tests a model with the same request that a conversation would make.
    pub fn sample_prompt() -> ChatPrompt {
        let settings = AssistantSettings { step_timeout_seconds: 25, ..Default::default() };
        let mut transcript = Transcript::new("en");
        transcript.push_customer_text("I would like to talk to a person.");

        let prompt = ModelTurn::new(&settings, &[], transcript).write_prompt("");
        ChatPrompt { caller: ModelCaller::Staff, ..prompt }
    }

    /// A follow-up such as "How long does it take?" needs the topic of the message before.
    pub fn first_searches(&self) -> Vec<String> {
        let texts = self.transcript.customer_texts().take(2);
        let mut searches = Vec::from_iter(texts.map(|text| cut_matched_text(text).to_owned()));
        searches.reverse();
        searches
    }

    /// The error tells the staff why a person takes over.
    pub fn next_prompt(&self, now: &str) -> Result<ChatPrompt, &'static str> {
        if !self.transcript.model_usage.leaves_room_in(self.settings.request_budget()) {
            Err("the request has used up its steps, tokens or seconds")
        } else if self.steps >= MAX_STEPS_IN_A_TURN {
            Err("the model needs too many steps for one reply")
        } else if self.rejected_steps >= MAX_REJECTED_STEPS {
            Err("the model gives no usable step")
        } else {
            Ok(self.write_prompt(now))
        }
    }

    /// Reads the answer to `next_prompt`. The error is a reason for `reject_step`.
    pub fn read_step(&mut self, answer: &ChatAnswer) -> Result<ModelDecision, &'static str> {
        self.steps += 1;
        self.transcript.model_usage += answer.usage;

        let step =
            ModelStep::from_output(&answer.text).ok_or("the output is not a step in JSON")?;
        let short_text = cut_matched_text(&step.text).to_owned();
        match step.kind {
            ModelStepKind::Answer => {
                self.check_repetition(StepMaterial::of_turn(self).check_answer(&step)?)
            }
            ModelStepKind::Ask => Ok(StepMaterial::of_turn(self).check_question(&step)),
            ModelStepKind::Act => {
                self.check_repetition(StepMaterial::of_turn(self).check_action(&step)?)
            }
            ModelStepKind::Search => self.check_search(short_text),
            ModelStepKind::Person => Ok(ModelDecision::Person(short_text)),
            ModelStepKind::Done => self.check_done(),
        }
    }

    /// Otherwise a polite "thanks" would resolve a question that nobody has answered.
    fn check_done(&self) -> Result<ModelDecision, &'static str> {
        let has_tried_write = self.transcript.lines.iter().any(
            |line| matches!(line, TranscriptLine::Action(call) if self.is_write(&call.action)),
        );
        if has_tried_write || self.transcript.has_given_answer() {
            Ok(ModelDecision::Done)
        } else {
            Err("the customer has had no answer yet")
        }
    }

    /// A second proposal would get a new idempotency key, so the shop could not recognise it.
    fn check_repetition(&self, decision: ModelDecision) -> Result<ModelDecision, &'static str> {
        let lines = self.transcript.lines.iter().rev();
        let mut recent =
            lines.clone().take_while(|line| !matches!(line, TranscriptLine::Customer(_)));
        let is_immediate = recent.any(|line| decision.repeats(line));
        let is_third = lines.filter(|line| decision.repeats(line)).count() >= 2;

        match &decision {
            ModelDecision::Act { action, .. } if is_immediate && self.is_write(action) => {
                Err("this change has just been made")
            }
            // The result of a write reaches the customer without the model.
            ModelDecision::Answer(_) if is_immediate => Ok(ModelDecision::Done),
            ModelDecision::Answer(_) if is_third => Err("the customer has had this answer twice"),
            _ => Ok(decision),
        }
    }

    fn check_search(&mut self, words: String) -> Result<ModelDecision, &'static str> {
        let note = json!({ "searched": words });
        if words.is_empty() || self.notes.contains(&note) {
            return Err("a search needs new words");
        }
        self.notes.push(note);
        Ok(ModelDecision::Search(words))
    }

    fn write_prompt(&self, now: &str) -> ChatPrompt {
        let wording =
            if self.settings.free_wording { WRITING_INSTRUCTIONS } else { CHOOSING_INSTRUCTIONS };
        let mut instructions = format!("{STEP_INSTRUCTIONS}\n{wording}");
        if let Some(guidance) = &self.settings.guidance {
            instructions.extend(["\n\nThe team's guidance:\n", guidance.as_str()]);
        }

        let mut input = StepMaterial::of_turn(self).input;
        input["now"] = json!(now);
        input["this_turn"] = json!(self.notes);
        ChatPrompt {
            caller: ModelCaller::Assistant,
            timeout_ms: u64::from(self.settings.step_timeout_seconds) * 1_000,
            json_schema: Some(STEP_SCHEMA.into()),
            ..ChatPrompt::new(instructions, input.to_string())
        }
    }
}
