//! The state of a running turn: the found sections, the results of actions and its steps.

use crate::knowledge::actions::{ActionConfig, ActionKind};
use crate::knowledge::article_matcher::FoundSections;
use crate::knowledge::assistant::{ActionLine, Transcript, TranscriptLine};
use frontdesk_conversation::automation::rules::AssistantSettings;
use serde_json::{Value, json};

/// Those of the latest search, and the best of the one before.
const MAX_SECTIONS: usize = 14;

const MAX_PROCEDURES: usize = 4;

pub struct ModelTurn<'t> {
    pub(super) settings: &'t AssistantSettings,
    /// None for a customer who is not verified.
    pub(super) actions: &'t [ActionConfig],
    /// With the calls and the usage of this turn.
    pub(super) transcript: Transcript,
    pub(super) found: FoundSections,
    /// Tells the model of its searches and mistakes in this turn.
    pub(super) notes: Vec<Value>,
    pub(super) steps: u8,
    pub(super) rejected_steps: u8,
}

impl<'t> ModelTurn<'t> {
    pub fn new(
        settings: &'t AssistantSettings,
        actions: &'t [ActionConfig],
        transcript: Transcript,
    ) -> Self {
        let found = FoundSections::default();
        Self {
            settings,
            actions,
            transcript,
            found,
            notes: Vec::new(),
            steps: 0,
            rejected_steps: 0,
        }
    }

    pub fn add_sections(&mut self, found: FoundSections) {
        let mut earlier = std::mem::replace(&mut self.found, found);
        let FoundSections { public, procedures } = &mut self.found;

        earlier.public.retain(|old| public.iter().all(|new| new.section != old.section));
        public.append(&mut earlier.public);
        public.truncate(MAX_SECTIONS);

        earlier.procedures.retain(|old| !procedures.contains(old));
        procedures.append(&mut earlier.procedures);
        procedures.truncate(MAX_PROCEDURES);
    }

    pub fn add_action_result(&mut self, line: ActionLine) {
        self.transcript.lines.push(TranscriptLine::Action(line));
    }

    /// The model reads the reason, and may try again.
    pub fn reject_step(&mut self, reason: &str) {
        self.rejected_steps += 1;
        self.notes.push(json!({ "rejected_step": reason }));
    }

    pub(super) fn is_write(&self, name: &str) -> bool {
        self.actions.iter().any(|one| one.name.as_str() == name && one.kind != ActionKind::Read)
    }
}
