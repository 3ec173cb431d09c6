//! Channels: email, messengers and voice calls.

pub(crate) mod email;
pub(crate) mod messengers;
pub(crate) mod quoted_text;
pub(crate) mod voice;
