//! Derives the alarms and SLA targets that the engine needs from a site's configuration.

use super::{QueueConfig, SiteConfig};
use crate::queue::AlarmRule;
use crate::rules::{AlarmKind, Rule, SiteRules};
use crate::tickets::{QueueTargets, TicketPolicy};

impl SiteRules {
    /// The queue's alarms, one for lost visitors if it has none, and an alarm without actions for
    /// each further time at which a rule may fire.
    pub fn extend_queue_alarms(&self, queue: &QueueConfig) -> Vec<AlarmRule> {
        let mut alarms = queue.alarms.clone();
        if alarms.iter().all(|alarm| alarm.kind != AlarmKind::VisitorLost) {
            alarms.push(AlarmRule::for_lost_visitors());
        }
        let rules = self.enabled_rules().filter(|rule| rule.conditions.allows_queue(&queue.id));
        for (kind, after) in rules.filter_map(Rule::causing_alarm) {
            if !alarms.iter().any(|alarm| alarm.kind == kind && alarm.after == after) {
                alarms.push(AlarmRule { kind, after, actions: Vec::new() });
            }
        }
        alarms
    }
}

impl TicketPolicy {
    pub fn of_site(site: &SiteConfig) -> Self {
        let queues = site.queues.iter();
        let targets =
            queues.filter_map(|queue| Some((queue.id.clone(), QueueTargets::of_queue(queue)?)));
        Self {
            settings: site.tickets.clone(),
            keep_card_numbers: site.privacy.keep_card_numbers,
            targets: targets.collect(),
        }
    }
}

impl QueueTargets {
    /// `None` if the queue has no target.
    pub fn of_queue(queue: &QueueConfig) -> Option<Self> {
        let QueueConfig { answer_within, reply_within, resolve_within, .. } = *queue;
        answer_within.or(reply_within).or(resolve_within)?;
        Some(Self { answer_within, reply_within, resolve_within, hours: queue.hours.clone() })
    }
}
