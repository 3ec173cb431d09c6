//! Channels: email, messengers and voice calls.

pub(crate) mod mail_server;
pub(crate) mod mailboxes;
pub(crate) mod messengers;
pub(crate) mod voice_calls;
