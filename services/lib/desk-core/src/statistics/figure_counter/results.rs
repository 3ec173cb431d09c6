//! Counts how a request went: its SLA targets, the assistant's part, its outcome and its survey.

use super::request_progress::{RequestProgress, person_id};
use crate::statistics::definitions::{CountStatistic as Count, DurationStatistic};
use crate::statistics::ledger::{EntryRange, Figure, FigureLedger};
use frontdesk_core::conversation::parts::request::judge_due_time;
use frontdesk_core::conversation::{Event, EventBody, Outcome, Request};
use frontdesk_core::ids::AgentId;
use frontdesk_core::principal::ParticipantKind;
use frontdesk_core::rules::QuestionKind;
use frontdesk_core::tickets::Target;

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
    rating: Option<EntryRange>,
    score: Option<EntryRange>,
}

impl RequestResults {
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

    pub(super) fn count_event(
        &mut self,
        event: &Event,
        progress: &RequestProgress,
        ledger: &mut FigureLedger,
    ) {
        self.count_assistant(&event.body, progress, ledger);

        let rated_person = progress.person.filter(|_| !progress.is_with_bot);
        match &event.body {
            EventBody::Resolved { outcome } => {
                let closer = person_id(&event.by);
                let is_by_system = event.by.kind == ParticipantKind::System;
                if progress.was_merged && is_by_system && outcome.is_by_staff() {
                    self.ending = Some(ledger.count_one(None, Count::OutcomeMerged));
                } else {
                    self.count_ending(*outcome, closer, progress, ledger);
                }

                if self.has_met_targets == Some(true) {
                    let counts = [(Count::CountedForSla, 1), (Count::WithinSla, 1)];
                    replace_counts(
                        &mut self.within_sla,
                        closer.or(progress.person),
                        &counts,
                        ledger,
                    );
                }
            }
            EventBody::Reopened { .. } => {
                // A customer's return does not undo the resolve. All other reopening does.
                if event.by.kind != ParticipantKind::Visitor {
                    ledger.take_back(&mut self.ending);
                }
                ledger.take_back(&mut self.within_sla);
                self.rating = None;
                self.score = None;
            }
            _ => {}
        }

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
        outcome: Outcome,
        closer: Option<AgentId>,
        progress: &RequestProgress,
        ledger: &mut FigureLedger,
    ) {
        let person = closer.or(progress.person);
        let first = ledger.next_position();
        ledger.count_one(closer, Count::of_outcome(outcome));
        if person.is_some() {
            ledger.count_one(person, Count::Resolved);
        } else if progress.is_with_bot {
            ledger.count_one(None, Count::BotOnly);
        }
        if progress.is_served {
            ledger.add_figure(
                person,
                Figure::Duration(DurationStatistic::Resolution, progress.arrived_at),
            );
        }
        self.ending = Some(first..ledger.next_position());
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
