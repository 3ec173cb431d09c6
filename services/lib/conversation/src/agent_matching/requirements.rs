//! The current requirements of a conversation: a step of its queue's skills, and the visitor's
//! language. Both relax with time, and a requirement that no signed-in agent fulfils is skipped. An
//! agent who is suitable now must also be suitable later.

use super::matching_rules::MatchingRules;
use super::round_input::MatchRequest;
use super::round_outcome::AgentRejection;
use crate::queue::WaitingConversation;
use frontdesk_core::language::Language;
use frontdesk_core::time::Millis;
use frontdesk_presence_core::AgentView;
use frontdesk_presence_core::skills::Skills;

/// All possible requirements of a conversation.
#[derive(Clone, Copy)]
pub struct ConversationRequirements<'r> {
    pub(super) rules: &'r MatchingRules,
    pub(super) language: Option<&'r Language>,
    /// Required by a transfer.
    pub(super) transfer_skills: Option<&'r Skills>,
}

impl<'r> ConversationRequirements<'r> {
    pub fn from_waiting_conversation(
        rules: &'r MatchingRules,
        entry: &'r WaitingConversation,
    ) -> Self {
        let transfer_skills =
            Some(&entry.transfer_skills).filter(|transfer_skills| !transfer_skills.is_empty());
        Self { rules, language: entry.language.as_ref(), transfer_skills }
    }

    /// Whether every agent of the queue is suitable at any time.
    pub(super) fn is_met_by_every_agent(&self) -> bool {
        let requires_language =
            self.rules.language_requirement().is_some() && self.language.is_some();
        self.rules.skill_requirements.steps().is_empty()
            && self.transfer_skills.is_none()
            && !requires_language
    }

    pub fn requirements_at_step(
        self,
        step: Option<usize>,
        language: Option<&'r Language>,
    ) -> CurrentRequirements<'r> {
        let skills = step.map(|i| &self.rules.skill_requirements.steps()[i].skills);
        CurrentRequirements { step, skills, language, transfer_skills: self.transfer_skills }
    }

    /// The waiting time after which less is required.
    pub(super) fn next_relaxation_after(&self, waited: Millis) -> Option<Millis> {
        let language = self.rules.language_requirement().filter(|_| self.language.is_some());
        let relaxes = language.and_then(|rule| rule.relax_after).filter(|after| *after > waited);
        self.rules.skill_requirements.next_step_after(waited).into_iter().chain(relaxes).min()
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CurrentRequirements<'r> {
    /// The current step of the skills.
    pub(super) step: Option<usize>,
    /// The skills that this step requires.
    pub(super) skills: Option<&'r Skills>,
    pub(super) language: Option<&'r Language>,
    /// The skills that a transfer requires. They stay while the rest relaxes.
    pub(super) transfer_skills: Option<&'r Skills>,
}

impl CurrentRequirements<'_> {
    pub fn skill_or_language_mismatch(&self, agent: &AgentView) -> Option<AgentRejection> {
        let lacks = |required: &Skills| !agent.profile.skills.satisfy(required);
        if self.skills.is_some_and(lacks) || self.transfer_skills.is_some_and(lacks) {
            return Some(AgentRejection::Unskilled);
        }
        let lacks_language = self.language.is_some_and(|language| !agent.speaks_language(language));
        lacks_language.then_some(AgentRejection::LanguageNotSpoken)
    }

    /// All required skills together, for users.
    pub(super) fn combined_skills(&self) -> Skills {
        let none = Skills::default();
        self.skills.unwrap_or(&none).merge_requirements(self.transfer_skills.unwrap_or(&none))
    }
}

/// Finds the requirements after this waiting time. `is_fulfillable` returns whether a signed-in
/// agent of the queue has the skills of a step and, if a language is given, speaks it.
pub fn current_requirements<'r>(
    requirements: ConversationRequirements<'r>,
    waited: Millis,
    mut is_fulfillable: impl FnMut(Option<usize>, Option<&'r Language>) -> bool,
) -> CurrentRequirements<'r> {
    let rules = requirements.rules;
    let steps = rules.skill_requirements.steps();
    let current_step = steps.iter().rposition(|step| step.after <= waited);
    let mut first_fulfillable_step = |language: Option<&'r Language>| match current_step {
        // Only the language is required.
        None => is_fulfillable(None, language).then_some(None),
        Some(current_step) => {
            (current_step..steps.len()).find(|i| is_fulfillable(Some(*i), language)).map(Some)
        }
    };

    let required_language = rules.language_requirement().and(requirements.language);
    let with_language =
        required_language.and_then(|language| first_fulfillable_step(Some(language)));
    let is_language_relaxed = rules
        .language_requirement()
        .and_then(|rule| rule.relax_after)
        .is_some_and(|at| at <= waited);
    let (step, language) = match with_language {
        Some(step) if !is_language_relaxed => (step, required_language),
        // The requirements of the last step stay. They are never stricter than they were together
        // with the language. Otherwise an agent who was suitable would no longer be.
        other => {
            let step_without_language =
                first_fulfillable_step(None).unwrap_or(steps.len().checked_sub(1));
            (step_without_language.max(other.flatten()), None)
        }
    };
    requirements.requirements_at_step(step, language)
}

/// The waiting time after which less is required.
pub(super) fn next_relaxation_after(request: &MatchRequest, waited: Millis) -> Option<Millis> {
    ConversationRequirements::from_waiting_conversation(&request.rules, &request.entry)
        .next_relaxation_after(waited)
}

impl MatchingRules {
    /// Whether every agent of the queue is suitable for this conversation.
    pub fn is_every_agent_suitable(&self, entry: &WaitingConversation) -> bool {
        ConversationRequirements::from_waiting_conversation(self, entry).is_met_by_every_agent()
    }
}
