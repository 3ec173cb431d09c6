//! A subscriber that records its calls, and answers them as a test wishes.

use crate::follow::{
    BatchOutcome, EventBatch, NextCall, Pace, Subscriber, SubscriberProfile, SubscriberStart,
    WorkPlace,
};
use async_trait::async_trait;
use frontdesk_conversation::EventBody;
use frontdesk_conversation_rpc::api::courier::PushedCommit;
use frontdesk_core::ids::ConversationId;
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::sync::watch;

pub(super) const MAX_CONCURRENCY: usize = 8;

type BatchAnswer = Box<dyn Fn(&EventBatch) -> BatchOutcome + Send>;

pub(super) struct Recorder {
    profile: SubscriberProfile,
    answer: Mutex<BatchAnswer>,
    /// The seqs before each new cursor.
    handled: Mutex<BTreeMap<ConversationId, Vec<u32>>>,
    /// The calls that have ended with an answer.
    pub(super) batches: Mutex<Vec<EventBatch>>,
    pub(super) running: Mutex<BTreeSet<ConversationId>>,
    /// Also has the calls that were aborted.
    pub(super) begun: Mutex<Vec<ConversationId>>,
    /// Calls do not end while this is true.
    pub(super) is_held: watch::Sender<bool>,
}

/// Also ends a call that is aborted or panics.
struct RecordedCall<'r>(&'r Recorder, ConversationId);

impl Drop for RecordedCall<'_> {
    fn drop(&mut self) {
        self.0.running.lock().remove(&self.1);
    }
}

pub(super) fn prompt_profile(name: &str) -> SubscriberProfile {
    SubscriberProfile {
        name: name.into(),
        kind: "webhook",
        pace: Pace::Prompt,
        runs_in: WorkPlace::ConversationOwner,
        start: SubscriberStart::WhenAdded,
        max_concurrency: MAX_CONCURRENCY,
    }
}

impl Recorder {
    pub(super) fn new(profile: SubscriberProfile) -> Arc<Self> {
        Arc::new(Self {
            profile,
            answer: Mutex::new(Box::new(BatchOutcome::done)),
            handled: Mutex::default(),
            batches: Mutex::default(),
            running: Mutex::default(),
            begun: Mutex::default(),
            is_held: watch::Sender::new(false),
        })
    }

    /// Its name is "prompt".
    pub(super) fn prompt() -> Arc<Self> {
        Self::new(prompt_profile("prompt"))
    }

    pub(super) fn with_pace(pace: Pace) -> Arc<Self> {
        Self::new(SubscriberProfile { pace, ..prompt_profile(&format!("{pace:?}")) })
    }

    pub(super) fn answer_with(
        &self,
        answer: impl Fn(&EventBatch) -> BatchOutcome + Send + 'static,
    ) {
        *self.answer.lock() = Box::new(answer);
    }

    /// Fails in one conversation, without moving its cursor.
    pub(super) fn fail_in(&self, id: ConversationId, next: fn(&EventBatch) -> NextCall) {
        self.answer_with(move |batch| {
            if batch.summary.id == id {
                BatchOutcome::new(batch.cursor, next(batch))
            } else {
                BatchOutcome::done(batch)
            }
        });
    }

    pub(super) fn handled_seqs(&self, id: ConversationId) -> Vec<u32> {
        self.handled.lock().get(&id).cloned().unwrap_or_default()
    }

    pub(super) fn has_reached(&self, commit: &PushedCommit) -> bool {
        self.handled_seqs(commit.entry.conversation).last() == Some(&commit.entry.head.get())
    }

    pub(super) fn count_calls(&self) -> usize {
        self.batches.lock().len()
    }

    pub(super) fn has_seen_message(&self, wanted: &str) -> bool {
        let batches = self.batches.lock();
        let mut events = batches.iter().flat_map(|batch| &batch.events);
        events.any(|one| matches!(&one.body, EventBody::Message { text, .. } if &**text == wanted))
    }
}

#[async_trait]
impl Subscriber for Recorder {
    fn profile(&self) -> SubscriberProfile {
        self.profile.clone()
    }

    async fn handle_events(&self, batch: &EventBatch) -> BatchOutcome {
        let id = batch.summary.id;
        assert!(self.running.lock().insert(id), "two calls for one conversation");
        let _call = RecordedCall(self, id);
        self.begun.lock().push(id);
        self.is_held.subscribe().wait_for(|is_held| !is_held).await.unwrap();

        let outcome = self.answer.lock()(batch);
        let handled = batch.cursor.get() + 1..=outcome.cursor.get();
        self.handled.lock().entry(id).or_default().extend(handled);
        self.batches.lock().push(batch.clone());
        outcome
    }
}
