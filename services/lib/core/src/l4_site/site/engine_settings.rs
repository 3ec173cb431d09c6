//! Derives the SLA targets that the engine needs from a site's configuration.

use super::{QueueConfig, SiteConfig};
use crate::tickets::{QueueTargets, TicketPolicy};

impl TicketPolicy {
    pub fn of_site(site: &SiteConfig) -> Self {
        let queues = site.queues.iter();
        let targets =
            queues.filter_map(|queue| Some((queue.id.clone(), QueueTargets::of_queue(queue)?)));
        let hours =
            site.queues.iter().filter_map(|queue| Some((queue.id.clone(), queue.hours.clone()?)));
        Self {
            settings: site.tickets.clone(),
            keep_card_numbers: site.privacy.keep_card_numbers,
            targets: targets.collect(),
            queue_hours: hours.collect(),
        }
    }
}

impl QueueTargets {
    /// `None` if the queue has no target.
    pub fn of_queue(queue: &QueueConfig) -> Option<Self> {
        let QueueConfig { answer_within, reply_within, resolve_within, .. } = *queue;
        answer_within.or(reply_within).or(resolve_within)?;
        Some(Self { answer_within, reply_within, resolve_within })
    }
}
