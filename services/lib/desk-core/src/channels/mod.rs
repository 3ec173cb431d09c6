//! Channels: email, messengers and voice calls.

pub mod email;
pub mod messengers;
pub mod voice_calls;
