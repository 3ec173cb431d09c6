//! The kinds of entries on the page Health. They stand here because they also label a metric.

use crate::time::Millis;
use serde::{Deserialize, Serialize};

/// The names are stored, and appear in the API and in metrics.
#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    strum::Display,
    strum::IntoStaticStr,
    strum::VariantNames,
)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum HealthKind {
    /// The courier's work for a site: lists, notifications and replies.
    Processing,
    /// A conversation or a site that a bug or damaged data holds up.
    Bug,
    Mailbox,
    /// An email in the mailbox that belongs to no site.
    UnplacedEmail,
    MailServer,
    /// Other mail servers distrust the site as a sender.
    Bounce,
    /// The mail server rejects the notifications for one agent.
    AgentEmail,
    Messenger,
    /// A messenger's requests do not match its secret.
    Signature,
    Model,
    Webhook,
    Card,
    Action,
    /// The daily crawl of a website.
    Website,
    /// A job that copies another support desk.
    Import,
    Push,
    Backup,
    Retention,
    VirusScanner,
    Flood,
}

impl HealthKind {
    /// Supervisors see these kinds too, because customers wait while one is broken.
    pub fn delays_customers(self) -> bool {
        use HealthKind::{
            Action, AgentEmail, Backup, Card, Import, Model, Push, Retention, Webhook, Website,
        };
        !matches!(
            self,
            AgentEmail
                | Model
                | Webhook
                | Card
                | Action
                | Push
                | Backup
                | Retention
                | Website
                | Import
        )
    }

    /// Nothing may ever report the end of these failures. Their entries go after this time without
    /// a report.
    pub fn lifetime(self) -> Option<Millis> {
        match self {
            Self::Flood | Self::Bug => Some(Millis::from_mins(60)),
            Self::Bounce | Self::UnplacedEmail => Some(Millis::from_mins(6 * 60)),
            Self::AgentEmail | Self::Push | Self::Action | Self::Signature => {
                Some(Millis::from_mins(3 * 24 * 60))
            }
            _ => None,
        }
    }
}
