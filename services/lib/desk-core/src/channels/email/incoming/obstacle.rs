//! Decides when an email that waits in the mailbox is read again.

use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Millis;

/// Emails from a flood, or for no site, must not be downloaded for ever.
const PATIENCE: Millis = Millis::from_mins(7 * 24 * 60);
const LONGEST_PAUSE: Millis = Millis::from_mins(60);

/// Why an email cannot become a message yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EmailObstacle {
    SiteLimit(SiteId),
    /// The email is among the filtered ones meanwhile.
    SenderLimit {
        site: SiteId,
        retry_after: Millis,
    },
    /// It has no header, or no single site has its address.
    NoSite {
        reason: String,
        /// The sites with an address in the domain of a recipient or of the mailbox.
        likely_sites: Vec<SiteId>,
    },
    /// The server does not hand it over, or it meets a bug.
    Unreadable(String),
}

impl EmailObstacle {
    pub fn addressed_site(&self) -> Option<&SiteId> {
        match self {
            Self::SiteLimit(site) | Self::SenderLimit { site, .. } => Some(site),
            Self::NoSite { .. } | Self::Unreadable(_) => None,
        }
    }

    /// `None` ends the attempts.
    pub fn pause_before_retry(&self, waited: Millis) -> Option<Millis> {
        let growing = Millis::new(waited.get() / 4);
        match self {
            Self::SiteLimit(_) => Some(Millis::ZERO),
            Self::SenderLimit { .. } | Self::NoSite { .. } if waited >= PATIENCE => None,
            Self::SenderLimit { retry_after, .. } => Some(growing.max(*retry_after)),
            Self::NoSite { .. } | Self::Unreadable(_) => Some(growing.min(LONGEST_PAUSE)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unreadable_email_is_never_given_up() {
        let pause = |waited| EmailObstacle::Unreadable("NO".into()).pause_before_retry(waited);

        assert_eq!(pause(Millis::from_mins(4)), Some(Millis::from_mins(1)));
        assert_eq!(pause(Millis::new(u64::MAX)), Some(LONGEST_PAUSE));
    }

    #[test]
    fn email_of_a_busy_sender_waits_for_a_week() {
        let retry_after = Millis::from_mins(72);
        let obstacle = EmailObstacle::SenderLimit { site: "shop".parse().unwrap(), retry_after };

        assert_eq!(obstacle.pause_before_retry(Millis::ZERO), Some(retry_after));
        assert_eq!(obstacle.pause_before_retry(PATIENCE), None);
    }
}
