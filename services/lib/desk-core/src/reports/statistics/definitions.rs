//! The names of all statistics. `figure_counter` decides what adds to them.

use strum::{EnumCount, EnumIter, IntoEnumIterator as _, IntoStaticStr};

/// The positions are stored, so a new one goes to the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, EnumCount, EnumIter, IntoStaticStr)]
#[repr(usize)]
#[strum(serialize_all = "snake_case")]
pub enum CountStatistic {
    Conversations,
    WrittenFirst,
    New,
    Replied,
    Resolved,
    /// It counts at the time at which the request was new, and goes when that is resolved.
    StillOpen,
    LiveChats,
    Missed,
    Unserved,
    AnswersDue,
    AnswersInTime,
    CountedForSla,
    WithinSla,
    Transfers,
    #[strum(serialize = "agents_lost")]
    AgentLosses,
    Offers,
    OffersDeclined,
    OffersMissed,
    CustomerMessages,
    Replies,
    #[strum(serialize = "requeued")]
    Requeues,
    Rated,
    /// Ratings of 4 or 5.
    Satisfied,
    NpsAnswers,
    /// Answers of 9 or 10.
    Promoters,
    /// Answers of 0 to 6.
    Detractors,
    /// The sum of the ratings.
    RatingSum,
    /// The assistant took part. The next three are its outcomes.
    WithAssistant,
    AssistantConfirmed,
    AssistantLeft,
    AssistantHandedOver,
    /// These two come from `review_cells`, not from events.
    Reviews,
    ReviewScoreSum,
    /// Each end of a request adds to one of these six. The first four are the parts of `Resolved`.
    ResolvedWithReply,
    ResolvedWithoutReply,
    ResolvedAutomatically,
    NotSeen,
    Spam,
    EndedOtherwise,
}

impl CountStatistic {
    /// The counts that users see, with the names from the handbook.
    pub fn with_names() -> impl Iterator<Item = (&'static str, Self)> {
        let sums = [Self::RatingSum, Self::ReviewScoreSum];
        Self::iter().filter(move |count| !sums.contains(count)).map(|count| (count.into(), count))
    }
}

/// The positions are stored, so a new one goes to the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, EnumCount, EnumIter, IntoStaticStr)]
#[repr(usize)]
#[strum(serialize_all = "snake_case")]
pub enum DurationStatistic {
    Wait,
    MissedAfter,
    FirstResponse,
    Response,
    Handling,
    Resolution,
    RepeatedWait,
}

impl DurationStatistic {
    /// With the names from the handbook.
    pub fn with_names() -> impl Iterator<Item = (&'static str, Self)> {
        Self::iter().map(|duration| (duration.into(), duration))
    }
}
