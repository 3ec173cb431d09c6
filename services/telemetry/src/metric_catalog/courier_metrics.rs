//! Metrics of the courier: following conversations, webhooks, mail and search.

use super::labels::{BATCH_OUTCOME, INCOMING_MAIL_OUTCOME, MAIL_KIND, MAIL_STATE, SUBSCRIBER_KIND};
use super::{Metric, define_counter, define_gauge};

pub(super) const METRICS: &[Metric] = &[
    define_counter(
        "frontdesk_courier_batches_total",
        "Calls of subscribers with the events of one conversation, by result. stuck: failed for \
         good. unreadable: the events could not be read, the courier retries.",
    )
    .with_labels(&[SUBSCRIBER_KIND, BATCH_OUTCOME]),
    define_counter(
        "frontdesk_courier_mails_total",
        "Attempts to send a mail, by content and result. delayed: the courier tries again.",
    )
    .with_labels(&[MAIL_KIND, MAIL_STATE]),
    define_counter(
        "frontdesk_courier_incoming_mails_total",
        "Incoming mails, by result. postponed: the mail is received again later.",
    )
    .with_labels(&[INCOMING_MAIL_OUTCOME]),
    define_counter(
        "frontdesk_courier_mailbox_checks_total",
        "Checks that found no unread mail in the IMAP mailbox. There is one at least every 3 minutes.",
    ),
    define_gauge(
        "frontdesk_courier_mailbox_away_seconds",
        "Time for which reading the IMAP mailbox has been failing; 0 while it works.",
    ),
    define_gauge(
        "frontdesk_courier_lag_seconds",
        "Longest time for which a conversation has been due for a subscriber.",
    )
    .with_labels(&[SUBSCRIBER_KIND]),
    define_gauge(
        "frontdesk_courier_failing_seconds",
        "Longest time for which a subscriber has been failing in one conversation.",
    )
    .with_labels(&[SUBSCRIBER_KIND]),
    define_gauge(
        "frontdesk_courier_stuck_conversations",
        "Conversations in which a subscriber has given up and waits for an operator.",
    )
    .with_labels(&[SUBSCRIBER_KIND]),
];
