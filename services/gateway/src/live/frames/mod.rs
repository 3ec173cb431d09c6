//! Encodes and decodes frames, and queues them for a socket.

pub(crate) mod codec;
pub(crate) mod frame_queue;
pub(crate) mod outbox;
