//! Decides which events are causes for rules.

use crate::conversation::{Event, EventBody, QuestionPart};
use crate::principal::ParticipantKind;
use crate::rules::{ResolvingSide, RuleCause};

impl<'e> RuleCause<'e> {
    /// `None` for everything that rules and bots do. A start takes several events, so it is no
    /// cause here.
    pub(crate) fn from_event(event: &'e Event) -> Option<Self> {
        use ParticipantKind::{Agent, Supervisor, Visitor};
        match (&event.body, event.by.kind) {
            (EventBody::Message { text, question, intent, .. }, Visitor) => {
                match question.as_deref() {
                    Some(QuestionPart::Answer(answer)) => Some(Self::Answered(answer)),
                    Some(QuestionPart::Ask(_)) | None => {
                        (!intent.is_aside()).then_some(Self::Message(text))
                    }
                }
            }
            (EventBody::Resolved { .. }, Visitor) => Some(Self::Resolved(ResolvingSide::Visitor)),
            (EventBody::Resolved { outcome }, Agent | Supervisor) if outcome.is_by_staff() => {
                Some(Self::Resolved(ResolvingSide::Agent))
            }
            (EventBody::Rated { .. }, Visitor) => Some(Self::Rated),
            (EventBody::TargetMissed { target }, _) => Some(Self::Due(*target)),
            (EventBody::AlarmRaised(alarm), _) => {
                Some(Self::Overdue { kind: alarm.kind, after: alarm.after })
            }
            _ => None,
        }
    }
}
