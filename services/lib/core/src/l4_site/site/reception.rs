//! Derives from a site's configuration how its requests find their queue.

use super::{QueueConfig, SiteConfig};
use crate::queue::UnservedPolicy;
use crate::queue_routes::{QueueClosing, ReceptionPolicy};

impl SiteConfig {
    /// `None` if there is nothing to decide, so that such a site pays nothing.
    pub fn reception_policy(&self) -> Option<ReceptionPolicy> {
        let has_choices = self.queues.len() > 1
            || !self.routes.is_empty()
            || self.queues.iter().any(|queue| queue.hours.is_some());
        has_choices.then(|| ReceptionPolicy {
            routes: self.routes.clone(),
            default_queue: self.default_queue.clone(),
            queues: self.queues.iter().map(|queue| (queue.id.clone(), closing_of(queue))).collect(),
        })
    }
}

fn closing_of(queue: &QueueConfig) -> Option<QueueClosing> {
    let fallback = match &queue.limits.when_closed {
        UnservedPolicy::Wait => return None,
        UnservedPolicy::Queue(fallback) => Some(fallback.clone()),
        UnservedPolicy::Form | UnservedPolicy::Callback => None,
    };
    Some(QueueClosing { hours: queue.hours.clone()?, fallback })
}
