//! Finds the due alarms of a site, and decides when to check it again.

use crate::check_intervals::{CHECK_DELAY, MAX_CHECK_INTERVAL};
use crate::site_state::SiteState;
use frontdesk_conversation::AlarmInputs;
use frontdesk_conversation::queue::{DueAction, QueueAlarmSettings};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::silence::Reachability;
use frontdesk_core::time::Timestamp;
use std::time::Duration;
use tokio::time::Instant;

impl SiteState {
    /// Schedules a check for due alarms, at the latest after `delay`.
    pub(crate) fn schedule_alarm_check(&mut self, delay: Duration) {
        let at = Instant::now() + delay;
        self.next_alarm_check =
            Some(self.next_alarm_check.map_or(at, |scheduled| scheduled.min(at)));
    }

    pub(crate) fn schedule_next_alarm_check(&mut self, now: Timestamp) {
        if let Some(next_check) = self.alarm_schedule.next_due_time() {
            let delay = next_check.since(now).to_duration();
            self.schedule_alarm_check(delay.clamp(CHECK_DELAY, MAX_CHECK_INTERVAL));
        }
    }

    pub(crate) fn take_due_actions(
        &mut self,
        reachability: Reachability,
        now: Timestamp,
        max_conversations: usize,
    ) -> Vec<(ConversationId, Vec<DueAction>)> {
        let mut alarm_schedule = std::mem::take(&mut self.alarm_schedule);
        let due_actions = alarm_schedule.take_due_actions(
            now,
            max_conversations,
            |inputs| self.queue_alarm_settings(inputs, reachability),
            |agent| self.find_agent(agent).is_some_and(|view| view.is_online()),
        );
        self.alarm_schedule = alarm_schedule;
        due_actions
    }

    fn queue_alarm_settings(
        &self,
        inputs: &AlarmInputs,
        reachability: Reachability,
    ) -> Option<QueueAlarmSettings<'_>> {
        let config = self.queue_config(&inputs.queue)?;
        let tickets = &self.config.as_ref()?.tickets;
        let target = tickets.answer_target(inputs.priority_minutes, config.answer_within);
        Some(QueueAlarmSettings {
            alarms: self.alarm_times.get(&inputs.queue)?.get(&target)?,
            visitor_gone_after: config.visitor_gone_after,
            return_transfer_after: config.return_transfer_after,
            hours: self.opening_hours(config),
            reachability,
        })
    }
}
