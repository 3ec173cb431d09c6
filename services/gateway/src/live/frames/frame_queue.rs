//! A queue of encoded frames in one buffer. A burst costs only a few allocations, however many
//! frames it has, and an idle queue holds no buffer.

use crate::live::frames::codec::{self, MAX_BATCH_BYTES, MAX_BATCH_FRAMES, WireFormat};
use std::collections::VecDeque;

/// The initial size of the buffer in bytes: enough for some ordinary messages and replies.
const INITIAL_BUFFER_BYTES: usize = 1_024;
/// The number of lengths for which an empty queue keeps memory.
const IDLE_LENGTHS_CAPACITY: usize = 8;

#[derive(Default)]
pub(crate) struct FrameQueue {
    bytes: Vec<u8>,
    /// The start of the first frame. The bytes before it were taken already.
    start: usize,
    frame_lengths: VecDeque<u32>,
}

impl FrameQueue {
    pub(crate) fn len(&self) -> usize {
        self.frame_lengths.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.frame_lengths.is_empty()
    }

    pub(crate) fn waiting_bytes(&self) -> usize {
        self.bytes.len() - self.start
    }

    /// Adds a frame that `write` encodes in place.
    pub(crate) fn push(&mut self, write: impl FnOnce(&mut Vec<u8>)) {
        if self.bytes.capacity() == 0 {
            self.bytes.reserve(INITIAL_BUFFER_BYTES);
        }
        let start = self.bytes.len();
        write(&mut self.bytes);
        // A frame is far below the hard limit of an outbox, which is below 4 GiB.
        self.frame_lengths.push_back((self.bytes.len() - start) as u32);
    }

    /// Removes the last frame.
    pub(crate) fn remove_last(&mut self) {
        if let Some(len) = self.frame_lengths.pop_back() {
            self.bytes.truncate(self.bytes.len() - len as usize);
        }
    }

    /// Appends the frames of another queue.
    pub(crate) fn append_queue(&mut self, other: &Self) {
        self.bytes.extend_from_slice(&other.bytes[other.start..]);
        self.frame_lengths.extend(&other.frame_lengths);
    }

    /// Appends the next batch to `out`, with as many frames as fit. Returns their number; 0 when
    /// nothing waits.
    pub(crate) fn take_batch(&mut self, format: WireFormat, out: &mut Vec<u8>) -> usize {
        let start = out.len();
        let mut frames = 0;
        while let Some(&len) = self.frame_lengths.front() {
            let len = len as usize;
            if frames == 0 {
                codec::write_batch_start(format, out);
            }
            // Four bytes for JSON's comma and closing brackets.
            let full = out.len() - start + len + 4 > MAX_BATCH_BYTES;
            if frames == MAX_BATCH_FRAMES || (full && frames > 0) {
                break;
            }
            let encoded_frame = &self.bytes[self.start..self.start + len];
            codec::append_encoded_frame(format, out, encoded_frame, frames == 0);
            self.start += len;
            self.frame_lengths.pop_front();
            frames += 1;
        }

        if frames > 0 {
            codec::write_batch_end(format, out);
            self.free_taken_memory();
        }
        frames
    }

    /// Frees the memory of frames that were taken.
    fn free_taken_memory(&mut self) {
        if self.frame_lengths.is_empty() {
            self.bytes = Vec::new();
            self.frame_lengths.shrink_to(IDLE_LENGTHS_CAPACITY);
            self.start = 0;
        } else if self.start >= MAX_BATCH_BYTES {
            self.bytes.drain(..self.start);
            self.start = 0;
        }
    }
}
