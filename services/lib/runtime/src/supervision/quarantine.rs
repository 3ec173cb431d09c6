//! Finds the conversation or site that makes a task panic, and sets it aside so that its neighbours
//! go on.

use super::policy::Blame;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::time::Duration;
use tokio::time::Instant;

/// Also the time after which a panic is forgotten.
pub(super) const SET_ASIDE_FOR: Duration = Duration::from_secs(300);
const PANICS_BEFORE_SET_ASIDE: u32 = 3;

/// A task names each subject before it works on it. A restart takes 50 ms, so this holds at most
/// 6,000 subjects.
#[derive(Debug)]
pub struct Quarantine<S> {
    current_subject: Option<S>,
    panics: BTreeMap<S, RecentPanics>,
}

#[derive(Debug)]
struct RecentPanics {
    count: u32,
    forget_at: Instant,
}

impl<S> Default for Quarantine<S> {
    fn default() -> Self {
        Self { current_subject: None, panics: BTreeMap::new() }
    }
}

impl<S: Ord + Clone + Display> Quarantine<S> {
    /// A panic counts for this subject, until the next one or `end_work`.
    pub fn begin_work(&mut self, subject: S) {
        self.current_subject = Some(subject);
    }

    pub fn end_work(&mut self) {
        self.current_subject = None;
    }

    pub fn list_set_aside(&self) -> Vec<S> {
        self.panics.keys().filter(|subject| self.is_set_aside(subject)).cloned().collect()
    }

    pub fn is_set_aside(&self, subject: &S) -> bool {
        self.panics.get(subject).is_some_and(|panics| {
            panics.count >= PANICS_BEFORE_SET_ASIDE && Instant::now() < panics.forget_at
        })
    }

    /// For `Restartable::recover`. The task gets the blame if setting the subject aside has not
    /// helped.
    pub fn blame_panic(&mut self) -> Blame {
        let subject = self.current_subject.take().filter(|subject| !self.is_set_aside(subject));
        let Some(subject) = subject else { return Blame::Task };

        let now = Instant::now();
        self.panics.retain(|_, panics| now < panics.forget_at);
        let count = self.panics.get(&subject).map_or(1, |panics| panics.count + 1);
        if count == PANICS_BEFORE_SET_ASIDE {
            tracing::error!(
                event = "runtime.subject_set_aside",
                task = crate::tasks::running_task_name(),
                %subject,
                seconds = SET_ASIDE_FOR.as_secs(),
                "a conversation or site causes panics, setting it aside while the others go on"
            );
        }

        self.panics.insert(subject, RecentPanics { count, forget_at: now + SET_ASIDE_FOR });
        Blame::Subject
    }
}
