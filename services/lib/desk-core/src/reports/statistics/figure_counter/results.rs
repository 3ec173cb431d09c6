//! Counts how a request went: its SLA targets, the assistant's part, its outcome and its survey.

use super::request_progress::{RequestProgress, person_id};
use crate::reports::statistics::definitions::{CountStatistic as Count, DurationStatistic};
use crate::reports::statistics::ledger::{EntryRange, Figure, FigureLedger};
use frontdesk_conversation::automation::rules::QuestionKind;
use frontdesk_conversation::chat::parts::request::judge_due_time;
use frontdesk_conversation::tickets::Target;
use frontdesk_conversation::{Event, EventBody, Outcome, Request};
use frontdesk_core::ids::AgentId;
use frontdesk_core::principal::{Participant, ParticipantKind};

#[derive(Default)]
pub(super) struct RequestResults {
    /// A first reply that has failed is judged again.
    first_answer: Option<EntryRange>,
    is_first_answer_late: bool,
    /// `None` until a target is met or missed.
    has_met_targets: Option<bool>,
    within_sla: Option<EntryRange>,
    /// The last of the assistant's figures that was counted.
    assistant_stage: Option<Count>,
    assistant_result: Option<EntryRange>,
    ending: Option<EntryRange>,
    /// Spam hides the entries from this position on. It follows the last end, because a forged email
    /// may reopen an honest conversation, whose figures must stay.
    first_unsettled: usize,
    spam: Option<HiddenSpam>,
    rating: Option<EntryRange>,
    score: Option<EntryRange>,
}

struct HiddenSpam {
    hidden: EntryRange,
    counted: EntryRange,
}

impl RequestResults {
    /// For a later request, whose first entry gets this position.
    pub(super) fn begin_at(first_unsettled: usize) -> Self {
        Self { first_unsettled, ..Self::default() }
    }

    /// A miss counts at once. Success counts with the resolve. `request` has not seen the event.
    pub(super) fn judge_targets(
        &mut self,
        event: &Event,
        request: &Request,
        progress: &RequestProgress,
        ledger: &mut FigureLedger,
    ) {
        for due in &request.clocks().due_times {
            let Some(is_met) = judge_due_time(*due, event) else { continue };
            if due.target == Target::Answer && !self.is_first_answer_late {
                self.is_first_answer_late = !is_met;
                let person = if is_met { person_id(&event.by) } else { progress.person };
                let counts = [(Count::AnswersDue, 1), (Count::AnswersInTime, is_met.into())];
                replace_counts(&mut self.first_answer, person, &counts, ledger);
            }

            let has_met_targets = self.has_met_targets.get_or_insert(true);
            if *has_met_targets && !is_met {
                *has_met_targets = false;
                ledger.count_one(progress.person, Count::CountedForSla);
            }
        }
    }

    /// `was_unattended` says that a live chat has already counted as missed or as unserved.
    pub(super) fn count_event(
        &mut self,
        event: &Event,
        progress: &RequestProgress,
        was_unattended: bool,
        ledger: &mut FigureLedger,
    ) {
        self.count_assistant(&event.body, progress, ledger);

        match &event.body {
            EventBody::Resolved { outcome } => {
                let ending = classify_ending(*outcome, &event.by, progress, was_unattended);
                self.count_ending(ending, person_id(&event.by), progress, ledger);
            }
            EventBody::Reopened { .. } => self.count_reopening(&event.by, ledger),
            _ => {}
        }
        self.count_survey(event, progress, ledger);
    }

    fn count_reopening(&mut self, by: &Participant, ledger: &mut FigureLedger) {
        if let Some(spam) = self.spam.take() {
            ledger.set_spam(spam.hidden, false);
            ledger.set_spam(spam.counted, true);
        } else if by.kind != ParticipantKind::Visitor {
            ledger.take_back(&mut self.ending);
        } else if let Some(ending) = self.ending.take() {
            // A customer's return does not undo the resolve. All other reopening does.
            self.first_unsettled = ending.end;
        }
        ledger.take_back(&mut self.within_sla);
        self.rating = None;
        self.score = None;
    }

    fn count_survey(
        &mut self,
        event: &Event,
        progress: &RequestProgress,
        ledger: &mut FigureLedger,
    ) {
        // If nobody has replied, the customer rates the assignee's silence.
        let person = progress.find_credited_person(progress.person).or(progress.person);
        let rated_person = person.filter(|_| !progress.is_with_bot);
        match event.body.survey_result() {
            Some((QuestionKind::Stars, score, _)) => {
                let counts = [
                    (Count::Rated, 1),
                    (Count::Satisfied, u64::from(score >= 4)),
                    (Count::RatingSum, u64::from(score)),
                ];
                replace_counts(&mut self.rating, rated_person, &counts, ledger);
            }
            Some((QuestionKind::Score, score, _)) => {
                let counts = [
                    (Count::NpsAnswers, 1),
                    (Count::Promoters, u64::from(score >= 9)),
                    (Count::Detractors, u64::from(score <= 6)),
                ];
                replace_counts(&mut self.score, rated_person, &counts, ledger);
            }
            _ => {}
        }
    }

    /// `closer` is the person who has resolved the request, if any has.
    fn count_ending(
        &mut self,
        ending: Count,
        closer: Option<AgentId>,
        progress: &RequestProgress,
        ledger: &mut FigureLedger,
    ) {
        let first = ledger.next_position();
        if ending == Count::Spam {
            let hidden = self.first_unsettled..first;
            ledger.set_spam(hidden.clone(), true);
            self.spam = Some(HiddenSpam { hidden, counted: ledger.count_one(None, ending) });
            return;
        }

        let person = progress.find_credited_person(closer.or(progress.person));
        ledger.count_one(person, ending);
        if ending != Count::EndedOtherwise {
            ledger.count_one(person, Count::Resolved);
            if progress.has_first_response {
                let figure = Figure::Duration(DurationStatistic::Resolution, progress.arrived_at);
                ledger.add_figure(person, figure);
            }
        }
        self.ending = Some(first..ledger.next_position());

        if self.has_met_targets == Some(true) {
            let counts = [(Count::CountedForSla, 1), (Count::WithinSla, 1)];
            replace_counts(&mut self.within_sla, person, &counts, ledger);
        }
    }

    /// Silence is no success, and neither is a request that needed a person in the end.
    fn count_assistant(
        &mut self,
        body: &EventBody,
        progress: &RequestProgress,
        ledger: &mut FigureLedger,
    ) {
        if body.is_assistant_step() && self.assistant_stage.is_none() {
            self.assistant_stage = Some(Count::WithAssistant);
            ledger.count_one(None, Count::WithAssistant);
        }

        let result = match self.assistant_stage {
            None | Some(Count::AssistantHandedOver) => return,
            _ if *body == EventBody::AssistantHandedOver || progress.person.is_some() => {
                Count::AssistantHandedOver
            }
            _ if *body == EventBody::AssistantConfirmed => Count::AssistantConfirmed,
            Some(Count::WithAssistant) if matches!(body, EventBody::Resolved { .. }) => {
                Count::AssistantLeft
            }
            _ => return,
        };
        self.assistant_stage = Some(result);
        ledger.take_back(&mut self.assistant_result);
        self.assistant_result = Some(ledger.count_one(None, result));
    }
}

/// A conversation knows many outcomes, because its rules and timers depend on them. A lead only asks
/// whether the customer was helped, and whether a person did it.
fn classify_ending(
    outcome: Outcome,
    by: &Participant,
    progress: &RequestProgress,
    was_unattended: bool,
) -> Count {
    let has_reply = !progress.repliers.is_empty();
    // A merged group counts once, with the conversation that the staff has resolved.
    let follows_group =
        progress.was_merged && by.kind == ParticipantKind::System && outcome.is_by_staff();

    match outcome {
        Outcome::Spam | Outcome::Discarded => Count::Spam,
        Outcome::Blocked if !has_reply => Count::Spam,
        Outcome::Missed | Outcome::Erased | Outcome::Moved => Count::EndedOtherwise,
        _ if follows_group || progress.arrival.is_none() => Count::EndedOtherwise,
        Outcome::Unreachable => Count::NotSeen,
        _ if has_reply => Count::ResolvedWithReply,
        _ if person_id(by).is_some() => Count::ResolvedWithoutReply,
        _ if was_unattended => Count::EndedOtherwise,
        Outcome::Confirmed | Outcome::Unconfirmed | Outcome::ByRule => Count::ResolvedAutomatically,
        _ if progress.is_with_bot => Count::ResolvedAutomatically,
        _ => Count::ResolvedWithoutReply,
    }
}

/// Counts nothing if the earlier entries are final.
fn replace_counts(
    counted: &mut Option<EntryRange>,
    person: Option<AgentId>,
    counts: &[(Count, u64)],
    ledger: &mut FigureLedger,
) {
    if ledger.take_back(counted) {
        *counted = Some(ledger.add_counts(person, counts));
    }
}
