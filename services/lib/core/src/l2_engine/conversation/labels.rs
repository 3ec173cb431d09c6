//! The tags, the priority, the company and the rating of a conversation. Only events change them.

use super::company::{COMPANY_ACTIVITY, CompanyFacts};
use super::event::{Event, EventBody};
use crate::ids::Seq;
use crate::rules::QuestionKind;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ConversationLabels {
    tags: Box<[Arc<str>]>,
    extra_priority_minutes: i32,
    rating: Option<Box<GivenRating>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    company: Option<Box<CompanyFacts>>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct GivenRating {
    seq: Seq,
    score: u8,
    comment: Arc<str>,
    /// The visitor has not seen it, and must not find it out by a repetition.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_private: bool,
}

impl ConversationLabels {
    /// Sorted.
    pub(super) fn tags(&self) -> &[Arc<str>] {
        &self.tags
    }

    pub(super) fn extra_priority_minutes(&self) -> i32 {
        self.extra_priority_minutes
    }

    pub(super) fn company(&self) -> Option<&CompanyFacts> {
        self.company.as_deref()
    }

    pub(super) fn rating_score(&self) -> Option<u8> {
        self.rating.as_ref().map(|rating| rating.score)
    }

    pub(super) fn has_rating(&self, score: u8, comment: &str) -> bool {
        self.rating.as_ref().is_some_and(|rating| {
            !rating.is_private && rating.score == score && &*rating.comment == comment
        })
    }

    pub(super) fn apply_event(&mut self, event: &Event) {
        if let Some((QuestionKind::Stars, score, comment)) = event.body.survey_result() {
            let is_private = matches!(event.body, EventBody::Activity(_));
            let rating = GivenRating { seq: event.seq, score, comment: comment.into(), is_private };
            self.rating = Some(Box::new(rating));
        }

        match &event.body {
            EventBody::TagsChanged { tags } => self.tags = tags.as_slice().into(),
            EventBody::PriorityChanged { extra_priority_minutes } => {
                self.extra_priority_minutes = *extra_priority_minutes;
            }
            EventBody::Activity(activity) if &*activity.kind == COMPANY_ACTIVITY => {
                self.company = CompanyFacts::from_activity(activity).map(Box::new);
            }
            // Each request gets its own rating, even with the same score.
            EventBody::Reopened { continues: false } => self.rating = None,
            EventBody::MessageRemoved { seq, .. } => {
                if let Some(rating) = self.rating.as_mut().filter(|rating| rating.seq == *seq) {
                    rating.comment = Arc::default();
                }
            }
            EventBody::Erased { .. } => {
                self.tags = Box::default();
                self.company = None;
                self.rating.iter_mut().for_each(|rating| rating.comment = Arc::default());
            }
            _ => {}
        }
    }
}
