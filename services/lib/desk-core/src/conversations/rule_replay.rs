//! Finds out when rules would have fired in a stored conversation. Their actions are not carried
//! out, so the conversation goes on as it really did.

use crate::sites::configuration::SiteConfig;
use frontdesk_conversation::automation::rules::conditions::RuleCause;
use frontdesk_conversation::automation::rules::{Rule, RuleTrigger};
use frontdesk_conversation::opening_hours::open_time_since;
use frontdesk_conversation::{
    AlarmInputs, Conversation, Event, EventBody, QueuedReason, find_rule_cause,
};
use frontdesk_core::time::Timestamp;
use std::sync::Arc;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RuleFiring {
    pub rule: Arc<str>,
    pub at: Timestamp,
}

/// The replay of one conversation. It needs all events in their order, also the internal ones.
pub struct RuleReplay<'s> {
    site: &'s SiteConfig,
    conversation: Option<Conversation>,
    has_started: bool,
    first_message: Option<Arc<str>>,
    /// Rules about time that were due, each with the beginning of its cause.
    due_rules: Vec<(&'s str, Timestamp)>,
    firings: Vec<RuleFiring>,
    chat_count: u32,
}

impl<'s> RuleReplay<'s> {
    pub fn new(site: &'s SiteConfig) -> Self {
        Self {
            site,
            conversation: None,
            has_started: false,
            first_message: None,
            due_rules: Vec::new(),
            firings: Vec::new(),
            chat_count: 1,
        }
    }

    /// Sets the value of the condition `chats`.
    pub fn with_chat_count(self, chat_count: u32) -> Self {
        Self { chat_count, ..self }
    }

    pub fn apply_event(&mut self, event: &Event) {
        self.fire_due_rules(event.at);
        self.fire_delayed_rules(event.at);
        let Some(conversation) = &mut self.conversation else {
            self.conversation = Conversation::from_started_event(event);
            return;
        };
        conversation.apply_event(event);

        let site = self.site;
        match (find_rule_cause(event), &event.body) {
            (
                _,
                EventBody::Queued {
                    reason: QueuedReason::Started | QueuedReason::Reopened, ..
                }
                | EventBody::MovedToInbox {
                    reason: QueuedReason::Started | QueuedReason::Reopened,
                    ..
                },
            ) if !self.has_started => {
                self.has_started = true;
                let text = self.first_message.take();
                let started =
                    RuleCause::Started { first_message: text.as_deref().unwrap_or_default() };
                for cause in std::iter::once(started).chain(text.as_deref().map(RuleCause::Message))
                {
                    self.record_firings(cause, site.rules.enabled_rules(), event.at);
                }
            }
            (_, EventBody::Reopened { continues: false }) => self.has_started = false,
            (Some(RuleCause::Message(_)), _) if !self.has_started => {
                self.first_message = Some(conversation.words_of_first_message(event).into());
            }
            // Stored alarms belong to the rules of their time.
            (Some(RuleCause::Overdue { .. }) | None, _) => {}
            (Some(cause), _) => self.record_firings(cause, site.rules.enabled_rules(), event.at),
        }
    }

    pub fn finish(mut self, now: Timestamp) -> Vec<RuleFiring> {
        self.fire_due_rules(now);
        self.fire_delayed_rules(now);
        self.firings
    }

    /// Fires the delayed rules that have become due, as if they had always been in force.
    fn fire_delayed_rules(&mut self, now: Timestamp) {
        let end = self.conversation.as_ref().and_then(Conversation::end_by_person);
        let Some((resolved_at, side)) = end else { return };
        let site = self.site;
        for rule in site.rules.delayed_rules() {
            let due_at = resolved_at + rule.after.unwrap_or_default();
            let due_rule = (&*rule.name, resolved_at);
            let is_settled = self.due_rules.contains(&due_rule)
                || self.firings.iter().any(|firing| firing.rule == rule.name);
            if due_at <= now && !is_settled {
                self.due_rules.push(due_rule);
                let cause = RuleCause::DelayEnded { side, chat_count: self.chat_count };
                self.record_firings(cause, std::iter::once(rule), due_at);
            }
        }
    }

    /// Fires the rules about time that have become due since the last event.
    fn fire_due_rules(&mut self, now: Timestamp) {
        let site = self.site;
        let has_timed_rule = site.rules.enabled_rules().any(|rule| rule.causing_alarm().is_some());
        let Some(conversation) = self.conversation.as_ref().filter(|_| has_timed_rule) else {
            return;
        };

        let inputs = AlarmInputs::inputs_from_summary(&conversation.summary());
        let Some(queue) = site.find_queue(&inputs.queue) else { return };
        let target = site.tickets.answer_target(inputs.priority_minutes, queue.answer_within);
        let hours = site.opening_hours_of_queue(queue).map(Arc::as_ref);
        for rule in site.rules.enabled_rules().filter(|r| r.conditions.allows_queue(&queue.id)) {
            let Some((kind, after)) = rule.causing_alarm() else { continue };
            let (Some(after), Some(since)) = (after.or(target), inputs.alarm_cause_since(kind))
            else {
                continue;
            };
            let is_late = rule.trigger == RuleTrigger::Late;
            let due_rule = (&*rule.name, if is_late { inputs.waiting_since } else { since });
            if open_time_since(hours, since, now) >= after && !self.due_rules.contains(&due_rule) {
                self.due_rules.push(due_rule);
                let cause = RuleCause::Overdue { kind, after };
                self.record_firings(cause, std::iter::once(rule), since + after);
            }
        }
    }

    fn record_firings(
        &mut self,
        cause: RuleCause<'_>,
        candidates: impl Iterator<Item = &'s Rule>,
        at: Timestamp,
    ) {
        let Some(conversation) = &self.conversation else { return };
        let rules =
            cause.select_rules(candidates, &conversation.rule_facts(), &self.site.calendars, at);
        self.firings.extend(rules.iter().map(|rule| RuleFiring { rule: rule.name.clone(), at }));
    }
}
