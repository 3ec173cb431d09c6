//! The names under which a conversation records what happens in a messenger.

/// Begins the client message id of an answer that was written in the platform's own app.
pub const ECHO_PREFIX: &str = "echo:";

/// Keys of `MessageOrigin::data`. The platform's time of the message, in milliseconds.
pub const WRITTEN_AT_KEY: &str = "written_at";

/// The time in which a person may reply, in milliseconds. Absent if the messenger has no window.
pub const WINDOW_KEY: &str = "window";

/// The `seq` of the question whose button was pressed, a space, and the button's value.
pub const BUTTON_KEY: &str = "button";

/// The message only brings the files of the message with this `seq`.
pub const FILES_OF_KEY: &str = "files_of";

/// The `seq` of the quoted message. The API has a typed field for it, and one for the referral.
pub const QUOTED_SEQ_KEY: &str = "quoted_seq";

pub const REFERRAL_KEYS: [&str; 4] = ["referral", "referral_id", "referral_title", "referral_url"];

/// False for the channels that Frontdesk has without an adapter.
pub fn is_messenger(channel: &str) -> bool {
    !matches!(channel, "" | "web" | "email" | "form")
}
