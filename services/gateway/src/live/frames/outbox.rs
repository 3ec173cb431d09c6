//! The output queue of a connection, and the signals to the connection's task.
//!
//! The queue is limited by count and by bytes. Above the soft limit, hints (typing, read marks,
//! queue positions) are dropped. Durable events are never dropped: above the soft limit their
//! reader falls behind and later reads them from history. Replies and notices are always queued; at
//! the hard limit the connection ends with a code that lets the client resume. Nothing here waits.

use crate::live::frames::codec::{MAX_BATCH_BYTES, MAX_BATCH_FRAMES, WireFormat};
use crate::live::frames::frame_queue::FrameQueue;
use derive_more::{Deref, DerefMut};
use frontdesk_core::ids::ConversationId;
use frontdesk_proto::client_errors::CloseCode;
use frontdesk_telemetry::traces::Span;
use futures::task::AtomicWaker;
use parking_lot::{Mutex, MutexGuard};
use std::sync::atomic::{AtomicU8, Ordering};
use std::task::Waker;

/// The soft limit in bytes. Above it, hints are dropped, readers fall behind, and no more requests
/// are read. It is two full batches: one in the socket's buffer and one to follow.
const SOFT_LIMIT_BYTES: usize = 2 * MAX_BATCH_BYTES;
/// The soft limit by count: 8 full batches of small frames.
const SOFT_LIMIT_FRAMES: usize = 8 * MAX_BATCH_FRAMES;
/// History is read only while fewer bytes wait, so that a page stays below the hard limit. A page
/// has 256 KiB, or three times that as JSON with many escapes: 64 + 3 × 256 < 2,048 KiB.
const HISTORY_LIMIT_BYTES: usize = MAX_BATCH_BYTES;
/// The hard limit in bytes. 64 replies, a page of history and notices fit. A client that exceeds it
/// does not read.
const HARD_LIMIT_BYTES: usize = 2 * 1024 * 1024;
/// The hard limit by count.
pub(crate) const HARD_LIMIT_FRAMES: usize = 4_096;
/// Signals that may wait for the connection's task, which takes all of them at once.
const MAX_SIGNALS: usize = 1_024;
/// Maximum number of spans that wait with their frames. Further spans end at once.
const MAX_SPANS: usize = 64;

// Flags that can be read without the lock.
const CLOSING: u8 = 1;
const HAS_SIGNALS: u8 = 2;
const NO_ROOM: u8 = 4;
const NO_ROOM_FOR_HISTORY: u8 = 8;
const HAS_FRAMES: u8 = 16;
const HAS_NEWS: u8 = 32;

/// Whether a frame may be dropped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FrameDurability {
    Durable,
    /// Durable, but sent to every new connection, so it is no news for a poll.
    Reminder,
    Hint,
}

/// The result of adding a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PushOutcome {
    Queued,
    Dropped,
    /// The connection is ending.
    Closed,
}

/// A task for the connection's task.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FollowSignal {
    /// Read this conversation's missed events from history.
    CatchUp(ConversationId),
    /// Follow this conversation from its beginning, unless the connection does so already.
    FollowConversation(ConversationId),
}

/// A span, and the number of frames to write until its own.
struct WaitingFrameSpan {
    span: Span,
    frames_ahead: usize,
}

#[derive(Default)]
struct OutboxState {
    frames: FrameQueue,
    /// Output that must not be sent before the Welcome. Set while a Hello is being checked.
    held_frames: Option<FrameQueue>,
    signals: Vec<FollowSignal>,
    /// Spans of waiting frames whose traces are recorded. Usually empty.
    spans: Vec<WaitingFrameSpan>,
    close_code: Option<CloseCode>,
    has_news: bool,
}

impl OutboxState {
    /// The queue that receives the next frame.
    fn receiving_queue(&mut self) -> &mut FrameQueue {
        self.held_frames.as_mut().unwrap_or(&mut self.frames)
    }

    fn release_held_frames(&mut self) {
        if let Some(held_frames) = self.held_frames.take() {
            self.frames.append_queue(&held_frames);
        }
    }

    fn frame_count(&self) -> usize {
        self.frames.len() + self.held_frames.as_ref().map_or(0, FrameQueue::len)
    }

    fn waiting_bytes(&self) -> usize {
        self.frames.waiting_bytes() + self.held_frames.as_ref().map_or(0, FrameQueue::waiting_bytes)
    }

    fn has_room(&self) -> bool {
        self.waiting_bytes() < SOFT_LIMIT_BYTES && self.frame_count() < SOFT_LIMIT_FRAMES
    }

    fn status_flags(&self) -> u8 {
        let bit = |is: bool, bit: u8| if is { bit } else { 0 };
        bit(self.close_code.is_some(), CLOSING)
            | bit(!self.signals.is_empty(), HAS_SIGNALS)
            | bit(!self.has_room(), NO_ROOM)
            | bit(self.waiting_bytes() >= HISTORY_LIMIT_BYTES, NO_ROOM_FOR_HISTORY)
            | bit(!self.frames.is_empty(), HAS_FRAMES)
            | bit(self.has_news, HAS_NEWS)
    }
}

/// The output queue of one connection. Many tasks fill it; the connection's task empties it.
pub(crate) struct Outbox {
    format: WireFormat,
    state: Mutex<OutboxState>,
    /// A copy of `OutboxState::flags` from the last release of the lock. The connection's task
    /// reads it several times per event.
    flags: AtomicU8,
    task_waker: AtomicWaker,
}

/// The lock. Releasing it updates `flags`.
#[derive(Deref, DerefMut)]
struct OutboxGuard<'a> {
    #[deref]
    #[deref_mut]
    state: MutexGuard<'a, OutboxState>,
    flags: &'a AtomicU8,
}

impl Drop for OutboxGuard<'_> {
    fn drop(&mut self) {
        self.flags.store(self.state.status_flags(), Ordering::Release);
    }
}

impl Outbox {
    pub(crate) fn new(format: WireFormat) -> Self {
        let flags = AtomicU8::new(OutboxState::default().status_flags());
        Self { format, state: Mutex::default(), flags, task_waker: AtomicWaker::new() }
    }

    pub(crate) fn format(&self) -> WireFormat {
        self.format
    }

    pub(crate) fn push_frame(
        &self,
        encoded_frame: &[u8],
        durability: FrameDurability,
    ) -> PushOutcome {
        self.push_frame_with(durability, |bytes| bytes.extend_from_slice(encoded_frame))
    }

    /// Adds a frame that `write` encodes in place.
    pub(crate) fn push_frame_with(
        &self,
        durability: FrameDurability,
        write: impl FnOnce(&mut Vec<u8>),
    ) -> PushOutcome {
        let mut state = self.lock();
        if state.close_code.is_some() {
            return PushOutcome::Closed;
        }
        if durability == FrameDurability::Hint && !state.has_room() {
            return PushOutcome::Dropped;
        }

        state.receiving_queue().push(write);
        state.has_news |= durability != FrameDurability::Reminder;
        let exceeds_limit =
            state.waiting_bytes() > HARD_LIMIT_BYTES || state.frame_count() > HARD_LIMIT_FRAMES;
        if exceeds_limit {
            state.receiving_queue().remove_last();
            state.close_code = Some(CloseCode::ClientTooSlow);
        }
        drop(state);
        self.task_waker.wake();
        if exceeds_limit { PushOutcome::Closed } else { PushOutcome::Queued }
    }

    /// Holds all later frames back until `release_after_frame`.
    pub(crate) fn hold_frames(&self) {
        self.lock().held_frames.get_or_insert_default();
    }

    /// Adds a frame before all that were held back, and releases those.
    pub(crate) fn release_after_frame(&self, encoded_frame: &[u8]) {
        let mut state = self.lock();
        state.frames.push(|bytes| bytes.extend_from_slice(encoded_frame));
        state.release_held_frames();
        drop(state);
        self.task_waker.wake();
    }

    /// Sends a signal to the connection's task.
    pub(crate) fn signal_connection_task(&self, signal: FollowSignal) {
        let mut state = self.lock();
        if !state.signals.contains(&signal) {
            if state.signals.len() >= MAX_SIGNALS {
                state.close_code.get_or_insert(CloseCode::ClientTooSlow);
            } else {
                state.signals.push(signal);
            }
        }
        drop(state);
        self.task_waker.wake();
    }

    /// Asks the connection's task to end the connection. Only the first reason counts.
    pub(crate) fn request_close(&self, code: CloseCode) {
        self.lock().close_code.get_or_insert(code);
        self.task_waker.wake();
    }

    /// The reason, if the connection is to end.
    pub(crate) fn close_code(&self) -> Option<CloseCode> {
        if self.has_flag(CLOSING) { self.lock().close_code } else { None }
    }

    /// Whether the queue is below the soft limit. Then events may be added and requests read.
    pub(crate) fn has_room(&self) -> bool {
        !self.has_flag(NO_ROOM)
    }

    /// Whether the queue is low enough to read a page of history.
    pub(crate) fn has_room_for_history(&self) -> bool {
        !self.has_flag(NO_ROOM_FOR_HISTORY)
    }

    /// Wakes this task at the next frame, signal or close.
    pub(crate) fn register_waker(&self, waker: &Waker) {
        self.task_waker.register(waker);
    }

    /// Whether any frame was ever added, besides the Welcome and reminders.
    pub(crate) fn has_news(&self) -> bool {
        self.has_flag(HAS_NEWS)
    }

    pub(crate) fn has_signals(&self) -> bool {
        self.has_flag(HAS_SIGNALS)
    }

    pub(crate) fn take_signals(&self) -> Vec<FollowSignal> {
        std::mem::take(&mut self.lock().signals)
    }

    /// Appends the next batch to `out`, with as many frames as fit. Returns their number; 0 when
    /// nothing waits.
    pub(crate) fn take_batch(&self, out: &mut Vec<u8>) -> usize {
        if !self.has_flag(HAS_FRAMES) {
            return 0;
        }
        let mut state = self.lock();
        let taken = state.frames.take_batch(self.format, out);
        if !state.spans.is_empty() {
            let written = state.spans.extract_if(.., |waiting| waiting.frames_ahead < taken);
            written.for_each(|waiting| waiting.span.end());
            state.spans.iter_mut().for_each(|waiting| waiting.frames_ahead -= taken);
        }
        taken
    }

    /// Assigns a span to the next frame. It ends when the frame is taken for writing.
    pub(crate) fn trace_next_frame(&self, span: Span) {
        let mut state = self.lock();
        if state.spans.len() < MAX_SPANS {
            let frames_ahead = state.frame_count();
            state.spans.push(WaitingFrameSpan { span, frames_ahead });
        }
    }

    /// Adds a last frame, which always fits. With `discard`, it replaces all waiting frames.
    pub(crate) fn push_last_frame(&self, encoded_frame: &[u8], discard: bool) {
        let mut state = self.lock();
        state.release_held_frames();
        if discard {
            state.spans.clear();
            state.frames = FrameQueue::default();
        }
        state.frames.push(|bytes| bytes.extend_from_slice(encoded_frame));
    }

    /// The number of waiting frames and their bytes, including those held back.
    pub(crate) fn waiting_frames_and_bytes(&self) -> (usize, usize) {
        let state = self.lock();
        (state.frame_count(), state.waiting_bytes())
    }

    pub(crate) fn depth(&self) -> usize {
        if self.has_flag(HAS_FRAMES) { self.lock().frames.len() } else { 0 }
    }

    fn has_flag(&self, bit: u8) -> bool {
        self.flags.load(Ordering::Acquire) & bit != 0
    }

    fn lock(&self) -> OutboxGuard<'_> {
        OutboxGuard { state: self.state.lock(), flags: &self.flags }
    }
}

#[cfg(test)]
mod tests {
    use super::FrameDurability::{Durable, Hint};
    use super::*;
    use crate::live::frames::codec;
    use prost::Message as _;

    fn push_bytes(outbox: &Outbox, len: usize, durability: FrameDurability) -> PushOutcome {
        outbox.push_frame(&vec![b'x'; len], durability)
    }

    #[test]
    fn hints_are_dropped_first() {
        let outbox = Outbox::new(WireFormat::Json);
        assert_eq!(push_bytes(&outbox, 10, Hint), PushOutcome::Queued);
        assert_eq!(push_bytes(&outbox, SOFT_LIMIT_BYTES, Durable), PushOutcome::Queued);
        assert_eq!(push_bytes(&outbox, 10, Hint), PushOutcome::Dropped);
        assert_eq!(push_bytes(&outbox, 10, Durable), PushOutcome::Queued);
        assert!(!outbox.has_room());
        assert_eq!(outbox.close_code(), None);
    }

    #[test]
    fn hard_limits_close_the_connection() {
        let outbox = Outbox::new(WireFormat::Json);
        assert_eq!(push_bytes(&outbox, HARD_LIMIT_BYTES, Durable), PushOutcome::Queued);
        assert_eq!(push_bytes(&outbox, 1, Durable), PushOutcome::Closed);
        assert_eq!(outbox.close_code(), Some(CloseCode::ClientTooSlow));

        let outbox = Outbox::new(WireFormat::Json);
        for _ in 0..HARD_LIMIT_FRAMES {
            assert_eq!(push_bytes(&outbox, 1, Durable), PushOutcome::Queued);
        }
        assert_eq!(push_bytes(&outbox, 1, Durable), PushOutcome::Closed);
    }

    #[test]
    fn first_close_code_is_kept() {
        let outbox = Outbox::new(WireFormat::Json);
        outbox.request_close(CloseCode::Draining);
        outbox.request_close(CloseCode::ClientTooSlow);
        assert_eq!(outbox.close_code(), Some(CloseCode::Draining));
    }

    #[test]
    fn batches_respect_both_limits_and_keep_the_order() {
        let outbox = Outbox::new(WireFormat::Protobuf);
        let frame = |id| frontdesk_proto::v1::ServerFrame { id, frame: None };
        for id in 1..=150 {
            outbox.push_frame(&codec::encode_frame(WireFormat::Protobuf, &frame(id)), Durable);
        }
        let mut ids = Vec::new();
        for expected in [64, 64, 22, 0] {
            let mut out = Vec::new();
            assert_eq!(outbox.take_batch(&mut out), expected);
            let batch = frontdesk_proto::v1::ServerBatch::decode(&*out).unwrap();
            ids.extend(batch.frames.iter().map(|f| f.id));
        }
        assert_eq!(ids, (1..=150).collect::<Vec<_>>());
        assert_eq!(outbox.lock().waiting_bytes(), 0);
    }

    #[test]
    fn oversized_frame_is_sent_alone() {
        let outbox = Outbox::new(WireFormat::Json);
        for len in [10, 3 * MAX_BATCH_BYTES, 10] {
            push_bytes(&outbox, len, Durable);
        }
        for size in [23, 3 * MAX_BATCH_BYTES + 13, 23] {
            let mut out = Vec::new();
            assert_eq!(outbox.take_batch(&mut out), 1);
            assert_eq!(out.len(), size);
        }
        assert_eq!(outbox.depth(), 0);
        assert!(outbox.has_room_for_history());
    }

    #[test]
    fn held_frames_follow_the_welcome() {
        let outbox = Outbox::new(WireFormat::Json);
        outbox.hold_frames();
        outbox.push_frame(b"2", Durable);
        assert_eq!(outbox.take_batch(&mut Vec::new()), 0);
        outbox.release_after_frame(b"1");
        outbox.push_frame(b"3", Durable);
        let mut out = Vec::new();
        assert_eq!(outbox.take_batch(&mut out), 3);
        assert_eq!(out, br#"{"frames":[1,2,3]}"#);

        let outbox = Outbox::new(WireFormat::Json);
        outbox.hold_frames();
        outbox.push_frame(b"1", Durable);
        outbox.push_last_frame(b"2", false);
        assert_eq!(outbox.take_batch(&mut Vec::new()), 2);
    }

    #[test]
    fn signals_are_not_repeated() {
        let outbox = Outbox::new(WireFormat::Json);
        let id = ConversationId::from_uuid(uuid::Uuid::from_u128(1));
        outbox.signal_connection_task(FollowSignal::CatchUp(id));
        outbox.signal_connection_task(FollowSignal::CatchUp(id));
        outbox.signal_connection_task(FollowSignal::FollowConversation(id));
        assert_eq!(
            outbox.take_signals(),
            [FollowSignal::CatchUp(id), FollowSignal::FollowConversation(id)]
        );
        assert!(outbox.take_signals().is_empty());
    }
}
