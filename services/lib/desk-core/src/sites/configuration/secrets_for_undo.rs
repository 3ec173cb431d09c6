//! Keeps the secrets that a restore of earlier settings removes, so that an undo can bring them back.
//!
//! No document contains the secret of a webhook or the password of a mailbox, so the history cannot
//! return them. A restore therefore sets them aside, still encrypted, and only another restore takes
//! them up again. A secret that somebody has deleted on purpose must never get here, because removed
//! access stays removed.

use crate::channels::email::mailbox::MailboxConnection;
use crate::integrations::webhooks::WebhookConfig;
use frontdesk_core::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};

const UNDO_PERIOD: Millis = Millis::from_mins(30 * 24 * 60);

/// Each with the time of the restore that has removed it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default)]
pub struct SecretsForUndo {
    pub(super) webhooks: Vec<(Timestamp, WebhookConfig)>,
    pub(super) mailboxes: Vec<(Timestamp, MailboxConnection)>,
}

impl SecretsForUndo {
    pub(super) fn is_empty(&self) -> bool {
        self.webhooks.is_empty() && self.mailboxes.is_empty()
    }

    pub(super) fn without_expired(&self, now: Timestamp) -> Self {
        let mut kept = self.clone();
        kept.webhooks.retain(|(at, _)| now.since(*at) <= UNDO_PERIOD);
        kept.mailboxes.retain(|(at, _)| now.since(*at) <= UNDO_PERIOD);
        kept
    }
}
