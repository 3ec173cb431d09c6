//! The names under which a conversation records what happens in a messenger.

/// A key of `MessageOrigin::data`: the `seq` of the quoted message. The API has a typed field for
/// it, and one for the referral.
pub const QUOTED_SEQ_KEY: &str = "quoted_seq";

pub const REFERRAL_KEYS: [&str; 4] = ["referral", "referral_id", "referral_title", "referral_url"];

/// False for the channels that Frontdesk has without an adapter.
pub fn is_messenger(channel: &str) -> bool {
    !matches!(channel, "" | "web" | "email" | "form")
}
