//! Limits how many emails an address, a conversation and a site get. A visitor can type any
//! address, so these limits protect strangers. They count in the database and outlast a restart.

use frontdesk_core::limits::budgets_for_team;
use frontdesk_core::time::Millis;

const HOUR: Millis = Millis::from_mins(60);
const DAY: Millis = Millis::from_mins(24 * 60);
/// The longest period of a limit.
pub const SENT_EMAIL_RETENTION: Millis = Millis::from_mins(7 * 24 * 60);

/// A keyed hash of a site and an address. The tables about email contain no address.
pub type EmailAddressHash = [u8; 16];

/// Emails of one class share their limits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum EmailClass {
    /// Contains a message that a person of the staff has written.
    Answer,
    BotAnswer,
    AutoReply,
    /// Transcripts that a visitor or a rule asks for.
    Requested,
    /// Transcripts and templates that an agent sends.
    ByAgent,
    /// Other emails of rules.
    Unrequested,
    /// Invitations and test emails, which a supervisor sends.
    Staff,
    /// Tells an agent of a conversation.
    Notification,
    /// Anybody can ask for this email on the sign-in page.
    PasswordReset,
    /// Tells an administrator of sensitive calls. No other email can use up its limit.
    SecurityNotice,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EmailLimitScope {
    Address,
    Conversation,
    Site,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct EmailLimit {
    pub scope: EmailLimitScope,
    pub emails: u32,
    pub period: Millis,
}

/// Other emails of the same class and site, within the period of each scope's limit.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SentEmailCounts {
    pub to_address: u32,
    pub in_conversation: u32,
    pub of_site: u32,
}

impl EmailClass {
    pub fn stored_name(self) -> &'static str {
        self.into()
    }

    /// Whether the email has a link to unsubscribe, and is not sent after that was used.
    pub const fn allows_unsubscribing(self) -> bool {
        !matches!(
            self,
            Self::Answer
                | Self::Staff
                | Self::Notification
                | Self::PasswordReset
                | Self::SecurityNotice
        )
    }

    /// For the address, the conversation and the site, in this order.
    pub const fn email_limits(self) -> [EmailLimit; 3] {
        let (to_address, address_period, daily_in_conversation, hourly_of_site) = match self {
            Self::Answer => (30, HOUR, 100, 5_000),
            Self::BotAnswer => (10, DAY, 10, 500),
            Self::AutoReply => (1, HOUR, 5, 500),
            Self::Requested => (5, DAY, 10, 200),
            Self::ByAgent => (10, DAY, 20, 2_000),
            Self::Unrequested => (1, SENT_EMAIL_RETENTION, 2, 2_000),
            Self::Staff => (10, HOUR, u32::MAX, 200),
            Self::Notification => (20, HOUR, u32::MAX, 1_000),
            Self::PasswordReset => (3, HOUR, u32::MAX, 200),
            Self::SecurityNotice => (60, HOUR, u32::MAX, 2_000),
        };
        [
            EmailLimit {
                scope: EmailLimitScope::Address,
                emails: to_address,
                period: address_period,
            },
            EmailLimit {
                scope: EmailLimitScope::Conversation,
                emails: daily_in_conversation,
                period: DAY,
            },
            EmailLimit { scope: EmailLimitScope::Site, emails: hourly_of_site, period: HOUR },
        ]
    }

    /// The limit that forbids one more email, if any. The site's limit grows with its `staff`.
    pub fn find_reached_limit(self, counts: SentEmailCounts, staff: u32) -> Option<EmailLimit> {
        let [to_address, in_conversation, mut of_site] = self.email_limits();
        of_site.emails = of_site.emails.saturating_mul(budgets_for_team(staff));

        let counts = [counts.to_address, counts.in_conversation, counts.of_site];
        let mut limits = [to_address, in_conversation, of_site].into_iter().zip(counts);
        limits.find(|(limit, count)| *count >= limit.emails).map(|(limit, _)| limit)
    }
}

impl std::fmt::Display for EmailLimit {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let scope = match self.scope {
            EmailLimitScope::Address => "address",
            EmailLimitScope::Conversation => "conversation",
            EmailLimitScope::Site => "site",
        };
        let emails = self.emails;
        let hours = self.period.get() / HOUR.get();
        write!(f, "the limit for such emails is {emails} per {scope} in {hours} h")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_scope_can_forbid_an_email() {
        let reached = |to_address, in_conversation, of_site| {
            let counts = SentEmailCounts { to_address, in_conversation, of_site };
            EmailClass::Requested.find_reached_limit(counts, 1).map(|limit| limit.scope)
        };
        assert_eq!(reached(4, 9, 199), None);
        assert_eq!(reached(5, 0, 0), Some(EmailLimitScope::Address));
        assert_eq!(reached(0, 10, 0), Some(EmailLimitScope::Conversation));
        assert_eq!(reached(0, 0, 200), Some(EmailLimitScope::Site));
    }

    #[test]
    fn only_the_limit_of_the_site_grows_with_the_team() {
        let reached = |to_address, of_site| {
            let counts = SentEmailCounts { to_address, in_conversation: 0, of_site };
            EmailClass::AutoReply.find_reached_limit(counts, 5_000).map(|limit| limit.emails)
        };

        assert_eq!(reached(0, 50_499), None);
        assert_eq!(reached(0, 50_500), Some(50_500));
        assert_eq!(reached(1, 0), Some(1));
    }
}
